//! A test broker with only the parts that replication needs: partitions, storage threads and the
//! reconciler.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use futures::future::{Either, select, select_all};
use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, StorageId, TopicId};
use headwater_core::limits::RESERVED_OFFSETS_MIN;
use headwater_core::metadata::{
    Applied, Command, CreateTopic, EffectiveConfig, FEATURE_LEVEL, FormCluster, Image, LostWrites,
    RegisterBroker, TopicConfig,
};
use headwater_core::names::TopicName;
use headwater_core::node::Session;
use headwater_core::node::{MoveThrottle, Reconciler, ReconcilerConfig};
use headwater_core::replica::{Acks, Outcome, Peer, Rejection};
use headwater_log::{Log, OsDisk, PartitionKey, TopicDisposition, Trash};
use headwater_proto::framing::call;
use headwater_proto::internal::v1;
use headwater_record::Offset;
use headwater_test_support::Proxy;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::Status;
use uuid::Uuid;

use super::super::service::REPLICATE;
use super::super::{Followers, Leaders};
use crate::metadata::Replicas;
use crate::peer::rpc::ZeroCopyService;
use crate::peer::{PeerChannel, Peers};
use crate::runtime::clock::Clock;
use crate::runtime::findings::Findings;
use crate::runtime::limits::REPLICATION_RESPONSE_BYTES_MAX;
use crate::runtime::memory::{
    FollowerMemory, LimitSource, Memory, MemoryLimit, MemoryNeeds, MemorySplit,
};
use crate::runtime::metrics::Metrics;
use crate::runtime::priority::Priority;
use crate::runtime::secret::Secret;
use crate::storage::data_dir::test_storage;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::published::PublishedState;
use crate::storage::partition::registry::Registry;
use crate::storage::partition::shard;
use crate::storage::partition::syncer::ShardEnv;
use crate::storage::partition::wait::Waiter;
use crate::storage::replication::{FetchQueues, SharedProposals};

pub(super) const CLUSTER: ClusterId = ClusterId(Uuid::from_u128(0xC1));
pub(super) const TOPIC: TopicId = TopicId(Uuid::from_u128(0x70));
const TIMEOUT: Duration = Duration::from_secs(60);
const SHARDS: usize = 2;

/// Builds the image of a cluster with one topic.
pub(super) fn cluster_image(brokers: u32, replicas: u32, partitions: u32) -> Image {
    let mut image = Image::default();
    let storage = |broker: u32| StorageId(Uuid::from_u128(u128::from(broker)));
    let form = FormCluster {
        cluster: CLUSTER,
        first_storage: storage(1),
    };
    image.apply(&Command::FormCluster(form)).unwrap();
    for broker in 1..=brokers {
        let register = RegisterBroker {
            storage: storage(broker),
            incarnations: vec![IncarnationId(Uuid::from_u128(u128::from(broker)))],
            node_name: format!("broker-{broker}"),
            version: String::new(),
            feature_level_max: FEATURE_LEVEL,
            addresses: BTreeMap::new(),
            rack: String::new(),
            lost_writes: LostWrites::None,
        };
        let registered = image.apply(&register.into()).unwrap();
        assert!(matches!(registered, Applied::BrokerRegistered(_)));
        let live = Command::UnfenceBroker(peer(&image, BrokerId(broker)));
        image.apply(&live).unwrap();
    }
    let create = CreateTopic {
        id: TOPIC,
        name: TopicName::parse("orders", "default").unwrap(),
        default_namespace: "default".to_owned(),
        partition_count: partitions,
        replication_factor: Some(replicas),
        assignments: Vec::new(),
        config: TopicConfig::default(),
        create_time_ms: 1,
    };
    image.apply(&Command::CreateTopic(create)).unwrap();
    image
}

/// Returns a broker's id with its current epoch.
pub(super) fn peer(image: &Image, broker: BrokerId) -> Peer {
    let epoch = image.broker(broker).unwrap().epoch;
    Peer { broker, epoch }
}

pub(super) struct Nodes {
    nodes: Vec<Node>,
    runtime: Runtime,
}

pub(super) struct Node {
    pub(super) id: BrokerId,
    pub(super) peer: Peer,
    /// The proxy through which other brokers reach this one.
    pub(super) proxy: Proxy,
    image: Arc<ArcSwap<Image>>,
    registry: Arc<Registry>,
    reconciler: Mutex<(Reconciler, Replicas)>,
    /// The requests of this broker's partition leaders to the quorum: to change an ISR, or to
    /// reserve offsets for new records.
    pub(super) proposals: Arc<SharedProposals>,
    peers: Arc<Peers>,
    dir: tempfile::TempDir,
}

impl Nodes {
    /// Starts brokers 1 to `count` and reconciles them with `image`.
    pub(super) fn start(image: &Image, count: u32) -> Nodes {
        let runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = { runtime }.worker_threads(2).enable_all().build().unwrap();
        let addresses = Arc::default();
        let nodes: Vec<Node> = (1..=count)
            .map(|id| Node::start(BrokerId(id), image, &runtime, &addresses))
            .collect();
        let nodes = Nodes { nodes, runtime };
        nodes.reconcile(image);
        nodes
    }

