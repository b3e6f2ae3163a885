//! The image's security state, and the quota of partitions.

use super::Image;
use super::brokers::invalid;
use crate::metadata::applied::Applied;
use crate::metadata::entities::Topic;
use crate::metadata::rejected::Rejected;
use crate::names::TopicName;
use crate::security::{ChangeSecurity, Owner, PrincipalName, QuotaKind, Security};

impl Image {
    pub fn security(&self) -> &Security {
        &self.security
    }

    pub(super) fn change_security(&mut self, change: &ChangeSecurity) -> Result<Applied, Rejected> {
        // Reject rules from a mirror that no longer copies ACLs. The mirror may have proposed them
        // just before the copying was turned off.
        if let Some(name) = change.owner.mirror_name()
            && !self.mirror(name)?.config.copies_acls
        {
            return Err(invalid("mirror", name, "it does not copy ACLs"));
        }
        Ok(self.set_security(self.security.with_changes(change)?))
    }

    /// Makes the administrator the owner of the rules that this mirror has copied.
    pub(super) fn release_rules(&mut self, mirror: &str) -> Result<(), Rejected> {
        let owner = Owner::of_mirror(mirror);
        self.set_security(self.security.with_rules_released(&owner)?);
        Ok(())
    }

    fn set_security(&mut self, after: Security) -> Applied {
        if after == self.security {
            return Applied::NoChange;
        }
        self.security = after;
        self.security.revision = self.next_revision();
        Applied::SecurityChanged
    }

    /// Checks that the partition quotas allow `topic` to have `added` more partitions. A topic
    /// `shop.orders` in the default namespace also counts against the quota of the namespace
    /// `shop`.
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

    /// Returns the topics that count against a namespace's quotas. A mirror's reversal keeps a
    /// replaced topic until its successor is filled. That topic does not count, or a tenant above
    /// half its quota could never fill the successor.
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
                .filter(|topic| topic.replacement.is_none())
        })
    }
}
