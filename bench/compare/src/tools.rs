//! Downloads the other systems' programs from their registries into a cache directory.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::process::output_within;

/// Must match `peers/kafka/pom.xml`, which determines what Maven fetches.
pub(crate) const KAFKA_VERSION: &str = "4.4.0";
/// MirrorMaker has its own version, because Maven does not find `connect-mirror` at
/// [`KAFKA_VERSION`].
const MIRROR_MAKER_VERSION: &str = "4.3.1";
pub(crate) const NATS_SERVER_VERSION: &str = "v2.15.2";
pub(crate) const VERSITYGW_VERSION: &str = "v1.8.0";
const CONFLUENT_KAFKA_VERSION: &str = "2.16.2";
const NATS_CLI_VERSION: &str = "v0.5.1";

/// Maximum time to fetch or compile one tool.
const TIMEOUT: Duration = Duration::from_secs(1_800);

/// Paths of the fetched tools.
pub(crate) struct Tools {
    /// Class path with Kafka's jars and the custom load generator.
    pub(crate) kafka_class_path: String,
    /// `headwater-broker` of the previous release, unless it is skipped.
    pub(crate) previous_broker: Option<PathBuf>,
}

pub(crate) struct NatsTools {
    pub(crate) server: PathBuf,
    /// The custom load generator.
    pub(crate) load: PathBuf,
}

impl Tools {
    /// Fetches Kafka if it is missing, and compiles its load generator.
    pub(crate) fn fetch(previous_broker: Option<PathBuf>) -> Result<Tools> {
        let cache = cache()?;
        let jars = cache.join(format!("kafka-{KAFKA_VERSION}"));
        maven_download(&jars, &[])?;
        let classes = cache.join("kafka-load");
        let mut javac = Command::new("javac");
        javac
            .args(["-cp", &format!("{}/*", jars.display()), "-d"])
            .arg(&classes)
            .arg(peers().join("kafka/Load.java"))
            .arg(peers().join("kafka/ClusterLoad.java"))
            .arg(peers().join("kafka/QueueLoad.java"));
        output_within(TIMEOUT, &mut javac)?;
        Ok(Tools {
            previous_broker,
            kafka_class_path: format!("{}/*:{}", jars.display(), classes.display()),
        })
    }

    /// Fetches MirrorMaker 2 if it is missing, and returns its class path.
    pub(crate) fn mirror_maker() -> Result<String> {
        let jars = cache()?.join(format!("kafka-with-mirror-maker-{MIRROR_MAKER_VERSION}"));
        let version = format!("-Dkafka.version={MIRROR_MAKER_VERSION}");
        maven_download(&jars, &["-Pmirror-maker", &version])?;
        Ok(format!("{}/*", jars.display()))
    }

    /// Fetches librdkafka's Python package if it is missing, and returns the command that runs its
    /// load generator.
    pub(crate) fn librdkafka_load() -> Result<Command> {
        let packages = cache()?.join(format!("confluent-kafka-{CONFLUENT_KAFKA_VERSION}"));
        populate_once(&packages, |directory| {
            let mut pip = Command::new("python3");
            pip.args(["-m", "pip", "install", "--quiet", "--target"])
                .arg(directory)
                .arg(format!("confluent-kafka=={CONFLUENT_KAFKA_VERSION}"));
            output_within(TIMEOUT, &mut pip).map(drop)
        })?;
        let mut python = Command::new("python3");
        python
            .arg(peers().join("librdkafka/load.py"))
            .env("PYTHONPATH", packages);
        Ok(python)
    }

    /// Fetches NATS if it is missing, and compiles its load generator.
    pub(crate) fn nats() -> Result<NatsTools> {
        let cache = cache()?;
        let load = cache.join("nats-load");
        let mut build = Command::new("go");
        build
            .args(["build", "-o"])
            .arg(&load)
            .arg(".")
            .current_dir(peers().join("nats"));
        output_within(TIMEOUT, &mut build)?;
        Ok(NatsTools {
            server: go_install(
                &cache,
                "nats-server",
                "github.com/nats-io/nats-server/v2",
                NATS_SERVER_VERSION,
            )?,
            load,
        })
    }

    /// Fetches the `nats` command, which the queue scenarios do not need.
    pub(crate) fn nats_command() -> Result<PathBuf> {
        go_install(
            &cache()?,
            "nats",
            "github.com/nats-io/natscli/nats",
            NATS_CLI_VERSION,
        )
    }

    /// Fetches a real S3 server, which only the tier scenarios need.
    pub(crate) fn versitygw() -> Result<PathBuf> {
        go_install(
            &cache()?,
            "versitygw",
            "github.com/versity/versitygw/cmd/versitygw",
            VERSITYGW_VERSION,
        )
    }
}

fn maven_download(jars: &Path, options: &[&str]) -> Result<()> {
    populate_once(jars, |jars| {
        let mut maven = Command::new("mvn");
        maven
            .args(["-q", "-B", "-f"])
            .arg(peers().join("kafka/pom.xml"))
            .args(options)
            .arg("dependency:copy-dependencies")
            .arg(format!("-DoutputDirectory={}", jars.display()));
        output_within(TIMEOUT, &mut maven).map(drop)
    })
}

fn go_install(cache: &Path, program: &str, module: &str, version: &str) -> Result<PathBuf> {
    let directory = cache.join(format!("{program}-{version}"));
    populate_once(&directory, |directory| {
        let mut go = Command::new("go");
        go.args(["install", &format!("{module}@{version}")])
            .env("GOBIN", directory);
        output_within(TIMEOUT, &mut go).map(drop)
    })?;
    Ok(directory.join(program))
}

/// Populates a directory unless it exists. An interrupted run leaves no partial directory.
fn populate_once(directory: &Path, fill: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
    if directory.exists() {
        return Ok(());
    }
    let parent = directory.parent().context("a directory in the cache")?;
    let staging = tempfile::tempdir_in(parent)?;
    fill(staging.path())?;
    fs::rename(staging.keep(), directory)?;
    Ok(())
}

fn cache() -> Result<PathBuf> {
    let base = match std::env::var_os("XDG_CACHE_HOME") {
        Some(base) => PathBuf::from(base),
        None => PathBuf::from(std::env::var_os("HOME").context("there is no HOME")?).join(".cache"),
    };
    let cache = base.join("headwater-compare");
    fs::create_dir_all(&cache)?;
    Ok(cache)
}

/// Returns the directory with the load generators' sources and Kafka's Maven coordinates.
fn peers() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("peers")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maven_fetches_the_version_that_is_named() {
        let pom = fs::read_to_string(peers().join("kafka/pom.xml")).unwrap();
        assert!(pom.contains(&format!("<kafka.version>{KAFKA_VERSION}</kafka.version>")));
    }
}
