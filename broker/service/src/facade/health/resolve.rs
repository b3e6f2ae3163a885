//! Detects stored findings whose cause no longer exists.

use headwater_boxed::boxed;
use headwater_core::coordinator;
use headwater_core::ids::PartitionIdx;
use headwater_core::metadata::Image;
use headwater_core::names::TopicName;

use super::Broker;
use crate::runtime::findings::{Finding, FindingReason as Reason, Severity};

impl Broker {
    /// Resolves `TIER_OBJECT_LOST` on all brokers for partitions that a verification found intact.
    #[boxed]
    pub async fn resolve_lost_objects(&self, partitions: &[String]) {
        self.remote_brokers()
            .resolve_on_all_brokers(&self.findings, partitions)
            .await;
    }

    pub(super) fn is_resolved(&self, finding: &Finding) -> bool {
        let (image, own_id) = (self.image(), self.identity.broker_id);
        match finding.reason {
            // These findings are resolved once all local replicas are back in the ISR. A critical
            // one is never resolved this way, because it means that some partition had no other
            // copy.
            Reason::StorageRolledBack | Reason::JournalDamaged
                if finding.severity < Severity::Critical =>
            {
                image
                    .all_partitions()
                    .all(|(_, it)| !it.replicas.contains(&own_id) || it.isr.contains(&own_id))
            }
            Reason::DataLoss if self.is_intact_groups_partition(&image, &finding.subject) => true,
            Reason::DataLoss
            | Reason::SegmentUnreadable
            | Reason::TierObjectLost
            | Reason::PartitionOffline => is_deleted(&image, &finding.subject),
            _ => false,
        }
    }

    /// Whether a partition of the groups topic is no longer damaged. Checking the local replica is
    /// enough: the coordinator repairs the partition by rewriting it, which repairs all replicas.
    fn is_intact_groups_partition(&self, image: &Image, subject: &str) -> bool {
        let Some((TopicName::GROUPS, index)) = subject.rsplit_once('/') else {
            return false;
        };
        let key = index
            .parse()
            .ok()
            .and_then(|index| coordinator::partition_key(image, PartitionIdx(index)));
        let state = key.and_then(|key| self.registry.get(key)?.published());
        state.is_some_and(|state| !state.view.is_damaged())
    }
}

/// Whether the topic in a finding's subject (`namespace/topic/partition`) has been deleted. The
/// names of internal topics do not parse, which gives `false`; those topics are never deleted.
fn is_deleted(image: &Image, subject: &str) -> bool {
    let topic = subject.rsplit_once('/');
    let topic = topic.and_then(|(topic, _)| TopicName::parse(topic, "").ok());
    topic.is_some_and(|topic| image.topic(&topic).is_none())
}
