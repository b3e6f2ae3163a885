//! Enforces quotas. A request over a rate is delayed before it reserves memory.

use std::time::Duration;

use headwater_core::security::QuotaKind;

use super::{Broker, FetchRequest, FetchedPartition};
use crate::runtime::auth::{Action, AuditEvent, AuditKind, ConnectionPermit, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{FETCH_QUOTA_SECONDS, THROTTLE_STEP, THROTTLED_BYTES_MAX};
use crate::runtime::memory::ResponseMemory;

impl Broker {
    /// Charges the principal and its namespace. Returns the time until their debts are paid.
    pub fn charge(&self, principal: &Principal, kind: QuotaKind, amount: usize) -> Duration {
        let image = self.image();
        let delays = principal.usage().iter().filter_map(|(subject, usage)| {
            let rate = image
                .security()
                .quota_among(subject, principal.subjects(), kind)?;
            Some(usage.charge(kind, amount as u64, rate, self.now().monotonic_ms))
        });
        let delay_ms = delays.max().unwrap_or_default();
        if delay_ms > 0 && amount > 0 {
            self.metrics.security.throttled_requests.inc();
        }
        Duration::from_millis(delay_ms)
    }

    /// Waits until earlier debts are paid, and then charges `amount`.
    pub async fn throttle(
        &self,
        principal: &Principal,
        kind: QuotaKind,
        amount: usize,
    ) -> Duration {
        loop {
            let debt = self.charge(principal, kind, 0);
            if debt.is_zero() {
                return self.charge(principal, kind, amount);
            }
            tokio::time::sleep(debt.min(THROTTLE_STEP)).await;
        }
    }

    /// Throttles a produce call that is already in memory. Waiting before it is read would let the
    /// unread calls fill their connection's window, and starve the one whose turn it is.
    pub async fn throttle_received(
        &self,
        principal: &Principal,
        bytes: usize,
    ) -> Result<(), BrokerError> {
        let kind = QuotaKind::ProduceBytes;
        let own = principal
            .usage()
            .first()
            .filter(|_| self.quota(principal, kind).is_some());
        let Some((_, usage)) = own else {
            return Ok(());
        };
        let _held = usage.hold_throttled(bytes).ok_or(BrokerError::Throttled {
            limit: THROTTLED_BYTES_MAX,
        })?;
        tokio::select! {
            biased;
            revoked = self.wait_for_revocation(principal) => Err(revoked.into()),
            _ = self.throttle(principal, kind, bytes) => Ok(()),
        }
    }

    /// Returns the lowest limit that applies to a principal.
    pub fn quota(&self, principal: &Principal, kind: QuotaKind) -> Option<u64> {
        let (image, subjects) = (self.image(), principal.usage().iter());
        subjects
            .filter_map(|(subject, _)| {
                image
                    .security()
                    .quota_among(subject, principal.subjects(), kind)
            })
            .min()
    }

    /// Counts a connection against the quotas and the broker's limit for as long as the permits live.
    pub fn count_connection(
        &self,
        principal: &Principal,
    ) -> Result<Vec<ConnectionPermit>, BrokerError> {
        let image = self.image();
        let permits = principal.usage().iter().map(|(subject, usage)| {
            let limit =
                image
                    .security()
                    .quota_among(subject, principal.subjects(), QuotaKind::Connections);
            usage
                .connect(limit)
                .ok_or_else(|| BrokerError::TooManyConnections {
                    subject: subject.to_string(),
                    limit: limit.unwrap_or_default(),
                })
        });
        let permits: Result<Vec<_>, BrokerError> = permits.collect();
        let subjects: Vec<_> = principal.subjects().cloned().collect();
        let over_share = |count: usize| {
            self.metrics.connections_rejected.inc();
            BrokerError::ConnectionsFull {
                count,
                limit: self.limits().connections_max,
            }
        };
        let is_administrator = || self.allows(principal, Action::Alter, Resource::Cluster);
        let assign = || {
            self.connections()
                .assign(&principal.client().status, subjects, is_administrator)
        };
        let counted = permits.and_then(|it| assign().map(|()| it).map_err(over_share));
        counted.inspect_err(|error| {
            self.audit(image.security(), || AuditEvent {
                allowed: false,
                reason: error.to_string(),
                ..AuditEvent::new(
                    AuditKind::Login,
                    principal.to_string(),
                    principal.client(),
                    "connect".to_owned(),
                )
            });
        })
    }

    /// Like [`Broker::read_for`], for records that are then sent to the client.
    pub async fn fetch_for(
        &self,
        principal: &Principal,
        request: FetchRequest,
    ) -> (Vec<FetchedPartition>, ResponseMemory) {
        let (fetched, memory) = self.read_uncharged(principal, request).await;
        self.charge_sent(principal, &fetched);
        (fetched, memory)
    }

    /// Counts records that are sent to a client, in its quota and in the traffic between zones.
    pub(super) fn charge_sent(&self, principal: &Principal, fetched: &[FetchedPartition]) {
        let bytes = fetched.iter().map(FetchedPartition::bytes).sum();
        self.charge(principal, QuotaKind::ConsumeBytes, bytes);
        self.observe_sent(principal, bytes);
    }

    /// Like [`Broker::fetch`], for a client. Withholds the records that it may no longer read, and
    /// charges it for the others.
    pub async fn read_for(
        &self,
        principal: &Principal,
        request: FetchRequest,
    ) -> (Vec<FetchedPartition>, ResponseMemory) {
        let (fetched, memory) = self.read_uncharged(principal, request).await;
        let bytes = fetched.iter().map(FetchedPartition::bytes).sum();
        self.charge(principal, QuotaKind::ConsumeBytes, bytes);
        (fetched, memory)
    }

    /// Like [`Broker::read_for`], but does not charge the client's quota. The caller discards some
    /// of the records, and charges the quota for the rest itself.
    pub(super) async fn read_uncharged(
        &self,
        principal: &Principal,
        mut request: FetchRequest,
    ) -> (Vec<FetchedPartition>, ResponseMemory) {
        if let Some(rate) = self.quota(principal, QuotaKind::ConsumeBytes) {
            let bytes_max =
                usize::try_from(rate.saturating_mul(FETCH_QUOTA_SECONDS)).unwrap_or(usize::MAX);
            request.bytes_max = request.bytes_max.min(bytes_max);
            request.bytes_min = request.bytes_min.min(bytes_max);
        }
        let entries = request.entries.iter();
        let keys: Vec<_> = entries
            .map(|it| Some(it.as_ref().ok()?.partition.key()))
            .collect();
        let (mut fetched, memory) = self.fetch(principal.tenant(), request).await;
        for (key, fetched) in keys.into_iter().zip(&mut fetched) {
            if let Some(key) = key.filter(|_| fetched.bytes() > 0)
                && let Err(denied) = self.reauthorize(principal, Action::Read, key)
            {
                *fetched = FetchedPartition::failed(denied);
            }
        }
        (fetched, memory)
    }
}
