//! What a broker does, in its own words: the one place that all listeners call.
//!
//! A call names its principal and asks the authoriser, or takes a [`Route`] that such a call gave out. It takes its share of
//! the memory before it holds bytes. Offsets, order and durability are decided behind it, in `headwater-core`.

mod admin;
mod fetch;
mod forwarded;
mod group;
mod health;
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
pub use produce::{ProduceRequest, Produced, RecordsRequest};
pub use tier::PartitionTier;
use tokio::sync::{Mutex, watch};
pub use verify::{Verified, VerifyEvent};

use crate::auth::{Action, Authorizer, Principal, Resource};
use crate::clock::Clock;
use crate::config::Settings;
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

/// A running broker.
pub struct Broker {
    /// What it runs with.
    pub settings: Arc<Settings>,
    /// Who it is.
    pub identity: BrokerIdentity,
    /// The address that clients are told, `host:port`.
    pub advertised: String,
    /// The cluster's metadata.
    pub metadata: MetadataHandle,
    /// Whether the quorum still counts on this broker.
    pub session: Session,
    /// Whether the data directory is well.
    pub storage: Arc<Storage>,
    /// Counters.
    pub metrics: Metrics,
    /// What was found at the start and has not gone away.
    pub findings: Findings,
    /// Object storage for sealed segments.
    pub tier: Option<Arc<BrokerTier>>,
    /// The partitions.
    pub registry: Arc<Registry>,
    /// Coordinators of groups.
    pub groups: Groups,
    /// The way of requests to other brokers; `None` without one.
    pub forwarding: Option<Arc<Forwarding>>,
    /// The clocks.
    pub clock: Clock,
    /// Decides who may do what.
    pub authorizer: Box<dyn Authorizer>,
    /// What requests and answers may hold.
    pub memory: Memory,
    /// Turns true when the broker is about to stop.
    pub draining: watch::Receiver<bool>,
    /// What calls share besides.
    pub shared: Shared,
}

/// What calls share besides the broker's parts.
#[derive(Default)]
pub struct Shared {
    /// Held by whoever looks for a time on the disk. Searches of the tier take turns of their own: they have a time limit,
    /// and one on the disk may read for long.
    searching: Arc<Mutex<()>>,
    opening: fetch::Openings,
    validations: validate::Validations,
    /// Held while the feature level is raised for more producers.
    raising: Arc<Mutex<()>>,
    tails: TailCache,
    missing_topics: MissingTopics,
    pub(crate) contact: watch::Sender<Contact>,
    next_stream: AtomicU64,
    next_partition: AtomicU64,
}

impl Broker {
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
