//! A client of `Poll`, with the production code that a broker runs for each of its calls.
//!
//! The simulator drops some responses, and sends old requests again while the client processes
//! newer records.

use bytes::Bytes;
use headwater_core::group::poll::{PollCall, PollCursor, PollStep, Start};
use headwater_core::group::{
    Assignor, Client, GroupEpoch, Join, MemberId, Rejection, Request, Subscription,
};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{Action, Context, Member, Positions, REBALANCE_TIMEOUT_MS, REQUEST_TIMEOUT_MS, Reply};
use crate::cluster::groups::check::{Reader, Sequence, numbered};

const RESPONSE_LOST_PER_MILLE: u64 = 120;

/// A call that a broker is serving.
struct Call {
    state: PollCall,
    /// Whether the call repeats an old request. The client does not wait for the response to such a
    /// call.
    is_obsolete: bool,
    timeout_ms: u64,
    /// The call's cursor lists the member's partitions. This is the sequence number of the
    /// coordinator's response that assigned those partitions.
    assigned: Sequence,
}

pub(super) struct PollMember {
    id: MemberId,
    assignor: Assignor,
    /// The cursor of the last response that the client has processed, or empty.
    cursor: Bytes,
    obsolete_cursor: Bytes,
    assigned: Sequence,
    call: Option<Call>,
    /// The cursor of the response that the client is processing, and whether the simulator has been
    /// asked to read that response's records.
    response: Option<(PollCursor, bool)>,
    positions: Positions,
    is_leaving: bool,
}

fn group_key() -> GroupKey {
    GroupKey::new("sim", "any").expect("the name is valid")
}

impl PollMember {
    pub(super) fn new(id: MemberId, assignor: Assignor) -> PollMember {
        PollMember {
            id,
            assignor,
            cursor: Bytes::new(),
            obsolete_cursor: Bytes::new(),
            assigned: 0,
            call: None,
            response: None,
            positions: Positions::new(),
            is_leaving: false,
        }
    }

    fn start_call(&mut self, context: &mut Context<'_>, is_obsolete: bool) {
        let bytes = if is_obsolete {
            &self.obsolete_cursor
        } else {
            &self.cursor
        };
        let cursor = if bytes.is_empty() {
            PollCursor::new(&group_key(), self.id.clone())
        } else {
            PollCursor::from_bytes(&group_key(), bytes).expect("a broker has made the cursor")
        };
        let subscription = Subscription::new(context.config.topics.clone(), None);
        let join = Join {
            member: self.id.clone(),
            epoch: GroupEpoch::default(),
            instance: None,
            client: Client::default(),
            subscription: subscription.expect("a group has topics"),
            assignor: self.assignor,
            session_timeout_ms: context.config.session_timeout_ms,
            rebalance_timeout_ms: REBALANCE_TIMEOUT_MS,
        };
        context.actions.push(Action::Connect);
        let call = Call {
            state: PollCall::new(cursor, join, self.is_leaving && !is_obsolete),
            is_obsolete,
            timeout_ms: context.now_ms + REQUEST_TIMEOUT_MS,
            assigned: self.assigned,
        };
        self.continue_call(context, call);
    }

    fn continue_call(&mut self, context: &mut Context<'_>, mut call: Call) {
        match call.state.step() {
            PollStep::Request(mut request) => {
                if let Request::Commit { offsets, .. } = &mut request {
                    let number = context.check.next_sequence();
                    for (_, committed) in offsets {
                        *committed = numbered(committed.offset, number);
                    }
                }
                context.send(request);
                self.call = Some(call);
            }
            PollStep::Resolve(starts) => {
                let resolve = |(partition, start)| match start {
                    Start::Requested => (partition, (context.initial_offset)(partition)),
                    Start::Earliest => (partition, Offset::ZERO),
                };
                let offsets = starts.into_iter().map(resolve).collect();
                call.state.on_resolved(offsets);
                self.continue_call(context, call);
            }
            PollStep::Read if !call.state.is_reassigned() && context.rng.per_mille(100) => {
                call.state.renew();
                self.continue_call(context, call);
            }
            PollStep::Read | PollStep::Respond => self.respond(context, call),
        }
    }

