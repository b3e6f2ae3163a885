//! Looks up the objects that a Topic refers to. Makes no decisions.

use headwater_crds::Topic;
use kube::ResourceExt as _;

use crate::context::{ClusterLookup, Context};
use crate::directory::Endpoints;

/// The observed state of the objects that a Topic refers to.
pub(super) struct ObservedState {
    pub(super) cluster: ClusterLookup,
    pub(super) brokers: Endpoints,
    pub(super) has_lost_quorum: bool,
    /// Another Topic, as `namespace/name`, that declares the same topic and takes precedence.
    pub(super) conflicting_topic: Option<String>,
}

impl ObservedState {
    /// Returns whether the state is still unknown because the operator has just started.
    pub(super) fn is_cache_warming_up(&self) -> bool {
        match self.cluster {
            ClusterLookup::CacheNotSynced => true,
            ClusterLookup::Present(_) => self.brokers == Endpoints::Unknown,
            ClusterLookup::NamespaceNotManaged | ClusterLookup::Absent => false,
        }
    }

    /// Returns whether this resource owns the topic and its cluster still exists.
    pub(super) fn may_delete(&self) -> bool {
        match &self.cluster {
            ClusterLookup::Present(cluster) => {
                self.conflicting_topic.is_none() && cluster.metadata.deletion_timestamp.is_none()
            }
            ClusterLookup::NamespaceNotManaged
            | ClusterLookup::CacheNotSynced
            | ClusterLookup::Absent => false,
        }
    }
}

/// Reads the observed state from the caches.
pub(super) fn dereference(context: &Context, topic: &Topic) -> ObservedState {
    let (namespace, name) = topic.cluster();
    let all = context.all_topics();
    let key = (namespace.to_owned(), name.to_owned());
    ObservedState {
        cluster: context.cluster(namespace, name),
        brokers: context.directory.get(&key),
        has_lost_quorum: context.directory.has_lost_quorum(&key),
        conflicting_topic: conflicting_topic(topic, all.iter().map(|other| &**other)),
    }
}

/// Returns another Topic that declares the same topic and takes precedence. The one bound to the
/// topic wins, then the oldest, then the one with the smaller UID.
pub(super) fn conflicting_topic<'a>(
    topic: &Topic,
    all: impl Iterator<Item = &'a Topic>,
) -> Option<String> {
    let rank = |topic: &Topic| {
        let created = topic.creation_timestamp().map(|time| time.0);
        (!topic.is_bound(), created, topic.uid())
    };
    let own_rank = rank(topic);
    let mut others = all
        .filter(|other| other.names() == topic.names() && other.cluster() == topic.cluster())
        .filter(|other| other.uid() != topic.uid() && other.metadata.deletion_timestamp.is_none());
    let conflicting = others.find(|other| rank(other) < own_rank)?;
    let namespace = conflicting.namespace().unwrap_or_default();
    Some(format!("{namespace}/{}", conflicting.name_any()))
}
