//! The operator's calls to the world, and the faults that hit them.

use std::collections::VecDeque;
use std::sync::Mutex;

use futures::future::{self, BoxFuture};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};
use tokio::sync::Notify;

use super::World;
use super::quorum::Quorum;
use crate::brokers::BrokerError;

/// Number of rounds by which a broker's metadata may lag.
const LAG_ROUNDS_MAX: usize = 3;

/// Changes the world in the middle of a reconciliation.
pub(in crate::cluster) type Nemesis = fn(&mut World, &mut StdRng);

pub(super) struct Connection {
    pub(super) state: Mutex<State>,
    pub(super) crashed: Notify,
}

pub(super) struct State {
    pub(super) world: World,
    /// Number of calls that still get a response. The call after those takes effect, but the
    /// operator crashes before it sees the response.
    pub(super) calls_remaining: usize,
    pub(super) faults: Option<Faults>,
    /// The metadata of the last rounds, oldest first.
    recent: VecDeque<Quorum>,
    /// Every state of the metadata that the current reconciliation may have seen.
    pub(super) visible: Vec<Quorum>,
    /// The pods whose volume no Node could mount when the current reconciliation began.
    pub(super) stranded: Vec<String>,
}

pub(super) struct Faults {
    random: StdRng,
    nemesis: Nemesis,
}

impl Faults {
    pub(super) fn new(seed: u64, nemesis: Nemesis) -> Faults {
        Faults {
            random: StdRng::seed_from_u64(seed),
            nemesis,
        }
    }
}

/// A response that can be replaced by a transient error.
pub(super) trait Response: Send + 'static {
    fn unavailable() -> Self;
}

impl Response for (u16, Value) {
    fn unavailable() -> Self {
        (503, json!({"status": "Failure", "code": 503}))
    }
}

impl<T: Send + 'static> Response for Result<T, BrokerError> {
    fn unavailable() -> Self {
        Err(BrokerError::Unreachable("timeout".to_owned()))
    }
}

impl State {
    pub(super) fn run_round(&mut self) {
        if let Some(Faults { random, nemesis }) = &mut self.faults {
            nemesis(&mut self.world, random);
            self.recent.push_back(self.world.quorum.clone());
            self.recent
                .drain(..self.recent.len().saturating_sub(LAG_ROUNDS_MAX));
        }
        self.visible.push(self.world.quorum.clone());
        self.world.run_round();
    }

    pub(super) fn begin_reconciliation(&mut self) {
        self.visible = self.recent.iter().cloned().collect();
        let pods = self.world.quorum.image.brokers().map(|it| &it.node_name);
        self.stranded = pods
            .filter(|it| self.world.is_stranded(it))
            .cloned()
            .collect();
    }

    /// Returns the metadata as a follower may have it.
    pub(super) fn lagging_quorum(&mut self) -> &Quorum {
        let index = self
            .faults
            .as_mut()
            .map(|it| it.random.random_range(0..4 * LAG_ROUNDS_MAX));
        index
            .and_then(|it| self.recent.get(it))
            .unwrap_or(&self.world.quorum)
    }

    fn happens(&mut self, probability: f64) -> bool {
        self.faults
            .as_mut()
            .is_some_and(|it| it.random.random_bool(probability))
    }
}

impl Connection {
    pub(super) fn new(world: World, calls_remaining: usize, faults: Option<Faults>) -> Connection {
        let state = State {
            world,
            calls_remaining,
            faults,
            recent: VecDeque::new(),
            visible: Vec::new(),
            stranded: Vec::new(),
        };
        Connection {
            state: Mutex::new(state),
            crashed: Notify::new(),
        }
    }

    pub(super) fn call<T: Response>(
        &self,
        is_write: bool,
        action: impl FnOnce(&mut World) -> T,
    ) -> BoxFuture<'static, T> {
        self.call_with_state(is_write, |state| action(&mut state.world))
    }

    pub(super) fn call_with_state<T: Response>(
        &self,
        is_write: bool,
        action: impl FnOnce(&mut State) -> T,
    ) -> BoxFuture<'static, T> {
        let mut state = self.state.lock().unwrap();
        // Most calls are reads, and the moments around a write matter most.
        let weight = if is_write { 8.0 } else { 1.0 };
        if state.happens(0.02 * weight) {
            state.run_round();
        }
        if state.happens(0.005 * weight) {
            return Box::pin(future::ready(T::unavailable()));
        }
        let response = action(&mut state);
        // Reads are not counted by default, because a crash after a read leaves the same state as a
        // crash after the preceding write.
        let is_counted = is_write || std::env::var_os("HEADWATER_EXHAUSTIVE").is_some();
        if is_counted && state.calls_remaining == 0 || state.happens(0.004 * weight) {
            self.crashed.notify_one();
            return Box::pin(future::pending());
        }
        state.calls_remaining -= usize::from(is_counted);
        let is_lost = state.happens(0.005 * weight);
        Box::pin(future::ready(if is_lost {
            T::unavailable()
        } else {
            response
        }))
    }
}
