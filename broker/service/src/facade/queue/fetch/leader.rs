//! The steps of a fetch that need the partition's local or remote leader.

use std::sync::Arc;

use headwater_core::group::queue::{self, Align, Request};
use headwater_core::group::{Rejection, Response};
use headwater_core::metadata::ResetPolicy;
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_record::{LeaderEpoch, Offset};

use super::buffer::{Buffer, Contents};
use crate::facade::{Broker, FetchEntry, ReadFormat, Route};
use crate::runtime::error::BrokerError;
use crate::runtime::memory::Tenant;
use crate::storage::partition::read::{Bounds, Position};

/// A partition's leader, according to this broker's metadata.
#[derive(Clone)]
pub(in crate::facade::queue) struct Leader {
    pub(in crate::facade::queue) route: Route,
    pub(in crate::facade::queue) epoch: LeaderEpoch,
}

/// A step that must precede the next read.
#[derive(Clone, Copy)]
pub(in crate::facade::queue) enum Preparation {
    FindBounds,
    Start { is_log_start: bool },
    Align { previous: Option<LeaderEpoch> },
}

/// The result of a step.
#[derive(Default)]
pub(in crate::facade::queue) struct Update {
    pub(super) bounds: Option<Bounds>,
    pub(super) position: Option<queue::Position>,
    pub(super) buffer: Option<Buffer>,
}

impl Leader {
    pub(super) fn entry(&self, from: Offset, bytes_max: usize) -> FetchEntry {
        FetchEntry {
            partition: self.route.clone(),
            position: Position::Offset(from.to_i64()),
            leader_epoch: Some(self.epoch),
            bytes_max,
        }
    }

    pub(super) fn offline_error(&self) -> BrokerError {
        BrokerError::PartitionOffline {
            topic: self.route.topic().to_string(),
            partition: self.route.key().index,
        }
    }

    pub(in crate::facade::queue) async fn prepare(
        &self,
        broker: &Broker,
        group: &GroupKey,
        step: Preparation,
    ) -> Result<Update, BrokerError> {
        let position = match step {
            Preparation::FindBounds | Preparation::Start { is_log_start: true } => {
                Position::Earliest
            }
            Preparation::Start { .. } => reset_position(broker, group).await?,
            // `Align` adjusts the queue's state to this leader's log, so it must not run against a
            // deposed leader. Request the latest offset as a check: a leader reports that offset
            // only while it is sure that it still leads.
            Preparation::Align { .. } => Position::Latest,
        };
        let (offset, bounds) = self.resolve(broker, position).await?;
        let partition = self.route.key();
        let leader_epoch = self.epoch;
        let mut update = Update {
            bounds: Some(bounds),
            ..Update::default()
        };
        let request = match step {
            Preparation::FindBounds => return Ok(update),
            Preparation::Start { .. } => {
                let (_, epochs) = broker
                    .epoch_end(&self.route, leader_epoch, leader_epoch)
                    .await?;
                Request::Start {
                    partition,
                    offset,
                    leader_epoch,
                    epochs,
                }
            }
            Preparation::Align { previous } => {
                let epoch = previous.unwrap_or(leader_epoch);
                let (end, epochs) = broker.epoch_end(&self.route, epoch, leader_epoch).await?;
                let end = previous.map_or(bounds.high_watermark, |_| end);
                Request::Align(Align {
                    partition,
                    previous,
                    leader_epoch,
                    log_start: bounds.log_start,
                    end,
                    epochs,
                    gaps: broker.image().gaps(partition),
                })
            }
        };
        update.position = request_positions(broker, group, request, 1).await?.pop();
        Ok(update)
    }

    /// Reads from `from` into a buffer. If the log now starts after `from`, the update has only the
    /// new bounds.
    pub(super) async fn read(
        &self,
        broker: &Broker,
        group: &GroupKey,
        tenant: &Tenant,
        from: Offset,
        bytes_max: usize,
        format: ReadFormat,
    ) -> Result<Update, BrokerError> {
        let (fetched, mut memory) = broker
            .read_partition(tenant, self.entry(from, bytes_max), format)
            .await;
        // Reject a batch that cannot be decoded, so that it does not block the partition. Do so
        // only if there is a dead-letter topic; otherwise records that no worker has seen would be
        // discarded.
        if let Err(error) = &fetched.result
            && let Some((batch, cause)) = error.undecodable_batch()
            && broker.queue_settings(group).dead_letter_topic.is_some()
        {
            let reason = format!("The broker cannot decode the batch: {cause}");
            let position = self
                .reject_batch(broker, group, from, batch, reason)
                .await?;
            return Ok(Update {
                position: Some(position),
                ..Update::default()
            });
        }
        let payload = match fetched.result {
            Ok(_) if fetched.next_offset <= from => {
                return Err(BrokerError::MemoryFull { what: "responses" });
            }
            Ok(payload) => payload,
            Err(error) => match error.reason() {
                Reason::OffsetOutOfRange
                | Reason::FencedLeaderEpoch
                | Reason::UnknownLeaderEpoch => {
                    let (log_start, bounds) = self.resolve(broker, Position::Earliest).await?;
                    let update = Update {
                        bounds: Some(bounds),
                        ..Update::default()
                    };
                    return (from < log_start)
                        .then_some(update)
                        .ok_or_else(|| self.offline_error());
                }
                _ => return Err(error),
            },
        };
        let contents = Contents::new(from..fetched.next_offset, payload);
        broker
            .memory
            .responses
            .charge(&mut memory, contents.overhead_bytes());
        Ok(Update {
            bounds: fetched.bounds,
            position: None,
            buffer: Some(Buffer {
                topic: self.route.topic().clone(),
                format,
                leader_epoch: self.epoch,
                contents,
                memory: Arc::new(memory),
            }),
        })
    }

    /// Resolves a position at the leader. Fails if the leader epoch has changed, because the same
    /// offsets may then hold other records.
    async fn resolve(
        &self,
        broker: &Broker,
        position: Position,
    ) -> Result<(Offset, Bounds), BrokerError> {
        let resolved = broker.resolve_at(&self.route, position).await?;
        if resolved.bounds.leader_epoch != self.epoch {
            return Err(self.offline_error());
        }
        Ok((resolved.offset, resolved.bounds))
    }
}

/// Sends a request to the queue's coordinator, and returns the positions in its response. Fails
/// unless there are `count` of them.
pub(super) async fn request_positions(
    broker: &Broker,
    group: &GroupKey,
    request: Request,
    count: usize,
) -> Result<Vec<queue::Position>, BrokerError> {
    match broker.call_queue(group, request).await? {
        Response::Queue(queue::Response::Positions(it)) if it.len() == count => Ok(it),
        _ => Err(Rejection::NotCoordinator.into()),
    }
}

async fn reset_position(broker: &Broker, group: &GroupKey) -> Result<Position, BrokerError> {
    // Catch up with the metadata first. With an outdated reset policy, the start offset could skip
    // records permanently.
    broker.confirm_image().await?;
    Ok(match broker.queue_settings(group).reset_policy {
        ResetPolicy::Earliest => Position::Earliest,
        ResetPolicy::Latest => Position::Latest,
        ResetPolicy::ByDuration(age_ms) => {
            Position::Timestamp(broker.now().wall_ms.saturating_sub_unsigned(age_ms).max(0))
        }
    })
}
