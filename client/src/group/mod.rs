//! The consumer for consumer groups.

mod config;
mod each;
mod member;
mod pace;
mod partition;
mod reader;
mod remote;
mod task;
#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use config::GroupBuilder;

use headwater_proto::v1;

use self::task::Shared;
use crate::consumer::ConsumerBatch;
use crate::error::Error;
use crate::record::{ConsumerRecord, Position};
use crate::transport::Transport;

/// An event returned by [`GroupConsumer::next_event`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupEvent {
    /// Records to process.
    Batch(ConsumerBatch),
    /// These partitions were assigned to this member.
    Assigned(Vec<GroupPartition>),
    /// These partitions are being reassigned. The member releases them on the next call, so commit
    /// any outstanding offsets before then.
    Revoked(Vec<GroupPartition>),
    /// These partitions were already reassigned, because the broker did not receive this member's
    /// heartbeats in time.
    Lost(Vec<GroupPartition>),
}

/// A topic and partition in a group member's assignment.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupPartition {
    /// The full topic name, `namespace/name`.
    pub topic: Arc<str>,
    /// The partition number.
    pub partition: u32,
}

impl GroupPartition {
    fn of(record: &ConsumerRecord) -> GroupPartition {
        GroupPartition {
            topic: Arc::clone(&record.topic),
            partition: record.partition,
        }
    }

    fn lost_error(&self) -> Error {
        Error::PartitionLost {
            topic: self.topic.to_string(),
            partition: self.partition,
        }
    }
}

/// A member of a consumer group. The broker distributes the subscribed partitions among the group's
/// members.
///
/// Created by [`Client::group`](crate::Client::group).
///
/// # Offset commits
///
/// With [`each`](GroupConsumer::each), a record counts as processed when its handler has succeeded.
/// A returned batch counts as processed when you request the next one. By default, processed
/// offsets are committed every few seconds, when a partition is revoked, and when the consumer
/// closes. After a crash, the records since the last commit are delivered again, so delivery is at
/// least once.
///
/// # Failed batches
///
/// [`next_batch`](GroupConsumer::next_batch), [`commit`](GroupConsumer::commit) and
/// [`close`](GroupConsumer::close) declare the last batch processed. If its processing has failed,
/// call [`abort`](GroupConsumer::abort) instead, or [`seek`](GroupConsumer::seek) back to retry.
/// Dropping the consumer, as `?` and a panic do, aborts in the background.
///
/// # Examples
///
/// ```no_run
/// use headwater_client::Position;
///
/// # async fn example(client: headwater_client::Client) -> Result<(), headwater_client::Error> {
/// let builder = client.group("billing").topic("orders").start(Position::Earliest);
/// let mut consumer = builder.build().await?;
/// let batch = consumer.next_batch().await?;
/// for record in &batch.records {
///     println!("{}/{}: {:?}", record.partition, record.offset, record.value);
/// }
/// consumer.close().await?; // commits the batch and leaves the group
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct GroupConsumer {
    shared: Arc<Shared>,
    /// Provides the request timeout, and the error to return when it expires.
    transport: Transport,
    /// The assignment epoch under which the last batch was read.
    batch_epoch: i64,
    /// Whether the application has ever marked a record explicitly, as with
    /// [`GroupConsumer::mark`].
    uses_marks: bool,
}

impl GroupConsumer {
    /// Waits for the next records of one partition. The batch is never empty.
    ///
    /// Calling this marks the previous batch as processed.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe. If it is dropped before it completes, no records are lost.
    ///
    /// # Errors
    ///
    /// If a partition cannot be read, the error is returned once and the next call continues with
    /// the other partitions. The failed partition resumes after a [`seek`](GroupConsumer::seek). If
    /// the broker rejects the member, every call fails.
    ///
    /// Transient failures are not returned. The consumer reconnects, and keeps its partitions if it
    /// does so within the session timeout.
    pub async fn next_batch(&mut self) -> Result<ConsumerBatch, Error> {
        loop {
            if let GroupEvent::Batch(batch) = self.next_event().await? {
                return Ok(batch);
            }
        }
    }

    /// Like [`next_batch`](GroupConsumer::next_batch), but also reports changes to the assignment.
    ///
    /// # Errors
    ///
    /// The same as for [`next_batch`](GroupConsumer::next_batch).
    pub async fn next_event(&mut self) -> Result<GroupEvent, Error> {
        self.shared.update(|member| member.finish_current());
        let poll = |member: &mut member::Member| {
            let event = member.poll_event()?;
            Some(event.map(|event| (event, member.assigned_epoch())))
        };
        let (event, epoch) = self.shared.wait(poll).await?;
        if let GroupEvent::Batch(_) = event {
            self.batch_epoch = epoch;
        }
        Ok(event)
    }

    /// Returns a request without offsets that proves the ownership of the last batch's partition.
    pub(crate) fn transaction_request(&self) -> Result<v1::AddTransactionOffsetsRequest, Error> {
        let request = self.shared.read(|member| member.transaction_request());
        let message = "a consumer whose offsets are part of transactions needs auto_commit(None)";
        Ok(v1::AddTransactionOffsetsRequest {
            member_epoch: self.batch_epoch,
            ..request.ok_or_else(|| Error::invalid_config(message))?
        })
    }

