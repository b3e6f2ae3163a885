//! The image's security state, and the quota of partitions.

use super::Image;
use crate::metadata::applied::Applied;
use crate::metadata::rejected::Rejected;
use crate::names::TopicName;
use crate::security::{ChangeSecurity, PrincipalName, QuotaKind, Security};

impl Image {
    pub fn security(&self) -> &Security {
        &self.security
    }

    pub(super) fn change_security(&mut self, change: &ChangeSecurity) -> Result<Applied, Rejected> {
        let after = self.security.with_changes(change)?;
        if after == self.security {
            return Ok(Applied::NoChange);
        }
        self.security = after;
        self.security.revision = self.next_revision();
        Ok(Applied::SecurityChanged)
    }

    /// Checks that the namespace of `topic` may have `added` more partitions.
    pub(super) fn check_partition_quota(
        &self,
        topic: &TopicName,
        added: u32,
    ) -> Result<(), Rejected> {
        let namespace = topic.namespace();
        let subject = PrincipalName::of_namespace(namespace);
        let quota = self.security.quota(&subject, QuotaKind::Partitions);
        let Some(limit) = quota.filter(|_| added > 0) else {
            return Ok(());
        };
        let before = self.topics.range(..topic.clone()).rev();
        let after = self.topics.range(topic.clone()..);
        let before = before.take_while(|(name, _)| name.namespace() == namespace);
        let after = after.take_while(|(name, _)| name.namespace() == namespace);
        let count: usize = before.chain(after).map(|(_, it)| it.partitions.len()).sum();
        if count as u64 + u64::from(added) <= limit {
            return Ok(());
        }
        Err(Rejected::LimitExceeded {
            what: format!("the partitions of namespace {namespace}").into(),
            limit,
            remedy: format!("it has {count}; delete topics, or raise its quota").into(),
        })
    }
}
