//! Detects that a broker has lost the quorum, and whether the cluster may be working without it.

use crate::metadata::Image;
use crate::quorum::Status;

/// Whether this broker can reach the metadata quorum and, if not, whether the rest of the cluster
/// can.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum QuorumConnectivity {
    /// The broker is in contact with the quorum, or lost contact only a moment ago.
    #[default]
    Connected,
    /// No majority is available, so no other broker would serve clients better.
    NoQuorum,
    /// A majority is, or may be, working without this broker.
    Isolated,
}

/// The result of probing another voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeResult {
    InQuorum,
    /// The voter has no quorum either, or is known to be down.
    NotInQuorum,
    /// No response. A dead host and a broken network are indistinguishable.
    Unresponsive,
}

/// Whether a broker has an unexpired session and knows the quorum's leader. Always true for a
/// single broker, which is its own quorum.
pub fn in_quorum(image: &Image, quorum: &Status, is_session_expired: bool) -> bool {
    image.brokers().count() < 2 || (!is_session_expired && quorum.leader.is_some())
}

impl QuorumConnectivity {
    /// Classifies a broker that is not [`in_quorum`] by its probes of the other voters.
    pub fn from_probes(voter_count: usize, probes: &[ProbeResult]) -> QuorumConnectivity {
        let unresponsive = probes.iter().filter(|it| **it == ProbeResult::Unresponsive);
        if probes.contains(&ProbeResult::InQuorum) || unresponsive.count() > voter_count / 2 {
            QuorumConnectivity::Isolated
        } else {
            QuorumConnectivity::NoQuorum
        }
    }
}

/// Reports a lost quorum only after two consecutive observations. Brokers learn of a new quorum
/// leader at different times, so a single observation may be a false alarm.
#[derive(Default)]
pub struct ContactMonitor {
    previous: QuorumConnectivity,
}

impl ContactMonitor {
    /// Records an observation, and returns whether to publish it.
    pub fn confirm(&mut self, observed: QuorumConnectivity) -> bool {
        let is_repeated = std::mem::replace(&mut self.previous, observed) == observed;
        is_repeated || observed == QuorumConnectivity::Connected
    }
}

#[cfg(test)]
mod tests {
    use super::ProbeResult::{InQuorum, NotInQuorum, Unresponsive};
    use super::QuorumConnectivity::{Connected, Isolated, NoQuorum};
    use super::*;

    #[test]
    fn a_broker_is_isolated_only_if_the_others_can_be_a_majority() {
        let classify = QuorumConnectivity::from_probes;
        assert_eq!(classify(3, &[InQuorum, NotInQuorum]), Isolated);
        assert_eq!(classify(3, &[Unresponsive, Unresponsive]), Isolated);
        assert_eq!(classify(3, &[Unresponsive, NotInQuorum]), NoQuorum);
        assert_eq!(classify(2, &[Unresponsive]), NoQuorum);
    }

    #[test]
    fn a_loss_needs_two_observations_and_a_recovery_one() {
        let mut monitor = ContactMonitor::default();
        let confirmed = [NoQuorum, Isolated, Isolated, Connected].map(|it| monitor.confirm(it));
        assert_eq!(confirmed, [false, false, true, true]);
    }
}
