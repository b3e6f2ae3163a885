//! Derives a broker's role for a partition from the metadata.

use headwater_record::LeaderEpoch;

use crate::ids::{BrokerId, Peer};
use crate::metadata::{AdminState, Broker, GAPS_LEVEL, Image, Partition, SAFETY_LEVEL};
use crate::replica::{Input, OffsetRules, UncleanElection};

/// The role that the metadata assigns to a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// Accept records from clients.
    Lead {
        epoch: LeaderEpoch,
        /// The partition epoch in the metadata.
        partition_epoch: u32,
        /// The other in-sync replicas.
        in_sync: Vec<Peer>,
        /// The live replicas that are not in sync.
        followers: Vec<Peer>,
        /// See [`Input::Lead`].
        absent: Vec<BrokerId>,
        /// See [`Input::Lead`].
        successors: Option<Vec<BrokerId>>,
        /// See [`Input::Lead`].
        unclean: Option<UncleanElection>,
        /// See [`Input::Lead`].
        has_intact_peer: bool,
        /// See [`Input::Lead`].
        offsets: OffsetRules,
    },
    /// Replicate from the leader.
    Follow {
        epoch: LeaderEpoch,
        /// The last leader epoch that started with a loss of committed records, as after an unclean
        /// election.
        loss_epoch: LeaderEpoch,
        /// `None` while the partition has no leader.
        leader: Option<BrokerId>,
        /// See [`Input::Follow`].
        is_leaving: bool,
        /// See [`Input::Follow`].
        is_electable: bool,
    },
}

impl Role {
    /// Returns the role of `broker_id` for a partition.
    pub fn from_metadata(image: &Image, partition: &Partition, broker_id: BrokerId) -> Role {
        let epoch = partition.leader_epoch;
        if partition.leader != Some(broker_id) {
            let leader = partition.leader;
            return Role::Follow {
                epoch,
                loss_epoch: partition.loss_epoch,
                leader,
                is_leaving: !partition.replicas.contains(&broker_id),
                is_electable: partition.isr.contains(&broker_id)
                    || partition.eligible.contains(&broker_id),
            };
        }
        let peer = |broker| Peer {
            broker,
            // An ISR member whose broker is not registered gets the default epoch. It still counts
            // as a member, one that has stored nothing.
            epoch: image
                .broker(broker)
                .map(|registered| registered.epoch)
                .unwrap_or_default(),
        };
        let is_live = |broker| {
            // An impaired broker may join the ISR only while the ISR is below its minimum size. The
            // eligible set is non-empty only in that state, so it serves as the test.
            let may_join =
                |registered: &Broker| !registered.is_impaired() || !partition.eligible.is_empty();
            let registered = image.broker(broker);
            registered.is_some_and(|registered| !registered.fenced && may_join(registered))
                && !partition.offline.contains(&broker)
        };
        let others = partition
            .replicas
            .iter()
            .copied()
            .filter(|broker| *broker != broker_id && !partition.isr.contains(broker));
        let in_sync = partition.isr.iter().copied();
        let complete_replicas = partition.isr.iter().chain(&partition.eligible).copied();
        // After a restart, a leader makes followers with longer logs wait until a successor has confirmed
        // its log. A broker that is down and being removed never confirms it. Its removal needs those
        // followers in the ISR, so it must not count as a successor.
        let is_given_up = |id: BrokerId| {
            let broker = image.broker(id);
            broker.is_some_and(|it| it.fenced && it.admin_state == AdminState::Leaving)
        };
        let successors: Vec<BrokerId> = complete_replicas
            .filter(|broker| *broker != broker_id && !is_given_up(*broker))
            .collect();
        let successors = (image.feature_level() >= SAFETY_LEVEL).then_some(successors);
        let is_only_complete = successors.as_ref().is_some_and(Vec::is_empty);
        let unclean = partition.tier.map(|head| UncleanElection {
            loss_epoch: partition.loss_epoch,
            tier_epoch: head.leader_epoch,
            record_epoch: head.record_epoch,
        });
        Role::Lead {
            epoch,
            offsets: OffsetRules {
                loss_epoch: partition.loss_epoch,
                must_reserve: image.feature_level() >= GAPS_LEVEL,
                bounds: partition.bounds.clone(),
            },
            successors,
            unclean: unclean.filter(|it| is_only_complete && it.tier_epoch < it.loss_epoch),
            has_intact_peer: image.intact_peers(partition, broker_id).next().is_some(),
            partition_epoch: partition.epoch,
            in_sync: in_sync
                .filter(|broker| *broker != broker_id)
                .map(peer)
                .collect(),
            absent: others.clone().filter(|broker| !is_live(*broker)).collect(),
            followers: others.filter(|broker| is_live(*broker)).map(peer).collect(),
        }
    }

    /// Whether a replica with this role need not learn of `next`. Being electable matters only
    /// when a leader becomes a follower.
    pub fn is_equivalent(&self, next: &Role) -> bool {
        let mut next = next.clone();
        if let (
            Role::Follow { is_electable, .. },
            Role::Follow {
                is_electable: next, ..
            },
        ) = (self, &mut next)
        {
            *next = *is_electable;
        }
        *self == next
    }

    /// Returns the leader epoch.
    pub fn epoch(&self) -> LeaderEpoch {
        match self {
            Role::Lead { epoch, .. } | Role::Follow { epoch, .. } => *epoch,
        }
    }

    /// Returns the leader epoch if this broker is the leader.
    pub fn leading_epoch(&self) -> Option<LeaderEpoch> {
        match self {
            Role::Lead { epoch, .. } => Some(*epoch),
            Role::Follow { .. } => None,
        }
    }

    /// Returns the leader that this broker follows, if any.
    pub fn leader(&self) -> Option<BrokerId> {
        match self {
            Role::Lead { .. } => None,
            Role::Follow { leader, .. } => *leader,
        }
    }
}

impl From<Role> for Input {
    fn from(role: Role) -> Input {
        match role {
            Role::Lead {
                epoch,
                partition_epoch,
                in_sync,
                followers,
                absent,
                successors,
                unclean,
                has_intact_peer,
                offsets,
            } => Input::Lead {
                offsets,
                has_intact_peer,
                unclean,
                successors,
                epoch,
                partition_epoch,
                in_sync,
                followers,
                absent,
            },
            Role::Follow {
                epoch,
                loss_epoch,
                is_leaving,
                is_electable,
                ..
            } => Input::Follow {
                epoch,
                loss_epoch,
                is_leaving,
                is_electable,
            },
        }
    }
}
