//! A certificate for the loopback address, in the formats of Headwater and Kafka.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use headwater_e2e::Program;
use tempfile::TempDir;

use crate::process::output;

pub(crate) struct Certificate(TempDir);

impl Certificate {
    pub(crate) fn generate() -> Result<Certificate> {
        let certificate = Certificate(tempfile::tempdir()?);
        let mut generate = Command::new(Program::Cli.path());
        generate.args(["tls", "generate", "127.0.0.1", "--dir"]);
        output(generate.arg(certificate.0.path()))?;
        let read = |name| fs::read(certificate.path(name));
        let both = [read("tls.key")?, read("tls.crt")?].concat();
        fs::write(certificate.key_store(), both)?;
        Ok(certificate)
    }

    pub(crate) fn ca_file(&self) -> PathBuf {
        self.path("ca.crt")
    }

    /// Returns a PEM file with the key and the certificate, for Kafka.
    pub(crate) fn key_store(&self) -> PathBuf {
        self.path("tls.pem")
    }

    pub(crate) fn broker_settings(&self) -> Vec<String> {
        vec![
            format!("tls.cert_file={}", self.path("tls.crt").display()),
            format!("tls.key_file={}", self.path("tls.key").display()),
        ]
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }
}
