//! Each client delivers the same records of compacted and transactional topics as it does from
//! Kafka. `long::` checks the expected values against a running Kafka.

use std::panic::AssertUnwindSafe;
use std::process::Command;

use futures::{FutureExt as _, StreamExt as _, stream};
use headwater_e2e::{QUICK_COMPACTION, free_port, kafka_clients, repository};
use headwater_wait::{Wait, observe};

use crate::client::{ClientProcess, ConsumedRecord, KafkaClient, TIMEOUT};
use crate::fixture::Fixture;

const CLIENTS: [&str; 15] = [
    "aiokafka",
    "faust",
    "franz-go",
    "java",
    "java-2.1",
    "kafka-go",
    "kafka-python",
    "kafka-python-2.0",
    "kafkajs",
    "kcat",
    "librdkafka",
    "platformatic",
    "sarama",
    "sarama-1.28",
    "sarama-1.38",
];

/// These clients deliver aborted records from Kafka even with `read_committed`, because Kafka
/// leaves the filtering to its clients. Headwater does not send such records.
const IGNORE_ABORTED_TRANSACTIONS: [&str; 2] = ["kafka-go", "platformatic"];

const COMPACT: &str =
    "cleanup.policy=compact min.cleanable.dirty.ratio=0 max.compaction.lag.ms=1000";

/// Two producers whose transactions overlap. The log ends with an aborted batch and its marker.
const TRANSACTIONS: &str = "p: a=0, p: abort, p: a=1 b=1, q: a=2, q: c=2, p: commit, q: abort, \
                            p: b=3, p: commit, roll, p: z, p: commit, q: y=4, q: abort";

#[derive(Clone, Copy, PartialEq)]
enum Server {
    Headwater,
    Kafka,
}

struct Topic {
    name: &'static str,
    settings: String,
    /// The input of `write_batches.py`.
    partitions: Vec<String>,
    /// The records of each partition as `offset:key=value`. The suffix `!` marks an aborted record,
    /// and `?` one that Kafka removes only after further appends.
    expected: Vec<String>,
}

impl Topic {
    fn compacted() -> Topic {
        let writes: Vec<_> = (0..300).map(|it| (it, it * it % 263)).collect();
        let batches = writes.chunks(3).map(|batch| {
            let records = batch.iter().map(|(offset, key)| format!("{key}={offset}"));
            Vec::from_iter(records).join(" ")
        });
        let many = Vec::from_iter(batches).join(", ") + ", roll, end=1";
        let live = writes
            .iter()
            .filter(|(offset, key)| writes[offset + 1..].iter().all(|it| it.1 != *key));
        let live = live.map(|(offset, key)| format!("{offset}:{key}={offset}"));
        let live = Vec::from_iter(live).join(" ") + " 300:end=1";
        let cases = [
            // Compaction leaves a filler (a batch without data records) in place of `b=1`. Two
            // clients mishandle such a batch: sarama 1.28 loses the records before it
            // (IBM/sarama#1898), and @platformatic/kafka delivers it as a record
            // (platformatic/kafka#137).
            ("a=1, b=1, b=2, c=1, roll, d=1", "0:a=1 2:b=2 3:c=1 4:d=1"),
            (&many, &live),
            // The last record stays although it is a tombstone. Without it, Faust's recovery and
            // the Java client 2.1 would never reach the end of the log.
            ("a=1, b=1, roll, b", "0:a=1 1:b=1? 2:b"),
            // Two tombstones of the same age. Once `x` is gone, the delete retention time has
            // passed for `y` too, which stays only because it is the last record.
            ("a=1, roll, x y", "0:a=1 1:x? 2:y"),
        ];
        Topic {
            name: "compacted",
            settings: format!("{COMPACT} delete.retention.ms=100"),
            partitions: cases.map(|it| it.0.to_owned()).into(),
            expected: cases.map(|it| it.1.to_owned()).into(),
        }
    }

    fn transactional() -> Topic {
        Topic {
            name: "transactional",
            settings: String::new(),
            partitions: vec![TRANSACTIONS.to_owned()],
            expected: vec!["0:a=0! 2:a=1 3:b=1 4:a=2! 5:c=2! 8:b=3 10:z 12:y=4!".to_owned()],
        }
    }

    fn compacted_transactional() -> Topic {
        Topic {
            name: "compacted-transactional",
            settings: format!("{COMPACT} delete.retention.ms=100"),
            partitions: vec![TRANSACTIONS.to_owned()],
            expected: vec!["2:a=1 8:b=3 10:z 12:y=4?!".to_owned()],
        }
    }

