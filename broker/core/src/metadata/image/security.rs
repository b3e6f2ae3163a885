//! The image's security state, and the quota of partitions.

use super::Image;
use crate::metadata::applied::Applied;
use crate::metadata::entities::Topic;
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

    /// Checks that `topic` may have `added` more partitions. A topic `shop.orders` of the default
    /// namespace counts for the namespace `shop` too.
    pub fn check_partition_quota(
        &self,
        topic: &TopicName,
        added: u32,
        default_namespace: &str,
    ) -> Result<(), Rejected> {
        let prefix = topic.name().split_once('.').map(|(prefix, _)| prefix);
        let prefix = prefix.filter(|_| topic.namespace() == default_namespace);
        for namespace in std::iter::once(topic.namespace()).chain(prefix) {
            let subject = PrincipalName::of_namespace(namespace);
            let quota = self.security.quota(&subject, QuotaKind::Partitions);
            let Some(limit) = quota.filter(|_| added > 0) else {
                continue;
            };
            let topics = self.topics_of(namespace, default_namespace);
            let count: usize = topics.map(|it| it.partitions.len()).sum();
            if count as u64 + u64::from(added) > limit {
                return Err(Rejected::LimitExceeded {
                    what: format!("the partitions of namespace {namespace}").into(),
                    limit,
                    remedy: format!("it has {count}; delete topics, or raise its quota").into(),
                });
            }
        }
        Ok(())
    }

    /// Returns the topics that count against a namespace's quotas.
    pub fn topics_of(
        &self,
        namespace: &str,
        default_namespace: &str,
    ) -> impl Iterator<Item = &Topic> {
        let dotted =
            (namespace != default_namespace).then(|| format!("{default_namespace}/{namespace}."));
        let prefixes = std::iter::once(format!("{namespace}/")).chain(dotted);
        prefixes.flat_map(|prefix| {
            let topics = self.topics.range(TopicName::lower_bound(&prefix)..);
            topics
                .take_while(move |(name, _)| name.as_str().starts_with(&prefix))
                .map(|(_, topic)| topic.as_ref())
        })
    }
}
