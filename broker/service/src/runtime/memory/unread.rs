//! The responses that hold a pool's memory until their clients read them.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use headwater_core::security::PrincipalName;
use headwater_settings::format_size;
use tokio::time::Instant;

use super::pool::Tenant;
use crate::runtime::limits::{
    BLOCKED_WRITE_TIMEOUT, MEMORY_FINDING_LIFETIME, MIB, READING_TIME_MIN, RESPONSE_AGE_MAX,
    UNREAD_RESPONSE_TIMEOUT,
};
use crate::runtime::net::CloseHandle;

#[derive(Default)]
pub(super) struct UnreadResponses {
    /// Oldest first.
    responses: BTreeMap<u64, UnreadResponse>,
    last_id: u64,
    disconnects: Option<Disconnects>,
    last_delay: Option<Delay>,
}

/// A request waited long for memory while `client` held an old response.
#[derive(Clone, Copy)]
struct Delay {
    time: Instant,
    client: Option<IpAddr>,
}

struct UnreadResponse {
    id: u64,
    since: Instant,
    tenant: Tenant,
    bytes: usize,
    reader: CloseHandle,
    /// The connection's transfer time at `since`.
    earlier_transfer_time: Duration,
}

impl UnreadResponse {
    /// Returns the part of the response's age in which its client was reading fast enough.
    fn transfer_time(&self) -> Duration {
        self.reader.write_progress().transfer_time - self.earlier_transfer_time
    }

    fn is_overdue(&self, now: Instant) -> bool {
        let age_max = RESPONSE_AGE_MAX.min(UNREAD_RESPONSE_TIMEOUT + self.transfer_time());
        self.since + age_max <= now
    }

