//! Leadership among the simulated broker processes, and the metadata that each one sees.

use headwater_log::planted::{self, Bug};
use headwater_log::sim::{SimDisk, Survival};
use headwater_tier::{Members, Owner, TierError};

use crate::faults::Fault;
use crate::process::Running;
use crate::simulation::{ProcessId, Simulation};

impl Simulation {
    /// Makes a newly started process claim ownership of the objects, retrying until the store
    /// responds.
    pub(crate) fn take_over(&mut self, running: &Running) {
        let Running {
            id,
            own,
            tier,
            fence,
        } = running.clone();
        let world = self.world.clone();
        self.spawn(id, async move {
            loop {
                let told = world.ask(0, move |simulation| simulation.members_for(own));
                if let Some(members) = told.await {
                    fence.update_members(members);
                }
                let taken = fence.take_over(&tier, own).await;
                world.trace(format_args!("{id} takes over: {taken:?}"));
                if matches!(taken, Ok(()) | Err(TierError::Superseded)) {
                    return;
                }
                world.sleep(world.draw(|rng| rng.within(500, 5_000))).await;
            }
        });
    }

    /// Returns the cluster membership that a starting process receives.
    fn members_for(&self, own: Owner) -> Option<Members> {
        match self.settings.brokers {
            1 => Some(Members::single_broker()),
            _ => self
                .metadata
                .is_registered(own)
                .then(|| self.metadata.members(self.world.now_ms())),
        }
    }

    /// Delivers the current metadata to a process, unless it is partitioned from the quorum. A
    /// standalone broker, or a copy of one, holds the metadata itself.
    pub(crate) fn hear(&mut self, id: ProcessId) {
        let (now_ms, head) = (self.world.now_ms(), self.metadata.head());
        let is_deleted = self.metadata.epoch().is_none();
        let is_alone = self.settings.brokers == 1;
        let is_late = !is_alone && !self.is_calm && self.world.strikes(Fault::MetadataLate, 10);
        let late_ms = self.world.draw(|rng| rng.within(1_000, 120_000));
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        if is_alone {
            process.members = Members::single_broker();
            if !process.is_deposed && !is_deleted {
                process.head = head;
            }
        } else {
            if is_late {
                process.deaf_until_ms = process.deaf_until_ms.max(now_ms + late_ms);
            }
            let mut confirmed_ms = process.members.confirmed_ms;
            if process.deaf_until_ms <= now_ms && !is_deleted {
                process.members = self.metadata.members(now_ms);
                process.head = head;
                confirmed_ms = now_ms;
                if process.is_deposed {
                    // From now on it is a follower, and may be elected again.
                    process.has_heard = true;
                    let (own, running) = (process.running.own, process.running.clone());
                    self.following.insert(own.broker, running);
                }
            }
            process.members.confirmed_ms =
                planted::substitute(Bug::LeaseIgnored, confirmed_ms, now_ms);
        }
        process
            .running
            .fence
            .update_members(process.members.clone());
    }

    /// Elects a new process, of the same or another broker, on a copy of the current disk. The old
    /// leader keeps running.
    pub(crate) fn depose_leader(&mut self) {
        let Some(leader) = self.leader.take() else {
            return;
        };
        let fault = self.world.draw(|rng| match rng.below(2) {
            0 => Fault::PowerLoss,
            _ => Fault::Kill,
        });
        let survival = self.survival(fault);
        let is_cut_off = self.world.draw(|rng| rng.below(2) == 0);
        let Some(process) = self.processes.get_mut(&leader) else {
            return;
        };
        process.is_deposed = true;
        if is_cut_off {
            process.deaf_until_ms = u64::MAX;
        }
        let (disk, own) = (process.disk.crash(survival), process.running.own);
        self.world.struck(Fault::Deposed);
        self.elect(own, disk);
        let lives_ms = self.world.draw(|rng| rng.below(1_500_000));
        self.world.after(lives_ms, move |simulation| {
            simulation.end_process(leader);
        });
    }

    /// Stops the leader's process. Another one takes over from what survives on the disk.
    pub(crate) fn stop_leader(&mut self, fault: Fault) {
        let Some(leader) = self.leader else { return };
        let own = self
            .processes
            .get(&leader)
            .map(|process| process.running.own);
        let Some(process) = self.end_process(leader) else {
            return;
        };
        self.end_process(process.running.id);
        // Its tasks from earlier leaderships stop with it.
        let is_same = |other: &Owner| Some(*other) == own;
        let others: Vec<ProcessId> = self
            .processes
            .iter()
            .filter(|(_, process)| is_same(&process.running.own))
            .map(|(id, _)| *id)
            .collect();
        for id in others {
            self.end_process(id);
        }
        self.world.struck(fault);
        let disk = process.disk.crash(self.survival(fault));
        let down_ms = self.world.draw(|rng| rng.within(10, 30_000));
        let own = process.running.own;
        self.following.remove(&own.broker);
        self.world
            .after(down_ms, move |simulation| simulation.elect(own, disk));
    }

    fn survival(&self, fault: Fault) -> Survival {
        match fault {
            Fault::PowerLoss => Survival::Seeded(self.world.draw(|rng| rng.bits())),
            _ => Survival::Everything,
        }
    }

    /// Elects a successor to `old`: the same broker after a restart, or another one, which may have
    /// kept running and led before.
    fn elect(&mut self, old: Owner, disk: SimDisk) {
        let brokers = self.settings.brokers;
        let broker = self
            .world
            .draw(|rng| rng.within(1, u64::from(brokers)) as u32);
        if broker == old.broker {
            return self.start_process(broker, disk);
        }
        self.world.struck(Fault::Elected);
        match self.following.remove(&broker) {
            Some(running) => self.lead(running, disk),
            None => self.start_process(broker, disk),
        }
    }

    /// Cuts a broker's existing processes off from the quorum, which has registered a new one.
    pub(crate) fn silence(&mut self, broker: u32) {
        self.following.remove(&broker);
        for process in self.processes.values_mut() {
            if process.running.own.broker == broker {
                process.deaf_until_ms = u64::MAX;
            }
        }
    }
}