    /// Returns once compaction has finished.
    async fn write(&self, server: Server, bootstrap: &str) {
        let mut command = Command::new(kafka_clients().join("python/bin/python"));
        command.arg(repository().join("e2e/clients/kafka/python/write_batches.py"));
        command
            .args([bootstrap, self.name])
            .args(self.settings.split_whitespace());
        let mut writer = ClientProcess::start(format!("the writer of {}", self.name), command);
        self.partitions.iter().for_each(|it| writer.send_line(it));
        writer.finish::<()>().await;
        let expected = self.records(server, true);
        let is_compacted = async || {
            let read = self.read(KafkaClient::named("franz-go"), bootstrap, &expected);
            observe(read.await, |it| *it == expected)
        };
        Wait::up_to(TIMEOUT)
            .until("the topic is compacted", is_compacted)
            .await;
    }

    fn records(&self, server: Server, has_aborted: bool) -> Vec<Vec<String>> {
        let records = |text: &String| {
            text.split(' ')
                .filter(|it| has_aborted || !it.contains('!'))
                .filter(|it| server == Server::Kafka || !it.contains('?'))
                .map(|it| it.replace(['!', '?'], ""))
                .collect()
        };
        self.expected.iter().map(records).collect()
    }

    /// Reads until each partition has delivered its last expected record.
    async fn read(
        &self,
        client: KafkaClient,
        bootstrap: &str,
        expected: &[Vec<String>],
    ) -> Vec<Vec<String>> {
        let mut reader = client.start(bootstrap, &["read", self.name, "1000", "0"]);
        let mut read = vec![Vec::new(); expected.len()];
        while !read
            .iter()
            .zip(expected)
            .all(|(read, all)| read.contains(all.last().unwrap()))
        {
            let record: ConsumedRecord = reader.take(1).await.remove(0);
            let value = record.value.map(|it| format!("={it}")).unwrap_or_default();
            read[record.partition as usize]
                .push(format!("{}:{}{value}", record.offset, record.key));
        }
        read
    }
}

async fn check_clients(server: Server, bootstrap: &str) {
    let topics = [
        Topic::compacted(),
        Topic::transactional(),
        Topic::compacted_transactional(),
    ];
    futures::future::join_all(topics.iter().map(|it| it.write(server, bootstrap))).await;
    let [compacted, transactional, both] = &topics;
    let reads = [
        (compacted, false),
        (transactional, false),
        (transactional, true),
        (both, true),
    ];
    let check = async |(name, (topic, is_committed)): (&'static str, (&Topic, bool))| {
        let mut client = KafkaClient::named(name);
        // This version has no isolation level.
        let is_committed = is_committed && name != "kafka-python-2.0";
        if is_committed {
            client = client.with(&[("ISOLATION_LEVEL", "read_committed")]);
        }
        let ignores_aborts = server == Server::Kafka && IGNORE_ABORTED_TRANSACTIONS.contains(&name);
        let expected = topic.records(server, !is_committed || ignores_aborts);
        let case = format!("{name} on {}, read_committed {is_committed}", topic.name);
        let compare = async {
            assert_eq!(
                topic.read(client, bootstrap, &expected).await,
                expected,
                "{case}"
            );
        };
        let is_equal = AssertUnwindSafe(compare).catch_unwind().await.is_ok();
        (!is_equal).then_some(case)
    };
    let cases = CLIENTS
        .into_iter()
        .flat_map(|name| reads.map(|read| (name, read)));
    // Skip Faust for uncommitted reads of the transactional topic. Without `exactly_once`, Faust
    // waits for a record at the last marker's offset, which never comes. It does the same against
    // Kafka.
    let cases = cases.filter(|(name, (topic, is_committed))| {
        *name != "faust" || *is_committed || topic.name == compacted.name
    });
    let failed: Vec<_> = stream::iter(cases)
        .map(check)
        .buffer_unordered(6)
        .collect()
        .await;
    assert_eq!(Vec::from_iter(failed.into_iter().flatten()), [""; 0]);
}

async fn check_headwater(more_settings: &[&str]) {
    let port = free_port();
    let listen = format!("listen.kafka=127.0.0.1:{port}");
    let settings = [
        &[listen.as_str(), "groups.first_rebalance_delay=0s"][..],
        &QUICK_COMPACTION,
        more_settings,
    ]
    .concat();
    let fixture =
        Fixture::single_broker(port, settings.into_iter().map(str::to_owned).collect()).await;
    check_clients(Server::Headwater, &fixture.bootstrap).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the clients that e2e/clients/kafka/install installs"]
async fn each_client_delivers_the_records_that_it_does_from_kafka() {
    check_headwater(&[]).await;
}

mod long {
    use headwater_e2e::ApacheKafka;

    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs the clients that e2e/clients/kafka/install installs"]
    async fn a_compacted_tier_delivers_the_same_records() {
        check_headwater(&["tier.url=fs:"]).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "needs e2e/clients/kafka/install and e2e/clients/kafka/install-proofs"]
    async fn apache_kafka_delivers_the_expected_records() {
        let properties = "log.cleaner.backoff.ms=200
                          offsets.topic.num.partitions=1
                          transaction.state.log.num.partitions=1";
        let kafka = ApacheKafka::start(1, "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC", properties);
        check_clients(Server::Kafka, &format!("127.0.0.1:{}", kafka.ports()[0])).await;
    }
}
