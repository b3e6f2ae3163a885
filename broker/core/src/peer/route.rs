//! Decides whether a request is served, forwarded or rejected.

use crate::ids::BrokerId;

/// The handling of a request for one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// The local replica handles the request. The metadata may be stale, so the replica checks its
    /// role and the broker's lease itself.
    Local,
    /// Forward the request to this leader.
    Forward(BrokerId),
    /// Reject the request, and name this leader.
    Redirect(BrokerId),
    /// Reject the request: there is no leader, or this broker has not opened its replica.
    Offline,
}

/// Routes the requests that one broker receives.
#[derive(Clone, Copy, Debug)]
pub struct Router {
    pub own_id: BrokerId,
    /// False without an internal listener.
    pub can_forward: bool,
}

impl Router {
    /// Routes a request by the partition's `leader` in this broker's image.
    ///
    /// `is_direct` is set if the sender connects to leaders itself. Every broker does, so no request
    /// is forwarded twice, even if two brokers with stale images take each other for the leader.
    pub fn route(self, leader: Option<BrokerId>, is_open: bool, is_direct: bool) -> Destination {
        match leader {
            Some(leader) if leader == self.own_id && is_open => Destination::Local,
            Some(leader) if leader == self.own_id => Destination::Offline,
            Some(leader) if self.can_forward && !is_direct => Destination::Forward(leader),
            Some(leader) => Destination::Redirect(leader),
            None => Destination::Offline,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Destination::{Forward, Local, Offline, Redirect};
    use super::*;

    const OWN: BrokerId = BrokerId(1);
    const OTHER: BrokerId = BrokerId(2);
    const ROUTER: Router = Router {
        own_id: OWN,
        can_forward: true,
    };

    #[test]
    fn only_an_open_replica_of_the_leader_serves() {
        assert_eq!(ROUTER.route(Some(OWN), true, false), Local);
        assert_eq!(ROUTER.route(Some(OWN), false, false), Offline);
        assert_eq!(ROUTER.route(None, true, false), Offline);
    }

    #[test]
    fn a_direct_request_is_never_forwarded() {
        assert_eq!(ROUTER.route(Some(OTHER), true, false), Forward(OTHER));
        assert_eq!(ROUTER.route(Some(OTHER), true, true), Redirect(OTHER));
        let alone = Router {
            can_forward: false,
            ..ROUTER
        };
        assert_eq!(alone.route(Some(OTHER), true, false), Redirect(OTHER));
    }
}
