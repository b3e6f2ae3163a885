//! Principals and authorisation. The shipped programs allow everything.

use std::fmt;

use headwater_core::group::GroupKey;
use headwater_core::names::{ProducerName, TopicName};

/// The identity behind a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    name: &'static str,
    /// Whether the client connects to each broker directly. If so, a request for another broker's
    /// partition or group is rejected with that broker's address instead of being forwarded.
    is_direct: bool,
}

impl Principal {
    /// An unauthenticated client.
    pub fn anonymous() -> Principal {
        Principal::new("anonymous")
    }

    /// The Kubernetes operator, authenticated by the cluster secret.
    pub fn operator() -> Principal {
        Principal::new("system:operator")
    }

    /// Another broker of the cluster, authenticated by the cluster secret. Its requests are not
    /// forwarded again.
    pub fn broker() -> Principal {
        Principal::new("system:broker").with_direct(true)
    }

    fn new(name: &'static str) -> Principal {
        Principal {
            name,
            is_direct: false,
        }
    }

    /// Returns this principal, marked as connecting to each broker directly (`true`) or as proxied
    /// through this one (`false`).
    pub fn with_direct(self, is_direct: bool) -> Principal {
        Principal { is_direct, ..self }
    }

    /// Whether the client connects to other brokers itself.
    pub fn is_direct(&self) -> bool {
        self.is_direct
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// The kind of operation to authorise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Append records to a topic, or write as a producer.
    Produce,
    /// Read records of a topic, or read as a group.
    Consume,
    /// Read settings, offsets and health.
    Describe,
    /// Create, change or delete a topic, or delete its records.
    Administer,
}

impl Action {
    /// Returns the verb used in error messages.
    pub fn verb(self) -> &'static str {
        match self {
            Action::Produce => "produce to",
            Action::Consume => "consume from",
            Action::Describe => "describe",
            Action::Administer => "administer",
        }
    }
}

/// The target of an [`Action`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    /// The cluster as a whole: brokers, their health and producer ids.
    Cluster,
    Topic(&'a TopicName),
    /// A named producer.
    Producer(&'a ProducerName),
    Group(&'a GroupKey),
}

/// A [`Resource`] without its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceKind {
    Cluster,
    Topic,
    Producer,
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
    /// Whether `principal` may perform `action` on `resource`.
    fn allows(&self, principal: &Principal, action: Action, resource: Resource<'_>) -> bool;
}

/// Allows every action for every principal.
pub struct AllowAll;

impl Authorizer for AllowAll {
    fn allows(&self, _: &Principal, _: Action, _: Resource<'_>) -> bool {
        true
    }
}
