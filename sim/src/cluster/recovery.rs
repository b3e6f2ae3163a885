//! The state that a cluster must recover by itself once faults have ended.

use headwater_core::ids::BrokerId;
use headwater_core::metadata::ReplicaHealth;
use headwater_log::PartitionKey;

use super::check::partitions;
use super::simulation::Simulation;

impl Simulation {
    /// Checks that brokers are live, partitions have leaders, full ISRs and equal replicas, and no
    /// client is waiting. The error describes what is missing.
    pub(super) fn has_recovered(&mut self) -> Result<(), String> {
        let image = self.check.image.clone();
        for id in self.brokers.keys() {
            let known = image.broker(*id);
            if known.is_none_or(|broker| broker.fenced) {
                return Err(format!("{id} is fenced"));
            }
        }
        if let Some((topic, gone)) = image.deleted_topics().next() {
            return Err(format!("{topic} is not gone: {gone:?}"));
        }
        for (key, partition) in partitions(&image) {
            if partition.leader.is_none() || partition.isr.len() < partition.replicas.len() {
                return Err(format!("{key:?} is {partition:?}"));
            }
            for replica in &partition.replicas {
                self.has_all(*replica, key)?;
            }
            for id in image.brokers().map(|broker| broker.id) {
                let is_stored = self
                    .storage(id)
                    .is_some_and(|it| it.slots.contains_key(&key));
                if is_stored && !partition.replicas.contains(&id) {
                    return Err(format!("{id} keeps the removed replica of {key:?}"));
                }
            }
        }
        if !self.all_produced() {
            return Err("a producer waits".to_owned());
        }
        for reader in &self.consumers {
            let end = self.check.committed(reader.key).end;
            if reader.next < end && image.partition(reader.key).is_some() {
                return Err(format!("a consumer is at {}, not {end}", reader.next));
            }
        }
        Ok(())
    }

    /// Checks that a replica holds exactly the committed records.
    fn has_all(&mut self, id: BrokerId, key: PartitionKey) -> Result<(), String> {
        let end = self.check.committed(key).end;
        let storage = self.storage(id).ok_or("a broker is not there")?;
        let slot = storage.slots.get(&key).ok_or("a replica is not open")?;
        let has_others = storage
            .image
            .partition(key)
            .is_some_and(|it| it.replicas.len() > 1);
        if slot.condition != ReplicaHealth::Healthy && has_others {
            return Err(format!("{key:?} of {id} is not repaired"));
        }
        let replica = &slot.replica;
        let ends = [replica.high_watermark(), replica.log().end(), slot.compared];
        if ends == [end; 3] {
            Ok(())
        } else {
            Err(format!("{key:?} of {id} is at {ends:?}, not {end}"))
        }
    }
}
