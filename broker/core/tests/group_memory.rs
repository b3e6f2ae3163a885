//! Checks with a counting allocator that the groups' size limit really bounds their memory.

use std::sync::Arc;

use headwater_core::group::{
    Assignor, Caller, Client, CommitCondition, CommittedOffset, GroupEpoch, Join, MemberId,
    Rejection, Request, Response, Subscription, TopicInfo, Topology,
};
use headwater_core::groups_topic::{Coordinator, GroupConfig, Input, Output, Replay};
use headwater_core::ids::TopicId;
use headwater_core::metadata::ClockRepair;
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::step::{StepContext, Ticket};
use headwater_log::Now;
use headwater_record::Offset;
use peak_alloc::PeakAlloc;
use uuid::Uuid;

#[global_allocator]
static ALLOCATED: PeakAlloc = PeakAlloc;

const CONTEXT: StepContext = StepContext {
    now: Now {
        monotonic_ms: 1_000,
        wall_ms: 1_700_000_000_000,
    },
    storage_full: false,
    wall_clock_suspect: false,
    clock_repair: ClockRepair::NONE,
    lease_expired: false,
    within_lease_grace_period: false,
};

/// Sends a request to a coordinator whose log commits immediately.
fn send(
    coordinator: &mut Coordinator,
    group: &GroupKey,
    request: Request,
) -> Result<Response, Rejection> {
    let input = Input::Request {
        ticket: Ticket(1),
        group: group.clone(),
        request,
    };
    let mut outputs = coordinator.step(&CONTEXT, [input]);
    let committed = Input::Committed(coordinator.log_end());
    outputs.extend(coordinator.step(&CONTEXT, [committed]));
    let mut responses = outputs.into_iter().filter_map(|output| match output {
        Output::Response(_, result) => Some(result),
        _ => None,
    });
    responses.next().expect("everything is committed")
}

/// Adds a group with one member that has committed offsets for all partitions of a topic.
fn add_group(
    coordinator: &mut Coordinator,
    number: u32,
    topic: &TopicName,
) -> Result<(), Rejection> {
    let group = GroupKey::new("default", &format!("service-{number}")).unwrap();
    let member = MemberId::new(&Uuid::from_u128(number.into()).to_string()).unwrap();
    let join = Join {
        member: member.clone(),
        epoch: GroupEpoch(0),
        instance: None,
        client: Client {
            id: "service".to_owned(),
            address: "10.244.0.17:48212".to_owned(),
            rack: None,
        },
        subscription: Subscription::new(vec![topic.clone()], None).unwrap(),
        assignor: Assignor::Sticky,
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 60_000,
    };
    let response = send(coordinator, &group, Request::Join(Box::new(join)))?;
    let Response::Joined {
        join_epoch: joined,
        assignment,
        ..
    } = response
    else {
        panic!("{response:?}");
    };
    let caller = Some(Caller {
        member,
        instance: None,
        join_epoch: joined,
        epoch: assignment.epoch,
    });
    let offset = CommittedOffset {
        offset: Offset::new(7),
        leader_epoch: None,
        metadata: "".into(),
        sentinel: None,
        checkpoint: None,
        baseline: None,
    };
    let offsets = assignment
        .partitions
        .iter()
        .map(|partition| (*partition, offset.clone()))
        .collect();
    send(
        coordinator,
        &group,
        Request::Commit {
            caller,
            offsets,
            condition: CommitCondition::Always,
        },
    )
    .map(drop)
}

#[test]
fn group_memory_is_close_to_the_limit() {
    for (partitions, groups_min) in [(3, 2_250), (300, 110)] {
        let topic = TopicName::parse("orders", "default").unwrap();
        let id = TopicId(Uuid::from_u128(1));
        let info = TopicInfo {
            id,
            partition_count: partitions,
        };
        let topology = Arc::new(Topology::new([(topic.clone(), info)]));
        let config = GroupConfig {
            state_bytes_max: 8 << 20,
            ..GroupConfig::default()
        };
        let before = ALLOCATED.current_usage();
        let replay = Replay::new(Offset::ZERO);
        let mut coordinator = Coordinator::new(config, replay, topology, &CONTEXT);
        let rejected = (0..).find(|&number| add_group(&mut coordinator, number, &topic).is_err());
        let group_count = rejected.expect("there is a bound");
        let allocated_bytes = ALLOCATED.current_usage() - before;
        assert!(
            group_count > groups_min,
            "{group_count} groups of {partitions} partitions"
        );
        let allowed = config.state_bytes_max / 2..config.state_bytes_max * 9 / 8;
        assert!(
            allowed.contains(&allocated_bytes),
            "{group_count} groups of {partitions} partitions take {allocated_bytes} bytes"
        );
    }
}
