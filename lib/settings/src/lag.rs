//! Totals of a group's lag. The lag of some partitions may be unknown.

/// A group's lag over all its partitions: either the sum of the lags in records, or the largest lag
/// in time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LagTotal {
    /// The total of the partitions whose lag is known.
    pub known: u64,
    /// Number of partitions whose lag is unknown.
    pub unknown_count: u32,
}

impl LagTotal {
    /// Sums the lags of a group's partitions, in records. A group without partitions has an unknown
    /// lag.
    pub fn sum(parts: impl IntoIterator<Item = impl Into<LagTotal>>) -> LagTotal {
        LagTotal::combine(parts, u64::saturating_add)
    }

    /// Like [`LagTotal::sum`], but takes the maximum. Use it for the ages of lags.
    pub fn max(parts: impl IntoIterator<Item = impl Into<LagTotal>>) -> LagTotal {
        LagTotal::combine(parts, u64::max)
    }

    fn combine(
        parts: impl IntoIterator<Item = impl Into<LagTotal>>,
        combine: fn(u64, u64) -> u64,
    ) -> LagTotal {
        let total = parts.into_iter().map(Into::into).reduce(|a, b| LagTotal {
            known: combine(a.known, b.known),
            unknown_count: a.unknown_count.saturating_add(b.unknown_count),
        });
        total.unwrap_or(None.into())
    }

    pub fn is_complete(self) -> bool {
        self.unknown_count == 0
    }

    /// Returns the total, or a lower bound if some partitions are unknown. A lower bound of 0
    /// becomes `None`, so `Some(0)` always means that nothing is unread.
    pub fn value(self) -> Option<u64> {
        (self.is_complete() || self.known > 0).then_some(self.known)
    }

    /// Returns a text such as `842`, `≥ 842` or `unknown`.
    pub fn format(self, format: impl FnOnce(u64) -> String) -> String {
        match self.value().map(format) {
            Some(text) if self.is_complete() => text,
            Some(text) => format!("≥ {text}"),
            None => "unknown".to_owned(),
        }
    }
}

impl From<Option<u64>> for LagTotal {
    fn from(lag: Option<u64>) -> LagTotal {
        LagTotal {
            known: lag.unwrap_or(0),
            unknown_count: lag.is_none().into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format_count;

    #[test]
    fn a_total_is_zero_only_if_every_lag_is() {
        for (lags, sum, max) in [
            (&[Some(0), Some(0)][..], "0", "0"),
            (&[Some(0), None], "unknown", "unknown"),
            (&[Some(3), None, Some(4)], "≥ 7", "≥ 4"),
            (&[], "unknown", "unknown"),
        ] {
            assert_eq!(LagTotal::sum(lags.to_vec()).format(format_count), sum);
            assert_eq!(LagTotal::max(lags.to_vec()).format(format_count), max);
        }
    }
}
