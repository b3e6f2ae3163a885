//! The replicas of one partition, with a real metadata image in place of the quorum.

use headwater_record::batches;

use super::follower::{Responses, fetch_response};
use super::*;
use crate::ids::{ClusterId, TopicId};
use crate::metadata::testing::{STORAGE, create, peer, register, registration};
use crate::metadata::{
    Command, FormCluster, GAPS_LEVEL, Image, LostWrites, OffsetBounds, Partition,
};
use crate::node::{LeaderProposal, LeaderProposals};
use crate::role::Role;

const KEY: PartitionKey = PartitionKey {
    topic: Uuid::from_u128(1),
    index: 0,
};

/// If the cluster still changes after this many rounds of messages, it is assumed to loop forever.
const ROUNDS_MAX: usize = 30;

/// Brokers are numbered from 1, and broker 1 leads first. No message arrives unless a test asks for it.
pub(super) struct Cluster {
    image: Image,
    config: ReplicaConfig,
    brokers: Vec<Broker>,
    /// The responses to clients that no test has taken yet.
    responses: Responses,
    /// The number of logs that were discarded to be copied again.
    pub(super) discard_count: usize,
}

struct Broker {
    harness: Harness,
    role: Option<Role>,
}

impl Broker {
    fn open(disk: Arc<SimDisk>, config: &ReplicaConfig) -> Broker {
        Broker {
            harness: Harness::open(disk, config.clone()),
            role: None,
        }
    }
}

impl Cluster {
    pub(super) fn new(broker_count: u32, min_in_sync: usize) -> Cluster {
        Cluster::with(GAPS_LEVEL, Durability::Fsync, broker_count, min_in_sync)
    }

    pub(super) fn with(
        feature_level: u32,
        durability: Durability,
        broker_count: u32,
        min_in_sync: usize,
    ) -> Cluster {
        let config = ReplicaConfig {
            min_in_sync,
            ..config(durability)
        };
        let ids: Vec<u32> = (1..=broker_count).collect();
        let empty = |_| Broker::open(Arc::new(SimDisk::new(8)), &config);
        let mut cluster = Cluster {
            image: Image::empty_at(feature_level),
            brokers: ids.iter().map(empty).collect(),
            config,
            responses: Vec::new(),
            discard_count: 0,
        };
        cluster.apply(Command::FormCluster(FormCluster {
            cluster: ClusterId(Uuid::from_u128(1)),
            first_storage: STORAGE,
        }));
        for &id in &ids {
            cluster.apply(register(id.into(), &[id.into()]));
            cluster.unfence(id);
        }
        let mut topic = create("orders", 1, 1);
        topic.id = TopicId(KEY.topic);
        topic.assignments = vec![ids.iter().copied().map(BrokerId).collect()];
        topic.config.durability = Some(durability);
        topic.config.min_in_sync_replicas = Some(min_in_sync as u32);
        cluster.apply(Command::CreateTopic(topic));
        cluster.settle(&ids);
        cluster
    }

    pub(super) fn apply(&mut self, command: Command) {
        self.image.apply(&command).unwrap();
    }

    pub(super) fn fence(&mut self, id: u32) {
        self.apply(Command::FenceBroker(peer(&self.image, id)));
    }

    pub(super) fn unfence(&mut self, id: u32) {
        self.apply(Command::UnfenceBroker(peer(&self.image, id)));
    }

    /// Unfences the broker, and makes it the leader in an unclean election.
    pub(super) fn elect_unclean(&mut self, id: u32) {
        self.unfence(id);
        self.apply(Command::ElectUncleanLeader {
            partition: KEY,
            broker: BrokerId(id),
        });
    }

    /// Restarts the broker and registers its new process. If `lost_writes` says that writes may be
    /// lost, the disk drops all unsynced writes.
    pub(super) fn restart(&mut self, id: u32, lost_writes: LostWrites) {
        let mut register = registration(id.into(), &[100 + u128::from(self.image.revision().0)]);
        let previous = self.image.broker(BrokerId(id)).unwrap().incarnation;
        register.incarnations.insert(0, previous);
        register.lost_writes = lost_writes;
        self.apply(register.into());
        let mut disk = self.broker(id).disk.clone();
        if lost_writes != LostWrites::None {
            disk = Arc::new(disk.crash(headwater_log::sim::Survival::Nothing));
        }
        self.brokers[id as usize - 1] = Broker::open(disk, &self.config);
        self.unfence(id);
    }

    pub(super) fn partition(&self) -> &Partition {
        self.image.partition(KEY).unwrap()
    }

    pub(super) fn bounds(&self) -> &OffsetBounds {
        self.partition().bounds.as_deref().unwrap()
    }

    pub(super) fn limit(&self) -> u64 {
        self.bounds().limit.get()
    }

