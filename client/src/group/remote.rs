//! A member's handling of remote partitions: those that the coordinator's broker does not lead.
//! Their records do not arrive on the member's stream, but are fetched from the leaders by the
//! [`reader`](super::reader).

use super::GroupPartition;
use super::member::{Decoded, Member, Queued};
use super::partition::{AssignedPartition, RemoteFetch};
use super::reader::{ReadEvent, ReadResult, ReaderCommand};
use crate::record::Position;

impl Member {
    /// Starts fetching a partition from its leader at `position`.
    pub(super) fn start_remote(&mut self, partition: &GroupPartition, position: Position) {
        let Some(owned) = self.partitions.get_mut(partition) else {
            return;
        };
        self.last_command_id += 1;
        let start = owned.remote.as_ref().and_then(|it| it.start);
        owned.remote = Some(RemoteFetch {
            command_id: Some(self.last_command_id),
            start,
        });
        self.commands.push(ReaderCommand::Read {
            id: self.last_command_id,
            partition: partition.clone(),
            position: owned.seek.unwrap_or(position),
        });
    }

    /// Stops fetching a remote partition until it is started again.
    fn stop_remote(&mut self, partition: &GroupPartition) {
        let owned = self.partitions.get_mut(partition);
        let remote = owned.and_then(|owned| owned.remote.as_mut());
        if remote.is_some_and(|remote| remote.command_id.take().is_some()) {
            self.commands.push(ReaderCommand::Stop(partition.clone()));
        }
    }

    /// Stops remote partitions that are revoked or paused, and restarts those that are neither.
    pub(super) fn reconcile_remote(&mut self) {
        let is_remote = |(_, owned): &(&GroupPartition, &AssignedPartition)| owned.remote.is_some();
        let owned = self.partitions.iter().filter(is_remote);
        let changed = owned.filter_map(|(partition, owned)| {
            let is_paused = self.paused.contains(partition) && owned.seek.is_none();
            let is_suspended = owned.is_revoked || is_paused;
            let remote = owned.remote.as_ref()?;
            let position = Position::Offset(owned.cursor.position);
            let position = remote.start.unwrap_or(position);
            let is_changed = is_suspended == remote.command_id.is_some();
            is_changed.then(|| (partition.clone(), is_suspended, position))
        });
        for (partition, is_suspended, position) in changed.collect::<Vec<_>>() {
            if is_suspended {
                self.drop_queued(|item| *item == partition);
                self.stop_remote(&partition);
            } else {
                self.start_remote(&partition, position);
            }
        }
    }

    /// Takes the pending commands for the reader.
    pub(super) fn take_commands(&mut self) -> Vec<ReaderCommand> {
        std::mem::take(&mut self.commands)
    }

    /// Whether the member can accept a batch from the reader. It buffers at most one.
    pub(super) fn can_accept_batch(&self) -> bool {
        let is_batch = |item: &Queued| matches!(item, Queued::Decoded(it) if it.is_remote);
        !self.queue.iter().any(is_batch)
    }

    /// Handles a result from the reader.
    pub(super) fn on_remote_result(&mut self, result: ReadResult) {
        let ReadResult {
            command_id,
            partition,
            event,
        } = result;
        if self.needs_new_stream {
            return;
        }
        let Some(owned) = self.partitions.get_mut(&partition) else {
            return;
        };
        let Some(remote) = owned
            .remote
            .as_mut()
            .filter(|it| it.command_id == Some(command_id))
        else {
            return;
        };
        match event {
            ReadEvent::Started(offset) => {
                owned.cursor.position = offset;
                // Move the processed offset only after a seek or at the first start. Otherwise the
                // reader has merely resumed, and the application may still be processing the batch
                // before `offset`.
                if owned.seek.take().is_some() || remote.start.is_some() {
                    owned.processed_offset = offset;
                }
                owned.is_stopped = false;
                if remote.start.take().is_some() {
                    // Commit the resolved start offset. Otherwise a member that takes over before
                    // the next commit would resolve the start position again, and could get a
                    // different offset.
                    self.start_offsets.insert(partition, offset);
                }
                // A seek makes the reader fetch the partition even if the partition is paused. Stop
                // the fetch again in that case.
                self.reconcile_remote();
            }
            ReadEvent::Batch(batch) => self.queue.push_back(Queued::Decoded(Decoded {
                partition,
                records: batch.records.into(),
                next_offset: batch.next_offset,
                high_watermark: batch.high_watermark,
                is_remote: true,
            })),
            ReadEvent::Failed(error) if owned.is_stopped => {
                (owned.is_stopped, owned.seek) = (false, None);
                self.seek_error = Some(error);
                // Starting the seek dropped the partition's prefetched records. The seek has
                // failed, so the reader would continue after those records. Open a new stream to
                // fetch them again.
                self.needs_new_stream = true;
            }
            ReadEvent::Failed(error) => self.queue.push_back(Queued::Failed(error)),
        }
    }
}
