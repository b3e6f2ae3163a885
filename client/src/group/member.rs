//! The state machine of a group member. It takes the time as an argument and does no I/O; the I/O
//! is done by the [`task`](super::task) module.

mod commits;
mod lost;
mod seeks;
mod starts;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use headwater_proto::heartbeat::next_heartbeat;
use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;
use headwater_proto::v1::consume_response::Message as ResponseMessage;
use tokio::time::Instant;

use self::lost::LostPartition;
use super::pace::Pace;
use super::partition::{AssignedPartition, RemoteFetch};
use super::reader::ReaderCommand;
use super::{GroupEvent, GroupPartition};
use crate::consumer::{ConsumerBatch, PartitionCursor};
use crate::error::Error;
use crate::record::{ConsumerRecord, Position};
use crate::wire::{partition_number, wire_offset};

/// The explanation that is logged if a member leaves its group because the application has exceeded
/// `processing_max`.
const OVERDUE: &str = "the application has not polled within processing_max; raise that, or use \
    GroupConsumer::each, which applies it to single records";

/// Client-side settings of a member.
#[derive(Clone, Copy, Debug)]
pub(super) struct MemberSettings {
    /// The auto-commit interval, or `None` if disabled.
    pub(super) auto_commit: Option<Duration>,
    pub(super) processing_max: Duration,
    pub(super) rebalance_timeout: Duration,
    pub(super) decoded_bytes_max: usize,
}

/// An item queued for the application.
#[derive(Debug)]
pub(super) enum Queued {
    Event(GroupEvent),
    Data(GroupPartition, Box<v1::PartitionData>),
    Decoded(Decoded),
    Failed(Error),
}

/// Records that are decoded but not yet delivered.
#[derive(Debug)]
pub(super) struct Decoded {
    pub(super) partition: GroupPartition,
    pub(super) records: VecDeque<ConsumerRecord>,
    /// The offset at which reading continues after `records`. If offsets without records follow the
    /// last record, this offset lies after them.
    pub(super) next_offset: u64,
    pub(super) high_watermark: u64,
    /// Whether the records were fetched from a partition leader on a different broker than the
    /// group's coordinator.
    pub(super) is_remote: bool,
}

impl Queued {
    /// The partition whose records these are.
    fn partition(&self) -> Option<&GroupPartition> {
        match self {
            Queued::Data(partition, _) => Some(partition),
            Queued::Decoded(decoded) => Some(&decoded.partition),
            Queued::Event(_) | Queued::Failed(_) => None,
        }
    }
}

/// The item that the application is currently processing.
#[derive(Debug)]
enum InProgress {
    Batch(GroupPartition, u64),
    Revoked,
}

/// The membership state.
#[derive(Clone, Debug)]
enum MemberState {
    /// Joining the group for the first time.
    New,
    /// Rejoining the group.
    Joining,
    /// In the group.
    Member,
    /// Leaving the group.
    Leaving,
    /// Left the group because the application stopped polling. Rejoins on the next call.
    Idle,
    /// Left the group permanently, with the error if the broker rejected the member.
    Ended(Option<Error>),
}

