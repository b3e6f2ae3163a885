//! A JVM that runs all loads of a scenario, and so stays warm.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use headwater_e2e::Process;

use crate::bench::Bench;
use crate::process::on_load_cpu;

pub(super) struct JavaClient {
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    _process: Process,
}

impl JavaClient {
    pub(super) fn start(bench: &Bench) -> Result<JavaClient> {
        let mut java = on_load_cpu("java");
        java.args(["-Xmx1G", "-cp", &bench.tools().kafka_class_path, "Load"]);
        java.stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut process = Process::start(&mut java)?;
        Ok(JavaClient {
            input: process.take_stdin().context("no pipe to java")?,
            output: BufReader::new(process.take_stdout().context("no pipe from java")?),
            _process: process,
        })
    }

    /// Runs a command of `Load.java`, over TLS if there is a `ca_file`. Arguments are separated by
    /// spaces. Returns the output.
    pub(super) fn run(
        &mut self,
        command: &str,
        port: u16,
        ca_file: Option<&Path>,
        arguments: &str,
    ) -> Result<String> {
        let mut line = format!("{command} server 127.0.0.1:{port} {arguments}").replace(' ', "\t");
        if let Some(ca_file) = ca_file {
            line += &format!("\tca-file\t{}", ca_file.display());
        }
        writeln!(self.input, "{line}")?;
        let mut printed = String::new();
        for line in (&mut self.output).lines() {
            let line = line?;
            ensure!(!line.starts_with("failed: "), "the client has {line}");
            if line == "done" {
                return Ok(printed);
            }
            printed.extend([&line, "\n"]);
        }
        bail!("the client has exited")
    }
}