    /// Marks a record, and all earlier records of its partition, as processed.
    ///
    /// After this call, the later records of the same batch no longer count as processed
    /// automatically. Mark them as you process them. From then on,
    /// [`close`](GroupConsumer::close) commits only the marked records of the last batch.
    pub fn mark(&mut self, record: &ConsumerRecord) {
        self.mark_before(&GroupPartition::of(record), record.offset + 1);
    }

    /// Like [`mark`](GroupConsumer::mark), for the records of a partition below `offset`.
    pub fn mark_before(&mut self, partition: &GroupPartition, offset: u64) {
        self.uses_marks = true;
        self.shared
            .update(|member| member.mark_processed(partition, offset));
    }

    /// Returns the next offset to read, or `None` if the partition is not assigned to this member
    /// or its start is not resolved yet. The position also advances over offsets that have no
    /// records, such as compacted ones.
    pub fn position(&self, partition: &GroupPartition) -> Option<u64> {
        self.shared
            .read(|member| member.partitions.get(partition)?.position())
    }

    /// Commits the offsets of all records returned so far, including the last batch, and waits
    /// until they are stored. If `mark` was called for the last batch, that batch is committed only
    /// up to the marked record.
    ///
    /// # Errors
    ///
    /// Fails if the broker rejects the commit, for example because another member has taken over a
    /// partition.
    pub async fn commit(&mut self) -> Result<(), Error> {
        self.shared.update(|member| {
            member.finish_current();
            member.begin_commit();
        });
        self.shared.wait(|member| member.poll_commit()).await
    }

    /// [Marks](GroupConsumer::mark) a record, commits it and all earlier records of its partition,
    /// and waits until the commit is stored. With [`auto_commit`](GroupBuilder::auto_commit) off,
    /// it commits no other partition.
    ///
    /// # Errors
    ///
    /// Fails with [`Error::PartitionLost`] if this member no longer has the partition. Also fails
    /// if the broker rejects the commit.
    pub async fn commit_record(&mut self, record: &ConsumerRecord) -> Result<(), Error> {
        self.uses_marks = true;
        let partition = GroupPartition::of(record);
        self.shared
            .update(|member| member.begin_commit_of(partition, record.offset + 1))?;
        self.shared.wait(|member| member.poll_commit()).await
    }

    /// Moves one of this member's partitions to a new position. `topic` must be the full name,
    /// `namespace/name`. The next commit stores that position, so a seek to a failed record retries it.
    ///
    /// # Errors
    ///
    /// Fails if the partition is not assigned to this member, or if `position` cannot be resolved
    /// to an offset.
    pub async fn seek(
        &mut self,
        topic: &str,
        partition: u32,
        position: Position,
    ) -> Result<(), Error> {
        let partition = GroupPartition {
            topic: topic.into(),
            partition,
        };
        let target = partition.clone();
        self.shared
            .update(|member| member.begin_seek(target, position));
        self.shared
            .wait(|member| member.poll_seek(&partition))
            .await
    }

    /// Pauses the given partitions and resumes all others. Paused partitions stay assigned to this
    /// member, and deliver no records, not even prefetched ones.
    ///
    /// Pass an empty list to resume all partitions.
    pub fn pause(&mut self, partitions: Vec<GroupPartition>) {
        self.shared.update(|member| member.set_paused(partitions));
    }

    /// Returns the partitions that are assigned to this member.
    pub fn partitions(&self) -> Vec<GroupPartition> {
        self.shared.read(|member| member.assignment())
    }

    /// Returns this member's id, as shown by `headwater group describe`.
    pub fn member_id(&self) -> String {
        self.shared.read(|member| member.id().to_owned())
    }

    /// Commits the processed offsets, including the last batch, and leaves the group, so that other
    /// members take over immediately. After a failure, call [`abort`](GroupConsumer::abort) instead.
    ///
    /// With [`auto_commit`](GroupBuilder::auto_commit) disabled, call
    /// [`commit`](GroupConsumer::commit) first.
    ///
    /// # Errors
    ///
    /// Fails if the broker rejects the commit, or cannot be notified. In the latter case, other
    /// members take over after this member's session timeout. Fails with [`Error::PartitionLost`]
    /// if processed records cannot be committed, because this member no longer has their partition.
    pub async fn close(self) -> Result<(), Error> {
        self.shared.update(|member| {
            // If the application never marks records, closing means that it has processed the last
            // batch. If it does mark records, it may have failed at the first record of that batch
            // before marking any, so only its marks count.
            if !self.uses_marks {
                member.finish_current();
            }
            member.leave();
        });
        self.shared.wait(|member| member.poll_leave()).await
    }

    /// Like [`close`](GroupConsumer::close), but the last batch does not count as processed. The
    /// group receives its records again, except for those that were [marked](GroupConsumer::mark).
    ///
    /// # Errors
    ///
    /// The same as for [`close`](GroupConsumer::close).
    pub async fn abort(self) -> Result<(), Error> {
        self.shared.update(|member| member.leave());
        self.shared.wait(|member| member.poll_leave()).await
    }
}

impl Drop for GroupConsumer {
    fn drop(&mut self) {
        self.shared.update(|member| member.leave());
    }
}