/// A member of a group.
#[derive(Debug)]
pub(super) struct Member {
    open_message: v1::ConsumeOpen,
    settings: MemberSettings,
    state: MemberState,
    pub(super) partitions: BTreeMap<GroupPartition, AssignedPartition>,
    lost: BTreeMap<GroupPartition, LostPartition>,
    /// Partitions that the broker has assigned at offset 0 on this stream. An older broker also
    /// sends 0 if it could not look up the start offset, and then sends an error. A partition stays
    /// in this set until it is clear whether such an error follows.
    unconfirmed_starts: BTreeSet<GroupPartition>,
    pub(super) queue: VecDeque<Queued>,
    pace: Pace,
    in_progress: Option<InProgress>,
    /// The time at which the application received its current item. `None` once it has polled
    /// again.
    busy_since: Option<Instant>,
    /// `assigned_epoch` is the epoch of the latest assignment received. `acked_epoch` is the epoch
    /// of the latest assignment acknowledged to the broker.
    assigned_epoch: i64,
    acked_epoch: i64,
    /// Whether the application has seen the `Revoked` event and polled again, which means that it
    /// is done with the revoked partitions.
    revocation_processed: bool,
    /// The current stream has delivered its first assignment.
    has_assignment: bool,
    /// Set if the member has dropped records that the broker has already sent. It needs a new
    /// stream, which starts at the member's own positions, to receive them again.
    pub(super) needs_new_stream: bool,
    /// A leave request was sent on the current stream.
    leave_sent: bool,
    heartbeat_interval: Duration,
    heartbeat_at: Instant,
    next_auto_commit_at: Option<Instant>,
    /// The earliest time for the next commit, after a failure.
    commit_after: Instant,
    /// The offsets of the commit in flight.
    commit_in_flight: Option<BTreeMap<GroupPartition, u64>>,
    commit_requested: bool,
    /// The partition of the application's last commit, if that commit was for a single partition.
    commit_scope: Option<GroupPartition>,
    /// Whether the application waits for the result of a commit.
    is_commit_awaited: bool,
    commit_error: Option<Error>,
    /// Seek requests still to be sent to the broker. `seek_error` holds the error of the most
    /// recent seek.
    seeks: Vec<(GroupPartition, Position)>,
    pub(super) seek_error: Option<Error>,
    pub(super) paused: BTreeSet<GroupPartition>,
    pause_update_pending: bool,
    /// Bytes consumed since the last flow-control credit was sent.
    credit_bytes: i64,
    /// Pending commands for the reader, which fetches remote partitions: those not led by the
    /// coordinator's broker.
    pub(super) commands: Vec<ReaderCommand>,
    pub(super) last_command_id: u64,
    /// Resolved start offsets of remote partitions, still to be committed.
    pub(super) start_offsets: BTreeMap<GroupPartition, u64>,
}

impl Member {
    pub(super) fn new(open: v1::ConsumeOpen, settings: MemberSettings) -> Member {
        let now = Instant::now();
        Member {
            open_message: open,
            settings,
            state: MemberState::New,
            partitions: BTreeMap::new(),
            lost: BTreeMap::new(),
            unconfirmed_starts: BTreeSet::new(),
            queue: VecDeque::new(),
            pace: Pace::new(settings.processing_max.min(settings.rebalance_timeout)),
            in_progress: None,
            busy_since: None,
            assigned_epoch: 0,
            acked_epoch: 0,
            revocation_processed: false,
            has_assignment: false,
            needs_new_stream: false,
            leave_sent: false,
            heartbeat_interval: Duration::MAX,
            heartbeat_at: now,
            next_auto_commit_at: settings.auto_commit.map(|interval| now + interval),
            commit_after: now,
            commit_in_flight: None,
            commit_requested: false,
            commit_scope: None,
            is_commit_awaited: false,
            commit_error: None,
            seeks: Vec::new(),
            seek_error: None,
            paused: BTreeSet::new(),
            pause_update_pending: false,
            credit_bytes: 0,
            commands: Vec::new(),
            last_command_id: 0,
            start_offsets: BTreeMap::new(),
        }
    }

    pub(super) fn id(&self) -> &str {
        &self.open_message.member_id
    }

    pub(super) fn is_static(&self) -> bool {
        !self.open_message.instance_id.is_empty()
    }

    pub(super) fn assignment(&self) -> Vec<GroupPartition> {
        self.partitions.keys().cloned().collect()
    }
}

/// Calls from the application.
impl Member {
    /// Returns the result of joining, or `None` while it is pending.
    pub(super) fn poll_join(&mut self) -> Option<Result<(), Error>> {
        match &self.state {
            MemberState::New => None,
            MemberState::Ended(Some(error)) => Some(Err(error.clone())),
            _ => Some(Ok(())),
        }
    }

