//! The producer id and epoch.

use headwater_proto::v1;

use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader};
use crate::error::Error;

/// A producer id with its epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Identity {
    pub(super) id: i64,
    pub(super) epoch: i16,
}

/// A granted identity, and the number of requests it took. Each request for a named producer
/// consumes an epoch, even if its response is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdentityGrant {
    pub(super) identity: Identity,
    pub(super) request_count: i32,
}

impl IdentityGrant {
    /// Whether the requests made by this producer account for every epoch between `earlier` and the
    /// granted identity. If they do not, another producer has claimed the name in between.
    pub(super) fn follows(self, earlier: Identity) -> bool {
        let epoch = i32::from(self.identity.epoch);
        let epochs_used = if self.identity.id == earlier.id {
            epoch - i32::from(earlier.epoch)
        } else {
            // A new producer id starts at epoch 0. It is issued when the old id's epochs are
            // exhausted, or when the cluster was restored and has forgotten the name.
            epoch + 1
        };
        (1..=self.request_count).contains(&epochs_used)
    }
}

/// Requests an identity, retrying until it succeeds or fails permanently.
pub(super) async fn init_producer(
    brokers: Brokers,
    mut leader: Leader,
    producer_name: String,
    mut backoff: Backoff,
) -> Result<IdentityGrant, Error> {
    let mut requests = 0;
    loop {
        requests += 1;
        // Any broker can serve this. The leader is tried first because it has just responded.
        let transport = brokers.leader_transport(leader.take().as_deref()).await;
        let request = v1::InitProducerRequest {
            producer_name: producer_name.clone(),
        };
        let request = transport.unary_request(request);
        match transport.producer_service().init_producer(request).await {
            Ok(response) => {
                let producer = response.into_inner().producer.unwrap_or_default();
                let epoch = i16::try_from(producer.epoch)
                    .map_err(|_| Error::protocol("the epoch of a producer is a 16-bit number"))?;
                let id = producer.id;
                let identity = Identity { id, epoch };
                return Ok(IdentityGrant {
                    identity,
                    request_count: requests,
                });
            }
            Err(status) => {
                let error = transport.error(status);
                if !error.is_transient() {
                    return Err(error);
                }
                tracing::debug!(%error, "no producer identity yet");
            }
        }
        tokio::time::sleep(backoff.next_delay()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sole_owner_of_a_name_gets_the_next_epoch_or_a_new_id() {
        let identity = |(id, epoch)| Identity { id, epoch };
        let follows = |next, requests, earlier| {
            let granted = IdentityGrant {
                identity: identity(next),
                request_count: requests,
            };
            granted.follows(identity(earlier))
        };
        assert!(follows((1, 4), 1, (1, 3)));
        assert!(follows((2, 0), 1, (1, i16::MAX)));
        assert!(!follows((1, 5), 1, (1, 3)), "another producer has epoch 4");
        assert!(
            !follows((2, 1), 1, (1, i16::MAX)),
            "another producer has epoch 0"
        );
        assert!(follows((1, 5), 2, (1, 3)), "a response was lost");
        assert!(follows((1, 4), 2, (1, 3)), "a request was lost");
        assert!(!follows((1, 6), 2, (1, 3)));
    }
}
