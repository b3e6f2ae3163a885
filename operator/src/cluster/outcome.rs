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
        }
    }
}
