//! Remembers the clients that connect without logging in. An administrator can thus see who would
//! be locked out once logins are required.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use headwater_core::names::TopicName;
use parking_lot::Mutex;

use crate::runtime::limits::{ANONYMOUS_CLIENTS_MAX, ANONYMOUS_TOPICS_MAX, CLIENT_ID_CHARS_MAX};

/// The calls of the clients with one address and client id.
pub(crate) struct Activity {
    pub(crate) address: IpAddr,
    pub(crate) client_id: String,
    pub(crate) last_call_ms: AtomicI64,
    pub(crate) topics: Mutex<BTreeSet<TopicName>>,
}

impl Activity {
    pub(crate) fn add_topic(&self, topic: &TopicName) {
        let mut topics = self.topics.lock();
        if topics.len() < ANONYMOUS_TOPICS_MAX && !topics.contains(topic) {
            topics.insert(topic.clone());
        }
    }
}

#[derive(Default)]
pub(crate) struct AnonymousClients(Mutex<BTreeMap<(IpAddr, String), Arc<Activity>>>);

impl AnonymousClients {
    /// Returns a client's entry. A full table drops the entry with the oldest call, if possible one
    /// without a connection.
    pub(crate) fn get(&self, address: IpAddr, client_id: &str) -> Arc<Activity> {
        let client_id: String = client_id.chars().take(CLIENT_ID_CHARS_MAX).collect();
        let (mut clients, key) = (self.0.lock(), (address, client_id.clone()));
        if clients.len() >= ANONYMOUS_CLIENTS_MAX && !clients.contains_key(&key) {
            let rank = |it: &Arc<Activity>| {
                (
                    Arc::strong_count(it) > 1,
                    it.last_call_ms.load(Ordering::Relaxed),
                )
            };
            let oldest = clients.iter().min_by_key(|(_, it)| rank(it));
            if let Some(oldest) = oldest.map(|(key, _)| key.clone()) {
                clients.remove(&oldest);
            }
        }
        let new = || Activity {
            address,
            client_id,
            last_call_ms: AtomicI64::new(0),
            topics: Mutex::default(),
        };
        clients
            .entry(key)
            .or_insert_with(|| Arc::new(new()))
            .clone()
    }

    pub(crate) fn list(&self) -> Vec<Arc<Activity>> {
        self.0.lock().values().cloned().collect()
    }
}
