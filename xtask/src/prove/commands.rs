//! The commands of each proof.

use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use super::proof::Proof;
use super::released;
use crate::execute;
use crate::programs::{self, PACKAGES, static_cargo};

/// Environment variable that makes tests run at full length.
const EXHAUSTIVE_VARIABLE: &str = "HEADWATER_EXHAUSTIVE";

pub(super) fn prove(proof: Proof, seeds: u64) -> Result<()> {
    let path = install(tools(proof))?;
    for mut command in commands(proof, seeds)? {
        execute(command.env("PATH", &path))?;
    }
    Ok(())
}

/// Returns the tools that a proof needs, as arguments for `.ci/install`.
fn tools(proof: Proof) -> &'static str {
    match proof {
        Proof::Instructions => "valgrind",
        Proof::SingleBroker => "grpcurl grpcio kcat",
        Proof::Tier => "versitygw azurite fake-gcs-server",
        Proof::StoreOutage => "versitygw",
        Proof::Packages => "systemd-analyze",
        Proof::KafkaClients => "kcat grpcurl",
        Proof::Debezium => "kcat mariadb postgresql",
        Proof::Cluster
        | Proof::KafkaEcosystem
        | Proof::KafkaMirror
        | Proof::KafkaCompaction
        | Proof::KafkaTransactions
        | Proof::KafkaDifferences
        | Proof::KafkaSuites => "kcat",
        Proof::Examples => "buf shellcheck chromium postgresql grpcio",
        Proof::Console => "buf shellcheck chromium kcat",
        Proof::Operator | Proof::Kubernetes => "kubectl helm3 grpcurl kcat versitygw",
        _ => "",
    }
}

fn commands(proof: Proof, seeds: u64) -> Result<Vec<Command>> {
    let with_env = |mut command: Command, variable: &str, value: &str| {
        command.env(variable, value);
        command
    };
    let exhaustive = |command: Command| with_env(command, EXHAUSTIVE_VARIABLE, "1");
    Ok(match proof {
        Proof::ClusterSimulation => vec![simulator(seeds, &[])],
        // `sim/src/cluster/bugs.rs` names the check for each bug.
        Proof::PlantedBugs => vec![
            simulator(seeds, &["--bug=all"]),
            cargo("test -p headwater-sim --lib bugs::"),
            cargo("test -p headwater-core --features planted --lib is_found"),
            cargo("test -p headwater-log -p headwater-tier"),
            cargo("test -p headwater-model --features search is_found"),
        ],
        Proof::Scale => vec![scale(1_000, 100), scale(10, 10_000)],
        Proof::Model => vec![
            cargo("test -p headwater-model --features search"),
            cargo("run -p headwater-model --features search"),
        ],
        Proof::CrashImages => vec![exhaustive(cargo("test -p headwater-log -p headwater-core"))],
        Proof::Instructions => vec![xtask("instructions")],
        Proof::SingleBroker => vec![e2e("standalone", 2, "--skip installation:: --skip kill::")],
        Proof::Tier => vec![e2e("tier", 2, "")],
        Proof::Packages => vec![
            xtask("dist --no-lto"),
            e2e("standalone", 2, "installation::"),
        ],
        Proof::Cluster => vec![e2e(
            "cluster",
            1,
            "--skip upgrade:: --skip metadata_cost:: --skip disaster::long",
        )],
        Proof::Tenants => vec![e2e("api", 1, "long::capped")],
        Proof::Soak => vec![e2e("api", 1, "long::soak")],
        Proof::Disasters => vec![e2e("cluster", 1, "disaster::long")],
        Proof::MetadataCost => vec![e2e("cluster", 1, "metadata_cost::")],
        Proof::BrokerKills => vec![exhaustive(e2e("standalone", 2, "kill::"))],
        Proof::StoreOutage => vec![exhaustive(e2e("tier", 1, "outage::"))],
        Proof::ClusterFaults => {
            let tests = e2e(
                "cluster",
                1,
                "three_brokers rolling_restart --skip upgrade::",
            );
            vec![with_env(exhaustive(tests), "HEADWATER_FAULTS", "50")]
        }
        Proof::Chaos => chaos()?,
        Proof::AdminOperations => {
            let tests = e2e("cluster", 1, "admin::random_operations");
            vec![with_env(exhaustive(tests), "HEADWATER_OPERATIONS", "200")]
        }
        Proof::Upgrade => {
            let tests = |programs| {
                let mut tests = e2e("cluster", 1, "upgrade::");
                tests.env(released::PROGRAMS_VARIABLE, programs);
                tests
            };
            released::upgraded_programs()?
                .into_iter()
                .map(tests)
                .collect()
        }
        Proof::Queues => {
            let mut install = script("e2e/clients/kafka/install");
            install.arg("java");
            vec![install, e2e("kafka", 1, "jobs::")]
        }
        Proof::KafkaClients => {
            // The runs against three brokers skip these modules, because they start their own
            // brokers and the default run covers them.
            let tests = || {
                e2e(
                    "kafka",
                    4,
                    "--skip failover:: --skip long:: --skip tour:: --skip logs_in_ --skip reads_a_compacted --skip external:: --skip delivery:: --skip jobs::",
                )
            };
            let on_three_brokers = |brokers| with_env(tests(), "HEADWATER_KAFKA_BROKERS", brokers);
            vec![
                script("e2e/clients/kafka/install"),
                e2e("kafka", 4, "--skip apache_kafka_ --skip jobs::"),
                on_three_brokers("all"),
                on_three_brokers("one"),
            ]
        }
        Proof::KafkaEcosystem => {
            kafka_proofs("tools:: connect:: streams:: versioned_store:: mirror_maker:: schemas::")
        }
        Proof::KafkaMirror => kafka_proofs("mirror::"),
        Proof::Debezium => kafka_proofs("debezium::"),
        Proof::KafkaCompaction => kafka_proofs("compaction::"),
        Proof::KafkaTransactions => kafka_proofs("exactly_once:: transaction_tool:: frameworks::"),
        Proof::KafkaDifferences => {
            let mut commands = kafka_proofs("differences::");
            commands.push(e2e("kafka", 1, "apache_kafka_"));
            commands
        }
        Proof::KafkaProtocol => vec![
            script("e2e/clients/kafka/install-proofs"),
            e2e("kafka_protocol", 1, ""),
        ],
        Proof::KafkaSuites => kafka_proofs("suites::"),
        Proof::Examples => vec![
            script("examples/check"),
            e2e("spring_boot", 3, ""),
            script("sdk/check"),
            e2e("sdks", 1, "--skip examples::"),
        ],
        Proof::Console => vec![script("examples/check"), e2e("console", 1, "")],
        Proof::BucketReplication => {
            let mut tests = cargo("test --bin=headwater-compare");
            tests.args(PACKAGES.map(|package| format!("--package={package}")));
            tests.args([
                "--",
                "--ignored",
                "--show-output",
                "--test-threads=1",
                "bucket::proof",
            ]);
            vec![tests]
        }
        Proof::Compare => vec![e2e("smoke", 1, "")],
        Proof::OperatorCrashes => {
            let mut tests = cargo("test -p headwater-operator --lib");
            tests.args(["--", "--include-ignored", "crashes::", "simulation::"]);
            vec![exhaustive(tests)]
        }
        Proof::Operator => vec![xtask("image"), e2e("kubernetes", 4, "--skip long::")],
        Proof::Kubernetes => {
            let mut tests = exhaustive(e2e("kubernetes", 1, "long::"));
            tests.env(released::CHECKOUT_VARIABLE, released::checkout()?);
            vec![xtask("image"), tests]
        }
    })
}