    /// Marks the current item as processed.
    pub(super) fn finish_current(&mut self) {
        self.busy_since = None;
        self.is_commit_awaited = false;
        self.pace.finish(Instant::now());
        self.rejoin_if_idle();
        match self.in_progress.take() {
            Some(InProgress::Batch(partition, next_offset)) => {
                if let Some(owned) = self.partitions.get_mut(&partition) {
                    owned.processed_offset = next_offset;
                }
            }
            Some(InProgress::Revoked) => self.revocation_processed = true,
            None => {}
        }
        for lost in self.lost.values_mut() {
            lost.processed_offset = lost.batch_end.take().unwrap_or(lost.processed_offset);
        }
        self.resume_lost();
    }

    /// Abandons the record at `offset`, which the application was processing. It does not count as
    /// processed, and is delivered again.
    pub(super) fn repeat_current(&mut self, offset: u64) {
        for lost in self.lost.values_mut() {
            lost.batch_end = None;
        }
        if let Some(InProgress::Batch(partition, _)) = self.in_progress.take()
            && let Some(owned) = self.partitions.get_mut(&partition)
        {
            owned.cursor.position = offset;
            self.drop_queued(|item| *item == partition);
            self.needs_new_stream = true;
        }
    }

    fn rejoin_if_idle(&mut self) {
        if matches!(self.state, MemberState::Idle) {
            self.state = MemberState::Joining;
        }
    }

    /// Returns the next event for the application, if one is queued.
    pub(super) fn poll_event(&mut self) -> Option<Result<GroupEvent, Error>> {
        self.poll_event_with(self.pace.records_max())
    }

