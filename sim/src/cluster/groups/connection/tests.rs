//! Tests which requests the checks allow a deposed coordinator to accept.

use headwater_core::group::{Caller, GroupEpoch, MemberId, Topology};
use headwater_log::PartitionKey;
use uuid::Uuid;

use super::*;
use crate::cluster::groups::check::Reader;

const DEPOSED_MS: u64 = 1_000;

/// Runs the checks on a request that a coordinator has accepted. The request arrived at
/// `arrived_ms`, and another member took over the sender's partition at `replaced_ms`.
fn accept(request: fn(Caller) -> Request, replaced_ms: u64, arrived_ms: u64) {
    let caller = |epoch: u64| Caller {
        member: MemberId::new(&format!("member-{epoch}")).unwrap(),
        instance: None,
        join_epoch: GroupEpoch(epoch),
        epoch: GroupEpoch(epoch),
    };
    let mut check = GroupCheck::default();
    for (caller, now_ms) in [(caller(1), 0), (caller(2), replaced_ms)] {
        let reader = Reader {
            member: caller.member,
            join_epoch: caller.join_epoch,
            epoch: Some(caller.epoch),
            assigned: check.next_sequence(),
        };
        check.acquire(
            PartitionKey {
                topic: Uuid::nil(),
                index: 0,
            },
            &reader,
        );
        check.on_arrival(&Request::Describe, now_ms);
    }
    let request = request(caller(1));
    let mut call = Call {
        group: 0,
        sender: None,
        query: Query::Group(request.clone()),
        sent: check.on_send(&request),
        arrived: check.on_arrival(&request, arrived_ms),
        arrived_ms,
    };
    call.allow_stale_heartbeat(&check, DEPOSED_MS);
    let exchange = Exchange {
        request: &request,
        sent: call.sent,
        arrived: call.arrived,
        result: &Ok(Response::Done),
    };
    check.on_response(&exchange, &Topology::default());
}

#[test]
fn a_heartbeat_may_succeed_after_the_successor_has_replaced_its_member() {
    accept(Request::Heartbeat, DEPOSED_MS + 1, DEPOSED_MS + 2);
}

#[test]
#[should_panic(expected = "although it was replaced")]
fn a_heartbeat_must_fail_if_its_member_was_replaced_before() {
    accept(Request::Heartbeat, DEPOSED_MS - 1, DEPOSED_MS + 2);
}

#[test]
#[should_panic(expected = "although it was replaced")]
fn a_heartbeat_must_fail_after_the_lease() {
    accept(
        Request::Heartbeat,
        DEPOSED_MS + 1,
        DEPOSED_MS + QUORUM_SESSION_MS,
    );
}

#[test]
#[should_panic(expected = "although it was replaced")]
fn a_write_must_fail() {
    accept(Request::Leave, DEPOSED_MS + 1, DEPOSED_MS + 2);
}
