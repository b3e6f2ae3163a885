//! The Kafka protocol for clients: translates its messages to facade calls and back.
//!
//! `connection` reads requests and writes responses, `request` dispatches each request to its API's
//! module, `error` maps error codes, and `names` maps topic names.

mod acls;
mod address;
mod admin;
mod alter_configs;
mod alter_log_dirs;
mod assignments;
mod commits;
mod configs;
mod connection;
mod consumer_groups;
mod consumers;
mod coordinators;
mod delegation_tokens;
mod delete_records;
mod delete_topics;
mod drain;
mod elections;
mod error;
mod features;
mod fetch;
mod group_ids;
mod groups;
mod leader_hints;
mod log_dirs;
mod login;
mod members;
mod metadata;
mod names;
mod offsets;
mod offsets_topic;
mod operations;
mod partition_lists;
mod pipeline;
mod produce;
mod producers;
mod quorum;
mod quotas;
mod reassignments;
mod redirect;
mod reply;
mod request;
mod sasl;
mod security;
mod settings;
mod share;
mod software;
mod stalled_offsets;
mod topic_partitions;
mod topic_ref;
mod transaction_reports;
mod transactions;
mod users;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use futures::StreamExt as _;
use futures::future::BoxFuture;
use headwater_broker_service::config::Settings;
use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::net::{CloseHandle, Connections};
use headwater_core::group::MemberId;
use headwater_core::ids::Revision;
use headwater_core::names::TransactionalId;
use headwater_core::nearest::Redirects;
use headwater_core::transaction::{Producer, Serial};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::JoinSet;

use self::address::Address;
use self::pipeline::Pipelines;

/// The state of one client connection, including the address advertised to it.
struct Caller {
    broker: Arc<Broker>,
    settings: Arc<Settings>,
    principal: Principal,
    advertised_address: Address,
    /// Proxy mode: the client sees this broker as the whole cluster, and requests for other leaders
    /// are forwarded.
    is_proxy: bool,
    /// The client's remote address.
    client_address: Option<SocketAddr>,
    /// Closes the connection.
    close_handle: CloseHandle,
    /// The state of this connection's pipelined produce requests. Shared with their pending
    /// responses.
    pipelines: Arc<Mutex<Pipelines>>,
    /// The partitions for which this connection was recently sent to a follower.
    redirects: Mutex<Redirects>,
    /// The producer and the transaction of this connection's last `AddPartitionsToTxn` or
    /// `AddOffsetsToTxn` request. The `Serial` is the number that identifies the transaction.
    last_added: Mutex<Option<(Producer, Serial)>>,
    /// The transactional id of the last AddOffsetsToTxn. When the connection is next idle, the
    /// broker checks whether the transaction's offsets have reached the group's coordinator; see
    /// `stalled_offsets`.
    watched_transaction: Mutex<Option<TransactionalId>>,
    software: software::Software,
    drain: Arc<drain::Drain>,
    /// The member that sent this connection's last consumer heartbeat, and the revision of the
    /// permissions at that time. A member sees only the part of its assignment that the permissions
    /// allow. So when the revision changes, its assignment may have to be sent again.
    last_heartbeat: Mutex<Option<(MemberId, Revision)>>,
    fetch_session: tokio::sync::Mutex<Option<fetch::FetchSession>>,
    share_session: tokio::sync::Mutex<Option<share::ShareSession>>,
    filler_runs: Mutex<fetch::FillerRuns>,
    /// Notified when a fetch returns records.
    records_fetched: Notify,
}

/// Keeps the first entry for each key. Otherwise a small request that repeats a name would get a
/// huge response.
fn distinct<T, K: Ord>(mut requested: Vec<T>, key: impl Fn(&T) -> K) -> Vec<T> {
    let mut seen = BTreeSet::new();
    requested.retain(|entry| seen.insert(key(entry)));
    requested
}

/// Returns the keys that occur more than once. Kafka rejects such entries in requests that change
/// topics.
fn duplicate_keys<K: Ord + Clone>(keys: impl Iterator<Item = K>) -> BTreeSet<K> {
    let mut seen = BTreeSet::new();
    keys.filter(|key| !seen.insert(key.clone())).collect()
}

/// Serves until the broker starts shutting down, then lets in-flight requests finish.
pub fn serve(
    broker: Arc<Broker>,
    settings: Arc<Settings>,
    mut incoming: Connections,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let mut connections = JoinSet::new();
        let drain = Arc::<drain::Drain>::default();
        loop {
            tokio::select! {
                Some(Ok(connection)) = incoming.next() => {
                    connections.spawn(connection::serve(broker.clone(), settings.clone(), drain.clone(), connection));
                }
                Some(_) = connections.join_next() => {}
                () = drain.wait(&broker) => break,
            }
        }
        drop(incoming);
        while connections.join_next().await.is_some() {}
    })
}