    /// Like [`poll_event`](Member::poll_event), with a limit on the size of a batch.
    pub(super) fn poll_event_with(
        &mut self,
        records_max: usize,
    ) -> Option<Result<GroupEvent, Error>> {
        if let MemberState::Ended(error) = &self.state {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        let next = loop {
            match self.queue.pop_front()? {
                Queued::Event(event) => break Ok(event),
                Queued::Failed(error) => break Err(error),
                Queued::Decoded(decoded) => {
                    if let Some(batch) = self.deliver(decoded, records_max) {
                        break Ok(GroupEvent::Batch(batch));
                    }
                }
                Queued::Data(partition, data) => {
                    if let Err(error) = self.decode(partition, *data) {
                        break Err(error);
                    }
                }
            }
        };
        match &next {
            Ok(GroupEvent::Revoked(_)) => self.in_progress = Some(InProgress::Revoked),
            // An application that commits manually may react to `Lost` by discarding the records
            // that it has buffered. They must then be delivered again, so forget its progress.
            Ok(GroupEvent::Lost(_)) if !self.has_auto_commit() => self.lost.clear(),
            _ => {}
        }
        self.busy_since = Some(Instant::now());
        Some(next)
    }

    /// Decodes a response's records, up to the decoding limit, and puts them at the front of the
    /// queue.
    fn decode(&mut self, partition: GroupPartition, data: v1::PartitionData) -> Result<(), Error> {
        let Some(owned) = self.partitions.get_mut(&partition) else {
            return Ok(());
        };
        owned.skip_deleted(&data);
        let cursor = &owned.cursor;
        let decoded =
            cursor.decode_unread_records(data.batches.clone(), self.settings.decoded_bytes_max);
        let decoded = match decoded {
            Ok(decoded) => decoded,
            Err(error) => {
                // Stop the partition, so that no records are skipped silently.
                owned.is_stopped = true;
                self.credit_bytes += data.batches.len() as i64;
                self.drop_queued(|item| *item == partition);
                return Err(error);
            }
        };
        let next_offset = u64::try_from(data.next_offset).unwrap_or_default();
        let next_offset = decoded.next_offset.unwrap_or(next_offset);
        let high_watermark = u64::try_from(data.high_watermark).unwrap_or_default();
        match decoded.next_offset {
            Some(_) => self
                .queue
                .push_front(Queued::Data(partition.clone(), Box::new(data))),
            None => self.credit_bytes += data.batches.len() as i64,
        }
        self.queue.push_front(Queued::Decoded(Decoded {
            partition,
            records: decoded.records.into(),
            next_offset,
            high_watermark,
            is_remote: false,
        }));
        Ok(())
    }

    /// Returns a batch of up to `records_max` records, and puts the remaining records back at the
    /// front of the queue. Returns `None` if there are no records, or the partition is no longer
    /// assigned.
    fn deliver(&mut self, mut decoded: Decoded, records_max: usize) -> Option<ConsumerBatch> {
        let partition = decoded.partition.clone();
        let owned = self.partitions.get_mut(&partition)?;
        if decoded.records.is_empty() {
            owned.skip_to(decoded.next_offset);
            return None;
        }
        let high_watermark = decoded.high_watermark;
        let records = if let Some(first_withheld) = decoded.records.get(records_max) {
            owned.cursor.advance(first_withheld.offset);
            let records = decoded.records.drain(..records_max).collect();
            self.queue.push_front(Queued::Decoded(decoded));
            records
        } else {
            owned.cursor.advance(decoded.next_offset);
            Vec::from(decoded.records)
        };
        let next_offset = owned.cursor.position;
        owned.delivered_end = owned.delivered_end.max(next_offset);
        self.in_progress = Some(InProgress::Batch(partition.clone(), next_offset));
        self.pace.start(records.len(), Instant::now());
        self.lost.clear();
        Some(ConsumerBatch {
            topic: partition.topic,
            partition: partition.partition,
            records,
            next_offset,
            high_watermark,
        })
    }

    pub(super) fn assigned_epoch(&self) -> i64 {
        self.assigned_epoch
    }

    /// Returns the part of an offsets request that names this member, unless it commits by itself.
    pub(super) fn transaction_request(&self) -> Option<v1::AddTransactionOffsetsRequest> {
        self.settings
            .auto_commit
            .is_none()
            .then(|| v1::AddTransactionOffsetsRequest {
                namespace: self.open_message.namespace.clone(),
                group: self.open_message.group.clone(),
                member_id: self.id().to_owned(),
                ..v1::AddTransactionOffsetsRequest::default()
            })
    }

    /// Marks all records below `next_offset` as processed. If the batch in progress is from this
    /// partition, it is no longer marked as processed automatically.
    pub(super) fn mark_processed(&mut self, partition: &GroupPartition, next_offset: u64) {
        self.forget_batch_of(partition);
        if let Some(lost) = self.lost.get_mut(partition) {
            lost.batch_end = None;
            lost.processed_offset = next_offset;
            self.resume_lost();
        } else if let Some(owned) = self.partitions.get_mut(partition) {
            owned.processed_offset = next_offset;
        }
    }

    /// If the application is processing a batch of this partition, ensures that the batch is not
    /// marked as processed when the application polls again.
    fn forget_batch_of(&mut self, partition: &GroupPartition) {
        self.in_progress
            .take_if(|item| matches!(item, InProgress::Batch(taken, _) if taken == partition));
    }

    pub(super) fn leave(&mut self) {
        match self.state {
            MemberState::Ended(_) | MemberState::Leaving => return,
            MemberState::Idle if !self.owes_lost_commit() => self.state = MemberState::Ended(None),
            _ => self.state = MemberState::Leaving,
        }
        self.forget_rejected_commits();
    }

    /// Returns the result of leaving, or `None` while it is pending.
    pub(super) fn poll_leave(&mut self) -> Option<Result<(), Error>> {
        match &self.state {
            MemberState::Ended(error) => {
                let mut error = error.clone().or(self.commit_error.take());
                if self.has_auto_commit() {
                    error = error.or(self.take_lost_error());
                }
                Some(error.map_or(Ok(()), Err))
            }
            _ => None,
        }
    }

    /// Drops queued data of the matching partitions. The dropped bytes are added to the
    /// flow-control credit that is returned to the broker.
    pub(super) fn drop_queued(&mut self, should_drop: impl Fn(&GroupPartition) -> bool) {
        let mut dropped_bytes = 0;
        self.queue.retain(|item| {
            let is_dropped = item.partition().is_some_and(&should_drop);
            if is_dropped && let Queued::Data(_, data) = item {
                dropped_bytes += data.batches.len() as i64;
            }
            !is_dropped
        });
        self.credit_bytes += dropped_bytes;
    }
}

/// Calls from the stream task.
impl Member {
    /// Whether a stream should be open.
    pub(super) fn wants_stream(&self) -> bool {
        !matches!(self.state, MemberState::Idle | MemberState::Ended(_))
    }

