//! TLS with real processes: the command line, kcat, and rotations under load.

use std::path::Path;
use std::process::Command;

use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, Tool, free_port, headwater_with_home, require, seed};
use headwater_wait::observe;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use tempfile::TempDir;

use crate::harness::{Cluster, WAIT};
use crate::load::Load;

/// A home directory with generated certificates.
struct Home(TempDir);

impl Home {
    fn new() -> Home {
        let home = Home(tempfile::tempdir().unwrap());
        home.generate("old", "365d");
        home
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    /// Returns whether the command succeeded, and all of its output.
    fn run(&self, arguments: &[&str]) -> (bool, String) {
        let output = headwater_with_home(self.0.path(), arguments);
        let text = String::from_utf8([output.stdout, output.stderr].concat());
        (output.status.success(), text.unwrap())
    }

    fn generate(&self, dir: &str, lifetime: &str) {
        let options = ["--dir", &self.path(dir), "--lifetime", lifetime];
        let (is_ok, text) = self.run(&[&["tls", "generate", "127.0.0.1"], &options[..]].concat());
        assert!(is_ok, "{text}");
    }

    /// Atomically replaces a file with the concatenation of others.
    fn join(&self, name: &str, parts: &[&str]) {
        let read = |part: &&str| std::fs::read_to_string(self.path(part)).unwrap();
        replace(self.path(name), parts.iter().map(read).collect());
    }
}

fn replace(path: impl AsRef<Path>, text: String) {
    let temporary = path.as_ref().with_extension("new");
    std::fs::write(&temporary, text).unwrap();
    std::fs::rename(temporary, path).unwrap();
}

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

async fn roll(cluster: &mut Cluster, settings: &[String]) {
    for id in 1..=3 {
        let broker = cluster.brokers.get_mut(&id).unwrap();
        settings.iter().for_each(|it| broker.set(it));
        tokio::task::block_in_place(|| crate::fixture::restart(broker));
        cluster.wait_healthy().await;
    }
}

async fn await_logs(cluster: &Cluster, message: &str) {
    WAIT.until(message, async || {
        let logs = cluster.brokers.values().map(Broker::log);
        observe(logs.filter(|it| !it.contains(message)).count(), |missing| {
            *missing == 0
        })
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn enabling_tls_and_rotating_the_ca_and_the_secret_fails_no_record() {
    let (home, mut cluster) = (Home::new(), Cluster::start(3).await);
    let (old_secret, new_secret) = ("5e".repeat(32), "7a".repeat(32));
    home.generate("new", "30d");
    home.join("tls.pem", &["old/tls.crt", "old/tls.key"]);
    home.join("ca.crt", &["old/ca.crt", "new/ca.crt"]);
    replace(home.path("secret"), old_secret.clone());
    replace(home.path("accepted"), format!("{old_secret}\n{new_secret}"));
    let files = [
        ("tls.cert_file", "tls.pem"),
        ("tls.key_file", "tls.pem"),
        ("tls.ca_file", "ca.crt"),
        ("internal.secret_file", "secret"),
        ("internal.accepted_secrets_file", "accepted"),
    ];
    let files = files.map(|(key, name)| format!("{key}={}", home.path(name)));
    roll(&mut cluster, &files).await;

    let endpoints: Vec<String> = cluster.brokers.values().map(Broker::endpoint).collect();
    let config = ClientConfig::new(endpoints.join(",")).ca_file(home.path("ca.crt"));
    let client = Client::connect(config).await.unwrap();
    let load = Load::start(&client, Cluster::TOPIC, &mut StdRng::seed_from_u64(seed()));
    roll(&mut cluster, &["internal.tls=prefer".to_owned()]).await;
    home.join("tls.pem", &["new/tls.crt", "new/tls.key"]);
    await_logs(&cluster, "loaded a new TLS certificate").await;
    home.join("ca.crt", &["new/ca.crt"]);
    replace(home.path("secret"), new_secret);
    roll(&mut cluster, &["internal.tls=require".to_owned()]).await;
    std::fs::remove_file(home.path("accepted")).unwrap();
    await_logs(&cluster, "a secret was revoked").await;
    let end = cluster.wait_healthy().await[0].high_watermark;
    cluster.wait_committed(0, end as u64 + 100).await;

    crate::assert_acks_honoured(&cluster, &client, load.finish().await, &[]).await;
    for log in cluster.brokers.values().map(Broker::log) {
        assert!(!log.contains(&old_secret) && !log.contains("PRIVATE KEY"));
    }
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
