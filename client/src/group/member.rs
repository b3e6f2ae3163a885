//! What a member knows and does next. Takes time as an argument and sends nothing itself: its task does, see
//! [`task`](super::task).

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use headwater_proto::v1;
use headwater_proto::v1::consume_request::Message as Say;
use headwater_proto::v1::consume_response::Message as Hear;
use tokio::time::Instant;

use super::partition::{Elsewhere, Held};
use super::reader::Order;
use super::{GroupEvent, GroupPartition};
use crate::consumer::{ConsumerBatch, Reading};
use crate::error::Error;
use crate::record::Position;
use crate::wire::{partition_number, wire_offset};

/// How soon a commit is tried again.
const COMMIT_PAUSE: Duration = Duration::from_millis(100);

/// How a member behaves.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// How often what was processed is committed, if by itself.
    pub(super) auto_commit: Option<Duration>,
    pub(super) processing_max: Duration,
    pub(super) decoded_bytes_max: usize,
}

/// What waits for the application.
#[derive(Debug)]
pub(super) enum Waiting {
    Event(GroupEvent),
    Data(GroupPartition, v1::PartitionData),
    /// Read from another leader.
    Batch(ConsumerBatch),
    Failed(Error),
}

/// What the application has taken and not finished.
#[derive(Debug)]
enum InHand {
    Batch(GroupPartition, u64),
    Revoked,
}

/// How far the membership is.
#[derive(Clone, Debug)]
enum Standing {
    /// On the way into the group, for the first time.
    New,
    /// On the way back into it.
    Joining,
    /// In the group.
    Member,
    /// On the way out of it.
    Leaving,
    /// Out of it, since the application takes nothing; it comes back with the next call.
    Resting,
    /// Out of it for good, maybe since the broker wants it so.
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
    /// Since when the application has not asked for anything.
    busy_since: Option<Instant>,
    /// The latest assignment, and the latest that the broker knows to be followed.
    told: i64,
    confirmed: i64,
    /// The application knows that partitions go, and has finished with them.
    is_released: bool,
    /// The present stream has brought its first assignment.
    is_placed: bool,
    /// The present stream ends soon.
    is_leave_said: bool,
    heartbeat_interval: Duration,
    heartbeat_at: Instant,
    commit_at: Option<Instant>,
    /// After a failure, no commit comes earlier.
    commit_after: Instant,
    /// Offsets on their way.
    committing: Option<BTreeMap<GroupPartition, u64>>,
    commit_wanted: bool,
    commit_error: Option<Error>,
    /// Positions to be looked up, and what went wrong with them.
    seeks: Vec<(GroupPartition, Position)>,
    pub(super) seek_error: Option<Error>,
    pub(super) paused: BTreeSet<GroupPartition>,
    pause_wanted: bool,
    /// Bytes that the application has taken since the broker heard of it.
    taken_bytes: i64,
    /// For the reader of partitions that other brokers lead.
    pub(super) orders: Vec<Order>,
    pub(super) last_order: u64,
    /// Where the group begins in such partitions, to be committed.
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

/// What the application does.
impl Member {
    /// Whether it is in the group yet.
    pub(super) fn joined(&mut self) -> Option<Result<(), Error>> {
        match &self.standing {
            Standing::New => None,
            Standing::Ended(Some(error)) => Some(Err(error.clone())),
            _ => Some(Ok(())),
        }
    }

    /// What was taken last is finished.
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

    /// What comes next.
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

    /// The records of a message, as many as may be opened at once; `None` if none of them is new.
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
                // What comes behind it is not read either, so that nothing is skipped unseen.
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
            // Nothing that anybody would process.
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

    /// Everything below an offset is processed, whatever was taken.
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

    /// Whether a commit is over.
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

    /// Whether a seek is over.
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

    /// Whether it is out of the group.
    pub(super) fn left(&mut self) -> Option<Result<(), Error>> {
        match &self.standing {
            Standing::Ended(error) => Some(error.clone().map_or(Ok(()), Err)),
            _ => None,
        }
    }

    pub(super) fn take_in_hand(&mut self, partition: GroupPartition, next_offset: u64) {
        self.in_hand = Some(InHand::Batch(partition, next_offset));
    }

