//! Health findings about problems with replication through the bucket.

use headwater_core::metadata::Topic;
use headwater_core::node::transfer::{Failure, Step, uses_bucket};
use headwater_tier::StoreErrorKind;

use crate::facade::Broker;
use crate::runtime::findings::{Finding, FindingReason};

impl Broker {
    pub(super) fn transfer_findings(&self) -> Vec<Finding> {
        let mut findings = self.bypass_findings();
        findings.extend(self.hold_findings());
        findings.extend(self.sweep_finding());
        findings
    }

    fn hold_findings(&self) -> Vec<Finding> {
        let Some(transfers) = &self.transfers else {
            return Vec::new();
        };
        let image = self.image();
        let held = transfers
            .packer
            .held_topics(&image, self.now().monotonic_ms);
        let topics = held.into_iter().filter_map(|id| image.topic_by_id(id));
        let finding = |topic: &Topic| {
            let message = format!(
                "broker {} replicates it directly, because its producers could not keep their rate while commits waited for the bucket",
                self.identity.broker_id
            );
            Finding::new(
                FindingReason::BucketReplicationUnsuitable,
                topic.name.to_string(),
                message,
            )
        };
        topics.map(finding).collect()
    }

    fn sweep_finding(&self) -> Option<Finding> {
        let transfers = self.transfers.as_ref()?;
        let error = transfers.sweep_error()?;
        let location = transfers.location();
        let (message, remedy) = match error.kind {
            StoreErrorKind::NoStore => (
                format!("the bucket for transfer objects, {location}, does not exist: {error}"),
                "create the bucket, or correct that setting on every broker",
            ),
            _ => (
                format!(
                    "transfer objects in {location} cannot be listed or deleted, so any that were written remain: {error}"
                ),
                "check that URL, the store, its retention policy, and the permissions to list and delete. If \
                 listings time out, set tier.transfer_url to a bucket without versioning. Or set the topics' replication transport to direct",
            ),
        };
        let subject = format!("broker {}", self.identity.broker_id);
        let finding = Finding::new(FindingReason::TierUnavailable, subject, message);
        Some(finding.with_remedy(remedy))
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
        let location = transfers.location();
        let describe = |Failure { step, error }| match step {
            Step::Upload => format!(
                "uploads of transfer objects keep failing: {error}; the store is {location}"
            ),
            Step::Download(follower) => {
                format!(
                    "downloads by broker {follower} keep failing: {error}; the store is {location}"
                )
            }
        };
        let failures = transfers.packer.failures(self.clock.now().monotonic_ms);
        failures.into_iter().map(describe).map(finding).collect()
    }
}
