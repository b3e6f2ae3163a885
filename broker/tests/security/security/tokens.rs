//! Bearer tokens, with stored keys and with keys from OpenID Connect discovery.

use headwater_auth::parse_key_set;
use headwater_core::security::{Issuer, IssuerKind};
use serde_json::{Value, json};

use super::*;

/// Returns the principal on gRPC, after checking that Kafka's protocol agrees about the token.
async fn principal(cluster: &TestCluster, broker: usize, token: String) -> String {
    let login = Login::Token(token);
    let principal = login.principal(&cluster.grpc(broker).await).await;
    let mut kafka = connect_kafka(cluster.brokers[broker].broker.kafka_address().unwrap()).await;
    let session = kafka
        .log_in(&login)
        .await
        .map(drop)
        .map_err(|(code, _)| code);
    assert_eq!(
        session.err(),
        (principal == "LOGIN_FAILED").then_some(SASL_AUTHENTICATION_FAILED)
    );
    principal
}

fn with(mut claims: Value, name: &str, value: impl Into<Value>) -> Value {
    claims[name] = value.into();
    claims
}

#[tokio::test]
async fn a_token_needs_the_right_issuer_audience_expiry_and_signature() {
    let cluster = TestCluster::open(1, &[]).await;
    let sign = |name, value: Value| cluster.key.sign(&with(claims("bob"), name, value));
    assert_eq!(
        principal(&cluster, 0, sign("aud", json!(["other", AUDIENCE]))).await,
        "oidc:corp/bob"
    );
    let (bob, eve) = (sign("sub", json!("bob")), sign("sub", json!("eve")));
    let ((signed, _), (_, other_signature)) =
        (bob.rsplit_once('.').unwrap(), eve.rsplit_once('.').unwrap());
    let algorithm_none = "eyJhbGciOiJub25lIn0";
    let invalid = [
        sign("iss", json!("https://other.example.com")),
        sign("iss", Value::Null),
        sign("aud", json!("other")),
        sign("aud", Value::Null),
        sign("exp", json!(unix_seconds() - 1)),
        sign("exp", Value::Null),
        sign("nbf", json!(unix_seconds() + 600)),
        sign("sub", json!("")),
        SigningKey::new("first").sign(&claims("bob")),
        SigningKey::new("unknown").sign(&claims("bob")),
        format!("{signed}.{other_signature}"),
        format!("{algorithm_none}.{}.", signed.split_once('.').unwrap().1),
    ];
    let results = join_all(invalid.map(|token| principal(&cluster, 0, token))).await;
    assert_eq!(results, ["LOGIN_FAILED"; 12]);
}

#[tokio::test]
async fn the_rules_of_a_tokens_groups_apply() {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    cluster
        .change([
            allow("group:corp/readers", Action::Read, Topic, "t"),
            deny("group:corp/interns", Action::All, Topic, ""),
        ])
        .await;
    for (groups, visible) in [
        (json!([]), 0),
        (json!(["readers"]), 1),
        (json!(["readers", "interns"]), 0),
    ] {
        let login = Login::Token(cluster.key.sign(&with(claims("bob"), "groups", groups)));
        assert_eq!(
            cluster.kafka(0, &login).await.topics().await.unwrap().len(),
            visible
        );
        let mut topics = TopicServiceClient::new(cluster.grpc(0).await);
        let listed = topics.list_topics(login.request(Default::default())).await;
        assert_eq!(listed.unwrap().into_inner().topics.len(), visible);
    }
}

#[tokio::test]
async fn a_session_ends_with_its_token() {
    let cluster = TestCluster::authenticated(1, &[]).await;
    let login = Login::Token(
        cluster
            .key
            .sign(&with(claims("bob"), "exp", unix_seconds() + 4)),
    );
    let mut kafka = cluster.kafka(0, &login).await;
    let mut client = ClusterServiceClient::new(cluster.grpc(0).await);
    let stream = client
        .watch_metadata(login.request(Default::default()))
        .await;
    assert_eq!(
        first_error(&mut stream.unwrap().into_inner()).await,
        "SESSION_ENDED"
    );
    assert_eq!(
        grpc_errors(client.get_cluster(login.request(Default::default())).await),
        "LOGIN_FAILED"
    );
    assert!(kafka.log_in(&cluster.token("bob")).await.unwrap() > 3_000_000);
    assert_eq!(kafka.topics().await, Some(Vec::new()));
}

