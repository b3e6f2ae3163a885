//! `DescribeTransactions` and `ListTransactions` (KIP-664).

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::TopicId;
use headwater_core::re2::{self, Alphabet};
use headwater_core::transaction::{Description, Participant, Phase, TransactionOutcome};
use headwater_kafka::messages::{
    DescribeTransactionsRequest, DescribeTransactionsResponse, ListTransactionsRequest,
    ListTransactionsResponse, describe_transactions, list_transactions,
};
use headwater_kafka::{ErrorCode, Str};
use regex::bytes::RegexBuilder;

use super::error::coordinator_code;
use super::{Caller, distinct, names, offsets_topic};

/// Kafka's states. The last two never occur here.
const STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];
const PATTERN_COMPILED_BYTES_MAX: usize = 256 * 1024;

fn state_name(phase: Phase) -> &'static str {
    use TransactionOutcome::{Abort, Commit};
    match phase {
        Phase::Idle { last: None } => "Empty",
        Phase::Idle { last: Some(Commit) } => "CompleteCommit",
        Phase::Idle { last: Some(Abort) } => "CompleteAbort",
        Phase::Open(_) => "Ongoing",
        Phase::Ending(decision) if decision.outcome == Commit => "PrepareCommit",
        Phase::Ending(_) => "PrepareAbort",
    }
}

fn start_ms(description: &Description) -> Option<i64> {
    (!matches!(description.phase, Phase::Idle { .. })).then_some(description.since_ms)
}

pub(super) async fn describe(
    caller: &Caller,
    request: DescribeTransactionsRequest,
) -> DescribeTransactionsResponse {
    let mut transaction_states = Vec::new();
    for transactional_id in distinct(request.transactional_ids, Str::clone) {
        let described = async {
            let id = caller.broker.transactional_id("", &transactional_id)?;
            caller
                .broker
                .describe_transaction(&caller.principal, &id)
                .await
        };
        transaction_states.push(match described.await {
            Ok(description) => describe_transactions::TransactionState {
                error_code: 0,
                transactional_id,
                transaction_state: state_name(description.phase).into(),
                transaction_timeout_ms: description.timeout_ms.try_into().unwrap_or(i32::MAX),
                transaction_start_time_ms: start_ms(&description).unwrap_or(-1),
                producer_id: description.producer.id,
                producer_epoch: description.producer.epoch,
                topics: topics(caller, &description.participants),
            },
            Err(error) => describe_transactions::TransactionState {
                error_code: coordinator_code(caller, &error),
                transactional_id,
                ..Default::default()
            },
        });
    }
    DescribeTransactionsResponse {
        transaction_states,
        ..Default::default()
    }
}

fn topics(caller: &Caller, participants: &[Participant]) -> Vec<describe_transactions::TopicData> {
    let (image, mut topics) = (caller.broker.image(), BTreeMap::<String, Vec<i32>>::new());
    for participant in participants {
        let (name, index) = match participant {
            Participant::Offsets(partition) => (Some(offsets_topic::NAME.to_owned()), partition.0),
            Participant::Partition(key) => {
                let topic = image.topic_by_id(TopicId(key.topic));
                (topic.map(|it| names::to_kafka(caller, &it.name)), key.index)
            }
        };
        if let Some(name) = name {
            topics.entry(name).or_default().push(index.cast_signed());
        }
    }
    let topic = |(name, partitions): (String, Vec<i32>)| describe_transactions::TopicData {
        topic: name.into(),
        partitions,
    };
    topics.into_iter().map(topic).collect()
}

pub(super) async fn list(
    caller: &Caller,
    request: ListTransactionsRequest,
) -> ListTransactionsResponse {
    let failed = |error_code: i16| ListTransactionsResponse {
        error_code,
        ..Default::default()
    };
    let pattern = request
        .transactional_id_pattern
        .filter(|it| !it.is_empty())
        .map(|pattern| {
            let build = |text: &str| {
                RegexBuilder::new(text)
                    .size_limit(PATTERN_COMPILED_BYTES_MAX)
                    .build()
            };
            // Fall back to the syntax of the `regex` crate, which version 0.1 accepted.
            re2::compile(&pattern, Alphabet::Unicode, PATTERN_COMPILED_BYTES_MAX)
                .or_else(|_| build(&pattern).and_then(|_| build(&format!("^(?:{})$", &*pattern))))
        });
    let Ok(pattern) = pattern.transpose() else {
        return failed(ErrorCode::InvalidRegularExpression.into());
    };
    let states: BTreeSet<&str> = request.state_filters.iter().map(|it| &**it).collect();
    let producers: BTreeSet<i64> = request.producer_id_filters.into_iter().collect();
    let started_before_ms = caller
        .broker
        .now()
        .wall_ms
        .saturating_sub(request.duration_filter);
    let matches = |it: &Description| {
        it.id.namespace() == caller.broker.default_namespace()
            && (states.is_empty() || states.contains(state_name(it.phase)))
            && (producers.is_empty() || producers.contains(&it.producer.id))
            && (request.duration_filter < 0
                || start_ms(it).is_some_and(|ms| ms < started_before_ms))
            && pattern
                .as_ref()
                .is_none_or(|pattern| pattern.is_match(it.id.name().as_bytes()))
    };
    let listed = match caller
        .broker
        .list_transactions(&caller.principal, &matches)
        .await
    {
        Ok(listed) => listed,
        Err(error) => return failed(coordinator_code(caller, &error)),
    };
    let state = |it: &Description| list_transactions::TransactionState {
        transactional_id: it.id.name().into(),
        producer_id: it.producer.id,
        transaction_state: state_name(it.phase).into(),
    };
    let unknown = states.iter().filter(|it| !STATES.contains(it));
    ListTransactionsResponse {
        unknown_state_filters: unknown.map(|it| Str::from(*it)).collect(),
        transaction_states: listed.iter().map(state).collect(),
        ..Default::default()
    }
}
