//! Runs async code in virtual time.
//!
//! A task is a future that belongs to a broker process. It waits only for calls, which are closures
//! that the event loop runs at a given time. Simultaneous calls run in random order.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::BoxFuture;
use futures::task::{ArcWake, waker};

use super::agenda::Agenda;
use super::simulation::Simulation;
use crate::rng::Rng;

type Call = Box<dyn FnOnce(&mut Simulation) + Send>;

/// A handle to the clock, the random numbers, the pending calls and the faults `F`.
pub(super) struct Runtime<F>(Arc<Mutex<State<F>>>);

struct State<F> {
    now_ms: u64,
    rng: Rng,
    calls: Agenda<Call>,
    faults: F,
}

impl<F> Clone for Runtime<F> {
    fn clone(&self) -> Runtime<F> {
        Runtime(self.0.clone())
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<F> Runtime<F> {
    pub(super) fn new(rng: Rng, faults: F) -> Runtime<F> {
        Runtime(Arc::new(Mutex::new(State {
            now_ms: 0,
            rng,
            calls: Agenda::new(),
            faults,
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

    pub(super) fn faults<T>(&self, access: impl FnOnce(&mut F, &mut Rng) -> T) -> T {
        let state = &mut *lock(&self.0);
        access(&mut state.faults, &mut state.rng)
    }

    pub(super) fn after(&self, delay_ms: u64, call: impl FnOnce(&mut Simulation) + Send + 'static) {
        let state = &mut *lock(&self.0);
        let rank = state.rng.bits();
        state
            .calls
            .push(state.now_ms + delay_ms, rank, Box::new(call));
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

    pub(super) fn next_call_ms(&self) -> Option<u64> {
        lock(&self.0).calls.next_ms()
    }

    /// Removes the first call that is due by `end_ms`, and returns it with its time.
    pub(super) fn pop(&self, end_ms: u64) -> Option<(u64, Call)> {
        lock(&self.0).calls.pop(end_ms)
    }
}

pub(super) struct Task<F> {
    waker: Arc<TaskWaker<F>>,
    future: BoxFuture<'static, ()>,
}

impl<F: Send + 'static> Task<F> {
    /// Creates a task for `future`. Whenever the task needs to be polled, the event loop calls
    /// `on_wake` with `number`.
    pub(super) fn spawn(
        runtime: &Runtime<F>,
        number: u64,
        on_wake: fn(&mut Simulation, u64),
        future: impl Future<Output = ()> + Send + 'static,
    ) -> Task<F> {
        let waker = Arc::new(TaskWaker {
            number,
            on_wake,
            runtime: runtime.clone(),
            is_scheduled: AtomicBool::new(false),
        });
        ArcWake::wake_by_ref(&waker);
        Task {
            waker,
            future: future.boxed(),
        }
    }

    pub(super) fn poll(&mut self) -> Poll<()> {
        self.waker.is_scheduled.store(false, Ordering::Relaxed);
        let waker = waker(self.waker.clone());
        self.future.poll_unpin(&mut Context::from_waker(&waker))
    }
}

struct TaskWaker<F> {
    number: u64,
    on_wake: fn(&mut Simulation, u64),
    runtime: Runtime<F>,
    is_scheduled: AtomicBool,
}

impl<F: Send> ArcWake for TaskWaker<F> {
    fn wake_by_ref(this: &Arc<TaskWaker<F>>) {
        if !this.is_scheduled.swap(true, Ordering::Relaxed) {
            let number = this.number;
            let on_wake = this.on_wake;
            this.runtime
                .after(0, move |simulation| on_wake(simulation, number));
        }
    }
}