fn chaos() -> Result<Vec<Command>> {
    let mut build = cargo("build --bin=headwater --bin=chaos-client");
    build.args(PACKAGES.map(|package| format!("--package={package}")));
    let target_dir = programs::workspace(crate::repository())?.target_directory;
    let mut run = script("e2e/chaos/run");
    run.arg(target_dir.join(programs::target()).join("release"))
        .args(["--brokers=5", "--seconds=1800"]);
    Ok(vec![build, run])
}

fn kafka_proofs(filters: &str) -> Vec<Command> {
    let mut tests = e2e("kafka_proofs", 1, filters);
    tests.env(EXHAUSTIVE_VARIABLE, "1");
    vec![
        script("e2e/clients/kafka/install"),
        script("e2e/clients/kafka/install-proofs"),
        tests,
    ]
}

/// The simulator draws new seeds, and prints them.
fn simulator(seeds: u64, arguments: &[&str]) -> Command {
    let mut command = cargo("run -p headwater-sim");
    command
        .args(["--", &format!("--seeds={seeds}")])
        .args(arguments);
    command
}

fn scale(topics: u32, partitions: u32) -> Command {
    let mut command = cargo("run -p headwater-sim");
    command.args([
        "--",
        "scale",
        &format!("--topics={topics}"),
        &format!("--partitions={partitions}"),
    ]);
    command
}

/// Returns the command that runs one end-to-end test target, including its ignored tests.
fn e2e(target: &str, threads: usize, filters: &str) -> Command {
    let mut command = cargo("test");
    command
        .args(PACKAGES.map(|package| format!("--package={package}")))
        .args(["--test", target, "--", "--include-ignored", "--show-output"])
        .arg(format!("--test-threads={threads}"))
        .args(filters.split_whitespace());
    command
}

/// Returns a cargo command that uses the statically linked release build.
fn cargo(arguments: &str) -> Command {
    let mut command = static_cargo();
    command
        .args(arguments.split(' '))
        .args(["--release", "--locked"]);
    command
}

fn xtask(arguments: &str) -> Command {
    let mut command = crate::cargo();
    command.arg("xtask").args(arguments.split(' '));
    command
}

fn script(path: &str) -> Command {
    Command::new(crate::repository().join(path))
}

/// Installs the tools with `.ci/install`, and returns a `PATH` value that includes them.
fn install(tools: &str) -> Result<String> {
    let mut install = script(".ci/install");
    install
        .args(tools.split_whitespace())
        .stderr(Stdio::inherit());
    let output = install.output().context("cannot start .ci/install")?;
    ensure!(output.status.success(), "cannot install {tools}");
    Ok(String::from_utf8(output.stdout)?.trim_end().to_owned())
}
