//! Brokers in memory that keep the contract, and break it off when told to. All brokers of a cluster have the same records.

mod consume;
mod partition;
mod produce;
mod topics;

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use headwater_client::{Client, ClientConfig};
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_server::ClusterServiceServer;
use headwater_proto::v1::consumer_service_server::ConsumerServiceServer;
use headwater_proto::v1::producer_service_server::ProducerServiceServer;
use headwater_proto::v1::topic_service_server::TopicServiceServer;
use headwater_wait::Wait;
pub(crate) use partition::FakePartition;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio_stream::wrappers::TcpListenerStream;

/// What goes wrong with a batch that arrives.
#[derive(Clone, Debug)]
pub(crate) enum Fault {
    /// Nothing.
    None,
    /// It is refused.
    Refuse {
        reason: &'static str,
        retriable: bool,
    },
    /// The stream ends before it is stored.
    CutBefore,
    /// It is stored, and the stream ends before the answer.
    CutAfter,
    /// It is stored and never answered.
    Swallow,
}

/// A batch as it arrived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(crate) stream: u64,
    pub(crate) partition: i32,
    pub(crate) window: u32,
    pub(crate) bytes: Bytes,
}

pub(crate) struct State {
    pub(crate) cluster_id: String,
    /// Addresses of the brokers; their ids count from 1.
    pub(crate) brokers: Vec<String>,
    /// Brokers that do not run.
    pub(crate) stopped: HashSet<i32>,
    /// Brokers that keep their connections and answer nothing.
    pub(crate) frozen: HashSet<i32>,
    /// Who coordinates all groups.
    pub(crate) coordinator: i32,
    /// How often somebody asked who leads.
    pub(crate) metadata_requests: usize,
    pub(crate) topics: BTreeMap<String, Vec<FakePartition>>,
    /// Taken in turn by batches that arrive.
    pub(crate) faults: VecDeque<Fault>,
    pub(crate) arrivals: Vec<Arrival>,
    /// While set, batches are stored and answers wait.
    pub(crate) hold_acks: bool,
    pub(crate) credit_bytes: i64,
    /// Most bytes that were unacknowledged on a stream, single batches excepted.
    pub(crate) outstanding_bytes_max: i64,
    /// Most batches of one partition that were unacknowledged.
    pub(crate) outstanding_batches_max: usize,
    pub(crate) next_stream: u64,
    pub(crate) next_producer: i64,
    pub(crate) named_producers: HashMap<String, (i64, i32)>,
    /// Ends the next subscription messages with these.
    pub(crate) subscribe_faults: VecDeque<tonic::Status>,
    pub(crate) subscriptions: Vec<v1::SubscribeRequest>,
    /// Batches of one subscription message, at most.
    pub(crate) message_batches: usize,
}

pub(crate) struct Shared {
    pub(crate) state: Mutex<State>,
    /// Something changed: acks may go on, records are there.
    pub(crate) changed: Notify,
    pub(crate) draining: watch::Sender<bool>,
}

/// The broker that is asked, if it has to answer itself.
pub(crate) fn asked<T>(request: &tonic::Request<T>, id: i32) -> Option<i32> {
    let is_direct = request.metadata().contains_key("headwater-direct");
    is_direct.then_some(id)
}

impl State {
    /// What broker `id` answers if it does not lead a partition. Without an id it hands the request on to a leader that runs.
    pub(crate) fn led_elsewhere(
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
        let mut error = partition::refusal("NOT_LEADER", true);
        let facts = [
            ("leader_address", self.brokers[leader].clone()),
            ("topic", topic.to_owned()),
            ("partition", partition.to_string()),
        ];
        let facts = facts.map(|(name, value)| (name.to_owned(), value));
        error.metadata.extend(facts);
        Some(error)
    }
}

impl Shared {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no test panics under the lock")
    }
}

/// A running fake. Stops when dropped.
pub(crate) struct Fake {
    pub(crate) shared: Arc<Shared>,
    pub(crate) address: SocketAddr,
    id: i32,
    server: JoinHandle<()>,
    freeze: Arc<Notify>,
}

impl Fake {
    /// With a topic `t` of so many partitions.
    pub(crate) async fn start(partitions: usize) -> Fake {
        let state = State {
            cluster_id: "ours".to_owned(),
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
            subscriptions: Vec::new(),
            message_batches: 1,
        };
        let shared = Arc::new(Shared {
            state: Mutex::new(state),
            changed: Notify::new(),
            draining: watch::channel(false).0,
        });
        let fake = Fake::add(shared).await;
        fake.add_topic("t", partitions);
        fake
    }

    /// One more broker of the same cluster.
    pub(crate) async fn join(&self) -> Fake {
        Fake::add(Arc::clone(&self.shared)).await
    }

    async fn add(shared: Arc<Shared>) -> Fake {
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
        Fake {
            shared,
            address,
            id,
            server,
            freeze,
        }
    }

    /// Leads these partitions of `t` from now on.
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

    /// Stops; all connections break.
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

    /// Answers nothing more and keeps its connections open, like a stopped process or a lost node.
    pub(crate) async fn freeze(&self) {
        self.freeze.notify_one();
        self.until("it is frozen", |state| state.frozen.contains(&self.id))
            .await;
    }

    /// Starts again at the same address with the same records.
    pub(crate) async fn start_again(&mut self) {
        let bind = async || TcpListener::bind(self.address).await;
        let listener = Wait::seconds(60)
            .every_ms(10)
            .until("the port is free", bind)
            .await;
        self.state().stopped.remove(&self.id);
        let freeze = Arc::clone(&self.freeze);
        self.server = serve(Arc::clone(&self.shared), self.id, listener, freeze);
    }

    /// A client with short pauses.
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
    pub(crate) async fn until(&self, what: &str, check: impl Fn(&State) -> bool) {
        Wait::seconds(10)
            .every_ms(5)
            .until(what, async || check(&self.state()))
            .await;
    }
}

impl Drop for Fake {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// Connections live in a task set of the server's, so that aborting it breaks them.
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
