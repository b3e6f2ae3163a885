//! For each cause that keeps a pod from running, the status names the node and the cause, and its
//! remedy makes the Cluster ready.

use headwater_crds::{BrokerStatus, NodeState};
use serde_json::{Value, json};

use super::world::{
    Binding, NOT_READY_AFTER, World, claim_path, node_path, pod_path, secret_path, volume_path,
};
use crate::cluster::build::{HOSTNAME_LABEL, ZONE_LABEL};

/// Three brokers, each on the node with its ordinal. Zone b has a second node.
async fn three_brokers(binding: Binding) -> World {
    World::on_nodes(3, &["a", "b", "c", "b"], binding).await
}

/// A Cluster on three nodes that no operator has seen yet.
fn new_cluster(spec: Value) -> World {
    let mut world = World::with_cluster(3);
    world.set_nodes(&["a", "b", "c"]);
    world.patch_spec(spec);
    world
}

fn restart(world: &mut World) {
    world.terminate(&pod_path("demo-1"));
}

fn broker(world: &World, ordinal: usize) -> BrokerStatus {
    world.cluster().status.unwrap().brokers.swap_remove(ordinal)
}

#[track_caller]
fn assert_says(world: &World, parts: &[&str]) {
    let message = world.message();
    for part in parts {
        assert!(message.contains(part), "{part:?} is not in {message:?}");
    }
}

async fn assert_reports(world: &mut World, reason: &str, parts: &[&str]) {
    assert_eq!(world.settle().await, reason, "{}", world.message());
    assert_says(world, parts);
}

/// Applies a remedy to a copy of the world.
async fn assert_cured_by(world: &World, remedy: impl FnOnce(&mut World)) {
    let mut world = world.clone();
    remedy(&mut world);
    assert_eq!(world.settle().await, "Ready", "{}", world.message());
    let brokers = world.cluster().status.unwrap().brokers;
    assert!(brokers.iter().all(|it| it.problem.is_none()), "{brokers:?}");
}

/// Runs the `kubectl` command in the message.
fn run_printed_command(world: &mut World) {
    let message = world.message();
    let command = message.split('`').find(|it| it.starts_with("kubectl "));
    let words: Vec<&str> = command.expect(&message).split(' ').skip(1).collect();
    match words[..] {
        ["uncordon", node] => world.uncordon(node),
        ["delete", "node", node] => world.delete_node(node),
        ["taint", "node", node, taint] if taint.ends_with(":NoSchedule-") => {
            world.untaint_node(node, taint.trim_end_matches(":NoSchedule-"));
        }
        ["label", "node", node, label, "--overwrite"] => {
            let (key, value) = label.split_once('=').unwrap();
            world.label_node(node, key, Some(value));
        }
        ["delete", "-n", "headwater", claim, pod] => {
            world.terminate(&claim_path(claim.strip_prefix("pvc/data-").unwrap()));
            world.terminate(&pod_path(pod.strip_prefix("pod/").unwrap()));
        }
        ["patch", "pod", pod, "-n", "headwater", "-p", patch] => {
            let patch: Value = serde_json::from_str(patch.trim_matches('\'')).unwrap();
            for (field, value) in patch["spec"].as_object().unwrap() {
                world.objects.get_mut(&pod_path(pod)).unwrap()["spec"][field] = value.clone();
            }
        }
        _ => panic!("unknown command in {message:?}"),
    }
}

#[tokio::test]
async fn a_dead_node_is_named_at_each_stage() {
    let mut world = three_brokers(Binding::Zone).await;
    world.kill_node("node-1");
    let early = ["demo-1 on node node-1", "check that the node is up"];
    assert_reports(&mut world, "BrokerNotReady", &early).await;
    world.wait(NOT_READY_AFTER).await;
    let since = format!("which has been unreachable since {}", world.now);
    assert_says(&world, &["demo-1 is on node node-1", &since]);
    assert_eq!(broker(&world, 1).node_state, Some(NodeState::Unreachable));
    assert_eq!(broker(&world, 0).node_state, Some(NodeState::Ready));
    assert_cured_by(&world, |it| it.start_node("node-1")).await;
    world.wait(400).await;
    assert_says(&world, &["demo-1 cannot stop on node node-1", &since]);
    assert_cured_by(&world, |it| it.start_node("node-1")).await;
    assert_cured_by(&world, run_printed_command).await;
}

