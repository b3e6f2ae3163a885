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
    pub(super) fn check_leader_change(&mut self, sender: usize, error: &v1::Error) {
        match Error::from(error.clone()).leader() {
            Some(leader) => self.accumulator.set_leader(sender, leader),
            None => {
                self.is_leader_unknown |= matches!(
                    error.reason.as_str(),
                    "NOT_LEADER" | "PARTITION_OFFLINE" | "OUTCOME_UNKNOWN"
                );
            }
        }
    }

    /// Keeps looking up leaders while one is unknown or unreachable.
    pub(super) fn look_up_leaders(&mut self, now: BootTime) {
        let has_unreachable_link = |driver: &Driver| {
            driver
                .links
                .iter()
                .any(|link| link.is_unreachable(&driver.brokers, now))
        };
        if !self.is_leader_unknown && !has_unreachable_link(self) {
            self.leader_lookup = None;
            return;
        }
        if self.leader_lookup.is_some() {
            return;
        }
        self.close_unused_links(now);
        if self.is_leader_unknown || has_unreachable_link(self) {
            let refresh =
                topics::refresh_metadata(self.brokers.clone(), Arc::clone(&self.accumulator));
            self.leader_lookup = Some(Task::spawn(async move {
                tokio::time::sleep(limits::LEADER_LOOKUP_INTERVAL).await;
                refresh.await;
            }));
        }
    }

    /// Handles a finished lookup. Disconnects from a silent broker if its partitions have a new
    /// leader or a direct route.
    pub(super) fn on_leaders_looked_up(&mut self) {
        self.leader_lookup = None;
        self.is_leader_unknown = false;
        let now = BootTime::now();
        for link in 0..self.links.len() {
            let has_direct_route = self.links[link]
                .stream()
                .is_some_and(|it| it.has_direct_route);
            let leader = self.links[link].leader();
            let has_new_leader = |sender: &usize| self.accumulator.leader(*sender) != *leader;
            let is_silent = self.links[link].silent_for(now) > limits::LEADER_SUSPECT_AFTER;
            if is_silent && (has_direct_route || self.senders_on(link).iter().any(has_new_leader)) {
                tracing::warn!("a broker is not responding and another one is now the leader");
                self.disconnect(link, Some(Duration::ZERO));
            }
        }
    }

    /// Closes unreachable links that no partition uses.
    fn close_unused_links(&mut self, now: BootTime) {
        for link in 0..self.links.len() {
            if self.links[link].is_unreachable(&self.brokers, now)
                && self.senders_on(link).is_empty()
            {
                self.links[link].close();
            }
        }
    }
}
