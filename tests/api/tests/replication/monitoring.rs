//! The metrics of a cluster, and the dashboard and alerts of the Helm chart that use them.

use headwater_api_tests::cluster::{empty_dir, start, wait_for_partitions};
use headwater_broker::runtime::metrics::{GroupLag, GroupTopic};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_test_support::chart::{self, Query, ScrapedMetrics};

use super::*;

#[tokio::test]
async fn the_chart_uses_only_metrics_and_labels_that_a_broker_exposes() {
    let mut harness = Harness::start().await;
    harness.create("orders", 1).await;
    harness.produce("orders", 0, &["a"]).await;
    let beyond_the_end = harness.fetch("orders", 0, offset(9)).await.unwrap();
    assert!(beyond_the_end.error.is_some());
    harness
        .await_samples(&["brokers 1", "quorum_has_leader 1", "leaders 1"])
        .await;
    // The broker measures the lag of real groups only every 15 seconds.
    let group = GroupTopic {
        namespace: "default".to_owned(),
        group: "billing".to_owned(),
        topic: "default/orders".to_owned(),
    };
    let groups = &harness.broker.metrics().groups;
    let text = loop {
        groups.update(1, [(group.clone(), GroupLag::default())].into());
        let text = harness.scrape().await;
        if text.matches("\"billing\"").count() >= 2 {
            break text;
        }
    };

    let monitor = chart::broker_pod_monitor();
    let added = &monitor["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["targetLabel"];
    let scraped = ScrapedMetrics::new(&text, &["namespace", "pod", added.as_str().unwrap()]);
    for query in chart::queries()
        .iter()
        .filter(|query| !query.is_for_operator())
    {
        assert_eq!(scraped.check(query), Ok(()), "{}", query.expr);
    }
}

#[test]
fn the_query_check_detects_wrong_metrics_labels_and_values() {
    let scraped = ScrapedMetrics::new("lag{pod=\"x\",group=\"a\"} 1\n", &["pod"]);
    for (expr, text, expected) in [
        ("max by (exported_pod) (lag{pod=\"$pod\"})", "", None),
        ("rate(lag[5m]) / lags", "", Some("no metric lags")),
        ("lag{topic=\"a\"}", "", Some("no label topic")),
        ("lag{group=~\"a|b\"}", "", Some("no value b")),
        ("sum by (topic) (lag)", "", Some("no label topic")),
        ("lag", "{{ $labels.topic }}", Some("no label topic")),
        (
            "sum by (group) (lag)",
            "{{pod}}",
            Some("the result drops pod"),
        ),
        ("sum(lag)", "{{pod}}", Some("the result drops pod")),
    ] {
        let query = Query {
            expr: expr.to_owned(),
            text: text.to_owned(),
        };
        assert_eq!(scraped.check(&query).err().as_deref(), expected, "{expr}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_show_a_stopped_broker_and_then_the_lost_quorum() {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    for (name, partitions, replicas, minimum) in
        [("single", 3, 1, 1), ("strict", 2, 3, 3), ("usual", 4, 3, 2)]
    {
        let topic = v1::Topic {
            name: name.to_owned(),
            partitions,
            replication_factor: replicas,
            config: Some(v1::TopicConfig {
                min_in_sync_replicas: Some(minimum),
                ..v1::TopicConfig::default()
            }),
            ..v1::Topic::default()
        };
        let request = CreateTopicRequest {
            extended_config: None,
            topic: Some(topic),
            validate_only: false,
        };
        brokers[0].topics.create_topic(request).await.unwrap();
        wait_for_partitions(&brokers[0], name, |partition| {
            partition.isr.len() == replicas as usize
        })
        .await;
    }
    let healthy = [
        "brokers 3",
        "brokers_fenced 0",
        "quorum_voters 3",
        "partitions_without_leader 0",
        "partitions_below_min_in_sync 0",
        "partitions_under_replicated 0",
    ];
    brokers[0].await_samples(&healthy).await;

    brokers.remove(2).broker.stop().await.unwrap();
    let degraded = [
        "brokers_fenced 1",
        "quorum_has_leader 1",
        "partitions_without_leader 1",
        "partitions_below_min_in_sync 2",
        "partitions_under_replicated 6",
        "findings_by_reason{reason=\"NO_LEADER\",severity=\"critical\"} 1",
    ];
    for broker in &brokers {
        broker.await_samples(&degraded).await;
    }

    brokers.remove(1).broker.stop().await.unwrap();
    brokers[0].await_samples(&["quorum_has_leader 0"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lag_counts_partitions_that_the_coordinator_does_not_hold() {
    let mut brokers = start(vec![empty_dir(), empty_dir()]).await;
    brokers[0]
        .await_samples(&["brokers 2", "brokers_fenced 0"])
        .await;
    let topic = Some(v1::Topic {
        name: "single".to_owned(),
        partitions: 2,
        replication_factor: 1,
        ..v1::Topic::default()
    });
    brokers[0]
        .topics
        .create_topic(CreateTopicRequest {
            extended_config: None,
            topic,
            validate_only: false,
        })
        .await
        .unwrap();
    wait_for_partitions(&brokers[1], "single", |_| true).await;
    let mut commit = v1::CommitOffsetsRequest {
        group: "billing".to_owned(),
        ..Default::default()
    };
    for partition in 0..2 {
        brokers[0]
            .produce("single", partition, &["a", "b", "c"])
            .await;
        commit.offsets.push(v1::GroupOffset {
            topic: "single".to_owned(),
            partition,
            offset: 1,
            ..Default::default()
        });
    }
    GroupServiceClient::new(brokers[0].channel.clone())
        .commit_offsets(commit)
        .await
        .unwrap();
    let lag =
        [r#"group_lag_records{namespace="default",group="billing",topic="default/single"} 4"#];
    tokio::select! {
        () = brokers[0].await_samples(&lag) => {}
        () = brokers[1].await_samples(&lag) => {}
    }
}

#[tokio::test]
async fn the_http_port_responds_while_the_client_ports_are_at_their_limit() {
    let harness = Harness::start_with(&[("limits.connections_max", "20")]).await;
    let mut clients = Vec::new();
    for _ in 0..30 {
        let client = tokio::net::TcpStream::connect(harness.broker.client_address());
        clients.push(client.await.unwrap());
    }
    // The harness holds one connection.
    let samples = ["connections 20", "connections_refused_total 11"];
    harness.await_samples(&samples).await;
}
