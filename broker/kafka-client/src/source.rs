//! The mirror's [`Source`] over Kafka's protocol.

mod acls;
mod coordinators;
mod fetch;
mod group_offsets;
mod groups;
pub(crate) mod inspect;
mod topics;

use std::collections::BTreeSet;
use std::path::PathBuf;

use async_trait::async_trait;
use headwater_mirror::source::{
    FetchRequest, FetchResponse, NodeId, Position, Source, SourceAcl, SourceError, SourceMetadata,
    SourceOffset, SourcePartition, SourceSetting,
};
use headwater_record::Offset;

pub use self::groups::GroupKind;
use self::inspect::Inspector;
use crate::connection::Reserve;
use crate::pool::Pool;

/// A Kafka or Headwater cluster. It connects on demand, and needs a Tokio runtime.
pub struct KafkaSource {
    pool: Pool,
    reserve: Reserve,
}

impl KafkaSource {
    /// Creates a client. The properties `file` is read again for each new connection.
    ///
    /// Every broker must report `cluster_id`. If that is `None`, every broker must report the same
    /// id as the first broker did. Before the client reads a fetch response, it calls `reserve`
    /// with twice the response's length.
    pub fn new(file: PathBuf, cluster_id: Option<String>, reserve: Reserve) -> KafkaSource {
        let pool = Pool::new(file, cluster_id);
        KafkaSource { pool, reserve }
    }

    pub fn inspect(&self) -> Inspector<'_> {
        Inspector { pool: &self.pool }
    }
}

#[async_trait]
impl Source for KafkaSource {
    async fn metadata(&self) -> Result<SourceMetadata, SourceError> {
        topics::metadata(&self.pool).await
    }

    async fn fetch(
        &self,
        leader: NodeId,
        request: FetchRequest,
    ) -> Result<FetchResponse, SourceError> {
        fetch::fetch(&self.pool, &self.reserve, leader, request).await
    }

    async fn list_offsets(
        &self,
        leader: NodeId,
        partitions: &[SourcePartition],
        position: Position,
    ) -> Result<Vec<Result<Offset, SourceError>>, SourceError> {
        topics::list_offsets(&self.pool, leader, partitions, position).await
    }

    async fn topic_settings(
        &self,
        topics: &[String],
    ) -> Result<Vec<Result<Vec<SourceSetting>, SourceError>>, SourceError> {
        topics::settings(&self.pool, topics).await
    }

    async fn groups(&self) -> Result<Vec<String>, SourceError> {
        let mut groups = groups::list(&self.pool).await?;
        groups.retain(|_, kind| matches!(kind, GroupKind::Consumer | GroupKind::Streams));
        Ok(groups.into_keys().collect())
    }

    async fn group_offsets(
        &self,
        groups: &[String],
        requires_stable: bool,
    ) -> Result<Vec<Result<Vec<SourceOffset>, SourceError>>, SourceError> {
        group_offsets::fetch(&self.pool, groups, requires_stable).await
    }

    async fn group_topics(
        &self,
        groups: &[String],
    ) -> Result<Vec<Option<BTreeSet<String>>>, SourceError> {
        groups::topics(&self.pool, groups).await
    }

    async fn acls(&self) -> Result<Vec<SourceAcl>, SourceError> {
        acls::list(&self.pool).await
    }
}
