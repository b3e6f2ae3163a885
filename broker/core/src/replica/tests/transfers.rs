//! A leader with two partitions that replicates through the bucket.

use std::cell::RefCell;
use std::rc::Rc;

use super::follower::FOLLOWER;
use super::support::{fetch_at, leader_with};
use super::*;
use crate::limits::{TRANSFER_BACKOFF_MS_MIN, TRANSFER_LIFETIME_MS, TRANSFER_TIMEOUT_MS};
use crate::metadata::{Command, Image, ReplicationTransport, testing};
use crate::node::transfer::{Notices, Packer, PackerConfig, Resolver, Sweep, Upload};
use crate::node::{FetchSession, FetchUpdate, LeaderPartition, MoveThrottle, PublishedState};
use crate::role::Role;

/// The one log that both partitions share.
#[derive(Clone, Default)]
struct Published(Rc<RefCell<Option<Arc<PublishedState>>>>);

impl LeaderPartition for Published {
    fn published(&self) -> Option<Arc<PublishedState>> {
        self.0.borrow().clone()
    }

    fn is_opening(&self) -> bool {
        false
    }

    fn watch(&self, _: usize) {}
}

/// A response, with its number of batches.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Path {
    Direct(usize),
    Bucket(usize),
}

struct Stream {
    leader: Harness,
    epoch: u32,
    published: Published,
    image: Image,
    packer: Arc<Packer>,
    session: FetchSession<Published>,
    resolver: Resolver,
    notices: Notices,
}

impl Stream {
    /// Creates a stream whose leader has written one batch, and whose follower fetches at offset 0.
    fn new(put_cost_bytes: usize) -> Stream {
        let mut image = testing::cluster(2);
        let mut create = testing::create("orders", 1, 2);
        create.config.replication_transport = Some(ReplicationTransport::Bucket);
        image.apply(&Command::CreateTopic(create)).unwrap();
        let config = PackerConfig {
            put_cost_bytes,
            get_cost_bytes: 0,
            ..PackerConfig::default()
        };
        let packer = Packer::new(testing::peer(&image, 1), config);
        let mut stream = Stream {
            leader: leader_with(&[FOLLOWER], &[]),
            epoch: 1,
            published: Published::default(),
            image,
            session: FetchSession::new(FOLLOWER.broker).with_packer(Some(packer.clone())),
            packer,
            resolver: Resolver::default(),
            notices: Notices::default(),
        };
        stream.set_rack(1, "a");
        stream.set_rack(2, "b");
        stream.write();
        stream.fetch(0);
        stream
    }

    fn set_rack(&mut self, broker: u32, rack: &str) {
        let broker = BrokerId(broker);
        let rack = rack.to_owned();
        self.image
            .apply(&Command::SetRack { broker, rack })
            .unwrap();
    }

    fn write(&mut self) {
        self.leader.write(1);
        let role = Role::Lead {
            has_intact_peer: false,
            offsets: Default::default(),
            epoch: LeaderEpoch(self.epoch),
            partition_epoch: 0,
            in_sync: vec![FOLLOWER],
            followers: Vec::new(),
            absent: Vec::new(),
            successors: None,
            unclean: None,
        };
        let state = PublishedState::of(&self.leader.replica, &role);
        self.published.0.replace(Some(Arc::new(state)));
    }

    fn fetch(&mut self, offset: u64) {
        for (key, _) in self.image.all_partitions() {
            let update = FetchUpdate {
                key,
                fetch: fetch_at(self.epoch, offset),
                wants_records: true,
                has_readers: false,
            };
            self.session
                .add_fetch(update, |_| Some(self.published.clone()));
        }
    }

    fn responses(&mut self) -> Vec<Path> {
        let now = self.leader.now;
        let throttle = MoveThrottle::new(1);
        let mut paths = Vec::new();
        self.notices = self.session.poll_transfers(now.monotonic_ms);
        self.resolver.on_notices(&self.notices);
        while let Some(planned) =
            self.session
                .plan_response(now.monotonic_ms, &self.image, &throttle)
        {
            let response = self
                .session
                .complete(&planned, planned.read(1 << 20), now, &throttle)
                .unwrap();
            let path = if response.references.is_empty() {
                Path::Direct
            } else {
                Path::Bucket
            };
            let Ok(Input::Replicate(records)) = self.resolver.resolve(response) else {
                panic!("a response has records")
            };
            paths.push(path(records.batches.len()));
        }
        paths
    }

    /// Asserts that the fetches are waiting, and ticks the packer.
    fn tick(&mut self, elapsed_ms: u64, has_memory: bool) -> Option<Upload> {
        assert_eq!(self.responses(), []);
        self.leader.now.monotonic_ms += elapsed_ms;
        let lookup = |_| self.published.published();
        let mut flush = self.packer.tick(self.leader.now, &self.image, lookup)?;
        flush.next_upload(|_| has_memory)
    }

    fn offer(&mut self, upload: &Upload) {
        self.packer
            .on_uploaded(upload.object.sequence, Ok(()), self.leader.now.monotonic_ms);
        assert_eq!(self.responses(), []);
        assert_eq!(self.notices.offers.len(), 1);
    }

