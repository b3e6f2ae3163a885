//! The follower role: replicates the leader's log.

use super::contact::Contact;
use super::message::{Body, Snapshot};
use super::{Context, Position, Quorum, Role};
use crate::ids::BrokerId;
use crate::metadata::{Image, MetadataError, unreadable};
use crate::quorum::entry::Entry;

impl Quorum {
    /// Becomes a follower of `from` if its term is current, and returns whether it did. A stale
    /// leader is sent the current term.
    pub(super) fn is_led_by(&mut self, context: &Context, from: BrokerId, term: u64) -> bool {
        let present = self.ballot.term();
        if term < present {
            self.answer(context, from, self.committed, true);
            return false;
        }
        if term > present {
            self.enter(context, term);
        } else if matches!(self.role, Role::Leader(_)) {
            tracing::error!(%from, term, "two brokers lead the quorum under one term");
            return false;
        }
        self.follow(Some(from));
        self.calm(context);
        true
    }

    /// Handles AppendEntries: appends the entries after `previous`.
    pub(super) fn append(
        &mut self,
        context: &Context,
        from: BrokerId,
        previous: Position,
        entries: Vec<Entry>,
        committed: u64,
    ) -> Result<(), MetadataError> {
        // Entries in the snapshot are committed, so they match the leader's.
        let start = self.log.start();
        let held = start.index.saturating_sub(previous.index);
        let previous = if held > 0 { start } else { previous };
        if self.log.position(previous.index) != Some(previous) {
            self.answer(context, from, self.committed, true);
            return Ok(());
        }
        let held = usize::try_from(held).unwrap_or(usize::MAX);
        let entries: Vec<Entry> = entries.into_iter().skip(held).collect();
        let last = previous.index + entries.len() as u64;
        if let Some(parting) = self.log.parting(previous, &entries)
            && parting <= self.committed
        {
            return Err(unreadable(
                "the leader's log conflicts with a committed entry",
            ));
        }
        if !self.log.take_from(previous, entries)? {
            tracing::error!(%from, "entries of the quorum's leader do not continue this broker's log");
            self.answer(context, from, self.committed, true);
            return Ok(());
        }
        self.committed = self.committed.max(committed.min(last));
        // A leader's commit index is only current once it has committed an entry of its own term.
        let newest = self.log.position(committed.min(last));
        if committed <= last && newest.is_some_and(|at| at.term == self.ballot.term()) {
            let asked_ms = self.contacts.get(&from).and_then(Contact::echo_ms);
            self.followed_ms = self.followed_ms.max(asked_ms);
        }
        self.answer(context, from, last, false);
        Ok(())
    }

    pub(super) fn is_foreign(&self, image: &Image) -> bool {
        let id = |image: &Image| image.cluster().map(|cluster| cluster.id);
        id(&self.image).is_some_and(|own| Some(own) != id(image))
    }

    /// Handles InstallSnapshot.
    pub(super) fn install(
        &mut self,
        context: &Context,
        from: BrokerId,
        snapshot: &Snapshot,
        image: Image,
    ) -> Result<(), MetadataError> {
        let Snapshot { last, .. } = snapshot;
        if self.log.position(last.index) == Some(*last) {
            // The log already contains the snapshot's last entry. Keep later entries, which may
            // count towards a majority.
            self.committed = self.committed.max(last.index);
        } else if last.index > self.committed {
            self.log.install(snapshot)?;
            self.image = image.into();
            self.applied = last.index;
            self.committed = last.index;
        }
        self.answer(context, from, self.committed, false);
        Ok(())
    }

    fn answer(&mut self, context: &Context, to: BrokerId, has: u64, is_refused: bool) {
        let has = match self.rejoin {
            Some(_) => has.min(self.committed),
            None => has,
        };
        let term = self.ballot.term();
        self.send(context, to, term, Body::Appended { has, is_refused });
    }
}
