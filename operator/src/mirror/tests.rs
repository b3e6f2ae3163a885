//! Tests of whole reconciliations, against a fake API server and fake brokers.

mod world;

use headwater_crds::{PROMOTED, condition};
use headwater_proto::v1::{self, MirrorState};
use serde_json::{Value, json};

use self::world::{SECRETS, STATEFUL_SET, World, topic};
use crate::brokers::{BrokerError, MirrorChange};

const PEM: &str = "-----BEGIN CERTIFICATE-----\r\n";

fn with_login(username: &str) -> Value {
    let sasl =
        json!({"mechanism": "PLAIN", "username": username, "passwordSecret": {"name": "login"}});
    json!({"source": {"bootstrapServers": ["a:1", "b:2"], "sasl": sasl}})
}

fn promote(accept_loss: bool) -> Value {
    json!({"promote": {"topics": ["*"], "acceptLoss": accept_loss}})
}

fn promoted() -> v1::PromoteMirrorResponse {
    v1::PromoteMirrorResponse {
        topics: vec![topic(MirrorState::Promoted, None)],
        ..Default::default()
    }
}

fn is_promoted(world: &World) -> bool {
    condition(&world.status("old").conditions, PROMOTED)
        .unwrap()
        .status
        == "True"
}

#[tokio::test]
async fn the_mirror_follows_its_spec_and_is_otherwise_left_alone() {
    let mut world = World::mirroring().await;
    let spec = json!({
        "topics": {"exclude": ["tmp-*"]}, "groups": {"include": []}, "bytesPerSecond": "1Ki",
        "acls": {"principals": {"User:a": "b"}}, "paused": true,
    });
    assert_eq!(world.apply("old", spec).await, "Paused");
    world.reconcile().await;
    let config = v1::MirrorConfig {
        source: "old".into(),
        include_topics: vec!["*".into()],
        exclude_topics: vec!["tmp-*".into()],
        copy_acls: true,
        principals: [("User:a".into(), "b".into())].into(),
        bytes_per_second_max: 1024,
        ..Default::default()
    };
    assert_eq!(
        world.brokers().changes,
        [MirrorChange::Pause, MirrorChange::Update(config)]
    );
    assert_eq!(
        world.apply("old", json!({"bytesPerSecond": 0})).await,
        "InvalidSpec"
    );
    world.apply("old", json!({})).await;
    assert_eq!(world.brokers().changes.last(), Some(&MirrorChange::Resume));
}

#[tokio::test]
async fn credentials_stay_text_and_only_their_keys_are_copied() {
    let mut world = World::new();
    let mut spec = with_login(" a\nbootstrap.servers=c:3");
    spec["source"]["tls"] = json!({"caSecret": "ca", "certificateSecret": "client"});
    assert_eq!(world.apply("old", spec.clone()).await, "PasswordMissing");
    world.put_secret("login", &[("password", "\u{feff}ü\\\r\n")]);
    world.put_secret("ca", &[("ca.crt", PEM), ("ca.key", PEM)]);
    world.put_secret("client", &[("tls.crt", PEM), ("tls.key", "binary")]);
    assert_eq!(
        world.apply("old", spec.clone()).await,
        "CertificateUnusable"
    );
    assert_eq!(world.brokers().changes, []);
    world.put_secret("client", &[("user.crt", PEM), ("user.key", PEM)]);
    assert_eq!(world.apply("old", spec).await, "Connecting");
    let files = world.files();
    assert_eq!(
        Vec::from_iter(files.keys()),
        [
            "old.ca.crt",
            "old.properties",
            "old.tls.crt",
            "old.tls.key",
            "old.uid"
        ]
    );
    let expected = r"bootstrap.servers=a:1,b:2
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.username=\u0020a\nbootstrap.servers=c:3
sasl.password=\u00fc\\
ssl.ca.location=old.ca.crt
ssl.certificate.location=old.tls.crt
ssl.key.location=old.tls.key
";
    assert_eq!(files["old.properties"], expected);
}

