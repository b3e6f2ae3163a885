//! A group commits what its members have processed, and nothing else.

use std::collections::BTreeSet;

use headwater_client::{Position, ProducerConfig, ProducerRecord, ResetTo};
use headwater_e2e::{AuthenticatedCluster, NO_BACKGROUND_SYNC, cut_power};
use headwater_wait::observe;

use crate::driver::{Driver, Events, Sdk};
use crate::workload::read_log;
use crate::{Site, WAIT};

/// A group member, which is a running driver process. Its group and its topic are named after the
/// SDK.
struct Member {
    sdk: Sdk,
    events: Events,
    driver: Driver,
}

impl Member {
    /// Starts a member for each SDK. `rest` holds the driver's arguments after the group and the
    /// topic.
    fn start_all(site: &Site, command: &str, rest: &str) -> Vec<Member> {
        let start = |sdk: Sdk| {
            let events = Events::default();
            let arguments = format!("{command} {0} {0} {rest}", sdk.name());
            let driver = Driver::start(sdk, site, arguments.trim_end(), &events);
            Member {
                sdk,
                events,
                driver,
            }
        };
        Sdk::selected().into_iter().map(start).collect()
    }

    /// Waits for `count` different lines of one kind.
    async fn wait_for(&self, kind: &str, count: usize) {
        let has_lines = async || {
            assert_eq!(self.events.take_errors(), [""; 0], "{:?}", self.sdk);
            let lines = BTreeSet::from_iter(self.events.arguments(kind));
            observe(lines.len(), |it| *it >= count)
        };
        let event = format!("{:?} prints `{kind}` {count} times", self.sdk);
        WAIT.until(&event, has_lines).await;
    }

    fn finish(self) {
        self.driver.finish(&self.events);
    }
}

/// Appends the values to one partition of each SDK's topic.
async fn produce(site: &Site, partition: u32, values: &[String]) {
    let client = site.client().await;
    let producer = client.producer(ProducerConfig::new()).unwrap();
    for sdk in Sdk::selected() {
        for value in values {
            let record = ProducerRecord::new(sdk.name(), value.clone()).partition(partition);
            drop(producer.send(record).await.unwrap());
        }
    }
    producer.flush().await.unwrap();
}

fn numbers(count: usize) -> Vec<String> {
    (0..count).map(|it| it.to_string()).collect()
}