    fn is_blocked_from_start(&self, now: Instant) -> bool {
        let blocked_since = self.reader.write_progress().blocked_since;
        blocked_since.is_some_and(|it| it + BLOCKED_WRITE_TIMEOUT <= now)
            && self.transfer_time() < READING_TIME_MIN
    }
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
        let earlier_transfer_time = reader.write_progress().transfer_time;
        let response = UnreadResponse {
            id: self.last_id,
            since: Instant::now(),
            tenant,
            bytes,
            reader,
            earlier_transfer_time,
        };
        self.responses.insert(self.last_id, response);
        self.last_id
    }

    pub(super) fn remove(&mut self, id: u64) {
        self.responses.remove(&id);
    }

    /// Returns the responses of open connections that are older than the timeout, oldest first.
    /// Their clients are stalled or slow.
    fn old(&self, now: Instant) -> impl Iterator<Item = &UnreadResponse> {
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
        self.old(now)
            .find(|it| it.is_overdue(now) && is_selected(&it.tenant))
            .map(|it| it.id)
    }

    /// Returns the id of the oldest response whose tenant is selected, whose client has not begun to
    /// read it, and whose socket has taken no data for [`BLOCKED_WRITE_TIMEOUT`].
    pub(super) fn oldest_blocked(
        &self,
        now: Instant,
        is_selected: impl Fn(&Tenant) -> bool,
    ) -> Option<u64> {
        self.responses
            .values()
            .filter(|it| !it.reader.is_closed())
            .find(|it| it.is_blocked_from_start(now) && is_selected(&it.tenant))
            .map(|it| it.id)
    }

    /// Records that a request has waited long for memory, if an old response holds some of it.
    pub(super) fn note_long_wait(&mut self, now: Instant) {
        let delay = self.old(now).next().map(|it| Delay {
            time: now,
            client: it.reader.client(),
        });
        self.last_delay = delay.or(self.last_delay);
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
            "disconnecting a client that reads a response too slowly or not at all, while others \
             wait for memory; raise memory.limit_bytes to avoid this"
        );
        reader.abort();
        self.disconnects = Some(Disconnects {
            count: self.recent_disconnects(now).map_or(0, |it| it.count) + 1,
            last_time: now,
            last_client: reader.client(),
        });
    }

    /// Describes the stalled readers and the slow ones, if they were recently disconnected, delayed
    /// others, or hold a quarter of the pool. A few are normal, because a consumer may
    /// pause.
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
        if let Some(delay) = self.last_delay
            && now < delay.time + MEMORY_FINDING_LIFETIME
        {
            return Some(format!(
                "slow clients took over {seconds} s to read responses while others waited for \
                 that memory; the last one was {}",
                name(delay.client)
            ));
        }
        let mut bytes_by_client = BTreeMap::<Option<IpAddr>, usize>::new();
        for response in self.old(now) {
            *bytes_by_client.entry(response.reader.client()).or_default() += response.bytes;
        }
        let bytes: usize = bytes_by_client.values().sum();
        let (client, _) = bytes_by_client.into_iter().max_by_key(|it| it.1)?;
        let size = |bytes: usize| format_size((bytes as u64).next_multiple_of(MIB));
        (bytes >= pool_bytes / 4).then(|| {
            format!(
                "stalled or slow clients have not finished reading responses after {seconds} s, \
                 which hold {} of the {} for such responses; the client with most is {}",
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

    /// Simulates a socket that takes `burst_bytes` every 4 s, until the second `stop`. Returns the
    /// second in which the reader is disconnected for a request that has waited long.
    fn disconnect_second(burst_bytes: usize, stop: u64) -> u64 {
        let mut unread = UnreadResponses::default();
        let reader = CloseHandle::default();
        unread.insert(None, POOL_BYTES, reader.clone());
        let start = Instant::now();
        // The kernel's buffers take this much at once, even if the client never reads.
        reader.write_progress().note_written(start, 200 << 10);
        reader.write_progress().note_blocked(start);
        let is_disconnected = |second: &u64| {
            let now = start + Duration::from_secs(*second);
            if second % 4 == 2 && *second <= stop {
                reader.write_progress().note_written(now, burst_bytes);
                reader.write_progress().note_blocked(now);
            }
            unread.oldest_overdue(now, |_| true).is_some()
                || unread.oldest_blocked(now, |_| true).is_some()
        };
        (0..100).find(is_disconnected).unwrap()
    }

    #[test]
    fn a_steady_reader_keeps_its_response_until_the_maximum_age() {
        assert_eq!(disconnect_second(128 << 10, 100), 60);
    }

    #[test]
    fn a_reader_that_never_starts_or_stops_or_trickles_is_disconnected() {
        assert_eq!(disconnect_second(0, 0), 3);
        assert_eq!(disconnect_second(128 << 10, 22), 32);
        assert_eq!(disconnect_second(16 << 10, 100), 13);
    }

    #[test]
    fn progress_on_an_earlier_response_excuses_no_stall() {
        let mut unread = UnreadResponses::default();
        let reader = CloseHandle::default();
        let start = Instant::now();
        reader.write_progress().note_blocked(start);
        let resumed = start + Duration::from_secs(5);
        reader.write_progress().note_written(resumed, 1 << 20);
        let id = unread.insert(None, 1, reader);
        let overdue = Instant::now() + UNREAD_RESPONSE_TIMEOUT;
        assert_eq!(unread.oldest_overdue(overdue, |_| true), Some(id));
    }

    #[test]
    fn a_stall_is_reported_once_old_responses_hold_a_quarter_of_the_pool() {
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
    fn a_delay_by_a_slow_reader_is_reported_after_its_response_is_read() {
        let mut unread = UnreadResponses::default();
        let id = unread.insert(None, 1, CloseHandle::default());
        let now = Instant::now() + UNREAD_RESPONSE_TIMEOUT;
        unread.note_long_wait(now);
        unread.remove(id);
        let message = unread.describe_stall(now, POOL_BYTES).unwrap();
        assert!(message.contains("slow clients took"), "{message}");
        let later = now + MEMORY_FINDING_LIFETIME;
        assert_eq!(unread.describe_stall(later, POOL_BYTES), None);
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
