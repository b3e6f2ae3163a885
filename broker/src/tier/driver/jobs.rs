//! Spawns the driver's background jobs and defines their results.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::ids::TopicId;
use headwater_core::replica::TierView;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::{
    Action, CommitJob, GcJob, GcReport, Head, Hold, Proposal, RetainJob, StoreError,
    StoreErrorKind, TierError, UploadJob, UploadedSegment,
};

use super::super::segment::LocalSegment;
use super::super::snapshots::Update;
use super::Driver;
use crate::storage::partition::handle::PartitionHandle;

/// The result of a background job.
pub(super) enum Completion {
    Upload(UploadJob, Result<UploadedSegment, TierError>),
    WriteManifest(CommitJob, Result<Head, TierError>),
    Retain(RetainJob, Result<Option<Offset>, TierError>),
    CollectGarbage(GcJob, Result<GcReport, TierError>),
    /// The rejected proposals with their reasons, or the error that failed all of them.
    Commit(Vec<Proposal>, Result<HashMap<PartitionKey, String>, String>),
    DeleteTopic(TopicId, Result<usize, TierError>),
    Snapshot(Update, Result<(), TierError>),
    /// Deletion of a topic's superseded metadata objects.
    TrimTopicMetadata(TopicId, Result<GcReport, TierError>),
    /// The holds on this cluster's objects.
    Holds(Result<Vec<Hold>, TierError>),
    /// A probe has finished. Its outcome is recorded in the tier's state.
    Probe,
}

impl Driver {
    pub(super) fn start(&mut self, action: Action, handle: &Arc<PartitionHandle>, view: &TierView) {
        let tier = self.parts.tier.clone();
        let ready = self.check_ready();
        match action {
            Action::Upload(job) => {
                self.begin_write(job.key);
                self.upload_count += 1;
                let permits = self.upload_permits.clone();
                let bytes = segment_bytes(&job, view);
                let storage = self.parts.storage.clone();
                let mut source = LocalSegment {
                    handle: handle.clone(),
                    view: view.view.clone(),
                    base: job.base_offset,
                    end: job.end_offset,
                };
                self.running_jobs.spawn(async move {
                    let result = match ready {
                        Err(error) => Err(error),
                        Ok(()) => {
                            let _permit = permits.acquire().await;
                            // If the tier is on the same disk as the log, the upload is a second
                            // copy of the segment on that disk. Reserve space for it first.
                            match tier.shares_disk.then(|| storage.reserve_for_copy(bytes)) {
                                Some(None) => Err(unavailable(
                                    &tier.url,
                                    "the disk that the tier shares with the log has no free \
                                     space for a copy of the segment",
                                )),
                                _reservation => tier.tier.upload(&job, &mut source).await,
                            }
                        }
                    };
                    Completion::Upload(job, result)
                });
            }
            Action::WriteManifest(job) => {
                self.begin_write(job.key);
                self.spawn_small_request(async move {
                    let result = match ready {
                        Err(error) => Err(error),
                        Ok(()) => tier.tier.write_manifest(&job).await,
                    };
                    Completion::WriteManifest(job, result)
                });
            }
            Action::Retain(job) => self.spawn_small_request(async move {
                let result = tier.tier.retain(&job).await;
                Completion::Retain(job, result)
            }),
            Action::CollectGarbage(job) => {
                let clock = self.parts.clock.clone();
                self.spawn_small_request(async move {
                    let now_ms = move || clock.now().monotonic_ms;
                    let result = match ready {
                        Err(error) => Err(error),
                        Ok(()) => tier.tier.collect_garbage(&job, &tier.fence, &now_ms).await,
                    };
                    Completion::CollectGarbage(job, result)
                });
            }
        }
    }

    pub(super) fn spawn_small_request(
        &mut self,
        work: impl Future<Output = Completion> + Send + 'static,
    ) {
        let permits = self.small_request_permits.clone();
        self.running_jobs.spawn(async move {
            let _permit = permits.acquire().await;
            work.await
        });
    }

    /// Fails unless writes to the tier are allowed.
    fn check_ready(&self) -> Result<(), TierError> {
        let tier = &self.parts.tier;
        if tier.is_ready() {
            Ok(())
        } else {
            Err(unavailable(
                &tier.url,
                "the object store has not passed the conditional write and ownership checks yet",
            ))
        }
    }

    fn begin_write(&mut self, key: PartitionKey) {
        *self.writes_in_flight.entry(TopicId(key.topic)).or_default() += 1;
    }

    pub(super) fn end_write(&mut self, key: PartitionKey) {
        let topic = TopicId(key.topic);
        if let Some(count) = self.writes_in_flight.get_mut(&topic) {
            *count -= 1;
            if *count == 0 {
                self.writes_in_flight.remove(&topic);
            }
        }
    }
}

fn unavailable(url: &str, detail: &str) -> TierError {
    let error = StoreError::new(StoreErrorKind::Unavailable, "write", url, detail);
    TierError::Store(error)
}

/// Returns the size of the segment to upload.
fn segment_bytes(job: &UploadJob, view: &TierView) -> u64 {
    let mut segments = view
        .sealed
        .iter()
        .filter(|segment| segment.base_offset == job.base_offset);
    segments.next().map_or(0, |segment| segment.size_bytes)
}
