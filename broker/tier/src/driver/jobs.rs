//! Spawns the driver's background jobs and defines their results.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt as _;
use headwater_core::ids::TopicId;
use headwater_core::replica::TierView;
use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::snapshots::Update;
use super::{Driver, DriverParts, JobClass, LocalReplica};
use crate::{
    Action, CommitJob, GcJob, GcReport, Head, Hold, PassHost as _, Proposal, SegmentSource,
    StepOutput, StoreError, StoreErrorKind, Survey, SurveyJob, TierError, UploadJob,
    UploadedSegment,
};

/// The result of a background job. Opaque to the host.
pub struct Completion(pub(super) Outcome);

pub(super) enum Outcome {
    Upload {
        job: UploadJob,
        bytes: u64,
        duration_ms: u64,
        result: Result<UploadedSegment, TierError>,
    },
    WriteManifest(CommitJob, Result<Head, TierError>),
    Retain(PartitionKey, LeaderEpoch, Result<Option<Offset>, TierError>),
    CollectGarbage(GcJob, LeaderEpoch, Result<GcReport, TierError>),
    Survey(SurveyJob, LeaderEpoch, Result<Survey, TierError>),
    Compact(PartitionKey, LeaderEpoch, Result<StepOutput, TierError>),
    Commit(Vec<Proposal>, CommitResult),
    DeleteTopic(TopicId, Result<usize, TierError>),
    Snapshot(Update, Result<(), TierError>),
    /// The revision of the snapshot that was found.
    SnapshotSearch(Result<Option<u64>, TierError>),
    /// Deletion of a topic's superseded metadata objects.
    TrimTopicMetadata(TopicId, Result<GcReport, TierError>),
    /// The holds on this cluster's objects.
    Holds(Result<Vec<Hold>, TierError>),
    /// A probe has finished. Its result is recorded in the tier's state.
    Probe,
}

/// The rejected proposals with their reasons, or the error that failed all of them.
pub(super) type CommitResult = Result<BTreeMap<PartitionKey, String>, String>;

impl Driver {
    /// Starts an action that was planned in `epoch`.
    pub(super) fn start(
        &mut self,
        action: Action,
        epoch: LeaderEpoch,
        replica: &Arc<dyn LocalReplica>,
        view: &TierView,
    ) {
        let parts = self.parts.clone();
        let ready = parts.check_ready();
        match action {
            Action::Upload(job) => {
                self.begin_write(job.key);
                let bytes = segment_bytes(&job, view);
                let mut source = replica.clone().segment(view.view.clone(), &job);
                let upload = async move {
                    let started_ms = parts.now_ms();
                    let result = match ready {
                        Err(error) => Err(error),
                        Ok(()) => parts.upload(&job, bytes, &mut *source).await,
                    };
                    let duration_ms = parts.now_ms().saturating_sub(started_ms);
                    Outcome::Upload {
                        job,
                        bytes,
                        duration_ms,
                        result,
                    }
                };
                self.uploads.push(bytes, upload.boxed());
                self.start_uploads();
            }
            Action::WriteManifest(job) => {
                self.begin_write(job.key);
                self.spawn(JobClass::Small, async move {
                    let result = match ready.and_then(|()| parts.check_leader_epoch(&job)) {
                        Err(error) => Err(error),
                        Ok(()) => parts.tier.write_manifest(&job).await,
                    };
                    Outcome::WriteManifest(job, result)
                });
            }
            Action::Retain(job) => self.spawn(JobClass::Small, async move {
                Outcome::Retain(job.key, epoch, parts.tier.retain(&job).await)
            }),
            Action::CollectGarbage(job) => self.spawn(JobClass::Small, async move {
                let (tier, now_ms) = (&parts.tier, || parts.now_ms());
                let result = match ready {
                    Err(error) => Err(error),
                    Ok(()) => tier.collect_garbage(&job, &parts.fence, &now_ms).await,
                };
                Outcome::CollectGarbage(job, epoch, result)
            }),
            Action::Survey(job) => self.spawn(JobClass::Small, async move {
                let result = parts.tier.survey(&job).await;
                Outcome::Survey(job, epoch, result)
            }),
            Action::Compact(job) => {
                self.begin_write(job.key);
                self.spawn(JobClass::Compaction, async move {
                    let result = match ready {
                        Err(error) => Err(error),
                        Ok(()) => parts.tier.compact(&job, &*parts).await,
                    };
                    Outcome::Compact(job.key, epoch, result)
                });
            }
        }
    }

    pub(super) fn start_uploads(&mut self) {
        while let Some(upload) = self.uploads.pop(self.parts.now_ms()) {
            self.spawn(JobClass::Upload, upload);
        }
    }

    pub(super) fn spawn(
        &mut self,
        class: JobClass,
        job: impl Future<Output = Outcome> + Send + 'static,
    ) {
        let job = job.map(Completion).boxed();
        self.running_jobs.push(self.parts.host.spawn(class, job));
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

impl DriverParts {
    /// Fails unless writes to the tier are allowed.
    fn check_ready(&self) -> Result<(), TierError> {
        if self.is_ready() {
            Ok(())
        } else {
            Err(self.unavailable(
                "the object store has not passed the conditional write and ownership checks yet",
            ))
        }
    }

    /// Fails if the job has waited beyond its leader epoch. The next leader may have collected the
    /// job's uploads, and a restore would still prefer its manifest to the head.
    fn check_leader_epoch(&self, job: &CommitJob) -> Result<(), TierError> {
        match self.host.image().partition(job.key) {
            Some(it) if it.leader_epoch > job.leader_epoch => Err(TierError::LeaderEpochEnded),
            _ => Ok(()),
        }
    }

    async fn upload(
        &self,
        job: &UploadJob,
        bytes: u64,
        source: &mut dyn SegmentSource,
    ) -> Result<UploadedSegment, TierError> {
        let _reservation = self.reserve(bytes)?;
        self.tier.upload(job, source).await
    }

    pub(super) fn unavailable(&self, detail: &str) -> TierError {
        let url = &self.settings.url;
        StoreError::new(StoreErrorKind::Unavailable, "write", url, detail).into()
    }
}

/// Returns the size of the segment to upload.
fn segment_bytes(job: &UploadJob, view: &TierView) -> u64 {
    let mut segments = view.sealed.iter();
    let segment = segments.find(|segment| segment.base_offset == job.base_offset);
    segment.map_or(0, |segment| segment.size_bytes)
}
