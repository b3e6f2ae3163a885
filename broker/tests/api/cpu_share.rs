//! Keeps enough CPU time for the clusters in this process.
//!
//! Leases and elections run on real time. Three unoptimised brokers that share a few percent of a
//! core cannot exchange heartbeats in time, and then rightly reject requests.

use std::sync::LazyLock;

use parking_lot::{Condvar, Mutex};
use tokio::runtime::{Handle, RuntimeFlavor};

/// The number of further tests that may start a cluster.
static FREE_SLOTS: LazyLock<Mutex<usize>> =
    LazyLock::new(|| Mutex::new(std::thread::available_parallelism().unwrap().get()));
static SLOT_FREED: Condvar = Condvar::new();

struct Slot;

impl Slot {
    fn acquire() -> Slot {
        let mut free = FREE_SLOTS.lock();
        SLOT_FREED.wait_while(&mut free, |free| *free == 0);
        *free -= 1;
        Slot
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        *FREE_SLOTS.lock() += 1;
        SLOT_FREED.notify_one();
    }
}

/// Blocks until this test may run a cluster. It keeps that right until its thread ends.
pub(super) fn reserve_for_cluster() {
    thread_local!(static SLOT: Slot = Slot::acquire());
    assert_eq!(
        Handle::current().runtime_flavor(),
        RuntimeFlavor::MultiThread,
        "on one thread, the test's own work delays the heartbeats of all brokers"
    );
    SLOT.with(|_| {});
}
