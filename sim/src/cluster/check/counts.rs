//! Coverage counters. A run in which nothing happened proves nothing.

use std::collections::BTreeMap;
use std::fmt;

use clap::ValueEnum as _;

use super::Exemption;
use crate::cluster::admin::CommandKind;
use crate::cluster::faults::Fault;
use crate::cluster::groups::{GroupFault, RequestKind};
use crate::cluster::mirrors::MirrorFault;
use crate::cluster::queues::{QueueCase, QueueFault};
use crate::cluster::tier::TierFault;
use crate::cluster::transfers::TransferFault;

/// Event counts of one or more runs.
#[derive(Clone, Default, Debug)]
pub struct Counts {
    pub simulated_ms: u64,
    faults: BTreeMap<Fault, u64>,
    tier_faults: BTreeMap<TierFault, u64>,
    transfer_faults: BTreeMap<TransferFault, u64>,
    mirror_faults: BTreeMap<MirrorFault, u64>,
    /// The numbers of proposed and of accepted commands.
    commands: BTreeMap<CommandKind, [u64; 2]>,
    group_faults: BTreeMap<GroupFault, u64>,
    /// Only the accepted requests.
    group_requests: BTreeMap<RequestKind, u64>,
    queue_faults: BTreeMap<QueueFault, u64>,
    queue_cases: BTreeMap<QueueCase, u64>,
    pub(in crate::cluster) exemptions: BTreeMap<Exemption, u64>,
    events: BTreeMap<&'static str, u64>,
}

impl Counts {
    pub(in crate::cluster) fn count_fault(&mut self, fault: Fault) {
        *self.faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_tier_fault(&mut self, fault: TierFault) {
        *self.tier_faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_transfer_fault(&mut self, fault: TransferFault) {
        *self.transfer_faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_mirror_fault(&mut self, fault: MirrorFault) {
        *self.mirror_faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_command(&mut self, kind: CommandKind, is_accepted: bool) {
        self.commands.entry(kind).or_default()[usize::from(is_accepted)] += 1;
    }

    pub(in crate::cluster) fn count_group_fault(&mut self, fault: GroupFault) {
        *self.group_faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_group_request(&mut self, kind: RequestKind) {
        *self.group_requests.entry(kind).or_default() += 1;
    }

    pub(in crate::cluster) fn count_queue_fault(&mut self, fault: QueueFault) {
        *self.queue_faults.entry(fault).or_default() += 1;
    }

    pub(in crate::cluster) fn count_queue_case(&mut self, case: QueueCase) {
        *self.queue_cases.entry(case).or_default() += 1;
    }

    pub(in crate::cluster) fn count(&mut self, event: &'static str) {
        self.count_many(event, 1);
    }

    pub(in crate::cluster) fn count_many(&mut self, event: &'static str, count: u64) {
        *self.events.entry(event).or_default() += count;
    }

    /// Returns the coverage gaps: the faults, commands and queue cases that never occurred.
    pub fn missing(&self) -> Vec<String> {
        let faults = Fault::value_variants().iter();
        let faults = faults.filter(|fault| !self.faults.contains_key(fault));
        let commands = CommandKind::value_variants().iter();
        let commands = commands.filter(|kind| !self.commands.contains_key(kind));
        let faults = faults.map(|fault| format!("{fault:?}"));
        faults
            .chain(absent(&self.tier_faults))
            .chain(absent(&self.transfer_faults))
            .chain(absent(&self.mirror_faults))
            .chain(commands.map(|kind| format!("{kind:?}")))
            .chain(absent(&self.group_faults))
            .chain(absent(&self.group_requests))
            .chain(absent(&self.queue_faults))
            .chain(absent(&self.queue_cases))
            .collect()
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Counts) {
        self.simulated_ms += other.simulated_ms;
        for (fault, count) in &other.faults {
            *self.faults.entry(*fault).or_default() += count;
        }
        for (fault, count) in &other.tier_faults {
            *self.tier_faults.entry(*fault).or_default() += count;
        }
        for (kind, [proposed, accepted]) in &other.commands {
            let counts = self.commands.entry(*kind).or_default();
            *counts = [counts[0] + proposed, counts[1] + accepted];
        }
        for (fault, count) in &other.transfer_faults {
            *self.transfer_faults.entry(*fault).or_default() += count;
        }
        for (fault, count) in &other.mirror_faults {
            *self.mirror_faults.entry(*fault).or_default() += count;
        }
        for (fault, count) in &other.group_faults {
            *self.group_faults.entry(*fault).or_default() += count;
        }
        for (kind, count) in &other.group_requests {
            *self.group_requests.entry(*kind).or_default() += count;
        }
        for (fault, count) in &other.queue_faults {
            *self.queue_faults.entry(*fault).or_default() += count;
        }
        for (case, count) in &other.queue_cases {
            *self.queue_cases.entry(*case).or_default() += count;
        }
        for (exemption, count) in &other.exemptions {
            *self.exemptions.entry(*exemption).or_default() += count;
        }
        for (event, count) in &other.events {
            self.count_many(event, *count);
        }
    }
}

/// Returns the names of the variants that were never counted.
fn absent<T: clap::ValueEnum + Ord + fmt::Debug>(counts: &BTreeMap<T, u64>) -> Vec<String> {
    let variants = T::value_variants().iter();
    let absent = variants.filter(|variant| !counts.contains_key(variant));
    absent.map(|variant| format!("{variant:?}")).collect()
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:>12}  faults", self.faults.values().sum::<u64>())?;
        for (fault, count) in &self.faults {
            writeln!(f, "{count:>12}    {fault:?}")?;
        }
        let tier_faults: u64 = self.tier_faults.values().sum();
        writeln!(f, "{tier_faults:>12}  faults of the tier")?;
        for (fault, count) in &self.tier_faults {
            writeln!(f, "{count:>12}    {fault:?}")?;
        }
        let proposed: u64 = self.commands.values().map(|it| it[0]).sum();
        writeln!(f, "{proposed:>12}  commands")?;
        for (kind, [proposed, accepted]) in &self.commands {
            writeln!(f, "{proposed:>12}    {kind:?} ({accepted} accepted)")?;
        }
        for (fault, count) in &self.transfer_faults {
            writeln!(f, "{count:>12}  transfer faults: {fault:?}")?;
        }
        for (fault, count) in &self.mirror_faults {
            writeln!(f, "{count:>12}  mirror faults: {fault:?}")?;
        }
        for (fault, count) in &self.group_faults {
            writeln!(f, "{count:>12}  group faults: {fault:?}")?;
        }
        for (kind, count) in &self.group_requests {
            writeln!(f, "{count:>12}  accepted group requests: {kind:?}")?;
        }
        for (fault, count) in &self.queue_faults {
            writeln!(f, "{count:>12}  queue faults: {fault:?}")?;
        }
        for (case, count) in &self.queue_cases {
            writeln!(f, "{count:>12}  queue checks: {case:?}")?;
        }
        for (event, count) in &self.events {
            writeln!(f, "{count:>12}  {event}")?;
        }
        for (exemption, count) in &self.exemptions {
            writeln!(f, "{count:>12}  exemptions: {exemption:?}")?;
        }
        let hours = self.simulated_ms as f64 / 3_600_000.0;
        writeln!(f, "{hours:>12.1}  simulated hours")
    }
}
