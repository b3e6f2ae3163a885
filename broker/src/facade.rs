//! What a broker does, in its own words: the one place that all listeners call.
//!
//! A call names its principal and asks the authoriser, or takes a [`Route`] that such a call gave out. It takes its share of
//! the memory before it holds bytes. Offsets, order and durability are decided behind it, in `headwater-core`.

mod admin;
mod cluster;
mod fetch;
mod forwarded;
mod group;
mod health;
mod metrics;
mod operate;
mod positions;
mod produce;
mod reassign;
mod replicas;
mod room;
mod route;
mod tier;
mod validate;
mod verify;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

pub use admin::{TopicChange, TopicPlan};
pub use fetch::FetchRequest;
pub use group::{
    Beginning, ClassicJoin, GroupView, Lag, PartitionView, ReadElsewhere, Reset, ResetTo,
};
use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{Image, Topic};
use headwater_core::names::TopicName;
use headwater_log::Now;
pub use produce::{ProduceRequest, Produced, RecordsRequest};
pub use tier::PartitionTier;
use tokio::sync::{Mutex, watch};
pub use verify::{Verified, VerifyEvent};

use crate::auth::{Action, Authorizer, Principal, Resource};
use crate::clock::Clock;
use crate::config::{Limits, Settings};
use crate::contact::Contact;
use crate::error::BrokerError;
use crate::findings::{Findings, MissingTopics};
use crate::group::Groups;
use crate::memory::Memory;
use crate::metadata::MetadataHandle;
use crate::metrics::Metrics;
pub use crate::partition::fetch::{FetchEntry, FetchedPartition, Payload, ReadTerms};
use crate::partition::registry::Registry;
pub use crate::partition::route::{Elsewhere, Route};
use crate::partition::tail::TailCache;
use crate::peer::forward::Forwarding;
use crate::session::Session;
use crate::storage::Storage;
use crate::tier::BrokerTier;

/// The name under which brokers register the address for clients.
pub const CLIENT_LISTENER: &str = "client";

/// Who a broker is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerIdentity {
    /// The cluster.
    pub cluster_id: ClusterId,
    /// The broker.
    pub broker_id: BrokerId,
}

/// The dependencies of a [`Broker`].
pub(crate) struct BrokerParts {
    /// What it runs with.
    pub(crate) settings: Arc<Settings>,
    /// Who it is.
    pub(crate) identity: BrokerIdentity,
    /// The address that clients are told, `host:port`.
    pub(crate) advertised: String,
    /// The cluster's metadata.
    pub(crate) metadata: MetadataHandle,
    /// Whether the quorum still counts on this broker.
    pub(crate) session: Session,
    /// Whether the data directory is well.
    pub(crate) storage: Arc<Storage>,
    /// Counters.
    pub(crate) metrics: Metrics,
    /// What was found at the start and has not gone away.
    pub(crate) findings: Findings,
    /// Object storage for sealed segments.
    pub(crate) tier: Option<Arc<BrokerTier>>,
    /// The partitions.
    pub(crate) registry: Arc<Registry>,
    /// Coordinators of groups.
    pub(crate) groups: Arc<Groups>,
    /// The way of requests to other brokers; `None` without one.
    pub(crate) forwarding: Option<Arc<Forwarding>>,
    /// The clocks.
    pub(crate) clock: Clock,
    /// Decides who may do what.
    pub(crate) authorizer: Box<dyn Authorizer>,
    /// What requests and answers may hold.
    pub(crate) memory: Memory,
    /// Turns true when the broker is about to stop.
    pub(crate) draining: watch::Receiver<bool>,
    /// Written by the contact monitor.
    pub(crate) contact: watch::Sender<Contact>,
}

/// A running broker. The fields are documented in `BrokerParts`.
pub struct Broker {
    settings: Arc<Settings>,
    identity: BrokerIdentity,
    advertised: String,
    metadata: MetadataHandle,
    session: Session,
    storage: Arc<Storage>,
    metrics: Metrics,
    findings: Findings,
    tier: Option<Arc<BrokerTier>>,
    registry: Arc<Registry>,
    groups: Arc<Groups>,
    forwarding: Option<Arc<Forwarding>>,
    clock: Clock,
    authorizer: Box<dyn Authorizer>,
    memory: Memory,
    draining: watch::Receiver<bool>,
    contact: watch::Sender<Contact>,
    shared: Shared,
}

