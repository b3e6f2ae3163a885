//! The followers' side: a task for each broker that leads partitions of which replicas are here.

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

/// The way to another broker's internal listener by the metadata; `None` if that is not known now.
pub type Connect = Arc<dyn Fn(&Image, BrokerId) -> Option<PeerChannel> + Send + Sync>;

/// Gets for the followers of this broker what they need.
#[derive(Clone)]
pub struct Followers {
    /// The cluster.
    pub cluster: ClusterId,
    /// This broker.
    pub own: BrokerId,
    /// The newest metadata.
    pub image: Images,
    /// What followers need.
    pub fetches: Arc<Fetches>,
    /// Partitions of this broker.
    pub registry: Arc<Registry>,
    /// The way to others.
    pub connect: Connect,
    /// Bounds the responses of all leaders together.
    pub memory: FollowerMemory,
}

impl Followers {
    /// Goes on until `stopped`.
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

    /// Keeps a stream to one broker while it leads something that is followed here.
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

    /// One stream, until it ends.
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

    /// Gives to the replicas what comes. Reads no further while they have not taken it.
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
            let memory = Arc::new([slot.expect("it is never closed"), reservation]);
            for answer in response.answers {
                let answered = match wire::answered(answer) {
                    Ok(answered) => answered,
                    // The others are none the worse for it, and this one asks again after a while.
                    Err(error @ WireError::Records { key, .. }) => {
                        tracing::error!(%error, "records were damaged on their way from the leader");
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
        Err(Status::unavailable("it has ended the stream"))
    }
}

/// Says what the leader does not know.
async fn say(
    lane: &Lane,
    requests: mpsc::Sender<v1::ReplicateRequest>,
) -> Result<std::convert::Infallible, Status> {
    loop {
        // First a place, then what fills it: what changes meanwhile is said once.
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