#[tokio::test]
async fn oauth_and_iam_logins_name_no_other_file_or_host() {
    let mut world = World::new();
    let source = |name: &str, login: Value| json!({"source": {"bootstrapServers": ["a:1"], "tls": {}, name: login}});
    let head = "bootstrap.servers=a:1\nsecurity.protocol=SASL_SSL\nsasl.mechanism=";
    let oauth = json!({
        "tokenUrl": "https://issuer.test/token", "clientId": "a\nb=c", "caSecret": "ca",
        "clientSecret": {"name": "login"}, "extensions": {"a": "1", "b": "2"},
    });
    world.put_secret("login", &[("password", "p"), ("access_key_id", "id")]);
    world.put_secret("ca", &[("ca.crt", PEM)]);
    world.apply("old", source("oauth", oauth)).await;
    let expected = r"OAUTHBEARER
sasl.oauthbearer.token.endpoint.url=https://issuer.test/token
sasl.oauthbearer.client.id=a\nb=c
sasl.oauthbearer.client.secret=p
sasl.oauthbearer.extensions=a=1,b=2
https.ca.location=old.issuer.crt
";
    assert_eq!(world.files()["old.properties"], format!("{head}{expected}"));
    assert_eq!(world.files()["old.issuer.crt"], PEM);

    let keys = source("mskIam", json!({"credentialsSecret": "login"}));
    assert_eq!(world.apply("old", keys.clone()).await, "PasswordMissing");
    world.put_secret(
        "login",
        &[("access_key_id", "id"), ("secret_access_key", "key")],
    );
    world.apply("old", keys).await;
    let expected = "AWS_MSK_IAM\nsasl.aws.access.key.id=id\nsasl.aws.secret.access.key=key\n";
    assert_eq!(world.files()["old.properties"], format!("{head}{expected}"));

    let role = json!({"useBrokerIdentity": true, "region": "x\nsasl.aws.trusted.hosts=a"});
    world.apply("old", source("mskIam", role)).await;
    let expected = "AWS_MSK_IAM\nsasl.aws.region=x\\nsasl.aws.trusted.hosts=a\n";
    assert_eq!(world.files()["old.properties"], format!("{head}{expected}"));
}

#[tokio::test]
async fn a_mirror_is_created_only_where_it_can_work() {
    let mut world = World::new();
    let foreign = json!({"clusterRef": {"name": "demo", "namespace": "other"}});
    assert_eq!(world.apply("old", foreign).await, "NamespaceNotAllowed");
    assert!(world.files().is_empty());
    assert_eq!(world.apply("old", promote(true)).await, "InvalidSpec");
    let unknown_service = tonic::Status::unimplemented("");
    world.brokers().error = Some(unknown_service.into());
    assert_eq!(world.apply("old", json!({})).await, "VersionTooOld");
    world.brokers().error = None;
    world
        .objects()
        .insert(STATEFUL_SET.into(), json!({"metadata": {}}));
    assert_eq!(world.apply("old", json!({})).await, "VersionTooOld");
    world.put_secret("demo-mirror-sources", &[("key", "of a user")]);
    assert_eq!(world.apply("old", json!({})).await, "NameTaken");
    assert_eq!(world.brokers().changes, []);
}

#[tokio::test]
async fn a_deletion_survives_restarts_and_outages_and_removes_only_its_own() {
    let mut world = World::mirroring().await;
    world.apply("old-2", json!({})).await;
    world
        .brokers()
        .mirrors
        .insert("manual".into(), v1::Mirror::default());
    world.delete("old");
    world.brokers().error = Some(BrokerError::Unreachable("down".into()));
    world.reconcile().await;
    world.brokers().error = None;
    world.restart_operator();
    world.reconcile().await;
    assert_eq!(
        Vec::from_iter(world.brokers().mirrors.keys()),
        ["manual", "old-2"]
    );
    assert_eq!(
        Vec::from_iter(world.files().keys()),
        ["old-2.properties", "old-2.uid"]
    );
}

#[tokio::test]
async fn a_recreated_resource_gets_a_new_mirror() {
    let mut world = World::mirroring().await;
    world.delete("old");
    assert_eq!(world.apply("old", json!({})).await, "Connecting");
    assert!(matches!(
        world.brokers().changes[..],
        [MirrorChange::Delete, MirrorChange::Create(_)]
    ));
}

