//! Runs one SDK's producer and consumer group on a topic of their own, and checks what both report.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::{Client, Position};

use crate::Site;
use crate::driver::{Driver, Events, Sdk, Stored};

const MEMBER_COUNT: usize = 2;

pub(crate) struct Workload {
    pub(crate) sdk: Sdk,
    events: Events,
    producer: Option<Driver>,
    members: Vec<Driver>,
    start_count: usize,
}

impl Workload {
    pub(crate) fn for_each_sdk() -> Vec<Workload> {
        let workload = |sdk| Workload {
            sdk,
            events: Events::default(),
            producer: None,
            members: Vec::new(),
            start_count: 0,
        };
        Sdk::selected().into_iter().map(workload).collect()
    }

    /// Starts the processes that are not running.
    pub(crate) fn start(&mut self, site: &Site) {
        let name = self.sdk.name();
        let start = |arguments: String| Driver::start(self.sdk, site, &arguments, &self.events);
        self.start_count += 1;
        self.producer
            .get_or_insert_with(|| start(format!("produce {name} run{}", self.start_count)));
        self.members
            .resize_with(MEMBER_COUNT, || start(format!("consume {name} {name}")));
    }

    /// Starts only a producer, whose records have no key.
    pub(crate) fn start_in_rack(&mut self, site: &Site) {
        let arguments = format!("produce-in-rack {} run", self.sdk.name());
        self.producer = Some(Driver::start(self.sdk, site, &arguments, &self.events));
    }

    pub(crate) fn kill_member(&mut self) {
        self.members.remove(0).kill();
    }

    pub(crate) fn stop_producer(&mut self) {
        let mut producer = self.producer.take().unwrap();
        producer.close_input();
        assert!(
            producer.wait(),
            "{:?}: {:?}",
            self.sdk,
            self.events.take_errors()
        );
    }

    pub(crate) fn stop_members(&mut self) {
        self.members.iter_mut().for_each(Driver::close_input);
        for member in self.members.drain(..) {
            assert!(
                member.wait(),
                "{:?}: {:?}",
                self.sdk,
                self.events.take_errors()
            );
        }
    }

    /// Waits until all processes have failed, and returns their errors.
    pub(crate) fn wait_for_failures(&mut self) -> Vec<String> {
        for driver in self.members.drain(..).chain(self.producer.take()) {
            assert!(!driver.wait(), "{:?} has succeeded", self.sdk);
        }
        self.events.take_errors()
    }

    /// Returns the acknowledged records, and fails if any process has reported an error.
    pub(crate) fn acknowledged(&self) -> Vec<Stored> {
        assert_eq!(self.events.take_errors(), [""; 0], "{:?}", self.sdk);
        self.events.records("ack")
    }

    pub(crate) fn consumed(&self) -> BTreeSet<Stored> {
        self.events.records("record").into_iter().collect()
    }

    /// Checks that no record is lost, stored twice, reordered, skipped or invented.
    pub(crate) fn check(&self, log: &BTreeMap<Stored, i64>) {
        let (sdk, acknowledged) = (self.sdk, self.acknowledged());
        let lost: Vec<_> = acknowledged
            .iter()
            .filter(|it| !log.contains_key(it))
            .collect();
        assert!(lost.is_empty(), "{sdk:?} has lost {lost:?}");
        let (mut values, mut last_numbers) = (BTreeSet::new(), BTreeMap::new());
        for stored in log.keys() {
            assert!(
                values.insert(&stored.value),
                "{sdk:?} has stored {stored:?} twice"
            );
            let (run, number) = stored.value.split_once('-').unwrap();
            let number: u64 = number.parse().unwrap();
            let last = last_numbers.insert((run, stored.partition), number);
            assert!(
                last < Some(number),
                "{sdk:?} has stored {stored:?} after number {last:?}"
            );
        }
        let consumed = self.consumed();
        assert!(
            consumed.iter().eq(log.keys()),
            "{sdk:?} has consumed other records than the log has"
        );
        let repeated = self.events.records("record").len() - consumed.len();
        eprintln!(
            "{sdk:?}: {} records acknowledged, {repeated} delivered again",
            acknowledged.len()
        );
    }

    /// Checks reads from an offset and from a time, and the calls for topics.
    pub(crate) fn check_other_calls(&self, site: &Site, log: &BTreeMap<Stored, i64>) {
        let name = self.sdk.name();
        let run = |arguments: String| Driver::run(self.sdk, site, &arguments);
        let from_offset = log.keys().filter(|it| it.partition == 1 && it.offset >= 10);
        let read = run(format!("read {name} offset 1 10")).records("record");
        assert!(read.iter().eq(from_offset), "{:?} from an offset", self.sdk);

        let time_ms = *log.values().nth(log.len() / 2).unwrap();
        let mut reached = BTreeSet::new();
        let from_time = log.iter().filter(|(stored, timestamp_ms)| {
            reached.extend((**timestamp_ms >= time_ms).then_some(stored.partition));
            reached.contains(&stored.partition)
        });
        let mut read = run(format!("read {name} time {time_ms}")).records("record");
        read.sort();
        assert!(
            read.iter().eq(from_time.map(|it| it.0)),
            "{:?} from a time",
            self.sdk
        );

        let expected = ["created 2", "grown 3", "found 3", "listed", "deleted"];
        assert_eq!(run(format!("topics {name}-temporary")).lines(), expected);
    }
}

/// Returns the records of the SDK's topic with their timestamps, sorted.
pub(crate) async fn read_log(client: &Client, sdk: Sdk) -> BTreeMap<Stored, i64> {
    let builder = client.consumer().topic(sdk.name(), Position::Earliest);
    let mut consumer = builder.until_latest(true).build().await.unwrap();
    let mut log = BTreeMap::new();
    while let Some(batch) = consumer.next_batch().await.unwrap() {
        for record in batch.records {
            let stored = Stored {
                partition: record.partition,
                offset: record.offset,
                value: String::from_utf8(record.value.unwrap().to_vec()).unwrap(),
            };
            log.insert(stored, record.timestamp_ms);
        }
    }
    log
}