    /// Whether the member has ended permanently.
    pub(super) fn is_ended(&self) -> bool {
        matches!(self.state, MemberState::Ended(_))
    }

    /// Whether the application has closed or dropped the consumer.
    pub(super) fn is_leaving(&self) -> bool {
        matches!(self.state, MemberState::Leaving)
    }

    /// Whether the member has never joined.
    pub(super) fn is_new(&self) -> bool {
        matches!(self.state, MemberState::New)
    }

    /// Resets per-stream state and returns the first request of a new stream. Unconsumed data from
    /// the previous stream is fetched again.
    pub(super) fn open_request(&mut self) -> v1::ConsumeRequest {
        self.drop_queued(|_| true);
        self.credit_bytes = 0;
        self.has_assignment = false;
        self.unconfirmed_starts.clear();
        self.needs_new_stream = false;
        self.leave_sent = false;
        self.forget_sent_seeks();
        self.commit_requested |= self.commit_in_flight.take().is_some();
        self.pause_update_pending = !self.paused.is_empty();
        // Each stream gets a new reader, so commands and start offsets that belong to the previous
        // reader are obsolete.
        self.commands.clear();
        self.start_offsets.clear();
        let to_wire = |(partition, owned): (&GroupPartition, &AssignedPartition)| v1::GroupOffset {
            topic: partition.topic.to_string(),
            partition: partition_number(partition.partition),
            offset: wire_offset(owned.cursor.position),
            ..v1::GroupOffset::default()
        };
        let message = Some(RequestMessage::Open(v1::ConsumeOpen {
            epoch: self.acked_epoch,
            positions: self
                .partitions
                .iter()
                .filter(|(_, owned)| owned.is_resumable())
                .map(to_wire)
                .collect(),
            ..self.open_message.clone()
        }));
        v1::ConsumeRequest { message }
    }

    /// Handles a message from the broker.
    pub(super) fn on_message(
        &mut self,
        message: ResponseMessage,
        now: Instant,
    ) -> Result<(), Error> {
        if self.needs_new_stream {
            return Ok(());
        }
        self.confirm_starts(&message);
        match message {
            ResponseMessage::Opened(opened) => {
                self.open_message.member_id = opened.member_id;
                let interval_ms = u64::try_from(opened.heartbeat_interval_ms).unwrap_or_default();
                self.heartbeat_interval = Duration::from_millis(interval_ms.max(1));
                self.heartbeat_at = next_heartbeat(now, self.heartbeat_interval);
                if matches!(self.state, MemberState::New | MemberState::Joining) {
                    self.state = MemberState::Member;
                }
            }
            ResponseMessage::Assignment(assignment) => self.on_assignment(assignment),
            ResponseMessage::Data(data) => self.on_data(data),
            ResponseMessage::Committed(committed) => self.on_committed(committed, now),
            ResponseMessage::Sought(sought) => self.on_sought(sought),
            ResponseMessage::Heartbeat(_) | ResponseMessage::Draining(_) => {}
        }
        Ok(())
    }

