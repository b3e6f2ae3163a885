//! Certificates and tokens as real providers issue them.

use std::time::SystemTime;

use headwater_broker::runtime::limits::TLS_SILENCE_MAX;
use headwater_tls::Authority;
use serde_json::json;

use super::*;

/// Returns the `cookie` header that a browser sends after a console link.
async fn console_cookies(site: &Site, channel: Channel, login: &Login) -> String {
    let link = SecurityServiceClient::new(channel)
        .create_console_link(login.request(Default::default()))
        .await;
    let (head, _) = site.web(&link.unwrap().get_ref().path, "accept: */*").await;
    let cookies = head
        .lines()
        .filter_map(|it| it.strip_prefix("set-cookie: "))
        .filter(|it| it.len() <= 4_096);
    format!(
        "cookie: {}",
        Vec::from_iter(cookies.filter_map(|it| it.split(';').next())).join("; ")
    )
}

async fn shows_topic(site: &Site, cookies: &str) -> bool {
    site.web("/topic?topic=t", cookies)
        .await
        .0
        .starts_with("HTTP/1.1 200")
}

#[tokio::test]
async fn a_rule_for_kafkas_subject_applies_to_the_certificate() {
    let site = Site::start(&[]).await;
    site.create("t", 1).await;
    site.change("cert:billing", [grant(Topic, "t")]).await;
    let mut client = Kafka::new(site.files.tls(site.process.kafka, Some("billing")).await);
    assert_eq!(client.topics().await.unwrap(), ["t"]);
    site.change("CN=billing", [forbid(Topic, "t")]).await;
    assert!(client.topics().await.unwrap().is_empty());
}

#[tokio::test]
async fn a_revocation_reaches_each_name_of_a_certificate() {
    let site = Site::start(&[]).await;
    site.create("t", 1).await;
    let mut client = Kafka::new(site.files.tls(site.process.kafka, Some("billing")).await);
    let names = ["cert:billing", "CN=billing"];
    for name in names {
        for revocation in [
            Change::RemoveRule(all_actions(Topic, "t", false)),
            Change::DeletePrincipal(true),
        ] {
            for name in names {
                site.change(name, [grant(Topic, "t")]).await;
            }
            assert_eq!(client.topics().await.unwrap(), ["t"]);
            site.change(name, [revocation]).await;
            assert!(client.topics().await.unwrap().is_empty(), "{name}");
        }
    }
}

#[tokio::test]
async fn a_certificate_has_the_quotas_of_each_name_and_of_its_kafka_prefix() {
    for holder in ["CN=billing", "namespace:shop"] {
        let site = Site::start(&[]).await;
        site.change(
            "cert:billing",
            [
                grant(Topic, "shop.*"),
                limit(v1::QuotaKind::Requests, 1_000),
            ],
        )
        .await;
        site.change(holder, [limit(v1::QuotaKind::Connections, 1)])
            .await;
        let connect = async || {
            let channel = channel(site.files.tls(site.process.grpc, Some("billing")).await).await;
            let mut security = SecurityServiceClient::new(channel);
            security
                .get_identity(Login::None.request(Default::default()))
                .await
                .map(|_| security)
        };
        let _first = connect().await.unwrap();
        assert!(connect().await.is_err(), "{holder}");
    }
}

#[tokio::test]
async fn removing_a_client_ca_ends_its_sessions() {
    let site = Site::start(&[]).await;
    site.create("t", 1).await;
    site.change("cert:billing", [grant(Topic, "t")]).await;
    let mut client = Kafka::new(site.files.tls(site.process.kafka, Some("billing")).await);
    assert!(client.topics().await.is_some());
    let channel = channel(site.files.tls(site.process.grpc, Some("billing")).await).await;
    let stream = ConsumerServiceClient::new(channel.clone())
        .subscribe(subscribe_request("t"))
        .await;
    let cookies = console_cookies(&site, channel, &Login::None).await;
    assert!(shows_topic(&site, &cookies).await);

    let (_, other) = Authority::generate(SystemTime::now()).unwrap();
    std::fs::write(site.files.path("clients.crt"), other.certificate).unwrap();
    timeout(HANG_TIMEOUT, closed(&mut client.stream))
        .await
        .unwrap();
    assert_eq!(
        first_error(stream.unwrap().get_mut()).await,
        "SESSION_ENDED"
    );
    assert!(!shows_topic(&site, &cookies).await);
}

