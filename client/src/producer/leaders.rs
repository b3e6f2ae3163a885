//! The driver's handling of leader changes.

use std::sync::Arc;
use std::time::Duration;

use headwater_proto::v1;

use super::driver::Driver;
use super::topics;
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits;
use crate::task::Task;

impl Driver {
    /// Applies the leader hint of an error, or schedules a lookup if the error suggests a leader
    /// change.
    pub(super) fn doubt_leader_after(&mut self, lane: usize, error: &v1::Error) {
        match Error::from(error.clone()).leader() {
            Some(leader) => self.accumulator.learn_leader(lane, leader),
            None => {
                self.is_leader_unknown |= matches!(
                    error.reason.as_str(),
                    "NOT_LEADER" | "PARTITION_OFFLINE" | "OUTCOME_UNKNOWN"
                );
            }
        }
    }

    /// Keeps looking up leaders while one is unknown or unreachable.
    pub(super) fn search_leaders(&mut self, now: BootTime) {
        let is_lost = |driver: &Driver| {
            driver
                .links
                .iter()
                .any(|link| link.is_lost(&driver.brokers, now))
        };
        if !self.is_leader_unknown && !is_lost(self) {
            self.leader_search = None;
            return;
        }
        if self.leader_search.is_some() {
            return;
        }
        self.leave_unused(now);
        if self.is_leader_unknown || is_lost(self) {
            let refresh = topics::refresh(self.brokers.clone(), Arc::clone(&self.accumulator));
            self.leader_search = Some(Task::spawn(async move {
                tokio::time::sleep(limits::LEADER_PAUSE).await;
                refresh.await;
            }));
        }
    }

    /// Handles a finished lookup. Disconnects from a silent broker if its partitions have a new
    /// leader or a direct route.
    pub(super) fn searched(&mut self) {
        self.leader_search = None;
        self.is_leader_unknown = false;
        let now = BootTime::now();
        for link in 0..self.links.len() {
            let has_shortcut = self.links[link].stream().is_some_and(|it| it.has_shortcut);
            let leader = self.links[link].leader();
            let is_deposed = |lane: &usize| self.accumulator.leader(*lane) != *leader;
            let is_silent = self.links[link].silent_for(now) > limits::LEADER_SILENCE;
            if is_silent && (has_shortcut || self.lanes_on(link).iter().any(is_deposed)) {
                tracing::warn!("a broker is not responding and another one is now the leader");
                self.disconnect(link, Some(Duration::ZERO));
            }
        }
    }

    /// Closes unreachable links that no partition uses.
    fn leave_unused(&mut self, now: BootTime) {
        for link in 0..self.links.len() {
            if self.links[link].is_lost(&self.brokers, now) && self.lanes_on(link).is_empty() {
                self.links[link].close();
            }
        }
    }
}
