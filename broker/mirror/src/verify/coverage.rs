//! Decides which offsets of a partition a verification compares, and accounts for all others.

use std::fmt;
use std::ops::Range;

use headwater_core::metadata::LinkState;
use headwater_record::Offset;

/// Offsets that were not compared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Uncompared {
    /// Never empty.
    pub offsets: Range<Offset>,
    /// The cause, with the remedy if there is one.
    pub cause: &'static str,
}

impl fmt::Display for Uncompared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let first = self.offsets.start;
        let last = self.offsets.end.get() - 1;
        let cause = self.cause;
        write!(f, "offsets {first} to {last} were not compared: {cause}")
    }
}

/// The offsets of both logs. The copy's are read first, so they never exceed those of a source that
/// only grows.
#[derive(Clone, Debug)]
pub(super) struct Logs {
    /// The committed offsets of the copy, without those that were written after a promotion.
    pub(super) copy: Range<Offset>,
    /// From the source's log start to its high watermark.
    pub(super) source: Range<Offset>,
    pub(super) source_last_stable_offset: Offset,
    /// The source's high watermark at the start of the verification. Later records are not
    /// compared, so that a verification ends while producers still write.
    pub(super) goal: Offset,
}

impl Logs {
    /// Returns the offsets that can be compared.
    pub(super) fn common(&self) -> Range<Offset> {
        let end = self.goal.min(self.copy.end);
        let end = end.min(self.source_last_stable_offset);
        self.copy.start.max(self.source.start).min(end)..end
    }

    /// Returns the offsets that keep a comparison of [`Logs::common`] from proving the copy.
    pub(super) fn uncompared(&self, state: &LinkState) -> Vec<Uncompared> {
        let common = self.common();
        let mut gaps = vec![Uncompared {
            offsets: self.source.start..self.copy.start.min(common.end),
            cause: "the copy has deleted them, and the source has not",
        }];
        // A copy deletes records a moment after its source, so it is normal for it to have older
        // ones. But if it has only those, nothing shows that the two logs are related.
        if common.is_empty() {
            gaps.push(Uncompared {
                offsets: self.copy.start..common.end,
                cause: "the source has deleted them, and the two logs have no offset in common",
            });
        }
        gaps.push(Uncompared {
            offsets: common.end..self.goal,
            cause: self.cause_of_tail(state),
        });
        gaps.push(Uncompared {
            offsets: self.source.end..self.copy.end,
            cause: "the source ends before them; check whether it has lost records",
        });
        gaps.retain(|it| !it.offsets.is_empty());
        gaps
    }

    fn cause_of_tail(&self, state: &LinkState) -> &'static str {
        match state {
            LinkState::Promoted { .. } => {
                "the topic was promoted without them, so only the source has them; keep its topic"
            }
            LinkState::Failed(_) => "the topic has failed; delete it to copy it again",
            LinkState::Paused => "the copy is paused; resume it",
            LinkState::Mirroring if self.source_last_stable_offset <= self.copy.end => {
                "the source has an open transaction; verify again when it has ended"
            }
            LinkState::Mirroring => "the copy lags; verify again when it has caught up",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn offsets(range: Range<u64>) -> Range<Offset> {
        Offset::new(range.start)..Offset::new(range.end)
    }

    fn logs(copy: Range<u64>, source: Range<u64>) -> Logs {
        Logs {
            source_last_stable_offset: Offset::new(source.end),
            goal: Offset::new(source.end),
            copy: offsets(copy),
            source: offsets(source),
        }
    }

    #[track_caller]
    fn check(logs: &Logs, expected: &[&str]) {
        let gaps = logs.uncompared(&LinkState::Mirroring);
        assert_eq!(gaps.len(), expected.len(), "{gaps:?}");
        for (gap, text) in gaps.iter().zip(expected) {
            assert!(gap.to_string().contains(text), "{gap}");
        }
    }

    #[test]
    fn each_kind_of_gap_has_its_own_cause() {
        check(&logs(0..0, 0..0), &[]);
        check(&logs(0..10, 5..10), &[]);
        check(&logs(0..10, 0..1_000), &["10 to 999"]);
        check(&logs(5..10, 0..10), &["the copy has deleted"]);
        check(&logs(0..10, 0..7), &["the source ends before"]);
        check(&logs(0..10, 10..10), &["no offset in common"]);
        check(&logs(0..10, 50..60), &["0 to 9", "10 to 59"]);
        let mut open = logs(0..5, 0..10);
        open.source_last_stable_offset = Offset::new(5);
        check(&open, &["open transaction"]);
    }

    #[test]
    fn records_after_the_start_of_the_verification_are_no_gap() {
        let mut live = logs(0..15, 0..20);
        live.goal = Offset::new(10);
        assert_eq!(live.common(), offsets(0..10));
        check(&live, &[]);
    }

    #[test]
    fn each_offset_of_the_source_is_compared_or_reported_once() {
        let ranges = || (0..5).flat_map(|start| (start..5).map(move |end| start..end));
        for (copy, source) in ranges().flat_map(|copy| ranges().map(move |it| (copy.clone(), it))) {
            for stable in source.start..=source.end {
                let mut logs = logs(copy.clone(), source.clone());
                logs.source_last_stable_offset = Offset::new(stable);
                let gaps = logs.uncompared(&LinkState::Paused);
                for offset in source.clone().map(Offset::new) {
                    let parts = gaps.iter().map(|it| it.offsets.clone());
                    let parts = parts.chain([logs.common()]);
                    let count = parts.filter(|it| it.contains(&offset)).count();
                    assert_eq!(count, 1, "{offset} of {logs:?}");
                }
            }
        }
    }
}
