//! The operator changes the groups' settings, and commits offsets in topics that no member reads.

use headwater_core::metadata::{AlterGroupSettings, Command, GROUP_KEYS, RECOVERY_LEVEL};
use headwater_log::PartitionKey;

use super::member::{Protocol, partitions_of};
use super::{Group, GroupEvent, Groups, RequestKind};
use crate::cluster::faults::Fault;
use crate::cluster::simulation::Simulation;
use crate::rng::Rng;

const RECONFIGURED_SEEDS_PER_MILLE: u64 = 250;

impl Groups {
    pub(in crate::cluster) fn for_seed(seed: u64) -> Groups {
        Groups {
            is_reconfigured: Rng::new(seed.rotate_left(32)).per_mille(RECONFIGURED_SEEDS_PER_MILLE),
            ..Groups::default()
        }
    }

    /// Returns the partitions in which only the operator commits offsets for the group.
    pub(super) fn unsubscribed_partitions(&self, group: &Group) -> Vec<PartitionKey> {
        let names = self.topology.topics().map(|(name, _)| name);
        let names = names.filter(|name| self.is_reconfigured && !group.topics.contains(name));
        partitions_of(&self.topology, &names.cloned().collect::<Vec<_>>())
    }
}

impl Simulation {
    pub(super) fn alter_group_settings(&mut self) {
        if self.groups.is_calm {
            return;
        }
        let delay_ms = self.rng.within(500, 8_000);
        self.after_group_event(delay_ms, GroupEvent::AlterSettings);
        for index in 0..self.groups.groups.len() {
            self.generate_group_request(index, RequestKind::ResetOffsets);
        }
        let groups = &self.groups.groups;
        let group = groups.iter().find(|it| it.is_shared()).or(groups.first());
        let (Some(group), Some(id)) = (
            group.map(|it| it.key.clone()),
            self.random_accepting_machine(),
        ) else {
            return;
        };
        let values = [
            (
                "consumer.heartbeat.interval.ms",
                self.rng.within(400, 1_000),
            ),
            (
                "consumer.session.timeout.ms",
                self.rng.within(3_000, 10_000),
            ),
        ];
        let values = values.into_iter().filter(|_| self.rng.per_mille(700));
        let alter = AlterGroupSettings {
            group,
            default_namespace: "default".to_owned(),
            values: values
                .map(|(key, value)| (key.to_owned(), value.to_string()))
                .collect(),
            deleted_keys: GROUP_KEYS.iter().map(|key| key.name.to_owned()).collect(),
        };
        self.submit_command(id, Command::AlterGroupSettings(alter));
    }

    pub(super) fn check_group_reconfigured(&self, group: &Group) -> Result<(), String> {
        let key = &group.key;
        let image = &self.check.image;
        let described = group
            .last_description
            .as_ref()
            .ok_or("a group has no description")?;
        let overridden_ms = image.group_settings(key).session_timeout_ms();
        for consumer in &group.consumers {
            let own_ms = consumer.config.session_timeout_ms;
            let expected_ms = overridden_ms
                .filter(|_| consumer.config.protocol == Protocol::Consumer)
                .unwrap_or(own_ms);
            let id = consumer.process.as_ref().and_then(|it| it.id());
            let member = described.members.iter().find(|it| Some(&it.id) == id);
            if member.is_some_and(|it| it.session_timeout_ms != expected_ms) {
                return Err(format!(
                    "{member:?} of {key} lacks the session timeout {expected_ms}"
                ));
            }
        }
        let must_expire = image.feature_level() >= RECOVERY_LEVEL
            && !image.is_cleanup_paused()
            && !self.scenario.faults.contains(&Fault::ClockJump);
        let abandoned = self.groups.unsubscribed_partitions(group);
        match described
            .offsets
            .iter()
            .find(|it| abandoned.contains(&it.0))
        {
            Some(offset) if must_expire => Err(format!("{key} keeps the abandoned {offset:?}")),
            _ => Ok(()),
        }
    }
}