#[tokio::test]
async fn a_rejected_certificate_is_audited_with_its_cause() {
    let site = Site::start(&[]).await;
    let now = SystemTime::now();
    let day = Duration::from_secs(86_400);
    let own = &site.files.client_authority;
    let foreign = Authority::generate(now).unwrap().0;
    let ca = Pem::read(site.files.path("ca.crt").as_ref()).unwrap();
    for (issued, cause) in [
        (own.issue_client("a", now - 2 * day, day), "has expired"),
        (own.issue(&["a".to_owned()], now, day), "clientAuth"),
        (foreign.issue_client("a", now, day), "tls.client_ca_file"),
    ] {
        let issued = issued.unwrap();
        let pair = [issued.certificate, issued.key]
            .map(|it| Pem::new("a", it.as_bytes()).unwrap())
            .into();
        let connector = Connector::from_pem(Some(&ca), Some(&pair)).unwrap();
        closed(
            &mut connector
                .connect("127.0.0.1:1", tcp(site.process.kafka).await)
                .await
                .unwrap(),
        )
        .await;
        WAIT.until(cause, async || site.audit_log().contains(cause))
            .await;
    }
}

#[tokio::test]
async fn a_slow_client_gets_its_tls_handshake() {
    let site = Site::start(&[]).await;
    let stream = tcp(site.process.grpc).await;
    assert!(
        timeout(4 * TLS_SILENCE_MAX, stream.peek(&mut [0]))
            .await
            .is_err(),
        "the broker speaks plain text"
    );
    let stream = site.connector.connect("127.0.0.1:1", stream).await.unwrap();
    assert_eq!(GUEST.principal(&channel(stream).await).await, "guest");
}

#[tokio::test]
async fn a_silent_tunnel_gets_the_servers_settings() {
    let site = Site::start(&[]).await;
    let stream = tcp(site.process.grpc).await;
    assert_eq!(stream.peek(&mut [0]).await.unwrap(), 1);
    assert_eq!(
        GUEST.principal(&channel(Box::new(stream)).await).await,
        "guest"
    );
}

#[tokio::test]
async fn a_token_with_200_groups_logs_in_to_the_console() {
    let site = Site::start(&[]).await;
    site.create("t", 1).await;
    let group = |number: u32| format!("{number:036}");
    site.change(&format!("group:corp/{}", group(199)), [grant(Topic, "t")])
        .await;
    let mut sessions = Vec::new();
    // Entra ID writes group names without a prefix, and Keycloak with a leading slash.
    for prefix in ["", "/"] {
        let mut claims = claims("bob");
        claims["groups"] = (0..200).map(|it| prefix.to_owned() + &group(it)).collect();
        let login = Login::Token(site.key.sign(&claims));
        assert_eq!(site.kafka(&login).await.topics().await.unwrap(), ["t"]);
        sessions.push(console_cookies(&site, site.grpc(&login).await, &login).await);
        assert!(shows_topic(&site, sessions.last().unwrap()).await);
    }
    site.change(&format!("group:corp/{}", group(7)), [forbid(Topic, "t")])
        .await;
    assert!(!shows_topic(&site, &sessions[0]).await);
}

#[tokio::test]
async fn an_issuer_can_name_other_claims_and_a_rejection_names_the_token() {
    let mut site = Site::start(&[]).await;
    let principal = async |site: &Site, client_id: &str, is_verified: bool| {
        let claims = json!({"iss": ISSUER_URL, "sub": "4711", "exp": unix_seconds() + 600, "client_id": client_id, "email": "a@example.com", "email_verified": is_verified});
        Login::Token(site.key.sign(&claims))
            .principal(&site.grpc(&GUEST).await)
            .await
    };
    assert_eq!(principal(&site, "second", true).await, "LOGIN_FAILED");
    let log = site.audit_log();
    assert!(
        log.contains(&format!("sub 4711 and iss {ISSUER_URL}")) && log.contains("no aud claim"),
        "{log}"
    );
    let claim_mappings = [message!(ClaimMapping {
        issuer: "corp",
        extra_audiences: ["second".to_owned()],
        audience_claim: "client_id",
        name_claim: "email"
    })];
    site.set_options(message!(SecurityOptions { claim_mappings }))
        .await;
    site.process.kill_and_restart();
    for client_id in [AUDIENCE, "second"] {
        assert_eq!(
            principal(&site, client_id, true).await,
            "oidc:corp/a@example.com"
        );
    }
    assert_eq!(principal(&site, "third", true).await, "LOGIN_FAILED");
    assert_eq!(principal(&site, "second", false).await, "LOGIN_FAILED");
}

#[tokio::test]
async fn a_token_shares_the_quota_of_the_only_namespace_that_it_may_use() {
    let site = Site::start(&[]).await;
    site.change("oidc:corp/bob", [grant(Topic, "shop/*")]).await;
    site.change("namespace:shop", [limit(v1::QuotaKind::Connections, 1)])
        .await;
    let mut bob = connect_kafka(site.process.kafka).await;
    bob.handshake("OAUTHBEARER").await.unwrap();
    let token = site.key.sign(&claims("bob"));
    bob.authenticate(format!("n,a=bob,\x01auth=Bearer {token}\x01\x01"))
        .await
        .unwrap();
    assert!(site.try_kafka(&SHOP).await.is_none());
}
