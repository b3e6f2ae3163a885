//! The list of topics. It collects sizes and lag only for the rows that are shown. If the list is
//! sorted by size or lag, it needs that value for every topic.

use std::collections::BTreeMap;
use std::ops::Range;
use std::slice::from_ref;

use headwater_broker_service::peer::replica_service::{LagSelection, TopicLag};
use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::LIST_REPORT_TIMEOUT;
use headwater_core::metadata::{Partition, Topic, count_outside};
use headwater_proto::v1::PartitionTierStatus;
use headwater_record::Offset;
use headwater_settings::LagTotal;
use maud::{Markup, html};

use crate::call::{Call, Reply, group_link, link, topic_link};
use crate::format::{count, quote, rate, size};
use crate::lag::Lag;
use crate::layout::{Page, badge, empty, list_heading, qualified};
use crate::sort::{Column, Sort};

const COLUMNS: [Column; 10] = [
    ("Topic", "name"),
    ("State", "state"),
    (">Partitions", "partitions"),
    (">Replicas", "replicas"),
    (">Records/s", "rate"),
    (">Offsets", "offsets"),
    (">On disk", "disk"),
    (">In the tier", "tier"),
    (">Groups", "groups"),
    (">Highest lag", "lag"),
];

/// The sums over the partitions whose leaders have responded.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) offsets: u64,
    pub(super) local_bytes: i64,
    pub(super) tiered_bytes: i64,
    is_partial: bool,
}

impl Totals {
    pub(super) fn add(&mut self, topic: &Topic, status: &PartitionTierStatus) {
        let offsets = status.log_start_offset..status.high_watermark;
        self.offsets += count_outside_gaps(topic, status.partition, offsets);
        self.local_bytes += status.local_bytes;
        self.tiered_bytes += status.tiered_bytes;
        self.is_partial |= status.unreported || status.tiered_size_unknown;
    }

    /// Marks a figure as a lower bound if a partition is missing from it.
    pub(super) fn bounded(&self, figure: String) -> String {
        if self.is_partial {
            format!("≥ {figure}")
        } else {
            figure
        }
    }
}

/// Counts a partition's `offsets`, leaving out gaps (the ranges of offsets that the partition
/// skipped after a loss of records).
pub(super) fn count_outside_gaps(topic: &Topic, partition: i32, offsets: Range<i64>) -> u64 {
    let [start, end] =
        [offsets.start, offsets.end].map(|it| Offset::from_i64(it).unwrap_or_default());
    let partition = topic.partitions.get(partition as usize);
    count_outside(start..end, partition.into_iter().flat_map(Partition::gaps))
}

/// Returns the status of every partition of the topics, in order.
pub(crate) async fn partition_status(
    call: &Call,
    topics: &[String],
) -> Result<Vec<PartitionTierStatus>, BrokerError> {
    if topics.is_empty() {
        return Ok(Vec::new());
    }
    Ok(call
        .reports()
        .tier_status(&call.principal, topics, LIST_REPORT_TIMEOUT)
        .await?
        .partitions)
}

/// Returns two counts: the partitions that are not writable, and those that are out of sync.
fn problems(topic: &Topic) -> (usize, usize) {
    let min = topic.min_in_sync() as usize;
    let unwritable = topic
        .partitions
        .iter()
        .filter(|it| it.leader.is_none() || it.isr.len() < min)
        .count();
    let behind = topic
        .partitions
        .iter()
        .filter(|it| it.isr.len() < it.replicas.len())
        .count();
    (unwritable, behind)
}

fn state(topic: &Topic) -> Markup {
    match problems(topic) {
        (0, 0) => badge("good", "in sync"),
        (0, behind) => badge("warning", &format!("{behind} out of sync")),
        (unwritable, _) => badge("critical", &format!("{unwritable} not writable")),
    }
}

struct Row<'a> {
    topic: &'a Topic,
    rate: Option<f64>,
    totals: Option<Totals>,
    lags: Vec<TopicLag>,
    has_all_groups: bool,
}

