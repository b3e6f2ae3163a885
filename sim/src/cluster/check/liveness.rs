//! Liveness while faults last: a connected majority keeps committing metadata and records.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{AdminState, Command};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::cluster::machine::MachineId;
use crate::cluster::process::Caller;
use crate::cluster::simulation::Simulation;

/// Bound for a commit of the metadata. It covers several elections.
const METADATA_BOUND_MS: u64 = 15_000;
/// Bound for a commit of records. A leader waits 10 s before it removes a follower from the ISR.
pub(super) const RECORDS_BOUND_MS: u64 = 25_000;
/// An idle quorum gets a command after this time.
const PROBE_AFTER_MS: u64 = 3_000;

#[derive(Default)]
pub(super) struct Progress {
    partitions: BTreeMap<PartitionKey, PartitionProgress>,
    /// The time since which each unfenced broker has had no session.
    sessionless_since_ms: BTreeMap<BrokerId, u64>,
}

#[derive(Default)]
struct PartitionProgress {
    /// The committed end, the replicas and the minimum ISR.
    state: (Offset, Vec<(BrokerId, Option<AdminState>)>, u32),
    /// Time since which a producer has been waiting and `state` has not changed.
    stalled_since_ms: u64,
    /// The in-sync and eligible replicas, each with the time since which it has been one.
    complete_since_ms: BTreeMap<BrokerId, u64>,
}

impl Simulation {
    pub(in crate::cluster) fn check_liveness(&mut self) {
        for (index, machine) in self.machines.iter_mut().enumerate() {
            let process = machine.process.as_ref();
            let is_up = process.is_some_and(|it| it.metadata.is_some() && it.shutdown.is_none());
            let is_amnesiac = self.check.amnesiac == Some(MachineId(index));
            if !is_up || is_amnesiac || machine.may_disk_fail() {
                let until_ms = &mut machine.faults.disturbed_until_ms;
                *until_ms = self.now_ms.max(*until_ms);
            }
        }
        self.check_metadata_progress();
        self.check_fencing();
        self.check_health();
        for key in self.check.user_partitions() {
            self.check_partition_progress(key);
        }
    }

    /// Whether clients can use a broker for a partition. Another broker's fault may have cut it off.
    pub(super) fn is_usable(&self, id: MachineId, key: PartitionKey) -> bool {
        let machine = self.machine(id);
        let broker = machine.broker.and_then(|it| self.check.image.broker(it));
        machine.faults.disturbed_until_ms < self.now_ms
            && broker.is_some_and(|it| !it.fenced)
            && !self.is_cut_from_leader(id, key)
    }

    /// Whether a broker cannot forward to a leader that the quorum still reaches. Nothing replaces
    /// such a leader, and the broker's health report has only a warning.
    fn is_cut_from_leader(&self, id: MachineId, key: PartitionKey) -> bool {
        let leader = self.check.image.partition(key).and_then(|it| it.leader);
        let leader = leader.and_then(|it| self.machine_of(it));
        leader.is_some_and(|leader| {
            let process = self.machine(leader).process.as_ref();
            (self.is_cut(id, leader) || self.is_cut(leader, id))
                && process.is_some_and(|it| it.session.has_lease(it.clock.now().monotonic_ms))
        })
    }

    /// Returns the brokers that no fault has affected for `duration_ms`, if they are a majority of
    /// the voters.
    pub(in crate::cluster) fn undisturbed_majority(
        &self,
        duration_ms: u64,
    ) -> Option<BTreeSet<BrokerId>> {
        let since_ms = self.now_ms.checked_sub(duration_ms)?;
        let mut machines = self.machine_ids();
        machines.retain(|id| self.check.amnesiac != Some(*id));
        let machines = machines.into_iter().map(|id| self.machine(id));
        let brokers: BTreeSet<BrokerId> = machines
            .filter(|machine| machine.faults.disturbed_until_ms < since_ms)
            .filter_map(|machine| machine.broker)
            .collect();
        let is_majority = |voters: &BTreeSet<BrokerId>| {
            voters.is_empty() || 2 * voters.intersection(&brokers).count() > voters.len()
        };
        // A change of voters may have reached only some brokers.
        let connected = self
            .machines
            .iter()
            .filter(|it| it.broker.is_some_and(|id| brokers.contains(&id)));
        let processes = connected.filter_map(|it| it.process.as_ref());
        let known = processes.filter_map(|it| Some(&it.metadata.as_ref()?.status.voters));
        let mut configurations = known.chain([&self.check.voters]);
        let has_quorum = !brokers.is_empty()
            && configurations.all(|it| is_majority(&it.current) && is_majority(&it.outgoing));
        let mut learnt = brokers
            .iter()
            .filter_map(|it| self.check.known_voters.get(it));
        let is_stable =
            self.check.membership_changed_ms < since_ms && learnt.all(|it| it.1 < since_ms);
        (has_quorum && is_stable).then_some(brokers)
    }

