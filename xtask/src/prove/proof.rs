//! The proofs, and the directories that each depends on.

use std::fmt;

use clap::ValueEnum;

const DETERMINISTIC_SOURCES: &[&str] = &[
    "broker/core",
    "broker/log",
    "broker/tier",
    "proto/record",
    "lib/settings",
];
/// The sources that every test of broker processes depends on.
const BROKER_PROCESS_SOURCES: &[&str] = &[
    "broker",
    "proto",
    "lib",
    "client",
    "cli",
    "e2e/src",
    "e2e/wait",
    "e2e/Cargo.toml",
];
const OPERATOR_SOURCES: &[&str] = &["operator", "crds", "lib/settings"];
const PACKAGING_SOURCES: &[&str] = &["xtask/src", "LICENSE"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Proof {
    /// Simulates whole clusters with new seeds, over all profiles.
    ClusterSimulation,
    /// Plants each known bug. The simulator, the model or a test must find it.
    PlantedBugs,
    /// Simulates the metadata of 100 brokers with 100,000 partitions, and prints its cost. Needs several GiB of memory.
    Scale,
    /// Visits every state of the quorum and of replication within fixed bounds.
    Model,
    /// Recovers from every crash image instead of a sample.
    CrashImages,
    /// Compares the instruction counts of the hot paths with the committed ones.
    Instructions,
    /// Tests one broker process: full disk, groups, growth, idle connections, grpcurl, Python. Needs root and HEADWATER_FLIGHTS.
    SingleBroker,
    /// Tests tiering against S3, Azure and Google emulators. Needs root and HEADWATER_FLIGHTS.
    Tier,
    /// Installs the tarball, the Debian package and the crate. Needs root.
    Packages,
    /// Runs the tests of several brokers on a release build, with those that need an idle machine.
    Cluster,
    /// Applies a careless tenant's loads to a broker in a cgroup of 512 MiB, while another tenant works. Needs root.
    Tenants,
    /// Runs short-lived clients and topics for an hour. Memory, descriptors and disk use must level off. Needs root.
    Soak,
    /// Kills one broker 100 times under load.
    BrokerKills,
    /// Stops the object store for three minutes under load.
    StoreOutage,
    /// Puts three brokers through 50 faults and a rolling restart under load.
    ClusterFaults,
    /// Destroys 30 busy clusters, and restores or recovers each.
    Disasters,
    /// Injects network, disk, clock and store faults into five brokers for 30 minutes, with three client libraries and
    /// both durability classes. Needs root.
    Chaos,
    /// Runs 200 random admin operations with and without a tier, and reads all records after each.
    AdminOperations,
    /// Upgrades three brokers of each release one at a time. Builds the releases, unless HEADWATER_RELEASED names
    /// a directory with the programs of one.
    Upgrade,
    /// Compares a follower's CPU time per metadata command at 100 and at 12,000 topics.
    MetadataCost,
    /// Replicates 10 MiB/s between three racks through a slow store, and silences the store. Needs ss.
    BucketReplication,
    /// Gives 1,000,000 jobs to 50 workers of both protocols, while workers and brokers are killed.
    Queues,
    /// Runs all Kafka clients against one broker, and against three with each value of listen.kafka_brokers.
    KafkaClients,
    /// Runs Kafka's tools, Connect, Streams, MirrorMaker 2 and Confluent's serializers.
    KafkaEcosystem,
    /// Mirrors from Apache Kafka under kills, and moves a group, Streams and Flink across a cutover. Needs HEADWATER_FLIGHTS.
    KafkaMirror,
    /// Runs Kafka's LogCompactionTester against three brokers that are killed in turn, with and without a tier.
    KafkaCompaction,
    /// Runs Kafka's TransactionalMessageCopier and Streams' smoke test under kills and network cuts, and the exactly-once
    /// modes of Flink and spring-kafka.
    KafkaTransactions,
    /// Runs Debezium with MariaDB and with PostgreSQL.
    Debezium,
    /// Compares what the Kafka clients get from Headwater and from Apache Kafka.
    KafkaDifferences,
    /// Sends generated raw requests to Apache Kafka and to Headwater, and compares both with the recorded responses.
    KafkaProtocol,
    /// Runs the test suites of franz-go and librdkafka, also with TLS, SCRAM and ACLs.
    KafkaSuites,
    /// Runs the Spring Boot order shop, the gRPC examples and the SDKs' conformance suite.
    Examples,
    /// Walks through the web console in Chromium, and measures its lists and searches.
    Console,
    /// Runs a short benchmark of Headwater, Kafka and NATS.
    Compare,
    /// Stops the operator after each of its calls to a fake API server, and runs its simulation.
    OperatorCrashes,
    /// Tests Clusters, Topics, permissions and uninstalling on the Kubernetes of KUBECONFIG. It must be disposable.
    Operator,
    /// Tests growth, upgrades, placement, lost nodes, an API outage and 1,000 Topics on the same Kubernetes. Builds the last
    /// release's image, unless HEADWATER_E2E_EARLIER names a checkout with it.
    Kubernetes,
}

impl Proof {
    /// Returns the paths whose changes require running this proof.
    pub(super) fn inputs(self) -> Vec<&'static str> {
        match self {
            Proof::ClusterSimulation | Proof::PlantedBugs => {
                [DETERMINISTIC_SOURCES, &["sim"]].concat()
            }
            Proof::Scale => vec!["broker/core", "sim/src/scale"],
            Proof::Model => vec!["broker/core", "broker/log", "sim/model"],
            Proof::CrashImages => vec!["broker/core", "broker/log", "proto/record"],
            Proof::Tenants | Proof::Soak => vec!["broker", "lib", "proto"],
            Proof::Instructions => vec!["broker/log", "proto/record"],
            Proof::SingleBroker => [BROKER_PROCESS_SOURCES, &["e2e/tests/standalone"]].concat(),
            Proof::Tier | Proof::StoreOutage => {
                [BROKER_PROCESS_SOURCES, &["e2e/tests/tier"]].concat()
            }
            Proof::Packages => [
                PACKAGING_SOURCES,
                &["cli", "e2e/tests/standalone/installation.rs"],
            ]
            .concat(),
            Proof::BrokerKills => {
                [BROKER_PROCESS_SOURCES, &["e2e/tests/standalone/kill.rs"]].concat()
            }
            Proof::Cluster
            | Proof::ClusterFaults
            | Proof::Disasters
            | Proof::AdminOperations
            | Proof::Upgrade
            | Proof::MetadataCost => [BROKER_PROCESS_SOURCES, &["e2e/tests/cluster"]].concat(),
            Proof::Chaos => [
                BROKER_PROCESS_SOURCES,
                &["e2e/chaos", "e2e/clients/kafka/java"],
            ]
            .concat(),
            Proof::Queues => [
                BROKER_PROCESS_SOURCES,
                &[
                    "e2e/clients/kafka/java",
                    "e2e/tests/kafka/cluster.rs",
                    "e2e/tests/kafka/jobs",
                    "e2e/tests/kafka/jobs.rs",
                ],
            ]
            .concat(),
            Proof::KafkaClients => vec![
                "broker",
                "lib",
                "proto",
                "e2e/clients/kafka",
                "e2e/tests/kafka",
            ],
            Proof::KafkaEcosystem
            | Proof::KafkaCompaction
            | Proof::KafkaTransactions
            | Proof::Debezium
            | Proof::KafkaDifferences
            | Proof::KafkaSuites => {
                vec![
                    "broker",
                    "lib",
                    "proto",
                    "e2e/clients/kafka",
                    "e2e/tests/kafka_proofs",
                ]
            }
            Proof::KafkaMirror => [
                BROKER_PROCESS_SOURCES,
                &["e2e/clients/kafka", "e2e/tests/kafka_proofs"],
            ]
            .concat(),
            Proof::KafkaProtocol => {
                [BROKER_PROCESS_SOURCES, &["e2e/tests/kafka_protocol"]].concat()
            }
            Proof::Examples => vec![
                "broker",
                "lib",
                "proto",
                "examples",
                "sdk",
                "e2e/tests/sdks",
                "e2e/tests/spring_boot",
            ],
            Proof::Console => vec![
                "broker/console",
                "broker/service/src/facade",
                "e2e/tests/console",
            ],
            Proof::BucketReplication => [BROKER_PROCESS_SOURCES, &["bench/compare"]].concat(),
            Proof::Compare => vec!["bench/compare", "e2e/src", "bench/floor"],
            Proof::OperatorCrashes => [
                OPERATOR_SOURCES,
                &["broker/core/src/metadata", "broker/core/src/placement"],
            ]
            .concat(),
            Proof::Operator | Proof::Kubernetes => {
                let specific = ["charts", "examples/kubernetes", "e2e/tests/kubernetes"];
                [
                    BROKER_PROCESS_SOURCES,
                    OPERATOR_SOURCES,
                    PACKAGING_SOURCES,
                    &specific,
                ]
                .concat()
            }
        }
    }
}

impl fmt::Display for Proof {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.to_possible_value().expect("no proof is hidden");
        formatter.write_str(value.get_name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_input_exists_and_every_end_to_end_test_has_a_proof() {
        let proofs = Proof::value_variants().iter();
        let inputs: Vec<_> = proofs.map(|proof| proof.inputs()).collect();
        let inputs: Vec<_> = inputs
            .concat()
            .into_iter()
            .map(|path| crate::repository().join(path))
            .collect();
        for input in &inputs {
            assert!(input.exists(), "{input:?}");
        }
        for test in std::fs::read_dir(crate::repository().join("e2e/tests")).unwrap() {
            let test = test.unwrap().path();
            assert!(inputs.contains(&test), "no proof runs {test:?}");
        }
    }
}
