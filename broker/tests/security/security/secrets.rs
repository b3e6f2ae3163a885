//! No credential appears in a log, the audit log, the metrics or an error.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_auth::Mechanism;
use headwater_test_support::BrokerOptions;

use super::process::{Process, SECRET, http_get, with_secret};
use super::*;

const PASSWORD: &str = "right-4f9d2c-password";
const WRONG: &str = "wrong-81be07-password";

/// Returns the forms in which a log could show the start of these bytes.
fn spellings(bytes: &[u8]) -> [String; 5] {
    let bytes = &bytes[..12];
    let inner = |text: String, start: usize| text[start..text.len() - 1].to_owned();
    [
        String::from_utf8_lossy(bytes).into_owned(),
        STANDARD.encode(bytes),
        bytes.iter().map(|it| format!("{it:02x}")).collect(),
        inner(format!("{bytes:?}"), 1),
        inner(format!("{:?}", Bytes::copy_from_slice(bytes)), 2),
    ]
}

#[tokio::test]
async fn no_credential_appears_in_any_output_at_trace_level() {
    use v1::security_change::Change;
    let (files, key) = (Files::new(), SigningKey::new("key"));
    let settings = [("log.level", "trace"), ("security.metrics_login", "true")];
    let first = Process::start(&files, &settings);
    let joining = BrokerOptions {
        join: Some(first.internal.to_string()),
        ..BrokerOptions::default()
    };
    let second = Process::start_with(joining, &files, &settings);

    let mut output = String::new();
    let mut request = create_admin_request("alice", PASSWORD);
    let issuer = message!(Issuer {
        name: "corp",
        kind: v1::IssuerKind::Static,
        url: ISSUER_URL,
        audience: AUDIENCE,
        key_set: key_set(&[&key])
    });
    request.changes.push(message!(SecurityChange {
        change: Change::SetIssuer(issuer)
    }));
    let mut internal =
        SecurityServiceClient::new(channel(Box::new(tcp(second.internal).await)).await);
    let wrong_secret = with_secret(&WRONG.repeat(3), request.clone());
    output += &format!(
        "{:?}",
        internal.change_security(wrong_secret).await.unwrap_err()
    );
    let invalid = with_secret(SECRET, create_admin_request("not:a-user", PASSWORD));
    output += &format!("{:?}", internal.change_security(invalid).await.unwrap_err());
    internal
        .change_security(with_secret(SECRET, request))
        .await
        .unwrap();
    let listed = internal
        .list_principals(with_secret(SECRET, Default::default()))
        .await;
    output += &format!("{:?}", listed.unwrap());

    let tokens = [
        key.sign(&claims("bob")),
        SigningKey::new("key").sign(&claims("bob")),
    ];
    let logins = [
        (Login::Plain("alice", PASSWORD), true),
        (Login::Scram(Mechanism::Sha512, "alice", PASSWORD), true),
        (Login::Token(tokens[0].clone()), true),
        (Login::Plain("alice", WRONG), false),
        (Login::Plain(PASSWORD, "alice"), false),
        (Login::Scram(Mechanism::Sha256, PASSWORD, WRONG), false),
        (Login::Token(tokens[1].clone()), false),
        (Login::Token(SECRET.to_owned()), false),
    ];
    for (login, is_valid) in &logins {
        let mut client =
            SecurityServiceClient::new(channel(Box::new(tcp(second.grpc).await)).await);
        let identity = client
            .get_identity(login.request(v1::GetIdentityRequest {}))
            .await;
        let session = Kafka::new(files.tls(second.external, None).await)
            .log_in(login)
            .await;
        assert_eq!(
            (identity.is_ok(), session.is_ok()),
            (*is_valid, *is_valid),
            "{login:?}"
        );
        output += &format!("{identity:?}{session:?}");
        output += &http_get(second.http, "/metrics", login).await;
    }
    // Clients with the wrong mechanism, or with none.
    for mechanism in ["SCRAM-SHA-256", "OAUTHBEARER"] {
        let mut kafka = connect_kafka(second.kafka).await;
        kafka.handshake(mechanism).await.unwrap();
        output += &kafka
            .authenticate(format!("\0alice\0{PASSWORD}"))
            .await
            .unwrap_err()
            .1;
    }
    let salted = Mechanism::Sha256.salt_password(PASSWORD.as_bytes(), b"another salt", 4_096);
    let user = kafka::alter_user_scram_credentials_request::ScramCredentialUpsertion::default()
        .with_name("carol".into())
        .with_mechanism(1)
        .with_iterations(4_096)
        .with_salt("another salt".into())
        .with_salted_password(salted.clone().into());
    let mut kafka = connect_kafka(second.kafka).await;
    kafka.log_in(&logins[0].0).await.unwrap();
    let request = kafka::AlterUserScramCredentialsRequest::default().with_upsertions(vec![user]);
    assert_eq!(kafka_errors(&kafka.call(0, &request).await), "");
    connect_kafka(second.kafka)
        .await
        .log_in(&Login::Scram(Mechanism::Sha256, "carol", PASSWORD))
        .await
        .unwrap();

    let audit = std::fs::read_to_string(files.path("audit.log")).unwrap();
    assert!(audit.contains("set the password of carol") && second.broker.log().contains("TRACE"));
    output += &(first.broker.log() + &second.broker.log() + &audit);
    let mut secrets = vec![salted, PASSWORD.into(), WRONG.into(), SECRET.into()];
    secrets.extend(
        verifiers(PASSWORD)
            .into_iter()
            .flat_map(|it| [it.stored_key, it.server_key]),
    );
    let headers = logins.iter().filter_map(|(login, _)| login.header());
    secrets.extend(headers.map(|it| it.as_bytes()[it.len() - 16..].to_vec()));
    for spelling in secrets.iter().flat_map(|it| spellings(it)) {
        assert_eq!(
            output.lines().find(|line| line.contains(&spelling)),
            None,
            "{spelling}"
        );
    }
}