    fn respond(&mut self, context: &mut Context<'_>, call: Call) {
        let cursor = call.state.cursor;
        // If this response is lost, the client repeats the call, and the repetition must not start
        // at a later offset. So tell the checks the start positions even for a lost response.
        for (partition, start) in cursor.reads() {
            context.check.on_start(partition, start, context.topology);
        }
        if call.is_obsolete {
            return context.counts.count("polls with an obsolete cursor");
        }
        if context.rng.per_mille(RESPONSE_LOST_PER_MILLE) {
            return context.counts.count("polls whose response was lost");
        }
        context.counts.count("polls");
        if self.is_leaving {
            *self = PollMember::new(context.config.new_id(context.check), self.assignor);
            return;
        }
        let (join_epoch, epoch) = cursor.epochs();
        let reader = Reader {
            member: self.id.clone(),
            join_epoch,
            epoch: Some(epoch),
            assigned: call.assigned,
        };
        self.positions = cursor.reads().into_iter().collect();
        for partition in self.positions.keys() {
            context.check.acquire(*partition, &reader);
        }
        self.assigned = call.assigned;
        self.response = Some((cursor, false));
    }

    fn finish_processing(&mut self, context: &mut Context<'_>) {
        let Some((cursor, _)) = self.response.take() else {
            return;
        };
        for partition in self.positions.keys() {
            context.check.release(*partition, &self.id);
        }
        let previous = std::mem::replace(&mut self.cursor, cursor.to_bytes());
        if context.rng.per_mille(300) {
            self.obsolete_cursor = previous;
        }
    }
}

impl Member for PollMember {
    fn poll(&mut self, context: &mut Context<'_>) {
        self.call.take_if(|call| call.timeout_ms <= context.now_ms);
        if let Some((_, is_requested @ false)) = &mut self.response {
            *is_requested = true;
        } else if self.call.is_none() {
            self.finish_processing(context);
            self.start_call(context, false);
        }
    }

    fn on_reply(&mut self, context: &mut Context<'_>, reply: Reply) {
        let Some(mut call) = self.call.take() else {
            return;
        };
        let (_, epoch) = call.state.cursor.epochs();
        match call.state.on_result(reply.result) {
            Ok(()) => {
                if call.state.cursor.epochs().1 != epoch {
                    call.assigned = reply.responded;
                }
                self.continue_call(context, call);
            }
            // The client repeats the call.
            Err(
                Rejection::NotCoordinator
                | Rejection::StorageFull
                | Rejection::GroupKindMismatch { .. }
                | Rejection::StaleConnection { .. }
                | Rejection::UnknownMember { .. }
                | Rejection::GroupNotFound { .. },
            ) => {}
            Err(rejection) => panic!("{} is rejected: {rejection}", self.id),
        }
    }

    /// Makes the member leave with its next call, and then start as a new member.
    fn rejoin(&mut self, _: &mut Context<'_>) {
        self.is_leaving |= self.call.is_none();
    }

    fn heartbeat(&mut self, _: &mut Context<'_>) {}

    /// `Poll` has no separate commit request. So when the simulator asks for a commit, repeat an
    /// old request instead, as if the network had delayed it.
    fn commit(&mut self, context: &mut Context<'_>) {
        if self.call.is_none() {
            self.start_call(context, true);
        }
    }

    fn stop(&mut self, context: &mut Context<'_>, _: bool) {
        self.finish_processing(context);
    }

    fn id(&self) -> Option<&MemberId> {
        Some(&self.id)
    }

    fn positions(&self) -> &Positions {
        &self.positions
    }

    fn is_reading(&self) -> bool {
        self.response.is_some()
    }

    fn advance(&mut self, partition: PartitionKey, next: Offset) {
        if let Some((cursor, _)) = &mut self.response {
            cursor.move_to(partition, next);
            self.positions.insert(partition, next);
        }
    }
}
