//! Tracks, on the leader, which transfer objects one follower holds, and decides whether each fetch
//! is served directly or through the bucket.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_log::{Now, PartitionKey};
use headwater_record::Offset;

use super::backoff::Step;
use super::index::{Extent, Tail};
use super::messages::{Download, Notices, ObjectRange};
use super::packer::Packer;
use super::policy::remote_followers;
use crate::ids::{BrokerId, TopicId};
use crate::limits::TRANSFER_TIMEOUT_MS;
use crate::metadata::Image;
use crate::node::{FetchResponse, PublishedState, lock};

/// Tracks the transfer objects that the leader has offered to the follower of one replication
/// stream.
pub(in crate::node) struct Offers {
    packer: Arc<Packer>,
    follower: BrokerId,
    /// The state of each offered object, by its sequence number.
    states: BTreeMap<u64, OfferState>,
    /// The packer's change counter at the last poll. It is reset to `None` when `states` changes.
    polled_version: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum OfferState {
    Downloading {
        extent_count: usize,
    },
    /// The follower has downloaded the object. `extent_count` counts the object's extents (runs of
    /// batches) that are meant for this follower and that no response has referenced yet.
    Held {
        extent_count: usize,
    },
    Released,
}

pub(in crate::node) enum Route {
    /// The records await a flush, an upload or a download.
    Wait,
    /// The response itself carries the batches. It stops at `limit`, so that the next fetch can
    /// start at the first batch of a transfer object's extent.
    Direct { limit: Offset },
    Bucket {
        references: Vec<ObjectRange>,
        end: Offset,
    },
}

impl Offers {
    pub(in crate::node) fn new(packer: Arc<Packer>, follower: BrokerId) -> Offers {
        Offers {
            packer,
            follower,
            states: BTreeMap::new(),
            polled_version: None,
        }
    }

    pub(in crate::node) fn is_empty(&self) -> bool {
        self.states.is_empty()
    }

    pub(in crate::node) fn on_download(&mut self, download: Download, now_ms: u64) {
        if let Some(offer) = self.states.get_mut(&download.sequence)
            && let OfferState::Downloading { mut extent_count } = *offer
        {
            if let Some(error) = download.error {
                lock(&self.packer.state).backoffs.fail(
                    Step::Download(self.follower),
                    error,
                    now_ms,
                );
                extent_count = 0;
            }
            *offer = OfferState::Held { extent_count };
            self.polled_version = None;
        }
    }

    /// Offers newly uploaded objects to the follower. Also tells the follower to drop an object
    /// once responses have referenced all its batches, or if its download is overdue. Returns
    /// `None` if nothing has changed that could affect how a fetch is served.
    pub(in crate::node) fn poll(&mut self, now_ms: u64) -> Option<Notices> {
        let state = &mut *lock(&self.packer.state);
        if self.polled_version.replace(state.version) == Some(state.version) {
            return None;
        }
        let mut notices = Notices::default();
        self.states.retain(|sequence, offer| {
            let object = state.index.objects.get(sequence);
            let is_done = match *offer {
                OfferState::Downloading { .. } if object.is_none_or(|it| it.is_overdue(now_ms)) => {
                    let error = format!("not complete {TRANSFER_TIMEOUT_MS} ms after the flush");
                    state
                        .backoffs
                        .fail(Step::Download(self.follower), error, now_ms);
                    true
                }
                OfferState::Held { extent_count } => extent_count == 0 || object.is_none(),
                OfferState::Downloading { .. } | OfferState::Released => false,
            };
            if is_done {
                *offer = OfferState::Released;
                notices.released.push(*sequence);
            }
            object.is_some()
        });
        for (sequence, object) in &state.index.objects {
            if object.is_uploaded
                && !object.is_overdue(now_ms)
                && !self.states.contains_key(sequence)
                && state.backoffs.allows(self.follower, now_ms)
                && let Some(offered) = object.offers.get(&self.follower)
            {
                let extent_count = offered.extent_count;
                self.states
                    .insert(*sequence, OfferState::Downloading { extent_count });
                notices.offers.push(offered.offer.clone());
            }
        }
        Some(notices)
    }

