//! The state that groups must reach by themselves once faults have stopped.

use headwater_core::group::GroupState;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::Group;
use super::member::partitions_of;
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Returns the first thing that is still missing.
    pub(in crate::cluster) fn check_groups_recovered(&self) -> Result<(), String> {
        let mut groups = self.groups.groups.iter();
        groups.try_for_each(|group| self.check_group_recovered(group))
    }

    /// Returns the index and the acknowledged offset of each group that has committed in partition
    /// `key`.
    pub(in crate::cluster) fn group_offsets(
        &self,
        key: PartitionKey,
    ) -> impl Iterator<Item = (usize, Offset)> {
        let groups = self.groups.groups.iter().enumerate();
        groups.filter_map(move |(index, group)| Some((index, group.check.acknowledged(key)?)))
    }

    /// Each partition must have one reader, which has read and committed all records.
    fn check_group_recovered(&self, group: &Group) -> Result<(), String> {
        if group.consumers.is_empty() {
            return Ok(());
        }
        let key = &group.key;
        let summary = group.last_description.as_ref().map(|it| &it.summary);
        let members = || {
            group
                .consumers
                .iter()
                .filter_map(|it| it.process.as_deref())
        };
        let running = members().count();
        let state = summary.map(|it| (it.state, it.member_count));
        if state != Some((GroupState::Stable, running)) {
            return Err(format!(
                "{key} has {running} running members, but is {summary:?}"
            ));
        }
        for partition in partitions_of(&self.groups.topology, &group.topics) {
            let end = self.check.committed_end(partition);
            let committed = group.check.acknowledged(partition);
            let readers =
                members().filter_map(|it| Some((it.id(), *it.positions().get(&partition)?)));
            let readers: Vec<_> = readers.collect();
            // A position is above the end if the partition has lost records.
            if !matches!(readers[..], [(_, next)] if next >= end && committed == Some(next)) {
                return Err(format!(
                    "{partition:?} ends at {end}, but {key} has committed {committed:?} and reads at {readers:?}"
                ));
            }
        }
        self.check_group_reconfigured(group)
    }
}
