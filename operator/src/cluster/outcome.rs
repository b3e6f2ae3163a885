//! The result of reconciling a Cluster, from which its status is written.

use headwater_crds::{Readiness, Reason};

pub(super) struct Outcome {
    pub(super) readiness: Readiness,
    /// The reason before the disk outcome was combined into `readiness`. Indicates whether an
    /// eviction is in progress.
    pub(super) restart_reason: Reason,
    /// The new defaults for when the spec sets no image or version. `None` keeps the previous ones.
    pub(super) pinned: Option<Pinned>,
    /// Digest of the brokers across which partitions were just rebalanced.
    pub(super) balanced_over: Option<String>,
    /// The resource's spec as JSON, if it was accepted.
    pub(super) valid_spec: Option<String>,
    pub(super) is_configuration_rejected: bool,
    /// The state of the running brokers, while `readiness` is about a change that cannot be applied.
    pub(super) running: Option<Readiness>,
}

/// The image and version that run until the spec requests others.
pub(super) struct Pinned {
    pub(super) image: String,
    pub(super) version: String,
}

impl Outcome {
    /// Creates an outcome that changes only the conditions.
    pub(super) fn of(readiness: Readiness) -> Outcome {
        Outcome {
            restart_reason: readiness.reason(),
            readiness,
            pinned: None,
            balanced_over: None,
            valid_spec: None,
            is_configuration_rejected: false,
            running: None,
        }
    }

    /// Reports a blocked change first, followed by the state of the brokers that run without it.
    pub(super) fn with_blocked_change(self, mut blocked: Readiness) -> Outcome {
        let (Readiness::Ready { message }
        | Readiness::Reconciling { message, .. }
        | Readiness::Stalled { message, .. }) = &mut blocked;
        message.push_str(". The last valid spec remains in effect");
        if !matches!(self.readiness, Readiness::Ready { .. }) {
            let (reason, state) = (self.readiness.reason().as_str(), self.readiness.message());
            message.push_str(&format!(" ({reason}: {state})"));
        }
        Outcome {
            readiness: blocked,
            running: self.running.or(Some(self.readiness)),
            ..self
        }
    }
}
