//! Leader election among operators through a Lease, following client-go.
//!
//! The holder renews every `RENEW_INTERVAL`. A candidate that has seen no renewal for `LEASE_DURATION` on
//! its own clock may take the lease. A holder that cannot renew for `RENEW_DEADLINE` stops acting.
//! That deadline is shorter, so the holder stops before any other operator may start. To stay on
//! the safe side, the holder's clock includes time during which its machine was suspended, and the
//! candidates' clocks do not.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use k8s_openapi::api::coordination::v1::{Lease as LeaseObject, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff::Timestamp;
use kube::Client;
use kube::api::{Api, ObjectMeta, PostParams};
use rustix::time::ClockId;

/// A lease expires if it is not renewed for this long.
const LEASE_DURATION: Duration = Duration::from_secs(15);
/// A holder that cannot renew for this long stops acting.
const RENEW_DEADLINE: Duration = Duration::from_secs(10);
/// Duration of a lease taken with `seize`. Long enough to remove the finalizers from thousands of
/// resources.
const SEIZED_SECONDS: i32 = 120;
/// Time for which a seized lease is still held after the finalizers are removed. Long enough for
/// the previous holder to be uninstalled, but short enough that a reinstalled operator does not
/// wait long.
const SEIZED_LINGER_SECONDS: i32 = 10;
/// Interval at which the holder renews and candidates poll.
const RENEW_INTERVAL: Duration = Duration::from_secs(2);

/// The clock for the renew deadline. `Instant` cannot be used, because on Linux its clock stops
/// while the machine is suspended.
#[cfg(target_os = "linux")]
const BOOT_TIME: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const BOOT_TIME: ClockId = ClockId::Monotonic;

/// Returns a monotonic time that includes periods of suspend.
pub(crate) fn boot_time() -> Duration {
    let now = rustix::time::clock_gettime(BOOT_TIME);
    // The time is never negative, and the nanoseconds are below one second.
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}

/// Returns this process's election identity: the hostname, which in Kubernetes is the pod name.
pub(crate) fn default_identity() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    match host.trim() {
        "" => format!("operator-{}", std::process::id()),
        host => host.to_owned(),
    }
}

/// One candidate's handle on the Lease.
pub(crate) struct Lease {
    api: Api<LeaseObject>,
    name: String,
    identity: String,
}

/// Applies a timeout of `RENEW_DEADLINE` to an API server request.
async fn with_timeout<T>(request: impl Future<Output = kube::Result<T>>) -> kube::Result<T> {
    let timed_out =
        || kube::Error::Service(format!("no response within {RENEW_DEADLINE:?}").into());
    tokio::time::timeout(RENEW_DEADLINE, request)
        .await
        .unwrap_or_else(|_| Err(timed_out()))
}

/// The Lease as a candidate last observed it, and the time at which the candidate last saw it
/// change. The time is from the local clock, because other machines' clocks are not trusted.
struct Observation {
    holder: String,
    resource_version: Option<String>,
    changed_at: Instant,
}

/// The action to take on a Lease.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    /// Another candidate holds it.
    Wait,
    /// The Lease is free, expired or already held by this candidate. `transition` is true if the
    /// holder changes, and false for a renewal.
    Take { transition: bool },
}

/// Returns the action to take on a Lease that has not changed for `unchanged_for`.
fn next_step(spec: &LeaseSpec, identity: &str, unchanged_for: Duration) -> Step {
    match spec.holder_identity.as_deref() {
        Some(holder) if holder == identity => Step::Take { transition: false },
        None | Some("") => Step::Take { transition: true },
        Some(_) => {
            let seconds = spec.lease_duration_seconds.unwrap_or_default();
            let duration = Duration::from_secs(seconds.try_into().unwrap_or_default());
            if unchanged_for > duration {
                Step::Take { transition: true }
            } else {
                Step::Wait
            }
        }
    }
}

