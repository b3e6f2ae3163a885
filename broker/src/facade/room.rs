//! The remedy for a full disk, depending on the tier.

use crate::findings::FindingReason;

/// The tier's location relative to the data directory's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TierRoom {
    /// The tier is on the same disk.
    Shared,
    /// The tier is on other storage, and `backlog_bytes` of sealed segments await upload.
    Elsewhere { backlog_bytes: u64 },
}

/// Returns the `STORAGE_FULL` remedy for a broker with this tier.
pub(super) fn remedy(tier: Option<TierRoom>) -> String {
    let remedy = FindingReason::StorageFull.remedy();
    match tier {
        None | Some(TierRoom::Elsewhere { backlog_bytes: 0 }) => remedy.to_owned(),
        Some(TierRoom::Shared) => format!(
            "{remedy}; the tier is on this disk, so deletions free space only after tier.gc_grace"
        ),
        Some(TierRoom::Elsewhere { backlog_bytes }) => format!(
            "{} MiB await upload to the tier and are freed afterwards; see TIER_UNAVAILABLE or \
             another tier finding for the cause. Otherwise {remedy}",
            backlog_bytes.div_ceil(1 << 20)
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REMEDY: &str =
        "grow the volume; otherwise shorten retention, or delete records or topics";

    fn check(tier: Option<TierRoom>, words: &[&str]) {
        let remedy = remedy(tier);
        for words in words {
            assert!(remedy.contains(words), "{words}: {remedy}");
        }
    }

    #[test]
    fn what_a_tier_has_to_do_with_a_full_disk_is_part_of_the_remedy() {
        let waits = |backlog_bytes| Some(TierRoom::Elsewhere { backlog_bytes });
        assert_eq!(remedy(None), REMEDY);
        assert_eq!(remedy(waits(0)), REMEDY);
        check(
            waits((40 << 20) + 1),
            &[
                "41 MiB await upload to the tier",
                "TIER_UNAVAILABLE",
                REMEDY,
            ],
        );
        check(Some(TierRoom::Shared), &["after tier.gc_grace", REMEDY]);
    }
}
