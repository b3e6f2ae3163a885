//! The life cycle of a coordinator under leader changes and failed appends.

use std::sync::Arc;

use headwater_record::{LeaderEpoch, Offset};

use crate::group::testing::{key, offset, partition, topology};
use crate::group::*;
use crate::groups_topic::limits::{BACKOFF_MS, COORDINATOR_WAIT_MS, QUEUED_REQUESTS_MAX};
use crate::groups_topic::testing::Harness;
use crate::groups_topic::*;
use crate::ids::PartitionIdx;
use crate::limits::QUORUM_SESSION_MS;
use crate::names::TransactionalId;
use crate::replica;
use crate::step::Ticket;
use crate::transaction::Serial;

struct Fixture {
    driver: Driver,
    context: DriverContext,
}

impl Fixture {
    fn follower() -> Fixture {
        let memory = GroupMemory::new(1 << 20);
        Fixture {
            driver: Driver::new(PartitionIdx(0), GroupConfig::default(), memory),
            context: DriverContext {
                step: Harness::new(&[]).context,
                led_epoch: None,
                may_have_predecessor: false,
                replica: ReplicaStatus::NotServing,
                damage_end: Offset::ZERO,
                is_restoring: false,
            },
        }
    }

    /// A coordinator of epoch 1 whose response to ticket 1 waits for an append.
    fn committing() -> Fixture {
        let mut fixture = Fixture::follower();
        fixture.lead(1, 0);
        assert_eq!(fixture.step([commit(1)]), ["load"]);
        assert_eq!(fixture.step([loaded()]), ["append at 0"]);
        fixture
    }

    fn lead(&mut self, epoch: u32, high_watermark: u64) {
        let (epoch, high_watermark) = (LeaderEpoch(epoch), Offset::new(high_watermark));
        self.context.led_epoch = Some(epoch);
        self.context.replica = ReplicaStatus::Serving {
            epoch,
            high_watermark,
        };
    }

    fn advance(&mut self, ms: u64) -> Vec<String> {
        self.context.step.now.monotonic_ms += ms;
        self.step([])
    }

    fn step<const N: usize>(&mut self, inputs: [DriverInput; N]) -> Vec<String> {
        let describe = |output| match output {
            DriverOutput::Load => "load".into(),
            DriverOutput::Append(it) => format!("append at {}", it.expected_offset.unwrap()),
            DriverOutput::Response(Ticket(ticket), Ok(_)) => format!("accept {ticket}"),
            DriverOutput::Response(Ticket(ticket), Err(Rejection::NotCoordinator)) => {
                format!("reject {ticket}")
            }
            other => format!("{other:?}"),
        };
        let outputs = self.driver.step(&self.context, inputs);
        outputs.into_iter().map(describe).collect()
    }
}

fn commit(ticket: u64) -> DriverInput {
    DriverInput::Coordinator(Input::Request {
        ticket: Ticket(ticket),
        group: key("billing"),
        request: Request::Commit {
            caller: None,
            offsets: vec![(partition(1, 0), offset(ticket))],
            condition: CommitCondition::Always,
        },
    })
}

fn loaded() -> DriverInput {
    let topology = Arc::new(topology(&[("orders", 1)]));
    DriverInput::Loaded(Box::new(Ok(Replay::new(Offset::ZERO))), topology)
}

#[test]
fn a_coordinator_loads_only_once_its_replica_serves_under_the_epoch_of_the_image() {
    let mut fixture = Fixture::follower();
    fixture.context.led_epoch = Some(LeaderEpoch(2));
    assert!(fixture.step([commit(1)]).is_empty());
    fixture.lead(1, 0);
    fixture.context.led_epoch = Some(LeaderEpoch(2));
    assert!(fixture.step([]).is_empty());
    fixture.lead(2, 0);
    assert_eq!(fixture.step([]), ["load"]);
}

#[test]
fn a_replay_from_an_earlier_epoch_is_discarded() {
    let mut fixture = Fixture::follower();
    fixture.lead(1, 0);
    assert_eq!(fixture.step([commit(1)]), ["load"]);
    fixture.lead(3, 0);
    assert_eq!(fixture.step([loaded()]), ["load"]);
    assert_eq!(fixture.step([loaded()]), ["append at 0"]);
}

#[test]
fn the_high_watermark_of_another_epoch_releases_no_response() {
    let mut fixture = Fixture::committing();
    fixture.lead(3, 100);
    assert_eq!(fixture.step([]), ["reject 1"]);
}

#[test]
fn a_coordinator_loads_only_after_the_appends_of_its_predecessor() {
    let mut fixture = Fixture::committing();
    fixture.lead(2, 0);
    assert_eq!(fixture.step([commit(2)]), ["reject 1"]);
    assert_eq!(fixture.step([DriverInput::Appended(Ok(()))]), ["load"]);
}

