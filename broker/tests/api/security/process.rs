//! A broker in its own process, for tests that read its log or measure its memory.

use std::process::{Child, Command};

use super::*;

pub(super) const PROGRAM: &str = env!("CARGO_BIN_EXE_headwater-broker");
pub(super) const SECRET: &str = "c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f5ec2e7c1a5573f";

pub(super) struct Process {
    pub(super) child: Child,
    command: Command,
    pub(super) dir: TempDir,
    pub(super) grpc: SocketAddr,
    pub(super) kafka: SocketAddr,
    pub(super) external: SocketAddr,
    pub(super) internal: SocketAddr,
    pub(super) http: SocketAddr,
}

impl Process {
    /// Starts a broker that requires logins. It forms a cluster unless `settings` say otherwise.
    pub(super) async fn start(files: &Files, settings: &[(&str, &str)]) -> Process {
        Process::start_with(Command::new(PROGRAM), files, settings).await
    }

    /// `command` must pass its arguments to [`PROGRAM`].
    pub(super) async fn start_with(
        mut command: Command,
        files: &Files,
        settings: &[(&str, &str)],
    ) -> Process {
        let dir = tempfile::tempdir().unwrap();
        let [grpc, kafka, external, internal, http] =
            [(); 5].map(|()| SocketAddr::from(([127, 0, 0, 1], port::free_port())));
        std::fs::write(files.path("secret"), SECRET).unwrap();
        let mut values = std::collections::BTreeMap::from_iter(files.settings());
        values.extend([
            ("data_dir", dir.path().join("data").display().to_string()),
            ("node_name", format!("node-{}", internal.port())),
            ("listen.client", grpc.to_string()),
            ("listen.kafka", kafka.to_string()),
            ("listen.external", external.to_string()),
            ("listen.internal", internal.to_string()),
            ("listen.http", http.to_string()),
            ("internal.secret_file", files.path("secret")),
        ]);
        let defaults = [
            ("form", "true"),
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
        // With huge pages, the resident memory would grow in steps of 2 MiB.
        command
            .env_clear()
            .env("MIMALLOC_ALLOW_THP", "0")
            .stderr(std::fs::File::create(dir.path().join("log")).unwrap());
        for (key, value) in values {
            command.args(["--set", &format!("{key}={value}")]);
        }
        let child = command.spawn().unwrap();
        let mut process = Process {
            child,
            command,
            dir,
            grpc,
            kafka,
            external,
            internal,
            http,
        };
        process.wait_until_ready().await;
        process
    }

    pub(super) async fn kill_and_restart(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        self.child = self.command.spawn().unwrap();
        self.wait_until_ready().await;
    }

    async fn wait_until_ready(&mut self) {
        let http = self.http;
        WAIT.until("the broker is ready", async || {
            assert_eq!(self.child.try_wait().unwrap(), None, "{}", self.log());
            TcpStream::connect(http).await.is_ok()
                && http_get(http, "/readyz", &Login::None)
                    .await
                    .starts_with("HTTP/1.0 200")
        })
        .await;
    }

    pub(super) fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(self.dir.path().join("log")).unwrap()).into_owned()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// Returns the whole response.
pub(super) async fn http_get(address: SocketAddr, path: &str, login: &Login) -> String {
    let header = login.header().map(|it| format!("authorization: {it}\r\n"));
    let request = format!("GET {path} HTTP/1.0\r\n{}\r\n", header.unwrap_or_default());
    let (mut stream, mut response) = (tcp(address).await, String::new());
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
