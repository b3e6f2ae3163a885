//! A broker dedicated to one test: `headwater quickstart` on a free port and a fresh directory.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Stdio};

use crate::support::{Run, program, run, run_with_input};

/// A running broker process, which is killed on drop.
pub(crate) struct Broker {
    child: Child,
    pub(crate) endpoint: String,
    /// The quickstart's output up to the point where it was serving.
    pub(crate) startup_output: String,
    dir: tempfile::TempDir,
}

impl Broker {
    /// Starts a broker and waits until it is serving.
    pub(crate) fn start() -> Broker {
        Broker::start_in(tempfile::tempdir().expect("a directory"), &[])
    }

    pub(crate) fn start_in(dir: tempfile::TempDir, flags: &[&str]) -> Broker {
        let mut child = quickstart(dir.path(), "127.0.0.1:0")
            .args(flags)
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program starts");
        let mut stdout = BufReader::new(child.stdout.take().expect("it is piped"));
        let mut startup_output = String::new();
        let endpoint = loop {
            let before = startup_output.len();
            assert_ne!(
                stdout
                    .read_line(&mut startup_output)
                    .expect("it can be read"),
                0,
                "{startup_output}"
            );
            let line = startup_output[before..].trim_end();
            if let Some(rest) = line.strip_prefix("Serving on ") {
                break rest.trim_end_matches(" until Ctrl-C.").to_owned();
            }
        };
        Broker {
            child,
            endpoint,
            startup_output,
            dir,
        }
    }

    /// Runs the CLI against this broker.
    pub(crate) fn run(&self, args: &[&str]) -> Run {
        run(&[args, &["--endpoint", &self.endpoint]].concat())
    }

    /// Runs the CLI against this broker, with `input` on stdin.
    pub(crate) fn run_with_input(&self, args: &[&str], input: &[u8]) -> Run {
        run_with_input(&[args, &["--endpoint", &self.endpoint]].concat(), input)
    }

    /// Sends SIGINT and returns the exit code.
    pub(crate) fn interrupt(&mut self) -> Option<i32> {
        interrupt(&self.child);
        self.child.wait().expect("it ends").code()
    }

    /// Stops the broker and starts it again on the same directory.
    pub(crate) fn restart(mut self) -> Broker {
        assert_eq!(self.interrupt(), Some(0));
        let dir = std::mem::replace(&mut self.dir, tempfile::tempdir().expect("a directory"));
        Broker::start_in(dir, &[])
    }

    pub(crate) fn kafka_endpoint(&self) -> &str {
        let (before, _) = self.startup_output.split_once(" for Kafka").unwrap();
        before.rsplit(' ').next().unwrap()
    }

    pub(crate) fn dir(&self) -> &Path {
        self.dir.path()
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        // It may already have exited.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The command that starts a broker.
pub(crate) fn quickstart(dir: &Path, listen: &str) -> std::process::Command {
    let mut command = program();
    command
        .arg("quickstart")
        .arg("--dir")
        .arg(dir)
        .args(["--listen", listen]);
    command
}

/// Sends SIGINT.
pub(crate) fn interrupt(child: &Child) {
    let status = std::process::Command::new("kill")
        .args(["-INT", &child.id().to_string()])
        .status();
    assert!(status.expect("there is a kill").success());
}
