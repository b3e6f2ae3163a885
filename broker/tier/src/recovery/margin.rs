//! After a restore or a recovery, each partition skips some offsets, so that new records do not
//! reuse the offsets of lost records. This module holds the setting for how many to skip.

use std::str::FromStr;

use headwater_core::limits::{OFFSET_MARGIN_MAX, RECOVERY_GAP};
use serde::{Deserialize, Serialize};

/// The number of extra offsets that each partition skips after a restore or a recovery.
///
/// A leader reserves offsets in the metadata before it uses them, so all reserved offsets are
/// skipped. But the recovered metadata may be old and lack the latest reservations. The margin
/// covers those: it must exceed the number of records that any partition has received since that
/// metadata was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffsetMargin(u64);

impl OffsetMargin {
    pub fn get(self) -> u64 {
        self.0
    }

    pub fn is_default(&self) -> bool {
        *self == OffsetMargin::default()
    }
}

impl Default for OffsetMargin {
    fn default() -> OffsetMargin {
        OffsetMargin(RECOVERY_GAP)
    }
}

impl FromStr for OffsetMargin {
    type Err = String;

    fn from_str(text: &str) -> Result<OffsetMargin, String> {
        match text.parse() {
            Ok(margin @ RECOVERY_GAP..=OFFSET_MARGIN_MAX) => Ok(OffsetMargin(margin)),
            _ => Err(format!(
                "the offset margin is a number from {RECOVERY_GAP} to {OFFSET_MARGIN_MAX}; pass more \
                 than the records that one partition may have received since the restored metadata"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_margin_can_only_be_raised_and_only_up_to_the_limit() {
        for margin in [RECOVERY_GAP, OFFSET_MARGIN_MAX] {
            assert_eq!(margin.to_string().parse(), Ok(OffsetMargin(margin)));
        }
        for text in ["999999999", "100000000001", "-1", "2e9", ""] {
            let error = text.parse::<OffsetMargin>().unwrap_err();
            assert!(error.contains("from 1000000000 to 100000000000"), "{text}");
        }
    }
}
