//! The coordinator itself: what surrounds a turn.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_record::Offset;

use super::classic::{ClassicGroup, ClassicGroups};
use super::effect::{Answer, Input, Output, Refusal, Request};
use super::key::{GroupEpoch, GroupKey};
use super::limits::{
    FIRST_REBALANCE_DELAY_MS_DEFAULT, LOG_BYTES_REWRITE_DEFAULT, OFFSETS_RETENTION_MS_DEFAULT,
    STANDSTILL_MS, STATE_BYTES_MAX_DEFAULT,
};
use super::memory::MemoryContext;
use super::outbox::Outbox;
use super::record::encode;
use super::replay::Replay;
use super::state::{Change, Groups};
use super::topology::Topology;
use crate::replica::{Ticket, TurnContext};

/// Settings of a coordinator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GroupConfig {
    /// A group without members is deleted, with its offsets, so long after its last member or commit, in
    /// milliseconds.
    pub offsets_retention_ms: u64,
    /// Memory limit for the groups of all coordinators on this broker. It restricts only growth.
    pub state_bytes_max: usize,
    /// Groups are written again once the log is longer than this and three times what they take, in
    /// bytes.
    pub log_bytes_rewrite: u64,
    /// How long the first members of a classic group wait for others, in milliseconds.
    pub first_rebalance_delay_ms: u64,
}

impl Default for GroupConfig {
    fn default() -> GroupConfig {
        GroupConfig {
            offsets_retention_ms: OFFSETS_RETENTION_MS_DEFAULT,
            state_bytes_max: STATE_BYTES_MAX_DEFAULT,
            log_bytes_rewrite: LOG_BYTES_REWRITE_DEFAULT,
            first_rebalance_delay_ms: FIRST_REBALANCE_DELAY_MS_DEFAULT,
        }
    }
}

/// Looks after the groups of one partition of the groups topic. See the module for what always holds.
#[derive(Debug)]
pub struct Coordinator {
    pub(super) config: GroupConfig,
    pub(super) groups: Groups,
    /// The classic groups among them, as long as they have members.
    pub(super) classic: ClassicGroups,
    pub(super) outbox: Outbox,
    pub(super) topology: Arc<Topology>,
    /// Counts the topologies, see [`super::state::Group::divided`].
    pub(super) topology_number: u64,
    /// Groups by when to look after them.
    pub(super) timers: BTreeSet<(u64, GroupKey)>,
    /// Signs of life count as given at this time at the earliest, by the monotonic clock: before, nobody
    /// was there to hear them.
    pub(super) heard_from_ms: u64,
    pub(super) rewrite: Option<Rewrite>,
    /// What surrounds the present turn.
    pub(super) context: TurnContext,
    pub(super) memory: MemoryContext,
    /// Memory of the groups when they were read from the log or restored.
    pub(super) loaded_bytes: usize,
}

/// Groups on their way to the end of the log.
#[derive(Debug)]
pub(super) struct Rewrite {
    /// Where it began: the log start to be.
    pub(super) start: Offset,
    /// Bytes of the log before.
    pub(super) log_bytes_before: u64,
    /// The last group that was written again.
    pub(super) last: Option<GroupKey>,
}

impl Coordinator {
    /// Takes over the groups of a partition whose log was read to its end. All members get a whole session
    /// timeout to return.
    ///
    /// `topology` must be as new as the leadership of the partition: a topic that is not in it counts as deleted, and
    /// its offsets go.
    pub fn new(
        config: GroupConfig,
        replay: Replay,
        topology: Arc<Topology>,
        context: &TurnContext,
    ) -> Coordinator {
        let mut coordinator = Coordinator {
            config,
            groups: replay.groups,
            classic: ClassicGroups::default(),
            outbox: Outbox::new(replay.end, replay.log_bytes),
            topology,
            topology_number: 1,
            timers: BTreeSet::new(),
            heard_from_ms: context.now.monotonic_ms,
            rewrite: None,
            context: *context,
            memory: MemoryContext::default(),
            loaded_bytes: 0,
        };
        coordinator.restore_classic();
        coordinator.loaded_bytes = coordinator.memory_bytes();
        coordinator.arm_all();
        coordinator
    }

    /// Applies inputs in order and says what follows from them.
    pub fn turn(
        &mut self,
        context: &TurnContext,
        inputs: impl IntoIterator<Item = Input>,
    ) -> Vec<Output> {
        let now_ms = context.now.monotonic_ms;
        if context.cut_off || now_ms >= self.context.now.monotonic_ms + STANDSTILL_MS {
            self.heard_from_ms = now_ms;
        }
        self.context = *context;
        let log_bytes = self.outbox.log_bytes();
        for input in inputs {
            self.apply(input);
        }
        if !context.cut_off {
            self.look_after_due();
            self.rewrite(log_bytes);
        }
        self.outbox.take()
    }