#[test]
fn a_failed_append_rejects_requests_until_the_backoff_ends() {
    let mut fixture = Fixture::committing();
    let full = DriverInput::Appended(Err(replica::Rejection::StorageFull));
    assert_eq!(fixture.step([full]), ["ReleaseReserve", "reject 1"]);
    assert!(fixture.advance(BACKOFF_MS - 1).is_empty());
    assert_eq!(fixture.step([commit(2)]), ["reject 2"]);
    assert_eq!(fixture.advance(1), ["load"]);
}

#[test]
fn a_committed_response_is_withheld_without_a_lease() {
    let mut fixture = Fixture::committing();
    fixture.lead(1, 100);
    fixture.context.step.lease_expired = true;
    assert_eq!(fixture.step([DriverInput::Appended(Ok(()))]), ["reject 1"]);
}

#[test]
fn transactional_offsets_without_a_member_wait_for_the_lease_of_a_predecessor() {
    for (may_have_predecessor, elapsed_ms, expected) in [
        (true, QUORUM_SESSION_MS - 1, "reject 1"),
        (true, QUORUM_SESSION_MS, "append at 0"),
        (false, 0, "append at 0"),
    ] {
        let mut fixture = Fixture::follower();
        fixture.context.may_have_predecessor = may_have_predecessor;
        fixture.lead(1, 0);
        fixture.step([]);
        fixture.step([loaded()]);
        fixture.advance(elapsed_ms);
        let commit = CommitInTransaction {
            transaction: VerifiedTransaction {
                id: TransactionalId::new("default", "copy").unwrap(),
                producer_id: 7,
                serial: Serial(1),
            },
            member: None,
            offsets: vec![(partition(1, 0), offset(1))],
        };
        let input = DriverInput::Coordinator(Input::Request {
            ticket: Ticket(1),
            group: key("billing"),
            request: Request::CommitInTransaction(Box::new(commit)),
        });
        assert_eq!(fixture.step([input]), [expected]);
    }
}

#[test]
fn a_queue_delivers_nothing_during_the_lease_of_a_predecessor() {
    for (may_have_predecessor, elapsed_ms, is_rejected) in [
        (true, QUORUM_SESSION_MS - 1, true),
        (true, QUORUM_SESSION_MS, false),
        (false, 0, false),
    ] {
        let mut fixture = Fixture::follower();
        fixture.context.may_have_predecessor = may_have_predecessor;
        fixture.lead(1, 0);
        fixture.step([]);
        fixture.step([loaded()]);
        fixture.advance(elapsed_ms);
        let acquire = queue::Request::Acquire(Box::new(queue::tests::acquisition(1, 0..1)));
        let outputs = fixture.step([DriverInput::Coordinator(Input::Request {
            ticket: Ticket(1),
            group: key("q"),
            request: Request::Queue(acquire),
        })]);
        assert_eq!(outputs == ["reject 1"], is_rejected, "{outputs:?}");
    }
}

#[test]
fn a_request_waits_for_a_coordinator_until_it_times_out_or_is_cancelled() {
    let mut fixture = Fixture::follower();
    let cancel = DriverInput::Coordinator(Input::Cancelled(Ticket(2)));
    assert!(fixture.step([commit(1), commit(2), cancel]).is_empty());
    assert_eq!(fixture.driver.capacity(), QUEUED_REQUESTS_MAX - 1);
    assert!(fixture.advance(COORDINATOR_WAIT_MS - 1).is_empty());
    assert_eq!(fixture.advance(1), ["reject 1"]);
    assert!(fixture.driver.is_idle());
}

#[test]
fn a_request_waits_for_recovery_but_not_for_an_offline_log() {
    let mut fixture = Fixture::follower();
    fixture.context.led_epoch = Some(LeaderEpoch(1));
    fixture.context.replica = ReplicaStatus::Opening;
    assert!(fixture.step([commit(1)]).is_empty());
    assert!(fixture.advance(10 * COORDINATOR_WAIT_MS).is_empty());
    fixture.context.replica = ReplicaStatus::Offline;
    assert_eq!(fixture.step([commit(2)]), ["reject 1", "reject 2"]);
}

#[test]
fn a_stopping_coordinator_completes_its_appends() {
    let mut fixture = Fixture::committing();
    assert_eq!(fixture.step([DriverInput::Stop, commit(2)]), ["reject 2"]);
    assert!(!fixture.driver.is_idle());
    fixture.lead(1, 100);
    assert_eq!(fixture.step([DriverInput::Appended(Ok(()))]), ["accept 1"]);
    assert!(fixture.driver.is_idle());
}

#[test]
fn a_cancelled_request_does_not_reach_the_next_coordinator() {
    let mut fixture = Fixture::committing();
    fixture.lead(2, 0);
    let cancel = DriverInput::Coordinator(Input::Cancelled(Ticket(2)));
    assert_eq!(fixture.step([commit(2), cancel]), ["reject 1"]);
    assert_eq!(fixture.driver.capacity(), QUEUED_REQUESTS_MAX);
}
