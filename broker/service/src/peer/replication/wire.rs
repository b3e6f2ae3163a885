//! Converts replication messages between wire and domain types.

use headwater_core::ids::{BrokerEpoch, BrokerId, Peer};
use headwater_core::node::transfer::{Download, Notices, ObjectId, ObjectRange, Offer};
use headwater_core::node::{FetchResponse, FetchUpdate};
use headwater_core::replica::{Diverged, Fetch};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

/// A number or id in a replication message is out of range.
#[derive(Debug, thiserror::Error)]
#[error("{0} is malformed")]
pub(super) struct WireError(&'static str);

/// Encodes a fetch update.
pub(super) fn encode_fetch(update: &FetchUpdate) -> v1::ReplicateFetch {
    let FetchUpdate {
        key,
        fetch,
        wants_records,
        has_readers,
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
        aged_end: fetch.local_tombstone_removal_offset.to_i64(),
        has_readers,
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
            local_tombstone_removal_offset: offset(fetch.aged_end)?,
        },
        wants_records: fetch.asks,
        has_readers: fetch.has_readers,
    })
}

/// Encodes the point where the logs diverge.
fn encode_divergence(diverged: &Diverged) -> v1::ReplicateDivergence {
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

pub(super) fn encode_response(response: FetchResponse) -> v1::ReplicateAnswer {
    let marker = |(offset, time_ms): (Offset, i64)| v1::AppendMarker {
        offset: offset.to_i64(),
        time_ms,
    };
    v1::ReplicateAnswer {
        topic_id: response.key.topic.into_bytes().to_vec().into(),
        partition: response.key.index as i32,
        leader_epoch: response.leader_epoch.0 as i32,
        high_watermark: response.high_watermark.to_i64(),
        log_start: response.log_start.to_i64(),
        erase_end: response.tombstone_removal_offset.to_i64(),
        referenced_end: response.referenced_end.map(Offset::to_i64),
        append_time_ms: response.append_time_ms,
        divergence: response.divergence.as_ref().map(encode_divergence),
        batches: response.batches,
        append_markers: response.append_markers.into_iter().map(marker).collect(),
        references: response.references.into_iter().map(encode_range).collect(),
    }
}

pub(super) fn decode_response(response: v1::ReplicateAnswer) -> Result<FetchResponse, WireError> {
    let leader_epoch = epoch(response.leader_epoch)?;
    let divergence = response.divergence;
    Ok(FetchResponse {
        key: key(&response.topic_id, response.partition)?,
        leader_epoch,
        high_watermark: offset(response.high_watermark)?,
        log_start: offset(response.log_start)?,
        tombstone_removal_offset: offset(response.erase_end)?,
        referenced_end: response.referenced_end.map(offset).transpose()?,
        append_time_ms: response.append_time_ms,
        append_markers: response
            .append_markers
            .iter()
            .map(|it| Ok((offset(it.offset)?, it.time_ms)))
            .collect::<Result<_, _>>()?,
        divergence: divergence
            .map(|it| decode_divergence(it, leader_epoch))
            .transpose()?,
        batches: response.batches,
        references: response
            .references
            .into_iter()
            .map(decode_range)
            .collect::<Result<_, _>>()?,
    })
}

fn decode_divergence(
    divergence: v1::ReplicateDivergence,
    leader_epoch: LeaderEpoch,
) -> Result<Diverged, WireError> {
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
        local_tombstone_removal_offset: Offset::ZERO,
    };
    Ok(Diverged {
        fetch,
        epoch: divergence.epoch.map(epoch).transpose()?,
        end: offset(divergence.end)?,
        log_start: offset(divergence.log_start)?,
        producers: divergence.producers,
    })
}

pub(super) fn encode_offer(offer: Offer) -> v1::TransferOffer {
    let sequence = offer.object.sequence;
    let bytes = offer.bytes;
    v1::TransferOffer {
        broker_epoch: offer.object.leader.epoch.0,
        range: Some(encode_range(ObjectRange { sequence, bytes })),
        checksum: offer.checksum,
    }
}

pub(super) fn decode_notices(
    broker: BrokerId,
    offers: Vec<v1::TransferOffer>,
    released: Vec<u64>,
) -> Result<Notices, WireError> {
    let decode = |offer: v1::TransferOffer| {
        let ObjectRange { sequence, bytes } = decode_range(offer.range.unwrap_or_default())?;
        let leader = Peer {
            broker,
            epoch: BrokerEpoch(offer.broker_epoch),
        };
        Ok(Offer {
            object: ObjectId { leader, sequence },
            bytes,
            checksum: offer.checksum,
        })
    };
    let offers = offers.into_iter().map(decode).collect::<Result<_, _>>()?;
    Ok(Notices { offers, released })
}

pub(super) fn encode_download(Download { sequence, error }: Download) -> v1::TransferDownload {
    v1::TransferDownload { sequence, error }
}

pub(super) fn decode_download(download: v1::TransferDownload) -> Download {
    let v1::TransferDownload { sequence, error } = download;
    Download { sequence, error }
}

fn encode_range(range: ObjectRange) -> v1::TransferRange {
    v1::TransferRange {
        sequence: range.sequence,
        start: range.bytes.start as u64,
        end: range.bytes.end as u64,
    }
}

fn decode_range(range: v1::TransferRange) -> Result<ObjectRange, WireError> {
    match [range.start, range.end].map(usize::try_from) {
        [Ok(start), Ok(end)] if start < end => Ok(ObjectRange {
            sequence: range.sequence,
            bytes: start..end,
        }),
        _ => Err(WireError("a range of a transfer object")),
    }
}

fn key(topic_id: &[u8], partition: i32) -> Result<PartitionKey, WireError> {
    Ok(PartitionKey {
        topic: Uuid::from_slice(topic_id).map_err(|_| WireError("topic_id"))?,
        index: u32::try_from(partition).map_err(|_| WireError("partition"))?,
    })
}

fn epoch(number: i32) -> Result<LeaderEpoch, WireError> {
    let epoch = u32::try_from(number).map(LeaderEpoch);
    epoch.map_err(|_| WireError("a leader epoch"))
}

fn offset(number: i64) -> Result<Offset, WireError> {
    Offset::from_i64(number).ok_or(WireError("an offset"))
}
