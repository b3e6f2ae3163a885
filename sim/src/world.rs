//! Virtual time and event ordering, on one thread from one seed.
//!
//! Everything that happens is an event with a time. Simultaneous events run in random order. Tasks
//! are futures that events poll, so the operations that two tasks await can complete in either
//! order.

use std::cmp::Ordering;
use std::collections::BinaryHeap;
use std::fmt;
use std::future::Future;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::channel::oneshot;

use crate::faults::{Fault, Faults, Weather};
use crate::rng::Rng;
use crate::simulation::Simulation;
use crate::trace::Trace;

/// A scheduled action.
pub type Event = Box<dyn FnOnce(&mut Simulation) + Send>;

/// A shared handle to the clock, the RNG and the event queue.
#[derive(Clone)]
pub struct World(Arc<Mutex<Inner>>);

struct Inner {
    now_ms: u64,
    rng: Rng,
    queue: BinaryHeap<Queued>,
    queued: u64,
    weather: Weather,
    faults: Faults,
    trace: Trace,
}

struct Queued {
    at_ms: u64,
    /// Random tie-breaker for simultaneous events.
    tie: u64,
    number: u64,
    event: Event,
}

impl Queued {
    fn rank(&self) -> (u64, u64, u64) {
        (self.at_ms, self.tie, self.number)
    }
}

impl PartialEq for Queued {
    fn eq(&self, other: &Queued) -> bool {
        self.rank() == other.rank()
    }
}

impl Eq for Queued {}

impl PartialOrd for Queued {
    fn partial_cmp(&self, other: &Queued) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Queued {
    fn cmp(&self, other: &Queued) -> Ordering {
        // Reversed, so that the max-heap pops the earliest event first.
        other.rank().cmp(&self.rank())
    }
}

impl World {
    /// A world at time 0.
    pub fn new(seed: u64, keep_trace: bool) -> World {
        let mut rng = Rng::new(seed);
        let weather = Weather::draw(&mut rng);
        World(Arc::new(Mutex::new(Inner {
            now_ms: 0,
            rng,
            queue: BinaryHeap::new(),
            queued: 0,
            weather,
            faults: Faults::default(),
            trace: Trace::new(keep_trace),
        })))
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the virtual milliseconds since the start.
    pub fn now_ms(&self) -> u64 {
        self.lock().now_ms
    }

    /// Runs `draw` with the run's RNG.
    pub fn draw<T>(&self, draw: impl FnOnce(&mut Rng) -> T) -> T {
        draw(&mut self.lock().rng)
    }

    /// Returns the current fault settings.
    pub fn weather(&self) -> Weather {
        self.lock().weather.clone()
    }

    /// Modifies the fault settings.
    pub fn change_weather(&self, change: impl FnOnce(&mut Weather)) {
        change(&mut self.lock().weather);
    }

    /// Records an injected fault.
    pub fn struck(&self, fault: Fault) {
        let mut inner = self.lock();
        inner.faults.count(fault);
        let now_ms = inner.now_ms;
        inner.trace.line(now_ms, format_args!("fault {fault:?}"));
    }

    /// Injects a fault with a probability of `chance` in 1,000. Returns whether it did, and counts
    /// it if so.
    pub fn strikes(&self, fault: Fault, chance: u64) -> bool {
        let strikes = chance > 0 && self.draw(|rng| rng.per_mille(chance));
        if strikes {
            self.struck(fault);
        }
        strikes
    }

    /// Returns the faults injected so far.
    pub fn faults(&self) -> Faults {
        self.lock().faults.clone()
    }

    /// Adds a line to the trace.
    pub fn trace(&self, line: fmt::Arguments<'_>) {
        let mut inner = self.lock();
        let now_ms = inner.now_ms;
        inner.trace.line(now_ms, line);
    }

    /// Takes the trace recorded so far.
    pub fn take_trace(&self) -> Trace {
        std::mem::take(&mut self.lock().trace)
    }

    /// Schedules an event after a delay.
    pub fn after(&self, delay_ms: u64, event: impl FnOnce(&mut Simulation) + Send + 'static) {
        let mut inner = self.lock();
        let queued = Queued {
            at_ms: inner.now_ms + delay_ms,
            tie: inner.rng.bits(),
            number: inner.queued,
            event: Box::new(event),
        };
        inner.queued += 1;
        inner.queue.push(queued);
    }

    /// Pops the next event and advances the clock to its time. If there is none up to `until_ms`,
    /// advances the clock to that time and returns `None`.
    pub fn next(&self, until_ms: u64) -> Option<Event> {
        let mut inner = self.lock();
        if inner
            .queue
            .peek()
            .is_none_or(|queued| queued.at_ms > until_ms)
        {
            inner.now_ms = inner.now_ms.max(until_ms);
            return None;
        }
        let queued = inner.queue.pop()?;
        inner.now_ms = inner.now_ms.max(queued.at_ms);
        Some(queued.event)
    }

    /// Sleeps in virtual time.
    pub async fn sleep(&self, delay_ms: u64) {
        self.ask(delay_ms, |_| ()).await;
    }

    /// Schedules `act` after a delay and returns its result. It runs even if the future is dropped,
    /// like a request that is already in flight.
    pub fn ask<T, F>(&self, delay_ms: u64, act: F) -> impl Future<Output = T> + Send + use<T, F>
    where
        T: Send + 'static,
        F: FnOnce(&mut Simulation) -> T + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        self.after(delay_ms, move |simulation| {
            let _ = sender.send(act(simulation));
        });
        async move {
            match receiver.await {
                Ok(result) => result,
                // The simulation is ending, so no task will be polled again.
                Err(_) => std::future::pending().await,
            }
        }
    }
}
