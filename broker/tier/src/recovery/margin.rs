//! The size of the gap that a restore or a recovery leaves.

use std::str::FromStr;

use headwater_core::limits::{OFFSET_MARGIN_MAX, RECOVERY_GAP};
use serde::{Deserialize, Serialize};

/// The number of offsets that each partition skips beyond those that the metadata knows to be
/// reserved. It must exceed the records that any partition has received since that metadata.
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
