//! The state machine of a group member. It takes time as an argument and does no I/O; its
//! [`task`](super::task) does.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as RequestMessage;
use headwater_proto::v1::consume_response::Message as ResponseMessage;
use tokio::time::Instant;

use super::partition::{Elsewhere, Held};
use super::reader::Order;
use super::{GroupEvent, GroupPartition};
use crate::consumer::{ConsumerBatch, Reading};
use crate::error::Error;
use crate::record::Position;
use crate::wire::{partition_number, wire_offset};

/// Backoff before a failed commit is retried.
const COMMIT_PAUSE: Duration = Duration::from_millis(100);

/// Client-side settings of a member.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The auto-commit interval, or `None` if disabled.
    pub(super) auto_commit: Option<Duration>,
    pub(super) processing_max: Duration,
    pub(super) decoded_bytes_max: usize,
}

/// An item queued for the application.
#[derive(Debug)]
pub(super) enum Waiting {
    Event(GroupEvent),
    Data(GroupPartition, v1::PartitionData),
    /// Fetched from a remote leader.
    Batch(ConsumerBatch),
    Failed(Error),
}

/// The item that the application is currently processing.
#[derive(Debug)]
enum InHand {
    Batch(GroupPartition, u64),
    Revoked,
}

/// The membership state.
#[derive(Clone, Debug)]
enum Standing {
    /// Joining the group for the first time.
    New,
    /// Rejoining the group.
    Joining,
    /// In the group.
    Member,
    /// Leaving the group.
    Leaving,
    /// Left the group because the application stopped polling. Rejoins on the next call.
    Resting,
    /// Left the group permanently, with the error if the broker rejected the member.
    Ended(Option<Error>),
}

/// A member of a group.
#[derive(Debug)]
pub(super) struct Member {
    open: v1::ConsumeOpen,
    limits: Limits,
    standing: Standing,
    pub(super) partitions: BTreeMap<GroupPartition, Held>,
    pub(super) waiting: VecDeque<Waiting>,
    in_hand: Option<InHand>,
    /// The time the application received its current item, if it has not polled since.
    busy_since: Option<Instant>,
    /// The epoch of the latest assignment received, and of the latest one acknowledged to the
    /// broker.
    told: i64,
    confirmed: i64,
    /// The application has seen the revocation and is done with those partitions.
    is_released: bool,
    /// The current stream has delivered its first assignment.
    is_placed: bool,
    /// A leave request was sent on the current stream.
    is_leave_said: bool,
    heartbeat_interval: Duration,
    heartbeat_at: Instant,
    commit_at: Option<Instant>,
    /// The earliest time for the next commit, after a failure.
    commit_after: Instant,
    /// The offsets of the commit in flight.
    committing: Option<BTreeMap<GroupPartition, u64>>,
    commit_wanted: bool,
    commit_error: Option<Error>,
    /// Seeks still to be sent, and the error of the last one.
    seeks: Vec<(GroupPartition, Position)>,
    pub(super) seek_error: Option<Error>,
    pub(super) paused: BTreeSet<GroupPartition>,
    pause_wanted: bool,
    /// Bytes consumed since the last flow-control credit was sent.
    taken_bytes: i64,
    /// Commands for the reader of remote partitions.
    pub(super) orders: Vec<Order>,
    pub(super) last_order: u64,
    /// Resolved start offsets of remote partitions, still to be committed.
    pub(super) begun: BTreeMap<GroupPartition, u64>,
}

impl Member {
    pub(super) fn new(open: v1::ConsumeOpen, limits: Limits) -> Member {
        let now = Instant::now();
        Member {
            open,
            limits,
            standing: Standing::New,
            partitions: BTreeMap::new(),
            waiting: VecDeque::new(),
            in_hand: None,
            busy_since: None,
            told: 0,
            confirmed: 0,
            is_released: false,
            is_placed: false,
            is_leave_said: false,
            heartbeat_interval: Duration::MAX,
            heartbeat_at: now,
            commit_at: limits.auto_commit.map(|interval| now + interval),
            commit_after: now,
            committing: None,
            commit_wanted: false,
            commit_error: None,
            seeks: Vec::new(),
            seek_error: None,
            paused: BTreeSet::new(),
            pause_wanted: false,
            taken_bytes: 0,
            orders: Vec::new(),
            last_order: 0,
            begun: BTreeMap::new(),
        }
    }

