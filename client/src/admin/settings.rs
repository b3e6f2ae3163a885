//! The settings of a running broker, and the effect of a topic's retention settings.

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;

/// The result of [`Admin::broker_settings`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerSettings {
    /// The id of the described broker.
    pub broker_id: i32,
    /// All its settings.
    pub settings: Vec<EffectiveSetting>,
}

/// A setting of a running broker.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EffectiveSetting {
    /// The key, such as `topics.partitions`.
    pub name: String,
    /// The value, in the syntax of the configuration file. Credentials are masked.
    pub value: String,
    /// The origin of the value: `default`, or the file, environment variable or flag that sets it.
    pub source: String,
    /// If the value is `auto`, the value that the broker has derived from the machine's name, cores
    /// or memory.
    pub resolved_value: Option<String>,
}

/// The result of [`Admin::preview_retention`]. The counts are of offsets, so they include
/// transaction markers and the records that compaction has removed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RetentionPreview {
    /// The number of partitions that were counted. A partition is left out if its leader or the
    /// tiered storage did not respond.
    pub partitions: u32,
    /// The number of records in the counted partitions.
    pub records: u64,
    /// The records that the next retention check would delete.
    pub deleted_records: u64,
}

impl Admin {
    /// Returns the settings of a broker, or of the connected one if `broker_id` is `None`.
    pub async fn broker_settings(&self, broker_id: Option<i32>) -> Result<BrokerSettings, Error> {
        let request = self
            .transport()
            .unary_request(v1::GetBrokerSettingsRequest {
                broker_id: broker_id.unwrap_or_default(),
            });
        let mut service = self.transport().cluster_service();
        let response = self.unwrap_response(service.get_broker_settings(request).await)?;
        if let Some(unanswered) = response.unanswered {
            return Err(Error::Connect {
                endpoint: format!("broker {}", unanswered.broker_id),
                cause: unanswered.error,
            });
        }
        let settings = response.settings.into_iter().map(|it| EffectiveSetting {
            name: it.name,
            value: it.value,
            source: it.source,
            resolved_value: it.resolved_value,
        });
        Ok(BrokerSettings {
            broker_id: response.broker_id,
            settings: settings.collect(),
        })
    }

    /// Counts the records that retention would delete from a topic now, if the topic had the given
    /// limits. `None` and -1 mean no limit.
    pub async fn preview_retention(
        &self,
        topic: &str,
        retention_ms: Option<i64>,
        retention_bytes: Option<i64>,
    ) -> Result<RetentionPreview, Error> {
        let request = self.transport().unary_request(v1::PreviewRetentionRequest {
            topic: topic.to_owned(),
            retention_ms,
            retention_bytes,
        });
        let mut service = self.transport().topic_service();
        let response = self.unwrap_response(service.preview_retention(request).await)?;
        let gaps = self.topic_gaps(topic).await?;
        let mut preview = RetentionPreview::default();
        for partition in response.partitions {
            let start = partition.log_start_offset;
            let count = |end| gaps.count_outside(partition.partition, start..end);
            preview.partitions += 1;
            preview.records += count(partition.high_watermark);
            preview.deleted_records += count(partition.retained_start_offset);
        }
        Ok(preview)
    }
}
