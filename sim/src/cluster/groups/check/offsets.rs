//! Committed offsets: a read returns the last acknowledged write, or one that may have followed it.

use std::collections::BTreeMap;

use headwater_core::group::classic::{Request as ClassicRequest, Response as ClassicResponse};
use headwater_core::group::{CommitCondition, CommittedOffset, Rejection, Request, Response};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{Exchange, Sequence};

/// Kafka's sentinel for the log start, which KafkaJS commits.
const EARLIEST: i64 = -2;

/// Builds an offset whose metadata identifies the commit.
pub(in super::super) fn numbered(offset: Offset, commit: Sequence) -> CommittedOffset {
    CommittedOffset {
        metadata: commit.to_string().into(),
        ..CommittedOffset::at(offset)
    }
}

/// Like [`numbered`], but commits offset 0 as a sentinel.
pub(in super::super) fn numbered_for_kafka(offset: Offset, commit: Sequence) -> CommittedOffset {
    CommittedOffset {
        sentinel: EARLIEST.try_into().ok().filter(|_| offset == Offset::ZERO),
        ..numbered(offset, commit)
    }
}

pub(in super::super) fn number_of(committed: &CommittedOffset) -> Sequence {
    committed.metadata.parse().expect("the commit is numbered")
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Writer {
    /// Epochs fence its delayed requests, so its commits take effect in the order of their numbers.
    NativeMember,
    ClassicMember,
    /// A member that uses `Poll`. Its requests can be reordered, because they are not on one
    /// stream. Its commits are therefore conditional, so that a delayed one cannot overwrite a
    /// newer one.
    PollMember,
    Admin,
}

/// A commit or deletion of one partition's offset.
#[derive(Debug)]
struct Write {
    writer: Writer,
    /// `None` for a deletion.
    offset: Option<Offset>,
    /// The number of times that it was sent and not definitely rejected.
    attempts: u32,
    responded: Option<Sequence>,
}

impl Write {
    /// Whether this write, with this number, may have taken effect after write `other`.
    fn may_follow(&self, number: Sequence, other: Sequence) -> bool {
        let overlaps = self.responded.is_none_or(|responded| responded > other);
        self.attempts > 0 && (number >= other || (self.writer != Writer::NativeMember && overlaps))
    }
}

/// The history of one partition's offset.
#[derive(Debug, Default)]
struct History {
    writes: BTreeMap<Sequence, Write>,
    /// One entry per acknowledged write: the sequence number of the acknowledgement, the sequence
    /// number of the write, and the committed end of the coordinator's log at that time. The list
    /// is sorted by all three.
    acknowledged: Vec<(Sequence, Sequence, Offset)>,
}

impl History {
    /// Returns whether no later write was acknowledged before.
    fn acknowledge(&mut self, number: Sequence, now: Sequence, log_end: Offset) -> bool {
        let is_latest = self.acknowledged.last().is_none_or(|it| it.1 < number);
        if is_latest {
            self.acknowledged.push((now, number, log_end));
        }
        is_latest
    }
}

#[derive(Debug, Default)]
pub(super) struct OffsetCheck {
    histories: BTreeMap<PartitionKey, History>,
    /// Requests that delete the whole group. They also cover partitions that are first committed
    /// while they are in flight.
    group_deletions: BTreeMap<Sequence, Write>,
    /// The number of resets and deletions that may have taken effect.
    edits: usize,
    /// The committed end of the coordinator's log.
    pub(super) log_end: Offset,
}

impl OffsetCheck {
    /// Handles the loss of the coordinator's log from `start` on. Forgets the acknowledgements of
    /// all writes that may have been in that part.
    pub(super) fn forget_from(&mut self, start: Offset) {
        for history in self.histories.values_mut() {
            history
                .acknowledged
                .retain(|(.., log_end)| *log_end <= start);
        }
    }

    /// Whether an operator may have moved an offset, so that members may skip or repeat records.
    pub(super) fn is_edited(&self) -> bool {
        self.edits > 0
    }

    /// Returns the offset of the last acknowledged write.
    pub(super) fn acknowledged(&self, partition: PartitionKey) -> Option<Offset> {
        let history = self.histories.get(&partition)?;
        history.writes.get(&history.acknowledged.last()?.1)?.offset
    }

    pub(super) fn on_request(&mut self, request: &Request, sent: Sequence) {
        let (writer, writes) = writes_of(request, sent);
        let new = |offset| Write {
            writer,
            offset,
            attempts: 0,
            responded: None,
        };
        if matches!(request, Request::Delete) {
            self.group_deletions
                .entry(sent)
                .or_insert(new(None))
                .attempts += 1;
            self.edits += 1;
        }
        for (partition, number, offset) in writes {
            let history = self.histories.entry(partition).or_default();
            history.writes.entry(number).or_insert(new(offset)).attempts += 1;
            self.edits += usize::from(writer == Writer::Admin);
        }
    }

    /// Records the outcome of a write. `now` is the time of the response.
    pub(super) fn on_response(&mut self, exchange: &Exchange<'_>, now: Sequence) {
        if matches!(exchange.request, Request::Delete) {
            return self.on_group_deletion(exchange, now);
        }
        let (writer, writes) = writes_of(exchange.request, exchange.sent);
        for (index, (partition, number, offset)) in writes.into_iter().enumerate() {
            let result = match exchange.result {
                Ok(
                    Response::Partitions(results)
                    | Response::Classic(ClassicResponse::Committed(results)),
                ) => results[index].as_ref().copied(),
                other => other.as_ref().map(drop),
            };
            let previous = self.acknowledged(partition);
            let is_edited = self.is_edited();
            let history = self.histories.entry(partition).or_default();
            let write = history.writes.get_mut(&number).expect("it was sent");
            write.responded = Some(now);
            match result {
                Ok(()) => {
                    let is_latest = history.acknowledge(number, now, self.log_end);
                    assert!(
                        !is_latest || is_edited || offset >= previous,
                        "commit {number} moves {partition:?} back from {previous:?} to {offset:?}"
                    );
                }
                // The records of an abandoned coordinator may still be committed.
                Err(Rejection::NotCoordinator) => {}
                Err(_) => {
                    write.attempts -= 1;
                    self.edits -= usize::from(writer == Writer::Admin);
                }
            }
        }
    }

    fn on_group_deletion(&mut self, exchange: &Exchange<'_>, now: Sequence) {
        let number = exchange.sent;
        let deletion = self.group_deletions.get_mut(&number).expect("it was sent");
        deletion.responded = Some(now);
        match exchange.result {
            Ok(_) => {
                for history in self.histories.values_mut() {
                    history.acknowledge(number, now, self.log_end);
                }
            }
            Err(Rejection::NotCoordinator) => {}
            Err(_) => {
                deletion.attempts -= 1;
                self.edits -= 1;
            }
        }
    }

    /// Checks an offset that was returned for a request that reached its broker at `arrived`.
    pub(super) fn check_read(
        &self,
        partition: PartitionKey,
        committed: Option<&CommittedOffset>,
        arrived: Sequence,
    ) {
        let empty = History::default();
        let history = self.histories.get(&partition).unwrap_or(&empty);
        let mut acknowledged = history.acknowledged.iter().rev();
        let last = acknowledged.find(|it| it.0 < arrived).map_or(0, |it| it.1);
        let is_valid = match committed {
            Some(committed) => {
                let number = number_of(committed);
                let write = history.writes.get(&number);
                write.is_some_and(|it| {
                    it.offset == Some(committed.offset) && it.may_follow(number, last)
                })
            }
            None => {
                let writes = history.writes.iter().chain(&self.group_deletions);
                let mut deletions = writes.filter(|it| it.1.offset.is_none());
                last == 0 || deletions.any(|(&number, write)| write.may_follow(number, last))
            }
        };
        assert!(
            is_valid,
            "write {last} of {partition:?} was acknowledged, but a later read returns {committed:?}"
        );
    }
}

/// Returns the partition, number and offset of each write in a request.
fn writes_of(
    request: &Request,
    sent: Sequence,
) -> (Writer, Vec<(PartitionKey, Sequence, Option<Offset>)>) {
    let commits = |offsets: &[(PartitionKey, CommittedOffset)]| {
        let offsets = offsets.iter();
        let writes = offsets.map(|(key, it)| (*key, number_of(it), Some(it.offset)));
        writes.collect()
    };
    let deletion = |partition: &PartitionKey| (*partition, sent, None);
    match request {
        Request::Commit {
            offsets, condition, ..
        } if *condition != CommitCondition::Always => (Writer::PollMember, commits(offsets)),
        Request::Commit {
            caller, offsets, ..
        } if caller.is_some() => (Writer::NativeMember, commits(offsets)),
        Request::Classic(ClassicRequest::Commit { offsets, .. }) => {
            (Writer::ClassicMember, commits(offsets))
        }
        Request::Commit { offsets, .. } => (Writer::Admin, commits(offsets)),
        Request::DeleteOffsets(keys) => (Writer::Admin, keys.iter().map(deletion).collect()),
        _ => (Writer::Admin, Vec::new()),
    }
}
