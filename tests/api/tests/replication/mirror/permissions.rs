//! What a login cannot see does not count as copied or saved.

use headwater_core::security::{Action, ResourceKind, Rule};
use headwater_proto::v1::DeliveryOutcome::{Accept, Reject};

use super::queues::{await_start, start_with_queue};
use super::*;

fn deny_rule(kind: ResourceKind, action: Action, name: &str) -> Rule {
    Rule {
        kind,
        is_prefix: false,
        name: name.to_owned(),
        namespace: String::new(),
        action,
        is_deny: true,
    }
}

async fn deny(harness: &Harness, rule: &Rule) {
    let change = PrincipalChange::AddRule(rule.clone());
    change_principal(harness, PrincipalName::everyone().clone(), change).await;
}

async fn revoke(harness: &Harness, rule: Rule) {
    let change = PrincipalChange::RemoveRule(rule);
    change_principal(harness, PrincipalName::everyone().clone(), change).await;
}

#[tokio::test]
async fn a_queue_whose_settings_are_hidden_discards_no_failed_record_after_a_failover() {
    let (source, sources) = start_with_queue().await;
    let rule = deny_rule(ResourceKind::Group, Action::DescribeConfigs, "q");
    deny(&source, &rule).await;
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 0).await;
    drop(source);
    let warnings = copy.promote(true).await.warnings.concat();
    assert!(
        warnings.contains("settings were never copied"),
        "{warnings}"
    );
    let jobs = copy.pull("q", 2).await;
    copy.finish(&jobs[..1], Reject).await;
    copy.finish(&jobs[1..], Accept).await;
    assert_eq!(copy.queue("q").await.partitions[0].start_offset, 0);
}

#[tokio::test]
async fn a_queue_gets_its_settings_once_the_login_may_read_them() {
    let (source, sources) = start_with_queue().await;
    let settings = source.queue("q").await.settings;
    let rule = deny_rule(ResourceKind::Group, Action::DescribeConfigs, "q");
    deny(&source, &rule).await;
    let copy = start_copy(&sources, &[]).await;
    assert_ne!(await_start(&copy, "", "q", 0).await.settings, settings);
    revoke(&source, rule).await;
    assert_eq!(await_start(&copy, "", "q", 2).await.settings, settings);
}

#[tokio::test]
async fn a_hidden_dead_letter_topic_holds_its_queue_and_blocks_a_planned_promotion() {
    let (source, sources) = start_with_queue().await;
    deny(
        &source,
        &deny_rule(ResourceKind::Topic, Action::All, "q.dlq"),
    )
    .await;
    let copy = start_copy(&sources, &[]).await;
    await_start(&copy, "", "q", 0).await;
    let blockers = copy.promote(false).await.blockers.concat();
    assert!(blockers.contains("dead-letter topic q.dlq"), "{blockers}");
}

#[tokio::test]
async fn a_reversals_plan_needs_the_permissions_of_the_whole_reversal() {
    let mut old = Harness::start_with(&[]).await;
    let topic_id = old.create("t", 1).await.topic_id;
    old.produce("t", 0, &["copied", "uncopied"]).await;
    let request = message!(PlanReversalRequest {
        topic_id,
        promoted_ends: [1],
        config: everything()
    });
    for (action, topic, refused) in [
        (Action::Describe, "never-copied", "all topics"),
        (Action::Delete, "t", "delete"),
    ] {
        let rule = deny_rule(ResourceKind::Topic, action, topic);
        deny(&old, &rule).await;
        let status = old
            .mirrors()
            .plan_reversal(request.clone())
            .await
            .unwrap_err();
        assert_eq!(status.code(), tonic::Code::PermissionDenied);
        assert!(status.message().contains(refused), "{status:?}");
        revoke(&old, rule).await;
    }
    let plan = old.mirrors().plan_reversal(request).await.unwrap();
    assert_eq!(plan.into_inner().step(), v1::ReversalStep::Replace);
}
