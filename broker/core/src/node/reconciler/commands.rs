//! The commands with which a broker reports on its replicas. Any of them may be lost, so each is
//! repeated until the metadata shows its effect.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use super::Reconciler;
use super::host::{ReconcileEvent, ReplicaHost};
use crate::ids::TopicId;
use crate::limits::{
    DELETIONS_CONFIRMED_AT_ONCE_MAX, LOG_ENDS_PER_COMMAND_MAX, REPLICA_REPORTS_PER_COMMAND_MAX,
};
use crate::metadata::{
    Command, GAPS_LEVEL, Image, LogEnd, ReplicaHealth, ReportLogEnds, ReportReplicas,
};

#[derive(Default)]
pub(super) struct DueCommands {
    /// The conditions that the last repair round found worth reporting.
    pub(super) conditions: Vec<(PartitionKey, ReplicaHealth)>,
    /// Deleted topics whose files are gone.
    pub(super) deletions: BTreeSet<TopicId>,
    /// Leaderless partitions that have requested this broker's log end, with their loss epoch at
    /// that time.
    elections: BTreeMap<PartitionKey, LeaderEpoch>,
}

impl Reconciler {
    /// Returns the commands to propose now.
    pub fn commands(&mut self, host: &mut impl ReplicaHost) -> Vec<Command> {
        let Some(broker) = self.image.broker(self.own_id).map(|it| it.peer()) else {
            return Vec::new();
        };
        let (image, own_id) = (&self.image, self.own_id);
        let mut commands = Vec::new();

        let mut conditions = std::mem::take(&mut self.due.conditions);
        if !conditions.is_empty() {
            conditions.truncate(REPLICA_REPORTS_PER_COMMAND_MAX);
            let report = Command::ReportReplicas(ReportReplicas { broker, conditions });
            let level = report.feature_level();
            commands.push(if level > image.feature_level() {
                Command::RaiseFeatureLevel { level }
            } else {
                report
            });
        }

        // The image is reconciled, so none of these replicas has a leader, and their ends cannot
        // change.
        let is_awaited = |key: &PartitionKey| {
            let partition = image.partition(*key);
            partition.is_some_and(|it| it.awaits_log_end_from(own_id))
        };
        let elections = self.due.elections.keys().copied();
        let awaited: Vec<PartitionKey> = elections.filter(is_awaited).collect();
        for ends in candidate_ends(host, image, &awaited).chunks(LOG_ENDS_PER_COMMAND_MAX) {
            let ends = ends.to_vec();
            commands.push(Command::ReportLogEnds(ReportLogEnds { broker, ends }));
        }

        self.due.deletions.retain(|id| {
            let marker = image.deleted_topic(*id);
            marker.is_some_and(|it| it.pending_brokers.contains(&own_id))
        });
        let deletions = self.due.deletions.iter();
        let confirm = |&id: &TopicId| Command::ConfirmTopicDeleted { id, broker: own_id };
        commands.extend(deletions.take(DELETIONS_CONFIRMED_AT_ONCE_MAX).map(confirm));
        commands
    }

    /// Tracks the elections that wait for this broker's log ends, and reports those that have ended
    /// with a possible loss.
    pub(super) fn track_elections(&mut self, host: &mut impl ReplicaHost, new: &[PartitionKey]) {
        let (image, elections) = (&self.image, &mut self.due.elections);
        for key in new {
            if let Some(partition) = image.partition(*key) {
                elections.entry(*key).or_insert(partition.loss_epoch);
            }
        }
        elections.retain(|key, loss_epoch| match image.partition(*key) {
            Some(partition) if partition.loss_epoch > *loss_epoch => {
                // From `GAPS_LEVEL` on, the metadata records each loss of records, and health
                // reports show it from there. Below that level, this broker must report the loss
                // itself.
                if image.feature_level() < GAPS_LEVEL {
                    host.report(image, ReconcileEvent::LossPossible(*key));
                }
                false
            }
            partition => partition.is_some_and(|it| it.leader.is_none()),
        });
    }
}

/// Returns the log ends by which this broker's open replicas of the leaderless partitions `keys`
/// are ranked in elections. Records that disagree with the metadata's leader epochs do not count.
fn candidate_ends(
    host: &mut impl ReplicaHost,
    image: &Image,
    keys: &[PartitionKey],
) -> Vec<(PartitionKey, LogEnd)> {
    // `log_ends` waits until the host has handled all earlier calls, so the published states that
    // are read below are current.
    let mut ends = host.log_ends(keys);
    if ends.is_empty() {
        return ends;
    }
    let states: BTreeMap<PartitionKey, _> = host.published().into_iter().collect();
    for (key, end) in &mut ends {
        if let Some((state, partition)) = states.get(key).zip(image.partition(*key)) {
            *end = partition
                .agreed_end(&state.view, state.commit_mark)
                .unwrap_or(*end);
        }
    }
    ends
}
