//! Where a member begins to read the partitions that it was given.

use headwater_core::group::{Answer, Caller, CommittedOffset, GroupKey, Progress, Request};
use headwater_core::ids::TopicId;
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::auth::{Action, Principal};
use crate::error::BrokerError;
use crate::facade::{Broker, Route};
use crate::partition::read::{Position, Resolved};

/// What a member begins to read.
#[derive(Default)]
pub struct Beginning {
    /// Partitions that are read for the member, and where each begins.
    pub read: Vec<(Route, Result<Offset, BrokerError>)>,
    /// Partitions that the member reads from their leaders itself.
    pub elsewhere: Vec<ReadElsewhere>,
}

/// A partition of a member that another broker leads.
pub struct ReadElsewhere {
    /// The partition.
    pub key: PartitionKey,
    /// The name of its topic.
    pub topic: String,
    /// Where clients connect to the leader; empty if nobody leads, or that is not known.
    pub leader_address: String,
    /// Where the member goes on: at an offset, or at a place that only the leader can look up.
    pub place: Position,
}

impl Broker {
    /// Where the group is in partitions that a member was given. Where it has not begun, it begins at `start`, and that is
    /// committed: whoever takes over before the member commits would else begin elsewhere, and skip what lies between.
    /// Partitions of topics that have gone are left out.
    pub async fn begin(
        &self,
        principal: &Principal,
        group: &GroupKey,
        member: &Caller,
        partitions: Vec<PartitionKey>,
        start: Position,
    ) -> Result<Beginning, BrokerError> {
        let request = Request::FetchOffsets {
            partitions: Some(partitions),
        };
        let mut beginning = Beginning::default();
        let Answer::Offsets(progress) = self.ask_group(principal, group, request).await? else {
            return Ok(beginning);
        };
        let mut chosen = Vec::new();
        for (key, progress) in progress {
            let progress = progress.without_sentinel();
            let resume_at = match &progress {
                Progress::Committed(committed) => Position::Offset(committed.offset.to_i64()),
                Progress::Added => Position::Earliest,
                Progress::Nowhere => start,
            };
            let Some(partition) = self.way_by_key(principal, key) else {
                beginning.elsewhere.extend(self.elsewhere(key, resume_at));
                continue;
            };
            let place = match progress {
                Progress::Nowhere => start,
                Progress::Committed(_) | Progress::Added => Position::Earliest,
            };
            let resolved = self.resolve_at(&partition, place).await;
            if matches!(&resolved, Err(error) if self.is_failover(error)) {
                // A failed partition would be announced at offset 0.
                beginning.elsewhere.extend(self.elsewhere(key, resume_at));
                continue;
            }
            let offset = match progress {
                Progress::Committed(committed) => resolved.map(|Resolved { bounds, .. }| {
                    // Deleted by retention, or not yet restored.
                    let readable = bounds.log_start..=bounds.high_watermark;
                    committed.offset.clamp(*readable.start(), *readable.end())
                }),
                Progress::Added => resolved.map(|resolved| resolved.offset),
                Progress::Nowhere => {
                    let offset = resolved.map(|resolved| resolved.offset);
                    if let Ok(offset) = &offset {
                        chosen.push((key, *offset));
                    }
                    offset
                }
            };
            beginning.read.push((partition, offset));
        }
        if !chosen.is_empty() {
            let commit = |(key, offset)| (key, CommittedOffset::at(offset));
            let commit = Request::Commit {
                by: Some(member.clone()),
                offsets: chosen.into_iter().map(commit).collect(),
            };
            // Refused for a partition that has been taken away since: the next assignment is on its way.
            self.ask_group(principal, group, commit).await?;
        }
        Ok(beginning)
    }

    /// Whether another broker may serve the partition after this error.
    pub(crate) fn is_failover(&self, error: &BrokerError) -> bool {
        matches!(error.reason(), Reason::NotLeader | Reason::PartitionOffline)
            && self.image().brokers().count() > 1
    }

    /// A partition that is there, and that the member has to read elsewhere. Where there is one broker, nobody else can lead it.
    fn elsewhere(&self, key: PartitionKey, place: Position) -> Option<ReadElsewhere> {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let leader = topic.partitions.get(key.index as usize)?.leader;
        if image.brokers().count() < 2 {
            return None;
        }
        Some(ReadElsewhere {
            key,
            topic: topic.name.to_string(),
            leader_address: leader.map_or_else(String::new, |leader| self.client_address(leader)),
            place,
        })
    }

    /// The way to a partition that a principal may read.
    pub fn way_by_key(&self, principal: &Principal, key: PartitionKey) -> Option<Route> {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic))?;
        let index = i32::try_from(key.index).ok()?;
        let partition = self.way(principal, Action::Consume, topic.name.as_str(), index);
        partition.ok().filter(|partition| partition.key() == key)
    }
}
