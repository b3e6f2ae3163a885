//! In-memory brokers that follow the protocol and inject faults on request. All brokers of a
//! cluster share the same records.

mod consume;
mod partition;
mod produce;
mod queue;
mod topics;

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
pub(crate) use consume::status;
use headwater_client::{Client, ClientConfig};
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_server::ClusterServiceServer;
use headwater_proto::v1::consumer_service_server::ConsumerServiceServer;
use headwater_proto::v1::producer_service_server::ProducerServiceServer;
use headwater_proto::v1::queue_service_server::QueueServiceServer;
use headwater_proto::v1::topic_service_server::TopicServiceServer;
use headwater_wait::Wait;
pub(crate) use partition::FakePartition;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio_stream::wrappers::TcpListenerStream;

/// A fault to inject for an incoming batch.
#[derive(Clone, Debug)]
pub(crate) enum Fault {
    /// No fault.
    None,
    /// The batch is rejected.
    Reject {
        reason: &'static str,
        retriable: bool,
    },
    /// The stream ends before the batch is stored.
    DisconnectBeforeAppend,
    /// The batch is stored, and the stream ends before the response.
    DisconnectAfterAppend,
    /// The batch is stored but never acknowledged.
    DropAck,
}

/// A batch as it was received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReceivedBatch {
    pub(crate) stream: u64,
    pub(crate) partition: i32,
    pub(crate) window: u32,
    pub(crate) bytes: Bytes,
}

pub(crate) struct State {
    pub(crate) cluster_id: String,
    /// Addresses of the brokers; their ids count from 1.
    pub(crate) brokers: Vec<String>,
    /// Ids of the stopped brokers.
    pub(crate) stopped: HashSet<i32>,
    /// Ids of the brokers that keep their connections open but never respond.
    pub(crate) frozen: HashSet<i32>,
    /// Id of the coordinator of all groups.
    pub(crate) coordinator: i32,
    /// Number of metadata requests received.
    pub(crate) metadata_requests: usize,
    pub(crate) topics: BTreeMap<String, Vec<FakePartition>>,
    /// Each incoming batch consumes the next fault.
    pub(crate) faults: VecDeque<Fault>,
    pub(crate) arrivals: Vec<ReceivedBatch>,
    /// While set, batches are stored but their acknowledgements are held back.
    pub(crate) hold_acks: bool,
    pub(crate) credit_bytes: i64,
    /// Peak unacknowledged bytes on a stream. Only measured while several batches are
    /// unacknowledged, because a single batch may exceed the credit.
    pub(crate) outstanding_bytes_max: i64,
    /// Peak unacknowledged batches of one partition.
    pub(crate) outstanding_batches_max: usize,
    pub(crate) next_stream: u64,
    pub(crate) next_producer: i64,
    pub(crate) named_producers: HashMap<String, (i64, i32)>,
    /// Each subscription message consumes the next status in this queue. A status other than `Ok`
    /// ends the stream.
    pub(crate) subscribe_faults: VecDeque<tonic::Status>,
    /// Each attempt to join a group fails with the next status in this queue.
    pub(crate) join_faults: VecDeque<tonic::Status>,
    pub(crate) subscriptions: Vec<v1::SubscribeRequest>,
    /// Maximum batches per subscription message.
    pub(crate) batches_per_message_max: usize,
    pub(crate) queue: queue::FakeQueue,
}

pub(crate) struct Shared {
    pub(crate) state: Mutex<State>,
    /// Notified when acknowledgements are released or records are appended.
    pub(crate) changed: Notify,
    pub(crate) draining: watch::Sender<bool>,
}

/// Returns the broker's id if the request disables forwarding.
pub(crate) fn broker_id_if_direct<T>(request: &tonic::Request<T>, id: i32) -> Option<i32> {
    request
        .metadata()
        .contains_key("headwater-direct")
        .then_some(id)
}

