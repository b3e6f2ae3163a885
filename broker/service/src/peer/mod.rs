//! All traffic between brokers: connections, clients, services and their wire formats.
//!
//! This module is layered below the facade, which calls its clients. A service cannot import the
//! facade, so it calls the local broker through the traits `ForwardHandler`, `LocalReplicas` and
//! `LocalMirrors`.
//! `broker/grpc/src/internal.rs` mounts the services on the internal listener.

mod connections;
pub mod contact;
mod dial;
pub mod fan_out;
pub mod finding_service;
pub mod forward;
mod hosts;
mod inbound;
pub mod mirror_reports;
pub mod origin;
pub mod peer_service;
pub mod quorum_service;
pub mod quorum_transport;
pub mod replica_service;
pub mod replication;
pub mod rpc;
pub mod traffic_service;

pub use connections::{AuthInterceptor, ImageSource, PeerChannel, Peers};
pub(crate) use connections::{CLUSTER_HEADER, RECIPIENT_HEADER};
pub use headwater_core::peer::TrafficClass;
