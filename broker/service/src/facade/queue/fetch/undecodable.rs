//! Rejects a batch that the broker cannot decode for a worker. Otherwise the batch would block its
//! partition.

use std::ops::Range;

use headwater_core::group::queue::{
    AcknowledgedRange, Acknowledgement, Acquire, Holder, Outcome, Position, Read, Request, Response,
};
use headwater_core::group::{self, MemberId, Rejection};
use headwater_core::names::GroupKey;
use headwater_record::Offset;
use uuid::Uuid;

use super::leader::Leader;
use crate::facade::Broker;
use crate::runtime::error::BrokerError;

impl Leader {
    /// Locks the records of `batch` and rejects them, as a worker would. Returns the queue's next
    /// position. There must be no records between `from` and the batch.
    pub(super) async fn reject_batch(
        &self,
        broker: &Broker,
        group: &GroupKey,
        from: Offset,
        batch: Range<Offset>,
        reason: String,
    ) -> Result<Position, BrokerError> {
        let partition = self.route.key();
        let owner =
            MemberId::new(&Uuid::new_v4().to_string()).expect("a UUID is a valid member id");
        let acquire = Request::Acquire(Box::new(Acquire {
            partition,
            holder: Holder {
                owner: owner.clone(),
                session: 0,
            },
            read: Read {
                leader_epoch: self.epoch,
                offsets: from..batch.end,
                batches: vec![batch],
            },
            records_max: u32::MAX,
            completes_batch: true,
        }));
        let group::Response::Queue(Response::Acquired { ranges, next, .. }) =
            broker.call_queue(group, acquire).await?
        else {
            return Err(Rejection::NotCoordinator.into());
        };
        let ranges = ranges.into_iter().map(|it| AcknowledgedRange {
            reason: reason.clone(),
            ..AcknowledgedRange::new(it.offsets, Outcome::Reject)
        });
        let rejection = Acknowledgement {
            partition,
            owner,
            ranges: ranges.collect(),
        };
        broker
            .call_queue(group, Request::Acknowledge(vec![rejection]))
            .await?;
        Ok(next)
    }
}
