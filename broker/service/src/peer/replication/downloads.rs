//! When replication goes through the bucket, a leader uploads batches as transfer objects and
//! offers them to its followers. This module downloads the objects of one leader.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::node::transfer::{Download, Notices, Resolver};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

use super::Transfers;

/// The downloads of one stream. They are dropped when it ends, which frees all objects.
pub(super) struct Downloads {
    transfers: Option<Arc<Transfers>>,
    runtime: Handle,
    pub(super) resolver: Arc<Mutex<Resolver>>,
    results: mpsc::Sender<Download>,
    /// The download tasks, by the object's sequence number. Each is kept until the leader releases
    /// its object.
    tasks: HashMap<u64, AbortOnDropHandle<()>>,
}

impl Downloads {
    pub(super) fn new(
        transfers: Option<Arc<Transfers>>,
        runtime: Handle,
        results: mpsc::Sender<Download>,
    ) -> Downloads {
        Downloads {
            transfers,
            runtime,
            resolver: Arc::default(),
            results,
            tasks: HashMap::new(),
        }
    }

    pub(super) fn on_notices(&mut self, notices: Notices) {
        self.resolver.lock().on_notices(&notices);
        for sequence in notices.released {
            self.tasks.remove(&sequence);
        }
        for offer in notices.offers {
            let transfers = self.transfers.clone();
            let resolver = self.resolver.clone();
            let results = self.results.clone();
            let sequence = offer.object.sequence;
            let task = self.runtime.spawn(async move {
                let read = match transfers {
                    Some(transfers) => transfers.download(&offer).await,
                    None => Err("its tier.url names no shared store".to_owned()),
                };
                let download = resolver.lock().on_read(sequence, read);
                if let Some(download) = download {
                    drop(results.send(download).await);
                }
            });
            self.tasks.insert(sequence, AbortOnDropHandle::new(task));
        }
    }
}
