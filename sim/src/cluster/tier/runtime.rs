//! Runs the tier's async code in virtual time.
//!
//! A task is a future that belongs to a broker process. It waits only for calls, which are closures
//! that the event loop runs at a given time. Simultaneous calls run in random order.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures::channel::oneshot;
use futures::task::ArcWake;

use super::faults::{FaultRates, TierFault};
use crate::cluster::simulation::Simulation;
use crate::rng::Rng;

/// The monotonic clocks of the drivers and the store's clock run this many times faster than all
/// other clocks. A run of a minute thus spans many grace periods, with the tier's real limits.
pub(super) const SPEEDUP: u64 = 20;

type Call = Box<dyn FnOnce(&mut Simulation) + Send>;

/// A handle to the clock, the random numbers and the pending calls.
#[derive(Clone)]
pub(super) struct Runtime(Arc<Mutex<State>>);

struct State {
    now_ms: u64,
    rng: Rng,
    /// Keyed by the time and a random number.
    calls: BTreeMap<(u64, u64), Call>,
    rates: FaultRates,
    /// Faults that have not been counted yet.
    injected: Vec<TierFault>,
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Runtime {
    pub(super) fn new(mut rng: Rng) -> Runtime {
        Runtime(Arc::new(Mutex::new(State {
            now_ms: 0,
            rates: FaultRates::random(&mut rng),
            rng,
            calls: BTreeMap::new(),
            injected: Vec::new(),
        })))
    }

    pub(super) fn now_ms(&self) -> u64 {
        lock(&self.0).now_ms
    }

    pub(super) fn advance_to(&self, now_ms: u64) {
        lock(&self.0).now_ms = now_ms;
    }

    pub(super) fn random<T>(&self, generate: impl FnOnce(&mut Rng) -> T) -> T {
        generate(&mut lock(&self.0).rng)
    }

    pub(super) fn within(&self, low: u64, high: u64) -> u64 {
        self.random(|rng| rng.within(low, high))
    }

    pub(super) fn rates<T>(&self, access: impl FnOnce(&mut FaultRates) -> T) -> T {
        access(&mut lock(&self.0).rates)
    }

    /// Injects a fault at its rate in this run, and returns whether it did.
    pub(super) fn injects(&self, fault: TierFault) -> bool {
        let state = &mut *lock(&self.0);
        let is_injected = state.rng.per_mille(state.rates.per_mille(fault));
        state.injected.extend(is_injected.then_some(fault));
        is_injected
    }

    pub(super) fn record_fault(&self, fault: TierFault) {
        lock(&self.0).injected.push(fault);
    }

    pub(super) fn take_faults(&self) -> Vec<TierFault> {
        std::mem::take(&mut lock(&self.0).injected)
    }

    pub(super) fn after(&self, delay_ms: u64, call: impl FnOnce(&mut Simulation) + Send + 'static) {
        let state = &mut *lock(&self.0);
        let key = (state.now_ms + delay_ms, state.rng.bits());
        state.calls.insert(key, Box::new(call));
    }

    /// Like `after`, and returns the call's result. The call runs even if the future is dropped,
    /// like a request that is already in flight.
    pub(super) async fn call<T: Send + 'static>(
        &self,
        delay_ms: u64,
        call: impl FnOnce(&mut Simulation) -> T + Send + 'static,
    ) -> T {
        let (sender, receiver) = oneshot::channel();
        self.after(delay_ms, move |simulation| {
            drop(sender.send(call(simulation)))
        });
        receiver.await.expect("calls outlive tasks")
    }

    pub(super) async fn sleep(&self, delay_ms: u64) {
        self.call(delay_ms, |_| ()).await;
    }

    /// Removes the first call that is due by `end_ms`, and returns it with its time.
    pub(super) fn pop(&self, end_ms: u64) -> Option<(u64, Call)> {
        let mut state = lock(&self.0);
        let first = state.calls.first_entry()?;
        let at_ms = first.key().0;
        (at_ms <= end_ms).then(|| (at_ms, first.remove()))
    }
}

/// Schedules a poll of a task.
pub(super) struct TaskWaker {
    pub(super) task: u64,
    pub(super) runtime: Runtime,
    pub(super) is_scheduled: AtomicBool,
}

impl ArcWake for TaskWaker {
    fn wake_by_ref(this: &Arc<TaskWaker>) {
        if !this.is_scheduled.swap(true, Ordering::Relaxed) {
            let task = this.task;
            this.runtime
                .after(0, move |simulation| simulation.poll_tier_task(task));
        }
    }
}
