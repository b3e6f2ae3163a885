//! Consumers, which read a partition from its start to the high watermark, from the current leader.

use headwater_core::ids::BrokerId;
use headwater_log::PartitionKey;
use headwater_record::{Batch, LeaderEpoch, Offset, batches};

use super::Response;
use crate::cluster::network::Message;
use crate::cluster::simulation::{Event, Simulation};

/// Reads one partition.
pub(in crate::cluster) struct Consumer {
    pub(in crate::cluster) key: PartitionKey,
    pub(in crate::cluster) next: Offset,
    /// The latest leader epoch seen. Earlier leaders may have a lower high watermark.
    epoch: LeaderEpoch,
    asks: BrokerId,
    /// Number of the current request. Responses to earlier ones are stale.
    request: u64,
}

#[derive(Clone)]
pub(in crate::cluster) struct Read {
    consumer: usize,
    key: PartitionKey,
    from: Offset,
    request: u64,
}

pub(in crate::cluster) struct ReadResponse {
    read: Read,
    /// `None` if the broker is not the leader.
    found: Option<Found>,
    /// The leader, as far as the broker knows.
    leader: Option<BrokerId>,
}

struct Found {
    epoch: LeaderEpoch,
    log_start: Offset,
    high_watermark: Offset,
    batches: Vec<Batch>,
}

impl Simulation {
    pub(in crate::cluster) fn add_consumer(&mut self, key: PartitionKey) {
        let number = self.consumers.len();
        let asks = self.any_broker();
        self.consumers.push(Consumer {
            key,
            next: Offset::ZERO,
            epoch: LeaderEpoch::default(),
            asks,
            request: 0,
        });
        self.after(0, Event::Consume(number));
    }

    /// Sends a consumer's next fetch, or repeats one that got no response.
    pub(in crate::cluster) fn consume(&mut self, number: usize) {
        let consumer = &mut self.consumers[number];
        if self.check.image.partition(consumer.key).is_none() {
            return;
        }
        consumer.request += 1;
        let read = Read {
            consumer: number,
            key: consumer.key,
            from: consumer.next,
            request: consumer.request,
        };
        let asks = consumer.asks;
        self.ask(asks, self.now_ms, Message::Read(read));
        let pause_ms = self.rng.within(100, 600);
        self.after(pause_ms, Event::Consume(number));
    }

    /// Handles a consumer's fetch on a broker.
    pub(in crate::cluster) fn read(&mut self, id: BrokerId, read: Read) {
        let Some(storage) = self.storage(id) else {
            return;
        };
        let partition = storage.image.partition(read.key);
        let leader = partition.and_then(|partition| partition.leader);
        let slot = storage.slots.get(&read.key);
        let found = slot.and_then(|slot| {
            let (view, end) = (slot.replica.view(), slot.replica.high_watermark());
            let epoch = slot.replica.leader_epoch()?;
            let from = read.from.max(view.log_start());
            let bytes = if from < end {
                view.read(from, end, 4_000).expect("it is there").bytes
            } else {
                bytes::Bytes::new()
            };
            Some(Found {
                epoch,
                log_start: view.log_start(),
                high_watermark: end,
                batches: batches(bytes)
                    .map(|batch| batch.expect("it is well"))
                    .collect(),
            })
        });
        self.answer(Response::Read(ReadResponse {
            read,
            found,
            leader,
        }));
    }

    pub(in crate::cluster) fn has_read(&mut self, response: ReadResponse) {
        let other = self.any_broker();
        let ReadResponse {
            read,
            found,
            leader,
        } = response;
        let consumer = &mut self.consumers[read.consumer];
        if consumer.request != read.request {
            return;
        }
        let Some(found) = found.filter(|found| found.epoch >= consumer.epoch) else {
            consumer.asks = leader.unwrap_or(other);
            return;
        };
        consumer.epoch = found.epoch;
        let (next, end) = (consumer.next, found.high_watermark);
        assert!(
            next <= end,
            "a consumer was at {next}, and the high watermark is {end}"
        );
        let committed = self.check.committed(read.key);
        if found.log_start > consumer.next {
            committed.may_skip_to(found.log_start);
            consumer.next = found.log_start;
        }
        for batch in found.batches {
            committed.is_read(&batch, consumer.next);
            consumer.next = batch.header().end_offset();
        }
    }

    /// Rewinds consumers after an allowed loss of the records from `end` on.
    pub(in crate::cluster) fn readers_go_back(&mut self, key: PartitionKey, end: Offset) {
        let readers = self.consumers.iter_mut().filter(|reader| reader.key == key);
        for reader in readers {
            reader.next = reader.next.min(end);
            reader.request += 1;
        }
    }
}