/// What calls share besides the broker's parts.
#[derive(Default)]
struct Shared {
    /// Held by whoever looks for a time on the disk. Searches of the tier take turns of their own: they have a time limit,
    /// and one on the disk may read for long.
    searching: Arc<Mutex<()>>,
    opening: fetch::Openings,
    validations: validate::Validations,
    /// Held while the feature level is raised for more producers.
    raising: Arc<Mutex<()>>,
    tails: TailCache,
    missing_topics: MissingTopics,
    next_stream: AtomicU64,
    next_partition: AtomicU64,
}

impl Broker {
    pub(crate) fn new(parts: BrokerParts) -> Broker {
        Broker {
            settings: parts.settings,
            identity: parts.identity,
            advertised: parts.advertised,
            metadata: parts.metadata,
            session: parts.session,
            storage: parts.storage,
            metrics: parts.metrics,
            findings: parts.findings,
            tier: parts.tier,
            registry: parts.registry,
            groups: parts.groups,
            forwarding: parts.forwarding,
            clock: parts.clock,
            authorizer: parts.authorizer,
            memory: parts.memory,
            draining: parts.draining,
            contact: parts.contact,
            shared: Shared::default(),
        }
    }

    /// The configured limits on requests and streams.
    pub fn limits(&self) -> &Limits {
        &self.settings.limits
    }

    /// The namespace of topics and groups that are named without one.
    pub fn default_namespace(&self) -> &str {
        &self.settings.default_namespace
    }

    /// The same clock that stamps records and quorum responses.
    pub fn now(&self) -> Now {
        self.clock.now()
    }

    /// Turns true when the broker is about to stop.
    pub fn draining(&self) -> watch::Receiver<bool> {
        self.draining.clone()
    }

    /// The metadata as of now.
    pub fn image(&self) -> Arc<Image> {
        self.metadata.image()
    }

    /// Reads a topic's name; a bare one is in the default namespace.
    pub fn topic_name(&self, field: &'static str, name: &str) -> Result<TopicName, BrokerError> {
        TopicName::parse(name, &self.settings.default_namespace)
            .map_err(|source| BrokerError::Name { field, source })
    }

    /// The way of requests to other brokers.
    fn forwarding(&self) -> &Arc<Forwarding> {
        let forwarding = self.forwarding.as_ref();
        forwarding.expect("ways to other brokers are only given out where there is one")
    }

    /// Refuses what a principal may not do.
    pub fn authorize(
        &self,
        principal: &Principal,
        action: Action,
        resource: Resource<'_>,
    ) -> Result<(), BrokerError> {
        if self.authorizer.allows(principal, action, resource) {
            return Ok(());
        }
        Err(BrokerError::Denied {
            principal: principal.to_string(),
            action: action.verb(),
            kind: resource.into(),
            resource: resource.to_string(),
        })
    }

    /// Like [`Broker::authorize`], without building an error.
    pub fn allows(&self, principal: &Principal, action: Action, resource: Resource<'_>) -> bool {
        self.authorizer.allows(principal, action, resource)
    }

    /// Whether something is shown to a principal. Lists leave out what is not.
    pub fn may_describe(&self, principal: &Principal, resource: Resource<'_>) -> bool {
        self.authorizer
            .allows(principal, Action::Describe, resource)
    }

    /// A topic that exists and may be used.
    pub fn topic<'a>(
        &self,
        image: &'a Image,
        principal: &Principal,
        action: Action,
        name: &str,
    ) -> Result<&'a Topic, BrokerError> {
        let name = self.topic_name("topic", name)?;
        self.authorize(principal, action, Resource::Topic(&name))?;
        image
            .topic(&name)
            .ok_or_else(|| BrokerError::TopicNotFound {
                topic: name.to_string(),
                nearest: image.nearest_topics(&name),
            })
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    tokio::task::spawn_blocking(work)
        .await
        .expect("the work does not panic and is not cancelled")
}