    /// Gives up: an append has failed, or another broker leads the partition. Every request that waits is
    /// refused; whether it had its effect shows in the log. Who leads the partition next reads the log anew.
    pub fn abandon(self) -> Vec<Output> {
        let refuse = |ticket| Output::Answer(ticket, Err(Refusal::NotCoordinator));
        let waiting = self.classic.waiting().map(refuse);
        let mut outputs: Vec<_> = waiting.collect();
        outputs.extend(self.outbox.abandon());
        outputs
    }

    /// Everything below was written or read by this coordinator.
    pub fn log_end(&self) -> Offset {
        self.outbox.end()
    }

    fn apply(&mut self, input: Input) {
        match input {
            // Another broker may coordinate these groups by now.
            Input::Request { ticket, .. } | Input::List { ticket, .. } if self.context.cut_off => {
                let refused = Output::Answer(ticket, Err(Refusal::NotCoordinator));
                self.outbox.after(Offset::ZERO, refused);
            }
            Input::Request {
                ticket,
                group,
                request,
            } => {
                if let Some(result) = self.request(ticket, &group, request).transpose() {
                    self.answer(ticket, &group, result);
                }
            }
            Input::GivenUp(ticket) => self.give_up(ticket),
            Input::List {
                ticket,
                namespace,
                after,
                max,
            } => {
                let groups = self.list(namespace.as_deref(), after.as_ref(), max);
                let answer = Output::Answer(ticket, Ok(Answer::Groups(groups)));
                self.outbox.after(self.outbox.end(), answer);
            }
            Input::Committed(high_watermark) => self.outbox.committed(high_watermark),
            Input::Topology(topology) => {
                self.topology = topology;
                self.topology_number += 1;
            }
            Input::Tick => {}
        }
    }

    /// Answers a request once everything is committed that is known of the group here.
    pub(super) fn answer(
        &mut self,
        ticket: Ticket,
        group: &GroupKey,
        result: Result<Answer, Refusal>,
    ) {
        let known = self.groups.get(group);
        // What was said of a group that is not there rests on whatever removed it.
        let after = known.map_or(self.outbox.end(), |group| group.written);
        self.outbox.after(after, Output::Answer(ticket, result));
    }

    /// Classic groups go on where they were.
    fn restore_classic(&mut self) {
        let now_ms = self.context.now.monotonic_ms;
        for (key, group) in self.groups.behind(None) {
            if let Some(generation) = &group.generation {
                let restored = ClassicGroup::restored(generation, group.epoch, now_ms);
                self.classic.put(key, restored);
            }
        }
    }

    /// Does what is asked. Without an answer there will be one later.
    fn request(
        &mut self,
        ticket: Ticket,
        group: &GroupKey,
        request: Request,
    ) -> Result<Option<Answer>, Refusal> {
        let answer = match request {
            Request::Classic(request) => return self.ask_classic(ticket, group, request),
            Request::Join(join) => self.join(group, *join),
            Request::Heartbeat(caller) => self.heartbeat(group, &caller),
            Request::Leave(caller) => self.leave(group, &caller),
            Request::Commit { by, offsets } => self.commit(group, by.as_ref(), offsets),
            Request::FetchOffsets { partitions } => Ok(self.fetch_offsets(group, partitions)),
            Request::DeleteOffsets(partitions) => self.delete_offsets(group, &partitions),
            Request::Describe => self.describe(group),
            Request::Delete => self.delete(group),
        };
        answer.map(Some)
    }

    /// Writes a change and makes it.
    pub(super) fn write(&mut self, group: &GroupKey, change: Change) {
        let value = encode(group, &change);
        let end = self.outbox.write(value, self.context.now.wall_ms);
        self.groups.apply(group, change, end);
    }

    /// The present epoch of a group. One that is not there begins with the end of the log. Each epoch takes a record at
    /// least, so that this is behind every epoch that a group of this name has had.
    pub(super) fn epoch(&self, group: &GroupKey) -> GroupEpoch {
        let known = self.groups.get(group).map(|group| group.epoch);
        known.unwrap_or_else(|| GroupEpoch(self.outbox.end().get()))
    }

    /// Refuses to write while the disk is full.
    pub(super) fn check_storage(&self) -> Result<(), Refusal> {
        match self.context.storage_full {
            true => Err(Refusal::StorageFull),
            false => Ok(()),
        }
    }
}
