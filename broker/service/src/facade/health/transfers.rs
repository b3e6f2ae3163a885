//! Health findings about problems with replication through the bucket.

use headwater_core::node::transfer::{Failure, Step, uses_bucket};

use crate::facade::Broker;
use crate::runtime::findings::{Finding, FindingReason};

impl Broker {
    pub(super) fn transfer_findings(&self) -> Vec<Finding> {
        let mut findings = self.bypass_findings();
        findings.extend(self.sweep_finding());
        findings
    }

    fn sweep_finding(&self) -> Option<Finding> {
        let error = self.transfers.as_ref()?.sweep_error()?;
        let finding = Finding::new(
            FindingReason::TierUnavailable,
            format!("broker {}", self.identity.broker_id),
            format!("transfer objects cannot be deleted, and accumulate in the bucket: {error}"),
        );
        Some(finding.with_remedy(
            "check the store, its retention policy, and the permissions to list and delete. If \
             listings time out, set tier.transfer_url to a bucket without versioning. Or set the topics' replication transport to direct",
        ))
    }

    fn bypass_findings(&self) -> Vec<Finding> {
        let image = self.image();
        let own_id = self.identity.broker_id;
        let Some(topic) = image
            .topics()
            .find(|it| uses_bucket(it) && it.replication_factor > 1)
        else {
            return Vec::new();
        };
        let finding = |message: String| {
            Finding::new(
                FindingReason::BucketReplicationBypassed,
                format!("broker {own_id}"),
                message,
            )
        };
        let lacks = |missing: &str, remedy: &str| {
            let message = format!(
                "topic {} should replicate through the bucket, but this broker has no {missing}",
                topic.name
            );
            vec![finding(message).with_remedy(remedy)]
        };
        let Some(transfers) = &self.transfers else {
            return lacks(
                "shared tier",
                "set tier.url to the same bucket on all brokers",
            );
        };
        if image.broker(own_id).is_some_and(|it| it.rack.is_empty()) {
            return lacks("rack", "set rack to the broker's zone");
        }
        let describe = |Failure { step, error }| match step {
            Step::Upload => format!("uploads of transfer objects keep failing: {error}"),
            Step::Download(follower) => {
                format!("downloads by broker {follower} keep failing: {error}")
            }
        };
        let failures = transfers.packer.failures(self.clock.now().monotonic_ms);
        failures.into_iter().map(describe).map(finding).collect()
    }
}
