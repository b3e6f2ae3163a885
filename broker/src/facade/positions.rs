//! Resolves positions to offsets.

use futures::future::join_all;

use super::{Broker, Route, blocking};
use crate::error::BrokerError;
use crate::partition::read::{PartitionRef, Position, Resolved};

impl Broker {
    /// Resolves positions without blocking the runtime's threads.
    pub async fn resolve(
        &self,
        questions: Vec<Result<(Route, Position), BrokerError>>,
    ) -> Vec<Result<Resolved, BrokerError>> {
        join_all(questions.into_iter().map(|question| async {
            let (partition, position) = question?;
            self.resolve_at(&partition, position).await
        }))
        .await
    }

    /// Resolves a position on the partition's leader.
    pub async fn resolve_at(
        &self,
        partition: &Route,
        position: Position,
    ) -> Result<Resolved, BrokerError> {
        match partition {
            Route::Here(partition) => self.resolve_one(partition, position).await,
            Route::At(elsewhere) => self.forwarding().resolve(elsewhere, position).await,
        }
    }

    /// Resolves a position in a local partition. Timestamps are looked up in the tier first,
    /// because it holds the older records.
    pub(super) async fn resolve_one(
        &self,
        partition: &PartitionRef,
        position: Position,
    ) -> Result<Resolved, BrokerError> {
        partition.handle.shown.opened().await;
        let Position::Timestamp(asked_ms) = position else {
            return partition.resolve(position);
        };
        loop {
            let local_start = partition.published()?.view.local_start();
            let found = self.find_time_in_tier(partition, local_start, asked_ms);
            if let Some((offset, timestamp_ms)) = found.await? {
                return Ok(Resolved {
                    offset,
                    timestamp_ms: Some(timestamp_ms),
                    bounds: partition.bounds()?,
                });
            }
            let on_disk = partition.clone();
            // A decoded batch can be large, so lookups are serialized. The lock is held even if the
            // caller is cancelled.
            let turn = self.shared.searching.clone().lock_owned().await;
            let resolved = blocking(move || {
                let _turn = turn;
                on_disk.resolve(position)
            })
            .await;
            // Retry if the local start moved: records dropped from the disk in between were covered
            // by neither lookup.
            if partition.published()?.view.local_start() == local_start {
                return resolved;
            }
        }
    }
}
