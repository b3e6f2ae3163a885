//! Addresses. A broker reaches another only at the address in its production address book.

use std::collections::BTreeSet;
use std::rc::Rc;

use headwater_core::ids::BrokerId;
use headwater_core::node::Backend;
use headwater_core::peer::{Discovery, INTERNAL_LISTENER, is_recipient};

use super::{ProcessId, Timer};
use crate::cluster::faults::Fault;
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::network::Message;
use crate::cluster::simulation::Simulation;

const DISCOVERY_INTERVAL_MS: u64 = 1_000;

pub(in crate::cluster) type Address = Rc<str>;

impl Simulation {
    /// Returns an address that no machine has had.
    pub(in crate::cluster) fn new_address(&mut self) -> Address {
        format!("host-{}:1", self.next_id()).into()
    }

    /// Restarts a machine at a new address, or two machines at each other's.
    pub(in crate::cluster) fn change_address(&mut self, id: MachineId) {
        let (other, mut address) = (self.random_machine(), self.new_address());
        if other != id && self.rng.below(2) == 0 {
            self.exit(other, Exit::Process);
            let old = self.machine(id).address.clone();
            address = std::mem::replace(&mut self.machine_mut(other).address, old);
        }
        self.exit(id, Exit::Process);
        self.note(format_args!("{id} moves to {address}"));
        self.machine_mut(id).address = address;
    }

    fn machine_at(&self, address: &str) -> Option<MachineId> {
        let mut machines = self.machines.iter();
        machines
            .position(|it| *it.address == *address)
            .map(MachineId)
    }

    /// Returns the machine that accepts the calls of `from` for `broker`.
    pub(in crate::cluster) fn resolve(
        &self,
        from: MachineId,
        broker: BrokerId,
    ) -> Option<MachineId> {
        let process = self.machine(from).process.as_ref()?;
        let image = &process.metadata.as_ref()?.image;
        let target = self.machine_at(process.addresses.address(image, broker)?)?;
        is_recipient(self.machine(target).broker?, Some(broker)).then_some(target)
    }

    /// Reports every broker whose address refuses connections from this machine.
    pub(super) fn report_refused_connections(&mut self, id: MachineId) -> Option<()> {
        let process = self.machine(id).process.as_ref();
        let process = process.filter(|_| self.scenario.has_refused_connections)?;
        let image = &process.metadata.as_ref()?.image;
        let refuses = |address: &str| match self.machine_at(address) {
            Some(target) if self.is_cut(id, target) => self.is_rejected(id, target),
            Some(target) => self.machine(target).process.is_none(),
            None => true,
        };
        let brokers = image.brokers().map(|it| it.id);
        let refusing =
            brokers.filter(|it| process.addresses.address(image, *it).is_some_and(refuses));
        for broker in refusing.collect::<Vec<_>>() {
            self.metadata(id)?.driver.on_refused(broker);
            match self.machine_of(broker).and_then(|it| self.process(it)) {
                Some(_) => self.check.counts.count_fault(Fault::RefusedWhileRunning),
                None => self
                    .check
                    .counts
                    .count("connections refused by stopped brokers"),
            }
        }
        Some(())
    }

    pub(in crate::cluster) fn record_address(
        &mut self,
        id: MachineId,
        broker: BrokerId,
        address: &str,
    ) {
        if let Some(process) = self.process(id)
            && let Some(metadata) = &process.metadata
        {
            process.addresses.record(&metadata.image, broker, address);
        }
    }

    pub(super) fn expire_addresses(&mut self, id: MachineId) {
        if let Some(process) = self.process(id)
            && let Some(metadata) = &process.metadata
        {
            let now_ms = process.clock.now().monotonic_ms;
            process.addresses.expire(&metadata.status, now_ms);
        }
    }

