//! Kafka clients as launched by `e2e/clients/kafka`: one process per step, which exchanges JSON lines
//! with the test.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Write as _};
use std::ops::Range;
use std::process::{ChildStdin, Command, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_e2e::{Process, kafka_clients, repository};
use headwater_wait::Wait;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::fixture::PARTITIONS;
use crate::login::Login;

/// Maximum time that a client may produce no output.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(90);

/// A client and its capabilities.
#[derive(Clone, Copy)]
pub(crate) struct KafkaClient {
    pub(crate) name: &'static str,
    /// Whether the client supports explicit record timestamps.
    pub(crate) supports_timestamps: bool,
    /// Without idempotence, a retry may duplicate or reorder records.
    pub(crate) is_idempotent: bool,
    /// Whether the client can log in with a given token.
    pub(crate) supports_tokens: bool,
    /// Whether the client always reports why its login was rejected, and not just a closed connection.
    pub(crate) has_login_errors: bool,
    /// Environment variables for each step. `e2e/clients/kafka/README.md` lists them.
    pub(crate) variables: &'static [(&'static str, &'static str)],
}

/// A record that is passed to a client to produce.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct InputRecord {
    pub(crate) partition: u32,
    /// If `None`, the client sets the timestamp.
    pub(crate) timestamp: Option<i64>,
    pub(crate) key: String,
    pub(crate) value: Option<String>,
    pub(crate) headers: BTreeMap<String, String>,
}

/// The outcome of producing a record.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub(crate) enum Delivery {
    Refused {
        key: String,
        error: String,
    },
    Stored {
        key: String,
        partition: u32,
        offset: u64,
    },
}

/// A record as a client consumed it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(crate) struct ConsumedRecord {
    pub(crate) partition: u32,
    pub(crate) offset: u64,
    pub(crate) timestamp: i64,
    pub(crate) key: String,
    pub(crate) value: Option<String>,
    pub(crate) headers: BTreeMap<String, String>,
}

impl KafkaClient {
    /// A client with all features.
    pub(crate) const fn named(name: &'static str) -> KafkaClient {
        KafkaClient {
            name,
            supports_timestamps: true,
            is_idempotent: true,
            supports_tokens: true,
            has_login_errors: true,
            variables: &[],
        }
    }

    pub(crate) const fn with(self, variables: &'static [(&str, &str)]) -> KafkaClient {
        KafkaClient { variables, ..self }
    }

    /// Returns small records, round-robin over all partitions. Their timestamps are 1 ms apart if
    /// the client supports timestamps.
    pub(crate) fn records(&self, numbers: Range<u32>) -> Vec<InputRecord> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let an_hour_ago = i64::try_from(now.as_millis()).unwrap() - 3_600_000;
        numbers
            .map(|number| InputRecord {
                partition: number % PARTITIONS,
                timestamp: self
                    .supports_timestamps
                    .then_some(an_hour_ago + i64::from(number)),
                key: format!("key-{number}"),
                value: Some(format!("value {number}")),
                headers: BTreeMap::new(),
            })
            .collect()
    }

    /// Starts the client process for one test step, such as producing or consuming.
    pub(crate) fn start(&self, bootstrap: &str, args: &[&str]) -> ClientProcess {
        self.start_with(&Login::new(), bootstrap, args)
    }

    pub(crate) fn start_with(
        &self,
        login: &Login,
        bootstrap: &str,
        args: &[&str],
    ) -> ClientProcess {
        let mut command = Command::new(repository().join("e2e/clients/kafka/run"));
        command
            .env("HEADWATER_KAFKA_CLIENTS", kafka_clients())
            .envs(self.variables.iter().copied())
            .envs(login.clone())
            .args([self.name, bootstrap])
            .args(args);
        ClientProcess::start(format!("{} {}", self.name, args.join(" ")), command)
    }

    /// Runs a step that takes no input, and returns all its output.
    pub(crate) async fn run<T: DeserializeOwned>(&self, bootstrap: &str, args: &[&str]) -> Vec<T> {
        self.start(bootstrap, args).finish().await
    }
}

/// Name of the file that captures a client's stderr.
const STDERR_FILE: &str = "stderr";

