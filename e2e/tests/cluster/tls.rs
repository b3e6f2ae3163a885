//! TLS with real processes: the command line, kcat, and rotations under load.

use std::process::Command;

use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, Tool, free_port, read_all, require, seed};
use headwater_wait::observe;
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use crate::harness::{Cluster, WAIT};
use crate::home::Home;
use crate::kcat::{self, KafkaLoad};
use crate::load::Load;
use crate::reader::Reader;

fn start_broker(home: &Home, kafka_port: u16) -> Broker {
    Broker::start_with(BrokerOptions {
        settings: vec![
            format!("tls.cert_file={}", home.path("old/tls.crt")),
            format!("tls.key_file={}", home.path("old/tls.key")),
            format!("listen.kafka=127.0.0.1:{kafka_port}"),
            "listen.kafka_brokers=all".to_owned(),
        ],
        ..BrokerOptions::default()
    })
}

#[test]
fn doctor_names_the_step_that_fails() {
    let home = Home::new();
    home.generate("other", "1d");
    let (broker, plain) = (start_broker(&home, free_port()), Broker::start());
    let endpoint = broker.endpoint();
    let by_name = endpoint.replace("127.0.0.1", "localhost");
    let cases = [
        (
            &endpoint,
            "other/ca.crt",
            "tls",
            "not signed by a trusted CA",
        ),
        (&endpoint, "missing.crt", "tls", "missing.crt: No such file"),
        (&plain.endpoint(), "old/ca.crt", "tls", "TLS on this port"),
        (&by_name, "old/ca.crt", "host name", "only valid for"),
    ];
    for (endpoint, ca_file, step, cause) in cases {
        let target = ["--endpoint", endpoint, "--ca-file", &home.path(ca_file)];
        let (is_ok, text) = home.run(&[&["doctor"], &target[..]].concat());
        let is_named = text.contains(&format!("step {step} failed")) && text.contains(cause);
        assert!(!is_ok && is_named, "{text}");
        let (is_ok, text) = home.run(&[&["topic", "list"], &target[..]].concat());
        assert!(!is_ok && text.contains(cause), "{text}");
    }
    let target = [
        "--endpoint",
        &endpoint,
        "--ca-file",
        &home.path("old/ca.crt"),
    ];
    assert!(
        home.run(&[&["context", "add", "a"], &target[..]].concat())
            .0
    );
    let (is_ok, text) = home.run(&["doctor"]);
    assert!(is_ok && text.contains("✓ host name"), "{text}");
}

#[test]
#[ignore = "needs kcat"]
fn kcat_writes_and_reads_over_tls() {
    require(&[Tool::Kcat]);
    let (home, port) = (Home::new(), free_port());
    let broker = start_broker(&home, port);
    crate::fixture::run(&broker, "topic create t");
    let records: String = (0..50_000).map(|it| format!("{it:0>100}\n")).collect();
    std::fs::write(home.path("records"), &records).unwrap();
    let kcat = |arguments: &[&str]| {
        let output = Command::new("kcat")
            .args(["-b", &format!("127.0.0.1:{port}"), "-t", "t"])
            .args(["-X", "security.protocol=ssl", "-X"])
            .arg(format!("ssl.ca.location={}", home.path("old/ca.crt")))
            .args(arguments)
            .output()
            .unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{errors}");
        output.stdout
    };
    kcat(&["-P", "-l", &home.path("records")]);
    assert!(kcat(&["-C", "-e", "-q"]) == records.as_bytes());
}