    /// Reconciles every broker with `image`.
    pub(super) fn reconcile(&self, image: &Image) {
        self.nodes.iter().for_each(|node| node.reconcile(image));
    }

    /// Applies the leader's ISR proposals until all replicas of the partition are in sync.
    pub(super) fn bring_in_sync(&self, image: &mut Image, key: PartitionKey) {
        loop {
            let partition = image.partition(key).unwrap();
            if partition.isr.len() == partition.replicas.len() {
                return;
            }
            let leader = self.node(partition.leader.unwrap());
            let change = self.run(leader.proposals.next_command(leader.id));
            image.apply(&change).unwrap();
            self.reconcile(image);
        }
    }

    /// Runs `task` to completion, panicking after a timeout.
    pub(super) fn run<T>(&self, task: impl Future<Output = T>) -> T {
        let task = async { tokio::time::timeout(TIMEOUT, task).await };
        self.runtime.block_on(task).expect("the task timed out")
    }

    /// Like [`Nodes::run`], but also plays the quorum: it applies the commands that leaders propose
    /// to `image`. A leader waits for such a command before its first append in an epoch, and
    /// before a deletion. Only the proposing broker learns of the changed metadata.
    pub(super) fn run_with_quorum<T>(&self, image: &mut Image, task: impl Future<Output = T>) -> T {
        let mut task = pin!(task);
        loop {
            let nodes = self.nodes.iter();
            let proposals = nodes.map(|node| Box::pin(node.proposals.next_command(node.id)));
            match self.run(select(task.as_mut(), select_all(proposals))) {
                Either::Left((result, _)) => return result,
                Either::Right(((command, index, _), _)) => {
                    image.apply(&command).unwrap();
                    self.nodes[index].reconcile(image);
                }
            }
        }
    }

    pub(super) fn node(&self, id: BrokerId) -> &Node {
        &self.nodes[id.0 as usize - 1]
    }

    /// Returns the leader and follower of a partition with two replicas.
    pub(super) fn leader_and_follower(&self, key: PartitionKey) -> (&Node, &Node) {
        let image = self.nodes[0].image.load();
        let partition = image.partition(key).unwrap();
        let leader = partition.leader.unwrap();
        let follower = partition.replicas.iter().find(|broker| **broker != leader);
        (self.node(leader), self.node(*follower.unwrap()))
    }
}

impl Node {
    fn start(
        id: BrokerId,
        image: &Image,
        runtime: &Runtime,
        addresses: &Arc<Mutex<HashMap<BrokerId, SocketAddr>>>,
    ) -> Node {
        let dir = tempfile::tempdir().unwrap();
        let disk = Arc::new(OsDisk::open(dir.path()).unwrap());
        let storage = test_storage(disk, SHARDS);
        let log = storage.env().clone();
        let metrics = Metrics::register(&mut Default::default());
        let (clock, fetches) = (Clock::start(None), Arc::<FetchQueues>::default());
        let proposals = Arc::<SharedProposals>::default();
        let env = Arc::new(ShardEnv {
            calls: Arc::default(),
            priority: Priority::new(Default::default()),
            storage,
            metrics: metrics.clone(),
            clock: clock.clone(),
            retention_interval: Duration::from_millis(100),
            sync_interval_min: Duration::ZERO,
            fetches: fetches.clone(),
            proposals: proposals.clone(),
            session: Session::never_expiring(),
        });
        let shards = (0..SHARDS).map(|index| shard::start(index, env.clone()).unwrap());
        let registry = Arc::new(Registry::new(shards.collect(), log.marks.clone()));
        let config = ReconcilerConfig {
            producer_memory: headwater_log::ProducerMemory::new(96 << 20),
            tenants: Default::default(),
            defaults: EffectiveConfig::default(),
            background_sync_ms: 10_000,
            tier: None,
            index_interval_bytes: 4_096,
            segment_bytes_divisor: 1,
            reserved_offsets_min: RESERVED_OFFSETS_MIN,
        };
        let trash = Trash::open(log, |_| TopicDisposition::Keep).unwrap().0;
        let replicas = Replicas {
            own_id: id,
            registry: registry.clone(),
            findings: Findings::default(),
            metrics,
        };
        let reconciler = (Reconciler::new(id, config, trash), replicas);
        let secret = dir.path().join("secret");
        std::fs::write(&secret, "7".repeat(64)).unwrap();
        let peers = Arc::new(Peers::new(
            Arc::new(Secret::read(&secret, None).unwrap()),
            None,
            2 << 20,
        ));
        let image = Arc::new(ArcSwap::from_pointee(image.clone()));
        let peer = peer(&image.load(), id);
        let proxy = runtime.block_on(serve(id, image.clone(), registry.clone(), clock.clone()));
        addresses.lock().insert(id, proxy.address());
        let (connections, addresses) = (peers.clone(), addresses.clone());
        let connect = move |_: &Image, broker: BrokerId| -> Option<PeerChannel> {
            let address = addresses.lock().get(&broker).copied()?;
            connections.channel_to_address(&address.to_string())
        };
        let newest = image.clone();
        let newest = Arc::new(move || newest.load_full());
        let followers = Followers {
            cluster: CLUSTER,
            own_id: id,
            image: newest,
            fetches,
            registry: registry.clone(),
            connect: Arc::new(connect),
            clock,
            // Smaller than many responses, so that every test also checks that a response larger
            // than the budget still arrives.
            memory: FollowerMemory::new(64 << 10),
            transfers: None,
            priority: Priority::new(Default::default()),
            network_runtime: runtime.handle().clone(),
        };
        runtime.spawn(followers.start(Box::pin(std::future::pending())).unwrap());
        Node {
            id,
            peer,
            proxy,
            image,
            registry,
            reconciler: Mutex::new(reconciler),
            proposals,
            peers,
            dir,
        }
    }

