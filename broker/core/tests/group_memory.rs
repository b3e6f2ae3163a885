//! Checks with a counting allocator that the groups' size limit really bounds their memory.

use std::sync::Arc;

use headwater_core::group::{
    Answer, Assignor, Caller, Client, CommittedOffset, Coordinator, GroupConfig, GroupEpoch,
    GroupKey, Input, Join, MemberId, Output, Refusal, Replay, Request, Subscription, TopicShape,
    Topology,
};
use headwater_core::ids::TopicId;
use headwater_core::names::TopicName;
use headwater_core::replica::{Ticket, TurnContext};
use headwater_log::Now;
use headwater_record::Offset;
use peak_alloc::PeakAlloc;
use uuid::Uuid;

#[global_allocator]
static ALLOCATED: PeakAlloc = PeakAlloc;

const CONTEXT: TurnContext = TurnContext {
    now: Now {
        monotonic_ms: 1_000,
        wall_ms: 1_700_000_000_000,
    },
    storage_full: false,
    wall_clock_suspect: false,
    cut_off: false,
    within_grace: false,
};

/// Sends a request to a coordinator whose log commits immediately.
fn ask(
    coordinator: &mut Coordinator,
    group: &GroupKey,
    request: Request,
) -> Result<Answer, Refusal> {
    let question = Input::Request {
        ticket: Ticket(1),
        group: group.clone(),
        request,
    };
    let mut outputs = coordinator.turn(&CONTEXT, [question]);
    let committed = Input::Committed(coordinator.log_end());
    outputs.extend(coordinator.turn(&CONTEXT, [committed]));
    let mut answers = outputs.into_iter().filter_map(|output| match output {
        Output::Answer(_, result) => Some(result),
        _ => None,
    });
    answers.next().expect("everything is committed")
}

/// Adds a group with one member that has committed offsets for all partitions of a topic.
fn add_group(coordinator: &mut Coordinator, number: u32, topic: &TopicName) -> Result<(), Refusal> {
    let group = GroupKey::new("default", &format!("service-{number}")).unwrap();
    let member = MemberId::new(&Uuid::from_u128(number.into()).to_string()).unwrap();
    let join = Join {
        member: member.clone(),
        epoch: GroupEpoch(0),
        instance: None,
        client: Client {
            id: "service".to_owned(),
            address: "10.244.0.17:48212".to_owned(),
        },
        subscription: Subscription::new(vec![topic.clone()], None).unwrap(),
        assignor: Assignor::Sticky,
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 60_000,
    };
    let answer = ask(coordinator, &group, Request::Join(Box::new(join)))?;
    let Answer::Joined {
        joined, assignment, ..
    } = answer
    else {
        panic!("{answer:?}");
    };
    let by = Some(Caller {
        member,
        instance: None,
        joined,
        epoch: assignment.epoch,
    });
    let offset = CommittedOffset {
        offset: Offset::new(7),
        leader_epoch: None,
        metadata: "".into(),
        sentinel: None,
    };
    let offsets = assignment
        .partitions
        .iter()
        .map(|partition| (*partition, offset.clone()));
    let offsets = offsets.collect();
    ask(coordinator, &group, Request::Commit { by, offsets }).map(drop)
}

#[test]
fn groups_take_the_memory_that_they_may_and_no_more() {
    for (partitions, groups_min) in [(3, 2_250), (300, 110)] {
        let topic = TopicName::parse("orders", "default").unwrap();
        let id = TopicId(Uuid::from_u128(1));
        let shape = TopicShape { id, partitions };
        let topology = Arc::new(Topology::new([(topic.clone(), shape)]));
        let config = GroupConfig {
            state_bytes_max: 8 << 20,
            ..GroupConfig::default()
        };
        let before = ALLOCATED.current_usage();
        let replay = Replay::new(Offset::ZERO);
        let mut coordinator = Coordinator::new(config, replay, topology, &CONTEXT);
        let refused = (0..).find(|&number| add_group(&mut coordinator, number, &topic).is_err());
        let groups = refused.expect("there is a bound");
        let taken = ALLOCATED.current_usage() - before;
        assert!(
            groups > groups_min,
            "{groups} groups of {partitions} partitions"
        );
        let allowed = config.state_bytes_max / 2..config.state_bytes_max * 9 / 8;
        assert!(
            allowed.contains(&taken),
            "{groups} groups of {partitions} partitions take {taken} bytes"
        );
    }
}
