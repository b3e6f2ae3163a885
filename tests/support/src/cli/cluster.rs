//! The brokers of `headwater cluster start`.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{ChildStdout, Stdio};

use super::broker::EXIT_TIMEOUT;
use super::{Run, program, run};
use crate::{Process, free_port};

/// A running `cluster start` process, which is killed on drop together with its brokers.
pub struct Cluster {
    process: Process,
    stdout: BufReader<ChildStdout>,
    pub endpoint: String,
    /// Process ids of the brokers.
    pub broker_pids: Vec<String>,
}

impl Cluster {
    pub fn start(dir: &Path) -> Cluster {
        Cluster::start_with(dir, &[])
    }

    pub fn start_with(dir: &Path, flags: &[&str]) -> Cluster {
        let mut command = program();
        command
            .args(["cluster", "start", "--data-dir"])
            .arg(dir)
            .args(flags)
            .stdout(Stdio::piped());
        let mut process = Process::start(&mut command).expect("the program starts");
        let stdout = BufReader::new(process.take_stdout().expect("it is piped"));
        let mut cluster = Cluster {
            process,
            stdout,
            endpoint: String::new(),
            broker_pids: Vec::new(),
        };
        loop {
            let line = cluster.read_line();
            if let Some((_, endpoint)) = line.split_once("export HEADWATER_ENDPOINT=") {
                cluster.endpoint = endpoint.to_owned();
            }
            if line.contains("/broker-") {
                let pid = line.split_whitespace().nth(4);
                cluster.broker_pids.push(pid.expect("a column").to_owned());
            }
            if line.starts_with("Serving until Ctrl-C") {
                return cluster;
            }
        }
    }

    /// Sends Ctrl-C and expects a clean exit.
    pub fn stop(&mut self) {
        let status = self.process.interrupt(EXIT_TIMEOUT);
        assert_eq!(status.expect("it ends").code(), Some(0));
    }

    pub fn read_line(&mut self) -> String {
        let mut line = String::new();
        let read = self.stdout.read_line(&mut line).expect("it can be read");
        assert_ne!(read, 0, "it has ended");
        line.trim_end().to_owned()
    }

    pub fn run(&self, args: &[&str]) -> Run {
        run(&[args, &["--endpoint", &self.endpoint]].concat())
    }
}

/// Writes broker configuration files with free ports, because other tests run concurrently.
pub fn choose_ports(dir: &Path, brokers: usize) {
    for number in 1..=brokers {
        let name = format!("broker-{number}");
        let listen = ["client", "internal", "http", "kafka"]
            .map(|listener| format!("  {listener}: 127.0.0.1:{}\n", free_port()))
            .concat();
        let config = format!(
            "data_dir: {name}\nnode_name: {name}\ninternal:\n  secret_file: secret\nshutdown_grace: 2s\nlisten:\n{listen}"
        );
        std::fs::write(dir.join(format!("{name}.yaml")), config).expect("it can be written");
    }
}
