//! Data directories and listen addresses of a local cluster's brokers.

use std::collections::VecDeque;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use headwater_broker::runtime::limits::CLIENT_PORT;
use headwater_settings::yaml;
use serde::Deserialize;
use serde_json::json;

use super::control::Control;
use super::ports::{self, Listen};
use crate::commands::local::{LocalArgs, advertised};
use crate::failure::{Failure, Outcome};

/// Number of brokers in a new cluster without `--brokers`.
const BROKERS_DEFAULT: u16 = 3;

/// Name of the file with the shared secret that brokers authenticate each other with.
const SECRET_FILE: &str = "secret";

/// The directory and brokers of a local cluster.
pub(super) struct Layout {
    pub(super) dir: PathBuf,
    pub(super) brokers: Vec<LocalBroker>,
}

/// A broker of a local cluster. Its configuration file, data directory and log file are all in the
/// cluster's directory, and are named after the broker.
#[derive(Clone, Debug)]
pub(super) struct LocalBroker {
    /// Starts at 1.
    pub(super) number: u16,
    pub(super) listen: Listen,
}

/// The part of a broker's configuration file that is read back. Users may have added other keys.
#[derive(Deserialize)]
struct StoredConfig {
    listen: Listen,
}

impl LocalBroker {
    /// Name of the broker's data directory, and stem of its file names.
    pub(super) fn name(&self) -> String {
        format!("broker-{}", self.number)
    }

    pub(super) fn config_file_name(&self) -> String {
        format!("{}.yaml", self.name())
    }

    pub(super) fn log_file_name(&self) -> String {
        format!("{}.log", self.name())
    }
}

impl Layout {
    /// Loads the existing brokers from the directory and creates any missing configuration.
    pub(super) fn prepare(args: &LocalArgs, requested: Option<u16>) -> Outcome<(Layout, Control)> {
        let dir = &args.data_dir;
        let failed = |error: io::Error| {
            Failure::new(format!("cannot use the data directory {}", dir.display()))
                .why(error.to_string())
                .fix("choose another with --data-dir")
        };
        fs::create_dir_all(dir).map_err(failed)?;
        let control = Control::bind(dir)?;
        let mut brokers = Vec::new();
        while let Some(broker) = read_broker_config(dir, brokers.len() as u16 + 1)? {
            brokers.push(broker);
        }
        if brokers.is_empty() && dir.join("identity").exists() {
            let dir = dir.display();
            return Err(
                Failure::usage(format!("{dir} has the data of a single broker")).fix(format!(
                    "headwater quickstart --dir {dir}, or choose another with --data-dir"
                )),
            );
        }
        ensure_secret_file(dir).map_err(failed)?;
        let existing = brokers.len() as u16;
        let wanted = requested.unwrap_or(if existing > 0 {
            existing
        } else {
            BROKERS_DEFAULT
        });
        if wanted < existing {
            let dir = dir.display();
            return Err(Failure::usage(format!(
                "{dir} has {existing} brokers, which hold its data"
            ))
            .fix("leave --brokers out, or choose another --data-dir"));
        }
        let stored: Vec<_> = brokers.iter().map(|broker| broker.listen).collect();
        let assigned = (1..).zip(ports::assign(args, &stored, wanted)?);
        let brokers: Vec<_> = assigned
            .map(|(number, listen)| LocalBroker { number, listen })
            .collect();
        for broker in &brokers[stored.len()..] {
            write_broker_config(dir, broker).map_err(failed)?;
        }
        let dir = dir.to_owned();
        Ok((Layout { dir, brokers }, control))
    }

    /// Returns the brokers to start immediately, and the brokers that then join one at a time.
    ///
    /// All existing brokers start together, because the cluster needs a majority to recover. A new
    /// cluster starts with a single broker.
    pub(super) fn start_order(&self) -> (Vec<&LocalBroker>, VecDeque<&LocalBroker>) {
        let has_data_dir = |broker: &&LocalBroker| self.dir.join(broker.name()).exists();
        let (mut existing, new): (Vec<_>, Vec<_>) = self.brokers.iter().partition(has_data_dir);
        let mut new = VecDeque::from(new);
        if existing.is_empty() {
            existing.extend(new.pop_front());
        }
        (existing, new)
    }

    /// Returns the comma-separated internal addresses of all other brokers.
    pub(super) fn peer_addresses(&self, broker: &LocalBroker) -> String {
        let others = self
            .brokers
            .iter()
            .filter(|other| other.number != broker.number);
        let addresses: Vec<_> = others
            .map(|other| other.listen.internal.to_string())
            .collect();
        addresses.join(",")
    }

    /// Whether no broker has been started yet.
    pub(super) fn is_new(&self) -> bool {
        let mut brokers = self.brokers.iter();
        !brokers.any(|broker| self.dir.join(broker.name()).exists())
    }

    /// Returns the client addresses in the format of `--endpoint`.
    pub(super) fn endpoint(&self) -> String {
        let addresses: Vec<_> = self
            .brokers
            .iter()
            .map(|broker| advertised(broker.listen.client))
            .collect();
        addresses.join(",")
    }
}

fn read_broker_config(dir: &Path, number: u16) -> Outcome<Option<LocalBroker>> {
    let name = format!("broker-{number}.yaml");
    let path = dir.join(name);
    let malformed = |why: String| {
        Failure::new(format!("cannot read {}", path.display()))
            .why(why)
            .fix("correct the file, or choose another --data-dir")
    };
    let text = match yaml::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        text => text.map_err(|error| malformed(error.to_string()))?,
    };
    let stored: StoredConfig = yaml::parse(&text, |text| serde_yaml::from_str(text))
        .map_err(|error| malformed(error.to_string()))?;
    let listen = stored.listen;
    Ok(Some(LocalBroker { number, listen }))
}

/// Writes a broker's configuration file. Its paths are relative, so that the directory can be
/// moved.
fn write_broker_config(dir: &Path, broker: &LocalBroker) -> io::Result<()> {
    let mut config = json!({
        "data_dir": broker.name(),
        "node_name": broker.name(),
        "listen": broker.listen,
        "internal": { "secret_file": SECRET_FILE },
        // All brokers stop together, so none needs to wait for its peers.
        "shutdown_grace": "2s",
        // Same as the quickstart: convenient for trying Kafka clients, usually with a single
        // consumer.
        "topics": { "auto_create": true },
        "groups": { "first_rebalance_delay": "0s" },
    });
    if broker.listen.client.port() != CLIENT_PORT {
        // Only one broker can have the console's default port, so the others take a free one.
        // `headwater console` still finds it.
        config["listen"]["web"] = json!("127.0.0.1:0");
    }
    let text = serde_yaml::to_string(&config).map_err(io::Error::other)?;
    write_atomically(
        dir,
        &broker.config_file_name(),
        &format!("# Read at each `headwater cluster start` and `cluster restart`.\n{text}"),
    )
}

fn ensure_secret_file(dir: &Path) -> io::Result<()> {
    if dir.join(SECRET_FILE).exists() {
        return Ok(());
    }
    let mut random = [0; 32];
    File::open("/dev/urandom")?.read_exact(&mut random)?;
    let digits: String = random.iter().map(|byte| format!("{byte:02x}")).collect();
    write_atomically(dir, SECRET_FILE, &digits)
}

/// Writes a file atomically, readable only by its owner.
fn write_atomically(dir: &Path, name: &str, text: &str) -> io::Result<()> {
    let temp_path = dir.join(format!("{name}.new"));
    let mut options = OpenOptions::new();
    let mut file = options
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&temp_path)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(temp_path, dir.join(name))
}
