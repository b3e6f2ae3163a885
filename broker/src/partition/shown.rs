//! What a partition shows to its readers, who never wait for its writer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use arc_swap::ArcSwapOption;
use headwater_core::replica::{Agreement, Unverified};
use headwater_log::{LogView, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};

use super::wait::{Waiter, Waiters};

/// What a partition shows to readers.
pub struct Published {
    /// The log as of the last turn that changed it.
    pub view: LogView,
    /// Readers may see what lies below.
    pub high_watermark: Offset,
    /// Everything below is on the medium.
    pub synced_end: Offset,
    /// The epoch under which this broker leads; `None` while it does not.
    pub leads: Option<LeaderEpoch>,
    /// The same, once readers may be told of the high watermark.
    pub leader_epoch: Option<LeaderEpoch>,
    /// The epoch of its role, as leader or follower.
    pub role_epoch: LeaderEpoch,
    /// For a follower, how its log compares with the leader's in that epoch.
    pub agreement: Agreement,
    /// Set while it leads with a log that may be an old copy.
    pub unverified: Option<Unverified>,
    /// Bytes on disk.
    pub size_bytes: u64,
    /// Segments on disk.
    pub segments: usize,
    /// Everything below is in sealed segments.
    pub sealed_end: Offset,
}

/// Where the owner of a partition shows it.
pub struct Shown {
    /// Which one.
    pub key: PartitionKey,
    /// Unlike that of any other of this process.
    pub(super) number: u64,
    is_opening: AtomicBool,
    published: ArcSwapOption<Published>,
    waiters: Waiters,
}

impl Shown {
    /// Shows nothing until the partition has been opened.
    pub(super) fn new(key: PartitionKey) -> Shown {
        static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);
        Shown {
            key,
            number: NEXT_NUMBER.fetch_add(1, Ordering::Relaxed),
            is_opening: AtomicBool::new(true),
            published: ArcSwapOption::empty(),
            waiters: Waiters::default(),
        }
    }

    /// What the partition shows; `None` while it is not open.
    pub fn published(&self) -> Option<Arc<Published>> {
        self.published.load_full()
    }

    /// Whether the partition is being opened.
    pub fn is_opening(&self) -> bool {
        self.is_opening.load(Ordering::Acquire)
    }

    /// Waits while the partition is being opened. Whether that went well, [`Shown::published`] says.
    pub async fn opened(&self) {
        while self.is_opening() {
            let waiter = Arc::new(Waiter::default());
            self.watch(&waiter, 0);
            // What came before the waiter stood in line would wake nobody.
            if self.is_opening() {
                waiter.news().await;
            }
        }
    }

    /// Wakes `waiter` at the next publication, naming `place`.
    pub fn watch(&self, waiter: &Arc<Waiter>, place: usize) {
        self.waiters.add(waiter, place);
    }

    /// Shows a new state, or that there is none any more, and wakes those who wait.
    pub(super) fn publish(&self, published: Option<Published>) {
        self.published.store(published.map(Arc::new));
        self.is_opening.store(false, Ordering::Release);
        self.waiters.wake_all();
    }
}
