//! The sessions of callers, with their quota usage and their audit trail.

mod anonymous;
mod audit;
mod usage;

use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use arc_swap::{ArcSwap, Guard};
pub use headwater_core::security::{Action, Resource, ResourceKind};
use headwater_core::security::{Identity, PrincipalName, Proof};

pub(crate) use self::anonymous::{Activity, AnonymousClients};
pub use self::audit::Audit;
pub use self::audit::AuditLog;
pub(crate) use self::audit::{AuditEvent, AuditKind};
pub use self::usage::ConnectionPermit;
pub(crate) use self::usage::{Usage, UsageTable};
use super::limits::CLIENT_RACK_BYTES_MAX;
use super::memory::Tenant;
use super::net::ConnectionStatus;

/// The connection of a caller.
#[derive(Clone)]
pub struct ClientInfo {
    /// `None` for the broker's own calls.
    pub address: Option<SocketAddr>,
    pub protocol: &'static str,
    pub status: Arc<ConnectionStatus>,
}

/// The caller behind a request. Cheap to clone.
#[derive(Clone)]
pub struct Principal {
    session: Arc<Session>,
    /// Whether the client connects to each broker directly. If so, a request for another broker's
    /// partition or group is rejected with that broker's address instead of being forwarded.
    is_direct: bool,
    rack: Option<Arc<str>>,
}

struct Session {
    /// A Kafka client renews it on the same connection, under the same name.
    identity: ArcSwap<Identity>,
    client: ClientInfo,
    /// That of the principal, and that of its namespace.
    usage: Vec<(PrincipalName, Arc<Usage>)>,
    tenant: Tenant,
    /// Set by the first request of an anonymous client.
    activity: OnceLock<Arc<Activity>>,
}

impl Principal {
    pub(crate) fn new(
        identity: Identity,
        client: ClientInfo,
        usage: Vec<(PrincipalName, Arc<Usage>)>,
        tenant: Tenant,
    ) -> Principal {
        let session = Session {
            tenant,
            identity: ArcSwap::from_pointee(identity),
            client,
            usage,
            activity: OnceLock::new(),
        };
        Principal {
            session: Arc::new(session),
            is_direct: false,
            rack: None,
        }
    }

    /// The Kubernetes operator, or an administrator with the cluster secret.
    pub fn operator(address: Option<SocketAddr>) -> Principal {
        Principal::system("operator", address)
    }

    /// Another broker of the cluster. Its requests are not forwarded again.
    pub fn broker(address: Option<SocketAddr>) -> Principal {
        Principal::system("broker", address).with_direct(true)
    }

    /// This broker, acting for itself or for a caller that it has authorised.
    pub fn local() -> Principal {
        Principal::system("broker", None)
    }

    fn system(role: &str, address: Option<SocketAddr>) -> Principal {
        let client = ClientInfo {
            address,
            protocol: "internal",
            status: Arc::default(),
        };
        Principal::new(Identity::system(role), client, Vec::new(), None)
    }

    /// Returns this principal, marked as connecting to each broker directly (`true`) or as proxied
    /// through this one (`false`). A client of the external listener is always proxied.
    pub fn with_direct(self, is_direct: bool) -> Principal {
        let is_direct = is_direct && !self.is_external();
        Principal { is_direct, ..self }
    }

    /// Whether the client connects to other brokers itself.
    pub fn is_direct(&self) -> bool {
        self.is_direct
    }

    /// Returns this principal with `rack` as the client's rack. An empty or overlong `rack` is
    /// ignored.
    pub fn with_rack(mut self, rack: &str) -> Principal {
        if (1..=CLIENT_RACK_BYTES_MAX).contains(&rack.len()) {
            self.rack = Some(rack.into());
        }
        self
    }

    pub fn rack(&self) -> Option<&str> {
        self.rack.as_deref()
    }

    pub fn is_external(&self) -> bool {
        self.client().status.is_external()
    }

    pub(crate) fn is_broker(&self) -> bool {
        self.identity().name.as_str() == "system:broker"
    }

    /// Whether the caller is on the internal listener.
    pub fn is_internal(&self) -> bool {
        self.identity().proof == Proof::Secret && self.client().address.is_some()
    }

    pub fn identity(&self) -> Guard<Arc<Identity>> {
        self.session.identity.load()
    }

    pub fn renew(&self, identity: Identity) {
        self.session.identity.store(Arc::new(identity));
    }

    pub fn client(&self) -> &ClientInfo {
        &self.session.client
    }

    pub fn tenant(&self) -> &Tenant {
        &self.session.tenant
    }

    pub fn usage(&self) -> &[(PrincipalName, Arc<Usage>)] {
        &self.session.usage
    }

    /// Returns the principals and the namespace whose quotas apply to this caller.
    pub(crate) fn subjects(&self) -> impl Iterator<Item = &PrincipalName> {
        self.usage().iter().map(|(subject, _)| subject)
    }

    pub(crate) fn activity(&self) -> &OnceLock<Arc<Activity>> {
        &self.session.activity
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.identity().name.fmt(f)
    }
}
