//! Collects the published state of each partition that a process leads. The tasks of the tier and
//! of the mirrors read it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_mirror::LeaderState;
use headwater_tier::driver::ServingState;

use super::LocalPartition;

pub(in crate::cluster) type Leaders = Arc<BTreeMap<PartitionKey, Leader>>;

pub(in crate::cluster) struct Leader {
    pub(in crate::cluster) for_tier: ServingState,
    pub(in crate::cluster) for_mirrors: LeaderState,
}

impl Leader {
    fn of(partition: &LocalPartition) -> Option<Leader> {
        let state = partition.published()?;
        Some(Leader {
            for_tier: ServingState {
                leader_epoch: state.serving_epoch?,
                log_start: state.view.log_start(),
                sealed_end: state.sealed_end,
                high_watermark: state.high_watermark,
            },
            for_mirrors: LeaderState::of(&state)?,
        })
    }
}

/// Caches the leaders, because each poll of a task needs them, and they rarely change between
/// polls. Clones share the cache.
#[derive(Clone, Default)]
pub(super) struct LeaderCache(Rc<RefCell<Option<Leaders>>>);

impl LeaderCache {
    pub(super) fn get(&self, partitions: &BTreeMap<PartitionKey, Rc<LocalPartition>>) -> Leaders {
        let collect = || {
            let partitions = partitions.values();
            let leaders = partitions.filter_map(|it| Some((it.key, Leader::of(it)?)));
            Arc::new(leaders.collect())
        };
        self.0.borrow_mut().get_or_insert_with(collect).clone()
    }

    pub(super) fn invalidate(&self) {
        self.0.take();
    }
}
