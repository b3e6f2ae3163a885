//! Allocation of producer ids and epochs.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_log::{TenantUsage, tenant_limit};

use super::Image;
use super::brokers::invalid;
use crate::ids::ProducerId;
use crate::limits::{NAMED_PRODUCER_UNUSED_MS_MIN, NAMED_PRODUCERS_MAX, PRODUCER_ID_BLOCK_MAX};
use crate::metadata::command::{AllocateProducerIds, InitNamedProducer};
use crate::metadata::entities::NamedProducer;
use crate::metadata::rejected::Rejected;
use crate::names::ProducerName;
use crate::security::Tenants;

impl Image {
    pub(super) fn allocate_producer_ids(
        &mut self,
        allocate: &AllocateProducerIds,
    ) -> Result<Range<ProducerId>, Rejected> {
        let count = allocate.count;
        if count == 0 || count > PRODUCER_ID_BLOCK_MAX {
            let allowed = format!("give 1 to {PRODUCER_ID_BLOCK_MAX}");
            return Err(invalid("count", &count.to_string(), &allowed));
        }
        let first = self.next_producer_id;
        Ok(first..self.take_producer_ids(count)?)
    }

    pub(super) fn init_named_producer(
        &mut self,
        init: &InitNamedProducer,
    ) -> Result<NamedProducer, Rejected> {
        let InitNamedProducer { name, time_ms } = init;
        let existing = self.named_producers.get(name).copied();
        let evicted = match existing {
            Some(_) => None,
            None => self.name_to_evict(name.namespace(), *time_ms)?,
        };
        let (id, epoch) = match existing {
            Some(existing) if existing.epoch < i16::MAX => (existing.id, existing.epoch + 1),
            // The name is new, or its epochs are exhausted, so it gets a new producer id. In the
            // second case the previous producer is not fenced, because it has a different id. This
            // happens once in 32,768 initialisations of a name.
            _ => {
                let id = self.next_producer_id;
                self.take_producer_ids(1)?;
                (id, 0)
            }
        };
        let producer = NamedProducer {
            id,
            epoch,
            last_used_ms: existing.map_or(*time_ms, |existing| existing.last_used_ms.max(*time_ms)),
        };
        if let Some(name) = evicted {
            self.named_producers.remove(&name);
        }
        self.named_producers.insert(name.clone(), producer);
        Ok(producer)
    }

    /// Returns, for each namespace, the number of its named producers and its limit. Counting
    /// visits every name, so it is skipped, and the result is empty, while the cluster has fewer
    /// than three quarters of `NAMED_PRODUCERS_MAX` names.
    pub fn named_producer_usage(&self) -> Vec<TenantUsage> {
        let total = self.named_producers.len();
        if total < NAMED_PRODUCERS_MAX / 4 * 3 {
            return Vec::new();
        }
        let mut counts = BTreeMap::<&str, usize>::new();
        for (name, _) in self.named_producers.iter() {
            *counts.entry(name.namespace()).or_default() += 1;
        }
        let is_shared = Tenants::new(&self.security, "").namespaces().len() > 1;
        let usage = |(namespace, used): (&str, usize)| TenantUsage {
            tenant: namespace.to_owned(),
            used,
            limit: if is_shared {
                tenant_limit(NAMED_PRODUCERS_MAX / 4 * 3, total - used)
            } else {
                NAMED_PRODUCERS_MAX.saturating_sub(total - used)
            },
        };
        counts.into_iter().map(usage).collect()
    }

    /// Returns the least recently used producer name, to be evicted for a new one, or `None` while
    /// the number of names is below the limit.
    fn name_to_evict(
        &self,
        namespace: &str,
        now_ms: i64,
    ) -> Result<Option<ProducerName>, Rejected> {
        let total = self.named_producers.len();
        let usage = self.named_producer_usage();
        let (count, limit) = match usage.iter().find(|it| it.tenant == namespace) {
            Some(own) if total < NAMED_PRODUCERS_MAX => (own.used, own.limit),
            _ => (total, NAMED_PRODUCERS_MAX),
        };
        if count < limit {
            return Ok(None);
        }
        // Names without a recorded time of last use are evicted first, starting with the lowest
        // producer id.
        let lru_key = |producer: &NamedProducer| (producer.last_used_ms, producer.id);
        let names = self.named_producers.iter();
        let least_recently_used = names.min_by_key(|(_, producer)| lru_key(producer));
        match least_recently_used {
            Some((name, producer))
                if now_ms.saturating_sub(producer.last_used_ms) >= NAMED_PRODUCER_UNUSED_MS_MIN =>
            {
                Ok(Some(name.clone()))
            }
            _ => Err(Rejected::LimitExceeded {
                what: "named producers".into(),
                limit: limit as u64,
                remedy: "reuse names, or omit the name to get a new producer id".into(),
            }),
        }
    }

    /// Reserves `count` ids and returns the exclusive end of the range.
    fn take_producer_ids(&mut self, count: u32) -> Result<ProducerId, Rejected> {
        let Some(next) = self.next_producer_id.0.checked_add(i64::from(count)) else {
            return Err(Rejected::LimitExceeded {
                what: "producer ids".into(),
                limit: i64::MAX as u64,
                remedy: "use another cluster; ids of producers are never reused".into(),
            });
        };
        self.next_producer_id = ProducerId(next);
        Ok(self.next_producer_id)
    }
}
