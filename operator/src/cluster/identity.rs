//! Which cluster this is: chosen once, kept in a Secret that nothing owns, and judged by what the
//! disks say. Pure. Of several disks one is the witness.
//!
//! | Secret      | disk            | what follows                                         |
//! |-------------|-----------------|------------------------------------------------------|
//! | no cluster  | empty           | choose a UUID, store it, and only then form          |
//! | not formed  | empty           | form the cluster that is stored                      |
//! | not formed  | some cluster's  | it is that cluster: store its UUID, it is formed     |
//! | formed      | the same one's  | nothing to do                                        |
//! | formed      | empty           | the disk was lost: a person decides                  |
//! | formed      | another one's   | the disk or the Secret is the wrong one              |
//! | any         | data, no cluster| nothing that we know how to treat: a person decides  |

use headwater_crds::{Reason, Verdict, internal_secret_name};
use headwater_proto::internal::v1::GetBrokerResponse;

use super::dereference::InternalSecret;
use super::slot::Slot;

/// What to do about a cluster's identity.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// The disk belongs to the cluster of the Secret.
    Agreed,
    /// Store a UUID of our own making, then look again.
    Choose,
    /// Form the cluster of the Secret on the disk that was looked at.
    Form {
        /// UUID of the cluster.
        cluster_id: String,
        /// UUID of the data directory.
        storage_id: String,
    },
    /// Store that the cluster of the disk is the one, formed.
    Remember {
        /// UUID of the cluster.
        cluster_id: String,
    },
    /// Nothing that an operator may decide.
    Stop(Verdict),
}

/// The slot whose disk is compared with the Secret: one that contradicts it, else one that belongs to a cluster, else the
/// first. Empty disks count only when every broker answers, because a silent one may have the data.
pub(super) fn witness<'a>(secret: &InternalSecret, slots: &'a [Slot]) -> Option<&'a Slot> {
    let first = |is: &dyn Fn(&GetBrokerResponse) -> bool| {
        slots
            .iter()
            .find(|slot| slot.broker.as_ref().is_some_and(is))
    };
    let all_answer = slots.iter().all(|slot| slot.broker.is_some());
    first(&|broker| !broker.disk_empty && Some(&broker.cluster_id) != secret.cluster_id.as_ref())
        .or_else(|| first(&|broker| !broker.disk_empty))
        .or(slots.first().filter(|_| all_answer))
}

/// Compares what the Secret and the disk say.
pub(super) fn plan(
    cluster: &str,
    claim: &str,
    secret: &InternalSecret,
    broker: &GetBrokerResponse,
) -> Step {
    let secret_name = internal_secret_name(cluster);
    let stop = |reason, message| Step::Stop(Verdict::Stalled { reason, message });
    let on_disk = Some(&broker.cluster_id).filter(|id| !id.is_empty());
    match (&secret.cluster_id, secret.formed, on_disk) {
        (Some(known), true, Some(found)) if known == found => Step::Agreed,
        (Some(known), true, Some(found)) => stop(
            Reason::ClusterIdMismatch,
            format!(
                "the volume of claim {claim} belongs to cluster {found}, but the Secret \
                 {secret_name} says {known}; give the claim its own volume back, or, if this volume \
                 is the right one, delete the Secret: the operator then takes what the volume says"
            ),
        ),
        (_, _, None) if !broker.disk_empty => stop(
            Reason::StorageLost,
            format!(
                "the volume of claim {claim} belongs to no cluster and is not empty; look at what is \
                 in it, and give the claim an empty volume or the right one"
            ),
        ),
        (known, true, None) => stop(
            Reason::StorageLost,
            format!(
                "cluster {} was formed, and the volume of claim {claim} is empty now: its data \
                 is not there. Give the claim its volume back, or delete the Secret {secret_name} to \
                 begin anew with an empty cluster",
                known.as_deref().unwrap_or("of this name")
            ),
        ),
        (_, false, Some(found)) => Step::Remember {
            cluster_id: found.clone(),
        },
        (Some(known), false, None) => Step::Form {
            cluster_id: known.clone(),
            storage_id: broker.storage_id.clone(),
        },
        (None, false, None) => Step::Choose,
        (None, true, Some(found)) => Step::Remember {
            cluster_id: found.clone(),
        },
    }
}
