//! A member's seeks and pauses. A seek or a pause drops the partition's prefetched records, so the
//! broker must send them again.

use std::collections::BTreeSet;

use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;

use super::{Member, MemberState, Queued, group_partition};
use crate::error::Error;
use crate::group::GroupPartition;
use crate::record::Position;
use crate::wire::partition_number;

impl Member {
    pub(in crate::group) fn begin_seek(&mut self, partition: GroupPartition, position: Position) {
        self.seek_error = None;
        if let Some(lost) = self.lost.get_mut(&partition) {
            lost.batch_end = None;
        }
        let Some(owned) = self.partitions.get_mut(&partition) else {
            return self.fail_seek(&partition);
        };
        (owned.is_stopped, owned.seek) = (true, Some(position));
        let is_remote = owned.remote.is_some();
        self.lost.remove(&partition);
        self.forget_batch_of(&partition);
        self.drop_queued(|item| *item == partition);
        if is_remote {
            self.start_remote(&partition, position)
        } else {
            self.seeks.push((partition, position))
        }
    }

    pub(super) fn fail_seek(&mut self, partition: &GroupPartition) {
        self.seek_error = Some(Error::invalid_config(format!(
            "partition {} of {} is not assigned to this member; see GroupConsumer::partitions",
            partition.partition, partition.topic
        )));
    }

    /// Returns the result of the seek, or `None` while it is pending.
    pub(in crate::group) fn poll_seek(
        &mut self,
        partition: &GroupPartition,
    ) -> Option<Result<(), Error>> {
        if let MemberState::Ended(error) = &self.state {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        if self
            .partitions
            .get(partition)
            .is_some_and(|owned| owned.seek.is_some())
        {
            return None;
        }
        Some(self.seek_error.take().map_or(Ok(()), Err))
    }

    pub(in crate::group) fn set_paused(&mut self, partitions: Vec<GroupPartition>) {
        self.paused = partitions.into_iter().collect();
        self.pause_update_pending = true;
        self.reconcile_remote();
        self.return_paused_records();
    }

    /// Drops the queued records of paused partitions, and seeks back so that the broker sends them
    /// again later. If they stayed queued, they would hold flow-control credit that the other
    /// partitions need.
    pub(super) fn return_paused_records(&mut self) {
        let queued = self.queue.iter().filter_map(Queued::partition);
        let paused = queued.filter(|partition| self.paused.contains(partition));
        let paused: BTreeSet<_> = paused.cloned().collect();
        self.drop_queued(|partition| paused.contains(partition));
        for partition in paused {
            if let Some(owned) = self.partitions.get_mut(&partition) {
                owned.is_stopped = true;
                let position = Position::Offset(owned.cursor.position);
                self.seeks.push((partition, position));
            }
        }
    }

    /// Returns the pending pause and seek requests. The pause comes first. Otherwise the broker
    /// could respond to a seek by sending records of a paused partition.
    pub(super) fn take_pause_and_seeks(&mut self) -> Vec<RequestMessage> {
        let mut messages = Vec::new();
        if std::mem::take(&mut self.pause_update_pending) {
            let paused = self
                .paused
                .iter()
                .filter(|paused| self.partitions.contains_key(paused));
            let partitions = paused
                .map(|partition| v1::TopicPartitions {
                    topic: partition.topic.to_string(),
                    partitions: vec![partition_number(partition.partition)],
                })
                .collect();
            messages.push(RequestMessage::Pause(v1::ConsumePause { partitions }));
        }
        for (partition, position) in self.seeks.drain(..) {
            let Some(owned) = self.partitions.get_mut(&partition) else {
                continue;
            };
            owned.seeks_in_flight += 1;
            messages.push(RequestMessage::Seek(v1::ConsumeSeek {
                topic: partition.topic.to_string(),
                partition: partition_number(partition.partition),
                position: Some(position.into()),
            }));
        }
        messages
    }

    pub(super) fn on_sought(&mut self, sought: v1::ConsumeSought) {
        let partition = group_partition(&sought.topic, sought.partition);
        let Some(owned) = self.partitions.get_mut(&partition) else {
            return;
        };
        owned.seeks_in_flight = owned.seeks_in_flight.saturating_sub(1);
        if owned.seeks_in_flight > 0 || self.seeks.iter().any(|(it, _)| *it == partition) {
            // This response is outdated, because a later seek is pending.
            return;
        }
        owned.is_stopped = false;
        let is_requested = owned.seek.take().is_some();
        if let Some(error) = sought.error {
            // Starting the seek dropped the partition's prefetched records. The seek has failed, so
            // the broker would continue after those records. Open a new stream to fetch them again.
            self.needs_new_stream |= !owned.is_revoked;
            if is_requested {
                self.seek_error = Some(error.into());
            }
        } else if is_requested {
            let offset = u64::try_from(sought.next_offset).unwrap_or_default();
            owned.cursor.position = offset;
            owned.processed_offset = offset;
            owned.is_start_in_doubt = false;
        }
    }

    /// Forgets the seeks that were meant for the previous stream.
    ///
    /// A pause seeks only to get dropped records again. A new stream starts at the member's read
    /// positions anyway, so such a seek is no longer needed. If the application has requested a
    /// seek, its partition stays stopped until the seek is repeated on the new stream.
    pub(super) fn forget_sent_seeks(&mut self) {
        for (partition, owned) in &mut self.partitions {
            let is_unsent = self.seeks.iter().any(|(it, _)| it == partition);
            if std::mem::take(&mut owned.seeks_in_flight) > 0 || is_unsent {
                owned.is_stopped = owned.seek.is_some();
            }
        }
    }
}
