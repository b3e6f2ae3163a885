//! The findings of a forced promotion that comes before a reversal has finished.

use headwater_core::metadata::{Image, LinkState, Topic};

use super::prefix;
use crate::controller::Context;
use crate::ends::leaders;
use crate::host::Host;
use crate::links::{self, Linked};
use crate::selection::selects_name;

/// Returns a blocker for each topic that lacks records which the mirror can copy without its source.
/// Accepting a loss means giving up the records that only the source has.
pub(crate) async fn blockers(host: &dyn Host, image: &Image, topics: &[Linked<'_>]) -> Vec<String> {
    let topics = topics.iter();
    let topics = topics.filter(|(_, link)| !matches!(link.state, LinkState::Failed(_)));
    let pairs = topics.filter_map(|(topic, _)| Some((*topic, image.predecessor(topic)?)));
    let pairs = Vec::from_iter(pairs);
    if pairs.is_empty() {
        return Vec::new();
    }
    let ids = pairs
        .iter()
        .flat_map(|(topic, replaced)| [topic.id, replaced.id]);
    let leaders = leaders(host.reports("", &Vec::from_iter(ids)).await);
    let mut blockers = Vec::new();
    for (topic, replaced) in pairs {
        let mut partitions = topic.keyed_partitions();
        if partitions.any(|(key, _)| prefix::is_pending(image, &leaders, key)) {
            blockers.push(format!(
                "topic {} still lacks records of {}, which the mirror copies without its source; resume it if it is paused, and wait, or make {1} writable to go on without them",
                topic.name, replaced.name
            ));
        }
    }
    blockers
}

/// Returns a warning for each local topic that the reversal has not finished with.
pub(crate) fn warnings(
    Context { host, mirror, .. }: Context<'_>,
    image: &Image,
    patterns: &[String],
) -> Vec<String> {
    let is_selected = |topic: &&Topic| {
        let name = topic.name.for_kafka(host.default_namespace());
        selects_name(&mirror.config.topics, &name) && links::is_selected(patterns, &name)
    };
    let read_only = image.topics().filter(|it| it.is_read_only);
    let warning = |topic: &Topic| {
        let name = &topic.name;
        let link = topic.unpromoted_link();
        match (link, image.predecessor(topic)) {
            (Some(link), Some(replaced)) if link.mirror == mirror.name => {
                (!topic.has_caught_up()).then(|| {
                    format!(
                        "topic {name} has not caught up since its reversal; {} keeps its earlier records until you delete it",
                        replaced.name
                    )
                })
            }
            (Some(_), _) => None,
            (None, Some(replaced)) => Some(format!(
                "topic {name} is not promoted, because its reversal has not begun to fill it; its records are in {}",
                replaced.name
            )),
            (None, None) => Some(format!(
                "topic {name} is not promoted, because the mirror has not taken it over; `headwater topic edit {name} --read-only=false` allows writes"
            )),
        }
    };
    read_only.filter(is_selected).filter_map(warning).collect()
}
