//! The result of reconciling a Cluster, from which its status is written.

use headwater_crds::{Readiness, Reason};

pub(super) struct Outcome {
    pub(super) readiness: Readiness,
    /// Whether the operator has tried to evict a pod, and has set the disruption budget for that.
    pub(super) is_evicting: bool,
    /// The image and version to record in the status as the defaults for when the spec sets
    /// neither. `None` keeps the previous ones.
    pub(super) pinned_image: Option<PinnedImage>,
    /// Digest of the set of brokers across which partitions were just rebalanced.
    pub(super) balanced_over: Option<String>,
    /// The resource's spec as JSON, if it was accepted.
    pub(super) valid_spec: Option<String>,
    pub(super) is_configuration_rejected: bool,
    /// If `readiness` reports a change that cannot be applied, the readiness of the brokers that
    /// keep running without that change.
    pub(super) running_readiness: Option<Readiness>,
}

/// The image and version that are used until the spec specifies others.
pub(super) struct PinnedImage {
    pub(super) image: String,
    pub(super) version: String,
}

impl Outcome {
    /// Creates an outcome that changes only the conditions.
    pub(super) fn from_readiness(readiness: Readiness) -> Outcome {
        Outcome {
            is_evicting: false,
            readiness,
            pinned_image: None,
            balanced_over: None,
            valid_spec: None,
            is_configuration_rejected: false,
            running_readiness: None,
        }
    }

    /// Makes `blocked`, a change that cannot be applied, the reported readiness. If the running
    /// brokers are not ready, their state is appended to its message.
    pub(super) fn with_blocked_change(self, blocked: Readiness) -> Outcome {
        let (reason, state) = (self.readiness.reason(), self.readiness.message());
        let blocked = blocked.map_message(|message| match reason {
            Reason::Ready => format!("{message}. The last valid spec remains in effect"),
            _ => format!(
                "{message}. The last valid spec remains in effect ({}: {state})",
                reason.as_str()
            ),
        });
        Outcome {
            readiness: blocked,
            running_readiness: self.running_readiness.or(Some(self.readiness)),
            ..self
        }
    }
}
