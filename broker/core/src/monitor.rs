//! A broker's self-check: it reports an [`Impairment`] when it cannot take writes, and reclaims its
//! leaderships once it is healthy.
//!
//! ```text
//!  healthy ── fault ──▶ impaired ── probes pass ──▶ recovering ── back-off ──▶ healthy
//! ```
//!
//! Lagging followers alone prove nothing, since they may be overloaded or faulty themselves. They
//! count against the leader if its network probes fail too, or if most of them make no progress at
//! all.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::ids::{BrokerId, Peer};
use crate::limits::{
    PROBE_FAILURES_MIN, PROBE_LAG_MS, PROBE_PEERS_MAX, PROBES_PASSED_MS, RECLAIM_DELAY_MS,
    RECOVERING_MS_MAX, RECOVERING_MS_MIN, STALL_MS,
};
use crate::metadata::{Command, Image, Impairment, SAFETY_LEVEL};

/// A follower's lag as seen by its leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FollowerLag {
    /// Time that commits have been waiting for this follower, or 0 if they are not.
    pub lag_ms: u64,
    /// Time since the follower last made progress.
    pub idle_ms: u64,
}

/// The followers of all partitions that a broker leads, by broker.
#[derive(Clone, Default, Debug)]
pub struct FollowerLags(BTreeMap<BrokerId, FollowerLag>);

