//! `headwater tls`: certificates for brokers, from a private CA.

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
}

pub(crate) fn run(command: Command, session: &Session) -> Outcome {
    let Command::Generate {
        hosts,
        dir,
        lifetime,
    } = command;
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
    let issued = authority.issue(&hosts, now, lifetime);
    let issued = issued.map_err(|error| Failure::usage(error.to_string()))?;
    if let Some(files) = &new_ca {
        write(&dir, "ca", files, session)?;
    }
    write(&dir, "tls", &issued, session)
}

fn write(dir: &Path, name: &str, files: &CertificateAndKey, session: &Session) -> Outcome {
    let [key, certificate] = ["key", "crt"].map(|it| dir.join(name).with_extension(it));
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