    pub(super) fn id(&self) -> &str {
        &self.open.member_id
    }

    pub(super) fn reads(&self) -> Vec<GroupPartition> {
        self.partitions.keys().cloned().collect()
    }
}

/// Calls from the application.
impl Member {
    /// Returns the result of joining, or `None` while it is pending.
    pub(super) fn joined(&mut self) -> Option<Result<(), Error>> {
        match &self.standing {
            Standing::New => None,
            Standing::Ended(Some(error)) => Some(Err(error.clone())),
            _ => Some(Ok(())),
        }
    }

    /// Marks the current item as processed.
    pub(super) fn processed(&mut self) {
        self.busy_since = None;
        if matches!(self.standing, Standing::Resting) {
            self.standing = Standing::Joining;
        }
        match self.in_hand.take() {
            Some(InHand::Batch(partition, next_offset)) => {
                if let Some(held) = self.partitions.get_mut(&partition) {
                    held.processed = next_offset;
                }
            }
            Some(InHand::Revoked) => self.is_released = true,
            None => {}
        }
    }

    /// Returns the next event for the application, if one is queued.
    pub(super) fn next(&mut self) -> Option<Result<GroupEvent, Error>> {
        if let Standing::Ended(error) = &self.standing {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        let next = loop {
            match self.waiting.pop_front()? {
                Waiting::Event(event) => break Ok(event),
                Waiting::Failed(error) => break Err(error),
                Waiting::Batch(batch) => {
                    if let Some(event) = self.take_batch(batch) {
                        break Ok(event);
                    }
                }
                Waiting::Data(partition, data) => {
                    if let Some(batch) = self.open(partition, data).transpose() {
                        break batch.map(GroupEvent::Batch);
                    }
                }
            }
        };
        if let Ok(GroupEvent::Revoked(_)) = &next {
            self.in_hand = Some(InHand::Revoked);
        }
        self.busy_since = Some(Instant::now());
        Some(next)
    }

    /// Decodes a response's records, up to the decoding limit. Returns `None` if none of them is
    /// new.
    fn open(
        &mut self,
        partition: GroupPartition,
        data: v1::PartitionData,
    ) -> Result<Option<ConsumerBatch>, Error> {
        let Some(held) = self.partitions.get_mut(&partition) else {
            return Ok(None);
        };
        let reading = &mut held.reading;
        let opened = reading.new_records(data.batches.clone(), self.limits.decoded_bytes_max);
        let opened = match opened {
            Ok(opened) => opened,
            Err(error) => {
                // Stop the partition, so that no records are skipped silently.
                held.is_stopped = true;
                self.taken_bytes += data.batches.len() as i64;
                self.drop_waiting(|waiting| *waiting == partition);
                return Err(error);
            }
        };
        let next_offset = u64::try_from(data.next_offset).unwrap_or_default();
        reading.advance(opened.next_offset.unwrap_or(next_offset));
        let position = reading.position;
        let high_watermark = u64::try_from(data.high_watermark).unwrap_or_default();
        match opened.next_offset {
            Some(_) => self
                .waiting
                .push_front(Waiting::Data(partition.clone(), data)),
            None => self.taken_bytes += data.batches.len() as i64,
        }
        if opened.records.is_empty() {
            // There is nothing for the application to process.
            held.processed = position;
            return Ok(None);
        }
        self.in_hand = Some(InHand::Batch(partition.clone(), position));
        Ok(Some(ConsumerBatch {
            topic: partition.topic,
            partition: partition.partition,
            records: opened.records,
            next_offset: position,
            high_watermark,
        }))
    }

    /// Marks everything below `next_offset` as processed, overriding the batch in progress.
    pub(super) fn mark(&mut self, partition: &GroupPartition, next_offset: u64) {
        if matches!(&self.in_hand, Some(InHand::Batch(taken, _)) if taken == partition) {
            self.in_hand = None;
        }
        if let Some(held) = self.partitions.get_mut(partition) {
            held.processed = next_offset;
        }
    }

    pub(super) fn begin_commit(&mut self) {
        self.commit_wanted = true;
        self.commit_error = None;
    }

    /// Returns the result of the commit, or `None` while it is pending.
    pub(super) fn committed(&mut self) -> Option<Result<(), Error>> {
        if let Standing::Ended(error) = &self.standing {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        if self.commit_wanted || self.committing.is_some() {
            return None;
        }
        Some(self.commit_error.take().map_or(Ok(()), Err))
    }

    pub(super) fn begin_seek(&mut self, partition: GroupPartition, position: Position) {
        self.seek_error = None;
        let Some(held) = self.partitions.get_mut(&partition) else {
            let topic = &partition.topic;
            self.seek_error = Some(Error::invalid_config(format!(
                "this member does not read partition {} of {topic}; it reads those that \
                 GroupConsumer::partitions names",
                partition.partition
            )));
            return;
        };
        held.is_stopped = true;
        let is_elsewhere = held.elsewhere.is_some();
        self.drop_waiting(|waiting| *waiting == partition);
        match is_elsewhere {
            true => self.read_elsewhere(&partition, position),
            false => self.seeks.push((partition, position)),
        }
    }

    /// Returns the result of the seek, or `None` while it is pending.
    pub(super) fn sought(&mut self, partition: &GroupPartition) -> Option<Result<(), Error>> {
        if let Standing::Ended(error) = &self.standing {
            return Some(Err(error.clone().unwrap_or(Error::Closed)));
        }
        if self
            .partitions
            .get(partition)
            .is_some_and(|held| held.is_stopped)
        {
            return None;
        }
        Some(self.seek_error.take().map_or(Ok(()), Err))
    }

    pub(super) fn pause(&mut self, partitions: Vec<GroupPartition>) {
        self.paused = partitions.into_iter().collect();
        self.pause_wanted = true;
        self.follow_elsewhere();
    }

    pub(super) fn leave(&mut self) {
        match self.standing {
            Standing::Ended(_) => {}
            Standing::Resting => self.standing = Standing::Ended(None),
            _ => self.standing = Standing::Leaving,
        }
    }

    /// Returns the result of leaving, or `None` while it is pending.
    pub(super) fn left(&mut self) -> Option<Result<(), Error>> {
        match &self.standing {
            Standing::Ended(error) => Some(error.clone().map_or(Ok(()), Err)),
            _ => None,
        }
    }

    pub(super) fn take_in_hand(&mut self, partition: GroupPartition, next_offset: u64) {
        self.in_hand = Some(InHand::Batch(partition, next_offset));
    }

    /// Drops queued data of the matching partitions and returns its flow-control credit.
    pub(super) fn drop_waiting(&mut self, is_gone: impl Fn(&GroupPartition) -> bool) {
        let mut dropped_bytes = 0;
        self.waiting.retain(|waiting| match waiting {
            Waiting::Batch(batch) => !is_gone(&GroupPartition {
                topic: batch.topic.clone(),
                partition: batch.partition,
            }),
            Waiting::Data(partition, data) if is_gone(partition) => {
                dropped_bytes += data.batches.len() as i64;
                false
            }
            _ => true,
        });
        self.taken_bytes += dropped_bytes;
    }
}

/// Calls from the stream task.
impl Member {
    /// Whether a stream should be open.
    pub(super) fn wants_stream(&self) -> bool {
        !matches!(self.standing, Standing::Resting | Standing::Ended(_))
    }

    /// Whether the member has ended permanently.
    pub(super) fn is_over(&self) -> bool {
        matches!(self.standing, Standing::Ended(_))
    }

    /// Whether the application has closed or dropped the consumer.
    pub(super) fn is_leaving(&self) -> bool {
        matches!(self.standing, Standing::Leaving)
    }

    /// Whether the member has never joined.
    pub(super) fn is_new(&self) -> bool {
        matches!(self.standing, Standing::New)
    }

    /// Resets per-stream state and returns the first request of a new stream. Unconsumed data from
    /// the previous stream is fetched again.
    pub(super) fn begin(&mut self) -> v1::ConsumeRequest {
        self.drop_waiting(|_| true);
        self.taken_bytes = 0;
        self.is_placed = false;
        self.is_leave_said = false;
        self.commit_wanted |= self.committing.take().is_some();
        self.pause_wanted = !self.paused.is_empty();
        // Each stream has its own reader.
        self.orders.clear();
        self.begun.clear();
        let is_placed = |(_, held): &(&GroupPartition, &Held)| {
            held.elsewhere.as_ref().is_none_or(|it| it.start.is_none())
        };
        let place = |(partition, held): (&GroupPartition, &Held)| v1::GroupOffset {
            topic: partition.topic.to_string(),
            partition: partition_number(partition.partition),
            offset: wire_offset(held.reading.position),
            ..v1::GroupOffset::default()
        };
        let message = Some(RequestMessage::Open(v1::ConsumeOpen {
            epoch: self.confirmed,
            positions: self
                .partitions
                .iter()
                .filter(is_placed)
                .map(place)
                .collect(),
            ..self.open.clone()
        }));
        v1::ConsumeRequest { message }
    }

    /// Handles a message from the broker.
    pub(super) fn hear(&mut self, message: ResponseMessage, now: Instant) -> Result<(), Error> {
        match message {
            ResponseMessage::Opened(opened) => {
                self.open.member_id = opened.member_id;
                let interval_ms = u64::try_from(opened.heartbeat_interval_ms).unwrap_or_default();
                self.heartbeat_interval = Duration::from_millis(interval_ms.max(1));
                self.heartbeat_at = now + self.heartbeat_interval;
                if matches!(self.standing, Standing::New | Standing::Joining) {
                    self.standing = Standing::Member;
                }
            }
            ResponseMessage::Assignment(assignment) => self.assign(assignment),
            ResponseMessage::Data(data) => self.take(data),
            ResponseMessage::Committed(committed) => self.take_commit(committed, now),
            ResponseMessage::Sought(sought) => {
                let partition = named(&sought.topic, sought.partition);
                let Some(held) = self.partitions.get_mut(&partition) else {
                    return Ok(());
                };
                held.is_stopped = false;
                match sought.error {
                    Some(error) => self.seek_error = Some(error.into()),
                    None => {
                        let offset = u64::try_from(sought.next_offset).unwrap_or_default();
                        held.reading.position = offset;
                        held.processed = offset;
                    }
                }
            }
            ResponseMessage::Heartbeat(_) | ResponseMessage::Draining(_) => {}
        }
        Ok(())
    }

    fn assign(&mut self, assignment: v1::ConsumeAssignment) {
        let is_first = !std::mem::replace(&mut self.is_placed, true);
        self.told = assignment.epoch;
        let mut added = Vec::new();
        let mut assigned = BTreeSet::new();
        for read in assignment.partitions {
            let partition = named(&read.topic, read.partition);
            let offset = u64::try_from(read.next_offset).unwrap_or_default();
            let known = self.partitions.get_mut(&partition);
            // For retained partitions, the broker resumes at the position that this member sent.
            let is_kept = known.is_some_and(|held| {
                held.is_revoked = false;
                !is_first || held.reading.position == offset
            });
            if !is_kept {
                if matches!(&self.in_hand, Some(InHand::Batch(taken, _)) if *taken == partition) {
                    self.in_hand = None;
                }
                let topic = partition.topic.clone();
                let reading = Reading::new(topic.clone(), topic, partition.partition, offset);
                if self
                    .partitions
                    .insert(partition.clone(), Held::new(reading))
                    .is_none()
                {
                    added.push(partition.clone());
                }
            }
            let held = self.partitions.get_mut(&partition).expect("it is there");
            let start = read.start.and_then(Position::from_wire);
            if read.leader_address.is_none() {
                held.elsewhere = None;
            } else if is_first || !is_kept || held.elsewhere.is_none() {
                let order = None;
                held.elsewhere = Some(Elsewhere { order, start });
                let position = start.unwrap_or(Position::Offset(held.reading.position));
                self.read_elsewhere(&partition, position);
            }
            assigned.insert(partition);
        }
        let mut revoked = Vec::new();
        for (partition, held) in &mut self.partitions {
            if !assigned.contains(partition) && !std::mem::replace(&mut held.is_revoked, true) {
                revoked.push(partition.clone());
            }
        }
        self.drop_waiting(|partition| !assigned.contains(partition));
        self.follow_elsewhere();
        if !revoked.is_empty() {
            self.is_released = false;
            let event = GroupEvent::Revoked(revoked);
            self.waiting.push_back(Waiting::Event(event));
        }
        if !added.is_empty() {
            let event = GroupEvent::Assigned(added);
            self.waiting.push_back(Waiting::Event(event));
        }
    }

    fn take(&mut self, mut data: v1::PartitionData) {
        let partition = named(&data.topic, data.partition);
        let Some(held) = self
            .partitions
            .get_mut(&partition)
            .filter(|held| !held.is_stopped)
        else {
            self.taken_bytes += data.batches.len() as i64;
            return;
        };
        held.reading.heard(&data);
        if data
            .error
            .as_ref()
            .is_some_and(|it| it.reason == "NOT_LEADER")
        {
            let position = Position::Offset(held.reading.position);
            self.drop_waiting(|waiting| *waiting == partition);
            return self.read_elsewhere(&partition, position);
        }
        let waiting = match data.error.take() {
            Some(error) => Waiting::Failed(error.into()),
            None => Waiting::Data(partition, data),
        };
        self.waiting.push_back(waiting);
    }

    fn take_commit(&mut self, committed: v1::ConsumeCommitted, now: Instant) {
        let is_last = self.is_leaving();
        let Some(mut offsets) = self.committing.take() else {
            return;
        };
        for result in committed.offsets {
            let partition = named(&result.topic, result.partition);
            let offset = offsets.remove(&partition);
            let (Some(held), Some(offset)) = (self.partitions.get_mut(&partition), offset) else {
                continue;
            };
            match result.error.map(Error::from) {
                None => held.committed = offset,
                Some(error) if error.retriable() && !is_last => {
                    self.commit_wanted = true;
                    self.commit_after = now + COMMIT_PAUSE;
                }
                Some(error) => {
                    held.committed = offset;
                    self.commit_error = Some(error);
                }
            }
        }
    }

    /// Returns the requests to send now.
    pub(super) fn say(&mut self, now: Instant) -> Vec<v1::ConsumeRequest> {
        let mut said = Vec::new();
        if !self.is_placed || self.is_leave_said {
            return Vec::new();
        }
        if self.taken_bytes > 0 {
            let bytes = std::mem::take(&mut self.taken_bytes);
            said.push(RequestMessage::Credit(v1::ConsumeCredit { bytes }));
        }
        for (partition, position) in self.seeks.drain(..) {
            said.push(RequestMessage::Seek(v1::ConsumeSeek {
                topic: partition.topic.to_string(),
                partition: partition_number(partition.partition),
                position: Some(position.into()),
            }));
        }
        if std::mem::take(&mut self.pause_wanted) {
            let paused = self
                .paused
                .iter()
                .filter(|paused| self.partitions.contains_key(paused));
            let partitions = paused.map(|partition| v1::TopicPartitions {
                topic: partition.topic.to_string(),
                partitions: vec![partition_number(partition.partition)],
            });
            let partitions = partitions.collect();
            said.push(RequestMessage::Pause(v1::ConsumePause { partitions }));
        }
        said.extend(self.commit(now));
        if self.is_done_with_revoked() {
            self.partitions.retain(|_, held| !held.is_revoked);
            self.is_released = false;
            self.confirmed = self.told;
            self.heartbeat_at = now;
        }
        if self
            .busy_since
            .is_some_and(|since| now >= since + self.limits.processing_max)
        {
            self.lose("the application has not polled for too long");
            self.standing = Standing::Resting;
            self.is_leave_said = true;
        } else if self.is_leaving() && self.committing.is_none() {
            self.is_leave_said = true;
        } else if now >= self.heartbeat_at {
            self.heartbeat_at = now + self.heartbeat_interval;
            let epoch = self.confirmed;
            said.push(RequestMessage::Heartbeat(v1::ConsumeHeartbeat { epoch }));
        }
        if self.is_leave_said {
            said.push(RequestMessage::Leave(v1::ConsumeLeave {}));
        }
        if !self.is_leave_said && self.confirmed == self.told && self.committing.is_none() {
            let begun = std::mem::take(&mut self.begun);
            said.extend(self.commit_offsets(begun));
        }
        let request = |message| v1::ConsumeRequest {
            message: Some(message),
        };
        said.into_iter().map(request).collect()
    }

    /// Returns a commit request if one is due.
    fn commit(&mut self, now: Instant) -> Option<RequestMessage> {
        if self.committing.is_some() || now < self.commit_after {
            return None;
        }
        let is_last = self.is_released || matches!(self.standing, Standing::Leaving);
        let is_due = match self.limits.auto_commit {
            Some(_) => is_last || self.commit_at.is_some_and(|at| now >= at),
            None => false,
        };
        if !std::mem::take(&mut self.commit_wanted) && !is_due {
            return None;
        }
        self.commit_at = self.limits.auto_commit.map(|interval| now + interval);
        let held = self.partitions.iter();
        let new = held.filter(|(_, held)| held.processed != held.committed);
        let offsets: BTreeMap<_, _> = new
            .map(|(partition, held)| (partition.clone(), held.processed))
            .collect();
        self.commit_offsets(offsets)
    }

    fn commit_offsets(&mut self, offsets: BTreeMap<GroupPartition, u64>) -> Option<RequestMessage> {
        if offsets.is_empty() {
            return None;
        }
        let wire = offsets.iter().map(|(partition, offset)| v1::GroupOffset {
            topic: partition.topic.to_string(),
            partition: partition_number(partition.partition),
            offset: wire_offset(*offset),
            ..v1::GroupOffset::default()
        });
        let commit = v1::ConsumeCommit {
            request_seq: 0,
            offsets: wire.collect(),
        };
        self.committing = Some(offsets);
        Some(RequestMessage::Commit(commit))
    }

    /// Whether the revoked partitions can be released to other members.
    fn is_done_with_revoked(&self) -> bool {
        let is_revoked = self.partitions.values().any(|held| held.is_revoked);
        self.told > self.confirmed && (!is_revoked || self.is_released && self.committing.is_none())
    }

    /// The next time at which the member must be polled for requests, even without events.
    pub(super) fn next_look(&self) -> Instant {
        let busy = self
            .busy_since
            .map(|since| since + self.limits.processing_max);
        let commit = match self.commit_wanted {
            true => Some(self.commit_after),
            false => self.commit_at,
        };
        let times = [Some(self.heartbeat_at), commit, busy];
        times
            .into_iter()
            .flatten()
            .min()
            .unwrap_or(self.heartbeat_at)
    }

    /// Drops all partitions after losing the membership. Other members may already be reading them.
    pub(super) fn lose(&mut self, why: &str) {
        self.drop_waiting(|_| true);
        let lost: Vec<_> = std::mem::take(&mut self.partitions).into_keys().collect();
        (self.told, self.confirmed, self.committing) = (0, 0, None);
        if !lost.is_empty() {
            tracing::warn!(
                group = self.open.group,
                why,
                "this member's partitions were reassigned"
            );
            self.waiting
                .push_back(Waiting::Event(GroupEvent::Lost(lost)));
        }
    }

    /// Ends the membership permanently.
    pub(super) fn end(&mut self, error: Option<Error>) {
        if !self.is_over() {
            self.standing = Standing::Ended(error);
        }
    }
}

fn named(topic: &str, partition: i32) -> GroupPartition {
    GroupPartition {
        topic: topic.into(),
        partition: u32::try_from(partition).unwrap_or_default(),
    }
}
