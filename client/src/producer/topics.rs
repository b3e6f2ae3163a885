//! Metadata lookups of the producer: partition counts and leaders.

use std::collections::HashMap;
use std::sync::Arc;

use super::accumulator::{Accumulator, TopicInfo};
use crate::admin::Admin;
use crate::backoff::Backoff;
use crate::brokers::{Brokers, leaders};
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits;
use crate::rack::keyless_partitions;
use crate::types::{Broker, TopicMetadata};

impl TopicInfo {
    fn from_metadata(
        brokers: &[Broker],
        topic: &TopicMetadata,
        rack: Option<&str>,
    ) -> Result<TopicInfo, Error> {
        if topic.partitions.is_empty() {
            let name = &topic.name;
            return Err(Error::protocol(format!("{name} has no partitions")));
        }
        Ok(TopicInfo {
            full_name: topic.name.as_str().into(),
            batch_bytes_max: usize::try_from(topic.message_bytes_max).unwrap_or(0),
            leaders: leaders(brokers, topic),
            keyless_partitions: keyless_partitions(brokers, topic, rack),
        })
    }
}

fn preferred_rack<'a>(brokers: &'a Brokers, accumulator: &Accumulator) -> Option<&'a str> {
    let rack = brokers.config().rack.as_deref();
    rack.filter(|_| accumulator.config().rack_aware)
}

/// Looks up a topic, retrying transient failures until the delivery timeout.
pub(super) async fn look_up_topic(
    brokers: &Brokers,
    mut backoff: Backoff,
    accumulator: &Accumulator,
    topic: &Arc<str>,
) -> Result<(), Error> {
    let started = BootTime::now();
    loop {
        match look_up_topic_once(brokers, accumulator, topic).await {
            Err(error) if error.is_transient() => {
                let delay = backoff.next_delay();
                let waited = BootTime::now().since(started);
                if waited + delay > accumulator.config().delivery_timeout {
                    return Err(error);
                }
                tokio::time::sleep(delay).await;
            }
            result => return result,
        }
    }
}

async fn look_up_topic_once(
    brokers: &Brokers,
    accumulator: &Accumulator,
    topic: &Arc<str>,
) -> Result<(), Error> {
    let metadata = Admin::new(brokers.clone()).metadata(&[topic]).await?;
    let Some(entry) = metadata.topics.first() else {
        return Err(Error::NoSuchTopic {
            topic: topic.to_string(),
        });
    };
    let rack = preferred_rack(brokers, accumulator);
    let info = TopicInfo::from_metadata(&metadata.brokers, entry, rack)?;
    accumulator.update_topic(topic, info);
    Ok(())
}

/// Refreshes all known topics, to detect new partitions and leaders. Topics that fail keep their
/// cached metadata.
pub(super) async fn refresh_metadata(brokers: Brokers, accumulator: Arc<Accumulator>) {
    let admin = Admin::new(brokers.clone());
    let rack = preferred_rack(&brokers, &accumulator);
    for topics in accumulator.topics().chunks(limits::TOPICS_MAX) {
        let full_names: Vec<&str> = topics.iter().map(|(_, full_name)| &**full_name).collect();
        let metadata = match admin.metadata(&full_names).await {
            Ok(metadata) => metadata,
            Err(error) => {
                tracing::debug!(%error, "cannot refresh topic metadata");
                return;
            }
        };
        let found: HashMap<_, _> = metadata.topics.iter().map(|it| (&*it.name, it)).collect();
        for (topic, full_name) in topics {
            let found = found.get(&**full_name);
            if let Some(Ok(found)) =
                found.map(|it| TopicInfo::from_metadata(&metadata.brokers, it, rack))
            {
                accumulator.update_topic(topic, found);
            }
        }
    }
}
