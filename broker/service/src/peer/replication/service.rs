//! The leader side of replication: validates followers and receives their fetches.

use std::sync::Arc;

use futures::{Stream, stream as streams};
use headwater_core::ids::{BrokerEpoch, BrokerId};
use headwater_core::node::{FetchUpdate, Standing};
use headwater_core::reason::Reason;
use headwater_core::replica::Peer;
use headwater_proto::framing::Receiving;
use headwater_proto::internal::v1;
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;
use tonic::body::Body;
use tonic::{Response, Status};

use super::leaders::Leaders;
use super::session::{Request, Session};
use super::wire;
use crate::peer::rpc::{RawService, into_http_response, status_with_reason};
use crate::runtime::limits::{REPLICATION_REQUEST_BYTES_MAX, REPLICATION_REQUESTS_WAITING_MAX};
use crate::storage::partition::message::Message;

/// The path of the service's only method.
pub(super) const REPLICATE: &str = "/headwater.internal.v1.ReplicationService/Replicate";

impl RawService for Arc<Leaders> {
    const NAME: &'static str = "headwater.internal.v1.ReplicationService";

    async fn handle(self, request: http::Request<Body>) -> http::Response<Body> {
        let responses = if request.uri().path() == REPLICATE {
            self.replicate(request.into_body()).await
        } else {
            Err(Status::unimplemented("unknown method"))
        };
        into_http_response(responses.map(Response::new))
    }
}

impl Leaders {
    async fn replicate(
        self: Arc<Leaders>,
        body: Body,
    ) -> Result<
        impl Stream<Item = Result<v1::ReplicateResponse, Status>> + Send + Unpin + 'static,
        Status,
    > {
        let mut requests: Receiving<v1::ReplicateRequest> =
            Receiving::new(body, REPLICATION_REQUEST_BYTES_MAX);
        let first = requests.message().await?.unwrap_or_default();
        let follower = self.validate_follower(first.follower.as_ref())?;
        tracing::debug!(follower = %follower.broker, "a follower has opened a replication stream");
        let (fetch_sender, fetch_receiver) = mpsc::channel(REPLICATION_REQUESTS_WAITING_MAX);
        let leaders = self.clone();
        // Read requests on a separate task. Otherwise a follower that is slow to read responses
        // would also delay the processing of its own progress reports.
        let reading = tokio::spawn(async move {
            let ended = leaders
                .read_requests(follower, first, requests, &fetch_sender)
                .await;
            if let Err(status) = ended {
                drop(fetch_sender.send(Err(status)).await);
            }
        });
        let session = Session::new(
            self,
            follower.broker,
            fetch_receiver,
            AbortOnDropHandle::new(reading),
        );
        let responses = streams::unfold(session, |mut session| async {
            let response = session.next().await?;
            Some((response, session))
        });
        Ok(Box::pin(responses))
    }

    /// Validates the follower's identity: it must be a broker of this cluster, with the epoch of
    /// its current registration.
    fn validate_follower(&self, follower: Option<&v1::ReplicateFollower>) -> Result<Peer, Status> {
        let Some(follower) = follower else {
            let message = "the first message does not identify the follower";
            return Err(status_with_reason(Reason::InvalidRequest, message));
        };
        if follower.cluster_id != self.cluster.to_string() {
            let message = format!(
                "cluster_id: this broker belongs to cluster {}",
                self.cluster
            );
            return Err(status_with_reason(Reason::WrongCluster, message));
        }
        let broker = BrokerId(follower.broker_id as u32);
        let image = (self.image)();
        let Some(registration) = image.broker(broker) else {
            let message = format!("broker_id: broker {broker} is not known here");
            return Err(status_with_reason(Reason::BrokerNotFound, message));
        };
        let epoch = BrokerEpoch(follower.broker_epoch as u64);
        if !Standing::of(&image, Peer { broker, epoch }).is_registered() {
            let message = format!(
                "broker_epoch: the current registration of broker {broker} is {}, not {}",
                registration.epoch.0, epoch.0
            );
            return Err(status_with_reason(Reason::BrokerEpochStale, message));
        }
        Ok(Peer { broker, epoch })
    }

    /// Delivers each fetch to the shard that owns the partition. Fetches that request records are
    /// also passed to the session, which responds to them.
    async fn read_requests(
        &self,
        follower: Peer,
        mut request: v1::ReplicateRequest,
        mut requests: Receiving<v1::ReplicateRequest>,
        fetch_sender: &mpsc::Sender<Result<Request, Status>>,
    ) -> Result<(), Status> {
        // A probe sends no fetches, and must not supersede the follower's stream.
        while request.fetches.is_empty() {
            match requests.message().await? {
                Some(next) => request = next,
                None => return Ok(()),
            }
        }
        let mut claim = self.streams.claim(follower.broker);
        loop {
            let mut updates = request
                .fetches
                .iter()
                .map(wire::decode_fetch)
                .collect::<Result<Vec<FetchUpdate>, _>>()
                .map_err(|error| status_with_reason(Reason::InvalidRequest, error.to_string()))?;
            claim.if_current(|| {
                for &FetchUpdate { key, fetch, .. } in &updates {
                    self.registry.shard_of(key).send(Message::FollowerFetch {
                        key,
                        follower,
                        fetch,
                    });
                }
            });
            updates.retain(|updates| updates.wants_records);
            let downloads =
                Vec::from_iter(request.downloads.into_iter().map(wire::decode_download));
            let is_empty = updates.is_empty() && downloads.is_empty();
            if !is_empty
                && fetch_sender
                    .send(Ok(Request { updates, downloads }))
                    .await
                    .is_err()
            {
                return Ok(());
            }
            let next = tokio::select! {
                biased;
                () = claim.superseded() => None,
                next = requests.message() => next?,
            };
            match next {
                Some(next) => request = next,
                None => return Ok(()),
            }
        }
    }
}
