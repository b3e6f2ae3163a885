//! Brokers that require a login, and serve Kafka clients over TLS.

use std::path::PathBuf;
use std::process::Output;
use std::time::Duration;

use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::{Broker, BrokerOptions, free_port, headwater, headwater_with_home, start_cluster};

pub struct AuthenticatedCluster {
    pub brokers: Vec<Broker>,
    /// The Kafka addresses of all brokers.
    pub bootstrap: String,
    files: TempDir,
    secret: TempDir,
}

impl AuthenticatedCluster {
    /// Starts one broker per list of additional settings.
    pub fn start(settings: impl IntoIterator<Item = Vec<String>>) -> AuthenticatedCluster {
        AuthenticatedCluster::start_program(None, settings)
    }

    /// Like [`AuthenticatedCluster::start`], with `program` in place of the broker under test.
    pub fn start_program(
        program: Option<PathBuf>,
        settings: impl IntoIterator<Item = Vec<String>>,
    ) -> AuthenticatedCluster {
        let files = tempfile::tempdir().expect("a temporary directory");
        let path = |name: &str| files.path().join(name).display().to_string();
        for [command, name, directory] in [
            ["generate", "127.0.0.1,localhost", "tls"],
            ["client", "billing", "clients"],
        ] {
            let arguments = ["tls", command, name, "--dir", &path(directory)];
            let output = headwater_with_home(files.path(), &arguments);
            assert!(output.status.success(), "{output:?}");
        }
        let mut listeners = Vec::new();
        let (brokers, secret) = start_cluster(settings.into_iter().map(|mut settings| {
            let listener = format!("127.0.0.1:{}", free_port());
            settings.extend([
                format!("listen.kafka={listener}"),
                format!("tls.cert_file={}", path("tls/tls.crt")),
                format!("tls.key_file={}", path("tls/tls.key")),
                format!("tls.client_ca_file={}", path("clients/ca.crt")),
                "security.login=required".to_owned(),
            ]);
            listeners.push(listener);
            BrokerOptions {
                settings,
                program: program.clone(),
                ..BrokerOptions::default()
            }
        }));
        AuthenticatedCluster {
            brokers,
            bootstrap: listeners.join(","),
            files,
            secret,
        }
    }

    /// Returns a path in the cluster's temporary directory. It has the brokers' CA in `tls/ca.crt`,
    /// and a client's certificate in `clients/billing.crt` and `clients/billing.key`.
    pub fn path(&self, name: &str) -> String {
        self.files.path().join(name).display().to_string()
    }

    /// Writes a file into that directory, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        std::fs::write(self.path(name), text).expect("a writable directory");
        self.path(name)
    }

    /// Runs `headwater` with the cluster's secret, and returns its output. Arguments are separated
    /// by spaces.
    #[track_caller]
    pub fn administer(&self, line: &str) -> String {
        let output = self.run_on(&self.brokers[0], line);
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("the output is text")
    }

    /// Creates a user with the flags `rules`, and waits until every broker knows it.
    pub fn create_user(&self, name: &str, password: &str, rules: &str) {
        let file = self.write(&format!("{name}.password"), password);
        self.administer(&format!(
            "user create {name} --new-password-file {file} {rules}"
        ));
        for broker in &self.brokers[1..] {
            Wait::up_to(Duration::from_secs(60)).until_blocking("the user is known", || {
                let output = self.run_on(broker, &format!("user describe {name}"));
                observe(output, |it| it.status.success())
            });
        }
    }

    /// Like [`AuthenticatedCluster::administer`], for a command that may fail.
    pub fn run_on(&self, broker: &Broker, line: &str) -> Output {
        let mut settings = broker.options().settings.iter();
        let endpoint = settings.find_map(|it| it.strip_prefix("listen.internal="));
        let secret = self.secret.path().join("secret");
        let mut arguments = vec!["--secret-file", secret.to_str().expect("UTF-8")];
        arguments.extend(line.split_whitespace());
        headwater(endpoint.expect("start_cluster sets it"), &arguments)
    }
}