#[tokio::test]
async fn a_slow_promotion_blocks_nothing_and_yields_to_a_forced_one() {
    let mut world = World::mirroring().await;
    assert_eq!(world.apply("old", promote(false)).await, "Promoting");
    assert_eq!(world.apply("other", json!({})).await, "Connecting");
    world.apply("old", promote(true)).await;
    let (planned, mut response) = world.brokers().promotions.remove(0);
    assert!(!planned.accept_loss && !is_promoted(&world));
    response.closed().await;
    assert!(world.respond(promoted()).await.accept_loss);
    assert!(is_promoted(&world));

    world.restart_operator();
    world.reconcile().await;
    assert!(is_promoted(&world) && world.brokers().promotions.is_empty());
}

#[tokio::test]
async fn a_blocked_promotion_is_reported_and_repeated() {
    let mut world = World::mirroring().await;
    world.apply("old", promote(false)).await;
    let blockers = vec!["the source is written".to_owned(); 100];
    world
        .respond(v1::PromoteMirrorResponse {
            blockers: blockers.clone(),
            ..promoted()
        })
        .await;
    let shown = world.status("old").promotion.unwrap().blockers;
    assert_eq!(shown[..15], blockers[..15]);
    assert!(shown[15].starts_with("and 85 more"), "{shown:?}");
    world.restart_operator();
    assert_eq!(world.apply("old", promote(false)).await, "PromotionBlocked");
    world.respond(v1::PromoteMirrorResponse::default()).await;
    assert!(!is_promoted(&world), "no topic has matched");
    assert_eq!(world.apply("old", json!({})).await, "Ready");
    assert_eq!(world.status("old").promotion, None);
}

#[tokio::test]
async fn an_empty_list_promotes_nothing() {
    let mut world = World::mirroring().await;
    let empty = json!({"promote": {"topics": [], "acceptLoss": true}});
    assert_eq!(world.apply("old", empty).await, "InvalidSpec");
    assert!(world.brokers().promotions.is_empty());
}

#[tokio::test]
async fn a_lost_secret_keeps_the_source_and_does_not_block_a_failover() {
    let mut world = World::mirroring().await;
    let mut spec = with_login("mirror");
    world.put_secret("login", &[("password", "first")]);
    world.apply("old", spec.clone()).await;
    world.put_secret("login", &[("password", "second")]);
    world.reconcile().await;
    world.objects().remove(&format!("{SECRETS}/login"));
    spec["promote"] = promote(true)["promote"].take();
    assert_eq!(world.apply("old", spec).await, "PasswordMissing");
    assert!(world.files()["old.properties"].ends_with("sasl.password=second\n"));
    world.respond(promoted()).await;
    assert!(is_promoted(&world));
}

#[tokio::test]
async fn the_status_shows_the_worst_state_and_never_guesses_the_lag() {
    use MirrorState::{Failed, FirstCopy, Mirroring, Paused, Promoted};
    let mut world = World::mirroring().await;
    for (topics, problem, reason, lag) in [
        (vec![], None, "Copying", None),
        (
            vec![(Mirroring, Some(2)), (FirstCopy, Some(3))],
            None,
            "Copying",
            Some(5),
        ),
        (
            vec![(Mirroring, Some(0)), (Mirroring, None)],
            None,
            "MirrorDegraded",
            None,
        ),
        (
            vec![(Mirroring, Some(0))],
            Some("denied"),
            "MirrorDegraded",
            Some(0),
        ),
        (
            vec![(Mirroring, Some(0)), (Promoted, None)],
            None,
            "Ready",
            Some(0),
        ),
        (vec![(Paused, None)], None, "Paused", None),
        (
            vec![(Paused, None), (Failed, None)],
            None,
            "MirrorFailed",
            None,
        ),
        (vec![(Promoted, None)], Some("unreachable"), "Ready", None),
    ] {
        world
            .brokers()
            .mirrors
            .entry("old".into())
            .and_modify(|actual| {
                actual.topics = topics.iter().map(|it| topic(it.0, it.1)).collect();
                actual.problems = Vec::from_iter(problem.map(str::to_owned));
            });
        assert_eq!(world.apply("old", json!({})).await, reason, "{topics:?}");
        assert_eq!(world.status("old").lag, lag, "{topics:?}");
    }
}