    fn check_metadata_progress(&mut self) {
        let Some((committed_ms, _)) = self.check.committed_at.last_key_value() else {
            return;
        };
        let idle_ms = self.now_ms - committed_ms;
        if let Some(brokers) = self.undisturbed_majority(METADATA_BOUND_MS) {
            let is_live = idle_ms < PROBE_AFTER_MS + METADATA_BOUND_MS;
            assert!(
                is_live,
                "the connected majority {brokers:?} commits no metadata"
            );
        }
        if idle_ms < PROBE_AFTER_MS {
            return;
        }
        for id in self.machine_ids() {
            if let Some(metadata) = self.metadata(id)
                && metadata.status.leader == Some(metadata.own_id)
            {
                let level = metadata.image.feature_level();
                self.propose(id, Command::RaiseFeatureLevel { level }, Caller::Background);
            }
        }
    }

    /// Checks that a connected majority fences the brokers that have no session, since they cannot
    /// lead. One that still responds must report an impairment instead.
    fn check_fencing(&mut self) {
        let before = std::mem::take(&mut self.check.progress.sessionless_since_ms);
        let image = self.check.image.clone();
        for broker in image.brokers().filter(|it| !it.fenced) {
            let process = self.machine_of(broker.id).and_then(|id| self.process(id));
            let session = process.map(|it| (&it.session, it.clock.now().monotonic_ms));
            if session.is_some_and(|(session, now_ms)| {
                let responds = now_ms.saturating_sub(session.confirmed_ms()) < METADATA_BOUND_MS;
                !session.is_expired(now_ms) || (responds && broker.impairment.is_some())
            }) {
                continue;
            }
            let since_ms = before.get(&broker.id).copied().unwrap_or(self.now_ms);
            let sessionless = &mut self.check.progress.sessionless_since_ms;
            sessionless.insert(broker.id, since_ms);
            assert!(
                self.now_ms - since_ms < METADATA_BOUND_MS
                    || self.undisturbed_majority(METADATA_BOUND_MS).is_none(),
                "broker {} has no session and is not fenced",
                broker.id
            );
        }
    }

    fn check_partition_progress(&mut self, key: PartitionKey) {
        let image = self.check.image.clone();
        let topic = image
            .topic_by_id(TopicId(key.topic))
            .expect("the topic exists");
        let partition = &topic.partitions[key.index as usize];
        let is_usable = |proxy| self.is_usable(proxy, key);
        let is_waiting = self
            .producers
            .iter()
            .any(|it| it.key == key && it.is_waiting() && it.proxy.is_none_or(is_usable));
        // A client finds the leader by trying random machines, and those without a broker give no hint.
        let machines = self.machine_ids();
        let joining = machines
            .iter()
            .filter(|id| self.machine(**id).broker.is_none());
        let is_blocked = 2 * joining.count() > machines.len() || self.awaits_other_replica(key);
        let history = self.check.history(key);
        let is_exempt = history.is_abandoned || is_blocked || topic.is_read_only;
        let damaged_on = history.damaged_on;
        // An operator who keeps draining its brokers can keep the leadership moving.
        let replica = |id: &BrokerId| (*id, image.broker(*id).map(|it| it.admin_state));
        let replicas = partition.replicas.iter().map(replica).collect();
        let state = (history.end, replicas, topic.min_in_sync());
        let progress = self.check.progress.partitions.entry(key).or_default();
        if !is_waiting || is_exempt || progress.state != state {
            (progress.state, progress.stalled_since_ms) = (state, self.now_ms);
        }
        let before = std::mem::take(&mut progress.complete_since_ms);
        let complete = partition.isr.iter().chain(&partition.eligible);
        let since = |id: &BrokerId| (*id, before.get(id).copied().unwrap_or(self.now_ms));
        progress.complete_since_ms = complete.map(since).collect();
        if self.now_ms - progress.stalled_since_ms < RECORDS_BOUND_MS {
            return;
        }
        self.assert_reported_unhealthy(key, "commits nothing");
        let Some(mut brokers) = self.undisturbed_majority(RECORDS_BOUND_MS) else {
            return;
        };
        // Do not count the broker with the damaged replica. No follower can copy past the damage,
        // so progress is required only if there are enough intact replicas.
        let damaged = damaged_on.and_then(|id| self.machine(id).broker);
        brokers.retain(|id| Some(*id) != damaged);
        let may_lead = |(id, since_ms): (&BrokerId, &u64)| {
            brokers.contains(id) && self.now_ms - since_ms >= RECORDS_BOUND_MS
        };
        let replicas = partition.replicas.iter().filter(|it| brokers.contains(it));
        let can_commit =
            before.iter().any(may_lead) && replicas.count() >= topic.min_in_sync() as usize;
        assert!(
            !can_commit,
            "{key:?} commits nothing, although {brokers:?} are connected: {partition:?}"
        );
    }

    /// Whether a replica waits for an operator, or a restarted leader for the confirmation of its
    /// log (ADR 14).
    pub(in crate::cluster) fn awaits_other_replica(&mut self, key: PartitionKey) -> bool {
        self.machine_ids().into_iter().any(|id| {
            let local = self
                .serving(id)
                .and_then(|it| it.replicas.partitions.get(&key));
            local.is_some_and(|it| it.published().is_none_or(|it| it.unverified.is_some()))
        })
    }
}
