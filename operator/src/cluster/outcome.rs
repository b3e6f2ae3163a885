//! The result of reconciling a Cluster, from which its status is written.

use headwater_crds::{Reason, Verdict};

/// What a reconciliation came to.
pub(super) struct Outcome {
    pub(super) verdict: Verdict,
    /// The reason before the disks had their say: it tells whether an eviction is under way.
    pub(super) restart_reason: Reason,
    /// What runs from now on while the resource says nothing; none: as before.
    pub(super) pinned: Option<Pinned>,
    /// The brokers that partitions were just spread over.
    pub(super) balanced_over: Option<String>,
    /// The resource's spec as JSON, if it was accepted.
    pub(super) valid_spec: Option<String>,
    pub(super) is_configuration_rejected: bool,
    /// The state of the running brokers, while `verdict` is about a change that cannot be applied.
    pub(super) running: Option<Verdict>,
}

/// What runs until the resource asks for something else.
pub(super) struct Pinned {
    pub(super) image: String,
    pub(super) version: String,
}

impl Outcome {
    /// A verdict, and no other news for the status.
    pub(super) fn of(verdict: Verdict) -> Outcome {
        Outcome {
            restart_reason: verdict.reason(),
            verdict,
            pinned: None,
            balanced_over: None,
            valid_spec: None,
            is_configuration_rejected: false,
            running: None,
        }
    }

    /// Reports a blocked change first, and then the state of the brokers that run without it.
    pub(super) fn despite(self, mut blocked: Verdict) -> Outcome {
        let (Verdict::Ready { message }
        | Verdict::Reconciling { message, .. }
        | Verdict::Stalled { message, .. }) = &mut blocked;
        message.push_str(". The last valid spec stays in force");
        if !matches!(self.verdict, Verdict::Ready { .. }) {
            let (reason, state) = (self.verdict.reason().as_str(), self.verdict.message());
            message.push_str(&format!(" ({reason}: {state})"));
        }
        Outcome {
            verdict: blocked,
            running: self.running.or(Some(self.verdict)),
            ..self
        }
    }
}