/// A running client process. Killed on drop.
pub(crate) struct ClientProcess {
    name: String,
    process: Process,
    input: Option<ChildStdin>,
    lines: mpsc::UnboundedReceiver<String>,
    scratch: tempfile::TempDir,
}

impl ClientProcess {
    pub(crate) fn start(name: String, mut command: Command) -> ClientProcess {
        let scratch = tempfile::tempdir().unwrap();
        let stderr = File::create(scratch.path().join(STDERR_FILE)).unwrap();
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr);
        let mut process = Process::start(&mut command).unwrap();
        let input = process.take_stdin();
        let output = process.take_stdout().expect("it has a pipe");
        let (sender, lines) = mpsc::unbounded_channel();
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines() {
                // The receiver is gone if the test has failed.
                let _ = sender.send(line.unwrap());
            }
        });
        ClientProcess {
            name,
            process,
            input,
            lines,
            scratch,
        }
    }

    /// Writes records to the client's stdin.
    pub(crate) fn send(&mut self, records: &[InputRecord]) {
        for record in records {
            self.send_line(&serde_json::to_string(record).unwrap());
        }
    }

    pub(crate) fn send_line(&mut self, line: &str) {
        let input = self.input.as_mut().expect("it is not finished");
        if let Err(error) = writeln!(input, "{line}") {
            self.fail(&format!("does not accept input: {error}"));
        }
    }

    pub(crate) fn close_input(&mut self) {
        self.input = None;
    }

    /// Waits until the client reports an error with this text, in its output or its log.
    pub(crate) async fn wait_for_error(&mut self, text: &str) {
        let mut output = String::new();
        let awaited = format!("{} reports: {text}", self.name);
        let has_reported = async || {
            output.extend(self.lines.try_recv());
            output.contains(text) || self.log().contains(text)
        };
        Wait::up_to(TIMEOUT).until(&awaited, has_reported).await;
    }

    pub(crate) fn log(&self) -> String {
        let log = std::fs::read(self.scratch.path().join(STDERR_FILE)).unwrap_or_default();
        String::from_utf8_lossy(&log).into_owned()
    }

    /// Returns the next output line, or `None` once the client has exited.
    pub(crate) async fn next<T: DeserializeOwned>(&mut self) -> Option<T> {
        let line = match tokio::time::timeout(TIMEOUT, self.lines.recv()).await {
            Ok(line) => line?,
            Err(_) => self.fail(&format!("printed nothing for {TIMEOUT:?}")),
        };
        let read = serde_json::from_str(&line);
        Some(read.unwrap_or_else(|error| self.fail(&format!("printed {line}: {error}"))))
    }

    /// The next `count` lines.
    pub(crate) async fn take<T: DeserializeOwned>(&mut self, count: usize) -> Vec<T> {
        let mut output = Vec::new();
        while output.len() < count {
            let line = self.next().await;
            output.push(line.unwrap_or_else(|| self.fail("exited too early")));
        }
        output
    }

    /// Kills the client and returns its remaining output lines.
    pub(crate) async fn kill<T: DeserializeOwned>(mut self) -> Vec<T> {
        self.process.kill();
        self.remaining().await
    }

    /// Sends `SIGTERM` and returns the remaining output lines.
    pub(crate) async fn stop<T: DeserializeOwned>(mut self) -> Vec<T> {
        if self.process.stop(TIMEOUT).is_none() {
            self.fail("ignores SIGTERM");
        }
        self.remaining().await
    }

    async fn remaining<T: DeserializeOwned>(&mut self) -> Vec<T> {
        let mut output = Vec::new();
        while let Some(line) = self.next().await {
            output.push(line);
        }
        output
    }

    /// Closes the client's stdin and returns its remaining output. It must exit successfully.
    pub(crate) async fn finish<T: DeserializeOwned>(mut self) -> Vec<T> {
        self.close_input();
        let output = self.remaining().await;
        match self.process.wait(TIMEOUT) {
            Some(status) if status.success() => output,
            Some(status) => self.fail(&format!("exited with {status}")),
            None => self.fail("closed its output but did not exit"),
        }
    }

    fn fail(&self, why: &str) -> ! {
        panic!("{} {why}", self.name);
    }
}

impl Drop for ClientProcess {
    #[expect(clippy::print_stderr, reason = "a failed test shows the client's log")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("log of {}:\n{}", self.name, self.log());
        }
    }
}
