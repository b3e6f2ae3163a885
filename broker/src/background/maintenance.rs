//! The broker's periodic maintenance.

use std::sync::Arc;

use headwater_core::ids::IncarnationId;
use headwater_core::metadata::{Command, ConfirmIncarnation, Identity, MetadataError};
use parking_lot::Mutex;
use tokio::sync::watch;
use uuid::Uuid;

use crate::facade::Broker;
use crate::metadata::MetadataHandle;
use crate::runtime::clock::Clock;
use crate::runtime::limits::{DISK_CHECK_INTERVAL, INCARNATION_CONFIRM_INTERVAL};
use crate::storage::data_dir::Storage;

/// Periodically checks the disk, updates the gauges and confirms the incarnation.
pub(crate) struct Maintenance {
    pub(crate) broker: Arc<Broker>,
    pub(crate) metadata: MetadataHandle,
    pub(crate) storage: Arc<Storage>,
    pub(crate) clock: Clock,
    pub(crate) identity: Arc<Mutex<Identity>>,
}

/// Spaces out the samples that visit every partition while the metadata does not change.
#[derive(Default)]
struct SampleSchedule {
    revision: u64,
    ticks_to_skip: usize,
}

impl SampleSchedule {
    const REPLICAS_PER_SKIPPED_TICK: usize = 2_000;
    /// Keeps the gauges as fresh as a common scrape interval of 15 s.
    const SKIPPED_TICKS_MAX: usize = 14;

    /// Returns whether a sample is due. `replica_count` covers the cluster, as the findings do.
    fn tick(&mut self, revision: u64, replica_count: usize) -> bool {
        let is_due = self.ticks_to_skip == 0 || self.revision != revision;
        self.revision = revision;
        self.ticks_to_skip = if is_due {
            (replica_count / Self::REPLICAS_PER_SKIPPED_TICK).min(Self::SKIPPED_TICKS_MAX)
        } else {
            self.ticks_to_skip - 1
        };
        is_due
    }
}

impl Maintenance {
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        let maintenance = Arc::new(self);
        let mut disk = tokio::time::interval(DISK_CHECK_INTERVAL);
        let mut confirm = tokio::time::interval(INCARNATION_CONFIRM_INTERVAL);
        confirm.reset();
        let mut samples = SampleSchedule::default();
        loop {
            tokio::select! {
                () = async { drop(stop.wait_for(|stop| *stop).await) } => return,
                _ = disk.tick() => {
                    let image = maintenance.metadata.image();
                    let replica_count = image.brokers().map(|it| it.replica_count).sum();
                    let samples_partitions = samples.tick(image.revision().0, replica_count);
                    maintenance.clone().check_disk(samples_partitions).await;
                }
                _ = confirm.tick() => maintenance.clone().confirm_incarnation().await,
            }
        }
    }

    async fn check_disk(self: Arc<Self>, samples_partitions: bool) {
        let check = move || {
            if let Err(error) = self.storage.check_space() {
                tracing::error!(%error, "cannot measure the free disk space");
            }
            self.broker.refresh_metrics();
            if samples_partitions {
                self.broker.refresh_partition_metrics();
            }
        };
        drop(tokio::task::spawn_blocking(check).await);
    }

    /// Records a new incarnation id and the wall time in the identity file, then confirms that id
    /// in the metadata. This lets the cluster detect a data directory that is later replaced by an
    /// older copy.
    async fn confirm_incarnation(self: Arc<Self>) {
        let incarnation = IncarnationId(Uuid::new_v4());
        let recorded = self.with_identity(move |identity, wall_ms| {
            identity.begin_incarnation(incarnation, wall_ms)
        });
        if let Err(error) = recorded.await {
            return tracing::warn!(%error, "cannot record the incarnation");
        }
        let broker = self.metadata.own_id();
        let image = self.metadata.image();
        let Some(epoch) = image.broker(broker).map(|broker| broker.epoch) else {
            return;
        };
        let command = Command::ConfirmIncarnation(ConfirmIncarnation {
            broker,
            epoch,
            incarnation,
            time_ms: self.clock.time_to_report(),
        });
        let confirmed = match self.metadata.propose(command).await {
            Ok(_) => {
                self.with_identity(move |identity, _| {
                    identity.confirm_registration(incarnation, broker)
                })
                .await
            }
            Err(error) => Err(error.into()),
        };
        if let Err(error) = confirmed {
            tracing::warn!(%error, "cannot confirm the incarnation");
        }
    }

    async fn with_identity(
        &self,
        update: impl FnOnce(&mut Identity, i64) -> Result<(), MetadataError> + Send + 'static,
    ) -> anyhow::Result<()> {
        let identity = self.identity.clone();
        let wall_ms = self.clock.trusted_wall_ms();
        let storage = self.storage.clone();
        let update = move || storage.update_identity(|| update(&mut identity.lock(), wall_ms));
        Ok(tokio::task::spawn_blocking(update).await??)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_cluster_is_sampled_less_often_unless_its_metadata_changes() {
        for (replica_count, tick) in [(1_999, 1), (2_000, 2), (300_000, 15)] {
            let mut schedule = SampleSchedule::default();
            assert!(schedule.tick(1, replica_count));
            assert_eq!(
                (1..20).find(|_| schedule.tick(1, replica_count)),
                Some(tick)
            );
            assert!(schedule.tick(2, replica_count));
        }
    }
}
