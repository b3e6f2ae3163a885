//! Replicas without logs.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, LogEnd};
use headwater_core::node::{
    LeaderProposal, LeaderProposals, OpenReplica, PublishedState, ReconcileEvent, ReplicaHost,
};
use headwater_core::replica::{Input, IsrProposal};
use headwater_core::role::Role;
use headwater_log::{LogError, PartitionKey, RecoveryReport};

/// The roles of one broker's replicas. A leader proposes every live follower for the ISR at once.
#[derive(Default)]
pub(super) struct Replicas {
    roles: BTreeMap<PartitionKey, Role>,
    pub(super) leader_proposals: LeaderProposals,
}

impl Replicas {
    pub(super) fn assert_match(&self, image: &Image, own_id: BrokerId) {
        let mut assigned_count = 0;
        for (key, role) in &self.roles {
            let partition = image.partition(*key).expect("no topic is deleted");
            let expected = Role::from_metadata(image, partition, own_id);
            assert!(
                role.is_equivalent(&expected),
                "{key:?} on {own_id}: {role:?}"
            );
            assigned_count += usize::from(partition.replicas.contains(&own_id));
        }
        let expected = image.broker(own_id).map(|it| it.replica_count);
        assert_eq!(Some(assigned_count), expected, "replicas on {own_id}");
    }
}

impl ReplicaHost for Replicas {
    fn open(
        &mut self,
        requests: Vec<OpenReplica>,
    ) -> Vec<(PartitionKey, Result<RecoveryReport, LogError>)> {
        for request in requests {
            self.set_role(request.key, request.role);
        }
        Vec::new()
    }

    fn close(&mut self, keys: &[PartitionKey]) {
        for key in keys {
            self.roles.remove(key);
        }
    }

    fn contains(&self, key: PartitionKey) -> bool {
        self.roles.contains_key(&key)
    }

    fn set_role(&mut self, key: PartitionKey, role: Role) {
        if let Role::Lead {
            epoch,
            partition_epoch,
            in_sync,
            followers,
            ..
        } = &role
            && !followers.is_empty()
        {
            let proposal = IsrProposal {
                leader_epoch: *epoch,
                partition_epoch: *partition_epoch,
                in_sync: in_sync.iter().chain(followers).copied().collect(),
                resign_in_favor_of: None,
            };
            self.leader_proposals
                .push(key, LeaderProposal::Isr(proposal));
        }
        self.roles.insert(key, role);
    }

    fn send(&mut self, _: PartitionKey, _: Input) {}

    fn published(&self) -> Vec<(PartitionKey, Arc<PublishedState>)> {
        Vec::new()
    }

    fn log_ends(&mut self, _: &[PartitionKey]) -> Vec<(PartitionKey, LogEnd)> {
        Vec::new()
    }

    fn report(&mut self, _: &Image, _: ReconcileEvent) {}
}
