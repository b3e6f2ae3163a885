//! Runs many seeds in parallel.

use std::ops::{ControlFlow, Range};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

/// Runs each seed and passes the outcomes to `take` in completion order, until it breaks. `threads`
/// defaults to the number of CPUs.
pub fn each<O>(
    seeds: Range<u64>,
    threads: Option<usize>,
    run: impl Fn(u64) -> O + Sync,
    take: impl FnMut(u64, O) -> ControlFlow<()> + Send,
) {
    let threads = threads.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
    let (next, take) = (AtomicU64::new(seeds.start), Mutex::new(take));
    thread::scope(|scope| {
        for _ in 0..threads.max(1) {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.end {
                        break;
                    }
                    let outcome = run(seed);
                    let mut take = take
                        .lock()
                        .expect("no worker panics while holding the lock");
                    if take(seed, outcome).is_break() {
                        next.store(seeds.end, Ordering::Relaxed);
                    }
                }
            });
        }
    });
}
