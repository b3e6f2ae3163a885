//! The disruption token, which decides whether a broker may stop now.

use super::Image;
use crate::ids::BrokerId;
use crate::limits::DISRUPTION_TOKEN_MS;
use crate::metadata::applied::Applied;
use crate::metadata::entities::{DisruptionToken, Partition};
use crate::metadata::feature_level::KAFKA_LEVEL;
use crate::metadata::rejected::Rejected;

impl Image {
    /// Returns the disruption token, which permits one broker to stop, if a broker holds it. The
    /// token may have expired.
    pub fn disruption_token(&self) -> Option<DisruptionToken> {
        self.disruption_token
    }

    /// Whether the token would be granted to any broker that requests it.
    pub fn may_any_broker_stop(&self) -> bool {
        self.disruption_token.is_none()
            && !self.brokers().any(|broker| self.is_awaited(broker))
            && self.partition_at_risk(|_| true).is_none()
    }

    /// Whether a broker holds the token and would be granted it again. An ISR that shrinks does not
    /// revoke the token, so holding it does not imply this.
    pub fn may_token_holder_stop(&self) -> bool {
        self.disruption_token.is_some_and(|token| {
            self.disruption_blocker(token.broker, token.expire_time_ms)
                .is_none()
        })
    }

    pub(super) fn take_disruption_token(
        &mut self,
        broker: BrokerId,
        time_ms: i64,
    ) -> Result<Applied, Rejected> {
        self.broker(broker)
            .ok_or(Rejected::BrokerNotFound { broker })?;
        if let Some(cause) = self.disruption_blocker(broker, time_ms) {
            return Err(Rejected::DisruptionUnsafe { broker, cause });
        }
        self.disruption_token = Some(DisruptionToken {
            broker,
            expire_time_ms: time_ms.saturating_add(DISRUPTION_TOKEN_MS),
        });
        self.reelect_leaders(broker);
        Ok(Applied::DisruptionTokenChanged)
    }

    pub(super) fn return_disruption_token(&mut self, broker: BrokerId) -> Applied {
        let returned = self
            .disruption_token
            .take_if(|token| token.broker == broker);
        if returned.is_none() {
            return Applied::NoChange;
        }
        self.reelect_leaders(broker);
        Applied::DisruptionTokenChanged
    }

    fn disruption_blocker(&self, broker: BrokerId, time_ms: i64) -> Option<String> {
        if let Some(token) = self.disruption_token
            && token.broker != broker
            && time_ms < token.expire_time_ms
        {
            return Some(format!("broker {} is about to stop", token.broker));
        }
        // Only one broker may be down at a time. This also preserves the Raft majority with three
        // or five voters, whichever brokers are the voters.
        if let Some(down) = self
            .brokers()
            .find(|other| other.id != broker && self.is_awaited(other))
        {
            return Some(format!("broker {} is down", down.id));
        }
        self.partition_at_risk(|member| *member == broker)
    }

    /// Returns a description of a partition whose ISR would fall below its minimum size if a broker
    /// that matches `is_stopping` stopped.
    ///
    /// The minimum is capped at the replica count minus one. A topic that requires all its replicas
    /// to be in sync is unavailable during any restart, so without the cap no broker could ever
    /// stop.
    fn partition_at_risk(&self, is_stopping: impl Fn(&BrokerId) -> bool) -> Option<String> {
        self.all_topics().find_map(|topic| {
            let required_isr_size = |partition: &Partition| {
                let replicas = if self.feature_level >= KAFKA_LEVEL {
                    partition.final_replicas().len()
                } else {
                    topic.final_replica_count()
                };
                (topic.min_in_sync() as usize).min(replicas.saturating_sub(1))
            };
            let mut partitions = topic.partitions.iter().enumerate();
            let (index, partition) = partitions.find(|(_, partition)| {
                partition.isr.len() <= required_isr_size(partition) && partition.isr.iter().any(&is_stopping)
            })?;
            let required_isr_size = required_isr_size(partition);
            Some(format!(
                "partition {}/{index} would have too few in-sync replicas (minimum {required_isr_size})",
                topic.name
            ))
        })
    }
}
