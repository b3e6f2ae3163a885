//! Stores how far a redrive has read the dead-letter topic, as the start offsets of a helper queue.
//!
//! A consumer group cannot store this: its offsets expire, and the next redrive would then repeat
//! every dead letter.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};

use headwater_core::group::{Request, Response, queue};
use headwater_core::ids::TopicId;
use headwater_core::metadata::Topic;
use headwater_core::names::GroupKey;
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::sync::Mutex;

use super::RedriveRequest;
use crate::facade::Broker;
use crate::group::REDRIVE_SUFFIX;
use crate::runtime::auth::Principal;
use crate::runtime::error::BrokerError;
use crate::storage::partition::read::Position;

/// Makes this broker run one redrive per queue at a time. Two concurrent redrives of a queue would
/// append the same letters twice.
#[derive(Default)]
pub(in crate::facade) struct RedriveLocks(parking_lot::Mutex<BTreeMap<GroupKey, Weak<Mutex<()>>>>);

impl RedriveLocks {
    pub(super) fn get(&self, key: &GroupKey) -> Arc<Mutex<()>> {
        let mut locks = self.0.lock();
        locks.retain(|_, lock| lock.strong_count() > 0);
        let lock = locks.get(key).and_then(Weak::upgrade).unwrap_or_default();
        locks.insert(key.clone(), Arc::downgrade(&lock));
        lock
    }
}

impl Broker {
    /// Returns the offsets that remain to be redriven in each partition. They start at the stored
    /// progress. A dry run stores no progress, so it continues from the page token instead.
    pub(super) async fn redrive_ranges(
        &self,
        key: &GroupKey,
        letters: &Topic,
        request: &RedriveRequest,
    ) -> Result<Vec<Range<Offset>>, BrokerError> {
        let mut ranges = match request.page_token.as_str() {
            "" => vec![Offset::ZERO..Offset::MAX; letters.partitions.len()],
            token => parse_page_token(token, letters).ok_or_else(|| {
                let message = "the token is not from Redrive, or the dead-letter topic has changed; leave it empty";
                BrokerError::invalid("page_token", message)
            })?,
        };
        let principal = Principal::local();
        let key = progress_key(key)?;
        let stored = self.retry_failover(|| self.group_offsets(&principal, &key, None, false));
        let mut stored = BTreeMap::from_iter(stored.await?);
        for (index, range) in (0..).zip(&mut ranges) {
            let route = self.route(letters, index, false)?;
            let bounds = self.resolve_at(&route, Position::Latest).await?.bounds;
            let committed = stored.remove(&route.key()).and_then(|it| it.committed());
            let mut start = committed
                .map_or(Offset::ZERO, |it| it.offset)
                .max(bounds.log_start);
            if request.is_dry_run {
                start = start.max(range.start);
            }
            *range = start..range.end.min(bounds.read_end());
        }
        Ok(ranges)
    }

    pub(super) async fn store_redrive_progress(
        &self,
        key: &GroupKey,
        partition: PartitionKey,
        offset: Offset,
    ) -> Result<(), BrokerError> {
        let key = progress_key(key)?;
        let store = || self.call_queue(&key, queue::Request::Reset(vec![(partition, offset)]));
        match self.retry_failover(store).await? {
            Response::Partitions(results) => Ok(results.into_iter().collect::<Result<(), _>>()?),
            other => unreachable!("unexpected response to a reset: {other:?}"),
        }
    }

    pub(in crate::facade) async fn delete_redrive_progress(
        &self,
        key: &GroupKey,
    ) -> Result<(), BrokerError> {
        let Ok(key) = progress_key(key) else {
            return Ok(());
        };
        match self.find_queue(&key).await {
            Ok(Some(_)) => self
                .group_request(&Principal::local(), &key, Request::Delete)
                .await
                .map(drop),
            Err(error) if error.reason() != Reason::GroupTypeMismatch => Err(error),
            _ => Ok(()),
        }
    }
}

/// Returns the key of the helper queue that stores the redrive progress of the queue `key`. The new
/// key starts with `key`, so both queues belong to the same tenant.
fn progress_key(key: &GroupKey) -> Result<GroupKey, BrokerError> {
    GroupKey::parse(&format!("{key}{REDRIVE_SUFFIX}")).map_err(|error| {
        BrokerError::invalid(
            "queue",
            format!("with the suffix {REDRIVE_SUFFIX}, {error}"),
        )
    })
}

/// Builds the page token of a redrive from the topic's id and the remaining offsets of each
/// partition, as `start-end`. The token is empty if no offset remains.
pub(super) fn page_token(topic: TopicId, ranges: &[Range<Offset>]) -> String {
    if ranges.iter().all(Range::is_empty) {
        return String::new();
    }
    let ranges: Vec<_> = ranges
        .iter()
        .map(|it| format!("{}-{}", it.start, it.end))
        .collect();
    format!("{topic}:{}", ranges.join(","))
}

fn parse_page_token(token: &str, letters: &Topic) -> Option<Vec<Range<Offset>>> {
    let ranges = token.strip_prefix(&format!("{}:", letters.id))?;
    let parse = |range: &str| {
        let (start, end) = range.split_once('-')?;
        Some(Offset::new(start.parse().ok()?)..Offset::new(end.parse().ok()?))
    };
    ranges
        .splitn(letters.partitions.len(), ',')
        .map(parse)
        .collect()
}
