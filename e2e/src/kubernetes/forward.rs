//! Port forwarding from this machine to a broker or another Service.

use std::fs::File;
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use headwater_client::{Client, ClientConfig};
use headwater_wait::Wait;
use tempfile::NamedTempFile;

use super::{Kubernetes, NAMESPACE};
use crate::Program;
use crate::free_port;

/// Maximum time for a forwarding process to start listening.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// A port-forwarding process. Killed on drop.
pub struct PortForward {
    process: Child,
    port: u16,
    log: NamedTempFile,
}

impl Kubernetes {
    /// Forwards to a Cluster with `headwater k8s port-forward`, which survives pod restarts.
    pub async fn forward(&self, cluster: &str) -> PortForward {
        let port = free_port();
        let mut command = Command::new(Program::Cli.path());
        command
            .args(["k8s", "port-forward", cluster, "-n", NAMESPACE, "--port"])
            .arg(port.to_string());
        PortForward::start(command, port).await
    }

    /// Forwards to the gRPC port of one broker with kubectl, which exits when the pod does.
    pub async fn forward_to_pod(&self, pod: &str) -> PortForward {
        let port = free_port();
        let mut command = Command::new("kubectl");
        command.args([
            "port-forward",
            "-n",
            NAMESPACE,
            pod,
            &format!("{port}:7650"),
        ]);
        PortForward::start(command, port).await
    }

    /// Forwards to a Service port with kubectl, which exits when the selected pod does.
    pub async fn kubectl_forward(&self, service: &str, service_port: u16) -> PortForward {
        self.kubectl_forward_from(free_port(), service, service_port)
            .await
    }

    /// Like `kubectl_forward`, from the given local port.
    pub async fn kubectl_forward_from(
        &self,
        port: u16,
        service: &str,
        service_port: u16,
    ) -> PortForward {
        let mut command = Command::new("kubectl");
        command.args(["port-forward", "-n", NAMESPACE]).args([
            format!("service/{service}"),
            format!("{port}:{service_port}"),
        ]);
        PortForward::start(command, port).await
    }
}

impl PortForward {
    async fn start(mut command: Command, port: u16) -> PortForward {
        let log = NamedTempFile::new().expect("a temporary file");
        let stdio = |file: &File| Stdio::from(file.try_clone().expect("a file can be shared"));
        let program = command
            .stdin(Stdio::null())
            .stdout(stdio(log.as_file()))
            .stderr(stdio(log.as_file()))
            .spawn()
            .unwrap_or_else(|error| panic!("{command:?} cannot be run: {error}"));
        let mut forward = PortForward {
            process: program,
            port,
            log,
        };
        Wait::up_to(START_TIMEOUT)
            .every_ms(20)
            .until(&format!("{command:?} listens"), async || {
                TcpStream::connect((Ipv4Addr::LOCALHOST, port))
                    .map(drop)
                    .map_err(|_| {
                        let status = forward.process.try_wait().expect("it can be waited for");
                        assert_eq!(status, None, "{command:?} has ended: {}", forward.log());
                        forward.log()
                    })
            })
            .await;
        forward
    }

    /// `host:port` on this machine.
    pub fn endpoint(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// Connects a client with a short retry backoff.
    pub async fn client(&self) -> Client {
        connect(&self.endpoint()).await
    }

    /// Returns the output of the process.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.log.path()).unwrap_or_default()
    }
}

impl Drop for PortForward {
    fn drop(&mut self) {
        // The process may already have exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
        if std::thread::panicking() {
            eprintln!("port forwarding log:\n{}", self.log());
        }
    }
}

/// Connects a client with a short retry backoff.
pub(super) async fn connect(endpoint: &str) -> Client {
    let backoff = Duration::from_millis(20);
    let config = ClientConfig::new(endpoint).backoff(backoff, backoff * 5);
    Client::connect(config).await.expect("a broker is ready")
}
