//! TLS and SASL.

use std::time::{Duration, SystemTime};

use headwater_kafka::{ErrorCode, Response};
use headwater_mirror::source::Source as _;
use headwater_tls::{Authority, ClientAuthorities, Pem, ServerCertificate};

use super::assert_fails;
use super::cluster::{Cluster, PASSWORD, fetch_request};

fn login(mechanism: &str, password: &str) -> String {
    format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n\
         sasl.username=mirror\nsasl.password={password}"
    )
}

#[tokio::test]
async fn a_corrected_password_applies_at_the_next_connection() {
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] {
        let (cluster, source) = Cluster::start().await;
        cluster.configure(&login(mechanism, "wrong"));
        assert_fails(source.metadata().await, "the login failed");
        cluster.configure(&login(mechanism, PASSWORD));
        source.metadata().await.unwrap();
    }
}

#[tokio::test]
async fn a_broker_must_offer_the_mechanism_and_know_the_password() {
    let (cluster, source) = Cluster::start().await;
    cluster.configure(&login("SCRAM-SHA-256", PASSWORD));
    cluster.script(|it| {
        if let Response::SaslHandshake(response) = &mut it.response {
            response.error_code = ErrorCode::UnsupportedSaslMechanism.into();
            response.mechanisms = vec!["PLAIN\n".into()];
        }
    });
    assert_fails(source.metadata().await, r"offers [PLAIN\n]");
    cluster.script(|it| {
        if let Response::SaslAuthenticate(response) = &mut it.response
            && response.auth_bytes.starts_with(b"v=")
        {
            response.auth_bytes = "v=AAAA".into();
        }
    });
    assert_fails(source.metadata().await, "signature is wrong");
}

#[tokio::test]
async fn a_connection_is_replaced_before_its_session_ends() {
    for (lifetime_ms, is_kept) in [(1, false), (0, true), (-1, true), (i64::MAX, true)] {
        let (cluster, source) = Cluster::start().await;
        cluster.configure(&login("PLAIN", PASSWORD));
        cluster.script(move |it| {
            if let Response::SaslAuthenticate(response) = &mut it.response {
                response.session_lifetime_ms = lifetime_ms;
            }
        });
        let first = source.fetch(0, fetch_request(&[0])).await.unwrap();
        let second = source.fetch(0, fetch_request(&[0])).await.unwrap();
        assert_eq!(first.connection == second.connection, is_kept);
    }
}

#[tokio::test]
async fn certificates_work_in_every_spelling() {
    let (cluster, source) = Cluster::start().await;
    let now = SystemTime::now();
    let day = Duration::from_secs(86_400);
    let (authority, ca) = Authority::generate(now).unwrap();
    let server = authority.issue(&["127.0.0.1".into()], now, day).unwrap();
    let client = authority.issue_client("mirror", now, day).unwrap();
    let pem = |text: &str| Pem::new("test", text.as_bytes()).unwrap();
    *cluster.tls.lock() = Some((
        ServerCertificate::new(&pem(&server.certificate), &pem(&server.key)).unwrap(),
        ClientAuthorities::new(pem(&ca.certificate)).unwrap(),
    ));
    let write =
        |name, text: &str| std::fs::write(cluster.directory.path().join(name), text).unwrap();
    write("ca", &ca.certificate);
    write("other", &Authority::generate(now).unwrap().1.certificate);
    write("both", &format!("{}{}", client.key, client.certificate));

    assert_fails(source.metadata().await, "requires TLS");
    let connect = async |lines: &str| {
        cluster.configure(&format!("security.protocol=SSL\n{lines}"));
        cluster.source(None).metadata().await
    };
    assert_fails(connect("ssl.ca.location=other").await, "trusted CA");
    assert_fails(connect("ssl.ca.location=ca").await, "client certificate");
    let inline = format!(
        "ssl.truststore.certificates={}\nssl.keystore.certificate.chain={}\nssl.keystore.key={}",
        ca.certificate.replace('\n', " \\\n  "),
        client.certificate.replace('\n', "\\\r\n"),
        client.key.replace('\n', "\\n"),
    );
    for lines in [
        "ssl.ca.location=ca\nssl.certificate.location=both\nssl.key.location=both",
        "ssl.truststore.type=PEM\nssl.truststore.location=ca\n\
         ssl.keystore.type=PEM\nssl.keystore.location=both",
        &inline,
    ] {
        connect(lines).await.unwrap();
    }
}