impl Lease {
    pub(crate) fn new(client: Client, namespace: &str, name: &str, identity: String) -> Lease {
        Lease {
            api: Api::namespaced(client, namespace),
            name: name.to_owned(),
            identity,
        }
    }

    /// Waits until the lease is acquired.
    pub(crate) async fn acquire(&self) {
        let mut is_waiting = false;
        let mut observation = Observation {
            holder: String::new(),
            resource_version: None,
            changed_at: Instant::now(),
        };
        loop {
            match with_timeout(self.try_acquire_or_renew(&mut observation)).await {
                Ok(true) => return,
                Ok(false) if is_waiting => {}
                Ok(false) => {
                    is_waiting = true;
                    let (lease, holder) = (&self.name, &observation.holder);
                    tracing::info!(
                        lease,
                        holder,
                        "waiting for the lease, which another operator holds"
                    );
                }
                Err(error) => {
                    tracing::warn!(%error, lease = self.name, "failed to acquire the lease")
                }
            }
            tokio::time::sleep(RENEW_INTERVAL).await;
        }
    }

    /// Keeps renewing the lease. Returns when renewals have failed for too long on the clock `now`,
    /// or another operator holds it.
    pub(crate) async fn keep_renewing(&self, now: impl Fn() -> Duration) {
        let mut renewed_at = now();
        let mut observation = Observation {
            holder: String::new(),
            resource_version: None,
            changed_at: Instant::now(),
        };
        while now() < renewed_at + RENEW_DEADLINE {
            tokio::time::sleep(RENEW_INTERVAL).await;
            // Read the clock before sending the request. The other candidates start their expiry
            // timers only when they see the renewal, so the renew deadline never starts later than
            // those timers.
            let sent_at = now();
            let remaining = (renewed_at + RENEW_DEADLINE).saturating_sub(sent_at);
            match tokio::time::timeout(remaining, self.try_acquire_or_renew(&mut observation)).await
            {
                Ok(Ok(true)) => renewed_at = sent_at,
                Ok(Ok(false)) => return,
                Ok(Err(error)) => tracing::warn!(%error, "the lease could not be renewed"),
                Err(_) => tracing::warn!("the lease was not renewed in time"),
            }
        }
    }

    /// Releases the lease so that the next operator need not wait for it to expire.
    pub(crate) async fn release(&self) {
        let Ok(mut lease) = with_timeout(self.api.get(&self.name)).await else {
            return;
        };
        let spec = lease.spec.get_or_insert_default();
        if spec.holder_identity.as_deref() == Some(&self.identity) {
            spec.holder_identity = None;
            let parameters = PostParams::default();
            if let Err(error) =
                with_timeout(self.api.replace(&self.name, &parameters, &lease)).await
            {
                tracing::warn!(%error, "failed to release the lease; it will expire");
            }
        }
    }

    /// Takes the lease from its current holder and waits until that holder has stopped acting. The
    /// lease is not renewed afterwards, so if the uninstall fails, it expires and the operator
    /// resumes.
    pub(crate) async fn seize(&self) -> kube::Result<()> {
        if self.force_acquire(SEIZED_SECONDS).await? {
            // A holder that cannot reach the API server stops at its renew deadline.
            tokio::time::sleep(RENEW_DEADLINE + RENEW_INTERVAL).await;
        }
        Ok(())
    }

    /// Shortens a seized lease. It is not released immediately, because the previous holder is
    /// still running until the uninstall completes, and would reacquire it.
    pub(crate) async fn end_seizure(&self) -> kube::Result<()> {
        self.force_acquire(SEIZED_LINGER_SECONDS).await.map(drop)
    }

    /// Takes an existing lease for `seconds`, regardless of its holder. Returns whether the lease
    /// exists.
    async fn force_acquire(&self, seconds: i32) -> kube::Result<bool> {
        let Some(mut lease) = with_timeout(self.api.get_opt(&self.name)).await? else {
            return Ok(false);
        };
        lease.spec = Some(LeaseSpec {
            lease_duration_seconds: Some(seconds),
            ..self.renewed_spec(lease.spec.take().unwrap_or_default(), true)
        });
        let parameters = PostParams::default();
        with_timeout(self.api.replace(&self.name, &parameters, &lease)).await?;
        Ok(true)
    }

