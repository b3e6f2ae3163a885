//! An upgrade of the chart restarts no broker; `spec.version` does.

use headwater_crds::{Cluster, Reason};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE};
use headwater_e2e::required_path;
use serde_json::json;

use crate::multi_broker::MultiBroker;

const VERSION: &str = env!("CARGO_PKG_VERSION");

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and HEADWATER_E2E_EARLIER"]
async fn a_cluster_of_the_earlier_chart_is_upgraded_and_grows_with_its_data() {
    let checkout = required_path(
        "HEADWATER_E2E_EARLIER",
        "a checkout of the last release after `cargo xtask image`",
    );
    let kube = Kubernetes::start().await;
    kube.install_from(&checkout);
    let earlier = MultiBroker::start(&kube, "earlier", "replicas: 1").await;
    let forward = kube.forward("earlier").await;
    let client = forward.client().await;
    let load = earlier.load(&client);
    let pods = earlier.pod_uids().await;

    kube.install();
    earlier.patch(json!({"replicas": 3})).await;
    kube.not_ready::<Cluster>(NAMESPACE, "earlier", Reason::VersionTooOld)
        .await;
    earlier.change(json!({"replicas": 1})).await;
    earlier
        .change_topic(json!({"retention": {"time": "30d"}}))
        .await;
    assert_eq!(earlier.pod_uids().await, pods);

    earlier
        .change(json!({"version": VERSION, "replicas": 3}))
        .await;
    earlier.change_topic(json!({"replicationFactor": 3})).await;
    earlier.finish(&client, load).await;
    earlier.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn three_brokers_keep_their_image_until_a_version_rolls_them() {
    let kube = Kubernetes::start().await;
    // The same image has two tags, which stand in for two releases.
    kube.upgrade(&["--set", &format!("image.tag={VERSION}")])
        .text();
    let three = MultiBroker::start(&kube, "rolled", "replicas: 3").await;
    let forward = kube.forward("rolled").await;
    let client = forward.client().await;
    let load = three.load(&client);
    let before = three.pod_uids().await;
    let untouched = async || {
        three
            .pod_uids()
            .await
            .iter()
            .filter(|uid| before.contains(uid))
            .count()
    };

    kube.upgrade(&[]).text();
    three.change(json!({"replaceAfterSeconds": 600})).await;
    assert_eq!(untouched().await, 3);
    three
        .patch(json!({"version": "no-such-version", "image": {"pullPolicy": "Never"}}))
        .await;
    kube.not_ready::<Cluster>(NAMESPACE, "rolled", Reason::ImagePullFailed)
        .await;
    three.change(json!({"version": null, "image": null})).await;
    assert_eq!(untouched().await, 2);
    three.change(json!({"version": VERSION})).await;
    assert_eq!(untouched().await, 0);
    three.finish(&client, load).await;
    three.discard().await;
}
