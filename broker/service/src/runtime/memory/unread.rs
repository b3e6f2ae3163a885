//! The responses that hold a pool's memory until their clients read them.

use std::collections::BTreeMap;
use std::net::IpAddr;

use headwater_core::security::PrincipalName;
use headwater_settings::format_size;
use tokio::time::Instant;

use super::pool::Tenant;
use crate::runtime::limits::{
    BLOCKED_WRITE_TIMEOUT, MEMORY_FINDING_LIFETIME, MIB, UNREAD_RESPONSE_TIMEOUT,
};
use crate::runtime::net::CloseHandle;

#[derive(Default)]
pub(super) struct UnreadResponses {
    /// Oldest first.
    responses: BTreeMap<u64, UnreadResponse>,
    last_id: u64,
    disconnects: Option<Disconnects>,
}

struct UnreadResponse {
    id: u64,
    since: Instant,
    tenant: Tenant,
    bytes: usize,
    reader: CloseHandle,
}

/// A series of disconnected readers. It ends after [`MEMORY_FINDING_LIFETIME`] without another.
#[derive(Clone, Copy)]
struct Disconnects {
    count: u64,
    last_time: Instant,
    last_client: Option<IpAddr>,
}

impl UnreadResponses {
    /// Returns the id for [`UnreadResponses::remove`].
    pub(super) fn insert(&mut self, tenant: Tenant, bytes: usize, reader: CloseHandle) -> u64 {
        self.last_id += 1;
        let response = UnreadResponse {
            id: self.last_id,
            since: Instant::now(),
            tenant,
            bytes,
            reader,
        };
        self.responses.insert(self.last_id, response);
        self.last_id
    }

    pub(super) fn remove(&mut self, id: u64) {
        self.responses.remove(&id);
    }

    /// Returns the responses of open connections that have exceeded the timeout, oldest first.
    fn overdue(&self, now: Instant) -> impl Iterator<Item = &UnreadResponse> {
        self.responses
            .values()
            .take_while(move |it| it.since + UNREAD_RESPONSE_TIMEOUT <= now)
            .filter(|it| !it.reader.is_closed())
    }

    fn recent_disconnects(&self, now: Instant) -> Option<Disconnects> {
        self.disconnects
            .filter(|it| now < it.last_time + MEMORY_FINDING_LIFETIME)
    }

    /// Returns the id of the oldest overdue response whose tenant is selected.
    pub(super) fn oldest_overdue(
        &self,
        now: Instant,
        is_selected: impl Fn(&Tenant) -> bool,
    ) -> Option<u64> {
        self.overdue(now)
            .find(|it| is_selected(&it.tenant))
            .map(|it| it.id)
    }

    /// Returns the id of the oldest response whose tenant is selected, and whose socket has taken no
    /// data for [`BLOCKED_WRITE_TIMEOUT`].
    pub(super) fn oldest_blocked(
        &self,
        now: Instant,
        is_selected: impl Fn(&Tenant) -> bool,
    ) -> Option<u64> {
        let is_blocked = |reader: &CloseHandle| {
            let since = reader.blocked_since();
            !reader.is_closed() && since.is_some_and(|it| it + BLOCKED_WRITE_TIMEOUT <= now)
        };
        self.responses
            .values()
            .find(|it| is_blocked(&it.reader) && is_selected(&it.tenant))
            .map(|it| it.id)
    }

    /// Closes the connection of a response.
    pub(super) fn disconnect(&mut self, now: Instant, id: u64) {
        let Some(UnreadResponse {
            since,
            tenant,
            reader,
            ..
        }) = self.responses.get(&id)
        else {
            return;
        };
        tracing::warn!(
            client = reader.client().map(tracing::field::display),
            tenant = tenant.as_ref().map(PrincipalName::as_str),
            seconds = now.duration_since(*since).as_secs(),
            "disconnecting a client that does not read a response while others wait for memory; \
             raise memory.limit_bytes to avoid this"
        );
        reader.abort();
        self.disconnects = Some(Disconnects {
            count: self.recent_disconnects(now).map_or(0, |it| it.count) + 1,
            last_time: now,
            last_client: reader.client(),
        });
    }

    /// Describes the stalled readers, if some were recently disconnected or if they hold a quarter
    /// of the pool. A few stalled readers are normal, because a consumer may pause.
    pub(super) fn describe_stall(&self, now: Instant, pool_bytes: usize) -> Option<String> {
        let seconds = UNREAD_RESPONSE_TIMEOUT.as_secs();
        let name = |client: Option<IpAddr>| client.map_or("unknown".into(), |it| it.to_string());
        if let Some(disconnects) = self.recent_disconnects(now) {
            return Some(format!(
                "clients left responses unread while others waited for that memory; \
                 connections closed: {}, the last one from {}",
                disconnects.count,
                name(disconnects.last_client)
            ));
        }
        let mut bytes_by_client = BTreeMap::<Option<IpAddr>, usize>::new();
        for response in self.overdue(now) {
            *bytes_by_client.entry(response.reader.client()).or_default() += response.bytes;
        }
        let bytes: usize = bytes_by_client.values().sum();
        let (client, _) = bytes_by_client.into_iter().max_by_key(|it| it.1)?;
        let size = |bytes: usize| format_size((bytes as u64).next_multiple_of(MIB));
        (bytes >= pool_bytes / 4).then(|| {
            format!(
                "clients have left responses unread for over {seconds} s, which hold {} of the {} \
                 for such responses; the client with most is {}",
                size(bytes),
                size(pool_bytes),
                name(client)
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POOL_BYTES: usize = 8 << 20;

    #[test]
    fn a_stall_is_reported_once_overdue_responses_hold_a_quarter_of_the_pool() {
        let mut unread = UnreadResponses::default();
        let start = Instant::now();
        let id = unread.insert(None, 1 << 20, CloseHandle::default());
        unread.insert(None, 1 << 20, CloseHandle::default());
        let overdue = Instant::now() + UNREAD_RESPONSE_TIMEOUT;
        assert_eq!(unread.describe_stall(start, POOL_BYTES), None);
        let message = unread.describe_stall(overdue, POOL_BYTES).unwrap();
        assert!(message.contains("hold 2MiB of the 8MiB"), "{message}");
        unread.remove(id);
        assert_eq!(unread.describe_stall(overdue, POOL_BYTES), None);
    }

    #[test]
    fn a_disconnect_is_reported_for_a_limited_time() {
        let mut unread = UnreadResponses::default();
        let reader = CloseHandle::default();
        let id = unread.insert(None, 1, reader.clone());
        let overdue = Instant::now() + UNREAD_RESPONSE_TIMEOUT;
        assert_eq!(unread.oldest_overdue(overdue, |_| true), Some(id));
        unread.disconnect(overdue, id);
        assert!(reader.is_closed());
        assert_eq!(unread.oldest_overdue(overdue, |_| true), None);
        let message = unread.describe_stall(overdue, POOL_BYTES).unwrap();
        assert!(message.contains("connections closed: 1"), "{message}");
        let later = overdue + MEMORY_FINDING_LIFETIME;
        assert_eq!(unread.describe_stall(later, POOL_BYTES), None);
    }
}
