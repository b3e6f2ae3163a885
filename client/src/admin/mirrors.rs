//! Admin operations on mirrors and read-only topics.

mod inventory;
mod reversal;
mod types;
mod verification;

use headwater_proto::v1;

pub use inventory::{MirrorCounts, MirrorCoverage, MirrorInventory, MirrorItem, MirrorSubject};
pub use reversal::{ReversalPlan, ReversalStep, UncopiedOffsets};
pub use types::{Mirror, MirrorConfig, MirrorState, MirroredPartition, MirroredTopic};
pub use verification::{SourcePartition, UncomparedOffsets, VerifiedPartition};

use super::{Admin, required};
use crate::error::Error;
use crate::limits;
use crate::wire::{non_empty, partition_number, unsigned};

/// The result of [`Admin::verify_mirror`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MirrorVerification {
    /// The first offset that both the source and the copy have.
    pub start_offset: u64,
    /// The offset after the last one that both the source and the copy have.
    pub end_offset: u64,
    /// The number of records that were equal in the source and the copy.
    pub equal_records: u64,
    /// The first offset at which the source and the copy differ. `None` if they are equal.
    pub difference_offset: Option<u64>,
    /// A description of the difference at `difference_offset`. Empty if there is none.
    pub difference: String,
}

/// The options of [`Admin::promote_mirror`]. The default is a planned promotion of all topics, that
/// is, one without `accept_loss`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PromoteOptions {
    /// Patterns of topics, by their names at the source. If empty, all topics are promoted.
    pub topics: Vec<String>,
    /// Promotes the topics without waiting for the source, which may be unreachable. Records that
    /// have not been copied yet are lost.
    pub accept_loss: bool,
    /// Runs the checks and changes nothing.
    pub validate_only: bool,
}

/// The result of [`Admin::promote_mirror`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Promotion {
    /// The checks that failed, each with its remedy. If any has failed, no topic was promoted.
    pub blockers: Vec<String>,
    /// Facts that do not prevent the promotion. For example, a group's offsets in this cluster
    /// differ from its offsets at the source.
    pub warnings: Vec<String>,
    /// The state of the selected topics after the call, with the source's last known end offsets.
    pub topics: Vec<MirroredTopic>,
    /// The time at which the mirror read the source's group offsets for its latest copy of them, in
    /// milliseconds since the Unix epoch.
    pub checkpoint_time_ms: Option<i64>,
    /// The selected topics, with their groups and queues. After a promotion with `accept_loss`, the
    /// items that are not copied are the possible loss. `None` if the broker is too old.
    pub inventory: Option<MirrorInventory>,
}

/// The result of [`Admin::topic_read_only`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicReadOnly {
    /// Whether clients' writes are rejected.
    pub read_only: bool,
    /// The mirror that writes the topic. `None` after a promotion.
    pub mirror: Option<String>,
}