    /// Decides how the records that start at `from` reach the follower. Returns `None` if they are
    /// not eligible for the bucket.
    pub(in crate::node) fn route(
        &mut self,
        (key, from): (PartitionKey, Offset),
        published: &PublishedState,
        image: &Image,
        now_ms: u64,
    ) -> Option<Route> {
        remote_followers(image, key, self.packer.leader.broker).find(|it| *it == self.follower)?;
        // Committed records are always sent directly, because compaction may have changed them
        // since they were packed.
        if from < published.high_watermark.max(published.view.local_start()) {
            return None;
        }
        let packer = self.packer.clone();
        let state = &mut *lock(&packer.state);
        let is_packing = state.packs_for(key, self.follower, &packer.config, now_ms);
        let tail = match state.index.tail(key, published) {
            Some(tail) if from < tail.flushed_end => tail,
            _ if !is_packing => return Some(Route::Direct { limit: Offset::MAX }),
            Some(tail) => {
                tail.flushed_end = from;
                return Some(Route::Wait);
            }
            None => {
                state.index.tails.insert(key, Tail::new(published, from));
                return Some(Route::Wait);
            }
        };
        if let Some(route) = self.take_references(tail, from) {
            return Some(route);
        }
        let later = tail
            .extents
            .iter()
            .map(|it| it.offsets.start)
            .find(|it| *it > from);
        let limit = later.unwrap_or(tail.flushed_end);
        let sequence = self.extent_at(tail, from).map(|it| it.range.sequence);
        if !state.backoffs.allows(self.follower, now_ms) {
            return Some(Route::Direct { limit: Offset::MAX });
        }
        let is_in_flight = sequence.is_some_and(|sequence| {
            matches!(
                self.states.get(&sequence),
                None | Some(OfferState::Downloading { .. })
            ) && state
                .index
                .objects
                .get(&sequence)
                .is_some_and(|it| !it.is_overdue(now_ms))
        });
        Some(if is_in_flight {
            Route::Wait
        } else {
            Route::Direct { limit }
        })
    }

    /// Adds a response's bytes to the measured traffic. Call it for records that are eligible for
    /// the bucket, whichever way they were sent.
    pub(in crate::node) fn on_sent(&self, response: &FetchResponse, now: Now) {
        let bytes = response.batches.len() + response.referenced_bytes();
        let first = headwater_record::headers(&response.batches).next();
        let timestamp_ms = first.map(|header| header.base_timestamp_ms);
        let topic = TopicId(response.key.topic);
        let holds = &mut lock(&self.packer.state).holds;
        holds.on_sent(topic, bytes, timestamp_ms, &self.packer.config, now);
    }

    /// Returns references to the consecutive batches that start at `from` and that the follower has
    /// already downloaded. The references may span several objects, so that the follower does not
    /// need one fetch per object.
    fn take_references(&mut self, tail: &Tail, from: Offset) -> Option<Route> {
        let mut references = Vec::new();
        let mut end = from;
        while let Some(extent) = self.extent_at(tail, end) {
            match self.states.get_mut(&extent.range.sequence) {
                Some(OfferState::Held { extent_count }) if *extent_count > 0 => {
                    *extent_count -= 1;
                    self.polled_version.take_if(|_| *extent_count == 0);
                }
                Some(OfferState::Downloading { .. })
                    if planted::substitute(Bug::TransferReferencedEarly, false, true) => {}
                _ => break,
            }
            references.push(extent.range.clone());
            end = extent.offsets.end;
        }
        (end > from).then_some(Route::Bucket { references, end })
    }

    fn extent_at<'a>(&self, tail: &'a Tail, offset: Offset) -> Option<&'a Extent> {
        let extent = tail.extents.iter().rfind(|it| it.offsets.start == offset);
        extent.filter(|it| it.followers.contains(&self.follower))
    }
}