#[tokio::test]
async fn a_node_that_is_not_ready_is_named_while_its_pod_looks_ready() {
    let mut world = three_brokers(Binding::Node).await;
    let set_ready = |world: &mut World, status: &str| {
        let node = world.objects.get_mut(&node_path("node-1")).unwrap();
        node["status"]["conditions"][0]["status"] = json!(status);
    };
    set_ready(&mut world, "False");
    let parts = ["node node-1, which has been not ready", "its kubelet"];
    assert_reports(&mut world, "BrokerNotReady", &parts).await;
    assert_cured_by(&world, |it| set_ready(it, "True")).await;
}

#[tokio::test]
async fn each_dead_node_of_a_lost_quorum_is_named() {
    let mut world = three_brokers(Binding::Node).await;
    world.kill_node("node-1");
    world.kill_node("node-2");
    world.crash("demo-0");
    assert_eq!(world.wait(NOT_READY_AFTER).await, "QuorumLost");
    assert_says(&world, &["node node-1, which has been unreachable"]);
    let problem = broker(&world, 2).problem.unwrap();
    assert!(problem.contains("node node-2, which"), "{problem}");
}

#[tokio::test]
async fn a_cordoned_node_with_a_bound_volume_is_to_be_uncordoned() {
    for replicas in [1, 3] {
        let mut world = World::with_topic(replicas).await;
        world.cordon("node-0");
        world.terminate(&pod_path("demo-0"));
        let parts = ["its volume is bound to node node-0, which is cordoned"];
        assert_reports(&mut world, "Unschedulable", &parts).await;
        assert_eq!(broker(&world, 0).node_state, Some(NodeState::Cordoned));
        assert_cured_by(&world, run_printed_command).await;
    }
}

#[tokio::test]
async fn a_zone_without_a_usable_node_is_named() {
    let mut world = three_brokers(Binding::Zone).await;
    let add_node = |world: &mut World| world.add_node("new", &[(ZONE_LABEL, "b")]);
    world.delete_node("node-1");
    world.cordon("node-3");
    let parts = ["zone b, where no node is usable: node node-3 is cordoned"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, run_printed_command).await;
    assert_cured_by(&world, add_node).await;
    world.delete_node("node-3");
    let parts = ["node node-1 was deleted", "is kept", "bound to zone b"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, add_node).await;
    assert_cured_by(&world, run_printed_command).await;
}

