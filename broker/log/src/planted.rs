//! Bugs to choose at run time, for the simulator to prove that it would find them (feature `planted`).
//!
//! A bug has one call, where it would be made: it puts another value in the place of the right one ([`instead`]), or
//! leaves a step out ([`unless`]). Without the feature, and with it as long as nobody plants the bug, such a call does
//! nothing.

/// A bug that somebody could make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// Local copies go as soon as their segment could be uploaded.
    DropBeforeHead,
    /// An uploaded object is not read back.
    SkipVerify,
    /// A manifest or page is not read back.
    SkipVerifyManifest,
    /// The metadata does not look at the leader epoch of a head.
    HeadOfAnyEpoch,
    /// The metadata does not look at the parent of a head, nor at its number.
    HeadOfAnyParent,
    /// An upload that failed is tried again under its key.
    ReuseUpload,
    /// What a listing has is deleted, whatever the manifests name.
    SweepByListing,
    /// What the head replaced lately named may be deleted.
    SweepForgetsReplaced,
    /// What is being uploaded may be deleted.
    SweepForgetsUploads,
    /// A sweep takes the pages of a manifest under way.
    SweepForgetsPages,
    /// What is young may be deleted.
    SweepForgetsGrace,
    /// A new leader deletes at once.
    SweepAtOnce,
    /// A sweep that was held up goes on as planned.
    SweepHeldUp,
    /// Whether another process has taken the objects over is not looked for.
    OwnerIgnored,
    /// A process takes the objects over from one that was started behind it.
    OwnerOfAnyEpoch,
    /// A process goes on beside an owner that its cluster's metadata do not know.
    OwnerOfAnyHistory,
    /// A broker takes what it has heard of the metadata for what is so now.
    LeaseIgnored,
    /// A manifest whose number is taken counts as written.
    ManifestTaken,
    /// Two pages of one manifest have one key.
    PageTwice,
    /// Only what is above the log start is read for an upload.
    UploadFromStart,
    /// An index of other batches counts if the segment is as long.
    TrustOldIndex,
    /// Uploads are named in any order.
    ManifestGap,
    /// After a refusal the segments behind a gap are uploaded on.
    RefusedLeavesGap,
    /// What is local and in the tier counts twice for retention.
    RetainCountsTwice,
    /// A page of which a part has gone counts whole.
    RetainCountsGone,
    /// Bytes that two objects hold count twice.
    RetainCountsOverlap,
    /// Batches out of the tier are not verified.
    ReadSkipsCrc,
    /// What is not synced yet is uploaded.
    UploadUnsynced,
    /// A log start that may still be lost counts for the tier.
    StartNotDurable,
    /// The cluster's fence is not looked for.
    FenceIgnored,
    /// A frame of the journal counts before it is synced.
    FrameUnsynced,
    /// A checkpoint frees frames whose segments it has not synced.
    CheckpointUnsynced,
    /// The high watermark does not wait for followers.
    HighWatermarkAhead,
    /// A follower keeps what its leader has other records for.
    DivergenceIgnored,
    /// A follower is asked into the in-sync set before it has all that is committed.
    JoinsBehind,
    /// A leader whose lease has expired acknowledges as before.
    SessionIgnored,
    /// A new leader shows a high watermark that is behind what readers have seen.
    ServesAtOnce,
    /// An unknown producer resumes with a batch whose predecessor is not stored.
    ResumesBehind,
    /// Votes in the quorum are not on the disk.
    VoteUnwritten,
    /// Answers about groups do not wait for their records to be committed.
    GroupAnswerUncommitted,
    /// A member's earlier connections may speak for it.
    GroupAnyConnection,
    /// A member gets a partition that another one has not given up.
    GroupGrantUnreleased,
    /// Every sign of life gives up what a member was asked for.
    GroupReleaseUnconfirmed,
    /// Members commit whatever they like.
    GroupCommitUnchecked,
    /// A partition that was added later begins like any other.
    GroupAddedIsNowhere,
    /// The log start of a groups partition moves before all groups are written again.
    GroupStartEarly,
    /// Offsets are not written again.
    GroupRewriteForgets,
    /// Who falls silent around a restart of the coordinator is not missed.
    GroupTimersForgotten,
    /// Whoever was a member of a classic group commits on.
    ClassicCommitUnchecked,
    /// The number of a classic group's generation is not written before its members hear it.
    ClassicGenerationUnwritten,
}

#[cfg(feature = "planted")]
mod choice {
    use super::Bug;
    use std::cell::Cell;

    thread_local! {
        static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
    }

    /// Plants a bug in what runs on this thread, or takes it out.
    pub fn plant(bug: Option<Bug>) {
        PLANTED.set(bug);
    }

    /// `right`, or `wrong` if this bug is planted.
    pub fn instead<T>(bug: Bug, right: T, wrong: T) -> T {
        if PLANTED.get() == Some(bug) {
            wrong
        } else {
            right
        }
    }

    /// Takes a step, or leaves it out if this bug is planted.
    pub fn unless<E>(bug: Bug, step: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
        if PLANTED.get() == Some(bug) {
            Ok(())
        } else {
            step()
        }
    }
}

#[cfg(feature = "planted")]
pub use choice::{instead, plant, unless};

/// `right`: no bug is ever planted.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub fn instead<T>(_: Bug, right: T, _: T) -> T {
    right
}

/// Takes a step: no bug is ever planted.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub fn unless<E>(_: Bug, step: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
    step()
}
