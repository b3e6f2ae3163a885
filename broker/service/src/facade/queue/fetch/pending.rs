//! The state of one fetch while the queue's dispatcher task serves it.

use std::sync::Arc;

use headwater_core::group::queue::{Acquire, Position, Request, Response};
use headwater_core::group::{self, Rejection};
use headwater_core::ids::TopicId;
use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::acquired::Acquired;
use super::buffer::{Buffer, Capacity};
use super::messages::QueueFetch;
use crate::facade::{Broker, key_of};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{QUEUE_FILL_TIME, QUEUE_READ_WAIT, QUEUE_SLOW_READ};

type Reply = Result<Acquired, BrokerError>;

pub(super) struct PendingFetch {
    /// The request, with its partitions sorted.
    pub(super) request: QueueFetch,
    pub(super) principal: Principal,
    pub(super) acquired: Acquired,
    /// After this time, the fetch no longer waits for new records to be produced. It still waits
    /// while existing records are being read or locked.
    pub(super) deadline: Instant,
    /// After this time, the fetch responds with whatever it has.
    pub(super) final_deadline: Instant,
    /// Whether the idle partitions must be checked again before the fetch returns empty. The
    /// dispatcher normally learns of records in idle partitions through long polls. This flag is
    /// set if the fetch's wait is so short that those polls might respond too late.
    pub(super) needs_recheck: bool,
    /// Set once the fetch accepts no further records.
    is_complete: bool,
    error: Option<BrokerError>,
    reply: oneshot::Sender<Reply>,
}

impl PendingFetch {
    pub(super) fn new(
        broker: &Arc<Broker>,
        principal: &Principal,
        mut request: QueueFetch,
        deadline: Instant,
    ) -> (Box<PendingFetch>, oneshot::Receiver<Reply>) {
        if let Some(partitions) = &mut request.partitions {
            partitions.sort_unstable();
            partitions.dedup();
        }
        let (reply, response) = oneshot::channel();
        let fetch = PendingFetch {
            acquired: Acquired::new(broker, principal.tenant(), &request),
            principal: principal.clone(),
            deadline,
            final_deadline: deadline.max(Instant::now() + QUEUE_READ_WAIT),
            needs_recheck: request.wait < QUEUE_SLOW_READ,
            is_complete: false,
            error: None,
            reply,
            request,
        };
        (Box::new(fetch), response)
    }

    pub(super) fn is_open(&self) -> bool {
        !self.is_complete && !self.reply.is_closed() && !self.request.interrupt.is_cancelled()
    }

    pub(super) fn includes(&self, key: PartitionKey) -> bool {
        let partitions = self.request.partitions.as_ref();
        partitions.is_none_or(|it| it.binary_search(&key).is_ok())
    }

    pub(super) fn accepts(&self, key: PartitionKey, epoch: LeaderEpoch, from: Offset) -> bool {
        self.is_open() && self.includes(key) && self.acquired.may_continue(key, epoch, from)
    }

    pub(super) fn capacity(&self) -> Capacity {
        let request = &self.request;
        let acquired = &self.acquired;
        Capacity {
            records: u64::from(request.records_max).saturating_sub(acquired.records) as u32,
            bytes: request.bytes_max.saturating_sub(acquired.bytes),
            completes_batch: request.completes_batch,
            is_empty: acquired.records == 0,
        }
    }

