//! The follower side of replication: one task for each broker that leads partitions with a replica
//! here.

use std::collections::HashSet;
use std::future::Future;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::Image;
use headwater_proto::framing::{Receiving, call};
use headwater_proto::internal::v1;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::service::REPLICATE;
use super::wire::{self, WireError};
use crate::limits::{
    REPLICATION_ANSWER_BYTES_MAX, REPLICATION_ANSWERS_AT_ONCE, REPLICATION_ASK_AGAIN,
    REPLICATION_FETCHES_PER_MESSAGE, REPLICATION_PAUSE_MAX, REPLICATION_PAUSE_MIN,
};
use crate::memory::FollowerMemory;
use crate::partition::message::Message;
use crate::partition::registry::Registry;
use crate::peer::{Images, PeerChannel};
use crate::replication::fetches::{Fetches, Lane};

/// Returns a connection to another broker's internal listener, or `None` if the image has no
/// address for it.
pub type Connect = Arc<dyn Fn(&Image, BrokerId) -> Option<PeerChannel> + Send + Sync>;

/// Runs the replication streams of this broker's followers.
#[derive(Clone)]
pub struct Followers {
    pub cluster: ClusterId,
    pub own: BrokerId,
    /// Returns the newest metadata.
    pub image: Images,
    pub fetches: Arc<Fetches>,
    /// Partitions of this broker.
    pub registry: Arc<Registry>,
    pub connect: Connect,
    /// Bounds the responses of all leaders together.
    pub memory: FollowerMemory,
}

impl Followers {
    /// Runs until `stopped` completes.
    pub async fn run(self, stopped: impl Future<Output = ()>) {
        tokio::pin!(stopped);
        let mut added = self.fetches.watch_leaders();
        let (mut known, mut tasks) = (HashSet::new(), JoinSet::new());
        loop {
            added.mark_unchanged();
            for (leader, lane) in self.fetches.leaders() {
                if known.insert(leader) {
                    tasks.spawn(self.clone().follow(leader, lane));
                }
            }
            tokio::select! {
                () = &mut stopped => return,
                _ = added.changed() => {}
            }
        }
    }

    /// Keeps a stream open to one broker while it leads a partition that is followed here.
    async fn follow(self, leader: BrokerId, lane: Arc<Lane>) {
        let mut pause = REPLICATION_PAUSE_MIN;
        loop {
            lane.is_wanted().await;
            let mut has_come = false;
            let Err(error) = self.stream(leader, &lane, &mut has_come).await;
            if has_come {
                pause = REPLICATION_PAUSE_MIN;
            }
            tracing::info!(%leader, %error, "cannot replicate from this leader");
            tokio::time::sleep(pause).await;
            pause = REPLICATION_PAUSE_MAX.min(2 * pause);
        }
    }

    /// Runs one stream until it ends.
    async fn stream(
        &self,
        leader: BrokerId,
        lane: &Lane,
        has_come: &mut bool,
    ) -> Result<std::convert::Infallible, Status> {
        let image = (self.image)();
        let channel = (self.connect)(&image, leader);
        let channel = channel.ok_or_else(|| Status::unavailable("its address is not known"))?;
        let own = image.broker(self.own);
        let own = own.ok_or_else(|| Status::unavailable("this broker is not registered"))?;
        let (requests, body) = mpsc::channel(1);
        let follower = v1::ReplicateFollower {
            cluster_id: self.cluster.to_string(),
            broker_id: own.id.0 as i32,
            broker_epoch: own.epoch.0 as i64,
        };
        let first = v1::ReplicateRequest {
            follower: Some(follower),
            fetches: Vec::new(),
            padding: Default::default(),
        };
        drop(requests.try_send(first));
        let body = ReceiverStream::new(body);
        let answers = call(channel, REPLICATE, body, REPLICATION_ANSWER_BYTES_MAX).await?;
        *has_come = true;
        lane.begin();
        tokio::select! {
            ended = say(lane, requests) => ended,
            ended = self.take(lane, answers) => ended,
            ended = ask_again(lane) => ended,
        }
    }

    /// Passes responses to the replicas. Stops reading while too many are unprocessed.
    async fn take(
        &self,
        lane: &Lane,
        mut answers: Receiving<v1::ReplicateResponse>,
    ) -> Result<std::convert::Infallible, Status> {
        let room = Arc::new(Semaphore::new(REPLICATION_ANSWERS_AT_ONCE));
        while let Some(bytes) = answers.peek_length().await? {
            let slot = room.clone().acquire_owned().await;
            let (response, reservation) = self.memory.receive(bytes, answers.message()).await;
            let Some(response) = response? else { break };
            let memory = Arc::new([slot.expect("the semaphore is never closed"), reservation]);
            for answer in response.answers {
                let answered = match wire::answered(answer) {
                    Ok(answered) => answered,
                    // The other partitions are unaffected, and this one fetches again after a
                    // delay.
                    Err(error @ WireError::Records { key, .. }) => {
                        tracing::error!(%error, "records from the leader were corrupted in transit");
                        lane.answered(key);
                        continue;
                    }
                    Err(error) => return Err(Status::internal(error.to_string())),
                };
                let key = answered.key;
                if answered.is_last && !lane.answered(key) {
                    continue;
                }
                self.registry.shard_of(key).send(Message::Replicate {
                    key,
                    input: answered.input,
                    memory: memory.clone(),
                });
            }
        }
        Err(Status::unavailable("the leader has closed the stream"))
    }
}

/// Sends fetch updates to the leader.
async fn say(
    lane: &Lane,
    requests: mpsc::Sender<v1::ReplicateRequest>,
) -> Result<std::convert::Infallible, Status> {
    loop {
        // Reserve the slot before building the message, so that changes in the meantime are
        // coalesced.
        let place = requests.reserve().await;
        let place = place.map_err(|_| Status::unavailable("the connection is closed"))?;
        let news = lane.news(REPLICATION_FETCHES_PER_MESSAGE).await;
        place.send(v1::ReplicateRequest {
            follower: None,
            fetches: news.iter().map(wire::fetch).collect(),
            padding: Default::default(),
        });
    }
}

async fn ask_again(lane: &Lane) -> Result<std::convert::Infallible, Status> {
    loop {
        tokio::time::sleep(REPLICATION_ASK_AGAIN).await;
        lane.ask_again(REPLICATION_ASK_AGAIN);
    }
}