    /// Starts a broker's discovery. Its `join` setting names the addresses that the machines have
    /// now.
    pub(super) fn start_discovery(&mut self, id: MachineId) {
        let machines = self.machine_ids().into_iter();
        let configured: Vec<_> = machines
            .map(|it| self.machine(it).address.to_string())
            .collect();
        let Some(process) = self.process(id) else {
            return;
        };
        if let Some(metadata) = &process.metadata {
            let logged = match metadata.driver.backend() {
                Backend::Quorum(quorum) => quorum.logged_addresses(INTERNAL_LISTENER),
                Backend::Local(_) => BTreeSet::new(),
            };
            let (own_id, address) = (metadata.own_id, Some(&*process.address));
            let discovery = Discovery::new(own_id, address, &configured, &logged);
            process.discovery = Some((discovery, process.registration()));
            self.query_identities(id);
        }
    }

    fn machines_at(&self, addresses: &BTreeSet<String>) -> Vec<MachineId> {
        addresses
            .iter()
            .filter_map(|it| self.machine_at(it))
            .collect()
    }

    fn query_identities(&mut self, id: MachineId) -> Option<()> {
        let process = self.process(id)?;
        let (from, metadata) = (process.id, process.metadata.as_ref()?);
        let (discovery, _) = process.discovery.as_mut()?;
        let addresses = discovery.query_addresses(&metadata.image, &metadata.status);
        for target in self.machines_at(&addresses) {
            self.send(id, target, Message::Identify(from));
        }
        self.set_timer(id, DISCOVERY_INTERVAL_MS, Timer::Discover);
        Some(())
    }

    /// Ends a round of the discovery with its join request, and begins the next.
    pub(super) fn continue_discovery(&mut self, id: MachineId) -> Option<()> {
        let process = self.process(id)?;
        let (discovery, registration) = process.discovery.as_mut()?;
        let request = Message::Join(process.id, registration.clone());
        let status = &process.metadata.as_ref()?.status;
        let addresses = discovery.join_addresses(status);
        let targets = self.machines_at(&addresses);
        if !targets.is_empty() {
            self.check
                .counts
                .count("join requests of restarted brokers");
            let target = *self.rng.choose(&targets);
            self.send(id, target, request);
        }
        self.query_identities(id)
    }

    pub(in crate::cluster) fn on_identify(&mut self, id: MachineId, from: ProcessId) {
        let broker = self.metadata(id).map(|it| it.own_id);
        let response = Message::Identity(broker, self.machine(id).address.clone());
        self.send_response(id, from, response);
    }

    pub(in crate::cluster) fn on_identity(
        &mut self,
        id: MachineId,
        broker: Option<BrokerId>,
        address: &str,
    ) {
        if let Some(member) = Discovery::member(self.cluster, (self.cluster, broker)) {
            self.record_address(id, member, address);
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_core::ids::IncarnationId;
    use uuid::Uuid;

    use super::*;
    use crate::cluster::Profile;
    use crate::cluster::scenario::MessageFaults;

    #[test]
    fn a_join_request_during_the_confirmation_of_an_incarnation_keeps_the_registration() {
        let mut simulation = Simulation::new(Profile::Replication, 1, false);
        simulation.scenario.faults.clear();
        simulation.scenario.messages = MessageFaults::default();
        simulation.add_machine();
        simulation.add_machine();
        simulation.run_until(5_000);
        let id = MachineId(1);
        let registered = simulation.serving(id).unwrap().registration;

        // Make the broker forget the quorum's leader, as if its peer discovery had never found one.
        simulation.metadata(id).unwrap().status.leader = None;
        simulation.start_discovery(id);
        let identity = &mut simulation.process(id).unwrap().identity;
        identity
            .begin_incarnation(IncarnationId(Uuid::from_u128(7)), 0)
            .unwrap();
        simulation.continue_discovery(id);
        simulation.run_until(8_000);
        let broker = simulation.check.image.broker(registered.broker).unwrap();
        assert_eq!(broker.peer(), registered);
    }
}