    /// Returns the start and the end of each range of offsets that was skipped after a loss.
    pub(super) fn gaps(&self) -> Vec<(u64, u64)> {
        let gaps = self.bounds().gaps.iter();
        gaps.map(|gap| (gap.start.get(), gap.end.get())).collect()
    }

    pub(super) fn broker(&mut self, id: u32) -> &mut Harness {
        &mut self.brokers[id as usize - 1].harness
    }

    pub(super) fn serves(&mut self, id: u32) -> bool {
        self.broker(id).replica.leader_epoch().is_some()
    }

    /// Returns the offsets of the broker's records, from its log start on.
    pub(super) fn records(&mut self, id: u32) -> Vec<u64> {
        let view = self.broker(id).replica.view();
        let (mut offsets, mut next) = (Vec::new(), view.local_start());
        while next < view.end() {
            let slice = view.read(next, Offset::MAX, 1 << 20).unwrap();
            for batch in batches(slice.bytes) {
                let header = *batch.unwrap().header();
                if !header.is_filler() {
                    offsets.extend(header.base_offset.max(next).get()..header.end_offset().get());
                }
            }
            next = slice.next_offset;
        }
        offsets
    }

    pub(super) fn run(&mut self, id: u32, input: Input) {
        let (_, responses) = self.broker(id).run(input);
        self.responses.extend(responses);
    }

    /// Submits a batch of `count` records.
    pub(super) fn write(&mut self, id: u32, count: usize) {
        let request = self.broker(id).request(batch_of(count, None));
        self.run(id, Input::Append(request));
    }

    /// Returns the results that clients have received since the last call.
    pub(super) fn take_results(&mut self) -> Vec<Result<Outcome, Rejection>> {
        self.responses.drain(..).map(|(_, it)| it).collect()
    }

    /// Commits a batch of `count` records among the brokers `ids`. The first of them must be the
    /// leader. Returns the batch's base offset.
    pub(super) fn commit(&mut self, ids: &[u32], count: usize) -> u64 {
        self.settle(ids);
        self.write(ids[0], count);
        self.settle(ids);
        let results = self.take_results();
        assert_eq!(results.len(), 1, "{results:?}");
        appended_range(&results[0]).0
    }

    /// Gives the broker its current role.
    pub(super) fn reconcile(&mut self, id: u32) {
        let role = Role::from_metadata(&self.image, self.partition(), BrokerId(id));
        let known = &mut self.brokers[id as usize - 1].role;
        if !known.as_ref().is_some_and(|it| it.is_equivalent(&role)) {
            *known = Some(role.clone());
            self.run(id, role.into());
        }
    }

    /// Applies the broker's last proposals to the image.
    pub(super) fn propose(&mut self, id: u32) {
        let (harness, mut proposals) = (self.broker(id), LeaderProposals::default());
        let isr = harness.proposed.take().map(LeaderProposal::Isr);
        let offsets = harness.reserved.take().map(LeaderProposal::Offsets);
        for proposal in isr.into_iter().chain(offsets) {
            proposals.push(KEY, proposal);
        }
        while let Some(command) = proposals.take_command(BrokerId(id)) {
            self.apply(command);
        }
    }

    /// Sends the follower's fetch to the leader, and the response back.
    pub(super) fn fetch(&mut self, id: u32, leader: u32) {
        let Some(fetch) = self.broker(id).replica.fetch else {
            return;
        };
        let follower = peer(&self.image, id);
        self.run(leader, Input::FetchReceived { follower, fetch });
        if !self.broker(leader).replica.is_recovering() {
            let response = fetch_response(self.broker(leader), fetch, 1 << 20);
            self.run(id, response.map_or_else(Input::Diverged, Input::Replicate));
        }
        let log_match = self.broker(id).replica.log_match();
        if Disposal::decide(self.partition(), BrokerId(id), log_match) == Disposal::Reset {
            self.brokers[id as usize - 1] = Broker::open(Arc::new(SimDisk::new(8)), &self.config);
            self.discard_count += 1;
        }
    }

    /// Delivers the messages among these brokers and the quorum, until nothing changes.
    pub(super) fn settle(&mut self, ids: &[u32]) {
        for _ in 0..ROUNDS_MAX {
            let before = self.state();
            ids.iter().for_each(|&id| self.reconcile(id));
            let leader = self.partition().leader.map(|id| id.0);
            if let Some(leader) = leader.filter(|id| ids.contains(id)) {
                ids.iter().for_each(|&id| self.fetch(id, leader));
            }
            ids.iter().for_each(|&id| self.propose(id));
            if self.state() == before {
                return;
            }
        }
        panic!("the cluster does not settle: {}", self.state());
    }

    fn state(&self) -> String {
        let replicas: Vec<_> = self.brokers.iter().map(|it| &it.harness.replica).collect();
        format!("{:?} {replicas:?}", self.partition())
    }
}
