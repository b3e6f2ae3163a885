//! A broker's self-check. It reports an [`Impairment`] when the broker cannot take writes. Once the
//! broker is healthy again, it reclaims leadership of the partitions that prefer this broker.
//!
//! ```text
//!  healthy ── fault ──▶ impaired ── probes pass ──▶ recovering ── back-off ──▶ healthy
//! ```
//!
//! Lagging followers alone do not show that the leader is faulty, since the followers may be
//! overloaded or faulty themselves. The leader considers itself impaired only if its network probes
//! fail too, or if most of its followers make no progress at all.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::ids::{BrokerId, Peer};
use crate::limits::{
    PROBE_FAILURES_MIN, PROBE_LAG_MS, PROBE_PEERS_MAX, PROBES_PASSED_MS, RECLAIM_DELAY_MS,
    RECOVERING_MS_MAX, RECOVERING_MS_MIN, STALL_MS,
};
use crate::metadata::{Command, Digest, Image, Impairment, SAFETY_LEVEL};

/// A follower's lag as seen by its leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FollowerLag {
    /// Time for which this follower has been holding back the high watermark, or 0 if it is not.
    pub lag_ms: u64,
    /// Time since the follower last made progress.
    pub idle_ms: u64,
}

/// The lag of each follower broker, aggregated over all partitions that this broker leads.
#[derive(Clone, Default, Debug)]
pub struct FollowerLags(BTreeMap<BrokerId, FollowerLag>);

impl Extend<(BrokerId, FollowerLag)> for FollowerLags {
    /// Keeps each broker's worst lag and its latest progress.
    fn extend<T: IntoIterator<Item = (BrokerId, FollowerLag)>>(&mut self, lags: T) {
        for (broker, lag) in lags {
            let worst = self.0.entry(broker).or_insert(lag);
            worst.lag_ms = worst.lag_ms.max(lag.lag_ms);
            worst.idle_ms = worst.idle_ms.min(lag.idle_ms);
        }
    }
}

impl FollowerLags {
    /// Adds the followers of other partitions.
    pub fn merge(&mut self, other: FollowerLags) {
        self.extend(other.0);
    }
}

/// The input of a monitor step.
#[derive(Clone, Default, Debug)]
pub struct Observation {
    /// Monotonic time.
    pub now_ms: u64,
    /// Whether the broker's session with the quorum has expired.
    pub session_expired: bool,
    /// See [`Session::confirmed_ms`](crate::node::Session::confirmed_ms).
    pub session_confirmed_ms: u64,
    /// The disk guard rejects new records.
    pub disk_full: bool,
    /// DNS still has the broker's previous address, so clients could not follow the leadership.
    pub is_dns_stale: bool,
    /// Age of the pending disk probe, or 0 if there is none.
    pub disk_probe_age_ms: u64,
    pub followers: FollowerLags,
    /// The network probe results: for each broker in [`Monitor::probe_targets`], whether a large
    /// message reached that broker in time.
    pub probes: Vec<(BrokerId, bool)>,
}

impl Observation {
    pub fn is_disk_stalled(&self) -> bool {
        self.disk_probe_age_ms >= STALL_MS
    }
}

/// Detects impairments, see the module documentation. The impairment itself is stored in the
/// cluster metadata. This struct holds only timers and probe counters.
#[derive(Debug)]
pub struct Monitor {
    registration: Peer,
    reclaims_leadership: bool,
    wants_probes: bool,
    consecutive_probe_failures: u32,
    /// Time since which all probes have passed in every step.
    passing_since_ms: Option<u64>,
    /// Time since which the broker has been unfenced with a valid session.
    connected_since_ms: Option<u64>,
    /// Time since which the broker has been unfenced without a valid session.
    sessionless_since_ms: Option<u64>,
    /// The impairment in the metadata, and the time it was first seen.
    last_impairment: (Option<Impairment>, u64),
    /// Minimum time in the recovering state. It doubles each time a fault occurs soon after the
    /// previous recovery.
    recovery_backoff_ms: u64,
    /// The last image without leadership to reclaim. Checking an image visits every partition.
    nothing_to_reclaim_in: Option<Digest>,
}

impl Monitor {
    /// Creates the monitor of a broker that has just registered.
    pub fn new(registration: Peer, reclaims_leadership: bool) -> Monitor {
        Monitor {
            registration,
            reclaims_leadership,
            wants_probes: false,
            consecutive_probe_failures: 0,
            passing_since_ms: None,
            connected_since_ms: None,
            sessionless_since_ms: None,
            last_impairment: (None, 0),
            recovery_backoff_ms: 0,
            nothing_to_reclaim_in: None,
        }
    }

    /// Whether the next step needs disk and network probes. A healthy broker sends none.
    pub fn wants_probes(&self) -> bool {
        self.wants_probes
    }

    /// Returns the brokers to probe before the next step.
    pub fn probe_targets(&self, image: &Image) -> Vec<BrokerId> {
        image
            .brokers()
            .filter(|it| it.id != self.registration.broker)
            .filter(|it| self.wants_probes && !it.fenced)
            .map(|it| it.id)
            .take(PROBE_PEERS_MAX)
            .collect()
    }

    fn can_reclaim(&mut self, image: &Image) -> bool {
        let digest = Some(image.digest());
        let can_reclaim = self.nothing_to_reclaim_in != digest
            && image.can_reclaim_leadership(self.registration.broker);
        self.nothing_to_reclaim_in = digest.filter(|_| !can_reclaim);
        can_reclaim
    }

