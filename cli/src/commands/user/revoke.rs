//! `headwater user revoke`. It removes all the named rules, or none.

use headwater_client::Admin;
use headwater_client::types::{Action, Role, Rule, SecurityChangeKind};

use super::rules::{action_name, in_kafka_spelling, kind_name};
use super::{apply, change, default_namespace, find};
use crate::failure::{Exit, Failure, Outcome};
use crate::session::Session;

/// The actions that all roles share.
const VIEW: [Action; 2] = [Action::Describe, Action::DescribeConfigs];

pub(super) async fn run(
    admin: &Admin,
    principal: &str,
    rules: Vec<Rule>,
    session: &Session,
) -> Outcome {
    let stored_name = if principal == "ANONYMOUS" {
        "anonymous"
    } else {
        principal
    };
    let stored = find(admin, stored_name).await?.unwrap_or_default().rules;
    let default_namespace = default_namespace(admin).await?;
    let mut changes = Vec::new();
    for rule in &rules {
        let removed = select(&stored, rule, &default_namespace);
        if removed.is_empty() {
            return Err(Failure::new(format!("{principal} has no such rule"))
                .why(format!(
                    "none names {}, so nothing was removed",
                    describe(rule)
                ))
                .exit(Exit::NotFound)
                .fix(format!(
                    "`headwater user describe {principal}` shows its rules"
                )));
        }
        changes.extend(
            removed
                .into_iter()
                .map(|it| change(principal, SecurityChangeKind::RemoveRule(it.clone()))),
        );
    }
    apply(admin, "remove the rules", changes).await?;
    session.ui.note(format!("rules of {principal} removed"));
    for rule in rules.iter().filter(|it| !it.deny) {
        // Check whether other rules still grant the access. Ignore a failure of this check, which
        // is expected if the caller has just revoked its own permission, or if the prefix is empty.
        let action = main_action(rule);
        let name = qualified_name(rule);
        if let Ok(remaining) = admin
            .check_permission(Some(principal), action, rule.kind(), &name)
            .await
            && remaining.allowed
        {
            let warning = session.ui.err.yellow("warning:");
            session.ui.note(format!(
                "{warning} {} is still allowed ({})",
                describe(rule),
                remaining.explanation
            ));
        }
    }
    Ok(())
}

/// Returns the stored rules to remove. A role is stored as one rule per action, and all roles
/// include the actions in [`VIEW`]. So revoking the produce role keeps the rules for `VIEW` if the
/// user can still consume, and vice versa.
fn select<'a>(stored: &'a [Rule], revoked: &Rule, default_namespace: &str) -> Vec<&'a Rule> {
    let target = |rule: &Rule| {
        let it = in_kafka_spelling(rule, default_namespace);
        // A rule for the cluster is stored as an empty prefix, so treat an empty name as a prefix.
        (
            it.kind,
            it.deny,
            it.prefix || it.name.is_empty(),
            it.namespace,
            it.name,
        )
    };
    let mut rules: Vec<&Rule> = stored
        .iter()
        .filter(|it| target(it) == target(revoked))
        .collect();
    let has = |action: Action| rules.iter().any(|it| it.action() == action);
    let main = main_action(revoked);
    let has_main = has(main_action(revoked));
    let removes_view = match revoked.role() {
        Role::View => true,
        Role::Produce => !has(Action::Read),
        Role::Consume => !has(Action::Write),
        Role::Admin | Role::Unspecified => false,
    };
    rules.retain(|it| {
        has_main && (it.action() == main || (removes_view && VIEW.contains(&it.action())))
    });
    rules
}

/// Returns the rule's action. If the rule names a role instead, returns that role's characteristic
/// action, such as `Write` for `Produce`.
fn main_action(rule: &Rule) -> Action {
    match rule.role() {
        Role::Unspecified => rule.action(),
        Role::View => Action::Describe,
        Role::Produce => Action::Write,
        Role::Consume => Action::Read,
        Role::Admin => Action::All,
    }
}

fn qualified_name(rule: &Rule) -> String {
    let slash = if rule.namespace.is_empty() { "" } else { "/" };
    format!("{}{slash}{}", rule.namespace, rule.name)
}

fn describe(rule: &Rule) -> String {
    let action = action_name(main_action(rule));
    let kind = kind_name(rule.kind());
    let star = if rule.prefix { "*" } else { "" };
    format!("{action} on {kind} {}{star}", qualified_name(rule))
        .trim_end()
        .to_owned()
}
