//! Tests that reads from the tier hide the aborted transactions that the objects' footers list.

use std::ops::Range;

use async_trait::async_trait;
use headwater_log::{AbortedTransaction, AbortedTransactions, LogError, ReadSlice, SegmentContext};
use headwater_record::{BatchBuilder, Compression, Offset, ProducerIdentity, Record, headers};
use headwater_tier::{SegmentSource, UploadJob};

use crate::fixture::{EPOCH, Fixture, KEY, at, block_on};

const PRODUCER: ProducerIdentity = ProducerIdentity {
    id: 7,
    epoch: 0,
    base_sequence: 0,
};

/// A segment with one transactional record.
struct Source {
    aborted: Option<AbortedTransaction>,
}

#[async_trait]
impl SegmentSource for Source {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        Ok(SegmentContext {
            epochs: vec![(EPOCH, Offset::ZERO)],
            ..SegmentContext::default()
        })
    }

    async fn aborted(&mut self, _: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        Ok(self.aborted.into_iter().collect())
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let mut builder = BatchBuilder::new(Compression::None).producer(PRODUCER);
        builder.push(&Record::default()).unwrap();
        let batch = builder.build().unwrap().with_transactional(true);
        Ok(ReadSlice {
            bytes: batch.stamped(from, EPOCH).bytes().clone(),
            next_offset: from.plus(1),
        })
    }
}

#[test]
fn an_abort_whose_offsets_were_lost_and_reused_hides_nothing_in_a_later_object() {
    assert_hides_only_in_listing_objects([true, false]);
}

#[test]
fn an_abort_that_replaces_a_lost_commit_hides_nothing_in_an_earlier_object() {
    assert_hides_only_in_listing_objects([false, true]);
}

/// Reads two objects at once. An aborted transaction spans both, and `lists_abort` says which of
/// their footers list it.
fn assert_hides_only_in_listing_objects(lists_abort: [bool; 2]) {
    let mut fixture = Fixture::new();
    let lost = AbortedTransaction {
        producer_id: PRODUCER.id,
        first_offset: at(0),
        marker_offset: at(5),
    };
    let uploaded = [0, 1].map(|base| {
        let aborted = lists_abort[base as usize].then_some(lost);
        let job = UploadJob {
            key: KEY,
            leader_epoch: EPOCH,
            base_offset: at(base),
            end_offset: at(base + 1),
            start: at(base),
            upload_id: fixture.next_id(),
        };
        block_on(fixture.tier.upload(&job, &mut Source { aborted })).unwrap()
    });
    let head = fixture.commit(uploaded.into(), 0);
    let read = fixture
        .tier
        .read_committed(KEY, head.number, at(0), at(2), 1 << 20);
    let bytes = block_on(read).unwrap().bytes;
    let is_hidden: Vec<bool> = headers(&bytes).map(|it| it.is_filler()).collect();
    assert_eq!(is_hidden, lists_abort);
}
