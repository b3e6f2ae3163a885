//! Broker registration, racks and incarnations.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_record::LeaderEpoch;

use super::Image;
use crate::ids::{BrokerEpoch, BrokerId, PartitionIdx};
use crate::limits::{
    ADDRESS_BYTES_MAX, BROKER_PARTITIONS_MAX, BROKERS_MAX, INCARNATIONS_MAX, LISTENERS_MAX,
    NODE_NAME_BYTES_MAX, VERSION_BYTES_MAX,
};
use crate::metadata::applied::{Applied, BrokerRegistration};
use crate::metadata::command::{ConfirmIncarnation, LostWrites, RegisterBroker};
use crate::metadata::entities::Broker;
use crate::metadata::feature_level::{GAPS_LEVEL, OPERATOR_LEVEL, OUTCOMES_LEVEL, REPLICAS_LEVEL};
use crate::metadata::rejected::Rejected;
use crate::names::is_namespace;

impl Image {
    pub(super) fn register_broker(
        &mut self,
        register: &RegisterBroker,
    ) -> Result<BrokerRegistration, Rejected> {
        let Some(&incarnation) = register.incarnations.last() else {
            return Err(invalid(
                "incarnations",
                "",
                "include the incarnation of this start",
            ));
        };
        if let Some(broker) = self.retired_broker_id(register.storage) {
            return Err(Rejected::BrokerRetired { broker });
        }
        self.check_registration(register)?;
        let keeps_rack = register.rack.is_empty() && self.feature_level >= OPERATOR_LEVEL;
        let known = self.brokers().find(|it| it.storage == register.storage);
        let known = known.map(|broker| broker.id);
        let id = match known.and_then(|id| self.brokers.get_mut(&id)) {
            Some(broker) if broker.incarnation == incarnation => {
                broker.addresses = register.addresses.clone();
                if !keeps_rack {
                    broker.rack.clone_from(&register.rack);
                }
                return Ok(BrokerRegistration {
                    broker: broker.id,
                    epoch: broker.epoch,
                    rolled_back: false,
                    led_partitions: Vec::new(),
                });
            }
            Some(broker) => broker.id,
            None => self.check_new_broker(register)?,
        };
        let existing = self.brokers.get(&id);
        let rolled_back =
            existing.is_some_and(|broker| !register.incarnations.contains(&broker.incarnation));
        // A delayed registration of a process that has since exited looks the same, and would
        // displace its successor. Only a process that is still running can claim its registration.
        let must_claim = self.feature_level >= OUTCOMES_LEVEL && self.brokers.len() > 1;
        if rolled_back && planted::substitute(Bug::LateRegistrationAccepted, must_claim, false) {
            let allowed = "the broker has registered a later one; the request is outdated, or the \
                           data directory is an old copy";
            return Err(invalid("incarnations", &incarnation.to_string(), allowed));
        }
        let epoch = BrokerEpoch(self.next_revision().0);
        let broker = Broker {
            id,
            storage: register.storage,
            node_name: register.node_name.clone(),
            version: register.version.clone(),
            epoch,
            incarnation,
            feature_level_max: register.feature_level_max,
            addresses: register.addresses.clone(),
            rack: match existing {
                Some(existing) if keeps_rack => existing.rack.clone(),
                _ => register.rack.clone(),
            },
            fenced: false,
            admin_state: existing
                .map(|broker| broker.admin_state)
                .unwrap_or_default(),
            impairment: existing.and_then(|broker| broker.impairment),
            confirmed_revision: existing.map(|it| it.confirmed_revision).unwrap_or_default(),
            synced_revision: existing.map(|it| it.synced_revision).unwrap_or_default(),
            replica_count: existing.map_or(0, |broker| broker.replica_count),
        };
        let is_first = self.brokers.is_empty();
        let was_fenced = existing.is_some_and(|broker| broker.fenced);
        self.brokers.insert(id, broker);
        if is_first {
            self.assign_restored_partitions(id);
        }
        self.next_broker_id = self.next_broker_id.max(BrokerId(id.0 + 1));
        let lost_writes = if rolled_back {
            LostWrites::Any
        } else {
            register.lost_writes
        };
        let led_partitions = if self.feature_level >= REPLICAS_LEVEL && self.brokers.len() > 1 {
            self.record_lost_writes(id, lost_writes);
            self.set_fenced(id, true);
            self.grow_groups_topic();
            Vec::new()
        } else {
            if self.feature_level >= GAPS_LEVEL && !is_first {
                self.record_lost_writes(id, lost_writes);
            }
            // The last other broker was retired while this one was fenced.
            if was_fenced && self.feature_level >= OUTCOMES_LEVEL {
                self.set_fenced(id, false);
            }
            self.raise_leader_epochs(id)
        };
        Ok(BrokerRegistration {
            broker: id,
            epoch,
            rolled_back,
            led_partitions,
        })
    }

