//! Mirrors between clusters in this process.

use headwater_broker::runtime::findings::FindingReason;
use headwater_mirror::Timers;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::mirror_service_client::MirrorServiceClient;
use headwater_proto::v1::{self, MirrorState};
use headwater_test_support::free_port;
use headwater_wait::{Wait, observe};
use tempfile::TempDir;
use tonic::Status;
use tonic::transport::Channel;

use crate::cluster::has_finding;
use crate::{Harness, earliest, offset, record};

/// The mirror timers for these tests. A planned promotion needs the copy to catch up within
/// `quiet_ms`, so that time must be long enough for a busy machine.
pub(crate) fn short_timers() -> Timers {
    Timers {
        checkpoint_interval_ms: 500,
        sync_interval_ms: 2_000,
        error_grace_ms: 2_000,
        quiet_ms: 3_000,
        verify_wait_ms_max: 5_000,
        ..Timers::default()
    }
}

/// The name of each test's mirror, and of its source.
pub const NAME: &str = "old";

pub const WAIT: Wait = Wait::seconds(150).every_ms(50);

/// A directory for `mirror.sources_dir`.
pub struct Sources(TempDir);

impl Sources {
    pub fn empty() -> Sources {
        Sources(tempfile::tempdir().unwrap())
    }

    pub fn setting(&self) -> (&'static str, &str) {
        ("mirror.sources_dir", self.0.path().to_str().unwrap())
    }

    pub fn point_at(&self, source: &Harness) {
        let text = format!(
            "bootstrap.servers={}\n",
            source.broker.kafka_address().unwrap()
        );
        std::fs::write(self.0.path().join(format!("{NAME}.properties")), text).unwrap();
    }
}

/// Starts a source on a reserved port, so that a mirror cannot reach another test's broker after
/// this one has stopped.
pub async fn start_source(settings: &[(&str, &str)]) -> (Harness, Sources) {
    let address = format!("127.0.0.1:{}", free_port());
    let source = Harness::start_with(&[&[("listen.kafka", &*address)], settings].concat()).await;
    let sources = Sources::empty();
    sources.point_at(&source);
    (source, sources)
}

pub fn everything() -> v1::MirrorConfig {
    message!(MirrorConfig {
        source: NAME,
        include_topics: ["*".to_owned()],
        include_groups: ["*".to_owned()]
    })
}

impl Harness {
    pub fn mirrors(&self) -> MirrorServiceClient<Channel> {
        MirrorServiceClient::new(self.channel.clone())
    }

    pub async fn create_mirror(&self, config: v1::MirrorConfig) -> Result<(), Status> {
        let request = message!(CreateMirrorRequest { name: NAME, config });
        self.mirrors().create_mirror(request).await.map(drop)
    }

    pub async fn mirror(&self) -> v1::Mirror {
        let response = self
            .mirrors()
            .get_mirror(message!(GetMirrorRequest { name: NAME }))
            .await;
        response.unwrap().into_inner().mirror.unwrap()
    }

    pub async fn await_mirror(
        &self,
        event: &str,
        check: impl Fn(&v1::Mirror) -> bool,
    ) -> v1::Mirror {
        WAIT.until(event, async || observe(self.mirror().await, &check))
            .await
    }

    /// Waits until there are topics, and all have this state.
    pub async fn await_state(&self, state: MirrorState) -> v1::Mirror {
        self.await_mirror(state.as_str_name(), |it| {
            !it.topics.is_empty() && it.topics.iter().all(|topic| topic.state() == state)
        })
        .await
    }

    /// Pauses the topic `t`, which must have one partition, so that it misses what its source deletes.
    /// A first copy misses nothing, and a fetch in flight would still bring the records.
    pub async fn stop_copying_t(&self) {
        let is_mirroring =
            |it: &v1::MirroredTopic| it.source_topic == "t" && it.state() == MirrorState::Mirroring;
        self.await_mirror("the first copy ends", |it| {
            it.topics.iter().any(is_mirroring)
        })
        .await;
        let pause = message!(PauseMirrorRequest {
            name: NAME,
            topics: ["t".to_owned()]
        });
        self.mirrors().pause_mirror(pause).await.unwrap();
        let stopped = format!("mirror_stopped_partitions{{mirror=\"{NAME}\"}} 1");
        self.await_samples(&[&stopped]).await;
    }

    pub async fn await_problem(&self, text: &str) -> v1::Mirror {
        self.await_mirror(text, |it| it.problems.iter().any(|it| it.contains(text)))
            .await
    }

    pub async fn await_mirror_finding(&self, reason: FindingReason) {
        WAIT.until(reason.name(), async || has_finding(self, reason))
            .await;
    }

