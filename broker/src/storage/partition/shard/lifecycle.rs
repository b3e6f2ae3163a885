//! Opens and closes a shard's partitions, and changes their roles.

use std::time::Instant;

use headwater_core::replica::{Input, Replica};
use headwater_core::role::Role;
use headwater_log::{Log, LogEnv, LogError, PartitionKey, RecoveryReport};

use super::super::message::OpenRequest;
use super::{ReplicaSlot, Shard};

impl Shard {
    pub(super) fn open(&mut self, open: OpenRequest) {
        let started = Instant::now();
        let opened = self.open_log(&open);
        let OpenRequest {
            publisher,
            config,
            role,
            tiered,
            done,
            ..
        } = open;
        let key = publisher.key;
        let opened = match opened {
            Ok((log, report)) => {
                self.env
                    .metrics
                    .observe_recovery(&report, started.elapsed());
                let slot = ReplicaSlot {
                    replica: Replica::new(log, config),
                    role: role.clone(),
                    last_fetches: Vec::new(),
                    publisher,
                    inbox: Vec::new(),
                    sync_wanted: false,
                };
                self.slots.insert(key, slot);
                if let Some(tiered) = tiered {
                    self.push_input(key, tiered.into());
                }
                self.push_input(key, role.into());
                if self.env.storage.has_failed() {
                    self.push_input(key, Input::StopWrites);
                }
                self.step_replicas();
                self.publish(key);
                Ok(report)
            }
            Err(error) => {
                publisher.publish(None);
                Err(error)
            }
        };
        drop(done.send(opened));
    }

    /// Makes a replica leader or follower. The change is published immediately, because followers
    /// wait for a new leader.
    pub(super) fn change_role(&mut self, key: PartitionKey, role: Role) {
        let Some(slot) = self.slots.get_mut(&key) else {
            return;
        };
        if slot.role == role {
            return;
        }
        let before = std::mem::replace(&mut slot.role, role.clone());
        if let Some(leader) = before.leader() {
            self.env.fetches.forget(leader, key);
        }
        let last_fetches = slot.last_fetches.clone();
        self.push_input(key, role.into());
        for (follower, fetch) in last_fetches {
            self.push_input(key, Input::FetchReceived { follower, fetch });
        }
        self.step_replicas();
        self.publish(key);
    }

    fn open_log(&self, open: &OpenRequest) -> Result<(Log, RecoveryReport), LogError> {
        let (env, now) = (&self.env, self.env.clock.now());
        let (key, config) = (open.publisher.key, &open.config.log);
        let (mut log, report) = env.storage.with_reserve(|| {
            Log::open(&env.log, key, config.clone(), now, open.was_clean_shutdown)
        })?;
        if let Some(tiered) = open.tiered.filter(|_| report.start_lost) {
            // The log start offset was lost with its damaged file. The tier still has records older
            // than the local segments, so restore the log start from the tier.
            log.restore_start(tiered.start)?.run()?;
        }
        Ok((log, report))
    }

    pub(super) fn close(&mut self, key: PartitionKey) {
        if let Some(slot) = self.slots.get_mut(&key) {
            slot.inbox.push(Input::StopWrites);
            self.needs_step.push(key);
            self.step_replicas();
            let slot = self
                .slots
                .remove(&key)
                .expect("the slot was just looked up");
            if let Some(leader) = slot.role.leader() {
                self.env.fetches.forget(leader, key);
            }
            slot.publisher.publish(None);
            self.next_round.retain(|other| *other != key);
        }
    }

    /// Notifies the callers that wait for partitions to close. Does nothing while a sync round is
    /// running, because that round may still access those partitions' files by path. Later rounds
    /// never include a closed partition.
    pub(super) fn notify_closed(&mut self) {
        if !self.is_round_running {
            for done in self.closing.drain(..) {
                let _ = done.send(());
            }
        }
    }

    pub(super) fn close_journal(&self) -> Result<(), LogError> {
        let LogEnv { journal, marks, .. } = &self.env.log;
        if !self.env.storage.has_failed() {
            journal.close(self.index, marks)?;
        }
        marks.sync(self.index)
    }

    pub(super) fn close_all(&mut self) -> Result<(), LogError> {
        let mut result = Ok(());
        for (_, slot) in self.slots.drain() {
            slot.publisher.publish(None);
            if !self.env.storage.has_failed() {
                result = result.and(slot.replica.close());
            }
        }
        result
    }
}
