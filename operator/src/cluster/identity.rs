//! Pure decisions about the cluster ID. It is chosen once, stored in a Secret that has no owner,
//! and checked against the disks. Only one disk, selected by `select_slot_to_compare`, is compared with the
//! Secret.
//!
//! | Secret      | Disk             | Action                                       |
//! |-------------|------------------|----------------------------------------------|
//! | no cluster  | empty            | generate a UUID, store it, then form         |
//! | not formed  | empty            | form the stored cluster                      |
//! | not formed  | any cluster      | adopt it: store its UUID and mark it formed  |
//! | formed      | same cluster     | none                                         |
//! | formed      | empty            | stall: the disk was lost                     |
//! | formed      | other cluster    | stall: the disk or the Secret is wrong       |
//! | any         | data, no cluster | stall: unknown data needs manual inspection  |

use headwater_crds::{Readiness, Reason, internal_secret_name};
use headwater_proto::internal::v1::GetBrokerResponse;

use super::dereference::InternalSecret;
use super::slot::Slot;

/// The action to take on a cluster's identity.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// The disk belongs to the cluster in the Secret.
    Matches,
    /// Generate and store a UUID, then plan again.
    GenerateId,
    /// Form the Secret's cluster on the inspected disk.
    Form {
        cluster_id: String,
        /// UUID of the data directory.
        storage_id: String,
    },
    /// Store the disk's cluster ID in the Secret and mark it as formed.
    Adopt { cluster_id: String },
    /// Manual intervention is required.
    Stall(Readiness),
}

/// Returns the slot whose disk is compared with the Secret. Prefers a non-empty disk whose cluster
/// ID differs from the Secret's, then any non-empty disk, then the first slot. The last fallback
/// applies only if every broker responded, because an unreachable broker may hold the data.
pub(super) fn select_slot_to_compare<'a>(
    secret: &InternalSecret,
    slots: &'a [Slot],
) -> Option<&'a Slot> {
    let first = |predicate: &dyn Fn(&GetBrokerResponse) -> bool| {
        slots
            .iter()
            .find(|slot| slot.broker.as_ref().is_some_and(predicate))
    };
    let all_responded = slots.iter().all(|slot| slot.broker.is_some());
    first(&|broker| !broker.disk_empty && Some(&broker.cluster_id) != secret.cluster_id.as_ref())
        .or_else(|| first(&|broker| !broker.disk_empty))
        .or(slots.first().filter(|_| all_responded))
}

/// Compares the Secret with the disk.
pub(super) fn plan(
    cluster: &str,
    claim: &str,
    secret: &InternalSecret,
    broker: &GetBrokerResponse,
) -> Step {
    let secret_name = internal_secret_name(cluster);
    let stall = |reason, message| Step::Stall(Readiness::Stalled { reason, message });
    let on_disk = Some(&broker.cluster_id).filter(|id| !id.is_empty());
    match (&secret.cluster_id, secret.formed, on_disk) {
        (Some(secret_id), true, Some(disk_id)) if secret_id == disk_id => Step::Matches,
        (Some(secret_id), true, Some(disk_id)) => stall(
            Reason::ClusterIdMismatch,
            format!(
                "the volume of claim {claim} belongs to cluster {disk_id}, but the Secret \
                 {secret_name} specifies {secret_id}; restore the claim's original volume, or, if \
                 this volume is correct, delete the Secret so that the operator adopts the \
                 volume's cluster"
            ),
        ),
        (_, _, None) if !broker.disk_empty => stall(
            Reason::StorageLost,
            format!(
                "the volume of claim {claim} belongs to no cluster and is not empty; inspect \
                 its contents, and bind the claim to an empty volume or to the correct one"
            ),
        ),
        (secret_id, true, None) => stall(
            Reason::StorageLost,
            format!(
                "cluster {} was formed, but the volume of claim {claim} is now empty and its \
                 data is missing. Restore the claim's volume, or delete the Secret \
                 {secret_name} to restore from spec.tier or, without one, to start empty",
                secret_id.as_deref().unwrap_or("of this name")
            ),
        ),
        (_, false, Some(disk_id)) => Step::Adopt {
            cluster_id: disk_id.clone(),
        },
        (Some(secret_id), false, None) => Step::Form {
            cluster_id: secret_id.clone(),
            storage_id: broker.storage_id.clone(),
        },
        (None, false, None) => Step::GenerateId,
        (None, true, Some(disk_id)) => Step::Adopt {
            cluster_id: disk_id.clone(),
        },
    }
}
