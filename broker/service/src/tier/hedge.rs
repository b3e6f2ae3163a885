//! Hedged reads: repeats a request that takes much longer than usual, and uses the first response.
//! A reader consumes an object's chunks in order, so one late chunk would hold up all the chunks
//! that were read ahead after it.

use std::pin::pin;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::select_ok;
use tokio::time::{Instant, timeout};

const LATENCY_FACTOR: u32 = 3;
const DELAY_MIN: Duration = Duration::from_millis(100);

/// A hedge is a second request for a read that is slow. Each hedge costs this many credits, and
/// each successful read earns one. So an overloaded store gets at most 5% more requests.
const CREDITS_PER_HEDGE: u32 = 20;
const CREDITS_MAX: u32 = 8 * CREDITS_PER_HEDGE;

#[derive(Default)]
pub(super) struct Hedger(Mutex<State>);

#[derive(Default)]
struct State {
    /// The moving average of the reads' latency.
    latency: Duration,
    credits: u32,
}

impl Hedger {
    pub(super) async fn run<T, E, F>(&self, send: impl Fn() -> F) -> Result<T, E>
    where
        F: Future<Output = Result<T, E>>,
    {
        let delay = DELAY_MIN.max(self.lock().latency * LATENCY_FACTOR);
        let started = Instant::now();
        let mut first = pin!(send());
        let response = match timeout(delay, &mut first).await {
            Ok(result) => result?,
            Err(_) if self.take_credits() => select_ok([first, pin!(send())]).await?.0,
            Err(_) => first.await?,
        };
        let mut state = self.lock();
        // The hedge delay is derived from this average latency. Cap the sample at the current
        // delay, so that one outlier does not postpone later hedged requests.
        state.latency = (state.latency * 7 + started.elapsed().min(delay)) / 8;
        state.credits = CREDITS_MAX.min(state.credits + 1);
        Ok(response)
    }

    fn take_credits(&self) -> bool {
        let mut state = self.lock();
        let rest = state.credits.checked_sub(CREDITS_PER_HEDGE);
        state.credits = rest.unwrap_or(state.credits);
        rest.is_some()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::FutureExt as _;
    use tokio::sync::Notify;

    use super::*;

    /// The first request gets its response only after the second has failed.
    async fn late_read(hedger: &Hedger, second: Result<u32, ()>) -> Result<u32, ()> {
        let is_first = Cell::new(true);
        let failed = Notify::new();
        let send = || async {
            if is_first.replace(false) {
                return failed.notified().map(|()| Ok(1)).await;
            }
            second.inspect_err(|()| failed.notify_one())
        };
        hedger.run(send).await
    }

    #[tokio::test]
    async fn late_reads_are_repeated_within_a_budget() {
        let hedger = Hedger::default();
        for _ in 0..2 * CREDITS_PER_HEDGE {
            hedger.run(|| async { Ok::<_, ()>(()) }).await.unwrap();
        }
        assert_eq!(late_read(&hedger, Ok(2)).await, Ok(2));
        assert_eq!(late_read(&hedger, Err(())).await, Ok(1));
        assert!(!hedger.take_credits());
    }
}
