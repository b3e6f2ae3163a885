//! Makes the store usable after a failure: probes it, and takes ownership of the objects.

use bytes::Bytes;
use uuid::Uuid;

use super::jobs::Outcome;
use super::{Driver, DriverParts, JobClass};
use crate::limits::PROBE_INTERVAL_MS;
use crate::{Owner, RequestKind, StoreError, TierError, keys};

impl Driver {
    /// Checks that the store works. A full probe, which also takes ownership of the cluster's
    /// objects, runs until it has succeeded once, and again after a permanent error from the store.
    ///
    /// At other times, a single test request is sent in two cases:
    ///
    /// - One kind of request is failing, and no request of that kind was sent recently. The test
    ///   detects when the store works again.
    /// - The store has sent no response for a while. The test detects a hang.
    pub(super) fn probe(&mut self) {
        let now = self.parts.host.now();
        if self.is_probing || now.monotonic_ms < self.next_probe_at_ms {
            return;
        }
        let (parts, owner) = (self.parts.clone(), self.owner);
        let state = &parts.state;
        if !parts.is_ready() || state.needs_probe() {
            if state.has_lost_ownership() {
                return;
            }
            self.spawn(JobClass::Unlimited, async move {
                if let Err(error) = parts.become_ready(owner).await {
                    tracing::debug!(%error, "the tier cannot be used yet");
                }
                Outcome::Probe
            });
        } else if let Some(kind) = state.idle_failing_kind(PROBE_INTERVAL_MS as i64, now.wall_ms) {
            self.spawn(JobClass::Unlimited, async move {
                parts.send_test_request(kind).await;
                Outcome::Probe
            });
        } else if state.is_silent(PROBE_INTERVAL_MS, now.wall_ms) {
            self.spawn(JobClass::Unlimited, async move {
                parts.send_test_request(RequestKind::Read).await;
                Outcome::Probe
            });
        } else {
            return;
        }
        self.is_probing = true;
        self.next_probe_at_ms = now.monotonic_ms + PROBE_INTERVAL_MS;
    }
}

impl DriverParts {
    async fn become_ready(&self, owner: Owner) -> Result<(), StoreError> {
        if !self.state.is_probed() || self.state.needs_probe() {
            let probed = self.host.probe().await;
            self.state.record_probe(&probed);
            probed?;
        }
        if !self.is_ready() {
            self.take_over(owner).await?;
        }
        Ok(())
    }

    /// Takes ownership of the objects from this broker's previous process.
    pub(super) async fn take_over(&self, owner: Owner) -> Result<(), StoreError> {
        match self.fence.take_over(&self.tier, owner).await {
            Ok(()) => {}
            Err(TierError::Store(error)) => return Err(error),
            Err(error) if self.state.record_ownership_loss(&error) => {}
            Err(error) => tracing::warn!(%error, "cannot take ownership of the tier; will retry"),
        }
        Ok(())
    }

    /// Sends a test request. The host's store records its result in the tier's state.
    async fn send_test_request(&self, request_kind: RequestKind) {
        let (store, cluster) = (self.tier.store(), self.tier.cluster());
        match request_kind {
            RequestKind::Read => drop(self.tier.fenced_by(cluster).await),
            RequestKind::Write => {
                // Always use the same key, so that failed deletions leave at most one object.
                let key = keys::clock(cluster, Uuid::nil());
                drop(store.put_if_absent(&key, Bytes::new()).await);
                drop(store.delete(&key).await);
            }
            RequestKind::Multipart => drop(self.host.probe_multipart().await),
        }
    }
}
