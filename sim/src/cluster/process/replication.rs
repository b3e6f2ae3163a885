//! The replication streams of a process, as follower and as leader.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, Peer};
use headwater_core::node::transfer::{Download, Notices, Packer, Resolver, SweepSchedule};
use headwater_core::node::{
    FetchQueue, FetchResponse, FetchSession, FetchUpdate, LeaderPartition, MoveThrottle,
    PublishedState, Standing,
};
use headwater_log::PartitionKey;

use super::TransferEvent;
use super::replicas::{LocalPartition, Replicas};
use crate::cluster::machine::MachineId;
use crate::cluster::scenario::Scenario;
use crate::cluster::simulation::Simulation;
use crate::cluster::stream::{Direction, Frame, StreamId};

const FETCHES_PER_FRAME_MAX: usize = 8;

pub(super) struct Replication {
    /// The streams of this process's followers, by leader.
    followers: BTreeMap<BrokerId, FollowerStream>,
    sessions: BTreeMap<StreamId, (Peer, FetchSession<WatchedPartition>)>,
    throttle: MoveThrottle,
    pub(super) packer: Option<Arc<Packer>>,
    pub(super) is_flushing: bool,
    pub(super) sweeps: SweepSchedule,
}

#[derive(Default)]
struct FollowerStream {
    queue: FetchQueue,
    resolver: Resolver,
    stream: Option<StreamId>,
    /// Set after a failed attempt to connect, until the next tick.
    is_backing_off: bool,
}

struct WatchedPartition(Rc<LocalPartition>, StreamId);

impl LeaderPartition for WatchedPartition {
    fn published(&self) -> Option<Arc<PublishedState>> {
        self.0.published()
    }

    fn is_opening(&self) -> bool {
        false
    }

    fn watch(&self, token: usize) {
        self.0.watchers.borrow_mut().push((self.1, token));
    }
}

fn lookup(
    replicas: &Replicas,
    stream: StreamId,
) -> impl Fn(PartitionKey) -> Option<WatchedPartition> {
    move |key| {
        Some(WatchedPartition(
            replicas.partitions.get(&key)?.clone(),
            stream,
        ))
    }
}

impl Replication {
    pub(super) fn new(registration: Peer, scenario: &Scenario) -> Replication {
        Replication {
            followers: BTreeMap::new(),
            sessions: BTreeMap::new(),
            throttle: MoveThrottle::new(scenario.move_bytes_per_second),
            packer: scenario
                .transfers
                .as_ref()
                .map(|it| Packer::new(registration, it.packer)),
            is_flushing: false,
            sweeps: SweepSchedule::default(),
        }
    }

    pub(super) fn queue(&mut self, leader: BrokerId) -> &mut FetchQueue {
        &mut self.followers.entry(leader).or_default().queue
    }

    pub(super) fn resolver(&mut self, stream: StreamId) -> Option<&mut Resolver> {
        let follower = self
            .followers
            .values_mut()
            .find(|it| it.stream == Some(stream))?;
        Some(&mut follower.resolver)
    }

    pub(super) fn wake(&mut self, partition: &LocalPartition) {
        for (stream, token) in partition.watchers.take() {
            if let Some((_, session)) = self.sessions.get_mut(&stream) {
                session.wake(token);
            }
        }
    }

    pub(super) fn on_replica_added(&mut self, replicas: &Replicas) {
        for (stream, (_, session)) in &mut self.sessions {
            session.retry_unmatched_fetches(lookup(replicas, *stream));
        }
    }
}

impl Simulation {
    /// Drops closed streams, and runs the timers of the others.
    pub(super) fn tick_replication(&mut self, id: MachineId) {
        let Some(process) = self.machines[id.0].process.as_mut() else {
            return;
        };
        let now_ms = process.clock.now().monotonic_ms;
        let serving = process.serving.as_mut().expect("the logs are open");
        let replication = &mut serving.replication;
        // A broker remembers an added replica until a session has a fetch to match with it.
        replication.on_replica_added(&serving.replicas);
        for follower in replication.followers.values_mut() {
            follower
                .stream
                .take_if(|it| !self.streams.is_client_open(*it));
            follower.is_backing_off = false;
            follower.queue.refetch(now_ms);
        }
        let sessions = &mut replication.sessions;
        sessions.retain(|stream, _| self.streams.is_server_open(*stream));
        for (_, session) in sessions.values_mut() {
            if session.deadline_ms().is_some_and(|ms| ms <= now_ms) {
                session.expire_deferred();
            }
        }
        self.send_fetches(id);
        self.send_fetch_responses(id);
    }

    pub(super) fn send_fetches(&mut self, id: MachineId) {
        let Some(serving) = self.serving(id) else {
            return;
        };
        let followers = serving.replication.followers.iter_mut();
        let unconnected: Vec<BrokerId> = followers
            .filter(|(_, it)| it.stream.is_none() && !it.queue.is_empty())
            .filter_map(|(leader, it)| {
                (!std::mem::replace(&mut it.is_backing_off, true)).then_some(*leader)
            })
            .collect();
        for leader in unconnected {
            self.open_replication_stream(id, leader);
        }
        let has_racks = self.scenario.has_racks;
        let serving = self.serving(id).expect("the logs are open");
        let mut frames = Vec::new();
        for follower in serving.replication.followers.values_mut() {
            while let Some(stream) = follower.stream {
                let mut updates = follower.queue.take_updates(FETCHES_PER_FRAME_MAX);
                for update in &mut updates {
                    update.has_readers = has_racks && update.key.index % 2 == 0;
                }
                if updates.is_empty() {
                    break;
                }
                frames.push((stream, Frame::Fetches(updates)));
            }
        }
        for (stream, frame) in frames {
            self.send_frame(stream, Direction::ToServer, frame);
        }
    }

