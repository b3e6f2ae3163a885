//! The start of a coordinator's log advances only past records that committed ones repeat.

use std::sync::Arc;

use headwater_core::group::Response;
use headwater_core::groups_topic::{Coordinator, GroupConfig, Input, Output, Replay};
use headwater_core::node::PublishedState;
use headwater_core::step::{StepContext, Ticket};
use headwater_core::transaction::{self, Request};
use headwater_record::{Offset, batches};

/// Checks that the committed records from `start` on hold the same groups and transactions as all
/// committed records. Otherwise a failover right after the deletion would lose state.
pub(in super::super) fn check_log_start(
    state: &PublishedState,
    start: Offset,
    context: &StepContext,
) {
    let current = state.view.log_start();
    if current < start
        && let Some(before) = committed_state(state, current, context)
        && let Some(after) = committed_state(state, start, context)
    {
        assert!(
            before == after,
            "a log start of {start} turns the committed state {before:?} into {after:?}"
        );
    }
}

/// Returns `None` if the log is damaged, or if a timer has written a record that holds a response back.
fn committed_state(
    state: &PublishedState,
    start: Offset,
    context: &StepContext,
) -> Option<Vec<Response>> {
    let (mut replay, end) = (Replay::new(start), state.high_watermark);
    while replay.end() < end {
        for batch in batches(state.view.read(replay.end(), end, 1 << 20).ok()?.bytes) {
            let batch = batch.expect("the log has verified the batch");
            replay.apply(&batch).expect("a coordinator wrote the batch");
        }
    }
    let committed = Input::Committed(replay.end());
    let list = Input::List {
        is_brief: false,
        ticket: Ticket(0),
        namespace: None,
        after: None,
        max: usize::MAX,
    };
    let transactions = Input::Transaction {
        ticket: Ticket(1),
        request: Request::List {
            after: None,
            max: usize::MAX,
        },
    };
    let context = StepContext {
        lease_expired: false,
        ..*context
    };
    let mut coordinator =
        Coordinator::new(GroupConfig::default(), replay, Arc::default(), &context);
    let outputs = coordinator.step(&context, [committed, list, transactions]);
    let responses = outputs.into_iter().filter_map(|output| match output {
        Output::Response(_, result) => result.ok(),
        _ => None,
    });
    let responses: Vec<_> = responses.collect();
    if let Some(Response::Transaction(transaction::Response::Transactions(all))) = responses.last()
    {
        for listed in all {
            check_no_offsets_received(&mut coordinator, listed.producer.id, &context);
        }
    }
    Some(responses).filter(|it| it.len() == 2)
}

/// Checks that a coordinator that has just replayed its log responds to `HasReceivedOffsets` with
/// false. Only offsets that the producer has sent to this coordinator may count, not those from the
/// log. A broker relies on that to notice a producer that is still waiting for its old coordinator.
fn check_no_offsets_received(replayed: &mut Coordinator, producer_id: i64, context: &StepContext) {
    let ticket = Ticket(2);
    let request = Request::HasReceivedOffsets(producer_id);
    let expected = Response::Transaction(transaction::Response::HasReceivedOffsets(false));
    let outputs = replayed.step(context, [Input::Transaction { ticket, request }]);
    let is_expected = |it: &Output| matches!(it, Output::Response(_, Ok(it)) if *it == expected);
    assert!(
        outputs.iter().any(is_expected),
        "a new coordinator claims to have received offsets of producer {producer_id}"
    );
}