impl Admin {
    /// Creates a mirror, which copies topics from Kafka or Headwater with the same offsets.
    ///
    /// The mirror contacts the source in the background. So this call succeeds even if the source
    /// is unreachable, and [`Mirror::problems`] reports such a failure.
    pub async fn create_mirror(&self, name: &str, config: MirrorConfig) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::CreateMirrorRequest {
            name: name.to_owned(),
            config: Some(config.into_wire()),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.create_mirror(request).await)?;
        Ok(())
    }

    /// Replaces a mirror's configuration. If a mirrored topic does not match the new patterns, it
    /// stays read-only, unless it was promoted.
    pub async fn update_mirror(&self, name: &str, config: MirrorConfig) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::UpdateMirrorRequest {
            name: name.to_owned(),
            config: Some(config.into_wire()),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.update_mirror(request).await)?;
        Ok(())
    }

    /// Returns a mirror with its progress.
    pub async fn get_mirror(&self, name: &str) -> Result<Mirror, Error> {
        let request = self.transport().unary_request(v1::GetMirrorRequest {
            name: name.to_owned(),
            take_inventory: false,
        });
        let mut service = self.transport().mirror_service();
        let response = self.unwrap_response(service.get_mirror(request).await)?;
        required(response.mirror, "GetMirrorResponse.mirror").map(Mirror::from_wire)
    }

    /// Returns a mirror with its progress and its [`Mirror::inventory`].
    ///
    /// The broker reads all topics, groups and queues of the source, so the deadline is a day, not
    /// the request timeout. A source that does not respond delays the call by 5 seconds.
    pub async fn get_mirror_with_inventory(&self, name: &str) -> Result<Mirror, Error> {
        let transport = self.transport().with_timeout(limits::MIRROR_SCAN_TIMEOUT);
        let request = transport.unary_request(v1::GetMirrorRequest {
            name: name.to_owned(),
            take_inventory: true,
        });
        let response = transport.mirror_service().get_mirror(request).await;
        let response = response.map_err(|it| transport.error(it))?.into_inner();
        required(response.mirror, "GetMirrorResponse.mirror").map(Mirror::from_wire)
    }

    /// Lists the mirrors with their progress, sorted by name.
    pub async fn list_mirrors(&self) -> Result<Vec<Mirror>, Error> {
        let request = self.transport().unary_request(v1::ListMirrorsRequest {});
        let mut service = self.transport().mirror_service();
        let response = self.unwrap_response(service.list_mirrors(request).await)?;
        let mirrors = response.mirrors.into_iter();
        Ok(mirrors.map(Mirror::from_wire).collect())
    }

    /// Stops copying the topics that match the patterns in `topics`. If `topics` is empty, pauses
    /// the whole mirror.
    pub async fn pause_mirror(&self, name: &str, topics: &[&str]) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::PauseMirrorRequest {
            name: name.to_owned(),
            topics: topics.iter().map(|topic| (*topic).to_owned()).collect(),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.pause_mirror(request).await)?;
        Ok(())
    }

    /// Resumes copying the topics that match the patterns in `topics`. If `topics` is empty,
    /// resumes the mirror and all its topics.
    pub async fn resume_mirror(&self, name: &str, topics: &[&str]) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::ResumeMirrorRequest {
            name: name.to_owned(),
            topics: topics.iter().map(|topic| (*topic).to_owned()).collect(),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.resume_mirror(request).await)?;
        Ok(())
    }

    /// Compares a partition with its source. Fails if it finds no difference, but cannot compare
    /// all offsets. [`Admin::verify_mirror_partitions`] is much faster for many partitions.
    ///
    /// The broker reads all records of both, so the deadline is a day, not the request timeout.
    pub async fn verify_mirror(
        &self,
        name: &str,
        source_topic: &str,
        partition: u32,
    ) -> Result<MirrorVerification, Error> {
        let transport = self.transport().with_timeout(limits::MIRROR_SCAN_TIMEOUT);
        let request = transport.unary_request(v1::VerifyMirrorRequest {
            name: name.to_owned(),
            topic: source_topic.to_owned(),
            partition: partition_number(partition),
            partitions: Vec::new(),
        });
        let response = transport.mirror_service().verify_mirror(request).await;
        let response = response.map_err(|it| transport.error(it))?.into_inner();
        Ok(MirrorVerification {
            start_offset: unsigned(response.start_offset),
            end_offset: unsigned(response.end_offset),
            equal_records: unsigned(response.equal_records),
            difference_offset: response.difference_offset.map(unsigned),
            difference: response.difference,
        })
    }

    /// Ends the mirroring of topics and makes them writable. This cannot be undone.
    ///
    /// A failed check is not an error: see [`Promotion::blockers`]. A planned promotion (one
    /// without `accept_loss`) takes at least 10 seconds and may verify topics, so the deadline is a
    /// day, not the request timeout. An interrupted call can be repeated.
    pub async fn promote_mirror(
        &self,
        name: &str,
        options: PromoteOptions,
    ) -> Result<Promotion, Error> {
        let transport = self.transport().with_timeout(limits::MIRROR_SCAN_TIMEOUT);
        let request = transport.unary_request(v1::PromoteMirrorRequest {
            name: name.to_owned(),
            topics: options.topics,
            accept_loss: options.accept_loss,
            validate_only: options.validate_only,
        });
        let response = transport.mirror_service().promote_mirror(request).await;
        let response = response.map_err(|it| transport.error(it))?.into_inner();
        let topics = response.topics.into_iter();
        Ok(Promotion {
            blockers: response.blockers,
            warnings: response.warnings,
            topics: topics.map(MirroredTopic::from_wire).collect(),
            checkpoint_time_ms: response.checkpoint_time_ms,
            inventory: response.inventory.map(MirrorInventory::from_wire),
        })
    }

    /// Deletes a mirror. Its topics stay, and those that were not promoted stay read-only.
    pub async fn delete_mirror(&self, name: &str) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::DeleteMirrorRequest {
            name: name.to_owned(),
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.delete_mirror(request).await)?;
        Ok(())
    }

    /// Returns whether a topic is read-only, and which mirror writes it. If the broker is too old
    /// to have read-only topics, every topic is reported as writable.
    pub async fn topic_read_only(&self, topic: &str) -> Result<TopicReadOnly, Error> {
        let request = self.transport().unary_request(v1::GetTopicReadOnlyRequest {
            topic: topic.to_owned(),
        });
        let mut service = self.transport().mirror_service();
        let response = match service.get_topic_read_only(request).await {
            Err(status) if status.code() == tonic::Code::Unimplemented => Default::default(),
            response => self.unwrap_response(response)?,
        };
        Ok(TopicReadOnly {
            read_only: response.read_only,
            mirror: non_empty(response.mirror),
        })
    }

    /// Makes a topic read-only for clients, or writable again. Fails if a mirror writes the topic.
    pub async fn set_topic_read_only(&self, topic: &str, read_only: bool) -> Result<(), Error> {
        let request = self.transport().unary_request(v1::SetTopicReadOnlyRequest {
            topic: topic.to_owned(),
            read_only,
        });
        let mut service = self.transport().mirror_service();
        self.unwrap_response(service.set_topic_read_only(request).await)?;
        Ok(())
    }
}
