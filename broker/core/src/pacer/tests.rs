use std::cell::Cell;

use super::*;

const WINDOW_US: u64 = 100_000;

/// Readers that each take 1 MiB as soon as their wait has ended.
struct Readers {
    pacer: Pacer,
    now_us: u64,
    next_us: Vec<u64>,
}

impl Readers {
    fn new(count: usize) -> Readers {
        Readers {
            pacer: Pacer::default(),
            now_us: 0,
            next_us: vec![0; count],
        }
    }

    /// Runs for ten seconds, and returns each reader's MiB/s in the last five. `live` gets the
    /// MiB/s of all readers in a window, and describes their effect.
    fn run(&mut self, live: impl Fn(u64) -> Window) -> Vec<u64> {
        let mut totals = vec![0; self.next_us.len()];
        for window in 0..100 {
            self.now_us += WINDOW_US;
            let mut read_mib = 0;
            while let Some((index, next_us)) = (self.next_us.iter_mut().enumerate())
                .filter(|(_, next_us)| **next_us < self.now_us)
                .min_by_key(|(_, next_us)| **next_us)
            {
                *next_us += 1_000 + self.pacer.charge(MIB, *next_us);
                read_mib += 1;
                totals[index] += u64::from(window >= 50);
            }
            self.pacer.observe(Window {
                duration_us: WINDOW_US,
                ..live(10 * read_mib)
            });
        }
        totals.iter().map(|mib| mib / 5).collect()
    }
}

fn with_delay(is_delayed: bool) -> Window {
    Window {
        scheduling_delay_us: if is_delayed { 20_000 } else { 1_000 },
        ..Window::default()
    }
}

fn with_syncs(sync_us: u64) -> Window {
    Window {
        sync_us: Some(sync_us),
        ..Window::default()
    }
}

#[test]
fn work_that_delays_nothing_reaches_its_full_speed() {
    assert_eq!(Readers::new(1).run(|_| with_delay(false)), [1_000]);
}

#[test]
fn work_stays_below_the_rate_at_which_it_takes_the_processor_from_live_traffic() {
    let rates = Readers::new(4).run(|rate| with_delay(rate > 200));
    assert!((100..200).contains(&rates.iter().sum::<u64>()), "{rates:?}");
}

#[test]
fn work_stays_below_the_rate_at_which_it_slows_the_syncs() {
    let mut readers = Readers::new(4);
    readers.pacer.observe(with_syncs(1_000));
    let rates = readers.run(|rate| with_syncs(if rate > 100 { 9_000 } else { 1_000 }));
    assert!((50..100).contains(&rates.iter().sum::<u64>()), "{rates:?}");
}

#[test]
fn syncs_that_are_slow_without_background_work_do_not_limit_it_for_good() {
    let mut readers = Readers::new(1);
    readers.pacer.observe(with_syncs(1_000));
    assert!(readers.run(|_| with_syncs(9_000))[0] > 500);
}

#[test]
fn no_reader_starves_however_many_there_are() {
    let rates = Readers::new(50).run(|_| with_delay(true));
    assert!(rates.iter().all(|rate| (3..=4).contains(rate)), "{rates:?}");
}

#[test]
fn each_reader_is_faster_than_the_producers() {
    let busy = Window {
        appended_bytes: 5 * MIB,
        ..with_delay(true)
    };
    let rates = Readers::new(8).run(|_| busy);
    assert!(
        rates.iter().all(|rate| (80..=100).contains(rate)),
        "{rates:?}"
    );
}

#[test]
fn each_reader_is_faster_than_producers_that_write_in_bursts() {
    let mut readers = Readers::new(8);
    let count = Cell::new(0);
    // They write 10 MiB once in each second.
    let bursts = |_| Window {
        appended_bytes: u64::from(count.replace(count.get() + 1) % 10 == 0) * 10 * MIB,
        ..with_delay(true)
    };
    readers.run(bursts);
    let rates = readers.run(bursts);
    assert!(rates.iter().all(|rate| *rate >= 15), "{rates:?}");
}
