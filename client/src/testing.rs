//! A real broker for an application's tests.
//!
//! ```no_run
//! use headwater_client::testing::TestBroker;
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let broker = TestBroker::start().await?; // stops when it is dropped
//! let client = broker.client()?;
//! client.admin().create_topic("orders", 3, Default::default(), false).await?;
//! # Ok(())
//! # }
//! ```

use std::fs::{self, File};
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::client::Client;
use crate::config::ClientConfig;
use crate::error::Error;

/// The environment variable that holds the path of the program `headwater`.
pub const PROGRAM_ENV: &str = "HEADWATER_PROGRAM";

const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A broker process on a free port, with its data in a temporary directory. Dropping it kills the
/// process and deletes the directory.
#[derive(Debug)]
#[non_exhaustive]
pub struct TestBroker {
    program: PathBuf,
    directory: PathBuf,
    endpoint: String,
    process: Option<Process>,
}

#[derive(Debug)]
struct Process {
    broker: KillOnDrop,
    /// A shell process that kills the broker if the test's process ends without running
    /// destructors.
    watchdog: KillOnDrop,
}

#[derive(Debug)]
struct KillOnDrop(Child);

impl TestBroker {
    /// Starts the program that `HEADWATER_PROGRAM` names, or else `headwater` in `PATH`, and waits
    /// until the broker accepts requests.
    ///
    /// # Errors
    ///
    /// Fails if the program is missing, exits, or does not serve within a minute.
    pub async fn start() -> io::Result<TestBroker> {
        let program = std::env::var_os(PROGRAM_ENV).filter(|it| !it.is_empty());
        TestBroker::start_program(program.unwrap_or_else(|| "headwater".into())).await
    }

    /// Like [`start`](TestBroker::start), with the path of `headwater`.
    ///
    /// # Errors
    ///
    /// The same as for [`start`](TestBroker::start).
    pub async fn start_program(program: impl AsRef<Path>) -> io::Result<TestBroker> {
        let name = format!("headwater-test-{:016x}", rand::random::<u64>());
        let directory = std::env::temp_dir().join(name);
        fs::create_dir(&directory)?;
        let mut broker = TestBroker {
            program: program.as_ref().to_owned(),
            directory,
            endpoint: "127.0.0.1:0".to_owned(),
            process: None,
        };
        broker.serve().await?;
        Ok(broker)
    }

    /// Returns the `host:port` of the gRPC listener. It stays the same after a restart.
    pub fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Returns a client that connects to this broker. The client ignores any endpoint and
    /// credentials in environment variables.
    ///
    /// # Errors
    ///
    /// The same as for [`Client::connect_lazy`].
    pub fn client(&self) -> Result<Client, Error> {
        Client::connect_lazy(ClientConfig::new(&self.endpoint))
    }

    /// Kills the broker, and keeps its data.
    pub fn stop(&mut self) {
        if let Some(Process { broker, watchdog }) = self.process.take() {
            // Stop the watchdog first. It kills by process id, and the broker's id may be reused
            // once the broker has ended.
            drop(watchdog);
            drop(broker);
        }
    }

    /// Kills the broker if it runs, starts it with the same data and port, and waits until it serves.
    ///
    /// # Errors
    ///
    /// The same as for [`start`](TestBroker::start).
    pub async fn restart(&mut self) -> Result<(), io::Error> {
        self.stop();
        self.serve().await
    }

    async fn serve(&mut self) -> io::Result<()> {
        let log_path = self.directory.join("log");
        let process = self.spawn(File::create(&log_path)?)?;
        let process = self.process.insert(process);
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            let status = process.broker.0.try_wait()?;
            let log = String::from_utf8_lossy(&fs::read(&log_path)?).into_owned();
            let problem = if let Some(status) = status {
                format!("has ended with {status}")
            } else if let Some(endpoint) = log.lines().find_map(served_endpoint) {
                self.endpoint = endpoint;
                return Ok(());
            } else if Instant::now() >= deadline {
                format!("does not serve after {START_TIMEOUT:?}")
            } else {
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            };
            self.stop();
            let message = format!("the test broker {problem}; its log:\n{log}");
            return Err(io::Error::other(message));
        }
    }

    fn spawn(&self, log: File) -> io::Result<Process> {
        let mut command = Command::new(&self.program);
        // The program `headwater` acts as a broker if it is started under the name
        // `headwater-broker`.
        command
            .arg0("headwater-broker")
            .args(["--form", "--log-format", "json", "--data-dir"])
            .arg(self.directory.join("data"))
            .args(["--listen", &self.endpoint, "--http", "127.0.0.1:0"])
            .args(["--set", "listen.web=none"])
            .args(["--set", "disk_guard.reserve_bytes=1MiB"])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("HEADWATER_") {
                command.env_remove(name);
            }
        }
        let broker = KillOnDrop(command.spawn().map_err(|error| {
            let message = format!(
                "cannot start {}: {error}; put `headwater` into PATH, or set {PROGRAM_ENV} to its path",
                self.program.display()
            );
            io::Error::new(error.kind(), message)
        })?);
        // The watchdog is a shell that reads from a pipe. When this process ends, the pipe closes,
        // `read` returns, and the shell kills the broker.
        let watchdog = Command::new("/bin/sh")
            .args(["-c", r#"read -r line; kill -KILL "$0""#])
            .arg(broker.0.id().to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        Ok(Process {
            broker,
            watchdog: KillOnDrop(watchdog),
        })
    }
}

/// Returns the gRPC address if this is the log line of a broker that has started to serve.
fn served_endpoint(line: &str) -> Option<String> {
    let event: serde_json::Value = serde_json::from_str(line).ok()?;
    let address = event["client"].as_str()?;
    (event["message"] == "serving").then(|| address.to_owned())
}

impl Drop for TestBroker {
    fn drop(&mut self) {
        self.stop();
        drop(fs::remove_dir_all(&self.directory));
    }
}

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        // The process may have ended already.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}
