//! A server's memory use when idle and after gigabytes of traffic.

use crate::bench::Bench;
use crate::figures::{Figure, Sample};
use crate::process::usage;
use crate::rounds::Rounds;
use crate::systems::{Class, EVERYBODY};
use crate::work::{BULK, Work};

/// Measures the shared servers after one more bulk produce and consume.
pub(crate) fn memory(bench: &mut Bench, rounds: &mut Rounds) {
    let class = Class::Unsynced;
    for who in EVERYBODY {
        bench.attempt(rounds, who, class, |bench| {
            let work = bench.scaled(Work::Drain(BULK));
            bench.measure(who, class, work)?;
            let loaded = usage(&bench.started(who, class)?.pids())?;
            let sample = Sample::from([
                (Figure::IdleMib, bench.idle_mib(who)?),
                (Figure::ResidentMib, loaded.resident_mib),
                (Figure::ProportionalMib, loaded.proportional_mib),
            ]);
            Ok((sample, "by the load"))
        });
    }
}
