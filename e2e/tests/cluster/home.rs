//! An administrator's directory with certificates, passwords and secrets.

use std::path::Path;

use headwater_client::{ClientConfig, Credentials};
use headwater_e2e::{Broker, headwater_with_home};
use tempfile::TempDir;

use crate::harness::{Cluster, WAIT};

pub(crate) struct Home(TempDir);

impl Home {
    /// Starts with a CA and a certificate in `old/`.
    pub(crate) fn new() -> Home {
        let home = Home(tempfile::tempdir().unwrap());
        home.generate("old", "365d");
        home
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    /// Returns whether the command succeeded, and all of its output.
    pub(crate) fn run(&self, arguments: &[&str]) -> (bool, String) {
        let output = headwater_with_home(self.0.path(), arguments);
        let text = String::from_utf8([output.stdout, output.stderr].concat());
        (output.status.success(), text.unwrap())
    }

    pub(crate) fn generate(&self, dir: &str, lifetime: &str) {
        let options = ["--dir", &self.path(dir), "--lifetime", lifetime];
        let (is_ok, text) = self.run(&[&["tls", "generate", "127.0.0.1"], &options[..]].concat());
        assert!(is_ok, "{text}");
    }

    /// Atomically replaces a file with the concatenation of others.
    pub(crate) fn join(&self, name: &str, parts: &[&str]) {
        let text: String = parts.iter().map(|it| self.read(it)).collect();
        replace(self.path(name), &text);
    }

    /// The settings that make a broker use `tls.pem`, `ca.crt` and `accepted`.
    pub(crate) fn settings(&self) -> Vec<String> {
        let files = [
            ("tls.cert_file", "tls.pem"),
            ("tls.key_file", "tls.pem"),
            ("tls.ca_file", "ca.crt"),
            ("internal.accepted_secrets_file", "accepted"),
        ];
        files
            .map(|(key, name)| format!("{key}={}", self.path(name)))
            .into()
    }

    fn run_with_secret(&self, broker: &Broker, secret_file: &str, line: &str) -> (bool, String) {
        let (endpoint, ca_file) = (broker.setting("listen.internal"), self.path("ca.crt"));
        let mut arguments = vec![
            "--endpoint",
            endpoint,
            "--ca-file",
            &ca_file,
            "--secret-file",
            secret_file,
        ];
        arguments.extend(line.split(' '));
        self.run(&arguments)
    }

    /// Runs a command that must succeed, as the holder of the cluster's secret.
    pub(crate) fn run_as_root(&self, cluster: &Cluster, line: &str) -> String {
        let broker = &cluster.brokers[&1];
        let (is_ok, text) =
            self.run_with_secret(broker, broker.setting("internal.secret_file"), line);
        assert!(is_ok, "{line}: {text}");
        text
    }

    /// Creates a user whose password is in the file of its name.
    pub(crate) fn create_user(&self, cluster: &Cluster, name: &str, grant: &str) {
        self.set_password(cluster, name, &format!("user create {name} {grant}"));
    }

    /// Runs a command that prints a password, and stores that once every broker accepts it.
    pub(crate) fn set_password(&self, cluster: &Cluster, user: &str, line: &str) {
        let password = self.run_as_root(cluster, &format!("{line} --quiet"));
        replace(self.path("pending"), &password);
        for broker in cluster.brokers.values() {
            WAIT.until_blocking("the broker accepts the password", || {
                self.run_with_password(broker, user, "pending", "user whoami")
                    .0
            });
        }
        replace(self.path(user), &password);
    }

    pub(crate) fn run_as(&self, broker: &Broker, user: &str, line: &str) -> (bool, String) {
        self.run_with_password(broker, user, user, line)
    }

    fn run_with_password(
        &self,
        broker: &Broker,
        user: &str,
        file: &str,
        line: &str,
    ) -> (bool, String) {
        let (endpoint, ca_file, password) =
            (broker.endpoint(), self.path("ca.crt"), self.path(file));
        let mut arguments = vec!["--endpoint", &endpoint, "--ca-file", &ca_file];
        arguments.extend(["--user", user, "--password-file", &password]);
        arguments.extend(line.split(' '));
        self.run(&arguments)
    }

    /// An SDK configuration without an endpoint.
    pub(crate) fn login(&self, user: &str, ca_file: &str) -> ClientConfig {
        let credentials = Credentials::password_file(user, self.path(user));
        ClientConfig::default()
            .ca_file(self.path(ca_file))
            .credentials(credentials)
    }

    /// The properties of librdkafka.
    pub(crate) fn kafka_login(&self, user: &str, ca_file: &str) -> Vec<String> {
        vec![
            "security.protocol=sasl_ssl".to_owned(),
            "sasl.mechanism=SCRAM-SHA-512".to_owned(),
            format!("ssl.ca.location={}", self.path(ca_file)),
            format!("sasl.username={user}"),
            format!("sasl.password={}", self.read(user).trim()),
        ]
    }

    /// Follows the manual's three steps, and waits until every broker rejects the old secret.
    pub(crate) async fn replace_secret(&self, cluster: &Cluster) {
        let secret_file = cluster.brokers[&1].setting("internal.secret_file");
        std::fs::copy(secret_file, self.path("old-secret")).unwrap();
        let new_secret = "7a".repeat(32);
        replace(self.path("new-secret"), &format!("\n{new_secret}"));
        let await_all = async |file: &str, is_accepted: bool| {
            for broker in cluster.brokers.values() {
                WAIT.until(&format!("{file} is accepted: {is_accepted}"), async || {
                    let (is_ok, text) =
                        self.run_with_secret(broker, &self.path(file), "user whoami");
                    if is_accepted {
                        is_ok
                    } else {
                        text.contains("SECRET_WRONG")
                    }
                })
                .await;
            }
        };
        self.join("accepted", &["old-secret", "new-secret"]);
        replace(self.path("new-secret"), &new_secret);
        await_all("new-secret", true).await;
        replace(secret_file, &new_secret);
        std::fs::remove_file(self.path("accepted")).unwrap();
        await_all("old-secret", false).await;
    }

    /// Needs an earlier [`Home::replace_secret`].
    pub(crate) fn assert_logs_hold_no_secret(&self, cluster: &Cluster, users: &[&str]) {
        let key = self.read("old/tls.key");
        let files = users.iter().chain(&["old-secret", "new-secret"]);
        let mut secrets: Vec<String> = files.map(|it| self.read(it).trim().to_owned()).collect();
        secrets.push(key.lines().nth(1).unwrap().to_owned());
        for log in cluster.brokers.values().map(|broker| broker.log()) {
            assert_eq!(secrets.iter().find(|it| log.contains(*it)), None);
        }
    }
}

fn replace(path: impl AsRef<Path>, text: &str) {
    let temporary = path.as_ref().with_extension("new");
    std::fs::write(&temporary, text).unwrap();
    std::fs::rename(temporary, path).unwrap();
}
