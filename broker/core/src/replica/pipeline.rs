//! Tracks one idempotent producer's batches for one partition on one connection.
//!
//! Kafka accepts any sequence from a producer that a partition has no state for, which lets
//! producers survive a recreated topic. But if the producer's first batch is rejected, that rule
//! would accept its second batch and so reorder them.
//!
//! Only the connection sees all batches and rejections in order. It therefore gives each batch a
//! [`PipelinePosition`], which tells the leader whether an earlier batch is still outstanding.

/// The position of a batch among its producer's unacknowledged batches.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum PipelinePosition {
    /// The position is not known, because the batch came through gRPC without a cursor, or was
    /// forwarded by a broker of an older release.
    #[default]
    Unknown,
    /// An earlier batch is in flight, or was rejected and will be resent.
    Behind,
    /// No earlier batch is outstanding on this connection. One may be on a connection to a former
    /// leader.
    First,
    /// The batch is a retry. Clients resend their oldest batch first, so no earlier batch is
    /// outstanding on any connection. Each batch of a request with a cursor counts as resent too.
    Resent,
}

/// Derives each batch's [`PipelinePosition`]. Batches complete in the order in which they were sent.
#[derive(Default, Debug)]
pub struct Pipeline {
    in_flight: usize,
    /// The sequence range of the latest run of consecutive batches that failed with retryable
    /// errors: the first sequence, and the sequence after the last.
    rejected_sequences: Option<(i32, i32)>,
}

impl Pipeline {
    /// Registers a batch that has arrived.
    pub fn begin(&mut self, base_sequence: i32) -> PipelinePosition {
        self.in_flight += 1;
        if self.in_flight > 1 || self.follows_rejection(base_sequence) {
            return PipelinePosition::Behind;
        }
        match self.rejected_sequences {
            Some((first, _)) if first == base_sequence => PipelinePosition::Resent,
            _ => PipelinePosition::First,
        }
    }

    /// Whether a batch directly follows one that its client will resend.
    pub fn follows_rejection(&self, base_sequence: i32) -> bool {
        self.rejected_sequences
            .is_some_and(|(_, next)| next == base_sequence)
    }

    /// Whether the batch with this base sequence may have an outstanding predecessor: a batch that
    /// is still in flight, or a rejected batch that the client will retry.
    pub fn may_precede(&self, base_sequence: i32) -> bool {
        let rejected = self.rejected_sequences;
        self.in_flight > 0 || rejected.is_some_and(|(first, _)| first != base_sequence)
    }

    /// Registers the response to the oldest batch in flight.
    pub fn complete(&mut self, base_sequence: i32, next_sequence: i32, is_retryable: bool) {
        self.in_flight -= 1;
        let first = match self.rejected_sequences {
            Some((first, next)) if next == base_sequence => first,
            _ => base_sequence,
        };
        self.rejected_sequences = is_retryable.then_some((first, next_sequence));
    }

    /// Whether the last response was a retryable error.
    pub fn is_rejected(&self) -> bool {
        self.rejected_sequences.is_some()
    }

    /// Whether the pipeline has no state, so that it can be dropped.
    pub fn is_idle(&self) -> bool {
        self.in_flight == 0 && self.rejected_sequences.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::PipelinePosition::{Behind, First, Resent};
    use super::*;

    #[test]
    fn only_the_oldest_outstanding_batch_is_first_or_resent() {
        let mut pipeline = Pipeline::default();
        assert_eq!([pipeline.begin(5), pipeline.begin(6)], [First, Behind]);
        pipeline.complete(5, 6, true);
        pipeline.complete(6, 7, true);
        assert_eq!(pipeline.begin(7), Behind);
        pipeline.complete(7, 8, true);
        assert_eq!([pipeline.begin(5), pipeline.begin(6)], [Resent, Behind]);
        pipeline.complete(5, 6, false);
        pipeline.complete(6, 7, false);
        assert!(pipeline.is_idle());
    }

    #[test]
    fn a_pipeline_is_not_idle_while_a_batch_is_in_flight_or_awaits_its_retry() {
        let mut pipeline = Pipeline::default();
        pipeline.begin(5);
        assert!(!pipeline.is_idle() && !pipeline.is_rejected());
        pipeline.complete(5, 6, true);
        assert!(!pipeline.is_idle() && pipeline.is_rejected());
    }

    #[test]
    fn a_batch_is_first_once_its_client_has_abandoned_the_predecessor() {
        let mut pipeline = Pipeline::default();
        let mut reject = |sequence| {
            let position = pipeline.begin(sequence);
            pipeline.complete(sequence, sequence + 1, true);
            position
        };
        assert_eq!(
            [5, 6, 6, 6].map(&mut reject),
            [First, Behind, First, Resent]
        );
    }
}