    pub(super) fn reconcile(&self, image: &Image) {
        self.image.store(Arc::new(image.clone()));
        let image = self.image.load_full();
        let (reconciler, replicas) = &mut *self.reconciler.lock();
        reconciler.reconcile(replicas, image);
    }

    pub(super) fn dispose(&self) {
        let (reconciler, replicas) = &mut *self.reconciler.lock();
        reconciler.maintain(replicas);
    }

    /// Whether the partition's log exists on this broker's disk.
    pub(super) fn has_files(&self, key: PartitionKey) -> bool {
        self.dir.path().join(Log::dir(key)).exists()
    }

    pub(super) fn handle(&self, key: PartitionKey) -> Option<Arc<PartitionHandle>> {
        self.registry.get(key)
    }

    pub(super) fn published(&self, key: PartitionKey) -> Arc<PublishedState> {
        self.registry.get(key).unwrap().published().unwrap()
    }

    /// Waits until the partition's published state satisfies `condition`.
    pub(super) async fn wait_until(
        &self,
        key: PartitionKey,
        condition: impl Fn(&PublishedState) -> bool,
    ) {
        let handle = self.registry.get(key).unwrap();
        let waiter = Arc::new(Waiter::default());
        loop {
            handle.publisher.watch(&waiter, 0);
            if handle
                .published()
                .is_some_and(|published| condition(&published))
            {
                return;
            }
            waiter.updated().await;
        }
    }

    /// Returns all batches of the log.
    pub(super) fn log_bytes(&self, key: PartitionKey) -> Bytes {
        let view = self.published(key).view.clone();
        let read = view.read(view.log_start(), Offset::MAX, usize::MAX);
        read.unwrap().bytes
    }

    /// Appends a record of `bytes` bytes.
    pub(super) async fn append(
        &self,
        key: PartitionKey,
        acks: Acks,
        bytes: usize,
    ) -> Result<Outcome, Rejection> {
        let partition = self.registry.get(key).unwrap();
        partition.start_append(acks, bytes).await.unwrap()
    }

    /// Opens a replication stream to this broker, posing as `peer`.
    pub(super) async fn open_stream(&self, cluster: String, peer: Peer) -> Result<(), Status> {
        let (requests, body) = mpsc::channel(1);
        let follower = v1::ReplicateFollower {
            cluster_id: cluster,
            broker_id: peer.broker.0 as i32,
            broker_epoch: peer.epoch.0 as i64,
        };
        let first = v1::ReplicateRequest {
            follower: Some(follower),
            fetches: Vec::new(),
            downloads: Vec::new(),
            padding: Default::default(),
        };
        requests.try_send(first).unwrap();
        let channel = self
            .peers
            .channel_to_address(&self.proxy.address().to_string())
            .unwrap();
        let body = ReceiverStream::new(body);
        call::<_, _, v1::ReplicateResponse>(
            channel,
            REPLICATE,
            body,
            REPLICATION_RESPONSE_BYTES_MAX,
        )
        .await
        .map(drop)
    }
}

/// Serves a broker's partitions to followers.
async fn serve(
    own_id: BrokerId,
    image: Arc<ArcSwap<Image>>,
    registry: Arc<Registry>,
    clock: Clock,
) -> Proxy {
    let limit = MemoryLimit {
        bytes: 1 << 30,
        source: LimitSource::Setting,
    };
    let split = MemorySplit::divide(&limit, &MemoryNeeds::default()).unwrap();
    let (serving, stopped_serving) = watch::channel(false);
    let leaders = Leaders {
        cluster: CLUSTER,
        image: Arc::new(move || image.load_full()),
        registry,
        memory: Memory::new(&split, false).peers,
        clock,
        throttle: MoveThrottle::new(u64::MAX),
        streams: Default::default(),
        own_id,
        transfers: None,
        cross_zone: Metrics::register(&mut Default::default()).cross_zone,
        stopped_serving,
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = Proxy::start(listener.local_addr().unwrap());
    let served = tonic::transport::Server::builder()
        .add_service(ZeroCopyService(Arc::new(leaders)))
        .serve_with_incoming(TcpListenerStream::new(listener));
    tokio::spawn(async move {
        drop(served.await);
        drop(serving);
    });
    proxy
}
