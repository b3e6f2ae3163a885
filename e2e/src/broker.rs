//! A real broker process with its own data directory and ports.

use std::fs::File;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use headwater_client::{Client, ClientConfig};

use crate::process::remove_env_vars;
use crate::{Process, Program, free_port, headwater};

/// Maximum time for a broker to become ready or to stop.
const TIMEOUT: Duration = Duration::from_secs(180);

#[derive(Clone, Debug, Default)]
pub struct BrokerOptions {
    /// Defaults to a temporary directory.
    pub data_dir: Option<PathBuf>,
    /// Internal address of a broker whose cluster to join. If `None`, the broker forms a new
    /// cluster.
    pub join: Option<String>,
    /// Settings, as `key=value`.
    pub settings: Vec<String>,
    /// Environment variables. Variables that may hold settings or credentials are not inherited
    /// from the test process.
    pub environment: Vec<(String, String)>,
    /// CPU list in `taskset` syntax. Defaults to all CPUs.
    pub cpus: Option<String>,
    /// An earlier build of `headwater-broker`, which runs until [`Broker::upgrade`].
    pub program: Option<PathBuf>,
}

/// A broker process. Killed when dropped.
pub struct Broker {
    process: Process,
    client_port: u16,
    http_port: u16,
    options: BrokerOptions,
    data_dir: PathBuf,
    /// Temporary directory that holds the broker's log output across restarts. It also holds the
    /// data directory unless `BrokerOptions::data_dir` is set.
    scratch: tempfile::TempDir,
    /// Time from process start to readiness.
    startup_time: Duration,
}

impl Broker {
    /// Starts a broker with the defaults and waits until it serves.
    pub fn start() -> Broker {
        Broker::start_with(BrokerOptions::default())
    }

    /// Starts a broker and waits until it serves.
    pub fn start_with(options: BrokerOptions) -> Broker {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        let data_dir = options
            .data_dir
            .clone()
            .unwrap_or_else(|| scratch.path().join("data"));
        let (client_port, http_port) = (free_port(), free_port());
        let process = spawn(&data_dir, &options, client_port, http_port, scratch.path());
        let started_in = Duration::ZERO;
        let mut broker = Broker {
            process,
            client_port,
            http_port,
            options,
            data_dir,
            scratch,
            startup_time: started_in,
        };
        broker.wait_ready(Instant::now());
        broker
    }

    /// Returns the `host:port` of the gRPC listener, which is stable across restarts.
    pub fn endpoint(&self) -> String {
        format!("127.0.0.1:{}", self.client_port)
    }

    /// Returns the process id, which changes with each restart.
    pub fn pid(&self) -> u32 {
        self.process.pid()
    }

    pub fn options(&self) -> &BrokerOptions {
        &self.options
    }

    /// Adds a `key=value` setting for later restarts. It overrides an earlier value.
    pub fn set(&mut self, setting: &str) {
        let key = |setting: &str| setting.split('=').next().map(str::to_owned);
        self.options.settings.retain(|old| key(old) != key(setting));
        self.options.settings.push(setting.to_owned());
    }

    /// Returns the value of a setting that the options give.
    pub fn setting(&self, key: &str) -> &str {
        let mut pairs = self
            .options
            .settings
            .iter()
            .filter_map(|it| it.split_once('='));
        pairs.rfind(|it| it.0 == key).expect("it is set").1
    }

    /// Returns the options that the next restart will use.
    pub fn options_mut(&mut self) -> &mut BrokerOptions {
        &mut self.options
    }

    pub fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    /// Returns the directory of this broker's replica of a partition.
    pub fn replica_dir(&self, topic_id: &str, partition: u32) -> PathBuf {
        let topic = self.data_dir.join("topics").join(topic_id);
        topic.join(partition.to_string())
    }

