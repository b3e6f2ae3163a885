//! The topics that groups can subscribe to, computed once for all coordinators.

use std::sync::Arc;

use headwater_core::group::Topology;
use headwater_core::metadata::Image;
use parking_lot::Mutex;

/// Caches the topology of the newest image seen so far.
#[derive(Default)]
pub(super) struct TopologyCache(Mutex<(u64, Arc<Topology>)>);

impl TopologyCache {
    pub(super) fn get(&self, image: &Image) -> Arc<Topology> {
        let mut newest = self.0.lock();
        let revision = image.revision().0;
        if newest.0 < revision {
            *newest = (revision, Arc::new(Topology::from_image(image)));
        }
        newest.1.clone()
    }
}
