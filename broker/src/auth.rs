//! Who asks, and whether they may. The shipped programs allow everything.

use std::fmt;

use headwater_core::group::GroupKey;
use headwater_core::names::{ProducerName, TopicName};

/// Who asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    name: &'static str,
    /// Goes to other brokers itself: it is told where they are, and nothing is handed on for it.
    is_direct: bool,
}

impl Principal {
    /// Somebody who has not said who they are.
    pub fn anonymous() -> Principal {
        Principal::new("anonymous")
    }

    /// The operator, by the cluster's secret.
    pub fn operator() -> Principal {
        Principal::new("system:operator")
    }

    /// Another broker of the cluster, by the same secret. What it has handed on is not handed on again.
    pub fn broker() -> Principal {
        Principal::new("system:broker").directly(true)
    }

    fn new(name: &'static str) -> Principal {
        Principal {
            name,
            is_direct: false,
        }
    }

    /// The same, who goes to other brokers itself or does not.
    pub fn directly(self, is_direct: bool) -> Principal {
        Principal { is_direct, ..self }
    }

    /// Whether it goes to other brokers itself.
    pub fn is_direct(&self) -> bool {
        self.is_direct
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// What is asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Append records to a topic, or write as a producer.
    Produce,
    /// Read records of a topic, or read as a group.
    Consume,
    /// See settings, offsets and health.
    Describe,
    /// Create, change or delete a topic, or delete its records.
    Administer,
}

impl Action {
    /// A verb, for messages.
    pub fn verb(self) -> &'static str {
        match self {
            Action::Produce => "produce to",
            Action::Consume => "consume from",
            Action::Describe => "describe",
            Action::Administer => "administer",
        }
    }
}

/// What it is done to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    /// The cluster as a whole: its brokers, their health, ids of producers.
    Cluster,
    /// A topic.
    Topic(&'a TopicName),
    /// A producer that is known by name.
    Producer(&'a ProducerName),
    /// A consumer group.
    Group(&'a GroupKey),
}

/// A [`Resource`] without its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceKind {
    /// The cluster.
    Cluster,
    /// A topic.
    Topic,
    /// A named producer.
    Producer,
    /// A consumer group.
    Group,
}

impl From<Resource<'_>> for ResourceKind {
    fn from(resource: Resource<'_>) -> ResourceKind {
        match resource {
            Resource::Cluster => ResourceKind::Cluster,
            Resource::Topic(_) => ResourceKind::Topic,
            Resource::Producer(_) => ResourceKind::Producer,
            Resource::Group(_) => ResourceKind::Group,
        }
    }
}

impl fmt::Display for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Resource::Cluster => f.write_str("the cluster"),
            Resource::Topic(name) => write!(f, "topic {name}"),
            Resource::Producer(name) => write!(f, "producer {name}"),
            Resource::Group(name) => write!(f, "group {name}"),
        }
    }
}

/// Decides what a principal may do.
pub trait Authorizer: Send + Sync + 'static {
    /// Whether `principal` may do `action` on `resource`.
    fn allows(&self, principal: &Principal, action: Action, resource: Resource<'_>) -> bool;
}

/// Everybody may do everything.
pub struct AllowAll;

impl Authorizer for AllowAll {
    fn allows(&self, _: &Principal, _: Action, _: Resource<'_>) -> bool {
        true
    }
}
