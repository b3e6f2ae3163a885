//! `headwater tls`: certificates for brokers and clients, from a private CA.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use headwater_tls::{Authority, CertificateAndKey};

use crate::failure::{Failure, Outcome};
use crate::files::{Access, write_atomically};
use crate::session::Session;
use crate::units::parse_duration;

/// Generate TLS certificates
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Write a broker certificate, and a CA if the directory has none
    #[command(after_help = "\
Writes ca.crt, ca.key, tls.crt and tls.key. Run it again to renew tls.crt and tls.key with the
same CA. Brokers need all but ca.key, and clients only ca.crt.")]
    Generate {
        /// DNS names and IP addresses under which the brokers are reached, such as *.example.com
        #[arg(required = true, value_name = "HOST", value_delimiter = ',')]
        hosts: Vec<String>,
        /// Directory of the files
        #[arg(long, default_value = "tls")]
        dir: PathBuf,
        /// Lifetime of the broker certificate
        #[arg(long, value_name = "TIME", default_value = "365d", value_parser = parse_duration)]
        lifetime: Duration,
    },
    /// Write a client certificate, and a CA for clients if the directory has none
    #[command(after_help = "\
Writes ca.crt, ca.key, NAME.crt and NAME.key. Brokers need ca.crt as tls.client_ca_file. The
client logs in as the principal cert:NAME.")]
    Client {
        /// Common name
        #[arg(value_parser = parse_client_name)]
        name: String,
        /// Directory of the files
        #[arg(long, default_value = "clients")]
        dir: PathBuf,
        /// Lifetime of the certificate
        #[arg(long, value_name = "TIME", default_value = "90d", value_parser = parse_duration)]
        lifetime: Duration,
    },
}

/// Validates a client's name. It must be safe as a file name, because the certificate and key files
/// are named after it.
fn parse_client_name(name: &str) -> Result<String, &'static str> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-_.@".contains(it);
    let is_valid = (1..=64).contains(&name.len()) && name.chars().all(is_allowed) && name != "ca";
    is_valid
        .then(|| name.to_owned())
        .ok_or("use 1 to 64 of a-z, A-Z, 0-9, -, _, . and @, but not ca")
}

pub(crate) fn run(command: Command, session: &Session) -> Outcome {
    let (Command::Generate { dir, lifetime, .. } | Command::Client { dir, lifetime, .. }) =
        &command;
    let now = SystemTime::now();
    let (ca_file, ca_key) = (dir.join("ca.crt"), dir.join("ca.key"));
    let (authority, new_ca) = if ca_file.exists() || ca_key.exists() {
        let fix = "restore ca.crt and ca.key, or make a new CA in another --dir";
        let read = Authority::read(&ca_file, &ca_key);
        (read.map_err(|error| failed(error).fix(fix))?, None)
    } else {
        let (authority, files) = Authority::generate(now).map_err(failed)?;
        (authority, Some(files))
    };
    let (name, issued) = match &command {
        Command::Generate { hosts, .. } => ("tls", authority.issue(hosts, now, *lifetime)),
        Command::Client { name, .. } => {
            (name.as_str(), authority.issue_client(name, now, *lifetime))
        }
    };
    let issued = issued.map_err(|error| Failure::usage(error.to_string()))?;
    if let Some(files) = &new_ca {
        write(dir, "ca", files, session)?;
    }
    write(dir, name, &issued, session)
}

fn write(dir: &Path, name: &str, files: &CertificateAndKey, session: &Session) -> Outcome {
    let [key, certificate] = ["key", "crt"].map(|it| dir.join(format!("{name}.{it}")));
    std::fs::create_dir_all(dir)
        .and_then(|()| write_atomically(&key, &files.key, Access::Owner))
        .and_then(|()| write_atomically(&certificate, &files.certificate, Access::Everyone))
        .map_err(|error| failed(format!("{}: {error}", dir.display())))?;
    let (certificate, key) = (certificate.display(), key.display());
    session.ui.note(format!("wrote {certificate} and {key}"));
    Ok(())
}

fn failed(error: impl Display) -> Failure {
    Failure::new("cannot generate a certificate").why(error.to_string())
}