    pub(super) fn set_rack(&mut self, broker: BrokerId, rack: &str) -> Result<Applied, Rejected> {
        check_rack(rack)?;
        let existing = self
            .brokers
            .get_mut(&broker)
            .ok_or(Rejected::BrokerNotFound { broker })?;
        if existing.rack == rack {
            return Ok(Applied::NoChange);
        }
        rack.clone_into(&mut existing.rack);
        Ok(Applied::RackSet)
    }

    fn check_registration(&self, register: &RegisterBroker) -> Result<(), Rejected> {
        let RegisterBroker {
            storage,
            incarnations,
            node_name,
            version,
            feature_level_max,
            addresses,
            rack,
            lost_writes: _,
        } = register;
        if incarnations.len() > INCARNATIONS_MAX {
            let given = incarnations.len().to_string();
            return Err(invalid(
                "incarnations",
                &given,
                &format!("give at most {INCARNATIONS_MAX}"),
            ));
        }
        if node_name.is_empty() || node_name.len() > NODE_NAME_BYTES_MAX {
            let allowed = format!("give 1 to {NODE_NAME_BYTES_MAX} bytes");
            return Err(invalid("node_name", node_name, &allowed));
        }
        if version.len() > VERSION_BYTES_MAX {
            let allowed = format!("give at most {VERSION_BYTES_MAX} bytes");
            return Err(invalid("version", version, &allowed));
        }
        check_rack(rack)?;
        check_addresses(addresses)?;
        let needed = self.required_feature_level();
        let level = *feature_level_max;
        if level < needed {
            return Err(Rejected::BrokerTooOld { needed, level });
        }
        let same_name = self.brokers.values().find(|broker| {
            broker.node_name == *node_name
                && broker.storage != *storage
                && !broker.is_being_replaced()
        });
        match same_name {
            Some(broker) => Err(Rejected::NodeNameTaken {
                node_name: node_name.clone(),
                broker: broker.id,
            }),
            None => Ok(()),
        }
    }

    /// Validates a broker with an unknown data directory and returns the id it gets.
    fn check_new_broker(&self, register: &RegisterBroker) -> Result<BrokerId, Rejected> {
        if self.brokers.len() + self.retired_brokers.len() >= BROKERS_MAX {
            return Err(Rejected::LimitExceeded {
                what: "brokers".into(),
                limit: BROKERS_MAX as u64,
                remedy: "use another cluster; ids of brokers are never reused".into(),
            });
        }
        match self.cluster {
            Some(cluster)
                if self.brokers.is_empty() && cluster.first_storage != register.storage =>
            {
                let (storage, first) = (register.storage, cluster.first_storage);
                Err(Rejected::BootstrapStorageMismatch { storage, first })
            }
            _ => {
                self.check_unassigned_partitions_fit()?;
                Ok(self.next_broker_id)
            }
        }
    }

    /// Checks that the first broker to register can hold all partitions that have no replicas yet.
    /// Only an image restored from a tier has such partitions, see [`Image::restored`].
    fn check_unassigned_partitions_fit(&self) -> Result<(), Rejected> {
        let partitions = self.all_topics().map(|topic| topic.partitions.len());
        if self.brokers.is_empty() && partitions.sum::<usize>() > BROKER_PARTITIONS_MAX {
            return Err(Rejected::LimitExceeded {
                what: "partitions on one broker".into(),
                limit: BROKER_PARTITIONS_MAX as u64,
                remedy: "restore fewer topics".into(),
            });
        }
        Ok(())
    }