    /// Runs a command of `headwater` that must succeed, and returns its standard output. Arguments
    /// are separated by spaces.
    pub fn run(&self, line: &str) -> String {
        let output = headwater(&self.endpoint(), &line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("the output is text")
    }

    /// Returns the time that the current process took to become ready.
    pub fn startup_time(&self) -> Duration {
        self.startup_time
    }

    /// Connects a client with a short retry backoff.
    pub async fn client(&self) -> Client {
        let backoff = Duration::from_millis(20);
        let config = ClientConfig::new(self.endpoint()).backoff(backoff, backoff * 5);
        Client::connect(config).await.expect("the broker is ready")
    }

    /// Sends SIGKILL and returns the exit status. The status reports SIGKILL unless the process had
    /// already exited.
    pub fn kill(&mut self) -> ExitStatus {
        self.process.kill()
    }

    /// Starts the process again on the same data and ports, and waits until it serves.
    pub fn restart(&mut self) {
        let start = Instant::now();
        self.process = spawn(
            &self.data_dir,
            &self.options,
            self.client_port,
            self.http_port,
            self.scratch.path(),
        );
        self.wait_ready(start);
    }

    /// Restarts the stopped broker with the build under test.
    pub fn upgrade(&mut self) {
        self.options.program = None;
        self.restart();
    }

    /// Stops the process gracefully and waits for it to exit.
    pub fn stop(&mut self) -> ExitStatus {
        self.process
            .stop(TIMEOUT)
            .unwrap_or_else(|| panic!("the broker did not stop in time:\n{}", self.log()))
    }

    /// Waits until the process exits by itself.
    pub fn wait_for_exit(&mut self) -> ExitStatus {
        self.process
            .wait(TIMEOUT)
            .unwrap_or_else(|| panic!("the broker did not exit in time:\n{}", self.log()))
    }

    /// Resident memory, in bytes.
    pub fn resident_bytes(&self) -> u64 {
        self.status_bytes("VmRSS:")
    }

    /// The most resident memory of the current process so far, in bytes.
    pub fn peak_resident_bytes(&self) -> u64 {
        self.status_bytes("VmHWM:")
    }

    /// The bytes that the current process has read so far, from the page cache or from a device.
    pub fn read_bytes(&self) -> u64 {
        let counters = std::fs::read_to_string(format!("/proc/{}/io", self.pid()))
            .expect("the process is alive and this is Linux");
        let count = counters
            .lines()
            .find_map(|line| line.strip_prefix("rchar: ")?.parse().ok());
        count.expect("the kernel counts reads")
    }

    fn status_bytes(&self, label: &str) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.pid()))
            .expect("the process is alive and this is Linux");
        let line = status.lines().find_map(|line| line.strip_prefix(label));
        let kib = line
            .and_then(|line| line.trim().strip_suffix(" kB"))
            .expect("a size in kB");
        kib.parse::<u64>().expect("a number") * 1024
    }

    /// Sends an HTTP GET to the metrics and health listener. Returns the body if the status is 200.
    pub fn http_get(&self, path: &str) -> Option<String> {
        http_get(self.http_port, path)
    }

    /// Returns the sum of a metric's values.
    pub fn metric(&self, name: &str) -> f64 {
        let metrics = self.http_get("/metrics").expect("the broker runs");
        metrics
            .lines()
            .filter_map(|line| line.strip_prefix(name))
            .filter(|rest| rest.starts_with([' ', '{']))
            .filter_map(|rest| rest.rsplit(' ').next()?.parse::<f64>().ok())
            .sum()
    }

    /// Returns the log output of all runs so far.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.scratch.path().join(LOG_FILE_NAME)).unwrap_or_default()
    }

    fn wait_ready(&mut self, start: Instant) {
        let port = self.http_port;
        let ready = self
            .process
            .wait_until(TIMEOUT, || http_get(port, "/readyz").is_some());
        if let Err(error) = ready {
            panic!("the broker is not ready: {error}\n{}", self.log());
        }
        self.startup_time = start.elapsed();
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("log of the broker:\n{}", self.log());
        }
    }
}

const LOG_FILE_NAME: &str = "broker.log";

fn spawn(
    data_dir: &Path,
    options: &BrokerOptions,
    client_port: u16,
    http_port: u16,
    scratch: &Path,
) -> Process {
    let log = File::options()
        .create(true)
        .append(true)
        .open(scratch.join(LOG_FILE_NAME));
    let program = options
        .program
        .clone()
        .unwrap_or_else(|| Program::Broker.path());
    let mut command = match &options.cpus {
        // `taskset` execs the broker, so the process id stays the same.
        Some(cpus) => {
            let mut command = Command::new("taskset");
            command.args(["--cpu-list", cpus]).arg(program);
            command
        }
        None => Command::new(program),
    };
    match &options.join {
        Some(address) => command.args(["--set", &format!("join={address}")]),
        None => command.arg("--form"),
    };
    command
        .arg("--data-dir")
        .arg(data_dir)
        .args(["--listen", &format!("127.0.0.1:{client_port}")])
        .args(["--http", &format!("127.0.0.1:{http_port}")])
        .args(
            options
                .settings
                .iter()
                .flat_map(|setting| ["--set", setting]),
        )
        .stdout(Stdio::null())
        .stderr(log.expect("the log can be written"));
    // Do not inherit settings from the test's environment.
    remove_env_vars(&mut command, &REMOVED_ENV_PREFIXES);
    command.envs(options.environment.iter().cloned());
    Process::start(&mut command).expect("the broker can be started")
}

/// Prefixes of environment variables that hold broker settings or object store credentials.
const REMOVED_ENV_PREFIXES: [&str; 6] =
    ["HEADWATER_", "AWS_", "AZURE_", "AZBLOB_", "GOOGLE_", "GCE_"];

fn http_get(port: u16, path: &str) -> Option<String> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok()?;
    write!(
        stream,
        "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    )
    .ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    let (head, body) = response.split_once("\r\n\r\n")?;
    head.starts_with("HTTP/1.1 200").then(|| body.to_owned())
}