impl State {
    /// Returns `NOT_LEADER` if broker `id` does not lead the partition. Without an id the request
    /// is forwarded, which succeeds if the leader is running.
    pub(crate) fn not_leader_error(
        &self,
        id: Option<i32>,
        topic: &str,
        partition: i32,
    ) -> Option<v1::Error> {
        let leader = self.topics.get(topic)?[partition as usize].leader;
        let leader_id = leader as i32 + 1;
        if id.map_or(!self.stopped.contains(&leader_id), |id| id == leader_id) {
            return None;
        }
        let mut error = partition::rejection("NOT_LEADER", true);
        let details = [
            ("leader_address", self.brokers[leader].clone()),
            ("topic", topic.to_owned()),
            ("partition", partition.to_string()),
        ];
        let details = details.map(|(name, value)| (name.to_owned(), value));
        error.metadata.extend(details);
        Some(error)
    }
}

impl Shared {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no test panics under the lock")
    }
}

/// A running fake broker. Stops when dropped.
pub(crate) struct FakeBroker {
    pub(crate) shared: Arc<Shared>,
    pub(crate) address: SocketAddr,
    id: i32,
    server: JoinHandle<()>,
    freeze: Arc<Notify>,
}

impl FakeBroker {
    /// Starts a broker with a topic `t` of `partitions` partitions.
    pub(crate) async fn start(partitions: usize) -> FakeBroker {
        let state = State {
            // Use a random cluster id. Another test's broker may take the port of a stopped one,
            // and a client must not mistake it for the same cluster.
            cluster_id: rand::random::<u64>().to_string(),
            brokers: Vec::new(),
            stopped: HashSet::new(),
            frozen: HashSet::new(),
            coordinator: 1,
            metadata_requests: 0,
            topics: BTreeMap::new(),
            faults: VecDeque::new(),
            arrivals: Vec::new(),
            hold_acks: false,
            credit_bytes: 8 << 20,
            outstanding_bytes_max: 0,
            outstanding_batches_max: 0,
            next_stream: 0,
            next_producer: 1,
            named_producers: HashMap::new(),
            subscribe_faults: VecDeque::new(),
            join_faults: VecDeque::new(),
            subscriptions: Vec::new(),
            batches_per_message_max: 1,
            queue: queue::FakeQueue::default(),
        };
        let shared = Arc::new(Shared {
            state: Mutex::new(state),
            changed: Notify::new(),
            draining: watch::channel(false).0,
        });
        let fake = FakeBroker::add(shared).await;
        fake.add_topic("t", partitions);
        fake
    }

    /// Starts another broker in the same cluster.
    pub(crate) async fn join(&self) -> FakeBroker {
        FakeBroker::add(Arc::clone(&self.shared)).await
    }

    async fn add(shared: Arc<Shared>) -> FakeBroker {
        let listener = TcpListener::bind("127.0.0.1:0")
            .await
            .expect("a port is free");
        let address = listener.local_addr().expect("it is bound");
        let id = {
            let brokers = &mut shared.state().brokers;
            brokers.push(address.to_string());
            brokers.len() as i32
        };
        let freeze = Arc::default();
        let server = serve(Arc::clone(&shared), id, listener, Arc::clone(&freeze));
        FakeBroker {
            shared,
            address,
            id,
            server,
            freeze,
        }
    }

    /// Makes this broker the leader of these partitions of `t`.
    pub(crate) fn lead(&self, partitions: impl IntoIterator<Item = usize>) {
        for partition in partitions {
            let topics = &mut self.state().topics;
            topics.get_mut("default/t").expect("it is there")[partition].leader =
                self.id as usize - 1;
        }
        self.shared.changed.notify_waiters();
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.shared.state()
    }

    pub(crate) fn add_topic(&self, name: &str, partitions: usize) {
        let partitions = (0..partitions).map(|_| FakePartition::default()).collect();
        self.state()
            .topics
            .insert(format!("default/{name}"), partitions);
    }

    pub(crate) fn set_faults(&self, faults: impl IntoIterator<Item = Fault>) {
        self.state().faults = faults.into_iter().collect();
    }

