//! The part of a URL that selects records, and the form that edits it.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::metadata::Topic;
use headwater_record::partition_for_key;
use maud::{Markup, html};

use super::filter::Filter;
use crate::call::Call;
use crate::format::{parse_integer, parse_time, quote, time_argument};
use crate::layout::input;

pub(super) const FIELDS: [&str; 9] = [
    "topic",
    "partition",
    "from",
    "at",
    "text",
    "key",
    "header",
    "field",
    "tier",
];
/// The positions of all selected partitions must fit into a URL.
pub(super) const PARTITIONS_MAX: usize = 256;

pub(super) struct Query {
    pub(super) topic: Topic,
    /// In the order in which to read them.
    pub(super) partitions: Vec<u32>,
    /// `None` reads backwards from the end.
    pub(super) start: Option<Position>,
    /// The positions at which an earlier page has ended. It omits finished partitions.
    pub(super) cursor: Option<BTreeMap<u32, u64>>,
    pub(super) filter: Arc<Filter>,
}

pub(super) fn readable_topic(call: &Call) -> Result<Topic, BrokerError> {
    call.broker()
        .topic(
            &call.broker().image(),
            &call.principal,
            Action::Read,
            call.get("topic"),
        )
        .cloned()
}

impl Query {
    pub(super) fn parse(call: &Call) -> Result<Query, BrokerError> {
        let (topic, filter) = (readable_topic(call)?, Filter::parse(call)?);
        let count = topic.partitions.len() as u32;
        let (partition, start) = parse_start(call)?;
        let partitions = match partition {
            Some(index) => vec![headwater_broker_service::facade::key_of(&topic, index)?.index],
            None => {
                let likely = filter
                    .key
                    .as_ref()
                    .map(|key| partition_for_key(key.as_bytes(), count));
                likely
                    .into_iter()
                    .chain((0..count).filter(|it| Some(*it) != likely))
                    .take(PARTITIONS_MAX)
                    .collect()
            }
        };
        let cursor = Some(call.get("cursor"))
            .filter(|it| !it.is_empty())
            .map(parse_cursor)
            .transpose()?;
        Ok(Query {
            topic,
            partitions,
            start,
            cursor,
            filter: Arc::new(filter),
        })
    }

    /// Returns the command that reads the same records. `verb` is `consume` or `tail`.
    pub(super) fn command(&self, verb: &str) -> String {
        let partition = match self.partitions[..] {
            [only] if self.topic.partitions.len() > 1 => format!(" -p {only}"),
            _ => String::new(),
        };
        let from = match self.start {
            Some(Position::Offset(offset)) => format!(" --from {offset}"),
            Some(Position::Timestamp(ms)) => format!(" --from {}", time_argument(ms)),
            None if verb == "consume" && self.filter.is_empty() => " --from -100".to_owned(),
            _ => String::new(),
        };
        format!(
            "headwater {verb} {}{partition}{from}{}",
            quote(self.topic.name.as_str()),
            self.filter.pipeline()
        )
    }
}

/// Parses the partition and the position at which the list of records starts. The field `at` may
/// give both, because the list shows positions as `partition:offset` and a user may paste one.
fn parse_start(call: &Call) -> Result<(Option<i32>, Option<Position>), BrokerError> {
    let mut partition = call.number("partition")?;
    let text = call.get("at").trim();
    let invalid = |problem| BrokerError::invalid("at", format!("{text:?} {problem}"));
    let (index, offset) = match text.split_once(':').map(|(index, it)| (index.parse(), it)) {
        // If the second part has a leading zero, as in 12:05, this is a time of day and not
        // `partition:offset`.
        Some((Ok(index), it)) if it == "0" || !it.starts_with('0') => {
            (Some(index), parse_integer(it))
        }
        _ => (None, parse_integer(text)),
    };
    let start = match (call.get("from"), text, offset) {
        ("" | "end", "" | "end", _) => None,
        ("begin", "", _) | ("" | "begin", "begin", _) => Some(Position::Earliest),
        ("begin" | "end", ..) => {
            return Err(invalid(
                "conflicts with the menu; clear it, or choose Automatic",
            ));
        }
        ("" | "offset", _, Some(offset @ 0..)) => {
            if index.zip(partition).is_some_and(|(a, b)| a != b) {
                return Err(invalid(
                    "is in another partition; clear the field Partition",
                ));
            }
            partition = partition.or(index);
            Some(Position::Offset(offset))
        }
        ("offset", ..) | ("", _, Some(_)) => {
            return Err(invalid(
                "is not an offset; write 25164, or 3:25164 with its partition",
            ));
        }
        ("" | "time", ..) => Some(Position::Timestamp(parse_time(
            "at",
            text,
            call.broker().wall_ms(),
        )?)),
        _ => {
            return Err(BrokerError::invalid(
                "from",
                "choose end, begin, offset or time",
            ));
        }
    };
    Ok((partition, start))
}

fn parse_cursor(text: &str) -> Result<BTreeMap<u32, u64>, BrokerError> {
    let entry = |it: &str| {
        it.split_once('-')
            .and_then(|(partition, offset)| partition.parse().ok().zip(offset.parse().ok()))
    };
    text.split('.')
        .map(entry)
        .collect::<Option<_>>()
        .ok_or_else(|| BrokerError::invalid("cursor", "the link is damaged; search again"))
}

pub(super) fn format_cursor(positions: impl IntoIterator<Item = (u32, u64)>) -> String {
    positions
        .into_iter()
        .map(|(partition, offset)| format!("{partition}-{offset}"))
        .collect::<Vec<_>>()
        .join(".")
}

/// The fields of a filter, which the list and the live tail share.
pub(super) fn filter_fields(call: &Call, topic: &Topic) -> Markup {
    html! {
        input type="hidden" name="topic" value=(topic.name.as_str());
        label .wide { span { "Text in the value" } input name="text" value=(call.get("text")) autocomplete="off" spellcheck="false" data-search; }
        (input(call, "key", "Key", ""))
        (input(call, "header", "Header", "name=value"))
        (input(call, "field", "JSON field", "a.b >= 1"))
        (input(call, "partition", "Partition", "all"))
    }
}

/// Says so if a topic has too many partitions to read them all.
pub(super) fn partition_limit(call: &Call, topic: &Topic) -> Markup {
    html! { @if topic.partitions.len() > PARTITIONS_MAX && call.get("partition").is_empty() {
        p .notice .warning { "This covers only " (PARTITIONS_MAX) " partitions, including that of the key. Enter the number of any other." }
    } }
}
