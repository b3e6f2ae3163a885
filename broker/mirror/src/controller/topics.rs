//! Creates a local topic for each mirrored topic of the source, and keeps its partition count and
//! settings up to date.

use std::collections::BTreeSet;

use headwater_core::metadata::{
    CopyPhase, CreateTopic, Image, LinkState, MirrorChange, MirrorLink, Topic, TopicConfig,
    UpdateTopic,
};
use headwater_core::names::TopicName;
use headwater_core::security::Tenants;

use super::Context;
use crate::error::MirrorError;
use crate::limits::NAMES_PER_REQUEST_MAX;
use crate::links::{self, Linked};
use crate::selection::selects_topic;
use crate::settings;
use crate::source::{NAMESPACE_KEY, SourceError, SourceMetadata, SourceSetting, SourceTopic};
use crate::state::Notes;

/// A source topic that the mirror's patterns select, but that is not linked to a local topic yet.
pub(crate) struct Unlinked<'a> {
    pub(crate) name: &'a str,
    pub(super) source: &'a SourceTopic,
    pub(super) local_name: Result<TopicName, MirrorError>,
    pub(super) local: Option<&'a Topic>,
}

impl Unlinked<'_> {
    pub(super) fn link(&self, context: Context<'_>) -> MirrorLink {
        MirrorLink {
            mirror: context.mirror.name.clone(),
            source_name: self.name.to_owned(),
            source_id: self.source.id,
            state: LinkState::Mirroring,
            phase: CopyPhase::FirstCopy,
            complete_time_ms: context.host.now().wall_ms,
        }
    }
}

pub(crate) fn unlinked<'a>(
    Context { host, mirror, .. }: Context<'_>,
    image: &'a Image,
    metadata: &'a SourceMetadata,
) -> Vec<Unlinked<'a>> {
    let namespace = host.default_namespace();
    let tenants = Tenants::new(image.security(), namespace);
    let included = metadata
        .topics
        .iter()
        .filter(|(name, topic)| selects_topic(&mirror.config.topics, name, topic));
    let resolve = |(name, source): (&'a String, _)| {
        let local_name = image.resolve_kafka_name(name, namespace, |it| tenants.contains(it));
        let local = local_name.as_ref().ok().and_then(|it| image.topic(it));
        let local_name = local_name
            .map_err(|error| MirrorError::Mismatch(format!("{error}; exclude it from the mirror")));
        let link = local.and_then(|it| it.link.as_ref());
        link.is_none_or(|it| it.mirror != mirror.name)
            .then_some(Unlinked {
                name,
                source,
                local_name,
                local,
            })
    };
    included.filter_map(resolve).collect()
}

/// Creates local copies of new topics and partitions. Marks a topic as failed if it was recreated
/// at the source.
pub(super) async fn discover(context: Context<'_>) -> Result<Notes, MirrorError> {
    let image = context.host.image();
    let mut notes = Notes::default();
    let metadata = context.source.metadata().await?;
    let linked: Vec<_> = image.linked_topics(&context.mirror.name).collect();
    let linked_names: BTreeSet<_> = linked
        .iter()
        .map(|(_, it)| it.source_name.as_str())
        .collect();
    for (topic, link) in linked {
        if let (LinkState::Mirroring, Some(source)) =
            (&link.state, metadata.topics.get(&link.source_name))
            && let Err(error) = follow_partitions(context, (topic, link), source).await
        {
            notes.add_topic_error(&link.source_name, &error);
        }
    }
    let filter = &context.mirror.config.topics;
    for (name, topic) in &metadata.topics {
        let is_left_out = !topic.is_internal && !selects_topic(filter, name, topic);
        if is_left_out && filter.matches(name) && !linked_names.contains(name.as_str()) {
            notes.ignored.push(format!(
                "topic {name}: the source's own topics are copied only if --topics names them"
            ));
        }
    }
    let mut missing = unlinked(context, &image, &metadata);
    missing.retain(|it| it.local.is_none());
    for topics in missing.chunks(NAMES_PER_REQUEST_MAX) {
        let names: Vec<_> = topics.iter().map(|it| it.name.to_owned()).collect();
        for (topic, settings) in topics
            .iter()
            .zip(context.source.topic_settings(&names).await?)
        {
            if let Err(error) = create(context, topic, settings).await {
                notes.add_topic_error(topic.name, &error);
            }
        }
    }
    crate::recorded::store_uncopied_topics(context, &metadata).await?;
    Ok(notes)
}

async fn follow_partitions(
    context: Context<'_>,
    (topic, link): Linked<'_>,
    source: &SourceTopic,
) -> Result<(), MirrorError> {
    // Kafka never removes partitions from a topic. So if the source has no topic ids, a lower
    // partition count shows that the topic was recreated. If the topic has an unchanged id, a lower
    // count only means that the responding broker's metadata lags.
    let has_shrunk = source.id.is_none() && source.leaders.len() < topic.partitions.len();
    if source.replaces(link.source_id) || has_shrunk {
        let state = LinkState::Failed("the topic was recreated at the source".to_owned());
        links::set_state(context.host, context.mirror, &[topic.id], state).await?;
    } else if source.leaders.len() > topic.partitions.len() {
        update(
            context,
            topic,
            Some(source.leaders.len() as u32),
            topic.config.clone(),
        )
        .await?;
    }
    Ok(())
}

