//! Restores a cluster into the empty data directory of a running broker, at the operator's request.

use std::sync::Arc;

use anyhow::Context as _;
use headwater_log::Disk;
use headwater_proto::internal::v1::{RestoreState, RestoreSummary};
use headwater_tier::lineage::Search;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};

use crate::config::Settings;
use crate::program::restore::{
    self, FirstStart, ManagedTarget, Progress, RestoreOptions, RestoreReport,
};

pub(super) struct Restorer {
    pub(super) requests: mpsc::Receiver<Search>,
    state: watch::Sender<Option<RestoreState>>,
    last_request: Option<Search>,
}

impl Restorer {
    pub(super) fn new(requests: mpsc::Receiver<Search>) -> Restorer {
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
        request: Search,
        settings: &Arc<Settings>,
        disk: Arc<dyn Disk>,
    ) -> anyhow::Result<bool> {
        // A repeated request keeps showing the last error.
        if self.last_request.replace(request.clone()).as_ref() != Some(&request) {
            self.state.send_replace(Some(RestoreState {
                progress: "searching the bucket".to_owned(),
                ..RestoreState::default()
            }));
        }
        let state = self.state.clone();
        let own_settings = settings.clone();
        let restoring = move || {
            let options = options(request, &own_settings, disk, state)?;
            Handle::current().block_on(restore::restore(options))
        };
        let mut state = RestoreState::default();
        match tokio::task::spawn_blocking(restoring).await? {
            Ok(report) => {
                tracing::info!(
                    report = serde_json::to_string(&report)?,
                    "restored a cluster from the tier"
                );
                state.summary = Some(summary(&report));
            }
            Err(error) if error.is::<FirstStart>() => state.is_first_start = true,
            Err(error) if restore::is_unfinished(&settings.data_dir) => return Err(error),
            Err(error) => {
                state.error = format!("{error:#}");
                tracing::warn!(
                    error = state.error,
                    "cannot restore a cluster from the tier"
                );
            }
        }
        let is_restored = state.summary.is_some();
        self.state.send_replace(Some(state));
        Ok(is_restored)
    }
}

fn options(
    request: Search,
    settings: &Settings,
    disk: Arc<dyn Disk>,
    state: watch::Sender<Option<RestoreState>>,
) -> anyhow::Result<RestoreOptions> {
    let tier = settings.tier.as_ref().context("tier.url is not set")?;
    Ok(RestoreOptions {
        credentials_dir: tier.credentials_dir.clone(),
        adopt: request.parameters.adopt,
        until_ms: request.parameters.until_ms,
        managed: Some(ManagedTarget {
            disk,
            search: request,
        }),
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