    /// Tries to acquire or renew the lease. Returns whether it is now held.
    async fn try_acquire_or_renew(&self, observation: &mut Observation) -> kube::Result<bool> {
        let Some(mut lease) = self.api.get_opt(&self.name).await? else {
            let lease = LeaseObject {
                metadata: ObjectMeta {
                    name: Some(self.name.clone()),
                    // Users and the CLI find the Lease by this label; see
                    // `headwater_crds::LEASE_SELECTOR`.
                    labels: Some(BTreeMap::from([(
                        "app.kubernetes.io/managed-by".to_owned(),
                        headwater_crds::FIELD_MANAGER.to_owned(),
                    )])),
                    ..ObjectMeta::default()
                },
                spec: Some(self.renewed_spec(LeaseSpec::default(), true)),
            };
            self.api.create(&PostParams::default(), &lease).await?;
            return Ok(true);
        };
        if lease.metadata.resource_version != observation.resource_version {
            observation
                .resource_version
                .clone_from(&lease.metadata.resource_version);
            observation.changed_at = Instant::now();
        }
        let spec = lease.spec.take().unwrap_or_default();
        observation.holder = spec.holder_identity.clone().unwrap_or_default();
        let Step::Take { transition } =
            next_step(&spec, &self.identity, observation.changed_at.elapsed())
        else {
            return Ok(false);
        };
        lease.spec = Some(self.renewed_spec(spec, transition));
        // The write carries the observed resource version, so only one of two competing candidates
        // succeeds.
        self.api
            .replace(&self.name, &PostParams::default(), &lease)
            .await?;
        Ok(true)
    }

    fn renewed_spec(&self, old: LeaseSpec, transition: bool) -> LeaseSpec {
        let now = MicroTime(Timestamp::now());
        LeaseSpec {
            holder_identity: Some(self.identity.clone()),
            lease_duration_seconds: Some(LEASE_DURATION.as_secs() as i32),
            renew_time: Some(now.clone()),
            acquire_time: if transition {
                Some(now)
            } else {
                old.acquire_time
            },
            lease_transitions: Some(old.lease_transitions.unwrap_or(0) + i32::from(transition)),
            ..old
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn held_by(holder: &str) -> LeaseSpec {
        LeaseSpec {
            holder_identity: Some(holder.to_owned()),
            lease_duration_seconds: Some(15),
            ..LeaseSpec::default()
        }
    }

    #[test]
    fn a_lease_is_acquired_when_free_or_expired_and_renewed_by_its_holder() {
        let take = |transition| Step::Take { transition };
        let (short, long) = (Duration::from_secs(14), Duration::from_secs(16));
        assert_eq!(next_step(&held_by("me"), "me", long), take(false));
        assert_eq!(next_step(&held_by("other"), "me", short), Step::Wait);
        assert_eq!(next_step(&held_by("other"), "me", long), take(true));
        assert_eq!(next_step(&held_by(""), "me", short), take(true));
        assert_eq!(next_step(&LeaseSpec::default(), "me", short), take(true));
    }

    #[tokio::test]
    async fn a_holder_that_was_suspended_with_its_machine_stops() {
        let (client, log) = crate::fake::server(Vec::new());
        let lease = Lease::new(client, "headwater", "operator", "me".to_owned());
        let clock_reads = std::cell::Cell::new(0);
        lease
            .keep_renewing(|| Duration::from_secs(60 * clock_reads.replace(clock_reads.get() + 1)))
            .await;
        assert!(log.writes().is_empty());
    }

    #[test]
    fn a_holder_stops_before_its_lease_expires() {
        assert!(RENEW_DEADLINE + RENEW_INTERVAL < LEASE_DURATION);
    }
}
