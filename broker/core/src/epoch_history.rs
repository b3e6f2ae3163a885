//! A partition's history of leader epochs. A consumer uses it to detect that the log was truncated
//! below its position.

use std::cmp::Ordering;
use std::ops::Range;

use headwater_log::{Epochs, LogView};
use headwater_record::{LeaderEpoch, Offset};

/// The leader epochs of a partition, as its leader knows them. A replica that was copied from a
/// tiered log knows only the epochs of its local records. The earlier epochs are in the tier's
/// manifest.
pub struct EpochHistory {
    epochs: Epochs,
    leader_epoch: LeaderEpoch,
    offsets: Range<Offset>,
}

impl EpochHistory {
    pub fn new(view: &LogView, leader_epoch: LeaderEpoch) -> EpochHistory {
        EpochHistory {
            epochs: view.epochs().clone(),
            leader_epoch,
            offsets: view.log_start()..view.end(),
        }
    }

    pub fn leader_epoch(&self) -> LeaderEpoch {
        self.leader_epoch
    }

    /// Whether the epochs in the tier's manifest are needed to find where the epoch `requested`
    /// ends.
    ///
    /// This replica may know only the epochs of its local records, but a reader's log can diverge
    /// at an earlier, tiered offset. That is possible if `requested` precedes `loss_epoch`, the
    /// last epoch with a recorded loss of records. It is also possible if `requested` precedes the
    /// first local epoch, because some losses are not recorded: those from a restore, or from the
    /// power failure of a sole replica.
    pub fn needs_tier(&self, requested: LeaderEpoch, loss_epoch: LeaderEpoch) -> bool {
        let first = self.epochs.entries().first();
        let first_epoch = first.map_or(self.leader_epoch, |(epoch, _)| *epoch);
        self.offsets.start < self.start() && requested < first_epoch.max(loss_epoch)
    }

    /// Adds the older epochs that only the tier's manifest knows, in front of those from the local
    /// log.
    pub fn prepend(&mut self, mut tiered: Epochs) {
        tiered.truncate(self.start());
        tiered.extend(&self.epochs, self.start());
        self.epochs = tiered;
    }

    /// Returns the largest epoch at or below `requested` and its end offset, or `None` for a future
    /// epoch. `requested` may be an epoch in which no records were written.
    pub fn end_of(&self, requested: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        match requested.cmp(&self.leader_epoch) {
            Ordering::Greater => None,
            Ordering::Equal => Some((requested, self.offsets.end)),
            Ordering::Less => self
                .epochs
                .end_of(requested, self.offsets.end)
                .or(Some((requested, self.start()))),
        }
    }

    /// Returns the current leader epoch and each earlier epoch that has records, with their start
    /// offsets.
    pub(crate) fn newest_first(&self) -> impl Iterator<Item = (LeaderEpoch, Offset)> {
        let entries = self.epochs.entries().iter().rev().copied();
        let mut written = entries
            .filter(|(_, start)| *start < self.offsets.end)
            .peekable();
        let own = written.next_if(|(epoch, _)| *epoch == self.leader_epoch);
        std::iter::once(own.unwrap_or((self.leader_epoch, self.offsets.end))).chain(written)
    }

    fn start(&self) -> Offset {
        self.epochs.start().unwrap_or(self.offsets.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry((epoch, offset): (u32, u64)) -> (LeaderEpoch, Offset) {
        (LeaderEpoch(epoch), Offset::new(offset))
    }

    fn epochs<const N: usize>(entries: [(u32, u64); N]) -> Epochs {
        Epochs::from_entries(&entries.map(entry)).unwrap()
    }

    #[test]
    fn an_epoch_that_ends_before_a_copied_log_is_found_in_the_tier() {
        let mut history = EpochHistory {
            epochs: epochs([(12, 195)]),
            leader_epoch: LeaderEpoch(14),
            offsets: Offset::ZERO..Offset::new(210),
        };
        let cases = [(9, 0), (12, 13), (12, 12)];
        assert_eq!(
            cases.map(|(it, loss)| history.needs_tier(LeaderEpoch(it), LeaderEpoch(loss))),
            [true, true, false]
        );

        history.prepend(epochs([(6, 0), (12, 176)]));
        assert!(!history.needs_tier(LeaderEpoch(9), LeaderEpoch(12)));
        assert_eq!(history.end_of(LeaderEpoch(9)), Some(entry((6, 176))));
        assert_eq!(
            Vec::from_iter(history.newest_first()),
            [(14, 210), (12, 176), (6, 0)].map(entry)
        );
    }
}
