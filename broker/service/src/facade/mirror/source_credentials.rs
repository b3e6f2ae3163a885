//! Lets all clients of one source share its temporary credentials.
//!
//! Each `describe` creates a client, and the operator describes a mirror every 15 seconds. Identity
//! providers limit and bill the tokens that they issue.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use headwater_kafka_client::Credentials;
use parking_lot::Mutex;

/// The credentials by the source's name. They last while any client uses them, as a running mirror's
/// fetcher always does.
#[derive(Default)]
pub(in crate::facade) struct SourceCredentials(Mutex<BTreeMap<String, Weak<Credentials>>>);

impl SourceCredentials {
    pub(super) fn of(&self, source: &str) -> Arc<Credentials> {
        let mut sources = self.0.lock();
        if let Some(credentials) = sources.get(source).and_then(Weak::upgrade) {
            return credentials;
        }
        sources.retain(|_, it| it.strong_count() > 0);
        let credentials = super::new_source_credentials();
        sources.insert(source.to_owned(), Arc::downgrade(&credentials));
        credentials
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_of_one_source_share_credentials_and_unused_ones_are_dropped() {
        let all = SourceCredentials::default();
        let first = all.of("a");
        assert!(Arc::ptr_eq(&first, &all.of("a")));
        assert!(!Arc::ptr_eq(&first, &all.of("b")));
        let _last = all.of("c");
        assert_eq!(Vec::from_iter(all.0.lock().keys().cloned()), ["a", "c"]);
    }
}