    /// Assigns the partitions without replicas, which only a restored image has, to the first
    /// broker.
    fn assign_restored_partitions(&mut self, broker: BrokerId) {
        let mut assigned_count = 0;
        for topic in self.all_topics_mut() {
            if topic
                .partitions
                .iter()
                .all(|partition| !partition.replicas.is_empty())
            {
                continue;
            }
            let partitions = &mut Arc::make_mut(topic).partitions;
            for partition in partitions.iter_mut().filter(|p| p.replicas.is_empty()) {
                partition.replicas = vec![broker];
                partition.leader = Some(broker);
                partition.isr = vec![broker];
                assigned_count += 1;
            }
        }
        if let Some(broker) = self.brokers.get_mut(&broker) {
            broker.replica_count += assigned_count;
        }
    }

    /// Bumps the leader epoch of the partitions that the broker leads, so that a restarted broker
    /// never writes under a leader epoch that its previous process used.
    fn raise_leader_epochs(
        &mut self,
        broker: BrokerId,
    ) -> Vec<(headwater_log::PartitionKey, LeaderEpoch)> {
        let mut raised = Vec::new();
        for topic in self.all_topics_mut() {
            if topic
                .partitions
                .iter()
                .all(|partition| partition.leader != Some(broker))
            {
                continue;
            }
            let topic = Arc::make_mut(topic);
            let led = (0..).zip(topic.partitions.iter_mut());
            for (index, partition) in led.filter(|(_, p)| p.leader == Some(broker)) {
                partition.leader_epoch = LeaderEpoch(partition.leader_epoch.0 + 1);
                partition.epoch += 1;
                raised.push((
                    topic.id.partition(PartitionIdx(index)),
                    partition.leader_epoch,
                ));
            }
        }
        raised
    }

    pub(super) fn confirm_incarnation(
        &mut self,
        confirm: &ConfirmIncarnation,
    ) -> Result<Applied, Rejected> {
        let revision = (self.feature_level >= OUTCOMES_LEVEL).then(|| self.next_revision());
        let Some(broker) = self.brokers.get_mut(&confirm.broker) else {
            return Err(Rejected::BrokerNotFound {
                broker: confirm.broker,
            });
        };
        if broker.epoch != confirm.epoch {
            let (current, given) = (broker.epoch, confirm.epoch);
            return Err(Rejected::BrokerEpochStale {
                broker: confirm.broker,
                current,
                given,
            });
        }
        broker.incarnation = confirm.incarnation;
        if let Some(revision) = revision {
            broker.synced_revision = std::mem::replace(&mut broker.confirmed_revision, revision);
        }
        self.clear_last_known(confirm.broker);
        if let Some(time_ms) = confirm.time_ms {
            self.report_time(confirm.broker, time_ms);
        }
        Ok(Applied::IncarnationConfirmed)
    }
}

fn check_rack(rack: &str) -> Result<(), Rejected> {
    if rack.len() > NODE_NAME_BYTES_MAX {
        let allowed = format!("give at most {NODE_NAME_BYTES_MAX} bytes");
        return Err(invalid("rack", rack, &allowed));
    }
    Ok(())
}

fn check_addresses(addresses: &BTreeMap<String, String>) -> Result<(), Rejected> {
    if addresses.len() > LISTENERS_MAX {
        let allowed = format!("give addresses for at most {LISTENERS_MAX} listeners");
        return Err(invalid("addresses", &addresses.len().to_string(), &allowed));
    }
    for (listener, address) in addresses {
        if !is_namespace(listener) {
            let allowed = "name each listener by a DNS label, such as client";
            return Err(invalid("addresses", listener, allowed));
        }
        if !is_host_and_port(address) || address.len() > ADDRESS_BYTES_MAX {
            let allowed = format!(
                "give host:port of at most {ADDRESS_BYTES_MAX} bytes, such as \
                 broker-0.example.com:7650"
            );
            return Err(invalid("addresses", address, &allowed));
        }
    }
    Ok(())
}

/// Whether `text` has the form `host:port`. An IPv6 address must be in brackets.
fn is_host_and_port(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else {
        return false;
    };
    let bracketed = host.starts_with('[') && host.ends_with(']');
    let is_plain = |c: char| !c.is_whitespace() && !c.is_control() && !matches!(c, ':' | '/' | '@');
    let plain = !host.is_empty() && host.chars().all(is_plain);
    (bracketed || plain) && port.parse().is_ok_and(|port: u16| port > 0)
}

pub(super) fn invalid(field: &'static str, given: &str, allowed: &str) -> Rejected {
    Rejected::Invalid {
        field: field.into(),
        given: given.to_owned(),
        allowed: allowed.to_owned(),
    }
}