    fn on_assignment(&mut self, assignment: v1::ConsumeAssignment) {
        let is_first_on_stream = !std::mem::replace(&mut self.has_assignment, true);
        self.assigned_epoch = assignment.epoch;
        // A group's epochs start lower if its coordinator has lost records, or it was created again.
        if assignment.epoch < self.acked_epoch {
            self.acked_epoch = 0;
        }
        if is_first_on_stream {
            self.seeks.clear();
        }
        let mut added = Vec::new();
        let mut assigned = BTreeSet::new();
        for entry in assignment.partitions {
            let partition = group_partition(&entry.topic, entry.partition);
            let offset = u64::try_from(entry.next_offset).unwrap_or_default();
            let existing = self.partitions.get_mut(&partition);
            let is_same_topic = existing
                .as_ref()
                .is_some_and(|owned| owned.topic_id == entry.topic_id);
            // A partition that this member already holds keeps its state, with two exceptions: the
            // topic was recreated, or a new stream does not resume at the position that this member
            // sent. The latter shows in the stream's first assignment.
            let is_kept = existing.is_some_and(|owned| {
                owned.is_revoked = false;
                is_same_topic && (!is_first_on_stream || owned.cursor.position == offset)
            });
            if !is_kept {
                let topic = partition.topic.clone();
                let cursor =
                    PartitionCursor::new(topic.clone(), topic, partition.partition, offset);
                let mut owned = AssignedPartition::new(cursor, entry.topic_id);
                if let Some(mut former) = self.partitions.remove(&partition) {
                    owned.seek = former.seek.take_if(|_| is_same_topic);
                    owned.is_stopped = owned.seek.is_some();
                    self.keep_progress(partition.clone(), former);
                }
                self.partitions.insert(partition.clone(), owned);
                if !is_same_topic {
                    added.push(partition.clone());
                }
            }
            let owned = self
                .partitions
                .get_mut(&partition)
                .expect("the partition was kept or inserted above");
            let start = entry.start.and_then(Position::from_wire);
            if entry.leader_address.is_none() {
                owned.remote = None;
                if entry.next_offset == 0 && (is_first_on_stream || !is_kept) {
                    self.unconfirmed_starts.insert(partition.clone());
                }
                let seek = owned.seek.filter(|_| is_first_on_stream);
                self.seeks
                    .extend(seek.map(|position| (partition.clone(), position)));
            } else if is_first_on_stream || !is_kept || owned.remote.is_none() {
                let command_id = None;
                owned.is_start_in_doubt = false;
                owned.remote = Some(RemoteFetch { command_id, start });
                let position = start.unwrap_or(Position::Offset(owned.cursor.position));
                self.start_remote(&partition, position);
            }
            assigned.insert(partition);
        }
        let mut revoked = Vec::new();
        for (partition, owned) in &mut self.partitions {
            if !assigned.contains(partition) && !std::mem::replace(&mut owned.is_revoked, true) {
                revoked.push(partition.clone());
            }
        }
        self.drop_queued(|partition| !assigned.contains(partition));
        self.resume_lost();
        self.reconcile_remote();
        if !revoked.is_empty() {
            self.revocation_processed = false;
            self.push_event(GroupEvent::Revoked(revoked));
        }
        if !added.is_empty() {
            self.push_event(GroupEvent::Assigned(added));
        }
    }

    /// Queues an event about a changed assignment ahead of all queued records. If the event waited
    /// behind them, a rebalance would last until the application has processed every prefetched
    /// record.
    fn push_event(&mut self, event: GroupEvent) {
        let is_event = |item: &&Queued| matches!(item, Queued::Event(_));
        let index = self.queue.iter().take_while(is_event).count();
        self.queue.insert(index, Queued::Event(event));
    }

    fn on_data(&mut self, mut data: v1::PartitionData) {
        let partition = group_partition(&data.topic, data.partition);
        let Some(owned) = self
            .partitions
            .get_mut(&partition)
            .filter(|owned| !owned.is_stopped)
        else {
            self.credit_bytes += data.batches.len() as i64;
            return;
        };
        owned.cursor.update_bounds(&data);
        if data
            .error
            .as_ref()
            .is_some_and(|it| it.reason == "NOT_LEADER")
        {
            if !owned.is_resumable() {
                self.needs_new_stream = true;
                return;
            }
            let position = Position::Offset(owned.cursor.position);
            self.drop_queued(|item| *item == partition);
            return self.start_remote(&partition, position);
        }
        if let Some(error) = data.error.take() {
            return self.queue.push_back(Queued::Failed(error.into()));
        }
        owned.is_start_in_doubt = false;
        let is_paused = self.paused.contains(&partition);
        if is_paused {
            // `return_paused_records` below seeks back to the read position, and the broker rejects
            // a seek to a deleted record. So first move the position past deleted records.
            owned.skip_deleted(&data);
        }
        self.queue
            .push_back(Queued::Data(partition, Box::new(data)));
        if is_paused {
            // The broker sent these records before it learnt of the pause.
            self.pause_update_pending = true;
            self.return_paused_records();
        }
    }