    /// Checks the permissions and the leaders, which can change during the wait.
    pub(super) fn validate(&mut self, topics: &[TopicId], now: Instant) {
        let broker = &self.acquired.broker;
        let principal = &self.principal;
        let Some(partitions) = &mut self.request.partitions else {
            if let Err(denied) = broker.authorize_reads(principal, topics) {
                self.fail(denied);
            }
            return;
        };
        let image = broker.image();
        let mut allowed_topic = None;
        let mut check = |partition: PartitionKey| -> Result<(), BrokerError> {
            let topic = image.topic_by_id(TopicId(partition.topic));
            let topic = topic.ok_or(Rejection::UnknownPartition { partition })?;
            if allowed_topic != Some(topic.id) {
                broker.authorize(principal, Action::Read, Resource::Topic(&topic.name))?;
                allowed_topic = Some(topic.id);
            }
            if principal.is_direct() {
                broker
                    .route_for(principal, topic, partition.index as i32)
                    .map(drop)
            } else {
                key_of(topic, partition.index as i32).map(drop)
            }
        };
        let errors = &mut self.acquired.response.errors;
        partitions.retain(|key| {
            check(*key)
                .map_err(|error| errors.push((*key, error)))
                .is_ok()
        });
        if !errors.is_empty() {
            self.deadline = self.deadline.min(now);
        }
    }

    /// Locks records of the buffer for this fetch. Returns the queue's next position in the
    /// partition, or `None` if the fetch could take no record.
    pub(super) async fn acquire(
        &mut self,
        partition: PartitionKey,
        buffer: &Buffer,
        from: Offset,
        delivery_limit: u32,
    ) -> Result<Option<Position>, BrokerError> {
        self.reauthorize(partition);
        let capacity = self.capacity();
        let read = buffer.contents.offer(buffer.leader_epoch, from, capacity);
        let Some(read) = read.filter(|_| self.is_open()) else {
            self.is_complete = true;
            return Ok(None);
        };
        let offered_end = read.offsets.end;
        let request = Request::Acquire(Box::new(Acquire {
            partition,
            holder: self.request.holder.clone(),
            read,
            records_max: capacity.records,
            completes_batch: capacity.completes_batch,
        }));
        let response = self
            .acquired
            .broker
            .call_queue(&self.request.group, request)
            .await?;
        let group::Response::Queue(Response::Acquired {
            ranges,
            lock_duration_ms,
            next,
        }) = response
        else {
            return Err(Rejection::NotCoordinator.into());
        };
        if let Some(last) = ranges.last() {
            // A record that has failed often may be crashing its workers, so the coordinator
            // delivers it separately. A fetch that gets such a record must take no further records.
            let is_suspect = last.is_suspect(delivery_limit);
            self.acquired.add(partition, buffer, offered_end, ranges);
            self.acquired.response.lock_duration_ms = lock_duration_ms;
            self.acquired.response.has_suspects |= is_suspect;
            let now = Instant::now();
            let remaining = self.capacity();
            self.deadline = now;
            self.needs_recheck = false;
            self.final_deadline = self.final_deadline.min(now + QUEUE_FILL_TIME);
            self.is_complete = is_suspect || remaining.records == 0 || remaining.bytes == 0;
        }
        self.is_complete |= Instant::now() >= self.final_deadline;
        Ok(Some(next))
    }

    /// Checks the permission again, and ends the fetch if the permission was revoked while the
    /// fetch waited.
    fn reauthorize(&mut self, partition: PartitionKey) {
        let broker = &self.acquired.broker;
        let principal = &self.principal;
        let group = Resource::Group(&self.request.group);
        let session = broker.check_session(principal).map_err(BrokerError::from);
        if let Err(denied) = session.and_then(|()| broker.authorize(principal, Action::Read, group))
        {
            return self.fail(denied);
        }
        match broker.reauthorize(principal, Action::Read, partition) {
            Ok(()) => {}
            Err(denied) if self.request.partitions.is_none() => self.fail(denied),
            Err(denied) => {
                self.acquired.response.errors.push((partition, denied));
                self.is_complete = true;
            }
        }
    }

    pub(super) fn fail(&mut self, error: BrokerError) {
        self.error.get_or_insert(error);
        self.is_complete = true;
    }

    pub(super) fn respond(mut self) {
        self.acquired
            .response
            .memory
            .await_reader(&self.request.reader);
        drop(self.reply.send(self.error.map_or(Ok(self.acquired), Err)));
    }
}
