//! A broker in its own process, for tests that read its log or measure its memory.

use std::collections::BTreeMap;

use headwater_test_support::{BrokerOptions, BrokerProcess, free_port};

use super::*;

pub(super) const SECRET: &str = "c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f";

/// A broker that requires logins, with the addresses of its listeners.
pub(super) struct Process {
    pub(super) broker: BrokerProcess,
    pub(super) grpc: SocketAddr,
    pub(super) kafka: SocketAddr,
    pub(super) external: SocketAddr,
    pub(super) internal: SocketAddr,
    pub(super) http: SocketAddr,
}

impl Process {
    /// Starts a broker that forms a cluster.
    pub(super) fn start(files: &Files, settings: &[(&str, &str)]) -> Process {
        Process::start_with(BrokerOptions::default(), files, settings)
    }

    pub(super) fn start_with(
        mut options: BrokerOptions,
        files: &Files,
        settings: &[(&str, &str)],
    ) -> Process {
        let [kafka, external, internal] =
            [(); 3].map(|()| SocketAddr::from(([127, 0, 0, 1], free_port())));
        std::fs::write(files.path("secret"), SECRET).unwrap();
        let mut values = BTreeMap::from_iter(files.settings());
        values.extend([
            ("node_name", format!("node-{}", internal.port())),
            ("listen.kafka", kafka.to_string()),
            ("listen.external", external.to_string()),
            ("listen.internal", internal.to_string()),
            ("internal.secret_file", files.path("secret")),
        ]);
        let defaults = [
            ("security.login", "required"),
            ("disk_guard.reserve_bytes", "1MiB"),
            ("memory.limit_bytes", "512MiB"),
        ];
        values.extend(
            defaults
                .iter()
                .chain(settings)
                .map(|(key, value)| (*key, (*value).to_owned())),
        );
        let settings = values.iter().map(|(key, value)| format!("{key}={value}"));
        options.settings.extend(settings);
        let broker = BrokerProcess::start(PROGRAM, options);
        Process {
            grpc: broker.endpoint().parse().unwrap(),
            kafka,
            external,
            internal,
            http: broker.http_endpoint().parse().unwrap(),
            broker,
        }
    }

    pub(super) fn kill_and_restart(&mut self) {
        self.broker.kill();
        self.broker.restart();
    }
}

/// Returns the whole response.
pub(super) async fn http_get(address: SocketAddr, path: &str, login: &Login) -> String {
    let header = login.header().map(|it| format!("authorization: {it}\r\n"));
    let request = format!("GET {path} HTTP/1.0\r\n{}\r\n", header.unwrap_or_default());
    let mut stream = tcp(address).await;
    let mut response = String::new();
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

pub(super) fn with_secret<T>(secret: &str, message: T) -> tonic::Request<T> {
    let mut request = Login::Token(secret.to_owned()).request(message);
    request
        .metadata_mut()
        .insert("headwater-role", "operator".parse().unwrap());
    request
}
