//! Faults: their probabilities in a run, and how often each was injected, counted at its target.

use std::collections::BTreeMap;
use std::fmt;

use clap::ValueEnum;

use crate::rng::Rng;

/// All injectable faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Fault {
    /// A request to the store failed and had no effect.
    ErrorBefore,
    /// A request to the store took effect, but its response was lost.
    AnswerLost,
    /// A request to the store failed, but took effect much later.
    LateEffect,
    /// The store throttled a request.
    Throttled,
    /// A request to the store was slow.
    Slow,
    /// The store was unavailable, for up to an hour or until faults stop.
    Outage,
    /// Only part of an object became visible.
    HalfObject,
    /// An object was corrupted while it was written.
    CorruptWrite,
    /// One read returned corrupted bytes.
    CorruptRead,
    /// A listing was stale.
    StaleList,
    /// An object was deleted externally.
    ObjectLost,
    /// A stored object's bytes changed later.
    ObjectAltered,
    /// A stored object was truncated later.
    ObjectCut,
    /// The metadata decided on a head, but the response was lost.
    HeadAnswerLost,
    /// A head reached the metadata after its proposer had timed out.
    HeadLate,
    /// A head never reached the metadata.
    HeadLost,
    /// The metadata rejected a head.
    HeadRefused,
    /// A leader's machine lost power.
    PowerLoss,
    /// A leader's process was killed.
    Kill,
    /// A leader was deposed and continued without knowing it.
    Deposed,
    /// Another broker was elected leader.
    Elected,
    /// A broker received no metadata updates for up to two minutes.
    MetadataLate,
    /// A process was paused.
    Frozen,
    /// The local disk was reported as full.
    DiskFull,
    /// The wall clock was reported as suspect.
    ClockSuspect,
}

/// The number of injections of each fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Faults(BTreeMap<Fault, u64>);

impl Faults {
    /// Counts one injection.
    pub fn count(&mut self, fault: Fault) {
        *self.0.entry(fault).or_default() += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Faults) {
        for (&fault, count) in &other.0 {
            *self.0.entry(fault).or_default() += count;
        }
    }

    /// Whether any data was corrupted or lost, in transit or at rest.
    pub fn any_damage(&self) -> bool {
        let kinds = [
            Fault::CorruptRead,
            Fault::ObjectLost,
            Fault::ObjectAltered,
            Fault::ObjectCut,
        ];
        kinds.iter().any(|&fault| self.of(fault) > 0)
    }

    /// Returns how often a fault was injected.
    pub fn of(&self, fault: Fault) -> u64 {
        self.0.get(&fault).copied().unwrap_or_default()
    }

    /// Returns the faults that were never injected.
    pub fn missing(&self) -> Vec<Fault> {
        Fault::value_variants()
            .iter()
            .copied()
            .filter(|&fault| self.of(fault) == 0)
            .collect()
    }
}

impl fmt::Display for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (fault, count) in &self.0 {
            writeln!(f, "  {count:>10}  {fault:?}")?;
        }
        Ok(())
    }
}

/// The probability of each fault in one run, per 1,000 requests. Each run has a different mix,
/// because a fault that is always present hides bugs that only show without it.
#[derive(Clone, Debug, Default)]
pub struct Weather {
    /// [`Fault::ErrorBefore`].
    pub error_before: u64,
    /// [`Fault::AnswerLost`].
    pub response_lost: u64,
    /// [`Fault::LateEffect`].
    pub late_effect: u64,
    /// [`Fault::Throttled`].
    pub throttled: u64,
    /// [`Fault::Slow`].
    pub slow: u64,
    /// [`Fault::HalfObject`].
    pub half_object: u64,
    /// [`Fault::CorruptWrite`].
    pub corrupt_write: u64,
    /// [`Fault::CorruptRead`].
    pub corrupt_read: u64,
    /// [`Fault::StaleList`].
    pub stale_list: u64,
    /// [`Fault::HeadAnswerLost`], [`Fault::HeadLate`] and [`Fault::HeadLost`].
    pub head_lost: u64,
    /// End of the current outage, in virtual milliseconds.
    pub outage_until_ms: u64,
}

impl Weather {
    /// Draws a random mix for a run.
    pub fn draw(rng: &mut Rng) -> Weather {
        let mut rate = |most: u64| match rng.below(2) {
            0 => 0,
            _ => rng.below(most) + 1,
        };
        Weather {
            error_before: rate(80),
            response_lost: rate(80),
            late_effect: rate(60),
            throttled: rate(60),
            slow: rate(40),
            half_object: rate(60),
            corrupt_write: rate(60),
            corrupt_read: rate(40),
            stale_list: rate(600),
            head_lost: rate(200),
            outage_until_ms: 0,
        }
    }

    /// Disables all faults.
    pub fn clear(&mut self) {
        *self = Weather::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_never_struck_is_missing() {
        let mut faults = Faults::default();
        for &fault in Fault::value_variants() {
            assert!(faults.missing().contains(&fault), "{fault:?}");
            faults.count(fault);
            assert!(!faults.missing().contains(&fault), "{fault:?}");
        }
        assert_eq!(faults.missing(), []);
    }
}
