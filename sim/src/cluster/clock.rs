//! A process's clocks, which drift and jump relative to the simulation's time.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{ClockRepair, Command, Image};
use headwater_core::node::AnomalyDetector;
use headwater_log::Now;

/// The true wall time at the start of a run.
pub(super) const WALL_MS: i64 = 1_800_000_000_000;

/// A machine's hardware clock.
#[derive(Clone)]
pub(super) struct MachineClock {
    pub(super) simulation_ms: Rc<Cell<u64>>,
    /// Milliseconds that this clock advances in one true second.
    pub(super) rate: u64,
    pub(super) wall_offset_ms: Rc<Cell<i64>>,
}

impl MachineClock {
    pub(super) fn wall_ms(&self) -> i64 {
        let elapsed_ms = self.simulation_ms.get() * self.rate / 1_000;
        WALL_MS.saturating_add_unsigned(elapsed_ms) + self.wall_offset_ms.get()
    }
}

pub(super) struct Clock {
    machine: MachineClock,
    started_ms: u64,
    detector: RefCell<AnomalyDetector>,
}

impl Clock {
    pub(super) fn start(machine: MachineClock, last_wall_ms: Option<i64>) -> Clock {
        Clock {
            started_ms: machine.simulation_ms.get(),
            detector: RefCell::new(AnomalyDetector::start(machine.wall_ms(), last_wall_ms)),
            machine,
        }
    }

    pub(super) fn now(&self) -> Now {
        let elapsed_ms = self.machine.simulation_ms.get() - self.started_ms;
        Now {
            monotonic_ms: 1 + elapsed_ms * self.machine.rate / 1_000,
            wall_ms: self.machine.wall_ms(),
        }
    }

    /// See [`AnomalyDetector::observe`].
    pub(super) fn observe(&self, image: &Image, broker: BrokerId) -> Option<Command> {
        self.detector
            .borrow_mut()
            .observe(image, broker, self.now())
    }

    /// See [`AnomalyDetector::is_suspect`].
    pub(super) fn is_suspect(&self) -> bool {
        self.detector.borrow_mut().is_suspect(self.now())
    }

    pub(super) fn repair(&self) -> ClockRepair {
        self.detector.borrow_mut().repair()
    }

    /// See [`AnomalyDetector::trusted_wall_ms`].
    pub(super) fn trusted_wall_ms(&self) -> i64 {
        self.detector.borrow_mut().trusted_wall_ms(self.now())
    }

    /// See [`AnomalyDetector::time_to_report`].
    pub(super) fn time_to_report(&self) -> Option<i64> {
        self.detector.borrow_mut().time_to_report(self.now())
    }

    /// Converts a monotonic time of this process to the simulation's time, rounding down.
    pub(super) fn to_simulation_ms(&self, monotonic_ms: u64) -> u64 {
        self.started_ms + monotonic_ms.saturating_sub(1) * 1_000 / self.machine.rate
    }
}