/// Installs a new certificate of the CA in `dir`, and waits until every broker serves it. Each call
/// needs a longer lifetime than the one before, because the expiry identifies the certificate.
async fn renew(home: &Home, cluster: &Cluster, dir: &str, days: i64) {
    home.generate(dir, &format!("{days}d"));
    home.join(
        "tls.pem",
        &[&format!("{dir}/tls.crt"), &format!("{dir}/tls.key")],
    );
    let earliest = jiff::Timestamp::now().as_second() + (days - 1) * 86_400;
    let expiry = |broker: &Broker| -> Option<f64> {
        let (metrics, name) = (
            broker.http_get("/metrics")?,
            "headwater_tls_certificate_expiry_timestamp_seconds ",
        );
        metrics
            .lines()
            .find_map(|it| it.strip_prefix(name))?
            .parse()
            .ok()
    };
    WAIT.until("every broker serves the new certificate", async || {
        let expiries: Vec<_> = cluster.brokers.values().map(expiry).collect();
        observe(expiries, |all| {
            all.iter().all(|it| *it > Some(earliest as f64))
        })
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes and kcat, and is slow"]
async fn renewing_the_certificate_and_replacing_the_ca_needs_no_restart_and_fails_no_record() {
    let home = Home::new();
    home.generate("new", "1d");
    home.join("tls.pem", &["old/tls.crt", "old/tls.key"]);
    home.join("ca.crt", &["old/ca.crt"]);
    home.join("both.crt", &["old/ca.crt", "new/ca.crt"]);
    let settings = |_| {
        let listeners = [kcat::listener(), vec!["internal.tls=require".to_owned()]];
        [home.settings(), listeners.concat()].concat()
    };
    let mut cluster = Cluster::start_with((0..3).map(settings).collect()).await;
    kcat::create_topic(&cluster).await;
    home.create_user(&cluster, "admin", "--role admin --all");
    home.run_as_root(&cluster, "security login required --yes");
    cluster.client_config = home.login("admin", "both.crt");
    let client = cluster.client().await;
    let load = Load::start(&client, Cluster::TOPIC, &mut StdRng::seed_from_u64(seed()));
    let kafka_load = KafkaLoad::start(&cluster, &home.kafka_login("admin", "both.crt"), 0);
    let reader = Reader::standalone(&client).await;

    // A broker loads its files together, so serving the renewed certificate shows that it trusts both CAs.
    home.join("ca.crt", &["old/ca.crt", "new/ca.crt"]);
    renew(&home, &cluster, "old", 400).await;
    renew(&home, &cluster, "new", 500).await;
    home.join("ca.crt", &["new/ca.crt"]);
    renew(&home, &cluster, "new", 600).await;
    // Open connections outlive a reload. Revoking the secret makes the brokers connect again.
    home.replace_secret(&cluster).await;
    for broker in cluster.brokers.values() {
        let trusting =
            |ca| Client::connect(ClientConfig::new(broker.endpoint()).ca_file(home.path(ca)));
        trusting("new/ca.crt").await.unwrap();
        let error = trusting("old/ca.crt").await.unwrap_err();
        assert!(error.to_string().contains("trusted CA"), "{error}");
    }
    let end = cluster.wait_healthy().await[0].high_watermark;
    cluster.wait_committed(0, end as u64 + 100).await;

    let (checker, kafka_end) = (load.finish().await, kafka_load.finish());
    crate::assert_acks_honoured(&cluster, &client, checker, &[]).await;
    kcat::assert_stored_once(&client, kafka_end).await;
    reader
        .assert_reads(&read_all(&client, Cluster::TOPIC).await)
        .await;
    home.assert_logs_hold_no_secret(&cluster, &["admin"]);
}

#[test]
#[ignore = "needs two broker processes"]
fn a_broker_that_connects_in_plain_text_logs_why_it_is_rejected() {
    let home = Home::new();
    let files = [("cert", "tls.crt"), ("key", "tls.key"), ("ca", "ca.crt")];
    let files = files.map(|(key, name)| format!("tls.{key}_file={}/{name}", home.path("old")));
    let settings = [&*files[0], &files[1], &files[2], "internal.tls=prefer"];
    let (mut brokers, _secret) = crate::fixture::start(2, &settings);
    brokers[1].set("internal.tls=accept");
    crate::fixture::restart(&mut brokers[1]);
    brokers[0].set("internal.tls=require");
    crate::fixture::restart(&mut brokers[0]);
    WAIT.until_blocking("the rejection is logged", || {
        brokers[1].log().contains("has internal.tls require")
    });
}
