//! Applies committed entries to the image, and replaces an image that has diverged.

use std::sync::Arc;

use super::entry::Entry;
use super::message::Snapshot;
use super::{Context, Output, Position, Quorum, Role, Voters};
use crate::limits::{QUORUM_APPLY_BYTES_MAX, QUORUM_APPLY_ENTRIES_MAX};
use crate::metadata::{Applied, Image, MetadataError, Mismatch, Rejected};

/// A committed entry that showed this broker's image to differ from the leader's.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Divergence {
    /// Index of the entry.
    pub index: u64,
    /// Whether the leader's snapshot has replaced the image.
    pub is_repaired: bool,
}

/// The result of an entry that holds a command or an outcome.
type EntryResult = Option<Result<Applied, Rejected>>;

impl Entry {
    /// Applies the entry. After a [`Mismatch`] the image is unchanged.
    pub(super) fn apply(
        &self,
        image: &mut Arc<Image>,
    ) -> Result<Result<EntryResult, Mismatch>, MetadataError> {
        if let Some(command) = self.command()? {
            return Ok(Ok(Some(Arc::make_mut(image).apply(&command))));
        }
        let Some(mut outcome) = self.outcome()? else {
            return Ok(Ok(None));
        };
        Ok(outcome.apply(image).map(|changed| {
            if let Some(changed) = changed {
                *image = Arc::new(changed);
            }
            Some(outcome.result)
        }))
    }
}

impl Quorum {
    /// Whether committed entries wait to be applied, so that the next step is due at once.
    pub fn has_backlog(&self) -> bool {
        self.applied_index < self.commit_index && !self.image.is_diverged()
    }

    /// Returns the last index up to `end` that one step may apply, starting after `applied`. The
    /// bound keeps a long replay from delaying heartbeats and responses.
    pub(super) fn apply_limit(&self, applied: u64, end: u64) -> u64 {
        let (mut index, mut bytes) = (applied, 0);
        while index < end.min(applied + QUORUM_APPLY_ENTRIES_MAX) && bytes < QUORUM_APPLY_BYTES_MAX
        {
            index += 1;
            bytes += self.log.entry(index).map_or(0, Entry::size_bytes);
        }
        index
    }

    pub(super) fn apply_committed(&mut self, context: &Context) -> Result<(), MetadataError> {
        if self.image.is_diverged() {
            return Ok(());
        }
        let applied = self.applied_index;
        for index in applied + 1..=self.apply_limit(applied, self.commit_index) {
            let entry = self.log.entry(index);
            let entry = entry.expect("committed entries are in the log");
            let term = entry.term;
            match entry.apply(&mut self.image)? {
                Ok(result) => self.outputs.push(Output::Committed {
                    position: Position { term, index },
                    result,
                }),
                Err(mismatch) => return self.handle_mismatch(context, index, &mismatch),
            }
            self.applied_index = index;
        }
        if self.has_backlog() {
            return Ok(());
        }
        self.caught_up_ms = self.commit_known_ms;
        self.log.compact_if_needed(self.applied_index, &self.image)
    }

    /// Stops applying entries until the leader has sent a snapshot. The log is intact, so the
    /// broker still votes and acknowledges entries, but it cannot lead.
    fn handle_mismatch(
        &mut self,
        context: &Context,
        index: u64,
        mismatch: &Mismatch,
    ) -> Result<(), MetadataError> {
        if *self.log.voters() == Voters::single(self.id) {
            let detail = format!("entry {index}: {mismatch}");
            return Err(MetadataError::Diverged { detail });
        }
        tracing::error!(index, %mismatch, "this broker's metadata has diverged; requesting a snapshot");
        Arc::make_mut(&mut self.image).mark_diverged();
        self.divergence = Some(Divergence {
            index,
            is_repaired: false,
        });
        if !matches!(self.role, Role::Follower) {
            self.become_follower(None);
            self.reset_election_timer(context);
        }
        Ok(())
    }

    /// Continues from a snapshot that the log now starts with.
    pub(super) fn adopt_snapshot(&mut self, snapshot: &Snapshot, image: Image) {
        if let Some(divergence) = self.divergence.as_mut().filter(|it| !it.is_repaired) {
            tracing::warn!("the leader's snapshot has replaced this broker's diverged metadata");
            divergence.is_repaired = true;
        }
        self.image = Arc::new(image);
        self.applied_index = snapshot.last.index;
        self.commit_index = self.commit_index.max(snapshot.last.index);
    }
}