#[tokio::test]
async fn a_service_account_needs_rules_and_a_short_token() {
    const URL: &str = "https://kubernetes.default.svc";
    let cluster = TestCluster::authenticated(1, &[]).await;
    let key = SigningKey::new("api-server");
    let issuer = Issuer {
        keys: parse_key_set(key_set(&[&key]).as_bytes()).unwrap(),
        ..issuer("kubernetes", IssuerKind::Kubernetes, URL)
    };
    cluster
        .change([
            SecurityChange::SetIssuer(issuer),
            allow("sa:shop/billing", Action::Read, Topic, "t"),
        ])
        .await;
    for (name, hours, expected) in [
        ("billing", 24, "sa:shop/billing"),
        ("billing", 25, "LOGIN_FAILED"),
        ("other", 1, "LOGIN_FAILED"),
    ] {
        let (now, subject) = (unix_seconds(), format!("system:serviceaccount:shop:{name}"));
        let claims = json!({"iss": URL, "aud": AUDIENCE, "sub": subject, "iat": now, "exp": now + hours * 3_600});
        assert_eq!(principal(&cluster, 0, key.sign(&claims)).await, expected);
    }
}

#[cfg(feature = "clouds")]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn discovered_keys_follow_a_rotation_and_outlast_the_issuer() {
    use axum::routing::get;
    let cluster = TestCluster::authenticated(3, &[]).await;
    let (old, new) = (SigningKey::new("old"), SigningKey::new("new"));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let document = json!({"issuer": url, "jwks_uri": format!("{url}/keys")}).to_string();
    let (published, keys) = tokio::sync::watch::channel(key_set(&[&old]));
    let routes = axum::Router::new()
        .route(
            "/.well-known/openid-configuration",
            get(move || std::future::ready(document.clone())),
        )
        .route(
            "/keys",
            get(move || std::future::ready(keys.borrow().clone())),
        );
    let server = tokio::spawn(async move {
        loop {
            let connection = hyper_util::rt::TokioIo::new(listener.accept().await.unwrap().0);
            let service = hyper_util::service::TowerToHyperService::new(routes.clone());
            let mut http = hyper::server::conn::http1::Builder::new();
            drop(
                http.keep_alive(false)
                    .serve_connection(connection, service)
                    .await,
            );
        }
    });
    cluster
        .change([SecurityChange::SetIssuer(Issuer {
            // Without a CA, each fetch of the keys would parse all of the system's CAs, which uses
            // up part of its timeout.
            ca: std::fs::read_to_string(cluster.files.path("ca.crt")).unwrap(),
            ..issuer("id", IssuerKind::Oidc, &url)
        })])
        .await;
    WAIT.until("the keys are stored without a login", async || {
        cluster.brokers[1]
            .broker
            .image()
            .security()
            .issuers()
            .all(|it| !it.keys.is_empty())
    })
    .await;
    let token = |key: &SigningKey| key.sign(&with(claims("bob"), "iss", &*url));
    assert_eq!(principal(&cluster, 1, token(&old)).await, "oidc:id/bob");

    published.send(key_set(&[&new])).unwrap();
    // The quorum's leader has just fetched the keys, and waits a minute before it does so again.
    let follower = cluster
        .brokers
        .iter()
        .position(|it| !it.broker.metadata().leadership().is_quorum_leader);
    assert_eq!(
        principal(&cluster, follower.unwrap(), token(&new)).await,
        "oidc:id/bob"
    );
    server.abort();
    server.await.unwrap_err();
    cluster.sync().await;
    for broker in 0..3 {
        assert_eq!(
            principal(&cluster, broker, token(&old)).await,
            "LOGIN_FAILED"
        );
        assert_eq!(
            principal(&cluster, broker, token(&new)).await,
            "oidc:id/bob"
        );
    }
}