impl Extend<(BrokerId, FollowerLag)> for FollowerLags {
    /// Keeps each broker's worst lag and its latest progress.
    fn extend<T: IntoIterator<Item = (BrokerId, FollowerLag)>>(&mut self, lags: T) {
        for (broker, lag) in lags {
            let known = self.0.entry(broker).or_insert(lag);
            known.lag_ms = known.lag_ms.max(lag.lag_ms);
            known.idle_ms = known.idle_ms.min(lag.idle_ms);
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
    pub cut_off: bool,
    /// The disk guard rejects new records.
    pub disk_full: bool,
    /// Age of the pending disk probe, or 0 if there is none.
    pub disk_probe_ms: u64,
    pub followers: FollowerLags,
    /// For each of [`Monitor::probe_targets`], whether a large message reached it in time.
    pub probes: Vec<(BrokerId, bool)>,
}

/// Detects impairments, see the module documentation. The state lives in the metadata; this holds
/// only timers.
#[derive(Debug)]
pub struct Monitor {
    own: Peer,
    reclaims_leadership: bool,
    wants_probes: bool,
    probe_failures: u32,
    /// Start of the current run of steps in which all probes passed.
    passing_since_ms: Option<u64>,
    /// Time since which the broker has been unfenced with a valid session.
    connected_since_ms: Option<u64>,
    /// The impairment in the metadata, and the time it was first seen.
    state: (Option<Impairment>, u64),
    /// Doubles with each fault that follows soon after the last one.
    recovering_ms: u64,
}

impl Monitor {
    /// Creates the monitor of a broker that has just registered.
    pub fn new(own: Peer, reclaims_leadership: bool) -> Monitor {
        Monitor {
            own,
            reclaims_leadership,
            wants_probes: false,
            probe_failures: 0,
            passing_since_ms: None,
            connected_since_ms: None,
            state: (None, 0),
            recovering_ms: 0,
        }
    }

    /// Whether the next step needs disk and network probes. A healthy broker sends none.
    pub fn wants_probes(&self) -> bool {
        self.wants_probes
    }

    /// Returns the brokers to probe before the next step.
    pub fn probe_targets(&self, image: &Image) -> Vec<BrokerId> {
        let others = image.brokers().filter(|it| it.id != self.own.broker);
        let live = others.filter(|it| self.wants_probes && !it.fenced);
        live.map(|it| it.id).take(PROBE_PEERS_MAX).collect()
    }

    /// Returns the command to propose, if any. Later steps repeat it until the metadata reflects
    /// it.
    pub fn turn(&mut self, image: &Image, seen: &Observation) -> Option<Command> {
        let own = image.broker(self.own.broker)?;
        let is_alone = image.brokers().nth(1).is_none();
        if image.feature_level() < SAFETY_LEVEL || (is_alone && own.impairment.is_none()) {
            return None;
        }
        let now_ms = seen.now_ms;
        self.note_state(own.impairment, now_ms);
        self.note_probes(image, seen);
        let is_connected = !own.fenced && !seen.cut_off;
        let connected_ms = elapsed(&mut self.connected_since_ms, is_connected, now_ms);
        // A follower that is fenced or impaired explains its own lag.
        let is_sound = |id| {
            image
                .broker(id)
                .is_some_and(|it| !it.fenced && !it.is_impaired())
        };
        let followers = seen.followers.0.iter().filter(|(id, _)| is_sound(**id));
        let followers: Vec<FollowerLag> = followers.map(|(_, lag)| *lag).collect();
        let is_lagging = followers.iter().any(|it| it.lag_ms >= PROBE_LAG_MS);
        let is_unreachable = is_lagging && self.probe_failures >= PROBE_FAILURES_MIN;
        let is_stalled = connected_ms >= STALL_MS && are_most_stalled(&followers);
        let fault = if seen.disk_full {
            Some(Impairment::DiskFull)
        } else if seen.disk_probe_ms >= STALL_MS {
            Some(Impairment::DiskStalled)
        } else {
            (is_connected && (is_unreachable || is_stalled)).then_some(Impairment::Replication)
        };

        let passes = self.wants_probes
            && fault.is_none()
            && self.probe_failures == 0
            && seen.disk_probe_ms < PROBE_LAG_MS;
        let has_passed = elapsed(&mut self.passing_since_ms, passes, now_ms) >= PROBES_PASSED_MS;
        // Probes start early, so that they have passed when the delay ends.
        let may_reclaim = self.reclaims_leadership
            && connected_ms >= RECLAIM_DELAY_MS - PROBES_PASSED_MS
            && image.can_reclaim_leadership(own.id);
        self.wants_probes = own.impairment.is_some() || is_lagging || may_reclaim;

        let has_waited = now_ms.saturating_sub(self.state.1) >= self.recovering_ms;
        let impairment = match own.impairment {
            _ if fault.is_some() => fault,
            Some(Impairment::Recovering) if has_passed && has_waited => None,
            Some(_) if has_passed => Some(Impairment::Recovering),
            present => present,
        };
        let broker = self.own;
        if seen.cut_off {
            None
        } else if impairment != own.impairment {
            Some(Command::SetImpairment { broker, impairment })
        } else {
            let is_due = may_reclaim && has_passed && connected_ms >= RECLAIM_DELAY_MS;
            is_due.then_some(Command::ReclaimLeadership(broker))
        }
    }

    fn note_state(&mut self, impairment: Option<Impairment>, now_ms: u64) {
        let (before, since_ms) = self.state;
        if impairment == before {
            return;
        }
        if before.is_none() {
            let is_relapse = now_ms.saturating_sub(since_ms) < RECOVERING_MS_MAX;
            let doubled_ms = if is_relapse {
                2 * self.recovering_ms
            } else {
                0
            };
            self.recovering_ms = doubled_ms.clamp(RECOVERING_MS_MIN, RECOVERING_MS_MAX);
        }
        self.state = (impairment, now_ms);
    }

    /// The network counts as faulty only if no broker that is still live was reached.
    fn note_probes(&mut self, image: &Image, seen: &Observation) {
        let is_live = |id| image.broker(id).is_some_and(|it| !it.fenced);
        let has_failed = seen.probes.iter().any(|(id, _)| is_live(*id))
            && seen.probes.iter().all(|(_, has_arrived)| !has_arrived);
        self.probe_failures = match has_failed {
            true => self.probe_failures.saturating_add(1),
            false => 0,
        };
    }
}

/// One stalled follower is more likely at fault than its leader.
fn are_most_stalled(followers: &[FollowerLag]) -> bool {
    let is_stalled = |it: &&FollowerLag| it.lag_ms >= STALL_MS && it.idle_ms >= STALL_MS;
    let stalled = followers.iter().filter(is_stalled).count();
    let advancing = followers.iter().filter(|it| it.idle_ms < STALL_MS).count();
    stalled > advancing.max(1)
}

/// Returns how long a condition has held continuously.
fn elapsed(since_ms: &mut Option<u64>, holds: bool, now_ms: u64) -> u64 {
    *since_ms = holds.then(|| since_ms.unwrap_or(now_ms));
    since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms))
}
