//! Looks up the objects that a Topic refers to. Makes no decisions.

use headwater_crds::Topic;
use kube::ResourceExt as _;

use crate::context::{Context, Declared};
use crate::directory::Whereabouts;

/// The observed state of the objects that a Topic refers to.
pub(super) struct Found {
    pub(super) cluster: Declared,
    pub(super) brokers: Whereabouts,
    /// Another Topic, as `namespace/name`, that declares the same topic and takes precedence.
    pub(super) rival: Option<String>,
}

impl Found {
    /// Returns whether the state is still unknown because the operator has just started.
    pub(super) fn is_early(&self) -> bool {
        match self.cluster {
            Declared::NotListed => true,
            Declared::Is(_) => self.brokers == Whereabouts::NotLooked,
            Declared::NotOperated | Declared::Absent => false,
        }
    }

    /// Returns whether this resource owns the topic and its cluster still exists.
    pub(super) fn may_delete(&self) -> bool {
        match &self.cluster {
            Declared::Is(cluster) => {
                self.rival.is_none() && cluster.metadata.deletion_timestamp.is_none()
            }
            Declared::NotOperated | Declared::NotListed | Declared::Absent => false,
        }
    }
}

/// Reads the observed state from the caches.
pub(super) fn dereference(context: &Context, topic: &Topic) -> Found {
    let (namespace, name) = topic.cluster();
    let all = context.all_topics();
    Found {
        cluster: context.cluster(namespace, name),
        brokers: context
            .directory
            .get(&(namespace.to_owned(), name.to_owned())),
        rival: rival(topic, all.iter().map(|other| &**other)),
    }
}

/// Returns another Topic that declares the same topic and takes precedence. The one bound to the
/// topic wins, then the oldest, then the one with the smaller UID.
pub(super) fn rival<'a>(topic: &Topic, all: impl Iterator<Item = &'a Topic>) -> Option<String> {
    let rank = |topic: &Topic| {
        let created = topic.creation_timestamp().map(|time| time.0);
        (!topic.is_bound(), created, topic.uid())
    };
    let own = rank(topic);
    let mut others = all
        .filter(|other| other.names() == topic.names() && other.cluster() == topic.cluster())
        .filter(|other| other.uid() != topic.uid() && other.metadata.deletion_timestamp.is_none());
    let rival = others.find(|other| rank(other) < own)?;
    let namespace = rival.namespace().unwrap_or_default();
    Some(format!("{namespace}/{}", rival.name_any()))
}
