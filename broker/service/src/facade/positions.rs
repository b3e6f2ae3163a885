//! Resolves positions to offsets.

use futures::future::join_all;
use headwater_boxed::boxed;
use headwater_core::metadata::Partition;
use headwater_log::PartitionKey;
use tokio::time::{Instant, sleep};

use super::{Broker, Route, blocking};
use crate::peer::contact::QuorumConnectivity;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{CATCH_UP_TIMEOUT, CONTACT_POLL_INTERVAL, DECODED_BYTES_MAX};
use crate::storage::partition::read::{PartitionRef, Position, ResolvedPosition};

impl Broker {
    /// Resolves positions without blocking the runtime's threads.
    #[boxed]
    pub async fn resolve(
        &self,
        queries: Vec<Result<(Route, Position), BrokerError>>,
    ) -> Vec<Result<ResolvedPosition, BrokerError>> {
        join_all(queries.into_iter().map(|query| async {
            let (partition, position) = query?;
            self.resolve_at(&partition, position).await
        }))
        .await
    }

    /// Resolves a position on the partition's leader.
    #[boxed]
    pub async fn resolve_at(
        &self,
        partition: &Route,
        position: Position,
    ) -> Result<ResolvedPosition, BrokerError> {
        match partition {
            Route::Local(partition) => self.resolve_local(partition, position).await,
            Route::Remote(remote) => self.forwarding().resolve(remote, position).await,
        }
    }

    /// A deposed leader lacks its successor's records. If it reported their offsets as out of range,
    /// consumers would reset their positions. The lease cannot tell, because a move does not wait for it.
    async fn confirm_leadership(&self, partition: &PartitionRef) -> Result<(), BrokerError> {
        let is_confirmed = self.metadata.confirm_image_shared().await;
        let image = self.image();
        let current = image
            .partition(partition.handle.key)
            .map(|it| (it.leader, it.leader_epoch));
        if is_confirmed && current == Some((Some(self.id()), partition.bounds()?.leader_epoch)) {
            return Ok(());
        }
        Err(self.refine_offline_error(partition, partition.offline_error()))
    }

    /// Whether another broker may have taken over a partition, although this broker's metadata
    /// still names this broker as the leader.
    pub fn may_be_deposed(&self, key: PartitionKey) -> bool {
        let has_followers = |partition: &Partition| partition.replicas.len() > 1;
        !self.session.has_lease(self.clock.now().monotonic_ms)
            // Without a quorum, no other broker can have been elected. So this broker does not
            // count as deposed in that case, and the last surviving broker can still serve reads.
            && *self.quorum_contact.borrow() != QuorumConnectivity::NoQuorum
            && self.image().partition(key).is_some_and(has_followers)
    }

    /// Fails if a newer leader may have records beyond this leader's end. A reader that stopped at
    /// this end would mistake old values for current ones.
    #[boxed]
    pub async fn confirm_end(&self, partition: &PartitionRef) -> Result<(), BrokerError> {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while !partition.is_follower_read() && self.may_be_deposed(partition.handle.key) {
            if self.has_lost_quorum() || Instant::now() >= deadline {
                return Err(self.refine_offline_error(partition, partition.offline_error()));
            }
            // Wait and check again, because an election in the quorum interrupts the lease only
            // briefly.
            Box::pin(sleep(CONTACT_POLL_INTERVAL)).await;
            partition
                .published()
                .map_err(|error| self.refine_offline_error(partition, error))?;
        }
        Ok(())
    }

    /// Runs a timestamp lookup on a blocking thread, and tells the lookup how many bytes it may use
    /// for decompression. That allowance is large, because it must suffice for any batch that has
    /// passed validation. Therefore only one lookup runs at a time.
    pub(super) fn run_time_lookup<T, F>(
        &self,
        lookup: F,
    ) -> impl Future<Output = T> + Send + use<T, F>
    where
        T: Send + 'static,
        F: FnOnce(usize) -> T + Send + 'static,
    {
        let bytes_max = self.window_bytes_max().max(DECODED_BYTES_MAX);
        let lock = self.shared.timestamp_lookup_lock.clone();
        async move {
            let guard = lock.lock_owned().await;
            blocking(move || {
                // Hold the lock on the thread, which keeps running even if the caller is cancelled.
                let _guard = guard;
                lookup(bytes_max)
            })
            .await
        }
    }

    /// Resolves a position in a local partition. Timestamps are looked up in the tier first,
    /// because it holds the older records.
    pub(super) async fn resolve_local(
        &self,
        partition: &PartitionRef,
        position: Position,
    ) -> Result<ResolvedPosition, BrokerError> {
        partition.handle.publisher.wait_opened().await;
        if matches!(position, Position::Latest | Position::Last(_)) {
            self.confirm_end(partition).await?;
        }
        if let Position::Last(count) = position
            && self.may_have_gaps(partition.handle.key)
        {
            return self.find_last_records(partition, count).await;
        }
        let Position::Timestamp(target_ms) = position else {
            let resolved = partition.resolve(position);
            return match resolved.map_err(|error| self.defer_to_leader(partition, error)) {
                Err(BrokerError::OffsetOutOfRange { requested, end, .. })
                    if requested > end.to_i64() =>
                {
                    Box::pin(self.confirm_leadership(partition)).await?;
                    partition.resolve(position)
                }
                resolved => resolved,
            };
        };
        loop {
            let local_start = partition.published()?.view.local_start();
            let found = self.find_time_in_tier(partition, local_start, target_ms);
            if let Some((offset, timestamp_ms)) = found.await? {
                return Ok(ResolvedPosition {
                    offset,
                    timestamp_ms: Some(timestamp_ms),
                    bounds: partition.bounds()?,
                });
            }
            let on_disk = partition.clone();
            let resolved = self
                .run_time_lookup(move |bytes_max| on_disk.resolve_within(position, bytes_max))
                .await;
            // Retry if the local start offset has moved. Records removed from the disk between the
            // tier lookup and the local lookup were searched by neither.
            if partition.published()?.view.local_start() == local_start {
                // If no record is at or after the time, the result is the log's end. Confirm that
                // this broker still leads, because a newer leader may have later records.
                if resolved
                    .as_ref()
                    .is_ok_and(|found| found.timestamp_ms.is_none())
                {
                    self.confirm_end(partition).await?;
                }
                return resolved;
            }
        }
    }
}
