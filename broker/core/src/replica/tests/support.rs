//! Shorthands for the inputs and outputs of a replica.

use super::follower::{FOLLOWER, Responses, empty_replica};
use super::*;

pub(super) fn at(offset: u64) -> Offset {
    Offset::new(offset)
}

/// The fetch of a follower that has stored `end` records, all from the current leader epoch.
pub(super) fn fetch_at(epoch: u32, end: u64) -> Fetch {
    Fetch {
        leader_epoch: LeaderEpoch(epoch),
        fetch_offset: at(end),
        last_epoch: (end > 0).then_some(LeaderEpoch(epoch)),
        stored_end: at(end),
        log_start: Some(Offset::ZERO),
        rejected_truncation: None,
        is_leaving: false,
        local_tombstone_removal_offset: Offset::ZERO,
    }
}

pub(super) fn follow_after_loss(epoch: u32, loss_epoch: u32) -> Input {
    Input::Follow {
        epoch: LeaderEpoch(epoch),
        loss_epoch: LeaderEpoch(loss_epoch),
        is_leaving: false,
        is_electable: true,
    }
}

/// Leadership in epoch 1, with [`FOLLOWER`] in the ISR.
pub(super) fn lead_at(partition_epoch: u32, successors: Option<Vec<BrokerId>>) -> Input {
    Input::Lead {
        has_intact_peer: false,
        offsets: Default::default(),
        epoch: LeaderEpoch(1),
        partition_epoch,
        in_sync: vec![FOLLOWER],
        followers: Vec::new(),
        successors,
        unclean: None,
        absent: Vec::new(),
    }
}

/// A request with ticket 9.
pub(super) fn delete_before(offset: u64) -> Input {
    Input::DeleteRecords {
        ticket: Ticket(9),
        before: Some(at(offset)),
    }
}

pub(super) fn needs_sync(outputs: &[Output]) -> bool {
    outputs.iter().any(|it| matches!(it, Output::NeedSync))
}

/// The leader of epoch 1, after it has written one batch for each of the record counts.
pub(super) fn leader_with(in_sync: &[Peer], record_counts: &[usize]) -> Harness {
    let mut leader = empty_replica();
    leader.lead(1, in_sync);
    for &count in record_counts {
        leader.write(count);
    }
    leader
}

impl Harness {
    /// Handles a fetch from [`FOLLOWER`].
    pub(super) fn receive(&mut self, fetch: Fetch) -> Responses {
        let follower = FOLLOWER;
        self.run(Input::FetchReceived { follower, fetch }).1
    }

    /// Appends one record, and runs no sync.
    pub(super) fn append_with(&mut self, acks: Acks) -> Responses {
        let request = self.request(batch_of(1, None));
        self.append(Append { acks, ..request })
    }

    /// Appends one record as an idempotent Kafka producer.
    pub(super) fn append_idempotent(
        &mut self,
        id: i64,
        base_sequence: i32,
        pipeline: PipelinePosition,
    ) -> Responses {
        let producer = ProducerIdentity {
            id,
            epoch: 0,
            base_sequence,
        };
        let request = Append {
            duplicate_match: DuplicateMatch::SameSequences,
            pipeline,
            transaction: None,
            ..self.request(batch_of(1, Some(producer)))
        };
        self.append(request)
    }

    pub(super) fn tick_after(&mut self, elapsed_ms: u64) -> Vec<Output> {
        self.now.monotonic_ms += elapsed_ms;
        self.step([Input::Tick])
    }

    pub(super) fn end(&self) -> u64 {
        self.replica.log().end().get()
    }
}
