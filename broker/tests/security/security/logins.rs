//! Passwords, client certificates and the end of a session.

use headwater_auth::Mechanism::{Sha256, Sha512};

use super::process::http_get;
use super::*;

const UNSUPPORTED_SASL_MECHANISM: i16 = 33;
const ILLEGAL_SASL_STATE: i16 = 34;
const ALICE: Login = Login::Plain("alice", "pässword");

fn password_logins(user: &'static str, password: &'static str) -> [Login; 3] {
    [
        Login::Plain(user, password),
        Login::Scram(Sha256, user, password),
        Login::Scram(Sha512, user, password),
    ]
}

/// Starts a cluster with optional authentication. Only `anonymous` sees the topic `other`, so a
/// client that wrongly falls back to `anonymous` is noticed.
async fn start(settings: &[(&str, &str)]) -> TestCluster {
    let mut cluster = TestCluster::open(1, settings).await;
    cluster.create("own").await;
    cluster.create("other").await;
    let rules =
        ["alice", "cert:billing", "oidc:corp/bob"].map(|it| allow(it, Action::All, Topic, "own"));
    cluster
        .change(rules.into_iter().chain([set_password("alice", "pässword")]))
        .await;
    cluster
}

#[tokio::test]
async fn a_password_logs_in_with_every_mechanism() {
    let cluster = start(&[]).await;
    let broker = &cluster.brokers[0].broker;
    let tls = channel(cluster.files.tls(broker.client_address(), None).await).await;
    assert_eq!(ALICE.principal(&tls).await, "alice");
    assert_eq!(Login::None.principal(&tls).await, "anonymous");
    for login in password_logins("alice", "pässword") {
        let mut kafka = Kafka::new(
            cluster
                .files
                .tls(broker.kafka_address().unwrap(), None)
                .await,
        );
        assert_eq!(kafka.log_in(&login).await, Ok(0));
        assert_eq!(kafka.topics().await.unwrap(), ["own"]);
    }
}

#[tokio::test]
async fn a_wrong_credential_never_falls_back_to_anonymous() {
    let cluster = start(&[]).await;
    let (channel, address) = (
        cluster.grpc(0).await,
        cluster.brokers[0].broker.kafka_address().unwrap(),
    );
    assert_eq!(ALICE.principal(&channel).await, "alice");
    let mut messages = std::collections::BTreeSet::new();
    let wrong = [
        ("alice", "wrong"),
        ("unknown", "pässword"),
        ("anonymous", "x"),
    ];
    for login in wrong
        .into_iter()
        .flat_map(|(user, password)| password_logins(user, password))
    {
        let mut kafka = connect_kafka(address).await;
        let (code, message) = kafka.log_in(&login).await.unwrap_err();
        assert_eq!(
            (code, kafka.topics().await),
            (SASL_AUTHENTICATION_FAILED, None)
        );
        messages.insert(message);
        if let Login::Plain(..) = login {
            assert_eq!(login.principal(&channel).await, "LOGIN_FAILED");
        }
    }
    assert_eq!(
        messages.len(),
        1,
        "an unknown user is recognisable: {messages:?}"
    );

    for header in ["", "Basic", "Basic !", "Basic Og==", "Bearer x", "Digest x"] {
        let mut request = tonic::Request::new(v1::GetIdentityRequest {});
        request
            .metadata_mut()
            .insert("authorization", header.parse().unwrap());
        let identity = SecurityServiceClient::new(channel.clone())
            .get_identity(request)
            .await;
        assert_eq!(grpc_errors(identity), "LOGIN_FAILED", "{header}");
    }
    let mut kafka = connect_kafka(address).await;
    assert_eq!(
        kafka.handshake("GSSAPI").await.unwrap_err().0,
        UNSUPPORTED_SASL_MECHANISM
    );
    assert_eq!(kafka.topics().await, None);
    let mut kafka = connect_kafka(address).await;
    kafka.handshake("PLAIN").await.unwrap();
    assert_eq!(kafka.topics().await, None);
    let mut kafka = connect_kafka(address).await;
    kafka.handshake("PLAIN").await.unwrap();
    let impersonation = kafka
        .authenticate("admin\0alice\0pässword".to_owned())
        .await;
    assert_eq!(impersonation.unwrap_err().0, SASL_AUTHENTICATION_FAILED);
}

#[tokio::test]
async fn a_kafka_login_that_is_too_large_is_rejected_and_audited_with_its_size() {
    let cluster = start(&[]).await;
    let address = cluster.brokers[0].broker.kafka_address().unwrap();
    let assert_audited = |expected: &str| {
        let log = std::fs::read_to_string(cluster.files.path("audit.log")).unwrap();
        assert!(log.lines().last().unwrap().contains(expected), "{log}");
    };
    // The broker decodes the smallest of these requests, and discards the others.
    for kilobytes in [16, 18, 400] {
        let mut kafka = connect_kafka(address).await;
        let login = Login::Token("x".repeat(kilobytes * 1_000));
        let (code, message) = kafka.log_in(&login).await.unwrap_err();
        assert_eq!(code, SASL_AUTHENTICATION_FAILED, "{message}");
        // The size includes less than 100 bytes around the token.
        let size = format!("the login has {kilobytes}0");
        assert!(
            message.contains(&size) && message.contains("the limit is 15360"),
            "{message}"
        );
        assert_audited(&size);
        assert_eq!(kafka.topics().await, None);
    }

    // After a handshake of version 0, a message is only prefixed with its length.
    let mut kafka = connect_kafka(address).await;
    let handshake = kafka::SaslHandshakeRequest::default().with_mechanism("OAUTHBEARER".into());
    assert_eq!(kafka.call(0, &handshake).await.error_code, 0);
    kafka.stream.write_u32(18_000).await.unwrap();
    closed(&mut kafka.stream).await;
    assert_audited("the login has 18000 bytes");
}

