//! Proofs that take too long for every change: `cargo xtask prove`, before a release.

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, ValueEnum};

use crate::programs::{self, PACKAGES};

/// The last release. Its clusters must upgrade one broker at a time.
const RELEASED_COMMIT: &str = "cef6a7d";
const RELEASED_VARIABLE: &str = "HEADWATER_RELEASED";

/// Runs the named proofs, or all of them.
#[derive(Args)]
pub(crate) struct Prove {
    /// The proofs to run [default: all].
    proofs: Vec<Proof>,
    /// Seeds of each simulation.
    #[arg(long, default_value_t = 5000)]
    seeds: u64,
}

#[derive(Clone, Copy, ValueEnum)]
enum Proof {
    /// Simulates tiered storage.
    TierSimulation,
    /// Simulates consumer groups.
    GroupSimulation,
    /// Simulates clusters of three to five brokers.
    ClusterSimulation,
    /// Recovers from every crash image instead of a sample.
    CrashImages,
    /// Kills one broker 100 times under load.
    BrokerKills,
    /// Stops the object store for three minutes under load. Needs versitygw.
    StoreOutage,
    /// Puts three brokers through 50 faults and a rolling restart under load.
    ClusterFaults,
    /// Runs 200 random admin operations with and without a tier, and reads all records after each.
    AdminOperations,
    /// Upgrades three brokers of the last release one at a time. Builds that release, unless HEADWATER_RELEASED names
    /// a directory with its programs.
    Upgrade,
    /// Runs all Kafka clients against three brokers, with each value of listen.kafka_brokers.
    KafkaClients,
    /// Runs Kafka's tools, Connect, Streams and MirrorMaker 2.
    KafkaEcosystem,
    /// Compares what the Kafka clients get from Headwater and from Apache Kafka.
    KafkaDifferences,
    /// Runs the test suites of franz-go and librdkafka.
    KafkaSuites,
    /// Measures CPU and memory beside Apache Kafka, with Kafka's performance tools.
    KafkaCost,
    /// Stops the operator after each of its calls to a scripted API server.
    OperatorCrashes,
    /// Runs growth, upgrades, placement, lost nodes, rejected edits, an API outage and 1,000 Topics on the Kubernetes of KUBECONFIG. Needs `cargo xtask image`.
    Kubernetes,
}

/// Stops at the first proof that fails.
pub(crate) fn run(arguments: &Prove) -> Result<()> {
    let proofs = match &arguments.proofs[..] {
        [] => Proof::value_variants(),
        named => named,
    };
    for proof in proofs {
        let value = proof.to_possible_value().expect("no proof is hidden");
        let (name, start) = (value.get_name(), Instant::now());
        eprintln!("=== {name}");
        prove(*proof, arguments.seeds).with_context(|| format!("proof {name} failed"))?;
        eprintln!("=== {name}: passed in {} s", start.elapsed().as_secs());
    }
    Ok(())
}

fn prove(proof: Proof, seeds: u64) -> Result<()> {
    match proof {
        Proof::TierSimulation => execute(&mut simulator(seeds)),
        Proof::GroupSimulation => execute(simulator(seeds).arg("--groups")),
        Proof::ClusterSimulation => execute(simulator(seeds).arg("--cluster")),
        Proof::CrashImages => {
            execute(cargo("test").args(["-p", "headwater-log", "-p", "headwater-core"]))
        }
        Proof::BrokerKills => execute(&mut e2e("kill", 2)),
        Proof::StoreOutage => execute(e2e("tier", 1).arg("outage::")),
        Proof::ClusterFaults => {
            let tests = ["three_brokers", "rolling_restart"];
            execute(e2e("cluster", 1).args(tests).env("HEADWATER_FAULTS", "50"))
        }
        Proof::AdminOperations => execute(
            e2e("cluster", 1)
                .arg("admin::random_operations")
                .env("HEADWATER_OPERATIONS", "200"),
        ),
        Proof::Upgrade => execute(
            e2e("cluster", 1)
                .arg("upgrade::")
                .env(RELEASED_VARIABLE, released_programs()?),
        ),
        Proof::KafkaClients => {
            script("clients/kafka/install")?;
            for brokers in ["all", "one"] {
                execute(e2e("kafka", 4).env("HEADWATER_KAFKA_BROKERS", brokers))?;
            }
            Ok(())
        }
        Proof::OperatorCrashes => {
            execute(cargo("test").args(["-p", "headwater-operator", "--lib", "crashes::"]))
        }
        Proof::Kubernetes => execute(e2e("kubernetes", 1).arg("long::")),
        Proof::KafkaEcosystem => kafka_proofs(&["tools::", "connect::", "streams::", "mirror::"]),
        Proof::KafkaDifferences => kafka_proofs(&["differences::"]),
        Proof::KafkaSuites => kafka_proofs(&["suites::"]),
        Proof::KafkaCost => kafka_proofs(&["cost::"]),
    }
}

/// The directory with the programs of [`RELEASED_COMMIT`].
fn released_programs() -> Result<PathBuf> {
    if let Some(directory) = std::env::var_os(RELEASED_VARIABLE) {
        return Ok(std::path::absolute(directory)?);
    }
    let target = programs::workspace(crate::repository())?.target_directory;
    let source = target
        .into_std_path_buf()
        .join(format!("released-{RELEASED_COMMIT}"));
    std::fs::create_dir_all(&source)?;
    let archive = source.join("source.tar");
    let mut git = Command::new("git");
    git.current_dir(crate::repository());
    execute(
        git.args(["archive", RELEASED_COMMIT, "--output"])
            .arg(&archive),
    )?;
    execute(
        Command::new("tar")
            .arg("-xf")
            .arg(&archive)
            .current_dir(&source),
    )?;
    let mut build = cargo("build");
    build
        .args([
            "--package=headwater-broker",
            "--package=headwater-cli",
            "--target-dir=target",
        ])
        .env_remove("CARGO_BUILD_TARGET")
        .current_dir(&source);
    execute(&mut build)?;
    Ok(source.join("target/release"))
}

fn kafka_proofs(tests: &[&str]) -> Result<()> {
    script("clients/kafka/install")?;
    script("clients/kafka/install-proofs")?;
    execute(e2e("kafka_proofs", 1).args(tests))
}

fn simulator(seeds: u64) -> Command {
    let mut command = cargo("run");
    command.args(["-p", "headwater-sim", "--", "--seeds", &seeds.to_string()]);
    command
}

/// A test target of `e2e`. Further arguments filter its tests.
fn e2e(target: &str, threads: usize) -> Command {
    let mut command = cargo("test");
    command
        .args(PACKAGES.map(|package| format!("--package={package}")))
        .args(["--test", target, "--", "--show-output"])
        .arg(format!("--test-threads={threads}"))
        .env("HEADWATER_E2E", "1");
    command
}

/// A cargo command on a release build.
fn cargo(subcommand: &str) -> Command {
    let mut command = crate::cargo();
    command
        .args([subcommand, "--release", "--locked"])
        .env("HEADWATER_EXHAUSTIVE", "1");
    command
}

fn script(path: &str) -> Result<()> {
    execute(&mut Command::new(crate::repository().join(path)))
}

fn execute(command: &mut Command) -> Result<()> {
    ensure!(command.status()?.success(), "{command:?} failed");
    Ok(())
}
