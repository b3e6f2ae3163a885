//! A mirror of a simulated Kafka cluster. Each broker runs the production tasks of `headwater_mirror`.
//!
//! The mirror's topics get the same clients, commands and checks as all others. [`check`] also
//! compares their histories with the records that the source has committed.

mod check;
mod divergence;
mod drill;
mod faults;
mod host;
mod inventory;
mod offsets;
mod operator;
mod process;
mod readers;
mod recovery;
mod reversal;
mod source;

use std::collections::BTreeMap;

use headwater_core::ids::TopicId;
use headwater_core::metadata::MirrorLink;

use self::check::TopicFacts;
use self::divergence::CopyingTimes;
use self::drill::Drill;
use self::faults::Faults;
pub(super) use self::faults::MirrorFault;
use self::offsets::OffsetFacts;
use self::operator::Operator;
pub(super) use self::process::MirroredAppend;
use self::process::{MirrorProcess, MirrorTask};
use self::source::SourceCluster;
use super::process::ProcessId;
use super::runtime;
use super::scenario::Scenario;
use super::simulation::Simulation;
use crate::rng::Rng;

const MIRROR: &str = "old";
const NAMESPACE: &str = "default";
/// The monotonic clocks of the mirror's tasks run this many times faster than all other clocks.
const SPEEDUP: u64 = 5;
/// Seeds that are multiples of this number run the [`drill`], unless they have disasters.
const DRILL_SEED_INTERVAL: u64 = 3;

type Runtime = runtime::Runtime<Faults>;

pub(super) struct MirrorWorld {
    runtime: Runtime,
    source: SourceCluster,
    operator: Operator,
    processes: BTreeMap<ProcessId, MirrorProcess>,
    tasks: BTreeMap<u64, MirrorTask>,
    /// Every topic that was ever linked to a source topic by the mirror.
    topics: BTreeMap<TopicId, TopicFacts>,
    /// The link to the source that each topic's creation command contained. The checks may never
    /// see the link in the metadata, because one step can both create the topic and remove its
    /// link.
    proposed_links: BTreeMap<TopicId, MirrorLink>,
    offsets: OffsetFacts,
    copying_times: CopyingTimes,
    drill: Drill,
}

impl MirrorWorld {
    pub(super) fn for_seed(seed: u64, scenario: &Scenario) -> MirrorWorld {
        let mut rng = Rng::new(!seed.reverse_bits());
        let source = SourceCluster::new(scenario, Rng::new(rng.bits()));
        let has_drill = seed.is_multiple_of(DRILL_SEED_INTERVAL) && !scenario.has_disasters;
        let operator = Operator::new(scenario, has_drill, &mut rng);
        let faults = Faults::random(has_drill, &mut rng);
        let runtime = Runtime::new(rng, faults);
        runtime.after(0, Simulation::step_source);
        runtime.after(1_000, Simulation::inject_source_faults);
        runtime.after(4_000, Simulation::operate_mirror);
        runtime.after(4_000, Simulation::use_mirrored_groups);
        runtime.after(4_000, Simulation::inspect_mirrored_readers);
        if has_drill {
            runtime.after(4_000, Simulation::step_drill);
        }
        MirrorWorld {
            runtime,
            source,
            operator,
            processes: BTreeMap::new(),
            tasks: BTreeMap::new(),
            topics: BTreeMap::new(),
            proposed_links: BTreeMap::new(),
            offsets: OffsetFacts::default(),
            copying_times: CopyingTimes::default(),
            drill: Drill::default(),
        }
    }

    pub(super) fn advance_to(&self, now_ms: u64) {
        self.runtime.advance_to(now_ms);
    }

    pub(super) fn next_call_ms(&self) -> Option<u64> {
        self.runtime.next_call_ms()
    }
}

impl Drop for MirrorWorld {
    /// The runtime holds the pending calls, and each call holds the runtime. Drops the calls to
    /// break this reference cycle.
    fn drop(&mut self) {
        self.tasks.clear();
        while self.runtime.pop(u64::MAX).is_some() {}
    }
}

impl Simulation {
    fn mirror_world(&mut self) -> &mut MirrorWorld {
        self.mirrors.as_mut().expect("the run has a mirror")
    }

    /// Runs the mirror's next call if it is due by `end_ms`. Returns whether a call ran.
    pub(super) fn step_mirrors(&mut self, end_ms: u64) -> bool {
        let due = self.mirrors.as_ref().and_then(|it| it.runtime.pop(end_ms));
        let Some((time_ms, call)) = due else {
            return false;
        };
        self.set_time(time_ms);
        call(self);
        true
    }
}