async fn create(
    context: Context<'_>,
    unlinked: &Unlinked<'_>,
    settings: Result<Vec<SourceSetting>, SourceError>,
) -> Result<(), MirrorError> {
    let Context { host, mirror, .. } = context;
    let reported = settings.as_deref().unwrap_or_default();
    let name = name_at_source(unlinked.name, reported, host.default_namespace());
    let topic = CreateTopic {
        id: host.new_topic_id(),
        name: name.map_or_else(|| unlinked.local_name.clone(), Ok)?,
        default_namespace: host.default_namespace().to_owned(),
        partition_count: unlinked.source.leaders.len() as u32,
        replication_factor: None,
        assignments: Vec::new(),
        config: copied_config(&TopicConfig::default(), settings)?,
        create_time_ms: host.now().wall_ms,
    };
    let link = unlinked.link(context);
    host.propose(mirror.command(MirrorChange::CreateTopic { topic, link }))
        .await
}

/// Returns the topic's name with its namespace, if the source reports one. Kafka's name
/// `shop.orders` alone could be `shop/orders` or `default/shop.orders`.
fn name_at_source(
    kafka_name: &str,
    settings: &[SourceSetting],
    default_namespace: &str,
) -> Option<TopicName> {
    let namespace = &settings.iter().find(|it| it.key == NAMESPACE_KEY)?.value;
    let name = match namespace.as_str() {
        "" => format!("{default_namespace}/{kafka_name}"),
        _ => format!(
            "{namespace}/{}",
            kafka_name.strip_prefix(namespace)?.strip_prefix('.')?
        ),
    };
    // The mirror finds a copy by its Kafka name. That would differ if the topic's namespace is the
    // default one only here.
    let name = TopicName::parse(&name, default_namespace).ok()?;
    (name.for_kafka(default_namespace) == kafka_name).then_some(name)
}

pub(crate) async fn copy_settings(
    context: Context<'_>,
    topics: &[Linked<'_>],
) -> Result<Notes, MirrorError> {
    let mut notes = Notes::default();
    let mut changed = Vec::new();
    for topics in topics.chunks(NAMES_PER_REQUEST_MAX) {
        let names: Vec<_> = topics
            .iter()
            .map(|(_, link)| link.source_name.clone())
            .collect();
        for ((topic, link), settings) in topics
            .iter()
            .zip(context.source.topic_settings(&names).await?)
        {
            let ignored = settings::ignored(settings.as_deref().unwrap_or_default()).join(", ");
            if !ignored.is_empty() {
                notes.ignored.push(format!(
                    "topic {}: {ignored} (local settings apply)",
                    link.source_name
                ));
            }
            let reported = settings.as_deref().unwrap_or_default();
            let namespace = context.host.default_namespace();
            if let Some(name) = name_at_source(&link.source_name, reported, namespace)
                && name != topic.name
            {
                notes.ignored.push(format!(
                    "topic {}: its name is {name} at the source, and {} here (delete the copy to have it made again)",
                    link.source_name, topic.name
                ));
            }
            match copied_config(&topic.config, settings) {
                Ok(config) if config == topic.config => {}
                Ok(config) => changed.push((topic, link, config)),
                Err(error) => notes.add_topic_error(&link.source_name, &error),
            }
        }
    }
    if changed.is_empty() {
        return Ok(notes);
    }
    // Check that each topic is still the same one. If it was recreated at the source, its new
    // settings could compact the copy of the old topic.
    let metadata = context.source.metadata().await?;
    for (topic, link, config) in changed {
        let result = match metadata.topic(&link.source_name, link.source_id) {
            Ok(_) => update(context, topic, None, config).await,
            Err(error) => Err(error.into()),
        };
        if let Err(error) = result {
            notes.add_topic_error(&link.source_name, &error);
        }
    }
    Ok(notes)
}

pub(crate) fn copied_config(
    config: &TopicConfig,
    settings: Result<Vec<SourceSetting>, SourceError>,
) -> Result<TopicConfig, MirrorError> {
    settings::copy(config, &settings?).map_err(|error| MirrorError::Mismatch(error.to_string()))
}

pub(super) async fn update(
    context: Context<'_>,
    topic: &Topic,
    partition_count: Option<u32>,
    config: TopicConfig,
) -> Result<(), MirrorError> {
    let mut expected_revision = topic.revision;
    // The source has turned compaction off. The copy may have compacted records that the source
    // still has, so mark it to be compared with the source in full before a planned promotion.
    let ends_compaction = topic.config.has_compacting_policy() && !config.has_compacting_policy();
    // A verification may be due under the old settings only. Store that before they change.
    let now_ms = context.host.now().wall_ms;
    let link = topic.unpromoted_link();
    if ends_compaction || link.is_some_and(|it| links::needs_verification((topic, it), now_ms)) {
        links::mark_in_doubt(context.host, context.mirror, topic.id).await?;
        let image = context.host.image();
        let marked = image
            .topic_by_id(topic.id)
            .filter(|it| it.config == topic.config && it.unpromoted_link().is_some());
        expected_revision = marked.map_or(expected_revision, |it| it.revision);
    }
    let change = MirrorChange::UpdateTopic(UpdateTopic {
        id: topic.id,
        expected_revision,
        partition_count,
        replication_factor: None,
        assignments: Vec::new(),
        config,
    });
    context.host.propose(context.mirror.command(change)).await
}
