//! Keeps a temporary credential, so that not every connection asks its issuer.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use crate::limits::{
    CREDENTIALS_AGE_DEFAULT, CREDENTIALS_AGE_MAX, CREDENTIALS_RETRY, CREDENTIALS_TIMEOUT,
};

pub(super) struct Issued<V> {
    pub(super) value: V,
    pub(super) lifetime: Option<Duration>,
}

/// The last result of an issuer. Concurrent callers share one request.
pub(super) struct Cache<K, V> {
    entry: Mutex<Option<Entry<K, V>>>,
    was_rejected: AtomicBool,
}

struct Entry<K, V> {
    /// The settings of the request. An edited file needs a new one.
    key: K,
    result: Result<V, String>,
    obtained: Instant,
    age_max: Duration,
}

impl<K, V> Default for Cache<K, V> {
    fn default() -> Self {
        Cache {
            entry: Mutex::new(None),
            was_rejected: AtomicBool::new(false),
        }
    }
}

impl<K: Clone + PartialEq, V: Clone> Cache<K, V> {
    /// Runs `request` unless the last result is still fresh. Errors name the credential as `noun`.
    pub(super) async fn get(
        &self,
        key: &K,
        noun: &str,
        request: impl Future<Output = Result<Issued<V>, String>>,
    ) -> Result<V, String> {
        let mut slot = self.entry.lock().await;
        let was_rejected = self.was_rejected.swap(false, Ordering::Relaxed);
        if let Some(entry) = slot.as_mut().filter(|it| it.key == *key) {
            if was_rejected {
                entry.age_max = entry.age_max.min(CREDENTIALS_RETRY);
            }
            if entry.obtained.elapsed() < entry.age_max {
                return entry.result.clone();
            }
        }
        let result = timeout(CREDENTIALS_TIMEOUT, request).await;
        let result = result.unwrap_or_else(|_| {
            Err(format!(
                "no response in {CREDENTIALS_TIMEOUT:?}; check the issuer and firewalls"
            ))
        });
        // A broker ends a session when its credential expires. Renewing at half of the lifetime
        // leaves each new connection the other half.
        let age_max = match result.as_ref().map(|it| it.lifetime) {
            Ok(Some(lifetime)) => (lifetime / 2).min(CREDENTIALS_AGE_MAX),
            Ok(None) => CREDENTIALS_AGE_DEFAULT,
            Err(_) => CREDENTIALS_RETRY,
        };
        let result = result
            .map(|it| it.value)
            .map_err(|problem| format!("cannot obtain {noun}: {problem}"));
        *slot = Some(Entry {
            key: key.clone(),
            result: result.clone(),
            obtained: Instant::now(),
            age_max,
        });
        result
    }

    /// Keeps the last result only as long as a failure.
    pub(super) fn shorten(&self) {
        self.was_rejected.store(true, Ordering::Relaxed);
    }
}