    /// Returns the command to propose, if any. Later steps return the same command until its effect
    /// is visible in the metadata.
    pub fn step(&mut self, image: &Image, observation: &Observation) -> Option<Command> {
        let local = image.broker(self.registration.broker)?;
        let is_standalone = image.brokers().nth(1).is_none();
        if image.feature_level() < SAFETY_LEVEL || (is_standalone && local.impairment.is_none()) {
            return None;
        }
        let now_ms = observation.now_ms;
        self.record_impairment(local.impairment, now_ms);
        self.record_probes(image, observation);
        let is_connected = !local.fenced && !observation.session_expired;
        let connected_ms = held_for_ms(&mut self.connected_since_ms, is_connected, now_ms);
        // Ignore followers that are fenced or impaired: their lag says nothing about this broker's
        // health.
        let is_healthy = |id| {
            image
                .broker(id)
                .is_some_and(|it| !it.fenced && !it.is_impaired())
        };
        let followers: Vec<FollowerLag> = observation
            .followers
            .0
            .iter()
            .filter(|(id, _)| is_healthy(**id))
            .map(|(_, lag)| *lag)
            .collect();
        let is_lagging = followers.iter().any(|it| it.lag_ms >= PROBE_LAG_MS);
        let is_unreachable = is_lagging && self.consecutive_probe_failures >= PROBE_FAILURES_MIN;
        let is_stalled = connected_ms >= STALL_MS && are_most_stalled(&followers);
        let is_too_slow = self.is_too_slow_for_session(local.fenced, observation);
        let fault = if observation.disk_full {
            Some(Impairment::DiskFull)
        } else if observation.is_disk_stalled() || is_too_slow {
            Some(Impairment::DiskStalled)
        } else {
            (is_connected && (is_unreachable || is_stalled)).then_some(Impairment::Replication)
        };

        let probes_pass = self.wants_probes
            && fault.is_none()
            && self.consecutive_probe_failures == 0
            && observation.disk_probe_age_ms < PROBE_LAG_MS;
        let probes_passed_long_enough =
            held_for_ms(&mut self.passing_since_ms, probes_pass, now_ms) >= PROBES_PASSED_MS;
        // Start probing `PROBES_PASSED_MS` before the reclaim delay ends, so that the probes have
        // passed for long enough by then.
        let may_reclaim = self.reclaims_leadership
            && !observation.is_dns_stale
            && connected_ms >= RECLAIM_DELAY_MS - PROBES_PASSED_MS
            && self.can_reclaim(image);
        self.wants_probes = local.impairment.is_some() || is_lagging || may_reclaim;

        let backoff_elapsed =
            now_ms.saturating_sub(self.last_impairment.1) >= self.recovery_backoff_ms;
        let impairment = match local.impairment {
            _ if fault.is_some() => fault,
            Some(Impairment::Recovering) if probes_passed_long_enough && backoff_elapsed => None,
            Some(_) if probes_passed_long_enough => Some(Impairment::Recovering),
            current => current,
        };
        let broker = self.registration;
        if observation.session_expired && !is_too_slow {
            None
        } else if impairment != local.impairment {
            Some(Command::SetImpairment { broker, impairment })
        } else {
            let is_due =
                may_reclaim && probes_passed_long_enough && connected_ms >= RECLAIM_DELAY_MS;
            is_due.then_some(Command::ReclaimLeadership(broker))
        }
    }

    /// Whether the quorum keeps confirming this broker's messages, but too late to renew its session.
    /// Slow syncs of the metadata log have that effect. The broker then has no lease, but responds
    /// often enough not to be fenced.
    fn is_too_slow_for_session(&mut self, is_fenced: bool, observation: &Observation) -> bool {
        let is_sessionless = observation.session_expired && !is_fenced;
        let since_ms = &mut self.sessionless_since_ms;
        held_for_ms(since_ms, is_sessionless, observation.now_ms) >= STALL_MS
            && since_ms.is_some_and(|ms| ms < observation.session_confirmed_ms)
    }

    fn record_impairment(&mut self, impairment: Option<Impairment>, now_ms: u64) {
        let (before, since_ms) = self.last_impairment;
        if impairment == before {
            return;
        }
        if before.is_none() {
            let is_relapse = now_ms.saturating_sub(since_ms) < RECOVERING_MS_MAX;
            let doubled_ms = if is_relapse {
                2 * self.recovery_backoff_ms
            } else {
                0
            };
            self.recovery_backoff_ms = doubled_ms.clamp(RECOVERING_MS_MIN, RECOVERING_MS_MAX);
        }
        self.last_impairment = (impairment, now_ms);
    }

    /// Counts consecutive rounds of failed network probes. A round fails only if no probe arrived
    /// and at least one of the probed brokers is still live.
    fn record_probes(&mut self, image: &Image, observation: &Observation) {
        let is_live = |id| image.broker(id).is_some_and(|it| !it.fenced);
        let has_failed = observation.probes.iter().any(|(id, _)| is_live(*id))
            && observation
                .probes
                .iter()
                .all(|(_, has_arrived)| !has_arrived);
        self.consecutive_probe_failures = if has_failed {
            self.consecutive_probe_failures.saturating_add(1)
        } else {
            0
        };
    }
}

/// Whether more followers are stalled than are making progress. At least two must be stalled,
/// because a single stalled follower is more likely to be faulty than its leader.
fn are_most_stalled(followers: &[FollowerLag]) -> bool {
    let is_stalled = |it: &&FollowerLag| it.lag_ms >= STALL_MS && it.idle_ms >= STALL_MS;
    let stalled_count = followers.iter().filter(is_stalled).count();
    let advancing_count = followers.iter().filter(|it| it.idle_ms < STALL_MS).count();
    stalled_count > advancing_count.max(1)
}

/// Returns how long a condition has held continuously.
fn held_for_ms(since_ms: &mut Option<u64>, holds: bool, now_ms: u64) -> u64 {
    *since_ms = holds.then(|| since_ms.unwrap_or(now_ms));
    since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms))
}
