//! Resets a group's offsets.

use headwater_boxed::boxed;
use headwater_core::group::{CommittedOffset, Rejection};
use headwater_core::ids::TopicId;
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::facade::{Broker, Route};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::Position;

/// The target of an offset reset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetTo {
    /// Moves to this position in each partition.
    Position(Position),
    /// Moves the committed offset forward by this many offsets, or backward if negative.
    Shift(i64),
}

/// The result of an offset reset for one partition.
pub struct OffsetReset {
    pub partition: Route,
    /// The previous offset.
    pub from: Option<Offset>,
    /// The new offset, or the error that left it unchanged.
    pub to: Result<Offset, BrokerError>,
}

impl Broker {
    /// Resets the offsets of an empty group in `partitions`, or in all partitions that have an
    /// offset. A dry run only returns the planned changes.
    #[boxed]
    pub async fn reset_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
        to: ResetTo,
        dry_run: bool,
    ) -> Result<Vec<OffsetReset>, BrokerError> {
        self.reset_each_offset(principal, group, partitions, &|_| to, dry_run)
            .await
    }

    /// Like [`Broker::reset_offsets`], with a target for each partition.
    #[boxed]
    pub async fn reset_each_offset(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
        target: &(dyn Fn(PartitionKey) -> ResetTo + Sync),
        dry_run: bool,
    ) -> Result<Vec<OffsetReset>, BrokerError> {
        self.authorize(principal, Action::Read, Resource::Group(group))?;
        match self.describe_group(principal, group).await {
            Ok(description) if !description.members.is_empty() => {
                let (group, members) = (group.clone(), description.members.len());
                return Err(Rejection::GroupNotEmpty { group, members }.into());
            }
            // Offsets may be set for a group that does not exist yet.
            Err(error) if error.reason() == Reason::GroupNotFound && partitions.is_some() => {}
            description => drop(description?),
        }
        let offsets = self
            .group_offsets(principal, group, partitions, false)
            .await?;
        let image = self.image();
        let mut resets = Vec::new();
        for (key, progress) in offsets {
            let Some(topic) = image.topic_by_id(TopicId(key.topic)) else {
                continue;
            };
            let partition = self.authorized_route(
                principal,
                Action::Read,
                topic.name.as_str(),
                key.index as i32,
            )?;
            let from = progress.committed().map(|committed| committed.offset);
            let to = self.target_offset(&partition, from, target(key)).await;
            resets.push(OffsetReset {
                partition,
                from,
                to,
            });
        }
        if !dry_run {
            self.commit_resets(principal, group, &mut resets).await?;
        }
        Ok(resets)
    }

    async fn target_offset(
        &self,
        partition: &Route,
        from: Option<Offset>,
        to: ResetTo,
    ) -> Result<Offset, BrokerError> {
        match (to, from) {
            (ResetTo::Position(position), _) => {
                Ok(self.resolve_at(partition, position).await?.offset)
            }
            (ResetTo::Shift(_), None) => {
                let message = "the group has no offset in this partition; specify a position";
                Err(BrokerError::invalid("shift", message))
            }
            (ResetTo::Shift(delta), Some(from)) => {
                let bounds = self.resolve_at(partition, Position::Latest).await?.bounds;
                let shifted = Offset::new(from.get().saturating_add_signed(delta));
                Ok(shifted.clamp(bounds.log_start, bounds.high_watermark))
            }
        }
    }

    async fn commit_resets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        resets: &mut [OffsetReset],
    ) -> Result<(), BrokerError> {
        let mut valid_resets: Vec<&mut OffsetReset> =
            resets.iter_mut().filter(|reset| reset.to.is_ok()).collect();
        let offsets: Vec<_> = valid_resets
            .iter()
            .filter_map(|reset| {
                let committed = CommittedOffset::at(*reset.to.as_ref().ok()?);
                Some((reset.partition.key(), committed))
            })
            .collect();
        if offsets.is_empty() {
            return Ok(());
        }
        let results = self.set_group_offsets(principal, group, offsets).await?;
        for (reset, result) in valid_resets.iter_mut().zip(results) {
            if let Err(rejection) = result {
                reset.to = Err(rejection.into());
            }
        }
        Ok(())
    }
}