impl Row<'_> {
    /// Returns `None` if the topic has no group.
    fn highest_lag(&self) -> Option<LagTotal> {
        let lags = self
            .lags
            .iter()
            .map(|it| Lag::sampled(from_ref(it)).records);
        let missing = (!self.has_all_groups).then(|| LagTotal::from(None));
        lags.chain(missing).reduce(|a, b| LagTotal::max([a, b]))
    }

    fn value(&self, column: &str) -> Option<f64> {
        Some(match column {
            "state" => match problems(self.topic) {
                (0, behind) => behind as f64 / self.topic.partitions.len() as f64,
                (unwritable, _) => 1.0 + unwritable as f64,
            },
            "partitions" => self.topic.partitions.len() as f64,
            "replicas" => self.topic.final_replica_count() as f64,
            "rate" => self.rate?,
            "offsets" => self.totals.as_ref()?.offsets as f64,
            "disk" => self.totals.as_ref()?.local_bytes as f64,
            "tier" => self.totals.as_ref()?.tiered_bytes as f64,
            "groups" => self.lags.len() as f64,
            _ => self.highest_lag()?.value()? as f64,
        })
    }

    fn markup(&self, call: &Call) -> Markup {
        let topic = self.topic;
        let name = self.topic.name.as_str();
        let may_read = call.may(Action::Read, Resource::Topic(&topic.name));
        let worst = self
            .lags
            .iter()
            .max_by_key(|it| (it.records, it.unknown_records));
        html! { tr {
            th scope="row" { a href=(if may_read { link("/records", &[("topic", name)]) } else { topic_link(name) }) { (qualified(name)) } }
            td { a href=(topic_link(name)) { (state(topic)) } }
            td .number { (count(topic.partitions.len())) }
            td .number { (topic.final_replica_count()) }
            td .number { (self.rate.map_or("unknown".to_owned(), rate)) }
            @if let Some(it) = &self.totals {
                @for figure in [count(it.offsets), size(it.local_bytes), size(it.tiered_bytes)] { td .number { (it.bounded(figure)) } }
            } @else { td colspan="3" {} }
            td .number { @if !self.has_all_groups { "≥ " } (count(self.lags.len())) }
            td .number { @if let Some(lag) = self.highest_lag() { a href=[worst.map(|it| group_link(&it.group))] { (lag.format(count)) } } }
        } }
    }
}

async fn measure<'a>(call: &Call, topics: Vec<&'a Topic>) -> Vec<Row<'a>> {
    let names: Vec<String> = topics.iter().map(|it| it.name.to_string()).collect();
    let selection = LagSelection {
        topics: names.iter().cloned().collect(),
        ..LagSelection::default()
    };
    let (status, sampled, rates) = tokio::join!(
        partition_status(call, &names),
        call.broker().sampled_lags(&call.principal, selection),
        call.broker().topic_rates()
    );
    let mut totals = BTreeMap::<String, Totals>::new();
    let by_name: BTreeMap<_, _> = topics.iter().map(|it| (it.name.as_str(), *it)).collect();
    // The report fails if a topic was deleted just now.
    for partition in status.unwrap_or_default() {
        if let Some(topic) = by_name.get(partition.topic.as_str()) {
            let total = totals.entry(partition.topic.clone()).or_default();
            total.add(topic, &partition);
        }
    }
    let mut lags = BTreeMap::<String, Vec<_>>::new();
    for lag in sampled.lags {
        lags.entry(lag.topic.clone()).or_default().push(lag);
    }
    let row = |topic: &'a Topic| Row {
        topic,
        rate: rates.of(topic),
        totals: totals.remove(topic.name.as_str()),
        lags: lags.remove(topic.name.as_str()).unwrap_or_default(),
        has_all_groups: sampled.is_complete,
    };
    topics.into_iter().map(row).collect()
}

pub(crate) async fn show(call: &Call) -> Reply {
    let image = call.broker().image();
    let filter = call.get("filter").trim();
    let is_listed = |it: &&Topic| {
        it.name.as_str().contains(filter) && call.may(Action::Describe, Resource::Topic(&it.name))
    };
    let mut topics: Vec<&Topic> = image.topics().filter(is_listed).collect();
    let sort = Sort::parse(call, &COLUMNS)?;
    let total = count(topics.len());
    let (pager, rows) = if sort.is_default() {
        let pager = sort.page(&mut topics, |it| it.name.as_str())?;
        (pager, measure(call, topics).await)
    } else {
        let mut rows = measure(call, topics).await;
        sort.apply(&mut rows, |it| it.value(sort.column));
        (sort.page(&mut rows, |it| it.topic.name.as_str())?, rows)
    };
    // The link is shown to everyone. Permission to create a topic depends on its name, so only the
    // form can check it.
    let create = html! { @if !call.console.settings.is_read_only { a .button href="/create" { "Create a topic…" } } };
    let body = html! {
        (list_heading(call, "Topics", &total, create))
        @if rows.is_empty() { (empty("There is no such topic, or you may not see it.")) } @else {
            (sort.table("Topics", html! { @for row in &rows { (row.markup(call)) } }))
            p .muted { "Rates cover the last minute. Sizes count one replica." }
        }
        (pager)
    };
    Page {
        section: "/topics",
        title: "Topics",
        command: filtered("headwater topic list -A", filter),
        body,
    }
    .render(call)
}

pub(super) fn filtered(command: &str, filter: &str) -> String {
    match filter {
        "" => command.to_owned(),
        _ => format!("{command} | grep -F -- {}", quote(filter)),
    }
}
