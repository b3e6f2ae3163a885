//! A broker with TLS that requires logins, and a directory in which commands run.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

use super::{Run, program, program_path, run_to_completion};
use crate::{BrokerOptions, BrokerProcess, free_port};

pub const SECRET: &str = "5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f5e1f";

/// Its current context logs in as `admin`, whose password is in `admin.pw`. Killed on drop.
pub struct AuthenticatedBroker {
    process: BrokerProcess,
    pub port: u16,
    pub internal_port: u16,
    /// The output of all commands, except for generated passwords.
    transcript: Mutex<String>,
    dir: tempfile::TempDir,
}

impl AuthenticatedBroker {
    /// The certificate is for 127.0.0.1. `clients/` has a CA, and a certificate for carol.
    pub fn start(settings: &[&str]) -> AuthenticatedBroker {
        let dir = tempfile::tempdir().unwrap();
        let mut transcript = String::new();
        for line in ["tls generate 127.0.0.1", "tls client carol"] {
            let run = run_to_completion(&mut command_in(dir.path(), line)).exits(0);
            transcript.extend([run.stdout, run.stderr]);
        }
        fs::write(dir.path().join("secret"), SECRET).unwrap();
        let link = dir.path().join("headwater-broker");
        std::os::unix::fs::symlink(program_path(), &link).unwrap();
        let internal_port = free_port();
        let defaults = [
            &format!("listen.internal=127.0.0.1:{internal_port}"),
            "listen.kafka=127.0.0.1:0",
            "log.level=debug",
            "tls.cert_file=tls/tls.crt",
            "tls.key_file=tls/tls.key",
            "internal.secret_file=secret",
            "security.login=required",
        ];
        let options = BrokerOptions {
            settings: defaults
                .iter()
                .chain(settings)
                .map(|it| it.to_string())
                .collect(),
            working_dir: Some(dir.path().to_owned()),
            ..BrokerOptions::default()
        };
        let process = BrokerProcess::start(link, options);
        let broker = AuthenticatedBroker {
            port: process.client_port(),
            process,
            internal_port,
            transcript: Mutex::new(transcript),
            dir,
        };
        broker.generate_password(
            "admin.pw",
            &format!("user create admin --role admin --all {}", broker.as_root()),
        );
        let login = "--user admin --password-file admin.pw";
        broker
            .run(&format!(
                "context add main {} {login}",
                broker.anonymously()
            ))
            .exits(0);
        broker
    }

    /// The flags that use the cluster's secret.
    pub fn as_root(&self) -> String {
        let port = self.internal_port;
        format!("--endpoint 127.0.0.1:{port} --ca-file tls/ca.crt --secret-file secret")
    }

    /// The flags that override the context, and so its login.
    pub fn anonymously(&self) -> String {
        format!("--endpoint 127.0.0.1:{} --ca-file tls/ca.crt", self.port)
    }

    pub fn command(&self, line: &str) -> Command {
        command_in(self.dir.path(), line)
    }

    pub fn run(&self, line: &str) -> Run {
        let run = run_to_completion(&mut self.command(line));
        self.transcript
            .lock()
            .unwrap()
            .extend([&*run.stdout, &*run.stderr]);
        run
    }

    /// Runs a command that prints a password, and stores that in `file`.
    pub fn generate_password(&self, file: &str, line: &str) {
        let run = run_to_completion(&mut self.command(line)).exits(0);
        self.write(file, &run.stdout);
        self.transcript.lock().unwrap().push_str(&run.stderr);
    }

    /// Everything that commands and the broker have printed or logged.
    pub fn transcript(&self) -> String {
        self.transcript.lock().unwrap().clone() + &self.process.log()
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).unwrap();
    }
}

fn command_in(dir: &Path, line: &str) -> Command {
    let mut command = program();
    command
        .current_dir(dir)
        .env("HEADWATER_CONTEXTS", dir.join("config/contexts.yaml"))
        .args(line.split(' '));
    command
}