    fn deliver(&mut self, upload: Upload) {
        self.offer(&upload);
        let download = self
            .resolver
            .on_read(upload.object.sequence, Ok(upload.bytes));
        self.session
            .on_download(download.unwrap(), self.leader.now.monotonic_ms);
    }
}

#[test]
fn transfers_overlap_and_one_download_serves_all_partitions() {
    let mut stream = Stream::new(0);
    let first = stream.tick(100, true).unwrap();
    stream.write();
    let object = first.object;
    let second = stream.tick(100, true).unwrap();
    stream.deliver(second);
    stream.deliver(first);
    assert_eq!(stream.responses(), [Path::Bucket(2); 2]);
    assert_eq!(stream.responses(), []);
    assert_eq!(stream.notices.released, [0, 1]);

    assert!(!Sweep::new(&stream.packer, &stream.image).deletes(object));
    assert_eq!(stream.packer.take_expired().sequences, 0..0);
    stream.tick(TRANSFER_LIFETIME_MS, true);
    assert!(Sweep::new(&stream.packer, &stream.image).deletes(object));
    assert_eq!(stream.packer.take_expired().sequences, 0..2);
    stream.packer.on_deletion_failed(1);
    assert_eq!(stream.packer.take_expired().sequences, 1..2);
    assert_eq!(stream.packer.take_expired().sequences, 2..2);
}

#[test]
fn the_key_of_a_failed_upload_is_deleted_twice() {
    let mut stream = Stream::new(0);
    stream.tick(100, true).unwrap();
    stream.packer.on_uploaded(0, Err("timeout".to_owned()), 100);
    for expected in [0..1, 0..1, 1..1] {
        assert_eq!(stream.packer.take_expired().sequences, expected);
    }
}

#[test]
fn a_follower_in_the_leaders_rack_does_not_wait() {
    let mut stream = Stream::new(0);
    stream.set_rack(2, "a");
    assert_eq!(stream.responses(), [Path::Direct(1); 2]);
}

#[test]
fn a_quiet_leader_does_not_wait_and_a_small_flush_goes_direct() {
    let mut stream = Stream::new(1_000);
    for _ in 0..100 {
        assert_eq!(stream.responses(), [Path::Direct(1); 2]);
        stream.fetch(0);
    }
    stream.leader.now.monotonic_ms += 1_000;
    assert!(stream.tick(100, true).is_none());
    assert_eq!(stream.responses(), [Path::Direct(1); 2]);
}

#[test]
fn a_busy_leader_keeps_the_bucket_through_one_idle_second() {
    for (idle_ms, direct_count) in [(1_000, 0), (2_000, 2)] {
        let mut stream = Stream::new(1_000);
        for _ in 0..100 {
            stream.responses();
            stream.fetch(0);
        }
        stream.leader.now.monotonic_ms += 1_000 + idle_ms;
        assert_eq!(stream.responses().len(), direct_count);
    }
}

#[test]
fn a_direct_response_ends_where_the_next_object_starts() {
    let mut stream = Stream::new(0);
    assert!(stream.tick(100, false).is_none());
    stream.write();
    assert_eq!(stream.responses(), [Path::Direct(1); 2]);
    stream.fetch(1);
    let upload = stream.tick(100, true).unwrap();
    stream.deliver(upload);
    assert_eq!(stream.responses(), [Path::Bucket(1); 2]);
}

#[test]
fn late_and_altered_objects_go_direct_until_the_backoff_ends() {
    let faults: [fn(&mut Stream, Upload); 3] = [
        |stream, _| drop(stream.tick(TRANSFER_TIMEOUT_MS, true)),
        |stream, upload| {
            stream.offer(&upload);
            stream.tick(TRANSFER_TIMEOUT_MS, true);
        },
        |stream, upload| {
            // Corrupt the base offset, which the batch's own CRC does not cover.
            let bytes = [&[1], &*upload.bytes.slice(1..)].concat().into();
            stream.deliver(Upload { bytes, ..upload });
        },
    ];
    for fault in faults {
        let mut stream = Stream::new(0);
        let upload = stream.tick(100, true).unwrap();
        fault(&mut stream, upload);
        for offset in 1..=2 {
            assert_eq!(stream.responses(), [Path::Direct(1); 2]);
            stream.write();
            stream.fetch(offset);
        }
        assert_eq!(stream.packer.take_fallback_count(), 1);
        stream.leader.now.monotonic_ms += TRANSFER_BACKOFF_MS_MIN;
        assert!(stream.tick(100, true).is_some());
    }
}

#[test]
fn a_new_leader_epoch_packs_its_offsets_again() {
    let mut stream = Stream::new(0);
    let upload = stream.tick(100, true).unwrap();
    stream.deliver(upload);
    stream.leader = leader_with(&[FOLLOWER], &[]);
    stream.epoch = 3;
    stream.leader.lead(3, &[FOLLOWER]);
    stream.write();
    stream.fetch(0);
    assert!(stream.tick(200, true).is_some());
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::TransferOfEarlierEpoch,
        a_new_leader_epoch_packs_its_offsets_again,
    );
}
