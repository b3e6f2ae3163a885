//! The requests that only `headwater migrate check` sends.

use std::collections::BTreeMap;

use headwater_kafka::messages::describe_producers::TopicRequest;
use headwater_kafka::messages::{
    DescribeClientQuotasRequest, DescribeLogDirsRequest, DescribeProducersRequest,
    DescribeUserScramCredentialsRequest,
};
use headwater_kafka::{ApiKey, ErrorCode};
use headwater_mirror::group_id;
use headwater_mirror::source::{NodeId, SourceError, SourcePartition, SourceSetting};

use super::groups::{self, GroupKind};
use super::topics::{by_topic, describe_configs};
use crate::error::check_code;
use crate::group_ids::GROUP_RESOURCE;
use crate::pool::{Pool, Target};

const BROKER_RESOURCE: i8 = 4;

/// Describes the parts of a source that a mirror does not copy.
#[derive(Clone, Copy)]
pub struct Inspector<'a> {
    pub(super) pool: &'a Pool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Quota {
    /// The entity that the quota applies to, as pairs of a type, such as `user`, and a name. A name
    /// of `None` stands for that type's default quota.
    pub entity: Vec<(String, Option<String>)>,
    /// The limits that are set, such as `producer_byte_rate`.
    pub keys: Vec<String>,
}

impl Inspector<'_> {
    /// Returns the advertised addresses.
    pub async fn brokers(self) -> Result<BTreeMap<NodeId, String>, SourceError> {
        self.pool.brokers().await
    }

    /// Opens a connection to a broker, to check its API versions, the login and the cluster id.
    pub async fn probe(self, node: NodeId) -> Result<(), SourceError> {
        let target = Target::Broker(node);
        self.pool.release(target, self.pool.open(target).await?);
        Ok(())
    }

    pub async fn broker_settings(self, node: NodeId) -> Result<Vec<SourceSetting>, SourceError> {
        let target = Target::Broker(node);
        let names = [node.to_string()];
        describe_configs(self.pool, target, BROKER_RESOURCE, &names)
            .await?
            .remove(0)
    }

    pub async fn groups(self) -> Result<BTreeMap<String, GroupKind>, SourceError> {
        let groups = groups::list(self.pool).await?.into_iter();
        Ok(groups
            .map(|(id, kind)| (group_id::display_name(&id).to_owned(), kind))
            .collect())
    }

    /// Returns one result per group. Groups have settings since Kafka 4.0, which also introduced
    /// version 1 of `ConsumerGroupHeartbeat`. The lists of an older source are empty.
    pub async fn group_settings(
        self,
        groups: &[String],
    ) -> Result<Vec<Result<Vec<SourceSetting>, SourceError>>, SourceError> {
        let api = ApiKey::ConsumerGroupHeartbeat;
        if !self.pool.supports(Target::Any, api, 1).await? {
            return Ok(vec![Ok(Vec::new()); groups.len()]);
        }
        describe_configs(self.pool, Target::Any, GROUP_RESOURCE, groups).await
    }

    /// Returns the bytes on a broker's disks, by topic and partition.
    pub async fn sizes(
        self,
        node: NodeId,
    ) -> Result<BTreeMap<String, BTreeMap<u32, u64>>, SourceError> {
        let request = DescribeLogDirsRequest { topics: None };
        let mut response = self.pool.call(Target::Broker(node), request).await?;
        if response.error_code == 0 && response.results.is_empty() {
            // Before version 3 the response has no error code, so an empty list is the only sign of
            // a missing permission.
            response.error_code = ErrorCode::ClusterAuthorizationFailed.into();
        }
        check_code(ApiKey::DescribeLogDirs, response.error_code)?;
        let mut sizes: BTreeMap<String, BTreeMap<u32, u64>> = BTreeMap::new();
        for topic in response.results.into_iter().flat_map(|it| it.topics) {
            let sizes = sizes.entry(topic.name.to_string()).or_default();
            for replica in topic.partitions {
                // A partition can appear more than once. If clients reach a Headwater cluster
                // through a single address, the response lists the replicas of all brokers
                // together.
                let size = sizes
                    .entry(replica.partition_index.cast_unsigned())
                    .or_default();
                *size = u64::try_from(replica.partition_size)
                    .unwrap_or_default()
                    .max(*size);
            }
        }
        Ok(sizes)
    }

    /// For each topic, finds the open transaction that has been idle longest, and returns the time
    /// of that transaction's last write. The time is `None` if the topic has no open transaction.
    pub async fn open_transactions(
        self,
        leader: NodeId,
        partitions: &[SourcePartition],
    ) -> Result<Vec<(String, Result<Option<i64>, SourceError>)>, SourceError> {
        let topics = by_topic(partitions).into_iter();
        let topics = topics.map(|(name, indexes)| TopicRequest {
            name: name.into(),
            partition_indexes: indexes.into_iter().collect(),
        });
        let request = DescribeProducersRequest {
            topics: topics.collect(),
        };
        let response = self.pool.call(Target::Broker(leader), request).await?;
        let topics = response.topics.iter().map(|topic| {
            let mut codes = topic.partitions.iter().map(|it| it.error_code);
            let checked = codes.try_for_each(|it| check_code(ApiKey::DescribeProducers, it));
            let producers = topic.partitions.iter().flat_map(|it| &it.active_producers);
            let open = producers.filter(|it| it.current_txn_start_offset >= 0);
            let earliest = open.map(|it| it.last_timestamp).min();
            (topic.name.to_string(), checked.map(|()| earliest))
        });
        Ok(topics.collect())
    }

    pub async fn quotas(self) -> Result<Vec<Quota>, SourceError> {
        let request = DescribeClientQuotasRequest::default();
        let response = self.pool.call(Target::Any, request).await?;
        check_code(ApiKey::DescribeClientQuotas, response.error_code)?;
        let quotas = response.entries.into_iter().flatten().map(|entry| {
            let parts = entry.entity.iter().map(|it| {
                let name = it.entity_name.as_deref().map(str::to_owned);
                (it.entity_type.to_string(), name)
            });
            Quota {
                entity: parts.collect(),
                keys: entry.values.iter().map(|it| it.key.to_string()).collect(),
            }
        });
        Ok(quotas.collect())
    }

    pub async fn scram_users(self) -> Result<Vec<String>, SourceError> {
        // An empty list and null both mean all users. Send the empty list, because Kafka 4.4 never
        // responds when it denies a request with null.
        let users = Some(Vec::new());
        let request = DescribeUserScramCredentialsRequest { users };
        let response = self.pool.call(Target::Any, request).await?;
        check_code(ApiKey::DescribeUserScramCredentials, response.error_code)?;
        Ok(response
            .results
            .iter()
            .map(|it| it.user.to_string())
            .collect())
    }
}
