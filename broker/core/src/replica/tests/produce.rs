//! Limits on batches and producers, and the resumption of an unknown producer.

use super::follower::Responses;
use super::*;
use crate::limits::PRODUCER_BATCHES_UNACKED_MAX;

impl Harness {
    /// Appends one record as an idempotent Kafka producer with no earlier batch in flight.
    fn produce(&mut self, id: i64, base_sequence: i32) -> Responses {
        self.append_idempotent(id, base_sequence, PipelinePosition::First)
    }
}

#[test]
fn a_batch_exactly_at_the_topics_limits_is_accepted() {
    let mut leader = Harness::new(Durability::Replicated);
    let mut limits = config(Durability::Replicated);
    limits.message_bytes_max = batch_of(1, None).header().size_bytes;
    limits.timestamp_ahead_ms_max = 0;
    leader.step([Input::Configure(limits)]);
    assert_eq!(appended_range(&leader.write(1)[0].1), (0, 0, false));
}

#[test]
fn each_acknowledgement_admits_one_more_batch_of_a_producer_at_its_limit() {
    let max = PRODUCER_BATCHES_UNACKED_MAX;
    let limit = i32::try_from(max).unwrap();
    let mut leader = Harness::new(Durability::Fsync);
    leader.produce(9, 0);
    let first_sync = leader.replica.take_sync_job().unwrap();
    for sequence in 1..=limit {
        leader.produce(9, sequence);
    }
    assert_eq!(leader.end(), max as u64);
    first_sync.run().unwrap();
    leader.step([Input::Synced(first_sync.end)]);
    leader.produce(9, limit);
    leader.produce(9, limit + 1);
    assert_eq!(leader.end(), max as u64 + 1);
    let (_, last) = leader.sync().pop().unwrap();
    assert_eq!(last, Err(Rejection::TooManyUnacked { max }));
}

#[test]
fn an_unknown_kafka_producer_resumes_in_a_new_partition_but_not_after_a_failover() {
    let mut leader = Harness::new(Durability::Replicated);
    assert_eq!(appended_range(&leader.produce(8, 3)[0].1), (0, 0, false));
    leader.lead(2, &[]);
    assert_eq!(leader.produce(9, 3), [(2, Err(Rejection::UnknownProducer))]);
}

#[test]
fn closing_a_produce_stream_drops_its_ordering_state() {
    let mut leader = Harness::new(Durability::Replicated);
    let stream = OrderStream(1);
    let send_first = |leader: &mut Harness| {
        let mut request = leader.request(batch_of(1, None));
        request.order = Some(StreamOrder::default().assign(stream, 0));
        leader.append(request).remove(0).1.map(drop)
    };
    assert_eq!(send_first(&mut leader), Ok(()));
    assert_eq!(send_first(&mut leader), Err(Rejection::OrderBroken));
    leader.step([Input::StreamClosed(stream)]);
    assert_eq!(send_first(&mut leader), Ok(()));
}
