//! Previews a reset of a group's offsets, and applies it.

use std::collections::{BTreeMap, BTreeSet};

use headwater_broker_service::facade::{OffsetReset, ResetTo};
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::group::GroupKind;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use maud::{Markup, html};

use super::group::key;
use crate::call::{Call, PAGE_ROWS, Reply, group_link, link, queue_link, redirect};
use crate::format::{count, parse_integer, parse_time, quote, time, time_argument};
use crate::layout::{Page, input, problem, qualified, select, table};
use crate::text::exact;

const TARGETS: [(&str, &str); 6] = [
    ("", "Automatic"),
    ("begin", "The beginning"),
    ("end", "The end"),
    ("time", "A time"),
    ("offset", "An offset"),
    ("shift", "Shift by"),
];

/// Returns the target, and the command line's flag for it.
fn target(call: &Call) -> Result<(ResetTo, String), BrokerError> {
    let to = |position, text: String| Ok((ResetTo::Position(position), format!("--to {text}")));
    let kind = match (call.get("to"), call.get("at").trim()) {
        ("", word @ ("" | "begin" | "end")) => word,
        ("", text) if parse_integer(text).is_none() => "time",
        ("", text) if text.starts_with(['-', '+']) => "shift",
        ("", _) => "offset",
        ("begin" | "end", text) if !text.is_empty() => {
            let message =
                format!("{text:?} conflicts with the menu; clear it, or choose Automatic");
            return Err(BrokerError::invalid("at", message));
        }
        (kind, _) => kind,
    };
    match kind {
        "" | "begin" => to(Position::Earliest, "begin".to_owned()),
        "end" => to(Position::Latest, "end".to_owned()),
        "time" => parse_time("at", call.get("at"), call.broker().wall_ms())
            .and_then(|ms| to(Position::Timestamp(ms), time_argument(ms))),
        "offset" => call.required_number::<u64>("at").and_then(|it| {
            to(
                Position::Offset(it.try_into().unwrap_or(i64::MAX)),
                it.to_string(),
            )
        }),
        "shift" => call
            .required_number("at")
            .map(|it| (ResetTo::Shift(it), format!("--shift={it}"))),
        _ => Err(BrokerError::invalid(
            "to",
            "choose begin, end, time, offset or shift",
        )),
    }
}

fn describe_target(target: ResetTo) -> String {
    match target {
        ResetTo::Shift(distance) => format!("a shift by {distance:+} offsets"),
        ResetTo::Position(Position::Offset(offset)) => format!("offset {}", count(offset)),
        ResetTo::Position(Position::Timestamp(ms)) => {
            format!("the first record with a timestamp from {} UTC on", time(ms))
        }
        ResetTo::Position(Position::Earliest) => "the beginning".to_owned(),
        ResetTo::Position(_) => "the end".to_owned(),
    }
}

async fn preview(call: &Call, group: &GroupKey) -> Result<Vec<OffsetReset>, BrokerError> {
    let (broker, principal) = (call.broker(), &call.principal);
    let partitions = match (call.get("topic"), call.number("partition")?) {
        ("", None) => None,
        ("", Some(_)) => return Err(BrokerError::invalid("partition", "choose a topic too")),
        (topic, None) => Some(broker.partition_keys(principal, Action::Read, topic)?),
        (topic, Some(index)) => Some(vec![broker.partition_key(
            principal,
            Action::Read,
            topic,
            index,
        )?]),
    };
    broker
        .reset_offsets(principal, group, partitions, target(call)?.0, true)
        .await
}

pub(crate) async fn show(call: &Call) -> Reply {
    let group = key(call)?;
    let described = call
        .broker()
        .describe_group(&call.principal, &group)
        .await?;
    if described.summary.kind == GroupKind::Queue {
        return redirect(&queue_link(group.as_str()));
    }
    let topics: BTreeSet<String> = described
        .offsets
        .iter()
        .filter_map(|(key, _)| call.broker().topic_of(*key))
        .collect();
    let preview = preview(call, &group).await;
    let body = html! {
        h1 { "Reset the offsets of " a href=(group_link(group.as_str())) { (qualified(group.as_str())) } }
        form .card .fields action="/reset" {
            input type="hidden" name="group" value=(group.as_str());
            (select("to", "Move to", call.get("to"), TARGETS))
            (input(call, "at", "Time, offset or shift", "-1h"))
            (select("topic", "Topic", call.get("topic"), [("", "All")].into_iter().chain(topics.iter().map(|it| (it.as_str(), it.as_str())))))
            (input(call, "partition", "Partition", "all"))
            button { "Preview" }
        }
        @match &preview {
            Err(error) => (problem(error)),
            Ok(resets) => {
                p { "Target: " b { (describe_target(target(call)?.0)) } "." }
                (describe(call, resets))
                @if call.may_change(Action::Read, Resource::Group(&group)) && resets.iter().any(|it| it.to.is_ok()) {
                    form .buttons method="post" action=(call.link("/reset", &["group"], &[])) {
                        input type="hidden" name="offsets" value=(format_offsets(resets));
                        button .primary .danger { "Reset" }
                        a .button href=(group_link(group.as_str())) { "Cancel" }
                    }
                }
            }
        }
    };
    let command = command(call, &group);
    Page {
        section: "/groups",
        title: "Reset offsets",
        command,
        body,
    }
    .render(call)
}

