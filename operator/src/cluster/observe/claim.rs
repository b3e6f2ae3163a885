//! Describes a claim that keeps its pod from being scheduled.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;

use super::{quote, scheduling};
use crate::cluster::slot::Slot;
use crate::cluster::volume::StrandedVolume;

/// Describes a claim without a volume, unless it only waits for its pod to get a node. `verdict` is
/// the scheduler's message.
pub(super) fn unbound(slot: &Slot, verdict: &str) -> Option<String> {
    let claim = slot.claim.as_ref()?;
    let name = claim.name_any();
    let spec = claim.spec.as_ref()?;
    if let Some(volume) = &spec.volume_name {
        let is_lost = claim.status.as_ref()?.phase.as_deref() == Some("Lost");
        return is_lost.then(|| {
            let abandon = abandon(slot, claim);
            format!("volume {volume} of claim {name} was deleted. Restore it. {abandon}")
        });
    }
    let failure = slot.warning.as_ref().map(|warning| quote(&warning.message));
    if failure.is_none() && !verdict.contains("unbound immediate") {
        return None;
    }
    let class = spec.storage_class_name.as_ref().filter(|it| !it.is_empty());
    Some(match (class, failure) {
        (None, _) => format!(
            "claim {name} has no StorageClass. Set spec.storage.className, or make a class the default"
        ),
        (Some(class), Some(failure)) if failure.ends_with(&format!("\"{class}\" not found")) => {
            format!(
                "StorageClass {class} of claim {name} does not exist. Create it, or correct spec.storage.className"
            )
        }
        (Some(class), Some(failure)) => format!(
            "claim {name} gets no volume ({failure}). Check the provisioner and the quotas of \
             StorageClass {class}, or change spec.storage"
        ),
        (Some(class), None) => format!(
            "claim {name} waits for a volume. If it lasts, check that StorageClass {class} exists and \
             its provisioner runs"
        ),
    })
}

/// Describes a volume whose last node was deleted, in a cluster of several brokers.
pub(super) fn stranded(slot: &Slot) -> Option<String> {
    let node = slot.last_status.node.as_ref()?;
    let next_step = match slot.stranded.as_ref()? {
        StrandedVolume::LostWithNode => {
            "Its volume was bound to that node. Register the node again if it still has the volume"
                .to_owned()
        }
        StrandedVolume::Kept(cause) => match slot.volume_affinity() {
            Some(affinity) => format!(
                "Its {cause}. Add a node that can mount it: it is bound to {}",
                scheduling::domain(affinity)
            ),
            None => format!("Its {cause}. Add a node that can mount it"),
        },
    };
    let abandon = abandon(slot, slot.claim.as_ref()?);
    Some(format!("node {node} was deleted. {next_step}. {abandon}"))
}

fn abandon(slot: &Slot, claim: &PersistentVolumeClaim) -> String {
    format!(
        "To give up the volume's data and replace the broker now, run `kubectl delete -n {} pvc/{} pod/{}`",
        claim.namespace().unwrap_or_default(),
        claim.name_any(),
        slot.name
    )
}
