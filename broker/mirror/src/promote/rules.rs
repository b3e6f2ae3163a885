//! Finds the rules that would keep every client from writing to a promoted topic.

use headwater_core::metadata::Image;
use headwater_core::security::{Action, PrincipalName, ResourceKind, Rule};

use crate::links::Linked;

/// Returns a message for each rule that denies everyone to write to one of these topics.
///
/// A cutover denies writes at the source, and a mirror that copies ACLs copies that rule too. The
/// rule stays when the mirror stops copying ACLs, so its owner does not matter. A rule for a single
/// principal is no such sign, because it may be meant to last.
pub(super) fn denied_writes(image: &Image, mirror: &str, topics: &[Linked<'_>]) -> Vec<String> {
    let everyone = image.security().account(PrincipalName::everyone());
    let rules = everyone.iter().flat_map(|it| it.rules.iter());
    let describe = |rule: &Rule| {
        let (_, link) = topics.iter().find(|it| denies(rule, **it))?;
        Some(format!(
            "topic {} would accept no writes here, because everyone has the rule `{rule}`; run `headwater mirror edit {mirror} --copy-acls=false`, and remove the rule with `headwater user revoke`",
            link.source_name
        ))
    };
    rules.filter_map(|(rule, _)| describe(rule)).collect()
}

/// A copied rule has no namespace, and names a topic as the source does.
fn denies(rule: &Rule, (topic, link): Linked<'_>) -> bool {
    let topic = match rule.namespace.as_str() {
        "" => link.source_name.as_str(),
        namespace if namespace == topic.name.namespace() => topic.name.name(),
        _ => return false,
    };
    let is_named = if rule.is_prefix {
        topic.starts_with(&rule.name)
    } else {
        topic == rule.name
    };
    rule.is_deny
        && rule.kind == ResourceKind::Topic
        && matches!(rule.action, Action::Write | Action::All)
        && is_named
}