    /// Forgets data that waits, and lets the broker send as much again.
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

/// What the stream does.
impl Member {
    /// Whether there should be a stream.
    pub(super) fn wants_stream(&self) -> bool {
        !matches!(self.standing, Standing::Resting | Standing::Ended(_))
    }

    /// Whether it is over for good.
    pub(super) fn is_over(&self) -> bool {
        matches!(self.standing, Standing::Ended(_))
    }

    /// Whether the application is done with it.
    pub(super) fn is_leaving(&self) -> bool {
        matches!(self.standing, Standing::Leaving)
    }

    /// Whether it has never been in the group.
    pub(super) fn is_new(&self) -> bool {
        matches!(self.standing, Standing::New)
    }

    /// A stream begins: what to say first. What the last one brought and nobody took comes again.
    pub(super) fn begin(&mut self) -> v1::ConsumeRequest {
        self.drop_waiting(|_| true);
        self.taken_bytes = 0;
        self.is_placed = false;
        self.is_leave_said = false;
        self.commit_wanted |= self.committing.take().is_some();
        self.pause_wanted = !self.paused.is_empty();
        // The next stream has a reader of its own.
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
        let message = Some(Say::Open(v1::ConsumeOpen {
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

    /// Takes what the broker says.
    pub(super) fn hear(&mut self, message: Hear, now: Instant) -> Result<(), Error> {
        match message {
            Hear::Opened(opened) => {
                self.open.member_id = opened.member_id;
                let interval_ms = u64::try_from(opened.heartbeat_interval_ms).unwrap_or_default();
                self.heartbeat_interval = Duration::from_millis(interval_ms.max(1));
                self.heartbeat_at = now + self.heartbeat_interval;
                if matches!(self.standing, Standing::New | Standing::Joining) {
                    self.standing = Standing::Member;
                }
            }
            Hear::Assignment(assignment) => self.assign(assignment),
            Hear::Data(data) => self.take(data),
            Hear::Committed(committed) => self.take_commit(committed, now),
            Hear::Sought(sought) => {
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
            Hear::Heartbeat(_) | Hear::Draining(_) => {}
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
            // Of partitions that it has kept, the broker goes on where this member says.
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

    /// What to tell the broker now.
    pub(super) fn say(&mut self, now: Instant) -> Vec<v1::ConsumeRequest> {
        let mut said = Vec::new();
        if !self.is_placed || self.is_leave_said {
            return Vec::new();
        }
        if self.taken_bytes > 0 {
            let bytes = std::mem::take(&mut self.taken_bytes);
            said.push(Say::Credit(v1::ConsumeCredit { bytes }));
        }
        for (partition, position) in self.seeks.drain(..) {
            said.push(Say::Seek(v1::ConsumeSeek {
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
            said.push(Say::Pause(v1::ConsumePause { partitions }));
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
            said.push(Say::Heartbeat(v1::ConsumeHeartbeat { epoch }));
        }
        if self.is_leave_said {
            said.push(Say::Leave(v1::ConsumeLeave {}));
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

    /// A commit, if it is time for one.
    fn commit(&mut self, now: Instant) -> Option<Say> {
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

    fn commit_offsets(&mut self, offsets: BTreeMap<GroupPartition, u64>) -> Option<Say> {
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
        Some(Say::Commit(commit))
    }

    /// Whether others may read what an assignment took away.
    fn is_done_with_revoked(&self) -> bool {
        let is_revoked = self.partitions.values().any(|held| held.is_revoked);
        self.told > self.confirmed && (!is_revoked || self.is_released && self.committing.is_none())
    }

    /// When to look again, if nothing happens.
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

    /// The broker does not know this member any more: others may read its partitions already.
    pub(super) fn lose(&mut self, why: &str) {
        self.drop_waiting(|_| true);
        let lost: Vec<_> = std::mem::take(&mut self.partitions).into_keys().collect();
        (self.told, self.confirmed, self.committing) = (0, 0, None);
        if !lost.is_empty() {
            tracing::warn!(
                group = self.open.group,
                why,
                "others read this member's partitions now"
            );
            self.waiting
                .push_back(Waiting::Event(GroupEvent::Lost(lost)));
        }
    }

    /// It is over.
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
