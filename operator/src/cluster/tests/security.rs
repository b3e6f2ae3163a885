//! `spec.security` in the simulated world, which checks in every round that all brokers trust each
//! other's certificates and secrets.

use std::time::{Duration, SystemTime};

use headwater_crds::{ClusterStatus, Login, READY, condition};
use headwater_tls::Authority;
use serde_json::json;

use super::world::{CLUSTER, World, secret_path};
use super::*;
use crate::secrets;

const DAY: Duration = Duration::from_secs(86_400);

async fn secured(replicas: i32) -> World {
    let mut world = World::with_cluster(replicas);
    world.patch_spec(json!({"security": {}}));
    assert_eq!(world.settle().await, "Ready");
    world
}

fn status_of(world: &World) -> ClusterStatus {
    world.cluster().status.unwrap()
}

fn message(world: &World) -> String {
    condition(&status_of(world).conditions, READY)
        .unwrap()
        .message
        .clone()
}

fn ca_count(world: &World) -> usize {
    status_of(world).ca.unwrap().matches("BEGIN").count()
}

fn certificate(world: &World) -> String {
    world.secret_value("demo-internal-tls", "tls.crt").unwrap()
}

fn put_secret(world: &mut World, name: &str, values: &[(&'static str, &str)]) {
    let data = secrets::data(values.iter().map(|(key, value)| (*key, value.to_string())));
    world.objects.insert(
        secret_path(name),
        json!({"metadata": {"name": name}, "data": data}),
    );
}

/// Writes a Secret as cert-manager would, with a new CA.
fn provide(world: &mut World, hosts: &[&str]) -> String {
    let (authority, ca) = Authority::generate(SystemTime::now()).unwrap();
    let hosts: Vec<String> = hosts.iter().map(|it| it.to_string()).collect();
    let issued = authority.issue(&hosts, SystemTime::now(), DAY).unwrap();
    put_secret(
        world,
        "provided",
        &[
            ("tls.crt", &issued.certificate),
            ("tls.key", &issued.key),
            ("ca.crt", &ca.certificate),
        ],
    );
    issued.certificate
}

fn annotate(world: &mut World, key: &str, value: Option<String>) {
    world.objects.get_mut(CLUSTER).unwrap()["metadata"]["annotations"][key] = json!(value.unwrap());
}

#[tokio::test]
async fn a_new_cluster_requires_logins_without_a_restart_or_a_rotation() {
    let world = secured(3).await;
    assert_eq!(world.evicted_pods, [""; 0]);
    assert_eq!(status_of(&world).login, Some(Login::Required));
    assert_eq!(ca_count(&world), 1);
    assert_eq!(world.secret_value("demo-internal", "accepted"), None);
    let config = &world.objects["/api/v1/namespaces/headwater/configmaps/demo"];
    assert_eq!(config["data"]["login"], "required");
}

#[tokio::test]
async fn a_live_cluster_requires_logins_after_three_restarts_and_gets_a_new_secret() {
    let mut world = World::ready(3).await;
    assert_eq!(status_of(&world).login, Some(Login::Optional));
    let exposed = world.secret_value("demo-internal", "secret");
    world.patch_spec(json!({"security": {"login": "Optional"}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.evicted_pods.len(), 9);
    assert_ne!(world.secret_value("demo-internal", "secret"), exposed);
    assert_eq!(world.secret_value("demo-internal", "accepted"), None);
    assert!(!world.is_login_required);

    for (login, expected) in [("Required", Login::Required), ("Optional", Login::Optional)] {
        world.patch_spec(json!({"security": {"login": login}}));
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(status_of(&world).login, Some(expected));
    }
    assert_eq!(world.evicted_pods.len(), 9);
}

#[tokio::test]
async fn requiring_logins_survives_repeated_operator_crashes() {
    let mut world = World::ready(3).await;
    let exposed = world.secret_value("demo-internal", "secret");
    // As if the switch were set before the first restart.
    world.patch_spec(json!({"security": {}}));
    let mut crashes = 0;
    while world.run_operator(crashes % 16).await {
        crashes += 1;
        assert!(crashes < 500, "{}", message(&world));
    }
    assert_eq!(world.settle().await, "Ready");
    assert!(crashes > 8 && world.is_login_required);
    assert_ne!(world.secret_value("demo-internal", "secret"), exposed);
}

#[tokio::test]
async fn a_single_broker_restarts_once() {
    let mut world = World::ready(1).await;
    world.patch_spec(json!({"security": {"login": "Optional"}}));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(world.evicted_pods, ["demo-0"]);
}

#[tokio::test]
async fn security_waits_for_brokers_that_have_logins() {
    let mut world = World::ready(3).await;
    world.has_old_brokers = true;
    world.patch_spec(json!({"security": {"login": "Optional"}}));
    assert_eq!(world.settle().await, "InvalidSpec");
    assert!(message(&world).contains("set a newer spec.version"));
    assert_eq!(world.evicted_pods, [""; 0]);
    world.has_old_brokers = false;
    assert_eq!(world.settle().await, "Ready");
}

#[tokio::test]
async fn a_field_that_an_older_crd_drops_does_not_make_logins_optional() {
    let mut world = secured(3).await;
    world.patch_spec(json!({"security": null}));
    assert_eq!(world.settle().await, "InvalidSpec");
    assert!(world.is_login_required && world.evicted_pods.is_empty());
}

#[tokio::test]
async fn the_ca_is_replaced_in_two_confirmed_steps_without_a_restart() {
    let mut world = secured(3).await;
    let (first, before) = (status_of(&world).ca_fingerprint, certificate(&world));
    annotate(&mut world, "headwater.dev/replace-ca", first);
    assert_eq!(world.settle().await, "Ready");
    assert_eq!((ca_count(&world), certificate(&world)), (2, before.clone()));

    let next = status_of(&world).next_ca_fingerprint;
    annotate(&mut world, "headwater.dev/activate-ca", next.clone());
    assert_eq!(world.settle().await, "Ready");
    let status = status_of(&world);
    assert_eq!(
        (status.ca_fingerprint, status.next_ca_fingerprint),
        (next, None)
    );
    assert_eq!(ca_count(&world), 1);
    assert_ne!(certificate(&world), before);
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn an_aging_ca_gets_a_successor_and_is_then_replaced() {
    for (age_days, cas, is_replaced) in [
        (2_000, 1, false),
        (3_000, 2, false),
        (3_400, 1, true),
        (4_000, 1, true),
    ] {
        let mut world = World::with_cluster(1);
        let (_, ca) = Authority::generate(SystemTime::now() - DAY * age_days).unwrap();
        put_secret(
            &mut world,
            "demo-internal-ca",
            &[("ca.crt", &ca.certificate), ("ca.key", &ca.key)],
        );
        world.patch_spec(json!({"security": {}}));
        assert_eq!(world.settle().await, "Ready");
        let is_trusted = status_of(&world).ca.unwrap().contains(&ca.certificate);
        assert_eq!(
            (ca_count(&world), !is_trusted),
            (cas, is_replaced),
            "{age_days}"
        );
    }
}

#[tokio::test]
async fn a_certificate_is_renewed_at_half_its_lifetime() {
    let mut world = secured(3).await;
    let pem = |key| {
        headwater_tls::Pem::new(
            key,
            world
                .secret_value("demo-internal-ca", key)
                .unwrap()
                .as_bytes(),
        )
        .unwrap()
    };
    let authority = Authority::new(&pem("ca.crt"), &pem("ca.key")).unwrap();
    let hosts = ["demo.headwater.svc", "*.demo-brokers.headwater.svc"];
    let hosts = hosts
        .iter()
        .flat_map(|it| [it.to_string(), format!("{it}.cluster.local")]);
    let hosts: Vec<String> = hosts
        .chain(["demo", "demo.headwater", "localhost", "127.0.0.1"].map(String::from))
        .collect();
    for (remaining_days, is_renewed) in [(190, false), (180, true)] {
        let issued = authority
            .issue(&hosts, SystemTime::now(), DAY * remaining_days)
            .unwrap();
        for (key, value) in secrets::data([
            ("tls.crt", issued.certificate.clone()),
            ("tls.key", issued.key),
        ]) {
            world
                .objects
                .get_mut(&secret_path("demo-internal-tls"))
                .unwrap()["data"][key] = json!(value);
        }
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(certificate(&world) != issued.certificate, is_renewed);
    }
}

#[tokio::test]
async fn a_provided_certificate_is_checked_and_may_change_its_ca() {
    let mut world = secured(3).await;
    let own = certificate(&world);
    world.patch_spec(json!({"security": {"tls": {"secret": "provided"}}}));
    assert_eq!(world.settle().await, "CertificateUnusable");
    provide(&mut world, &["demo.headwater.svc"]);
    assert_eq!(world.settle().await, "CertificateUnusable");
    assert!(message(&world).contains("*.demo-brokers.headwater.svc"));
    assert_eq!(certificate(&world), own);
    for _ in 0..2 {
        let provided = provide(
            &mut world,
            &["demo.headwater.svc", "*.demo-brokers.headwater.svc"],
        );
        assert_eq!(world.settle().await, "Ready");
        assert_eq!((ca_count(&world), certificate(&world)), (1, provided));
    }
    assert_eq!(world.evicted_pods, [""; 0]);
}

#[tokio::test]
async fn a_lost_certificate_is_issued_again_by_the_same_ca() {
    let mut world = secured(3).await;
    let ca = status_of(&world).ca;
    world.objects.remove(&secret_path("demo-internal-tls"));
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(status_of(&world).ca, ca);
}

/// Confirms a step as a user would: sets the annotation from the command that the status message
/// suggests.
fn confirm(world: &mut World) {
    let message = message(world);
    let (_, argument) = message.split('`').nth(1).unwrap().rsplit_once(' ').unwrap();
    let (key, value) = argument.split_once('=').unwrap();
    annotate(world, key, Some(value.to_owned()));
}

#[tokio::test]
async fn no_accident_replaces_the_ca_without_two_confirmations() {
    let mut deleted = secured(3).await;
    let mut swapped = deleted.clone();
    let mut omitted = deleted.clone();
    deleted.objects.remove(&secret_path("demo-internal-ca"));
    let (_, other) = Authority::generate(SystemTime::now()).unwrap();
    put_secret(
        &mut swapped,
        "demo-internal-ca",
        &[("ca.crt", &other.certificate), ("ca.key", &other.key)],
    );
    provide(
        &mut omitted,
        &["demo.headwater.svc", "*.demo-brokers.headwater.svc"],
    );
    omitted.patch_spec(json!({"security": {"tls": {"secret": "provided"}}}));
    assert_eq!(omitted.settle().await, "Ready");
    omitted.patch_spec(json!({"security": {"tls": null}}));

    for mut world in [deleted, swapped, omitted] {
        let before = certificate(&world);
        for cas in [1, 2] {
            assert_eq!(world.settle().await, "CaMissing");
            assert_eq!((ca_count(&world), &certificate(&world)), (cas, &before));
            confirm(&mut world);
        }
        assert_eq!(world.settle().await, "Ready");
        assert_eq!(ca_count(&world), 1);
        assert_ne!(certificate(&world), before);
    }
}

#[tokio::test]
async fn a_restored_ca_ends_the_stall() {
    let mut world = secured(1).await;
    let path = secret_path("demo-internal-ca");
    let before = certificate(&world);
    let backup = world.objects.remove(&path).unwrap();
    assert_eq!(world.settle().await, "CaMissing");
    world.objects.insert(path, backup);
    assert_eq!(world.settle().await, "Ready");
    assert_eq!(certificate(&world), before);
}

#[tokio::test]
async fn a_lost_internal_secret_is_reported_as_such() {
    let mut world = World::ready(1).await;
    world.objects.remove(&secret_path("demo-internal"));
    world.has_slow_kubelets = true;
    assert_eq!(world.settle().await, "SecretChanged");
    assert!(world.warning_reasons.contains("SecretLost"));
    world.has_slow_kubelets = false;
    assert_eq!(world.settle().await, "Ready");
}

#[test]
fn require_security_rejects_only_new_clusters_without_authentication() {
    let settings = Settings {
        requires_security: true,
        ..settings()
    };
    let open = cluster(MINIMAL);
    let rejection = validate(&open, &observed_state(), &settings).unwrap_err();
    assert!(rejection.message().contains("security: {}"));
    let running = ObservedState {
        stateful_set: Some(Default::default()),
        ..observed_state()
    };
    assert!(validate(&open, &running, &settings).is_ok());
}
