//! One run from one seed.

use std::panic::{AssertUnwindSafe, catch_unwind};

use headwater_log::planted::{self, Bug};

use crate::faults::Faults;
use crate::simulation::Simulation;
use crate::trace::Trace;

/// Maximum duration of the chaos phase, in virtual milliseconds.
const CHAOS_MS: u64 = 2_400_000;

/// The result of a run.
#[derive(Debug)]
pub struct Outcome {
    pub seed: u64,
    /// The first invariant violation, if any.
    pub failure: Option<String>,
    /// The injected faults.
    pub faults: Faults,
    /// Number of events.
    pub steps: u64,
    pub virtual_ms: u64,
    /// The event trace.
    pub trace: Trace,
}

/// Runs a seed, optionally with a planted bug. A panic counts as a failure.
pub fn run(seed: u64, bug: Option<Bug>, keep_trace: bool) -> Outcome {
    planted::plant(bug);
    let mut simulation = Simulation::new(seed, keep_trace);
    let lived = catch_unwind(AssertUnwindSafe(|| {
        simulation.begin();
        let chaos_ms = simulation
            .world
            .draw(|rng| rng.within(CHAOS_MS / 4, CHAOS_MS));
        simulation.run_until(chaos_ms);
        if simulation.failure().is_none() {
            simulation.end();
        }
    }));
    if let Err(panic) = lived {
        let text = panic
            .downcast_ref::<String>()
            .cloned()
            .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
        simulation.fail(format!("panicked: {}", text.unwrap_or_default()));
    }
    planted::plant(None);
    let world = simulation.world.clone();
    Outcome {
        seed,
        failure: simulation.failure().map(str::to_owned),
        faults: world.faults(),
        steps: simulation.steps(),
        virtual_ms: world.now_ms(),
        trace: world.take_trace(),
    }
}