    /// Returns the requests to send now.
    pub(super) fn take_requests(&mut self, now: Instant) -> Vec<v1::ConsumeRequest> {
        let mut messages = Vec::new();
        if !self.has_assignment || self.leave_sent {
            return Vec::new();
        }
        if self.credit_bytes > 0 {
            let bytes = std::mem::take(&mut self.credit_bytes);
            messages.push(RequestMessage::Credit(v1::ConsumeCredit { bytes }));
        }
        messages.extend(self.take_pause_and_seeks());
        let is_overdue = self
            .busy_since
            .is_some_and(|since| now >= since + self.settings.processing_max);
        if let Some(commit) = self.take_due_commit(now, is_overdue) {
            // The broker accepts offsets of newly assigned partitions only after the member has
            // acknowledged the assignment. So send that acknowledgement before the commit.
            let has_revoked = self.partitions.values().any(|owned| owned.is_revoked);
            if self.assigned_epoch > self.acked_epoch && !has_revoked {
                self.acked_epoch = self.assigned_epoch;
                let epoch = self.acked_epoch;
                messages.push(RequestMessage::Heartbeat(v1::ConsumeHeartbeat { epoch }));
            }
            messages.push(commit);
        }
        if self.is_done_with_revoked() {
            self.partitions.retain(|_, owned| !owned.is_revoked);
            self.revocation_processed = false;
            self.acked_epoch = self.assigned_epoch;
            self.heartbeat_at = now;
        }
        if is_overdue && !self.is_leaving() {
            self.lose_partitions(OVERDUE);
            self.state = MemberState::Idle;
            self.leave_sent = true;
        } else if self.is_leaving() && !self.is_commit_pending() {
            self.leave_sent = true;
        } else if now >= self.heartbeat_at {
            self.heartbeat_at = next_heartbeat(now, self.heartbeat_interval);
            let epoch = self.acked_epoch;
            messages.push(RequestMessage::Heartbeat(v1::ConsumeHeartbeat { epoch }));
        }
        if self.leave_sent {
            messages.push(RequestMessage::Leave(v1::ConsumeLeave {}));
        }
        if !self.leave_sent
            && self.acked_epoch == self.assigned_epoch
            && self.commit_in_flight.is_none()
        {
            let start_offsets = std::mem::take(&mut self.start_offsets);
            messages.extend(self.commit_offsets(start_offsets));
        }
        let request = |message| v1::ConsumeRequest {
            message: Some(message),
        };
        messages.into_iter().map(request).collect()
    }

    /// Whether the revoked partitions can be released to other members.
    fn is_done_with_revoked(&self) -> bool {
        // Wait only for the commits of revoked partitions. A busy member may always have a commit
        // of its other partitions in flight, and would then never be done.
        let is_done = |(partition, owned): (&GroupPartition, &AssignedPartition)| {
            let is_current = owned.processed_offset == owned.committed_offset;
            let is_committed = match &self.commit_in_flight {
                Some(offsets) => is_current && !offsets.contains_key(partition),
                None => is_current || !self.commit_requested,
            };
            !owned.is_revoked || self.revocation_processed && is_committed
        };
        self.assigned_epoch > self.acked_epoch && self.partitions.iter().all(is_done)
    }

    /// The next time at which the member must be polled for requests, even without events.
    pub(super) fn next_deadline(&self) -> Instant {
        let processing_deadline = self
            .busy_since
            .filter(|_| !self.is_leaving())
            .map(|since| since + self.settings.processing_max);
        let commit = if self.commit_requested {
            Some(self.commit_after)
        } else {
            self.next_auto_commit_at
        };
        let times = [Some(self.heartbeat_at), commit, processing_deadline];
        times
            .into_iter()
            .flatten()
            .min()
            .unwrap_or(self.heartbeat_at)
    }

    /// Ends the membership permanently.
    pub(super) fn end(&mut self, error: Option<Error>) {
        if !self.is_ended() {
            self.state = MemberState::Ended(error);
        }
    }
}

fn group_partition(topic: &str, partition: i32) -> GroupPartition {
    GroupPartition {
        topic: topic.into(),
        partition: u32::try_from(partition).unwrap_or_default(),
    }
}
