//! Serves a connection's fetch session, so that idle partitions cost neither bytes nor reads
//! (ADR 38).

use std::sync::Arc;
use std::time::Duration;

use headwater_broker_service::facade::{FetchEntry, Route};
use headwater_broker_service::runtime::auth::Action;
use headwater_broker_service::runtime::limits::{
    FETCH_SESSION_PARTITIONS_MIN, FETCH_SESSION_RECHECK_INTERVAL, REQUEST_PARTITIONS_MAX,
};
use headwater_broker_service::runtime::memory::{ResponseMemory, SessionMemory};
use headwater_broker_service::storage::partition::wait::Waiter;
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::{FetchRequest, FetchResponse};
use tokio::time::{Instant, sleep_until};

use super::super::Caller;
use super::fillers::EMPTY_BATCH_ALONE_SINCE;
use super::full::{self, TOPIC_IDS_SINCE};
use super::session::{Offsets, Readiness, SessionPartitions};

pub(in super::super) struct FetchSession {
    pub(super) id: i32,
    next_epoch: i32,
    partitions: SessionPartitions,
    /// Watches the idle partitions, between requests too.
    waiter: Arc<Waiter>,
    /// The isolation level at which they are idle.
    isolation_level: i8,
    recheck_at: Instant,
    memory: SessionMemory,
}

impl FetchSession {
    /// Returns `None` if a session would save little, or there is no memory for it.
    pub(super) fn open(
        caller: &Caller,
        version: i16,
        request: &FetchRequest,
    ) -> Option<FetchSession> {
        // Give no session to a client with an old `Fetch` version. If a partition ends with fillers
        // (batches that cover offsets without records), only an empty batch moves a consumer past
        // them. Old clients cannot handle a response with just that batch, so in a session they
        // might stay before the fillers forever.
        if version < EMPTY_BATCH_ALONE_SINCE
            || full::partition_count(request) < FETCH_SESSION_PARTITIONS_MIN
        {
            return None;
        }
        let mut session = FetchSession {
            id: rand::random_range(1..=i32::MAX),
            next_epoch: 1,
            partitions: SessionPartitions::new(version >= TOPIC_IDS_SINCE),
            waiter: Arc::default(),
            isolation_level: request.isolation_level,
            recheck_at: Instant::now(),
            memory: SessionMemory::default(),
        };
        session.partitions.update(&request.topics);
        session.reserve(caller).then_some(session)
    }

    pub(super) fn check(&self, version: i16, request: &FetchRequest) -> Result<(), ErrorCode> {
        if request.session_epoch != self.next_epoch {
            Err(ErrorCode::InvalidFetchSessionEpoch)
        } else if self.partitions.uses_topic_ids != (version >= TOPIC_IDS_SINCE) {
            Err(ErrorCode::FetchSessionTopicIdError)
        } else {
            Ok(())
        }
    }

    /// Applies an incremental request. Returns `false` if the session has outgrown its limits.
    pub(super) fn update(&mut self, caller: &Caller, request: &FetchRequest) -> bool {
        self.next_epoch = self.next_epoch.checked_add(1).unwrap_or(1);
        self.partitions.update(&request.topics);
        self.partitions.forget(&request.forgotten_topics_data);
        self.reserve(caller)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.partitions.count() == 0
    }

    fn reserve(&mut self, caller: &Caller) -> bool {
        let bytes = self.partitions.bytes();
        self.partitions.count() <= REQUEST_PARTITIONS_MAX
            && caller.broker.memory().responses.resize_session(
                caller.principal.tenant(),
                &mut self.memory,
                bytes,
            )
    }

    /// Fetches the session's partitions with the limits of `request`.
    pub(super) async fn fetch(
        &mut self,
        caller: &Caller,
        version: i16,
        mut request: FetchRequest,
    ) -> (FetchResponse, ResponseMemory) {
        // Only a full fetch can wait for other brokers, or for a sum of bytes. It also redirects a
        // new consumer to a follower without waiting.
        if caller.is_proxy || request.min_bytes != 1 || request.session_epoch == 0 {
            self.partitions.activate_all();
        } else {
            self.wait_while_idle(caller, &request).await;
            request.max_wait_ms = 0;
        }
        request.topics = self.partitions.to_read();
        let (mut response, memory) = full::fetch(caller, version, request).await;
        self.partitions.retain_changes(&mut response.responses);
        response.session_id = self.id;
        (response, memory)
    }

    async fn wait_while_idle(&mut self, caller: &Caller, request: &FetchRequest) {
        let now = Instant::now();
        if now >= self.recheck_at || request.isolation_level != self.isolation_level {
            self.recheck_at = now + FETCH_SESSION_RECHECK_INTERVAL;
            self.isolation_level = request.isolation_level;
            // This cancels all registrations, which would accumulate in a partition without updates.
            self.waiter = Arc::default();
            self.partitions.activate_all();
        }
        let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or_default());
        let deadline = now + wait.min(caller.broker.limits().fetch_wait_max);
        let mut draining = caller.broker.draining();
        let mut updated = self.waiter.take_updated();
        loop {
            self.partitions.activate(updated);
            let must_wait = self.partitions.deactivate_idle(|topic, requested, token| {
                let image = caller.broker.image();
                let topic = topic.find(caller, &image, Action::Read);
                match topic.and_then(|it| full::fetch_entry(caller, request, it, requested)) {
                    Ok(entry) => watch_if_idle(&entry, &self.waiter, token)
                        .map_or(Readiness::Ready, Readiness::Idle),
                    Err(error) if full::is_excluded(&error) => Readiness::Excluded,
                    Err(_) => Readiness::Ready,
                }
            });
            if !must_wait {
                return;
            }
            updated = tokio::select! {
                updated = self.waiter.updated() => updated,
                () = sleep_until(deadline) => return,
                _ = draining.wait_for(|draining| *draining) => return,
            };
        }
    }
}

/// If a read would return neither records nor an error, watches the partition and returns its offsets.
fn watch_if_idle(entry: &FetchEntry, waiter: &Arc<Waiter>, token: usize) -> Option<Offsets> {
    let Route::Local(partition) = &entry.partition else {
        return None;
    };
    let offsets_if_idle = || {
        let position = partition.resolve(entry.position).ok()?;
        let bounds = position.bounds;
        bounds.check_epoch(entry.leader_epoch).ok()?;
        let offsets = [
            bounds.high_watermark,
            bounds.last_stable_offset,
            bounds.log_start,
        ];
        let is_at_end = partition.is_at_end(position.offset, bounds);
        is_at_end.then(|| offsets.map(|it| it.to_i64()))
    };
    offsets_if_idle()?;
    partition.handle.publisher.watch(waiter, token);
    // A state that was published before the registration does not wake the waiter.
    offsets_if_idle()
}