async fn committed(site: &Site, sdk: Sdk) -> Vec<i64> {
    let admin = site.client().await.admin();
    let group = admin.get_group(&sdk.name()).await.unwrap();
    let offsets = group.partitions.into_iter().map(|it| it.committed);
    offsets.map(|it| it.map_or(0, |it| it.offset)).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn a_batch_that_outlasts_the_processing_timeout_still_advances_the_group() {
    const COUNT: usize = 120;
    let site = Site::start();
    site.create_topics("--partitions 1");
    produce(&site, 0, &numbers(COUNT)).await;
    // The handler takes 50 ms per record, and the processing timeout is 3,000 ms. All records
    // arrive in one batch, so processing that batch takes twice the timeout.
    let members = Member::start_all(&site, "slow", "50 3000");
    for member in &members {
        member.wait_for("record", COUNT).await;
    }
    produce(&site, 0, &numbers(COUNT)).await;
    for member in members {
        let sdk = member.sdk;
        member.wait_for("record", 2 * COUNT).await;
        assert_eq!(member.events.records("record").len(), 2 * COUNT, "{sdk:?}");
        member.finish();
        assert_eq!(committed(&site, sdk).await, [2 * COUNT as i64], "{sdk:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn a_failing_handler_commits_exactly_the_records_before_it() {
    let site = Site::start();
    site.create_topics("--partitions 1");
    let mut values = numbers(100);
    values[10] = "fail".to_owned();
    produce(&site, 0, &values).await;
    for processed in [10, 0] {
        for member in Member::start_all(&site, "each", "") {
            let sdk = member.sdk;
            assert!(!member.driver.wait(), "{sdk:?}");
            assert_eq!(member.events.take_errors(), ["error HANDLER"], "{sdk:?}");
            assert_eq!(member.events.records("record").len(), processed, "{sdk:?}");
            assert_eq!(committed(&site, sdk).await, [10], "{sdk:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn without_automatic_commits_a_successor_starts_after_the_last_manual_one() {
    let site = Site::start();
    site.create_topics("--partitions 2");
    for partition in 0..2 {
        produce(&site, partition, &["a", "commit", "b"].map(str::to_owned)).await;
    }
    let first = Member::start_all(&site, "manual", "");
    for member in &first {
        member.wait_for("record", 6).await;
    }
    let second = Member::start_all(&site, "manual", "");
    for (first, second) in first.into_iter().zip(second) {
        let sdk = first.sdk;
        second.wait_for("record", 1).await;
        let moved = second.events.arguments("assigned");
        assert_eq!(first.events.arguments("revoked"), moved, "{sdk:?}");
        let expected = format!("b {} 2", moved.concat());
        assert_eq!(second.events.arguments("record"), [expected], "{sdk:?}");
        assert_eq!(first.events.arguments("committed").len(), 2, "{sdk:?}");
        first.finish();
        second.finish();
        assert_eq!(committed(&site, sdk).await, [2, 2], "{sdk:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn a_killed_member_is_replaced_after_a_session_of_ten_seconds() {
    let site = Site::start();
    site.create_topics("--partitions 1");
    produce(&site, 0, &numbers(1)).await;
    let admin = site.client().await.admin();
    for member in Member::start_all(&site, "each", "") {
        member.wait_for("record", 1).await;
        let group = admin.get_group(&member.sdk.name()).await.unwrap();
        assert_eq!(group.members[0].session_timeout_ms, 10_000, "{group:?}");
        assert_ne!(group.members[0].client_id, "", "{group:?}");
        member.driver.kill();
    }
    produce(&site, 0, &["later".to_owned()]).await;
    for member in Member::start_all(&site, "each", "") {
        member.wait_for("record later", 1).await;
        member.finish();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn groups_and_readers_cross_a_gap_and_skip_no_later_record() {
    /// Each group's committed offsets in partitions 0 and 1. The power cut loses the records 10 to
    /// 19, and the partitions then skip those offsets. So offset 15 is inside the skipped range.
    const COMMITTED: [u64; 2] = [7, 15];
    let settings = vec![vec![NO_BACKGROUND_SYNC.to_owned()]; 3];
    let mut site = Site::on(AuthenticatedCluster::start(settings), None);
    site.create_topics("--partitions 2 --durability replicated");
    site.wait_until_in_sync().await;
    let produce_to_both = async |site: &Site, value: &str| {
        for partition in 0..2 {
            produce(site, partition, &vec![value.to_owned(); 10]).await;
        }
    };
    produce_to_both(&site, "kept").await;
    produce_to_both(&site, "lost").await;
    let (admin, mut partitions) = (site.client().await.admin(), Vec::new());
    for name in Sdk::selected().into_iter().map(Sdk::name) {
        let topic_id = admin.get_topic(&name).await.unwrap().topic_id;
        for (partition, offset) in (0..).zip(COMMITTED) {
            let topics = [(name.clone(), vec![partition])];
            let to = ResetTo::Position(Position::Offset(offset));
            let reset = admin.reset_offsets(&name, &topics, to, false);
            reset.await.unwrap();
            partitions.push((topic_id.clone(), partition));
        }
    }
    cut_power(&mut site.cluster.brokers, &partitions, 10);
    site.wait_until_in_sync().await;

    // Start to read before producing again, so that members and readers reach the skipped offsets
    // (the gap) while those offsets are still the end of the log.
    let members = Member::start_all(&site, "each", "");
    let read = |sdk: Sdk, partition: u32, offset: u64| {
        let arguments = format!("read {} offset {partition} {offset}", sdk.name());
        Driver::run(sdk, &site, &arguments).records("record")
    };
    for member in &members {
        member.wait_for("record kept", 3).await;
        assert_eq!(read(member.sdk, 0, 7).len(), 3, "{:?}", member.sdk);
    }
    produce_to_both(&site, "new").await;
    for member in members {
        let sdk = member.sdk;
        let mut expected = Vec::from_iter(read_log(&site.client().await, sdk).await.into_keys());
        expected.retain(|it| it.offset >= COMMITTED[it.partition as usize]);
        let new_count = expected.iter().filter(|it| it.value == "new").count();
        assert_eq!((expected.len(), new_count), (23, 20), "{sdk:?}");
        member.wait_for("record", expected.len()).await;
        let mut consumed = member.events.records("record");
        consumed.sort();
        assert_eq!(consumed, expected, "{sdk:?}");
        member.finish();
        let from_offsets = [read(sdk, 0, COMMITTED[0]), read(sdk, 1, COMMITTED[1])];
        assert_eq!(from_offsets.concat(), expected, "{sdk:?}");
    }
}
