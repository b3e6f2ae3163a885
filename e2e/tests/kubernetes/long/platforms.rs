//! A platform that assigns user ids and injects a sidecar, imitated with an admission policy.

use headwater_crds::Cluster;
use headwater_e2e::kubernetes::{AdmissionPolicy, Kubernetes, NAMESPACE, kubectl};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret, Service};
use kube::ResourceExt as _;
use serde_json::json;

use crate::multi_broker::MultiBroker;

/// The sidecar comes first. Any program would do that runs until it is stopped.
const PLATFORM: &str = r#"[
    JSONPatch{op: "add", path: "/spec/securityContext/runAsUser", value: 1000680000},
    JSONPatch{op: "add", path: "/spec/securityContext/fsGroup", value: 1000680000},
    JSONPatch{op: "add", path: "/spec/containers/0", value: Object.spec.containers{
        name: "proxy", image: object.spec.containers[0].image, imagePullPolicy: "IfNotPresent",
        command: ["headwater-broker", "--data-dir=/dev/shm/proxy", "--form", "--listen=127.0.0.1:0", "--http=127.0.0.1:0"],
        securityContext: Object.spec.containers.securityContext{
            allowPrivilegeEscalation: false,
            capabilities: Object.spec.containers.securityContext.capabilities{drop: ["ALL"]}
        }
    }}
]"#;

const SPEC: &str = "replicas: 3,
    service: {ipFamilyPolicy: PreferDualStack, labels: {team: shop}},
    pod: {
        env: [{name: NO_PROXY, value: .svc}],
        volumes: [{name: scratch, emptyDir: {}}], volumeMounts: [{name: scratch, mountPath: /scratch}]
    }";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes 1.36 and `cargo xtask image`"]
async fn brokers_run_with_an_assigned_user_a_sidecar_and_dual_stack_listeners() {
    let kube = Kubernetes::start().await;
    let _platform = AdmissionPolicy::mutate_pods("shifted", PLATFORM);
    kube.upgrade(&["--set", "userIds=assigned"])
        .expect_success();
    let fixture = MultiBroker::start(&kube, "shifted", SPEC).await;
    let template = kube
        .get::<StatefulSet>(NAMESPACE, "shifted")
        .await
        .spec
        .unwrap()
        .template;
    assert!(
        !json!(template).to_string().contains("65532"),
        "{template:#?}"
    );
    let pod = json!(kube.broker("shifted").await.spec);
    assert_eq!(
        (
            &pod["containers"][0]["name"],
            &pod["securityContext"]["runAsUser"]
        ),
        (&json!("proxy"), &json!(1_000_680_000))
    );
    let log = kubectl(&["logs", "-n", NAMESPACE, "shifted-0", "-c", "broker"]).expect_success();
    assert!(log.contains("[::]:7650"), "{log}");

    let forward = kube.forward("shifted").await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    let labelled =
        json!({"storage": {"labels": {"team": "shop"}}, "config": {"limits.connections_max": 500}});
    fixture.patch_and_await_ready(labelled).await;
    fixture.finish_load(&client, load).await;
    assert_eq!(
        kube.get::<Cluster>(NAMESPACE, "shifted")
            .await
            .status
            .unwrap()
            .updated_replicas,
        Some(3)
    );
    assert_eq!(
        kube.get::<Service>(NAMESPACE, "shifted").await.labels()["team"],
        "shop"
    );
    let claim: PersistentVolumeClaim = kube.get(NAMESPACE, "data-shifted-0").await;
    let secret: Secret = kube.get(NAMESPACE, "shifted-internal").await;
    assert_eq!(claim.labels()["team"], "shop");
    for annotations in [claim.annotations(), secret.annotations()] {
        assert!(annotations["argocd.argoproj.io/sync-options"].contains("Prune=false"));
    }
    fixture.discard().await;
    kube.upgrade(&[]).expect_success();
}