#[tokio::test]
async fn the_previous_password_works_for_as_long_as_it_is_kept() {
    let cluster = start(&[]).await;
    let mut open = cluster.kafka(0, &ALICE).await;
    let set = PrincipalChange::SetPassword {
        verifiers: verifiers("second").into(),
        keep_previous_ms: 3_600_000,
    };
    cluster.change([change("alice", set)]).await;
    for login in ["pässword", "second"]
        .into_iter()
        .flat_map(|it| password_logins("alice", it))
    {
        assert_eq!(
            cluster.kafka(0, &login).await.topics().await.unwrap(),
            ["own"]
        );
    }
    assert_eq!(open.topics().await.unwrap(), ["own"]);
    cluster.change([set_password("alice", "third")]).await;
    assert_eq!(open.topics().await, None);
}

#[tokio::test]
async fn a_client_certificate_logs_in_unless_another_credential_follows() {
    let cluster = start(&[]).await;
    let (broker, files) = (&cluster.brokers[0].broker, &cluster.files);
    let channel = channel(files.tls(broker.client_address(), Some("billing")).await).await;
    assert_eq!(Login::None.principal(&channel).await, "cert:billing");
    assert_eq!(ALICE.principal(&channel).await, "alice");
    assert_eq!(
        Login::Plain("alice", "wrong").principal(&channel).await,
        "LOGIN_FAILED"
    );
    let address = broker.kafka_address().unwrap();
    assert_eq!(
        Kafka::new(files.tls(address, Some("billing")).await)
            .topics()
            .await
            .unwrap(),
        ["own"]
    );
    let mut kafka = Kafka::new(files.tls(address, Some("admin")).await);
    kafka.log_in(&ALICE).await.unwrap();
    assert_eq!(kafka.topics().await.unwrap(), ["own"]);

    let foreign = Files::new();
    std::fs::copy(files.path("ca.crt"), foreign.path("ca.crt")).unwrap();
    assert_eq!(
        Kafka::new(foreign.tls(address, Some("admin")).await)
            .topics()
            .await,
        None
    );
}

#[tokio::test]
async fn a_session_ends_unless_a_kafka_client_logs_in_again() {
    let cluster = start(&[("security.session_max", "3s")]).await;
    let (mut renewed, mut expired) = (
        cluster.kafka(0, &ALICE).await,
        cluster.kafka(0, &ALICE).await,
    );
    let channel = cluster.grpc(0).await;
    let mut stream = ProduceStream::open(&channel, &ALICE, "own").await.unwrap();
    assert_eq!(first_error(&mut stream.responses).await, "SESSION_ENDED");
    assert_eq!(ALICE.principal(&channel).await, "alice");
    assert_eq!(expired.topics().await, None);
    let lifetime_ms = renewed.log_in(&ALICE).await.unwrap();
    assert!((1..=3_000).contains(&lifetime_ms), "{lifetime_ms}");
    assert_eq!(renewed.topics().await.unwrap(), ["own"]);
}

#[tokio::test]
async fn a_second_kafka_login_keeps_the_principal_and_the_mechanism() {
    let cluster = start(&[]).await;
    let bob = cluster.token("bob");
    for (first, second, code) in [
        (&bob, &cluster.token("eve"), SASL_AUTHENTICATION_FAILED),
        (&bob, &ALICE, ILLEGAL_SASL_STATE),
        (&Login::None, &ALICE, ILLEGAL_SASL_STATE),
        (
            &ALICE,
            &Login::Plain("alice", "wrong"),
            SASL_AUTHENTICATION_FAILED,
        ),
    ] {
        let mut kafka = cluster.kafka(0, first).await;
        kafka.topics().await.unwrap();
        assert_eq!(kafka.log_in(second).await.unwrap_err().0, code);
        assert_eq!(kafka.topics().await, None);
    }
}

#[tokio::test]
async fn the_metrics_need_a_login_only_if_the_setting_is_on() {
    for (setting, expected) in [
        ("false", ["200"; 4]),
        ("true", ["401", "401", "403", "200"]),
    ] {
        let cluster = TestCluster::authenticated(1, &[("security.metrics_login", setting)]).await;
        cluster
            .change([allow("oidc:corp/prometheus", Action::Describe, Cluster, "")])
            .await;
        let address = cluster.brokers[0].broker.http_address();
        let logins = [
            Login::None,
            ALICE,
            cluster.token("bob"),
            cluster.token("prometheus"),
        ];
        for (login, expected) in logins.iter().zip(expected) {
            assert_eq!(&http_get(address, "/metrics", login).await[9..12], expected);
        }
        assert_eq!(
            &http_get(address, "/livez", &Login::None).await[9..12],
            "200"
        );
    }
}
