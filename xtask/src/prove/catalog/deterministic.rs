//! The units that start no broker: the simulator, the model, crash images and instruction counts.

use crate::inputs::Part;
use crate::prove::suite::{Suite, Target};
use crate::prove::unit::{Check, Features, PROGRAMS, SeedGoal, Unit};

/// Some tests switch on a deliberate ("planted") bug, to show that a check detects it. Most of
/// their names end with this text.
const PLANTING_TESTS: &str = "is_found";

pub(super) fn units() -> Vec<Unit> {
    let instructions = Unit::new("instructions", 2)
        .tools("valgrind")
        .uses("headwater-log", Part::Everything)
        .runs("xtask instructions");
    [simulations(), tests(), vec![instructions]].concat()
}

fn simulations() -> Vec<Unit> {
    let command = |arguments: &str| format!("{PROGRAMS}/headwater-sim{arguments}");
    let simulator = |name, minutes| with_program(name, minutes, "headwater-sim");
    let seeds = |name, minutes, count, has_coverage: bool| {
        let goal = SeedGoal {
            count,
            is_divisible: !has_coverage,
        };
        let command = command(if has_coverage { " --coverage" } else { "" });
        let mut unit = simulator(name, minutes);
        unit.checks.push(Check::Simulation(command, goal));
        unit
    };
    vec![
        // This unit checks that every kind of fault has occurred. It needs 2,000 seeds, because
        // fewer may miss a rare fault.
        seeds("cluster-simulation/coverage", 16, 2_000, true),
        seeds("cluster-simulation/1", 8, 1_000, false),
        seeds("cluster-simulation/2", 8, 1_000, false),
        seeds("cluster-simulation/3", 8, 1_000, false),
        simulator("planted-bugs/simulator", 8).runs(&command(" --bug=all --seeds=5000")),
        simulator("scale", 5)
            .runs(&command(" scale --topics=1000 --partitions=100"))
            .runs(&command(" scale --topics=10 --partitions=10000")),
        with_program("model/search", 10, "headwater-model")
            .runs(&format!("{PROGRAMS}/headwater-model")),
    ]
}

fn tests() -> Vec<Unit> {
    let suite = |package, target| Suite::new(Features::Planted, package, target, 4);
    let mut core = suite("headwater-core", Target::Library);
    let mut log = suite("headwater-log", Target::Test("log"));
    let mut model = suite("headwater-model", Target::Program("headwater-model"));
    vec![
        // The unit runs the tests that must detect planted bugs. `sim/src/cluster/bugs.rs` lists
        // which check finds each bug.
        Unit::new("planted-bugs/tests", 2)
            .tests(suite("headwater-sim", Target::Library).take("bugs::"))
            .tests(core.take(PLANTING_TESTS))
            .tests(log.take("stale_index_of_a_segment"))
            .tests(suite("headwater-tier", Target::Library).rest())
            .tests(suite("headwater-tier", Target::Test("tier")).rest())
            .tests(model.take(PLANTING_TESTS)),
        Unit::new("model/tests", 1).tests(model.rest()),
        Unit::new("crash-images/log", 8)
            .exhaustive()
            .tests(suite("headwater-log", Target::Library).rest())
            .tests(log.rest()),
        Unit::new("crash-images/core", 2)
            .exhaustive()
            .tests(core.rest())
            .tests(suite("headwater-core", Target::Test("group_memory")).rest()),
    ]
}

/// Returns a unit that builds the program of the same name as its package.
fn with_program(name: &str, minutes: u64, package: &'static str) -> Unit {
    // Also build a benchmark. That makes cargo enable the features of dev-dependencies, so the
    // tests can share this build.
    let targets = format!("--bin={package} --bench=instructions");
    Unit::new(name, minutes)
        .uses(package, Part::Code)
        .builds(&Features::Planted.cargo("build", &targets))
}