fn command(call: &Call, group: &GroupKey) -> String {
    let Ok((_, flag)) = target(call) else {
        return format!("headwater group describe {}", quote(group.as_str()));
    };
    let given = ["topic", "partition"]
        .into_iter()
        .filter(|it| !call.get(it).is_empty());
    let selection = given.map(|name| {
        format!(
            " --{name} {}",
            quote(&call.get(name).trim().replace(',', ""))
        )
    });
    format!(
        "headwater group reset {} {flag}{}",
        quote(group.as_str()),
        selection.collect::<Vec<_>>().concat()
    )
}

/// A confirmation carries the previewed offsets, because the end and the group's offsets may move meanwhile.
fn format_offsets(resets: &[OffsetReset]) -> String {
    let entry = |it: &OffsetReset| {
        Some(format!(
            "{}:{}:{}",
            it.partition.key().topic,
            it.partition.key().index,
            it.to.as_ref().ok()?
        ))
    };
    resets
        .iter()
        .filter_map(entry)
        .collect::<Vec<_>>()
        .join(",")
}

fn parse_offsets(text: &str) -> Result<BTreeMap<PartitionKey, i64>, BrokerError> {
    let entry = |text: &str| {
        let mut parts = text.split(':');
        let key = PartitionKey {
            topic: parts.next()?.parse().ok()?,
            index: parts.next()?.parse().ok()?,
        };
        Some((key, parts.next()?.parse().ok()?))
    };
    let offsets: Option<_> = text.split(',').map(entry).collect();
    offsets.ok_or_else(|| {
        BrokerError::invalid("offsets", "the form is damaged; preview the reset again")
    })
}

fn describe(call: &Call, resets: &[OffsetReset]) -> Markup {
    let image = call.broker().image();
    let (mut repeated, mut skipped) = (0, 0);
    for it in resets {
        if let (Some(from), Ok(to)) = (it.from, &it.to) {
            repeated += image.count_outside_gaps(it.partition.key(), *to..from);
            skipped += image.count_outside_gaps(it.partition.key(), from..*to);
        }
    }
    let rows = html! { @for it in resets.iter().take(PAGE_ROWS) { tr {
        td { (qualified(it.partition.topic())) }
        td .number { (it.partition.key().index) }
        td .number { @if let Some(from) = it.from { (count(from.get())) } @else { span .note { "none" } } }
        @match &it.to {
            Ok(to) => td .number { b { (count(to.get())) } },
            Err(error) => td .prose { (exact(error.message())) },
        }
    } } };
    html! {
        p { "Offsets to read again: " b { (count(repeated)) } ". Offsets to skip: " b { (count(skipped)) } "." }
        (table("Preview", &["Topic", ">Partition", ">From", ">To"], rows))
    }
}

pub(crate) async fn apply(call: &Call) -> Reply {
    let group = key(call)?;
    call.broker()
        .authorize(&call.principal, Action::Read, Resource::Group(&group))?;
    let offsets = parse_offsets(call.get("offsets"))?;
    let target =
        |key| ResetTo::Position(Position::Offset(offsets.get(&key).copied().unwrap_or(-1)));
    let partitions = Some(offsets.keys().copied().collect());
    let resets = call
        .broker()
        .reset_each_offset(&call.principal, &group, partitions, &target, false)
        .await?;
    if resets.iter().all(|it| it.to.is_ok()) {
        return redirect(&link(
            "/group",
            &[("group", group.as_str()), ("done", "reset")],
        ));
    }
    let body = html! { h1 { "Some offsets were not reset" } (describe(call, &resets)) };
    let command = format!("headwater group describe {}", quote(group.as_str()));
    Page {
        section: "/groups",
        title: "Reset offsets",
        command,
        body,
    }
    .render(call)
}
