//! `headwater topic list`.

use std::cmp::Reverse;

use futures::{StreamExt as _, stream};
use headwater_client::Admin;
use headwater_client::types::{Partition, Topic};
use serde::Serialize;

use super::views::TopicList;
use crate::commands::listing::{CONCURRENT_REQUESTS_MAX, ListArgs, matches_pattern};
use crate::coverage::format_or_unknown;
use crate::failure::{Failure, Outcome};
use crate::output::{Printable, columns};
use crate::session::Session;
use crate::units::{format_bytes, format_count, pluralize};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Only names that contain this text, or that match it as a whole if it has a *
    pattern: Option<String>,
    /// Show each topic's offsets and bytes without replicas, the largest first
    #[arg(long, alias = "size")]
    sizes: bool,
    #[command(flatten)]
    list: ListArgs,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let (admin, target, coverage) = session.connect_for_report("list topics").await?;
    let namespace = args.list.namespace(session, target);
    let topics = admin.list_extended_topics(namespace.as_deref()).await;
    let mut topics = topics.map_err(|error| Failure::from_client("list topics", &error))?;
    if topics.is_empty() {
        let scope = namespace.map_or(String::new(), |name| format!(" in namespace {name}"));
        session.ui.note(format!(
            "there are no topics{scope} yet; `headwater topic create NAME` creates one"
        ));
    } else if let Some(pattern) = &args.pattern {
        let all = pluralize(topics.len(), "topic");
        topics.retain(|it| matches(pattern, &it.topic.name));
        if topics.is_empty() {
            session.ui.note(format!(
                "no match in {all}; case matters, and * is the only wildcard"
            ));
        }
    }
    let coverage = coverage.for_metadata();
    let format = args.list.output.output;
    if !args.sizes {
        return coverage.print(session, format, &TopicList::from(topics));
    }
    let sizes = stream::iter(topics).map(|it| TopicSize::fetch(&admin, it.topic));
    let mut topics: Vec<_> = sizes.buffered(CONCURRENT_REQUESTS_MAX).collect().await;
    // Sort by the larger of the two sizes. The disk and the tier overlap, so their sum would count
    // segments twice.
    topics.sort_by_key(|it| Reverse(it.size_bytes.max(it.tiered_bytes)));
    if topics
        .iter()
        .any(|it| it.size_bytes.and(it.tiered_bytes).is_none())
    {
        session
            .ui
            .warn("some sizes are unknown; see `headwater cluster health`");
    }
    coverage.print(session, format, &SizeList { topics })
}

/// Whether a topic matches `pattern`. The topic's namespace is compared only if the pattern
/// includes one.
fn matches(pattern: &str, full_name: &str) -> bool {
    let name = match full_name.split_once('/') {
        Some((_, name)) if !pattern.contains('/') => name,
        _ => full_name,
    };
    if pattern.contains('*') {
        matches_pattern(pattern, name)
    } else {
        name.contains(pattern)
    }
}

#[derive(Serialize)]
struct SizeList {
    topics: Vec<TopicSize>,
}

/// The totals of a topic's partitions. Each is `None` unless every partition has reported its
/// value.
#[derive(Serialize)]
struct TopicSize {
    name: String,
    partitions: i32,
    offsets: Option<i64>,
    size_bytes: Option<i64>,
    tiered_bytes: Option<i64>,
}

impl TopicSize {
    async fn fetch(admin: &Admin, topic: Topic) -> TopicSize {
        let names = [topic.name.as_str()];
        let (partitions, gaps, tier) = tokio::join!(
            admin.list_partitions(&topic.name),
            admin.topic_gaps(&topic.name),
            admin.tier_status(&names)
        );
        let sum = |value: &dyn Fn(&Partition) -> i64| {
            let partitions = partitions.as_ref().ok()?.iter();
            partitions
                .map(|it| (!it.unreported).then(|| value(it)))
                .sum()
        };
        let tiered_bytes = tier.ok().and_then(|status| {
            let partitions = status.partitions.iter();
            partitions
                .map(|it| (!it.unreported && !it.tiered_size_unknown).then_some(it.tiered_bytes))
                .sum()
        });
        TopicSize {
            name: topic.name,
            partitions: topic.partitions,
            offsets: gaps.ok().and_then(|gaps| {
                sum(&|it| {
                    gaps.count_outside(it.partition, it.log_start_offset..it.high_watermark) as i64
                })
            }),
            size_bytes: sum(&|it| it.size_bytes),
            tiered_bytes,
        }
    }
}

impl Printable for SizeList {
    fn table(&self) -> String {
        let rows = self.topics.iter().map(|it| {
            vec![
                it.name.clone(),
                it.partitions.to_string(),
                format_or_unknown(it.offsets, format_count),
                format_or_unknown(it.size_bytes, format_bytes),
                format_or_unknown(it.tiered_bytes, format_bytes),
            ]
        });
        columns(
            &["name", "partitions", "offsets", "on disk", "in tier"],
            &[1, 2, 3, 4],
            rows,
        )
    }

    fn names(&self) -> Vec<String> {
        self.topics.iter().map(|it| it.name.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_is_a_part_of_the_name_or_a_glob() {
        for pattern in [
            "der",
            "ord*",
            "*-dlt",
            "o*s*t",
            "*",
            "shop/*",
            "shop/orders-dlt",
        ] {
            assert!(matches(pattern, "shop/orders-dlt"), "{pattern}");
        }
        for pattern in ["shop", "der*", "*orders", "orders-dlt*t", "bank/*"] {
            assert!(!matches(pattern, "shop/orders-dlt"), "{pattern}");
        }
    }
}
