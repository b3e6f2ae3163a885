//! Converts replication messages between wire and domain types.

use headwater_core::replica::{Diverged, Fetch, FetchedRecords, Input};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset, RecordError, batches};
use uuid::Uuid;

use crate::storage::replication::fetches::FetchUpdate;

/// An invalid replication message.
#[derive(Debug, thiserror::Error)]
pub(super) enum WireError {
    /// A number or id is out of range.
    #[error("{0} is malformed")]
    Field(&'static str),
    /// A batch fails verification.
    #[error("records of partition {} of topic {}: {source}", key.index, key.topic)]
    Records {
        key: PartitionKey,
        source: RecordError,
    },
}

/// Encodes a fetch update.
pub(super) fn encode_fetch(update: &FetchUpdate) -> v1::ReplicateFetch {
    let FetchUpdate {
        key,
        fetch,
        wants_records,
    } = *update;
    v1::ReplicateFetch {
        topic_id: key.topic.into_bytes().to_vec().into(),
        partition: key.index as i32,
        leader_epoch: fetch.leader_epoch.0 as i32,
        from: fetch.fetch_offset.to_i64(),
        last_epoch: fetch.last_epoch.map(|epoch| epoch.0 as i32),
        stored_end: fetch.stored_end.to_i64(),
        asks: wants_records,
        log_start: fetch.log_start.map(Offset::to_i64),
        refused_truncation: fetch.rejected_truncation.map(Offset::to_i64),
        leaving: fetch.is_leaving,
    }
}

/// Decodes a fetch update.
pub(super) fn decode_fetch(fetch: &v1::ReplicateFetch) -> Result<FetchUpdate, WireError> {
    Ok(FetchUpdate {
        key: key(&fetch.topic_id, fetch.partition)?,
        fetch: Fetch {
            leader_epoch: epoch(fetch.leader_epoch)?,
            fetch_offset: offset(fetch.from)?,
            last_epoch: fetch.last_epoch.map(epoch).transpose()?,
            stored_end: offset(fetch.stored_end)?,
            log_start: fetch.log_start.map(offset).transpose()?,
            rejected_truncation: fetch.refused_truncation.map(offset).transpose()?,
            is_leaving: fetch.leaving,
        },
        wants_records: fetch.asks,
    })
}

/// Encodes the point where the logs diverge.
pub(super) fn encode_divergence(diverged: &Diverged) -> v1::ReplicateDivergence {
    let to_i32 = |epoch: LeaderEpoch| epoch.0 as i32;
    v1::ReplicateDivergence {
        from: diverged.fetch.fetch_offset.to_i64(),
        last_epoch: diverged.fetch.last_epoch.map(to_i32),
        epoch: diverged.epoch.map(to_i32),
        end: diverged.end.to_i64(),
        log_start: diverged.log_start.to_i64(),
        producers: diverged.producers.clone(),
    }
}

/// A leader's decoded response for one partition.
pub(super) struct DecodedResponse {
    pub(super) key: PartitionKey,
    pub(super) input: Input,
    /// Whether this completes the fetch; otherwise the fetch is still pending.
    pub(super) completes_fetch: bool,
}

/// Decodes a partition's response and verifies its batches.
pub(super) fn decode_response(response: v1::ReplicateAnswer) -> Result<DecodedResponse, WireError> {
    let key = key(&response.topic_id, response.partition)?;
    let leader_epoch = epoch(response.leader_epoch)?;
    if let Some(divergence) = response.divergence {
        let from = offset(divergence.from)?;
        let fetch = Fetch {
            leader_epoch,
            fetch_offset: from,
            last_epoch: divergence.last_epoch.map(epoch).transpose()?,
            // The divergence does not depend on the remaining fields, so they are not sent and get
            // placeholder values.
            stored_end: from,
            log_start: None,
            rejected_truncation: None,
            is_leaving: false,
        };
        return Ok(DecodedResponse {
            key,
            input: Input::Diverged(Diverged {
                fetch,
                epoch: divergence.epoch.map(epoch).transpose()?,
                end: offset(divergence.end)?,
                log_start: offset(divergence.log_start)?,
                producers: divergence.producers,
            }),
            completes_fetch: true,
        });
    }
    let has_batches = !response.batches.is_empty();
    let batches = batches(response.batches).collect::<Result<_, _>>();
    let records = FetchedRecords {
        leader_epoch,
        batches: batches.map_err(|source| WireError::Records { key, source })?,
        append_time_ms: response.append_time_ms,
        high_watermark: offset(response.high_watermark)?,
        log_start: offset(response.log_start)?,
    };
    Ok(DecodedResponse {
        key,
        input: Input::Replicate(records),
        completes_fetch: has_batches,
    })
}

fn key(topic_id: &[u8], partition: i32) -> Result<PartitionKey, WireError> {
    Ok(PartitionKey {
        topic: Uuid::from_slice(topic_id).map_err(|_| WireError::Field("topic_id"))?,
        index: u32::try_from(partition).map_err(|_| WireError::Field("partition"))?,
    })
}

fn epoch(number: i32) -> Result<LeaderEpoch, WireError> {
    let epoch = u32::try_from(number).map(LeaderEpoch);
    epoch.map_err(|_| WireError::Field("a leader epoch"))
}

fn offset(number: i64) -> Result<Offset, WireError> {
    Offset::from_i64(number).ok_or(WireError::Field("an offset"))
}
