//! Allocation of producer ids and epochs.

use std::ops::Range;
use std::sync::Arc;

use super::Image;
use super::brokers::invalid;
use crate::ids::ProducerId;
use crate::limits::{NAMED_PRODUCER_UNUSED_MS_MIN, NAMED_PRODUCERS_MAX, PRODUCER_ID_BLOCK_MAX};
use crate::metadata::command::{AllocateProducerIds, InitNamedProducer};
use crate::metadata::parts::NamedProducer;
use crate::metadata::refused::Refused;
use crate::names::ProducerName;

impl Image {
    pub(super) fn allocate_producer_ids(
        &mut self,
        allocate: &AllocateProducerIds,
    ) -> Result<Range<ProducerId>, Refused> {
        let count = allocate.count;
        if count == 0 || count > PRODUCER_ID_BLOCK_MAX {
            let allowed = format!("give 1 to {PRODUCER_ID_BLOCK_MAX}");
            return Err(invalid("count", &count.to_string(), &allowed));
        }
        let first = self.next_producer;
        Ok(first..self.take_producer_ids(count)?)
    }

    pub(super) fn init_named_producer(
        &mut self,
        init: &InitNamedProducer,
    ) -> Result<NamedProducer, Refused> {
        let InitNamedProducer { name, time_ms } = init;
        let known = self.named_producers.get(name).copied();
        let gives_way = match known {
            Some(_) => None,
            None => self.name_that_gives_way(*time_ms)?,
        };
        let (id, epoch) = match known {
            Some(known) if known.epoch < i16::MAX => (known.id, known.epoch + 1),
            // The name is new or its epochs are exhausted. A new id does not fence the producer of
            // the last epoch, which affects one start in 32,768.
            _ => {
                let id = self.next_producer;
                self.take_producer_ids(1)?;
                (id, 0)
            }
        };
        let producer = NamedProducer {
            id,
            epoch,
            last_used_ms: known.map_or(*time_ms, |known| known.last_used_ms.max(*time_ms)),
        };
        let named_producers = Arc::make_mut(&mut self.named_producers);
        if let Some(name) = gives_way {
            named_producers.remove(&name);
        }
        named_producers.insert(name.clone(), producer);
        Ok(producer)
    }

    /// Returns the name to evict for a new one, or `None` while below the limit.
    fn name_that_gives_way(&self, now_ms: i64) -> Result<Option<ProducerName>, Refused> {
        if self.named_producers.len() < NAMED_PRODUCERS_MAX {
            return Ok(None);
        }
        // Names without a recorded time go first, lowest id first.
        let unused_since = |producer: &NamedProducer| (producer.last_used_ms, producer.id);
        let names = self.named_producers.iter();
        let unused_longest = names.min_by_key(|(_, producer)| unused_since(producer));
        match unused_longest {
            Some((name, producer))
                if now_ms.saturating_sub(producer.last_used_ms) >= NAMED_PRODUCER_UNUSED_MS_MIN =>
            {
                Ok(Some(name.clone()))
            }
            _ => Err(Refused::LimitExceeded {
                what: "named producers",
                limit: NAMED_PRODUCERS_MAX as u64,
                remedy: "reuse names, or omit the name to get a new producer id",
            }),
        }
    }

    /// Reserves `count` ids and returns the exclusive end of the range.
    fn take_producer_ids(&mut self, count: u32) -> Result<ProducerId, Refused> {
        let Some(next) = self.next_producer.0.checked_add(i64::from(count)) else {
            return Err(Refused::LimitExceeded {
                what: "producer ids",
                limit: i64::MAX as u64,
                remedy: "use another cluster; ids of producers are never reused",
            });
        };
        self.next_producer = ProducerId(next);
        Ok(self.next_producer)
    }
}
