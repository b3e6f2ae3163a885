//! Restores a cluster into the empty data directory of a running broker, at the operator's request.

use std::sync::Arc;

use anyhow::Context as _;
use headwater_core::ids::ClusterId;
use headwater_log::Disk;
use headwater_proto::internal::v1::{RestoreState, RestoreSummary};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use uuid::Uuid;

use crate::config::Settings;
use crate::program::restore::{self, ManagedTarget, Progress, RestoreOptions, RestoreReport};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RestoreRequest {
    pub(super) new_cluster: ClusterId,
    pub(super) source_cluster: Option<Uuid>,
    pub(super) until_ms: Option<i64>,
    pub(super) adopt: bool,
}

pub(super) struct Restorer {
    pub(super) requests: mpsc::Receiver<RestoreRequest>,
    state: watch::Sender<Option<RestoreState>>,
    last_request: Option<RestoreRequest>,
}

impl Restorer {
    pub(super) fn new(requests: mpsc::Receiver<RestoreRequest>) -> Restorer {
        Restorer {
            requests,
            state: watch::Sender::new(None),
            last_request: None,
        }
    }

    pub(super) fn state(&self) -> watch::Receiver<Option<RestoreState>> {
        self.state.subscribe()
    }

    /// Returns whether the directory now holds the new cluster. If not, it is still empty.
    ///
    /// # Errors
    /// If the directory is filled in part. The next start empties it.
    pub(super) async fn restore(
        &mut self,
        request: RestoreRequest,
        settings: &Arc<Settings>,
        disk: Arc<dyn Disk>,
    ) -> anyhow::Result<bool> {
        // A repeated request keeps showing the last error.
        if self.last_request.replace(request) != Some(request) {
            self.state.send_replace(Some(RestoreState {
                progress: "searching the bucket".to_owned(),
                ..RestoreState::default()
            }));
        }
        let (state, own_settings) = (self.state.clone(), settings.clone());
        let restoring = move || {
            let options = options(request, &own_settings, disk, state)?;
            Handle::current().block_on(restore::restore(options))
        };
        let (summary, error) = match tokio::task::spawn_blocking(restoring).await? {
            Ok(report) => {
                tracing::info!(
                    report = serde_json::to_string(&report)?,
                    "restored a cluster from the tier"
                );
                (Some(summary(&report)), String::new())
            }
            Err(error) if restore::is_unfinished(&settings.data_dir) => return Err(error),
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(error, "cannot restore a cluster from the tier");
                (None, error)
            }
        };
        let is_restored = summary.is_some();
        let progress = String::new();
        self.state.send_replace(Some(RestoreState {
            progress,
            error,
            summary,
        }));
        Ok(is_restored)
    }
}

fn options(
    request: RestoreRequest,
    settings: &Settings,
    disk: Arc<dyn Disk>,
    state: watch::Sender<Option<RestoreState>>,
) -> anyhow::Result<RestoreOptions> {
    let tier = settings.tier.as_ref().context("tier.url is not set")?;
    let new_cluster = request.new_cluster.0;
    Ok(RestoreOptions {
        credentials_dir: tier.credentials_dir.clone(),
        cluster: request.source_cluster,
        adopt: request.adopt,
        until_ms: request.until_ms,
        managed: Some(ManagedTarget { disk, new_cluster }),
        progress: Arc::new(move |progress| {
            state.send_modify(|state| {
                let state = state.get_or_insert_default();
                state.progress = describe(progress);
                if matches!(progress, Progress::WaitingAfterFence { .. }) {
                    state.error.clear();
                }
            });
        }),
        ..RestoreOptions::new(&tier.url, settings.data_dir.clone())
    })
}

/// Rounds the numbers, because each change rewrites the Cluster's status.
fn describe(progress: Progress) -> String {
    match progress {
        Progress::Checked {
            partitions,
            partitions_total,
            ..
        } => {
            let percent = 10 * (10 * partitions / partitions_total.max(1));
            format!("checked {percent}% of {partitions_total} partitions")
        }
        Progress::WaitingAfterFence { remaining } => {
            let minutes = remaining.as_secs().div_ceil(60);
            format!("waiting {minutes} min until the old cluster has seen its fence")
        }
        Progress::Writing { .. } => "writing the new cluster's manifests".to_owned(),
    }
}

fn summary(report: &RestoreReport) -> RestoreSummary {
    let holds = report.holds.iter();
    RestoreSummary {
        source_cluster_id: report.cluster_id.to_string(),
        topics: report.topics.len() as i32,
        groups: report.groups as i32,
        lowered_offsets: report.lowered_offsets.len() as i32,
        damaged_objects: report.problems_total as i64 + report.unread_objects.len() as i64,
        partitions_after_time: report.partitions_after_time.len() as i32,
        held_cluster_ids: holds.map(|it| it.cluster_id.to_string()).collect(),
    }
}
