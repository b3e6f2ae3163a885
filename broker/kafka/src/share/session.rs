//! A connection's share session: the partitions that it fetches, and the lifetime of its locks.

use std::collections::BTreeSet;

use headwater_broker_service::facade::QueueSession;
use headwater_broker_service::runtime::limits::REQUEST_PARTITIONS_MAX;
use headwater_broker_service::runtime::memory::SessionMemory;
use headwater_core::group::queue::Holder;
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::ShareFetchRequest;

use super::Consumer;
use super::partitions::PartitionId;
use crate::Caller;
use crate::error::{Failure, failure};

/// The session epoch of a fetch that opens a session.
pub(super) const INITIAL_EPOCH: i32 = 0;
/// The session epoch of a request that closes it.
pub(super) const FINAL_EPOCH: i32 = -1;

/// The memory of one partition, in the session and in a waiting fetch.
const PARTITION_BYTES: usize = 256;

/// A consumer's share session. Dropping it releases its locks on records.
pub(crate) struct ShareSession {
    pub(super) consumer: Consumer,
    pub(super) partitions: BTreeSet<PartitionId>,
    next_epoch: i32,
    locks: QueueSession,
    memory: SessionMemory,
}

impl ShareSession {
    /// Opens a session in place of the connection's previous session. If both sessions belong to
    /// the same consumer, the new one takes over the record locks, as in Kafka.
    pub(super) fn open<'a>(
        caller: &Caller,
        slot: &'a mut Option<ShareSession>,
        consumer: Consumer,
    ) -> &'a mut ShareSession {
        let locks = match slot.take().filter(|it| it.consumer == consumer) {
            Some(previous) => previous.locks,
            None => caller.broker.open_queue_session(consumer.group.clone()),
        };
        slot.insert(ShareSession {
            consumer,
            partitions: BTreeSet::new(),
            next_epoch: 1,
            locks,
            memory: SessionMemory::default(),
        })
    }

    /// Validates and advances the epoch. After an error, clients open a new session.
    pub(super) fn resume<'a>(
        slot: &'a mut Option<ShareSession>,
        consumer: &Consumer,
        epoch: i32,
    ) -> Result<&'a mut ShareSession, Failure> {
        match slot.as_mut().filter(|it| it.consumer == *consumer) {
            Some(session) if epoch == session.next_epoch || epoch == FINAL_EPOCH => {
                session.next_epoch = session.next_epoch.checked_add(1).unwrap_or(1);
                Ok(session)
            }
            None if epoch != INITIAL_EPOCH => Err(ShareSession::not_found()),
            _ => Err(failure(
                ErrorCode::InvalidShareSessionEpoch,
                "share_session_epoch is not the session's next one; fetch with epoch 0",
            )),
        }
    }

    pub(super) fn not_found() -> Failure {
        failure(
            ErrorCode::ShareSessionNotFound,
            "this connection has no share session of the member; fetch with epoch 0",
        )
    }

    /// Ends the session if `epoch` is the final one, and waits for the release of its locks.
    pub(super) async fn close_if_final(slot: &mut Option<ShareSession>, epoch: i32) {
        if let Some(session) = slot.take_if(|_| epoch == FINAL_EPOCH) {
            session.locks.close().await;
        }
    }

    /// Adds and forgets partitions. After an error, the session must be dropped.
    pub(super) fn update(
        &mut self,
        caller: &Caller,
        request: &ShareFetchRequest,
    ) -> Result<(), Failure> {
        for topic in &request.topics {
            self.partitions.extend(
                topic
                    .partitions
                    .iter()
                    .map(|it| (topic.topic_id, it.partition_index)),
            );
        }
        for topic in &request.forgotten_topics_data {
            for &index in &topic.partitions {
                self.partitions.remove(&(topic.topic_id, index));
            }
        }
        let count = self.partitions.len();
        let budget = &caller.broker.memory().responses;
        let message = if count > REQUEST_PARTITIONS_MAX {
            format!(
                "a share session has at most {REQUEST_PARTITIONS_MAX} partitions; subscribe to fewer topics"
            )
        } else if budget.resize_session(
            caller.principal.tenant(),
            &mut self.memory,
            count * PARTITION_BYTES,
        ) {
            return Ok(());
        } else {
            "the memory for sessions is full; run fewer consumers, or give the broker more memory"
                .to_owned()
        };
        Err(failure(ErrorCode::ShareSessionLimitReached, message))
    }

    pub(super) fn holder(&self) -> Holder {
        Holder {
            owner: self.consumer.member.clone(),
            session: self.locks.id(),
        }
    }
}
