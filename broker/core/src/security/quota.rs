//! Quotas, and the token bucket that enforces a rate.

use super::{PrincipalName, Security};

numbered! {
    /// The quantity that a quota limits. All but partitions are per broker.
    QuotaKind {
        ProduceBytes = 1 "produce-bytes",
        ConsumeBytes = 2 "consume-bytes",
        Requests = 3 "requests",
        Connections = 4 "connections",
        Partitions = 5 "partitions",
    }
}

impl Security {
    /// Returns the limit of a principal or a namespace. A principal without one has that of `*`.
    pub fn quota(&self, subject: &PrincipalName, kind: QuotaKind) -> Option<u64> {
        let own = |name: &PrincipalName| Some(self.account(name)?.quotas.get(&kind)?.0);
        let default = || own(PrincipalName::everyone()).filter(|_| !subject.is_namespace());
        own(subject).or_else(default)
    }
}

/// Allows a burst of one second. A request is charged in full, and the next one waits for the debt.
#[derive(Clone, Copy, Debug, Default)]
pub struct TokenBucket {
    /// Usage that the rate has not paid for yet, in thousandths.
    used: u64,
    updated_ms: u64,
}

impl TokenBucket {
    /// Charges `amount` against `rate` per second. Returns the milliseconds until the debt is paid.
    pub fn charge(&mut self, amount: u64, rate: u64, now_ms: u64) -> u64 {
        let paid = now_ms.saturating_sub(self.updated_ms).saturating_mul(rate);
        self.updated_ms = self.updated_ms.max(now_ms);
        let unpaid = self.used.saturating_sub(paid);
        self.used = unpaid.saturating_add(amount.saturating_mul(1_000));
        let debt = self.used.saturating_sub(rate.saturating_mul(1_000));
        debt.div_ceil(rate.max(1))
    }
}
