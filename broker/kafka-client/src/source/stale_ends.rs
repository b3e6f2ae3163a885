//! Checks the ends that `ListOffsets` returns before version 5.
//!
//! A new leader's high watermark can be behind its predecessor's for a moment. From version 5 on,
//! the leader responds with an error in that time (KIP-207). Version 4 does not promise that, and a
//! promotion must not take an end that is too low for the last record. So each end is raised to
//! that of a later fetch, and is unknown if the fetch fails.

use headwater_kafka::ApiKey;
use headwater_mirror::source::{
    FetchRequest, Fetched, NodeId, Position, SourceError, SourcePartition,
};
use headwater_record::Offset;

use super::fetch::try_fetch;
use crate::connection::Reserve;
use crate::error::{malformed, omitted};
use crate::pool::{Pool, Target};

const FIRST_FRESH_VERSION: i16 = 5;

/// Corrects `listed`, which has one result for each of `partitions`.
pub(super) async fn correct(
    pool: &Pool,
    reserve: &Reserve,
    leader: NodeId,
    partitions: &[SourcePartition],
    position: Position,
    listed: &mut [Result<Offset, SourceError>],
) -> Result<(), SourceError> {
    let end_of: fn(&Fetched) -> Offset = match position {
        Position::LogStart => return Ok(()),
        Position::LastStableOffset => |it| it.last_stable_offset,
        Position::HighWatermark => |it| it.high_watermark,
    };
    // Not `Target::Fetch`, because the copy must keep its connection.
    let target = Target::Broker(leader);
    let is_fresh = pool.supports(target, ApiKey::ListOffsets, FIRST_FRESH_VERSION);
    if is_fresh.await? || listed.iter().all(Result::is_err) {
        return Ok(());
    }
    let known = partitions.iter().zip(&*listed);
    let known = known.filter_map(|(partition, end)| Some((partition.clone(), *end.as_ref().ok()?)));
    let request = FetchRequest {
        partitions: known.collect(),
        wait_ms_max: 0,
        bytes_max: 1,
        partition_bytes_max: 1,
    };
    let response = try_fetch(pool, reserve, target, &request).await?;
    let response =
        response.ok_or_else(|| malformed(ApiKey::Fetch, "it is larger than requested"))?;
    let known = listed.iter_mut().filter(|it| it.is_ok());
    for (end, fetched) in known.zip(response.partitions) {
        *end = match fetched {
            Some(Ok(fetched)) => end.clone().map(|it| it.max(end_of(&fetched))),
            Some(Err(error @ SourceError::Denied(_))) => Err(error),
            Some(Err(error)) => Err(SourceError::Failed(format!(
                "a fetch did not confirm the partition's end: {error}"
            ))),
            None => Err(omitted(ApiKey::Fetch)),
        };
    }
    Ok(())
}
