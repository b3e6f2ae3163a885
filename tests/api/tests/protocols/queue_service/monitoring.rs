//! The metrics and findings of queues. They share a test, because a sample takes 15 seconds.

use super::*;

fn sample(metric: &str, queue: &str, state: &str, value: u64) -> String {
    let labels =
        format!(r#"namespace="default",queue="{queue}",topic="default/jobs",state="{state}""#);
    format!(
        "queue_{metric}{{{}}} {value}",
        labels.replace(r#",state="""#, "")
    )
}

#[tokio::test]
async fn metrics_and_findings_need_no_connected_worker() {
    let mut harness = Harness::start().await;
    let settings = message!(QueueSettings {
        backoff_ms: 0,
        lock_duration_ms: 600_000
    });
    harness.create_jobs(&["x"; 110], settings).await;
    for (queue, settings) in [
        ("idle", v1::QueueSettings::default()),
        (
            "late",
            message!(QueueSettings {
                start: "latest".to_owned()
            }),
        ),
        (
            "full",
            message!(QueueSettings {
                max_unfinished: 100,
                backoff_ms: 600_000
            }),
        ),
        ("blocked", v1::QueueSettings::default()),
        ("lossy", dead_letters_in("")),
    ] {
        harness.declare(queue, &["jobs"], settings).await.unwrap();
    }
    harness
        .topics
        .delete_topic(message!(DeleteTopicRequest {
            name: "blocked.dlq"
        }))
        .await
        .unwrap();
    for (queue, count, outcome) in [
        ("jobs", 3, Release),
        ("jobs", 3, Reject),
        ("jobs", 4, Renew),
        ("full", 100, Release),
        ("blocked", 2, Reject),
        ("lossy", 5, Reject),
    ] {
        harness.process(queue, count, outcome).await;
    }
    harness.delete_jobs_before(2).await;
    // Add a partition. No worker fetches from it, so no queue gets a start offset in it.
    let topic = message!(Topic {
        name: "jobs",
        partitions: 2
    });
    let update_mask = prost_types::FieldMask {
        paths: vec!["partitions".to_owned()],
    };
    harness
        .topics
        .update_topic(message!(UpdateTopicRequest { topic, update_mask }))
        .await
        .unwrap();
    harness.produce("jobs", 1, &["x"; 7]).await;
    assert_eq!(harness.queue("late").await.backlog, Some(7));

    let samples = [
        sample("backlog_records", "idle", "", 115),
        sample("backlog_records", "late", "", 7),
        sample("backlog_records", "jobs", "", 114),
        sample("unfinished_records", "jobs", "locked", 4),
        sample("unfinished_records", "full", "delayed", 100),
        sample("unfinished_records", "blocked", "failed", 2),
        sample("redeliveries_total", "jobs", "", 3),
        sample("dead_letters_total", "jobs", "", 3),
        sample("discarded_records_total", "lossy", "", 5),
    ];
    harness
        .await_samples(&samples.each_ref().map(String::as_str))
        .await;
    let text = harness.scrape().await;
    let ages = text.lines().filter(|it| {
        it.starts_with("headwater_queue_oldest_age_seconds{") && !it.ends_with(" 0.0")
    });
    assert_eq!(ages.count(), 6, "{text}");
    assert!(!text.contains("headwater_group_lag_records{"), "{text}");

    let health = harness
        .cluster
        .get_health(v1::GetHealthRequest {})
        .await
        .unwrap()
        .into_inner();
    let findings = health
        .findings
        .iter()
        .filter_map(|it| Some((&*it.reason, it.subject.strip_prefix("default/")?)));
    let mut findings = Vec::from_iter(findings);
    findings.sort_unstable();
    assert_eq!(
        findings,
        [
            ("DEAD_LETTERS_BLOCKED", "blocked"),
            ("QUEUE_FULL", "full"),
            ("QUEUE_RECORDS_REMOVED", "idle")
        ]
    );

    assert_ne!(
        harness.queue("blocked").await.partitions[0].dead_letter_error,
        ""
    );
    harness
        .declare("blocked", &[], Default::default())
        .await
        .unwrap();
    harness.await_backlog("blocked", 115).await;
}