#[tokio::test]
async fn a_deleted_node_can_return_or_its_volume_be_given_up() {
    let mut world = three_brokers(Binding::Node).await;
    world.delete_node("node-1");
    let parts = ["node node-1 was deleted", "Register the node again"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_eq!(broker(&world, 1).node_state, Some(NodeState::Deleted));
    assert_cured_by(&world, |it| it.start_node("node-1")).await;
    assert_cured_by(&world, run_printed_command).await;
}

#[tokio::test]
async fn the_only_broker_is_not_advised_to_give_up_its_volume() {
    let mut world = World::with_topic(1).await;
    world.delete_node("node-0");
    let parts = ["hostname=node-0, but no such node exists"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert!(!world.message().contains("kubectl delete"));
    assert_cured_by(&world, |it| it.start_node("node-0")).await;
}

#[tokio::test]
async fn a_node_that_cannot_be_read_is_not_reported_as_deleted() {
    let mut world = three_brokers(Binding::Node).await;
    world.forbidden_paths.push("/api/v1/nodes".to_owned());
    assert_eq!(world.settle().await, "Ready");
    world.delete_node("node-1");
    let parts = ["0/3 nodes are available", "lacks permission to list nodes"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_eq!(broker(&world, 1).node_state, Some(NodeState::Unknown));
}

#[tokio::test]
async fn a_taint_is_removed_or_tolerated() {
    let mut world = three_brokers(Binding::Node).await;
    world.taint_node("node-1", "team", "search", "NoSchedule");
    restart(&mut world);
    let parts = ["node-1, which has the taint team=search:NoSchedule"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, run_printed_command).await;
    let tolerations = json!([{"key": "team", "operator": "Exists"}]);
    let tolerate = |it: &mut World| it.patch_spec(json!({"pod": {"tolerations": tolerations}}));
    assert_cured_by(&world, tolerate).await;
}

#[tokio::test]
async fn a_selector_must_match_some_node_and_then_that_of_the_volume() {
    let mut world = new_cluster(json!({"pod": {"nodeSelector": {"pool": "brokers"}}}));
    let parts = ["no node matches spec.pod.nodeSelector", "pool=brokers"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
    for node in ["node-0", "node-1", "node-2"] {
        world.label_node(node, "pool", Some("brokers"));
    }
    assert_eq!(world.settle().await, "Ready");
    world.label_node("node-1", "pool", Some("other"));
    restart(&mut world);
    let parts = ["bound to node node-1, which lacks the label pool=brokers"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, run_printed_command).await;
    assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
}

#[tokio::test]
async fn a_node_affinity_that_matches_no_node_is_named() {
    let term = json!({"matchExpressions": [{"key": "pool", "operator": "Exists"}]});
    let required =
        json!({"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}});
    let mut world = new_cluster(json!({"pod": {"affinity": {"nodeAffinity": required}}}));
    assert_reports(&mut world, "Unschedulable", &["Correct spec.pod.affinity"]).await;
    assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
}

#[tokio::test]
async fn a_mandatory_spread_names_the_cordoned_node_that_would_satisfy_it() {
    let brokers = json!({"matchLabels": {"app.kubernetes.io/instance": "demo"}});
    let term = json!({"topologyKey": HOSTNAME_LABEL, "labelSelector": brokers});
    let required = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
    let constraint = json!({
        "topologyKey": ZONE_LABEL, "labelSelector": brokers, "maxSkew": 1,
        "whenUnsatisfiable": "DoNotSchedule",
    });
    for (pod, cause) in [
        (
            json!({"affinity": {"podAntiAffinity": required}}),
            "pod anti-affinity excludes nodes node-0, node-2",
        ),
        (
            json!({"topologySpreadConstraints": [constraint]}),
            "a spread constraint excludes nodes node-0, node-2",
        ),
    ] {
        let mut world = new_cluster(json!({"pod": pod}));
        world.volume_binding = Binding::Anywhere;
        assert_eq!(world.settle().await, "Ready");
        world.cordon("node-1");
        restart(&mut world);
        assert_reports(&mut world, "Unschedulable", &[cause]).await;
        assert_cured_by(&world, run_printed_command).await;
        assert_cured_by(&world, |it| it.add_node("new", &[(ZONE_LABEL, "b")])).await;
        assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
    }
}

#[tokio::test]
async fn a_full_node_is_named_after_a_preemption() {
    let mut ready = three_brokers(Binding::Node).await;
    restart(&mut ready);
    let pod = ready.objects.get_mut(&pod_path("demo-1")).unwrap();
    pod["status"]["conditions"] =
        json!([{"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"}]);
    for (objection, resource) in [
        ("Insufficient cpu", "CPU"),
        ("Insufficient memory", "memory"),
    ] {
        let mut world = ready.clone();
        world.obstacles.full_nodes.insert("node-1", objection);
        world.glance().await;
        assert_says(&world, &["node-1 is preempted", "priorityClassName"]);
        let cause = format!("too little {resource} is free on node node-1");
        assert_reports(&mut world, "Unschedulable", &[&cause]).await;
        assert!(!world.message().contains("new node"));
        assert_cured_by(&world, |it| it.obstacles.full_nodes.clear()).await;
        let priority = json!({"pod": {"priorityClassName": "high"}});
        assert_cured_by(&world, |it| it.patch_spec(priority)).await;
    }
}

fn memory(amount: &str) -> Value {
    json!({"resources": {"requests": {"memory": amount}, "limits": {"memory": amount}}})
}

#[tokio::test]
async fn a_pod_that_is_larger_than_its_node_is_to_request_less() {
    let mut world = new_cluster(memory("2Gi"));
    assert_eq!(world.settle().await, "Ready");
    let node = world.objects.get_mut(&node_path("node-1")).unwrap();
    node["status"]["allocatable"]["memory"] = json!("1536Mi");
    restart(&mut world);
    let parts = ["node-1, which has less memory than", "Lower spec.resources"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, |it| it.patch_spec(memory("1Gi"))).await;
}

#[tokio::test]
async fn node_pressure_is_named_at_the_eviction_and_afterwards() {
    let mut world = three_brokers(Binding::Node).await;
    let path = node_path("node-1");
    let taint = "node.kubernetes.io/disk-pressure";
    let healthy = world.objects[&path].clone();
    world.taint_node("node-1", taint, "", "NoSchedule");
    let conditions = &mut world.objects.get_mut(&path).unwrap()["status"]["conditions"];
    let pressure = json!({"type": "DiskPressure", "status": "True"});
    conditions.as_array_mut().unwrap().push(pressure);
    restart(&mut world);
    world.objects.get_mut(&pod_path("demo-1")).unwrap()["status"] =
        json!({"phase": "Failed", "reason": "Evicted", "message": "The node was low on resource"});
    world.glance().await;
    assert_says(&world, &["node-1 was evicted", "low on", "Free disk space"]);
    let parts = ["node-1, which reports DiskPressure. Free disk space"];
    assert_reports(&mut world, "Unschedulable", &parts).await;
    assert_cured_by(&world, |it| drop(it.objects.insert(path, healthy))).await;
}

#[tokio::test]
async fn an_unbound_claim_names_its_class() {
    let of_class = |class: &str| json!({"storage": {"size": "10Gi", "className": class}});
    for (error, cause) in [
        (
            "storageclass.storage.k8s.io \"fast\" not found",
            "StorageClass fast of claim data-demo-0 does not exist",
        ),
        (
            "rpc error: code = ResourceExhausted",
            "ResourceExhausted). Check the provisioner and the quotas of StorageClass fast",
        ),
    ] {
        let mut world = new_cluster(of_class("fast"));
        world.obstacles.failing_classes.insert("fast", error);
        assert_reports(&mut world, "Unschedulable", &[cause]).await;
        assert_cured_by(&world, |it| it.obstacles.failing_classes.clear()).await;
        assert_cured_by(&world, |it| it.patch_spec(of_class("standard"))).await;
    }
}

#[tokio::test]
async fn a_deleted_volume_is_given_up() {
    let mut world = three_brokers(Binding::Node).await;
    let claim = world.objects.get_mut(&claim_path("demo-1")).unwrap();
    claim["status"]["phase"] = json!("Lost");
    let volume = volume_path(claim["spec"]["volumeName"].as_str().unwrap());
    world.objects.remove(&volume);
    restart(&mut world);
    assert_reports(&mut world, "Unschedulable", &["data-demo-1 was deleted"]).await;
    assert_cured_by(&world, run_printed_command).await;
}

#[tokio::test]
async fn a_failure_to_prepare_the_pod_is_taken_from_its_events() {
    let ready = three_brokers(Binding::Zone).await;
    for (reason, message, cause) in [
        ("FailedAttachVolume", "Multi-Attach error", "another node"),
        ("FailedAttachVolume", "rpc error", "does not attach"),
        ("FailedMount", "bad superblock", "does not mount"),
        ("FailedCreatePodSandBox", "no IP", "network plugin"),
        ("FailedInANewWay", "details", "reports FailedInANewWay"),
    ] {
        let mut world = ready.clone();
        world.obstacles.setup_failure = Some((reason, message));
        restart(&mut world);
        let parts = ["demo-1 on node node-1", message, cause];
        assert_reports(&mut world, "BrokerNotReady", &parts).await;
        assert_cured_by(&world, |it| it.obstacles.setup_failure = None).await;
    }
}

#[tokio::test]
async fn a_missing_secret_is_created_or_no_longer_used() {
    let volume = json!({"name": "ca", "secret": {"secretName": "private-ca"}});
    let mut world = new_cluster(json!({"pod": {"volumes": [volume]}}));
    let parts = ["on node node-0: Secret private-ca does not exist"];
    assert_reports(&mut world, "BrokerNotReady", &parts).await;
    let create = |it: &mut World| drop(it.objects.insert(secret_path("private-ca"), json!({})));
    assert_cured_by(&world, create).await;
    assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
}

#[tokio::test]
async fn a_killed_broker_gets_more_memory_and_a_missing_image_is_corrected() {
    let mut world = new_cluster(memory("1Gi"));
    assert_eq!(world.settle().await, "Ready");
    let mut unpullable = world.clone();
    world.obstacles.memory_needed = Some("2Gi");
    restart(&mut world);
    let parts = ["on node node-1", "raise spec.resources.limits.memory"];
    assert_reports(&mut world, "BrokerFailing", &parts).await;
    assert_cured_by(&world, |it| it.patch_spec(memory("2Gi"))).await;

    unpullable.patch_spec(json!({"image": {"reference": "headwater:broken"}}));
    let parts = ["on node node-", "correct spec.image"];
    assert_reports(&mut unpullable, "ImagePullFailed", &parts).await;
    assert_cured_by(&unpullable, |it| it.patch_spec(json!({"image": null}))).await;
}

#[tokio::test]
async fn a_rejected_pod_gets_the_remedy_for_its_rule() {
    let mut world = new_cluster(memory("2Gi"));
    world.obstacles.quota = Some("1Gi");
    let parts = ["exceeded quota", "Raise that ResourceQuota, or lower"];
    assert_reports(&mut world, "PodRejected", &parts).await;
    assert_cured_by(&world, |it| it.obstacles.quota = Some("2Gi")).await;
    assert_cured_by(&world, |it| it.patch_spec(memory("1Gi"))).await;

    let mut world = new_cluster(json!({"pod": {"securityContext": {"runAsUser": 0}}}));
    world.obstacles.is_restricted = true;
    let parts = ["runAsUser=0", "remove spec.pod.securityContext"];
    assert_reports(&mut world, "PodRejected", &parts).await;
    assert_cured_by(&world, |it| it.patch_spec(json!({"pod": {}}))).await;
}

#[tokio::test]
async fn a_scheduling_gate_is_named() {
    let mut world = three_brokers(Binding::Node).await;
    world.obstacles.gate = Some("example.com/queue");
    restart(&mut world);
    assert_reports(&mut world, "Unschedulable", &["gate example.com/queue"]).await;
    assert_cured_by(&world, run_printed_command).await;
}

#[tokio::test]
async fn an_unknown_cause_quotes_the_scheduler() {
    let mut world = three_brokers(Binding::Node).await;
    let objection = "node(s) displeased a plugin";
    world.obstacles.full_nodes.insert("node-1", objection);
    restart(&mut world);
    let parts = ["bound to node node-1", "the scheduler reports", objection];
    assert_reports(&mut world, "Unschedulable", &parts).await;
}
