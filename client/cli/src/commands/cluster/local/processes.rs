//! The processes of a local cluster's brokers.

use std::fs::{self, File};
use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{ChildStdin, Command, ExitStatus, Stdio};

use headwater_broker::config::Machine;
use tokio::task::JoinSet;

use super::places::{Places, Way};
use crate::failure::{Failure, Outcome};

/// Minimum memory limit of a broker.
const MEMORY_BYTES_MIN: u64 = 256 << 20;

#[derive(Default)]
pub(super) struct Processes {
    running: Vec<Process>,
    ends: JoinSet<(u32, io::Result<ExitStatus>)>,
    /// Path of this executable, cached at the first start: after a rebuild, the OS reports the
    /// deleted file.
    program: Option<PathBuf>,
}

struct Process {
    way: Way,
    id: u32,
    log: PathBuf,
    /// The broker stops when this pipe closes, however the parent process exits.
    stdin: Option<ChildStdin>,
}

/// A broker process that has exited.
pub(super) struct Ended {
    pub(super) way: Way,
    /// Whether [`Processes::request_stop`] was called for it.
    pub(super) was_requested: bool,
    pub(super) why: String,
    pub(super) log: PathBuf,
}

impl Processes {
    /// Spawns the current executable as a broker.
    pub(super) fn start(&mut self, places: &Places, way: &Way) -> Outcome {
        let log = places.dir.join(way.log());
        let failed = |error: io::Error| {
            Failure::new(format!("cannot start {}", way.name())).why(error.to_string())
        };
        let machine = Machine::detect();
        let machine = machine.map_err(|error| failed(io::Error::other(error)))?;
        let memory_bytes = machine.memory.bytes / places.ways.len() as u64;
        let program = self.program.clone().map_or_else(std::env::current_exe, Ok);
        let mut command = Command::new(self.program.insert(program.map_err(failed)?));
        command
            .args(["cluster", "run-broker", "--config", &way.config()])
            .arg("--set")
            .arg(format!(
                "memory.limit_bytes={}",
                memory_bytes.max(MEMORY_BYTES_MIN)
            ));
        // Flags may have overridden the addresses in the file.
        let listen = way.listen;
        for (key, address) in [
            ("client", listen.client),
            ("kafka", listen.kafka),
            ("http", listen.http),
        ] {
            command.arg("--set").arg(format!("listen.{key}={address}"));
        }
        if places.is_new() {
            command.arg("--form");
        } else if places.ways.len() > 1 {
            command
                .arg("--set")
                .arg(format!("join={}", places.others(way)));
        }
        if std::env::var_os("HEADWATER_LOG").is_none() {
            command.env("HEADWATER_LOG", "info");
        }
        let mut child = command
            .env("NO_COLOR", "1")
            .current_dir(&places.dir)
            // A separate process group keeps Ctrl-C from reaching the broker. This process stops
            // it.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(
                File::options()
                    .create(true)
                    .append(true)
                    .open(&log)
                    .map_err(failed)?,
            )
            .spawn()
            .map_err(failed)?;
        let id = child.id();
        self.running.push(Process {
            way: way.clone(),
            id,
            log,
            stdin: child.stdin.take(),
        });
        self.ends.spawn_blocking(move || (id, child.wait()));
        Ok(())
    }

    pub(super) fn running(&self) -> impl Iterator<Item = &Way> {
        self.running.iter().map(|process| &process.way)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Returns the broker's process id, or 0 if it is not running.
    pub(super) fn id(&self, way: &Way) -> u32 {
        let mut running = self.running.iter();
        let process = running.find(|process| process.way.name() == way.name());
        process.map_or(0, |process| process.id)
    }

    /// Starts a graceful shutdown of one broker. Returns false if it is not running.
    pub(super) fn request_stop(&mut self, way: &Way) -> bool {
        let mut running = self.running.iter_mut();
        let process = running.find(|process| process.way.number == way.number);
        process.map(|process| process.stdin = None).is_some()
    }

    /// Whether the broker is running and not shutting down.
    pub(super) fn is_up(&self, way: &Way) -> bool {
        let mut running = self.running.iter();
        running.any(|process| process.way.number == way.number && process.stdin.is_some())
    }

    /// Waits for the next broker to exit.
    pub(super) async fn next_end(&mut self) -> Ended {
        loop {
            let Some(ended) = self.ends.join_next().await else {
                return std::future::pending().await;
            };
            let (id, status) = ended.expect("waiting does not panic");
            let mut ended = self.running.extract_if(.., |process| process.id == id);
            if let Some(Process {
                way, log, stdin, ..
            }) = ended.next()
            {
                let status = status.map_or_else(|error| error.to_string(), |it| it.to_string());
                let why = match last_words(&log) {
                    Some(words) => format!("{status}, {words}"),
                    None => status,
                };
                let was_requested = stdin.is_none();
                return Ended {
                    way,
                    was_requested,
                    why,
                    log,
                };
            }
        }
    }

    /// Shuts all brokers down gracefully and waits for them to exit.
    pub(super) async fn stop(mut self) {
        self.running.clear();
        while self.ends.join_next().await.is_some() {}
    }
}

/// Returns the fatal error on the last line of a broker's log, if any.
fn last_words(log: &PathBuf) -> Option<String> {
    let text = fs::read_to_string(log).ok()?;
    let last = text.lines().rfind(|line| !line.is_empty())?;
    last.strip_prefix("error: ").map(str::to_owned)
}
