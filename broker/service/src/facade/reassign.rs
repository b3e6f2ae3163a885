//! Reassignments and leader elections for many partitions at once. Each partition has its own result.

use std::collections::{BTreeMap, HashMap};

use headwater_boxed::boxed;
use headwater_core::ids::TopicId;
use headwater_core::limits::MOVES_PER_COMMAND_MAX;
use headwater_core::metadata::{
    Command, ElectLeaders, ElectionKind, ElectionOutcome, Image, MoveReplicas, ReplicaMove,
};
use headwater_log::PartitionKey;

use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;

/// Maximum attempts to propose a batch. The whole batch fails if one of its topics is deleted or
/// changed concurrently.
const ATTEMPTS_MAX: usize = 5;

impl Broker {
    /// Starts or cancels reassignments, see [`Command::ReassignPartitions`]. Returns a result for each, in order.
    #[boxed]
    pub async fn reassign_partitions(
        &self,
        principal: &Principal,
        moves: &[ReplicaMove],
    ) -> Result<Vec<Result<(), BrokerError>>, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let mut results = Vec::with_capacity(moves.len());
        for batch in moves.chunks(MOVES_PER_COMMAND_MAX) {
            results.extend(self.reassign_batch(batch).await?);
        }
        Ok(results)
    }

    async fn reassign_batch(
        &self,
        batch: &[ReplicaMove],
    ) -> Result<Vec<Result<(), BrokerError>>, BrokerError> {
        let mut attempts = 0;
        loop {
            let results = self.check_reassignments(&self.image(), batch);
            let valid = batch.iter().zip(&results).filter(|(_, it)| it.is_ok());
            let moves: Vec<_> = valid
                .map(|(replica_move, _)| replica_move.clone())
                .collect();
            if moves.is_empty() {
                return Ok(results);
            }
            attempts += 1;
            let command = Command::ReassignPartitions(MoveReplicas { moves });
            match self.propose_at_level(command).await {
                Err(BrokerError::Metadata(_)) if attempts < ATTEMPTS_MAX => {}
                proposed => return proposed.map(|()| results),
            }
        }
    }

    fn check_reassignments(
        &self,
        image: &Image,
        moves: &[ReplicaMove],
    ) -> Vec<Result<(), BrokerError>> {
        // The check visits all partitions of a topic, so its result is cached per topic.
        let mut tier_problems = HashMap::new();
        let check = |replica_move: &ReplicaMove| {
            let target = image.check_reassignment(replica_move)?;
            let topic = image
                .topic_by_id(TopicId(replica_move.partition.topic))
                .expect("the reassignment was validated");
            let current = &topic.partitions[replica_move.partition.index as usize].replicas;
            if target.iter().all(|id| current.contains(id)) {
                return Ok(());
            }
            let problem = tier_problems.entry(topic.id).or_insert_with(|| {
                let checked = self.check_tier_is_shared("replicas", topic);
                checked.err().map(|error| error.to_string())
            });
            let error = |problem| Err(BrokerError::invalid("assignments", problem));
            problem.as_deref().map_or(Ok(()), error)
        };
        moves.iter().map(check).collect()
    }

    /// Runs leader elections. Returns the outcome of each, in order; `None` for a partition that no
    /// longer exists.
    #[boxed]
    pub async fn elect_leaders(
        &self,
        principal: &Principal,
        kind: ElectionKind,
        partitions: &[PartitionKey],
    ) -> Result<Vec<Option<ElectionOutcome>>, BrokerError> {
        self.authorize(principal, Action::Alter, Resource::Cluster)?;
        let before = self.image();
        let has_winner = |key: &PartitionKey| {
            matches!(
                before.evaluate_election(*key, kind),
                Some(ElectionOutcome::Winner(_))
            )
        };
        let electable: Vec<PartitionKey> = partitions.iter().copied().filter(has_winner).collect();
        if kind == ElectionKind::Unclean && !electable.is_empty() {
            let partitions = electable.len();
            tracing::warn!(%principal, partitions, "an unclean election was requested; it can lose acknowledged records");
        }
        if kind == ElectionKind::Unclean {
            self.elect_better_copies(&before, partitions).await?;
        }
        for batch in electable.chunks(MOVES_PER_COMMAND_MAX) {
            let partitions = batch.to_vec();
            let command = Command::ElectLeaders(ElectLeaders { kind, partitions });
            self.propose_at_level(command).await?;
        }
        let after = self.image();
        let outcome = |key: &PartitionKey| match before.evaluate_election(*key, kind)? {
            // The outcome predicted from `before` may be wrong, so check the metadata after the
            // election. The predicted winner may have failed before the command was applied. And
            // where no candidate was predicted, a former replica may have won.
            ElectionOutcome::Winner(_) | ElectionOutcome::NoCandidate => {
                Some(match after.evaluate_election(*key, kind)? {
                    ElectionOutcome::NotNeeded => {
                        ElectionOutcome::Winner(after.partition(*key)?.leader?)
                    }
                    _ => ElectionOutcome::NoCandidate,
                })
            }
            ElectionOutcome::NotNeeded => Some(ElectionOutcome::NotNeeded),
        };
        Ok(partitions.iter().map(outcome).collect())
    }

    /// Prepares an unclean election. The metadata alone would choose a candidate without looking at
    /// its log. So this asks the live brokers to describe their copies of each partition's log. If
    /// another broker has a better copy than the candidate, this elects that broker.
    async fn elect_better_copies(
        &self,
        image: &Image,
        partitions: &[PartitionKey],
    ) -> Result<(), BrokerError> {
        let candidate =
            |&key: &PartitionKey| match image.evaluate_election(key, ElectionKind::Unclean)? {
                ElectionOutcome::Winner(broker) => Some((key, Some(broker))),
                ElectionOutcome::NoCandidate => Some((key, None)),
                ElectionOutcome::NotNeeded => None,
            };
        let candidates: BTreeMap<_, _> = partitions.iter().filter_map(candidate).collect();
        let keys: Vec<PartitionKey> = candidates.keys().copied().collect();
        let copies = self.live_copies(image, &keys).await?;
        for (partition, candidate) in candidates {
            let best = copies.best(partition, candidate);
            if let Some(broker) = best.filter(|_| best != candidate) {
                let command = Command::ElectUncleanLeader { partition, broker };
                match self.propose_at_level(command).await {
                    // The partition has regained a leader or was deleted meanwhile. That is no
                    // error; the election's outcome reports it.
                    Err(BrokerError::Metadata(_)) if !self.image().is_leaderless(partition) => {}
                    proposed => proposed?,
                }
            }
        }
        Ok(())
    }
}
