//! Third-party programs as child processes, with their output in files.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use headwater_e2e::{Process, kafka_clients, repository};
use headwater_wait::Wait;
use tempfile::TempDir;

/// Timeout for one step of a program.
const STEP_TIMEOUT: Duration = Duration::from_secs(240);
/// Interval between checks of a condition, each of which may start a process.
const CHECK_INTERVAL_MS: u64 = 500;
/// Lines of each output stream that a failed test prints.
const TAIL_LINES: usize = 40;

/// JVM options for a fast start.
pub(crate) const QUICK_JVM: &str = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

/// A JVM with Apache Kafka's jars. `line` is the main class and its arguments, separated by spaces.
pub(crate) fn java(options: &str, line: &str) -> Command {
    java_with(&["apache/*", "streams"], options, line)
}

/// [`java`] with another class path, whose entries are relative to the installed clients.
pub(crate) fn java_with(class_path: &[&str], options: &str, line: &str) -> Command {
    let classes = class_path.iter().map(|path| kafka_clients().join(path));
    let mut command = Command::new("java");
    command
        .env("CLASSPATH", std::env::join_paths(classes).unwrap())
        .arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
        .args(options.split_whitespace())
        .args(line.split_whitespace());
    command
}

/// Writes a properties file into a directory and returns its path.
pub(crate) fn properties(directory: &Path, text: &str) -> PathBuf {
    let path = directory.join("program.properties");
    fs::write(&path, text).unwrap();
    path
}

/// A running program. Killed when dropped.
pub(crate) struct Job {
    name: String,
    pub(crate) process: Process,
    files: TempDir,
}

impl Job {
    /// Starts a program with this standard input.
    pub(crate) fn start(command: &mut Command, input: &str) -> Job {
        let files = tempfile::tempdir().unwrap();
        let path = |name| files.path().join(name);
        fs::write(path("stdin"), input).unwrap();
        command
            .stdin(File::open(path("stdin")).unwrap())
            .stdout(File::create(path("stdout")).unwrap())
            .stderr(File::create(path("stderr")).unwrap());
        let name = format!("{command:?}");
        let process = Process::start(command).expect(&name);
        Job {
            name,
            process,
            files,
        }
    }

    /// Waits until a condition holds. Panics if the program exits first.
    #[track_caller]
    pub(crate) fn wait_until(
        &mut self,
        description: &str,
        mut condition: impl FnMut(&Job) -> bool,
    ) {
        let wait = Wait::up_to(STEP_TIMEOUT).every_ms(CHECK_INTERVAL_MS);
        wait.until_blocking(description, || {
            let is_done = condition(self);
            if !is_done {
                let status = self.process.wait(Duration::ZERO);
                assert_eq!(status, None, "the program ended before: {description}");
            }
            is_done
        });
    }

    /// Waits for the program to exit, and returns whether it succeeded.
    pub(crate) fn wait(&mut self) -> bool {
        self.process.wait(STEP_TIMEOUT).expect("it ends").success()
    }

    /// Sends `SIGTERM` and waits for the program to exit.
    pub(crate) fn stop(mut self) {
        self.process.stop(STEP_TIMEOUT).expect("it stops");
    }

    /// Waits for the program to succeed, and returns its standard output.
    pub(crate) fn finish(mut self) -> String {
        assert!(self.wait(), "the program failed");
        self.read("stdout")
    }

    /// Returns the output so far on `stdout` or `stderr`.
    pub(crate) fn read(&self, stream: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.files.path().join(stream)).unwrap()).into_owned()
    }

    /// Prints the last lines of its output.
    pub(crate) fn print_tail(&self) {
        for stream in ["stdout", "stderr"] {
            let text = self.read(stream);
            let lines: Vec<&str> = text.lines().collect();
            let last = &lines[lines.len().saturating_sub(TAIL_LINES)..];
            eprintln!("{stream} of {}:\n{}", self.name, last.join("\n"));
        }
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_tail();
        }
    }
}

/// Runs one of Kafka's tools. `line` is its class in `org.apache.kafka.tools`, and its arguments.
pub(crate) fn start_kafka_tool(bootstrap: &str, line: &str) -> Job {
    let line = format!("org.apache.kafka.tools.{line} --bootstrap-server {bootstrap}");
    Job::start(&mut java(QUICK_JVM, &line), "")
}

/// Runs kcat and returns its output. Arguments are separated by spaces.
pub(crate) fn kcat(bootstrap: &str, arguments: &str, input: &str) -> String {
    start_kcat(bootstrap, arguments, input).finish()
}

/// [`kcat`] without input; `None` if it fails, as for a topic that does not exist yet.
pub(crate) fn try_kcat(bootstrap: &str, arguments: &str) -> Option<String> {
    let mut job = start_kcat(bootstrap, arguments, "");
    job.wait().then(|| job.read("stdout"))
}

fn start_kcat(bootstrap: &str, arguments: &str, input: &str) -> Job {
    let mut command = Command::new("kcat");
    command.args(["-b", bootstrap]).args(arguments.split(' '));
    Job::start(&mut command, input)
}

/// Creates a single-partition topic for each line, which holds its name and any `key=value`
/// settings.
pub(crate) fn create_topics(bootstrap: &str, lines: &str) {
    let mut command = Command::new(kafka_clients().join("python/bin/python"));
    let script = repository().join("e2e/clients/kafka/python/create_topics.py");
    Job::start(command.arg(script).arg(bootstrap), lines).finish();
}

/// Returns the `key=value` overrides of each topic that has any, as `kafka-configs` shows them.
pub(crate) fn topic_settings(bootstrap: &str) -> BTreeMap<String, Vec<String>> {
    let mut command = java(
        QUICK_JVM,
        "org.apache.kafka.tools.ConfigCommand --describe --entity-type topics",
    );
    let output = Job::start(command.args(["--bootstrap-server", bootstrap]), "").finish();
    output
        .split("Dynamic configs for topic ")
        .filter_map(|block| {
            let mut first_words = block.lines().filter_map(|it| it.split_whitespace().next());
            let topic = first_words.next()?.to_owned();
            let settings: Vec<String> = first_words.map(str::to_owned).collect();
            (!settings.is_empty()).then_some((topic, settings))
        })
        .collect()
}

/// One line for each number.
pub(crate) fn lines(numbers: std::ops::Range<u32>) -> String {
    numbers.map(|number| format!("{number}\n")).collect()
}
