//! The tier status of the partitions that this broker leads.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use headwater_boxed::boxed;
use headwater_core::metadata::{Image, Topic};
use headwater_core::replica::TierView;
use headwater_record::Offset;
use headwater_tier::{Head, TierStatusSnapshot};
use tokio::time::{Instant, timeout_at};

use super::Broker;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::PartitionRef;
use crate::tier::BrokerTier;

/// The tier status of one partition.
pub struct PartitionTier {
    /// `namespace/name`.
    pub topic: String,
    pub partition: u32,
    /// Whether the topic's segments are uploaded.
    pub tiering: bool,
    /// The local segments.
    pub view: TierView,
    /// The partition's tier head, which identifies its current manifest.
    pub head: Option<Head>,
    /// All records below this offset are committed.
    pub high_watermark: Offset,
    /// First offset on the local disk, at the same instant as `local_bytes`. `view` is older, and
    /// retention may have deleted a segment since.
    pub local_start: Offset,
    /// Size on the local disk.
    pub local_bytes: u64,
    /// Bytes and segments in the tier; `None` if the manifest is currently unreadable.
    pub tiered_size: Option<(u64, u64)>,
    /// Number of segments that are being uploaded or are not yet in a manifest.
    pub uploading_count: usize,
    /// The error that blocks uploads or makes the manifest unreadable.
    pub error: Option<String>,
}

impl Broker {
    /// Returns the tier, or an error if none is configured.
    pub fn tier(&self) -> Result<&Arc<BrokerTier>, BrokerError> {
        self.tier.as_ref().ok_or(BrokerError::TierNotConfigured)
    }

    /// Wall time in milliseconds since the Unix epoch.
    pub fn wall_ms(&self) -> i64 {
        self.clock.now().wall_ms
    }

    /// Returns the tier's observed state, or `None` if no tier is configured.
    pub fn tier_state(&self) -> Option<TierStatusSnapshot> {
        self.tier.as_ref().map(|tier| tier.state.status())
    }

    /// Returns the tier status of the partitions that this broker leads in `topics`, or in all
    /// topics if it is empty.
    #[boxed]
    pub async fn tier_status(
        &self,
        principal: &Principal,
        topics: &[String],
        timeout: Duration,
    ) -> Result<Vec<PartitionTier>, BrokerError> {
        let image = self.image();
        let state = self.tier_state().unwrap_or_default();
        let mut targets = Vec::new();
        for topic in self.tier_topics(&image, principal, topics)? {
            let tiering = self.tier.is_some() && self.effective_config(topic).tiering;
            for (index, partition) in topic.partitions.iter().enumerate() {
                let Ok(partition_ref) = self.partition_of(topic, index as i32) else {
                    continue;
                };
                targets.push((partition_ref, tiering, partition.tier));
            }
        }
        let deadline = Instant::now() + timeout;
        let status = targets.into_iter().map(|(partition, tiering, head)| {
            let blocked = state.blocked.get(&partition.handle.key).cloned();
            let uploading = state.uploading.get(&partition.handle.key).copied();
            async move {
                let view = timeout_at(deadline, partition.handle.tier_view())
                    .await
                    .ok()??;
                let published = partition.handle.published()?;
                let (tiered, unreadable) = self.tiered_size(&partition, head, deadline).await;
                Some(PartitionTier {
                    topic: partition.topic.to_string(),
                    partition: partition.partition,
                    tiering,
                    view,
                    head,
                    high_watermark: published.high_watermark,
                    local_start: published.view.local_start(),
                    local_bytes: published.size_bytes,
                    tiered_size: tiered,
                    uploading_count: uploading.unwrap_or_default(),
                    error: blocked.map(|failure| failure.reason).or(unreadable),
                })
            }
        });
        Ok(join_all(status).await.into_iter().flatten().collect())
    }

    async fn tiered_size(
        &self,
        partition: &PartitionRef,
        head: Option<Head>,
        deadline: Instant,
    ) -> (Option<(u64, u64)>, Option<String>) {
        let (Some(tier), Some(head)) = (&self.tier, head) else {
            return (Some((0, 0)), None);
        };
        let manifest = tier.tier.manifest(partition.handle.key, head.number);
        match timeout_at(deadline, manifest).await {
            Err(_) => {
                let message = "the store did not return the manifest in time";
                (None, Some(message.to_owned()))
            }
            Ok(Ok(manifest)) => {
                let pages = manifest
                    .pages
                    .iter()
                    .map(|page| (page.segment_bytes, u64::from(page.entry_count)));
                let entries = manifest
                    .entries
                    .iter()
                    .map(|entry| (entry.segment_bytes, 1));
                let sum = pages
                    .chain(entries)
                    .fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
                (Some(sum), None)
            }
            Ok(Err(error)) => (None, Some(error.to_string())),
        }
    }

    /// Returns the named topics, or all that are visible to the principal if `topics` is empty.
    pub fn tier_topics<'a>(
        &self,
        image: &'a Image,
        principal: &Principal,
        topics: &[String],
    ) -> Result<Vec<&'a Topic>, BrokerError> {
        if topics.is_empty() {
            return Ok(image
                .topics()
                .filter(|topic| self.may_describe(principal, Resource::Topic(&topic.name)))
                .collect());
        }
        let topic = |name: &String| self.topic(image, principal, Action::Describe, name);
        topics.iter().map(topic).collect()
    }
}
