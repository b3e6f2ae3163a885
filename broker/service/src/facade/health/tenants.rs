//! Health findings for tenants that are close to one of their limits.

use std::collections::BTreeMap;

use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::security::{PrincipalName, QuotaKind};
use headwater_log::TenantUsage;

use crate::facade::Broker;
use crate::runtime::findings::{Finding, FindingReason};

const NEAR_PERCENT: usize = 80;
const FINDINGS_MAX: usize = 100;

impl Broker {
    /// Returns one finding for each tenant.
    pub(super) fn tenant_findings(&self) -> impl Iterator<Item = Finding> + use<> {
        let mut messages = BTreeMap::<PrincipalName, Vec<String>>::new();
        let mut check = |tenant: PrincipalName, used: usize, limit: usize, what: &str| {
            if used > 0 && used * 100 >= limit.saturating_mul(NEAR_PERCENT) {
                messages
                    .entry(tenant)
                    .or_default()
                    .push(format!("{used} of {limit} {what}"));
            }
        };
        let image = self.image();
        let groups = &self.memory.groups;
        let is_local = |it: &u32| self.coordinator(PartitionIdx(*it)) == Some(self.id());
        let coordinators = (0..GROUPS_TOPIC_PARTITIONS).filter(is_local).count();

        let quotas = image.security().namespace_quotas(QuotaKind::Partitions);
        let partitions = quotas.map(|(namespace, quota)| {
            let topics = image.topics_of(namespace, self.default_namespace());
            TenantUsage {
                tenant: namespace.to_owned(),
                used: topics.map(|it| it.partitions.len()).sum(),
                limit: quota as usize,
            }
        });
        for (what, usage) in [
            (
                "bytes for consumer groups (memory.limit_bytes)",
                groups.group_usage(),
            ),
            (
                "bytes for transactional ids (memory.limit_bytes)",
                groups.transaction_usage(coordinators.max(1)),
            ),
            (
                "bytes for idempotent producers (memory.limit_bytes)",
                self.producer_memory.usage(),
            ),
            ("named producers", image.named_producer_usage()),
            (
                "bytes of storage (its quota)",
                self.shared.storage_usage.load().namespaces.clone(),
            ),
            ("partitions (its quota)", partitions.collect()),
        ] {
            for TenantUsage {
                tenant,
                used,
                limit,
            } in usage
            {
                check(PrincipalName::of_namespace(&tenant), used, limit, what);
            }
        }
        let broker_max = self.limits().connections_max;
        for (subject, (count, quota)) in self.connections().counts(image.security()) {
            let (limit, what) = match quota {
                Some(quota) if quota < broker_max as u64 => {
                    (quota as usize, "connections (its quota)")
                }
                _ => (broker_max, "connections (limits.connections_max)"),
            };
            check(subject, count as usize, limit, what);
        }
        messages
            .into_iter()
            .take(FINDINGS_MAX)
            .map(|(tenant, parts)| {
                let message = format!("{tenant} uses {}", parts.join(", and "));
                Finding::new(FindingReason::TenantNearLimit, tenant.as_str(), message)
            })
    }
}
