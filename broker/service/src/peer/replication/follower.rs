//! The follower side of replication: one task for each broker that leads partitions with a replica
//! here. The tasks and their connections run on *fetcher* threads, which append small responses themselves.

use std::collections::{BTreeMap, HashSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use headwater_core::ids::{BrokerId, ClusterId, TopicId};
use headwater_core::limits::REPLICATION_REFETCH_DELAY_MS;
use headwater_core::metadata::Image;
use headwater_core::node::transfer::Download;
use headwater_core::replica::Input;
use headwater_log::PartitionKey;
use headwater_proto::framing::{Receiving, call};
use headwater_proto::internal::v1;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::downloads::Downloads;
use super::service::REPLICATE;
use super::{Transfers, wire};
use crate::peer::{ImageSource, PeerChannel};
use crate::runtime::clock::Clock;
use crate::runtime::limits::{
    FETCHER_APPEND_BYTES_MAX, REPLICATION_BACKOFF_MAX, REPLICATION_BACKOFF_MIN,
    REPLICATION_FETCHES_PER_MESSAGE, REPLICATION_RESPONSE_BYTES_MAX,
    REPLICATION_RESPONSES_IN_FLIGHT, TRANSFER_DOWNLOADS_PER_MESSAGE,
};
use crate::runtime::memory::FollowerMemory;
use crate::runtime::priority::Priority;
use crate::runtime::thread::RuntimeThread;
use crate::storage::partition::message::{Message, ReplicationMemory};
use crate::storage::partition::registry::Registry;
use crate::storage::replication::fetches::{FetchQueues, SharedFetchQueue};

/// Returns a connection to another broker's internal listener, or `None` if the image has no
/// address for it.
pub type Connect = Arc<dyn Fn(&Image, BrokerId) -> Option<PeerChannel> + Send + Sync>;

/// Runs the replication streams of this broker's followers.
#[derive(Clone)]
pub struct Followers {
    pub cluster: ClusterId,
    pub own_id: BrokerId,
    /// Returns the newest metadata.
    pub image: ImageSource,
    pub fetches: Arc<FetchQueues>,
    pub registry: Arc<Registry>,
    pub connect: Connect,
    pub clock: Clock,
    pub priority: Arc<Priority>,
    /// Limits the total memory held by responses from all leaders.
    pub memory: FollowerMemory,
    /// Replication through the bucket. `None` unless the brokers share a tier.
    pub transfers: Option<Arc<Transfers>>,
    /// The runtime for downloads from the bucket. Downloads share HTTP connections with the tier's
    /// other requests. If a download ran on a fetcher thread, those requests would also have to
    /// wait for that thread.
    pub network_runtime: Handle,
}

impl Followers {
    /// Starts a fetcher thread for each shard. The result runs until `stopped` completes.
    pub fn start(self, stopped: BoxFuture<'static, ()>) -> io::Result<BoxFuture<'static, ()>> {
        let fetchers = (0..self.registry.shards().len())
            .map(|index| RuntimeThread::start(format!("fetcher-{index}")))
            .collect::<io::Result<Vec<_>>>()?;
        Ok(Box::pin(async move {
            tokio::pin!(stopped);
            let mut added = self.fetches.watch_leaders();
            let mut followed = HashSet::new();
            let mut tasks = JoinSet::new();
            loop {
                added.mark_unchanged();
                for (leader, queue) in self.fetches.leaders() {
                    if followed.insert(leader) {
                        let fetcher = &fetchers[tasks.len() % fetchers.len()];
                        tasks.spawn_on(self.clone().follow(leader, queue), fetcher.handle());
                    }
                }
                tokio::select! {
                    () = &mut stopped => return,
                    _ = added.changed() => {}
                }
            }
        }))
    }

    /// Keeps a stream open to one broker while it leads a partition that is followed here.
    async fn follow(self, leader: BrokerId, queue: Arc<SharedFetchQueue>) {
        let mut backoff = REPLICATION_BACKOFF_MIN;
        loop {
            queue.wait_until_needed().await;
            let mut was_connected = false;
            let Err(error) = self.stream(leader, &queue, &mut was_connected).await;
            if was_connected {
                backoff = REPLICATION_BACKOFF_MIN;
            }
            tracing::info!(%leader, %error, "cannot replicate from this leader");
            tokio::time::sleep(backoff).await;
            backoff = REPLICATION_BACKOFF_MAX.min(2 * backoff);
        }
    }

    /// Runs one stream until it ends.
    async fn stream(
        &self,
        leader: BrokerId,
        queue: &SharedFetchQueue,
        was_connected: &mut bool,
    ) -> Result<std::convert::Infallible, Status> {
        let image = (self.image)();
        let channel = (self.connect)(&image, leader)
            .ok_or_else(|| Status::unavailable("its address is not known"))?;
        let registration = image
            .broker(self.own_id)
            .ok_or_else(|| Status::unavailable("this broker is not registered"))?;
        let (requests, body) = mpsc::channel(1);
        let follower = v1::ReplicateFollower {
            cluster_id: self.cluster.to_string(),
            broker_id: registration.id.0 as i32,
            broker_epoch: registration.epoch.0 as i64,
        };
        let first = v1::ReplicateRequest {
            follower: Some(follower),
            ..Default::default()
        };
        drop(requests.try_send(first));
        let body = ReceiverStream::new(body);
        let responses = call(channel, REPLICATE, body, REPLICATION_RESPONSE_BYTES_MAX).await?;
        *was_connected = true;
        queue.queue.lock().reset();
        let (results, downloaded) = mpsc::channel(TRANSFER_DOWNLOADS_PER_MESSAGE);
        let downloads = Downloads::new(
            self.transfers.clone(),
            self.network_runtime.clone(),
            results,
        );
        tokio::select! {
            ended = self.send_fetches(queue, downloaded, requests) => ended,
            ended = self.receive_responses(leader, queue, downloads, responses) => ended,
            ended = refetch_periodically(queue, &self.clock) => ended,
        }
    }

    /// Passes responses to the replicas. Stops reading while too many are unprocessed.
    async fn receive_responses(
        &self,
        leader: BrokerId,
        queue: &SharedFetchQueue,
        mut downloads: Downloads,
        mut responses: Receiving<v1::ReplicateResponse>,
    ) -> Result<std::convert::Infallible, Status> {
        let permits = Arc::new(Semaphore::new(REPLICATION_RESPONSES_IN_FLIGHT));
        while let Some(bytes) = responses.peek_length().await? {
            let slot = permits.clone().acquire_owned().await;
            let (response, reservation) = self.memory.receive(bytes, responses.message()).await;
            let Some(response) = response? else { break };
            let memory = Arc::new([slot.expect("the semaphore is never closed"), reservation]);
            let now_ms = self.clock.now().monotonic_ms;
            let notices = wire::decode_notices(leader, response.offers, response.released);
            downloads.on_notices(notices.map_err(|error| Status::internal(error.to_string()))?);
            let mut inputs = Vec::new();
            for response in response.answers {
                let response = wire::decode_response(response)
                    .map_err(|error| Status::internal(error.to_string()))?;
                let key = response.key;
                if response.completes_fetch() && !queue.queue.lock().mark_responded(key, now_ms) {
                    continue;
                }
                let input = downloads.resolver.lock().resolve(response);
                match input {
                    Ok(input) => inputs.push((key, input)),
                    // The other partitions are unaffected, and this one fetches again after a
                    // delay.
                    Err(error) => {
                        tracing::error!(?key, %error, "records from the leader were corrupted in transit");
                    }
                }
            }
            self.deliver(inputs, &memory);
        }
        Err(Status::unavailable("the leader has closed the stream"))
    }

    fn deliver(&self, inputs: Vec<(PartitionKey, Input)>, memory: &ReplicationMemory) {
        let mut by_shard = BTreeMap::<usize, Vec<Message>>::new();
        let groups_topic = (self.image)().groups_topic();
        let mut bytes = 0;
        for (key, input) in inputs {
            if let Input::Replicate(records) = &input {
                let batch_bytes = records.batch_bytes();
                bytes += batch_bytes;
                // A replay commits offsets too, and must not slow itself down by that.
                if batch_bytes > 0 && groups_topic != Some(TopicId(key.topic)) {
                    self.priority.note_append(batch_bytes);
                }
            }
            let messages = by_shard.entry(self.registry.shard_index(key)).or_default();
            let memory = memory.clone();
            messages.push(Message::Replicate { key, input, memory });
        }
        for (index, messages) in by_shard {
            let shard = &self.registry.shards()[index];
            if bytes <= FETCHER_APPEND_BYTES_MAX {
                shard.step_or_send(messages);
            } else {
                messages.into_iter().for_each(|it| shard.send(it));
            }
        }
    }

    /// Sends fetch updates and the results of downloads to the leader.
    async fn send_fetches(
        &self,
        queue: &SharedFetchQueue,
        mut downloaded: mpsc::Receiver<Download>,
        requests: mpsc::Sender<v1::ReplicateRequest>,
    ) -> Result<std::convert::Infallible, Status> {
        loop {
            // Reserve the slot before building the message, so that changes in the meantime are
            // coalesced.
            let permit = requests
                .reserve()
                .await
                .map_err(|_| Status::unavailable("the connection is closed"))?;
            let mut downloads = Vec::new();
            let mut updates = tokio::select! {
                updates = queue.next_updates(REPLICATION_FETCHES_PER_MESSAGE) => updates,
                1.. = downloaded.recv_many(&mut downloads, TRANSFER_DOWNLOADS_PER_MESSAGE) => Vec::new(),
            };
            let now_ms = self.clock.now().monotonic_ms;
            for update in updates.iter_mut().filter(|it| it.wants_records) {
                let handle = self.registry.get(update.key);
                update.has_readers = handle.is_some_and(|it| it.has_follower_readers(now_ms));
            }
            permit.send(v1::ReplicateRequest {
                follower: None,
                fetches: updates.iter().map(wire::encode_fetch).collect(),
                downloads: downloads.into_iter().map(wire::encode_download).collect(),
                padding: Default::default(),
            });
        }
    }
}

async fn refetch_periodically(
    queue: &SharedFetchQueue,
    clock: &Clock,
) -> Result<std::convert::Infallible, Status> {
    loop {
        tokio::time::sleep(Duration::from_millis(REPLICATION_REFETCH_DELAY_MS)).await;
        queue.refetch(clock.now().monotonic_ms);
    }
}