    pub async fn promote(&self, accept_loss: bool) -> v1::PromoteMirrorResponse {
        let request = message!(PromoteMirrorRequest {
            name: NAME,
            accept_loss
        });
        self.mirrors()
            .promote_mirror(request)
            .await
            .unwrap()
            .into_inner()
    }

    pub async fn delete_mirror(&self) {
        self.mirrors()
            .delete_mirror(message!(DeleteMirrorRequest { name: NAME }))
            .await
            .unwrap();
    }

    /// Asserts that a partition of `t` equals its source, and returns its number of records.
    pub async fn verified_records(&self, partition: i32) -> i64 {
        let request = message!(VerifyMirrorRequest {
            name: NAME,
            topic: "t",
            partition
        });
        let result = self
            .mirrors()
            .verify_mirror(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(result.difference_offset, None, "{result:?}");
        result.equal_records
    }

    pub async fn set_read_only(&self, read_only: bool) -> Result<(), Status> {
        let request = message!(SetTopicReadOnlyRequest {
            topic: "t",
            read_only
        });
        self.mirrors().set_topic_read_only(request).await.map(drop)
    }

    pub async fn read_only(&self, topic: &str) -> (bool, String) {
        let request = message!(GetTopicReadOnlyRequest { topic });
        let response = self
            .mirrors()
            .get_topic_read_only(request)
            .await
            .unwrap()
            .into_inner();
        (response.read_only, response.mirror)
    }

    pub async fn try_produce(&mut self, partition: i32, value: &str) -> Result<i64, Status> {
        let request = message!(ProduceRequest {
            topic: "t",
            partition,
            records: [record(value)]
        });
        Ok(self.producer.produce(request).await?.into_inner().acks[0].base_offset)
    }

    /// Deletes the records of `t` below `before_offset`. Returns the reason of the error, if there
    /// is one.
    pub async fn delete_before(&mut self, before_offset: i64) -> Option<String> {
        let partitions = [message!(DeleteRecordsPartition { before_offset })];
        let request = message!(DeleteRecordsRequest {
            topic: "t",
            partitions
        });
        let mut response = self
            .topics
            .delete_records(request)
            .await
            .unwrap()
            .into_inner();
        Some(response.partitions.remove(0).error?.reason)
    }

    /// Updates the field `path` of the topic `t`. The new value is 3 for the partition count, and
    /// one day for a time limit.
    pub async fn change_field(&mut self, path: &str) -> Result<(), Status> {
        let config = message!(TopicConfig {
            retention_ms: 86_400_000_i64,
            segment_ms: 86_400_000_i64
        });
        let topic = message!(Topic {
            name: "t",
            partitions: 3,
            config
        });
        let update_mask = prost_types::FieldMask {
            paths: vec![path.to_owned()],
        };
        self.topics
            .update_topic(message!(UpdateTopicRequest { topic, update_mask }))
            .await
            .map(drop)
    }

    pub async fn committed_records(
        &mut self,
        topic: &str,
        partition: i32,
    ) -> Result<Vec<v1::Record>, String> {
        let mut records = Vec::new();
        let mut position = earliest();
        loop {
            let partitions = [message!(FetchPartition {
                topic,
                partition,
                position
            })];
            let request = message!(FetchRequest {
                partitions,
                isolation: v1::Isolation::Committed
            });
            let response = self
                .consumer
                .fetch(request)
                .await
                .map_err(|it| it.to_string())?;
            let data = observe(response.into_inner().partitions.remove(0), |it| {
                it.error.is_none()
            })?;
            records.extend(data.records);
            if Some(data.next_offset) >= data.stable_end {
                return Ok(records);
            }
            position = offset(data.next_offset);
        }
    }

    pub async fn commit_at(&self, group: &str, topic: &str, offset: i64) {
        let offsets = [message!(GroupOffset {
            topic,
            offset,
            leader_epoch: 0,
            metadata: "note"
        })];
        let mut groups = GroupServiceClient::new(self.channel.clone());
        let response = groups
            .commit_offsets(message!(CommitOffsetsRequest { group, offsets }))
            .await;
        assert_eq!(response.unwrap().into_inner().offsets[0].error, None);
    }

    pub async fn await_offset(&self, group: &str, offset: i64) -> v1::GroupOffset {
        let mut groups = GroupServiceClient::new(self.channel.clone());
        WAIT.until(&format!("group {group} is at {offset}"), async || {
            let response = groups
                .fetch_offsets(message!(FetchOffsetsRequest { group }))
                .await;
            let mut offsets = response.map_err(|it| it.to_string())?.into_inner().offsets;
            observe(offsets.pop().ok_or("no offset")?, |it| it.offset == offset)
        })
        .await
    }
}
