//! The state of a broker as a value.

use std::sync::Arc;

use headwater_core::ids::Peer;
use headwater_core::metadata::{Image, LogEnd, OffsetBounds, ReplicaHealth};
use headwater_core::node::{
    FetchResponse, FetchSession, FetchUpdate, LeaderPartition, MoveThrottle, PublishedState,
};
use headwater_core::replica::{Fetch, LogMatch, Replica};
use headwater_log::Epochs;
use headwater_record::{LeaderEpoch, Offset};

use super::broker::Broker;
use super::interned::{Interned, Interner};
use super::metadata::{KEY, View};
use super::records::{self, Records};

/// Two brokers with equal snapshots are treated as the same state.
#[derive(Debug)]
pub(super) struct Snapshot {
    pub(super) view: Interned<View>,
    pub(super) health: ReplicaHealth,
    pub(super) fetch: Option<Fetch>,
    /// The response to the last fetch of each follower, if the leader would send one.
    pub(super) responses: Vec<(Peer, Interned<FetchResponse>)>,
    pub(super) has_unsynced_writes: bool,
    /// `None` if the broker has no log.
    pub(super) log: Option<LogSnapshot>,
    #[expect(dead_code, reason = "distinguishes states through `Debug`")]
    internals: String,
}

#[derive(Debug)]
pub(super) struct LogSnapshot {
    pub(super) records: Records,
    pub(super) durable_log_start: Offset,
    pub(super) local_start: Offset,
    pub(super) high_watermark: Offset,
    pub(super) commit_mark: Offset,
    pub(super) end: LogEnd,
    pub(super) epochs: Epochs,
    /// The log start, if this replica leads and serves reads.
    pub(super) served_start: Option<Offset>,
    pub(super) log_match: LogMatch,
    /// The leader epoch and the end of the segments that a leader may upload.
    pub(super) uploadable: Option<(LeaderEpoch, Offset)>,
    /// The leader epoch of the last record of those segments.
    pub(super) sealed_epoch: Option<LeaderEpoch>,
}

impl Snapshot {
    pub(super) fn of(broker: &Broker, responses: &mut Interner<FetchResponse>) -> Snapshot {
        let respond = |&(follower, fetch): &(Peer, Fetch)| {
            let response = respond(broker, follower, fetch)?;
            Some((follower, responses.intern(response)))
        };
        let start_jobs = broker.start_jobs.iter();
        let starts: Vec<_> = start_jobs
            .map(|job| (job.log_start, job.local_start))
            .collect();
        let internals = (&broker.replica, &broker.last_fetches, starts, broker.now_ms);
        Snapshot {
            view: broker.view.clone(),
            health: broker.health,
            fetch: broker.fetch,
            responses: broker.last_fetches.iter().filter_map(respond).collect(),
            has_unsynced_writes: broker.has_unsynced_writes(),
            log: broker.replica.as_ref().map(LogSnapshot::of),
            internals: format!("{internals:?}"),
        }
    }

    /// Whether the broker believes that it leads. It may have been deposed.
    pub(super) fn leads(&self) -> bool {
        self.view.role.leading_epoch().is_some()
    }

    pub(super) fn records(&self) -> Records {
        self.log.as_ref().map(|log| log.records).unwrap_or_default()
    }

    /// Returns the local records below the high watermark.
    pub(super) fn committed_records(&self) -> Records {
        let below = |log: &LogSnapshot| log.records.filter(|it, _| it < log.high_watermark);
        self.log.as_ref().map(below).unwrap_or_default()
    }
}

impl LogSnapshot {
    /// Returns the log end that the replica reports in an election. This repeats the logic of
    /// `Partition::agreed_end`, which needs an open log and so cannot run on a snapshot.
    pub(super) fn candidate_end(&self, bounds: &OffsetBounds) -> LogEnd {
        if bounds.epochs.last().is_none() {
            return self.end;
        }
        let committed = self.commit_mark.max(self.local_start);
        LogEnd {
            leader_epoch: None,
            offset: bounds.agreed_end(&self.epochs, self.end.offset, committed),
        }
    }

    fn of(replica: &Replica) -> LogSnapshot {
        let (log, tier_view) = (replica.log(), replica.tier_view());
        let sealed_end = tier_view.sealed.last().map(|segment| segment.end_offset);
        LogSnapshot {
            records: Records::read(&tier_view.view),
            durable_log_start: log.durable_log_start(),
            local_start: log.local_start(),
            high_watermark: replica.high_watermark(),
            commit_mark: replica.commit_mark(),
            end: LogEnd::of(log),
            epochs: log.epochs().clone(),
            served_start: replica.leader_epoch().map(|_| log.log_start()),
            log_match: replica.log_match(),
            uploadable: tier_view.leader_epoch.zip(sealed_end),
            sealed_epoch: sealed_end.and_then(|end| records::epoch_before(&tier_view.view, end)),
        }
    }
}

/// A leader's state as its sessions see it. It never changes, so there is nothing to watch.
struct Published(Arc<PublishedState>);

impl LeaderPartition for Published {
    fn published(&self) -> Option<Arc<PublishedState>> {
        Some(Arc::clone(&self.0))
    }

    fn is_opening(&self) -> bool {
        false
    }

    fn watch(&self, _: usize) {}
}

/// Returns the response of a new session. It has at most one batch, so that followers pass through
/// every log end.
fn respond(broker: &Broker, follower: Peer, fetch: Fetch) -> Option<FetchResponse> {
    let published = Arc::new(PublishedState::of(
        broker.replica.as_ref()?,
        &broker.view.role,
    ));
    let mut session = FetchSession::new(follower.broker);
    let update = FetchUpdate {
        key: KEY,
        fetch,
        wants_records: true,
        has_readers: false,
    };
    session.add_fetch(update, |_| Some(Published(Arc::clone(&published))));
    // An empty image has no moves, so nothing is throttled.
    let (image, throttle) = (Image::default(), MoveThrottle::new(u64::MAX));
    let planned = session.plan_response(0, &image, &throttle).or_else(|| {
        session.expire_deferred();
        session.plan_response(0, &image, &throttle)
    })?;
    session.complete(&planned, planned.read(1), broker.now(), &throttle)
}
