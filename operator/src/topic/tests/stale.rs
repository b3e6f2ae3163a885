//! Tests that the operator acts on the latest resource, because its cache may be stale.

use headwater_crds::{Topic, TopicStatus};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::json;

use super::topic;
use crate::fake::context;
use crate::topic::{Error, reconcile_once, report_error};

const PATH: &str = "/apis/headwater.dev/v1alpha1/namespaces/shop/topics/orders";

/// Returns a Topic resource that is bound to a topic.
fn bound_topic() -> Topic {
    let status = TopicStatus {
        topic_id: Some("id".to_owned()),
        ..TopicStatus::default()
    };
    Topic {
        status: Some(status),
        ..topic("")
    }
}

#[tokio::test]
async fn a_deleted_or_recreated_resource_is_not_reconciled() {
    let mut another = topic("");
    another.metadata.uid = Some("b".to_owned());
    for (stored, expects_write) in [
        (None, false),
        (Some(another), false),
        (Some(topic("")), true),
    ] {
        let objects = stored.map(|topic| (PATH.to_owned(), json!(topic)));
        let (context, log) = context(objects.into_iter().collect());
        reconcile_once(&topic(""), &context).await.unwrap();
        // Any reconciliation is visible as a status write, which reports that the Cluster's
        // namespace is not managed.
        assert_eq!(!log.writes().is_empty(), expects_write);
    }
}

#[tokio::test]
async fn a_new_topic_of_an_unmanaged_cluster_is_left_to_other_operators() {
    for (age_s, writes_status) in [(0, false), (60, true)] {
        let mut new = topic("");
        let created = Timestamp::now() - SignedDuration::from_secs(age_s);
        new.metadata.creation_timestamp = Some(Time(created));
        let (context, log) = context(vec![(PATH.to_owned(), json!(new))]);
        reconcile_once(&new, &context).await.unwrap();
        assert_eq!(!log.writes().is_empty(), writes_status, "{age_s} s old");
    }
}

#[tokio::test]
async fn reporting_an_error_keeps_the_topic_id() {
    let (context, log) = context(vec![(PATH.to_owned(), json!(bound_topic()))]);
    report_error(&topic(""), &context, &Error::Timeout)
        .await
        .unwrap();
    let writes = log.writes();
    let [(_, path, patch)] = &writes[..] else {
        panic!("{writes:?}");
    };
    assert_eq!(path, &format!("{PATH}/status"));
    assert_eq!(patch["status"]["topicId"], "id");
}
