//! Limits the number of clusters that all test programs run at once, so that each gets enough CPU
//! time.
//!
//! Leases and elections run on real time. Three unoptimised brokers that share a few percent of a
//! core cannot exchange heartbeats in time, and then rightly reject requests.
//!
//! A test needs a slot to run a cluster. A slot is a lock on a file beside the test programs, so it
//! is also released if a program is killed.

use std::fs::{File, TryLockError};
use std::time::Duration;

use headwater_wait::Wait;
use tokio::runtime::{Handle, RuntimeFlavor};

const CLUSTERS_PER_CORE: usize = 2;

/// Blocks until this test may run a cluster. It keeps that right until its thread ends.
pub(crate) fn reserve_for_cluster() {
    thread_local!(static SLOT: File = acquire_slot());
    assert_eq!(
        Handle::current().runtime_flavor(),
        RuntimeFlavor::MultiThread,
        "on one thread, the test's own work delays the heartbeats of all brokers"
    );
    SLOT.with(|_| {});
}

fn acquire_slot() -> File {
    // Tests queue up on this lock, and only its holder polls for a free slot. So a new test cannot
    // overtake those that are waiting.
    let queue = lock_file("queue");
    queue.lock().unwrap();
    let count = CLUSTERS_PER_CORE * std::thread::available_parallelism().unwrap().get();
    Wait::up_to(Duration::from_secs(1_800))
        .every_ms(10)
        .until_blocking("another test's cluster ends", || {
            (0..count).find_map(try_slot)
        })
}

fn try_slot(number: usize) -> Option<File> {
    let slot = lock_file(&number.to_string());
    match slot.try_lock() {
        Ok(()) => Some(slot),
        Err(TryLockError::WouldBlock) => None,
        Err(TryLockError::Error(error)) => panic!("cannot lock a cluster slot: {error}"),
    }
}

fn lock_file(name: &str) -> File {
    let program = std::env::current_exe().unwrap();
    File::create(program.with_file_name(format!("cluster-slot-{name}.lock"))).unwrap()
}
