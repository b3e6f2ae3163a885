//! Tracks a group member's session on the broker that serves its `Consume` stream.
//!
//! This broker sends heartbeats on behalf of its client, partly to learn new assignments from a
//! remote coordinator. The coordinator therefore cannot tell when the client hangs, so this broker
//! must detect that.

use std::time::Duration;

use headwater_broker_service::peer::forward::ASSIGNMENT_POLL_INTERVAL;
use tokio::time::Instant;

use super::open::HEARTBEATS_PER_SESSION;

/// If a timer fires this late, the broker itself has stalled. The client may then only seem silent,
/// because the broker has not read its messages yet.
const STALL_THRESHOLD: Duration = Duration::from_secs(1);

pub(super) struct Session {
    timeout: Duration,
    received_at: Instant,
    /// The last time at which this broker sent a heartbeat to the coordinator, or found that none
    /// was needed.
    checked_at: Instant,
    /// Whether another broker coordinates the group, so that only a heartbeat finds a new assignment.
    is_polling: bool,
}

#[derive(PartialEq, Eq, Debug)]
pub(super) enum SessionState {
    /// The client has sent a message since the last heartbeat to the coordinator.
    Active,
    Idle,
    Expired,
}

impl Session {
    pub(super) fn new(timeout_ms: u32, now: Instant) -> Session {
        Session {
            timeout: Duration::from_millis(timeout_ms.into()),
            received_at: now,
            checked_at: now,
            is_polling: true,
        }
    }

    pub(super) fn set_polling(&mut self, is_polling: bool) {
        self.is_polling = is_polling;
    }

    pub(super) fn on_message(&mut self, now: Instant) {
        self.received_at = now;
    }

    pub(super) fn on_heartbeat(&mut self, now: Instant) {
        self.checked_at = now;
    }

    /// Returns the time at which [`Session::check`] is due.
    pub(super) fn deadline(&self) -> Instant {
        let interval = ASSIGNMENT_POLL_INTERVAL.min(self.timeout / HEARTBEATS_PER_SESSION);
        let mut check_at = self.checked_at + interval;
        if !self.is_polling && self.received_at <= self.checked_at {
            // The coordinator has seen the client's last message, so only the expiry needs a check.
            // The checks resume early enough to notice a stall of this broker before it.
            let quiet_time = self.timeout.saturating_sub(2 * STALL_THRESHOLD);
            check_at = check_at.max(self.received_at + quiet_time);
        }
        check_at.min(self.received_at + self.timeout)
    }

    pub(super) fn check(&mut self, now: Instant) -> SessionState {
        if now >= self.deadline() + STALL_THRESHOLD {
            self.received_at = now;
        }
        let previous_check = std::mem::replace(&mut self.checked_at, now);
        if now >= self.received_at + self.timeout {
            SessionState::Expired
        } else if self.received_at > previous_check {
            SessionState::Active
        } else {
            SessionState::Idle
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_clients_silence_expires_a_session() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut session = Session::new(3_000, start);
        session.on_message(at(1));
        let states = [1, 2, 3, 4].map(|seconds| session.check(at(seconds)));
        use SessionState::{Active, Expired, Idle};
        assert_eq!(states, [Active, Idle, Idle, Expired]);

        let mut stalled = Session::new(3_000, start);
        assert_eq!(stalled.check(at(60)), Active);
    }

    #[test]
    fn a_member_of_a_local_coordinator_is_checked_only_near_its_expiry() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut session = Session::new(10_000, start);
        assert_eq!(session.deadline(), at(1));
        session.set_polling(false);
        assert_eq!(session.deadline(), at(8));

        session.on_message(at(1));
        assert_eq!(
            session.deadline(),
            at(1),
            "the coordinator must learn of it"
        );
        session.on_heartbeat(at(1));
        assert_eq!(session.deadline(), at(9));
        assert_eq!(session.check(at(11)), SessionState::Active, "a stall");
    }
}
