//! The process of a consumer in a group. It acts only through a [`Context`].

mod classic;
mod consumer;
mod native;
mod poll;

use std::collections::BTreeMap;

use headwater_core::group::{
    Assignor, InstanceId, MemberId, Progress, Rejection, Request, Response, Topology,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::classic::ClassicMember;
pub(super) use self::classic::decode_assignment;
use self::consumer::ConsumerMember;
use self::native::NativeMember;
use self::poll::PollMember;
use super::check::{GroupCheck, Reader, Sequence};
use crate::cluster::check::Counts;
use crate::rng::Rng;

const REBALANCE_TIMEOUT_MS: u32 = 8_000;
const REQUEST_TIMEOUT_MS: u64 = 3_000;
/// Maximum time that a member needs to finish its records before it applies an assignment.
const PROCESSING_MS_MAX: u64 = 2_500;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Protocol {
    Native(Assignor),
    Classic,
    Consumer,
}

/// The settings of a consumer, which outlive its processes.
#[derive(Clone, Debug)]
pub(super) struct MemberConfig {
    pub(super) index: usize,
    pub(super) protocol: Protocol,
    /// Whether a member of the gRPC API uses `Poll` instead of a stream.
    pub(super) polls: bool,
    pub(super) instance: Option<InstanceId>,
    pub(super) session_timeout_ms: u32,
    pub(super) topics: Vec<TopicName>,
}

impl MemberConfig {
    fn new_id(&self, check: &mut GroupCheck) -> MemberId {
        let id = format!("member-{}-{}", self.index, check.next_sequence());
        MemberId::new(&id).expect("the id is valid")
    }

    fn heartbeat_interval_ms(&self) -> u64 {
        u64::from(self.session_timeout_ms) / 3
    }
}

/// Returns the [`MemberConfig::index`] that is part of each member id.
pub(super) fn index_of(id: &MemberId) -> usize {
    let index = id.as_str().split('-').nth(1).and_then(|it| it.parse().ok());
    index.expect("the id contains the index")
}

/// Returns the partitions of those `topics` that exist.
pub(super) fn partitions_of(topology: &Topology, topics: &[TopicName]) -> Vec<PartitionKey> {
    let topics = topics.iter().filter_map(|name| topology.topic(name));
    topics
        .flat_map(|it| (0..it.partition_count).map(|index| it.id.partition(PartitionIdx(index))))
        .collect()
}

#[derive(Debug)]
pub(super) enum Action {
    /// Closes the connection, and opens one to the coordinator.
    Connect,
    Send(Request),
}

/// The environment of one call to a [`Member`].
pub(super) struct Context<'a> {
    pub(super) now_ms: u64,
    pub(super) config: &'a MemberConfig,
    pub(super) rng: &'a mut Rng,
    pub(super) check: &'a mut GroupCheck,
    pub(super) counts: &'a mut Counts,
    pub(super) topology: &'a Topology,
    /// Returns the offset at which a native member starts without a committed one.
    pub(super) initial_offset: &'a dyn Fn(PartitionKey) -> Offset,
    pub(super) actions: Vec<Action>,
}

impl Context<'_> {
    fn send(&mut self, request: Request) {
        self.actions.push(Action::Send(request));
    }

    /// Returns the offset at which a Kafka consumer starts to read, and records that it does.
    fn start_from_earliest(
        &mut self,
        partition: PartitionKey,
        progress: Progress,
        reader: &Reader,
    ) -> Offset {
        let start = match progress {
            Progress::Committed(committed) => committed.offset,
            Progress::NoOffset | Progress::NewPartition => Offset::ZERO,
            Progress::Pending => panic!("an offset is pending without a transaction"),
        };
        self.check.on_start(partition, start, self.topology);
        self.check.acquire(partition, reader);
        start
    }

    /// Stops reading the partitions for which `is_released` is true. Returns their last positions.
    fn release(
        &mut self,
        member: &MemberId,
        positions: &mut Positions,
        is_released: impl Fn(&PartitionKey) -> bool,
    ) -> Positions {
        let released: Positions = positions
            .extract_if(.., |key, _| is_released(key))
            .collect();
        for partition in released.keys() {
            self.check.release(*partition, member);
        }
        released
    }
}

/// A response as the member receives it.
#[derive(Debug)]
pub(in crate::cluster) struct Reply {
    pub(super) request: Request,
    pub(super) result: Result<Response, Rejection>,
    /// The time at which the broker sent it.
    pub(super) responded: Sequence,
}

/// The next offset to read in each partition.
pub(super) type Positions = BTreeMap<PartitionKey, Offset>;

pub(super) trait Member {
    /// Runs the periodic work: connects, joins, commits and sends heartbeats when they are due.
    fn poll(&mut self, context: &mut Context<'_>);

    /// Handles a response on the current connection.
    fn on_reply(&mut self, context: &mut Context<'_>, reply: Reply);

    /// Joins again under the same id.
    fn rejoin(&mut self, context: &mut Context<'_>);

    /// Sends a heartbeat, if the protocol allows one now.
    fn heartbeat(&mut self, context: &mut Context<'_>);

    /// Sends an unscheduled commit.
    fn commit(&mut self, context: &mut Context<'_>);

    /// Ends the process, after leaving the group if `is_clean`.
    fn stop(&mut self, context: &mut Context<'_>, is_clean: bool);

    fn id(&self) -> Option<&MemberId>;

    fn positions(&self) -> &Positions;

    /// Whether the member accepts records now.
    fn is_reading(&self) -> bool {
        true
    }

    /// Moves the position of a partition in [`Member::positions`] after a fetch.
    fn advance(&mut self, partition: PartitionKey, next: Offset);
}

/// Starts a process without any state.
pub(super) fn start(config: &MemberConfig, check: &mut GroupCheck) -> Box<dyn Member> {
    match config.protocol {
        Protocol::Native(assignor) if config.polls => {
            Box::new(PollMember::new(config.new_id(check), assignor))
        }
        Protocol::Native(assignor) => Box::new(NativeMember::new(config.new_id(check), assignor)),
        Protocol::Classic => Box::new(ClassicMember::new()),
        Protocol::Consumer => Box::new(ConsumerMember::new(config.new_id(check))),
    }
}