    pub(crate) fn hold_acks(&self, hold: bool) {
        self.state().hold_acks = hold;
        self.shared.changed.notify_waiters();
    }

    /// Stops the broker and breaks all its connections.
    pub(crate) async fn stop(&mut self) {
        self.state().stopped.insert(self.id);
        self.server.abort();
        let _ = (&mut self.server).await;
        let is_closed = async || TcpStream::connect(self.address).await.is_err();
        Wait::seconds(60)
            .every_ms(1)
            .until("the port closes", is_closed)
            .await;
    }

    /// Stops responding but keeps the connections open, like a suspended process or a lost node.
    pub(crate) async fn freeze(&self) {
        self.freeze.notify_one();
        self.wait_until("it is frozen", |state| state.frozen.contains(&self.id))
            .await;
    }

    /// Restarts at the same address with the same records.
    pub(crate) async fn restart(&mut self) {
        let bind = async || TcpListener::bind(self.address).await;
        let listener = Wait::seconds(60)
            .every_ms(10)
            .until("the port is free", bind)
            .await;
        self.state().stopped.remove(&self.id);
        let freeze = Arc::clone(&self.freeze);
        self.server = serve(Arc::clone(&self.shared), self.id, listener, freeze);
    }

    /// A client with a short backoff.
    pub(crate) fn client(&self) -> Client {
        Client::connect_lazy(self.config()).expect("the address is well-formed")
    }

    pub(crate) fn config(&self) -> ClientConfig {
        ClientConfig::new(self.address.to_string())
            .backoff(Duration::from_millis(2), Duration::from_millis(20))
    }

    /// Values of a partition of `t`, in order.
    pub(crate) fn values(&self, partition: usize) -> Vec<String> {
        self.state().topics["default/t"][partition].values()
    }

    /// Waits until `check` holds.
    pub(crate) async fn wait_until(&self, description: &str, check: impl Fn(&State) -> bool) {
        Wait::seconds(10)
            .every_ms(5)
            .until(description, async || check(&self.state()))
            .await;
    }
}

impl Drop for FakeBroker {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// Runs the server on its own runtime, so that aborting the returned task breaks all connections.
fn serve(
    shared: Arc<Shared>,
    id: i32,
    listener: TcpListener,
    freeze: Arc<Notify>,
) -> JoinHandle<()> {
    let (stop, mut stopped) = tokio::sync::oneshot::channel::<()>();
    let runtime = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("a runtime can be made");
        let listener = listener.into_std().expect("it is a socket");
        let is_frozen = runtime.block_on(async {
            let listener = TcpListener::from_std(listener).expect("it is a socket");
            let server = tonic::transport::Server::builder()
                .add_service(
                    ProducerServiceServer::new(produce::Producer(Arc::clone(&shared), id))
                        .max_decoding_message_size(64 << 20),
                )
                .add_service(
                    ConsumerServiceServer::new(consume::Consumer(Arc::clone(&shared), id))
                        .max_encoding_message_size(64 << 20),
                )
                .add_service(TopicServiceServer::new(topics::Topics(
                    Arc::clone(&shared),
                    id,
                )))
                .add_service(ClusterServiceServer::new(topics::Cluster(
                    Arc::clone(&shared),
                    id,
                )))
                .add_service(QueueServiceServer::new(queue::Queues(Arc::clone(&shared))))
                .serve_with_incoming(TcpListenerStream::new(listener));
            tokio::select! {
                result = tokio::spawn(server) => panic!("the server ended: {result:?}"),
                _ = &mut stopped => false,
                () = freeze.notified() => true,
            }
        });
        if is_frozen {
            shared.state().frozen.insert(id);
            let _ = stopped.blocking_recv();
        }
        // Dropping the runtime breaks all connections.
    });
    tokio::spawn(async move {
        let _stop_when_aborted = stop;
        let _runtime = runtime;
        std::future::pending::<()>().await;
    })
}
