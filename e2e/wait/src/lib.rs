//! Polling with a deadline, for the tests of all crates.

use std::fmt::{self, Debug, Display};
use std::panic::Location;
use std::time::{Duration, Instant};

/// A timeout and a polling interval.
///
/// The condition is polled at least once. A poll in progress is never cancelled.
#[derive(Clone, Copy, Debug)]
pub struct Wait {
    timeout: Duration,
    interval: Duration,
}

impl Wait {
    /// Polls every 50 ms for up to `timeout`.
    pub const fn up_to(timeout: Duration) -> Wait {
        Wait {
            timeout,
            interval: Duration::from_millis(50),
        }
    }

    /// [`Wait::up_to`] in seconds.
    pub const fn seconds(timeout: u64) -> Wait {
        Wait::up_to(Duration::from_secs(timeout))
    }

    /// Sets the pause between two polls.
    pub const fn every_ms(self, interval: u64) -> Wait {
        Wait {
            interval: Duration::from_millis(interval),
            ..self
        }
    }

    /// Polls until the condition holds and returns its value. Panics on timeout.
    // Not an `async fn`, because `#[track_caller]` does not work on those.
    #[track_caller]
    pub fn until<O: Outcome>(
        self,
        awaited: &str,
        poll: impl AsyncFnMut() -> O,
    ) -> impl Future<Output = O::Value> {
        let result = self.try_until(awaited, poll);
        async { result.await.unwrap_or_else(|error| panic!("{error}")) }
    }

    /// [`Wait::until`] for synchronous code.
    #[track_caller]
    pub fn until_blocking<O: Outcome>(self, awaited: &str, poll: impl FnMut() -> O) -> O::Value {
        self.try_until_blocking(awaited, poll)
            .unwrap_or_else(|error| panic!("{error}"))
    }

    /// [`Wait::until`] that returns the timeout as an error.
    #[track_caller]
    pub fn try_until<O: Outcome>(
        self,
        awaited: &str,
        mut poll: impl AsyncFnMut() -> O,
    ) -> impl Future<Output = Result<O::Value, TimedOut>> {
        let deadline = Deadline::start(self.timeout, awaited);
        async move {
            loop {
                if let Some(result) = deadline.evaluate(poll().await) {
                    return result;
                }
                tokio::time::sleep(self.interval).await;
            }
        }
    }

    /// [`Wait::try_until`] for synchronous code.
    #[track_caller]
    pub fn try_until_blocking<O: Outcome>(
        self,
        awaited: &str,
        mut poll: impl FnMut() -> O,
    ) -> Result<O::Value, TimedOut> {
        let deadline = Deadline::start(self.timeout, awaited);
        loop {
            if let Some(result) = deadline.evaluate(poll()) {
                return result;
            }
            std::thread::sleep(self.interval);
        }
    }
}

/// The result of one poll. `true`, `Some` and `Ok` end the wait.
pub trait Outcome {
    /// The value that the wait returns.
    type Value;

    /// Returns `Ok` to end the wait, or `Err` with a description of the observed state for the
    /// timeout message.
    fn into_result(self) -> Result<Self::Value, String>;
}

impl Outcome for bool {
    type Value = ();

    fn into_result(self) -> Result<(), String> {
        self.then_some(()).ok_or_else(|| "false".to_owned())
    }
}

impl<T> Outcome for Option<T> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.ok_or_else(|| "None".to_owned())
    }
}

impl<T, E: Display> Outcome for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.map_err(|error| error.to_string())
    }
}

/// Returns an [`Outcome`] that ends the wait with `value` if `value` satisfies `condition`.
/// Otherwise the wait continues, and `value` is printed if the wait times out.
pub fn observe<T: Debug>(value: T, condition: impl FnOnce(&T) -> bool) -> Result<T, String> {
    if condition(&value) {
        Ok(value)
    } else {
        Err(format!("{value:#?}"))
    }
}

/// Timeout error. Its message names the awaited condition, the call site and the last observed
/// state.
#[derive(Debug)]
pub struct TimedOut(String);

impl Display for TimedOut {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for TimedOut {}

struct Deadline<'a> {
    start: Instant,
    timeout: Duration,
    awaited: &'a str,
    caller: &'static Location<'static>,
}

impl Deadline<'_> {
    #[track_caller]
    fn start(timeout: Duration, awaited: &str) -> Deadline<'_> {
        Deadline {
            start: Instant::now(),
            timeout,
            awaited,
            caller: Location::caller(),
        }
    }

    /// Returns the result of the wait, or `None` if there is time for another poll.
    fn evaluate<O: Outcome>(&self, outcome: O) -> Option<Result<O::Value, TimedOut>> {
        match outcome.into_result() {
            Ok(value) => Some(Ok(value)),
            Err(_) if self.start.elapsed() < self.timeout => None,
            Err(observed) => Some(Err(TimedOut(format!(
                "timed out after {:?} at {}\n  awaited: {}\n  last observed: {observed}",
                self.timeout, self.caller, self.awaited
            )))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Wait = Wait::seconds(600).every_ms(1);
    const EXPIRED: Wait = Wait::seconds(0);

    #[tokio::test]
    async fn polling_ends_with_the_first_accepted_value() {
        let mut numbers = 1..;
        let mut next = || observe(numbers.next().unwrap(), |number| number % 3 == 0);
        assert_eq!(LONG.until_blocking("a multiple", &mut next), 3);
        assert_eq!(LONG.until("a multiple", async || next()).await, 6);
    }

    #[test]
    fn an_expired_wait_still_polls_once() {
        assert_eq!(EXPIRED.until_blocking("a value", || Some(7)), 7);
    }

    #[tokio::test]
    async fn a_timeout_names_the_condition_the_caller_and_the_last_value() {
        let poll = || observe(7, |_| false);
        let line = line!();
        let blocking = EXPIRED.try_until_blocking("eight", poll);
        let asynchronous = EXPIRED.try_until("eight", async || poll()).await;
        for (result, line) in [(blocking, line + 1), (asynchronous, line + 2)] {
            let message = result.unwrap_err().to_string();
            assert!(
                message.contains(&format!("{}:{line}:", file!())),
                "{message}"
            );
            assert!(
                message.ends_with("awaited: eight\n  last observed: 7"),
                "{message}"
            );
        }
    }

    #[tokio::test]
    #[should_panic(expected = "timed out after 5ms")]
    async fn a_condition_that_never_holds_panics() {
        let wait = Wait::up_to(Duration::from_millis(5)).every_ms(1);
        wait.until("nothing", async || false).await;
    }
}