    fn open_replication_stream(&mut self, id: MachineId, leader: BrokerId) -> Option<()> {
        let (client, follower) = (self.process(id)?.id, self.serving(id)?.registration);
        let target = self.resolve(id, leader)?;
        self.serving(target)?;
        if !Standing::of(&self.metadata(target)?.image, follower).is_registered() {
            return None;
        }
        let server = self.process(target)?.id;
        let stream = self.connect(client, server)?;
        let packer = self.serving(target)?.replication.packer.clone();
        let session = (
            follower,
            FetchSession::new(follower.broker).with_packer(packer),
        );
        let sessions = &mut self.serving(target)?.replication.sessions;
        // The follower has closed its earlier streams, but they may still deliver fetches.
        sessions.retain(|_, (other, _)| other.broker != follower.broker);
        sessions.insert(stream, session);
        let follower = self.serving(id)?.replication.followers.get_mut(&leader)?;
        follower.stream = Some(stream);
        follower.queue.reset();
        follower.resolver = Resolver::default();
        Some(())
    }

    pub(in crate::cluster) fn on_follower_fetches(
        &mut self,
        id: MachineId,
        stream: StreamId,
        updates: Vec<FetchUpdate>,
    ) {
        let Some(serving) = self.serving(id) else {
            return;
        };
        let Some((follower, session)) = serving.replication.sessions.get_mut(&stream) else {
            return;
        };
        for update in updates {
            let shard = serving.replicas.shard(update.key);
            shard.on_follower_fetch(update.key, *follower, update.fetch);
            if update.wants_records {
                session.add_fetch(update, lookup(&serving.replicas, stream));
            }
        }
        self.send_fetch_responses(id);
        self.flush(id);
    }

    pub(super) fn send_fetch_responses(&mut self, id: MachineId) {
        let bytes_max = self.scenario.response_bytes_max;
        let Some(process) = self.process(id) else {
            return;
        };
        let (Some(metadata), Some(serving)) = (&process.metadata, &mut process.serving) else {
            return;
        };
        let (now, image) = (process.clock.now(), &metadata.image);
        let throttle = &serving.replication.throttle;
        let mut frames = Vec::new();
        for (stream, (_, session)) in &mut serving.replication.sessions {
            let notices = session.poll_transfers(now.monotonic_ms);
            if !notices.is_empty() {
                frames.push((*stream, Frame::Notices(notices)));
            }
            let mut responses = Vec::new();
            while let Some(planned) = session.plan_response(now.monotonic_ms, image, throttle) {
                let cached = planned.read_nowait(bytes_max);
                let payload = cached.map_or_else(|| planned.read(bytes_max), Ok);
                responses.extend(session.complete(&planned, payload, now, throttle));
            }
            if !responses.is_empty() {
                frames.push((*stream, Frame::FetchResponses(responses)));
            }
        }
        for (stream, frame) in frames {
            self.send_frame(stream, Direction::ToClient, frame);
        }
    }

    pub(in crate::cluster) fn on_notices(
        &mut self,
        id: MachineId,
        stream: StreamId,
        notices: Notices,
    ) -> Option<()> {
        self.serving(id)?
            .replication
            .resolver(stream)?
            .on_notices(&notices);
        let process = self.process(id)?.id;
        for offer in notices.offers {
            self.request_transfer(process, TransferEvent::Get(stream, offer));
        }
        Some(())
    }

    pub(in crate::cluster) fn on_download(
        &mut self,
        id: MachineId,
        stream: StreamId,
        download: Download,
    ) -> Option<()> {
        let now_ms = self.process(id)?.clock.now().monotonic_ms;
        let (_, session) = self.serving(id)?.replication.sessions.get_mut(&stream)?;
        session.on_download(download, now_ms);
        self.send_fetch_responses(id);
        Some(())
    }

    pub(in crate::cluster) fn on_fetch_responses(
        &mut self,
        id: MachineId,
        stream: StreamId,
        responses: Vec<FetchResponse>,
    ) {
        for _ in responses.iter().filter(|it| !it.references.is_empty()) {
            self.check.counts.count("responses through the bucket");
        }
        let Some(process) = self.process(id) else {
            return;
        };
        let now_ms = process.clock.now().monotonic_ms;
        let serving = process.serving.as_mut().expect("the logs are open");
        let mut followers = serving.replication.followers.values_mut();
        let Some(follower) = followers.find(|it| it.stream == Some(stream)) else {
            return;
        };
        for response in responses {
            let key = response.key;
            if !response.completes_fetch() || follower.queue.mark_responded(key, now_ms) {
                let input = follower
                    .resolver
                    .resolve(response)
                    .expect("a leader sends valid batches");
                serving.replicas.shard(key).push_input(key, input);
            }
        }
        self.flush(id);
    }
}
