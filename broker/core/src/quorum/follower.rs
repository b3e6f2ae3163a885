//! The follower role: replicates the leader's log.

use super::message::{Body, Snapshot};
use super::peer_timestamps::PeerTimestamps;
use super::{Context, Position, Quorum, Role};
use crate::ids::BrokerId;
use crate::metadata::{Image, MetadataError, unreadable};
use crate::quorum::entry::Entry;

impl Quorum {
    /// Becomes a follower of `from` if its term is current, and returns whether it did. A stale
    /// leader is sent the current term.
    pub(super) fn accept_leader(&mut self, context: &Context, from: BrokerId, term: u64) -> bool {
        let current_term = self.hard_state.term();
        if term < current_term {
            self.send_append_response(context, from, self.commit_index, true);
            return false;
        }
        if term > current_term {
            self.enter_term(context, term);
        } else if matches!(self.role, Role::Leader(_)) {
            tracing::error!(%from, term, "two quorum leaders in the same term");
            return false;
        }
        self.become_follower(Some(from));
        self.reset_election_timer(context);
        true
    }

    /// Handles AppendEntries: appends the entries after `previous`.
    pub(super) fn handle_append(
        &mut self,
        context: &Context,
        from: BrokerId,
        previous: Position,
        entries: Vec<Entry>,
        committed: u64,
    ) -> Result<(), MetadataError> {
        // Entries in the snapshot are committed, so they match the leader's.
        let start = self.log.start();
        let entries_in_snapshot = start.index.saturating_sub(previous.index);
        let previous = if entries_in_snapshot > 0 {
            start
        } else {
            previous
        };
        if self.log.position(previous.index) != Some(previous) {
            self.send_append_response(context, from, self.commit_index, true);
            return Ok(());
        }
        let entries_in_snapshot = usize::try_from(entries_in_snapshot).unwrap_or(usize::MAX);
        let entries: Vec<Entry> = entries.into_iter().skip(entries_in_snapshot).collect();
        let last = previous.index + entries.len() as u64;
        if let Some(conflict) = self.log.find_conflict(previous, &entries)
            && conflict <= self.commit_index
        {
            return Err(unreadable(
                "the leader's log conflicts with a committed entry",
            ));
        }
        if !self.log.append_from_leader(previous, entries)? {
            tracing::error!(%from, "entries of the quorum's leader do not continue this broker's log");
            self.send_append_response(context, from, self.commit_index, true);
            return Ok(());
        }
        self.commit_index = self.commit_index.max(committed.min(last));
        // A leader's commit index is only current once it has committed an entry of its own term.
        let newest = self.log.position(committed.min(last));
        if committed <= last
            && newest.is_some_and(|position| position.term == self.hard_state.term())
        {
            let echo_ms = self
                .peer_timestamps
                .get(&from)
                .and_then(PeerTimestamps::echo_ms);
            self.commit_known_ms = self.commit_known_ms.max(echo_ms);
        }
        if self.image.is_diverged() {
            self.send(context, from, self.hard_state.term(), Body::RequestSnapshot);
        }
        self.send_append_response(context, from, last, false);
        Ok(())
    }

    pub(super) fn is_from_other_cluster(&self, image: &Image) -> bool {
        let id = |image: &Image| image.cluster().map(|cluster| cluster.id);
        id(&self.image).is_some_and(|local| Some(local) != id(image))
    }

    /// Handles InstallSnapshot.
    pub(super) fn handle_install_snapshot(
        &mut self,
        context: &Context,
        from: BrokerId,
        snapshot: &Snapshot,
        image: Image,
    ) -> Result<(), MetadataError> {
        let Snapshot { last, .. } = snapshot;
        if self.log.position(last.index) == Some(*last) {
            // The log already contains the snapshot's last entry. Keep the log: the leader may
            // already have counted its later entries towards a majority.
            self.commit_index = self.commit_index.max(last.index);
            if self.image.is_diverged() && last.index > self.applied_index {
                self.hard_state.save()?;
                self.log.replace_prefix(snapshot)?;
                self.adopt_snapshot(snapshot, image);
            }
        } else if last.index > self.commit_index {
            self.log.install(snapshot)?;
            self.adopt_snapshot(snapshot, image);
        }
        self.send_append_response(context, from, self.commit_index, false);
        Ok(())
    }

    fn send_append_response(
        &mut self,
        context: &Context,
        to: BrokerId,
        match_index: u64,
        is_rejected: bool,
    ) {
        let match_index = match self.rejoin {
            Some(_) => match_index.min(self.commit_index),
            None => match_index,
        };
        let term = self.hard_state.term();
        self.send(
            context,
            to,
            term,
            Body::AppendResponse {
                match_index,
                is_rejected,
            },
        );
    }
}
