//! A flush reads the new batches of a leader's partitions and packs them into transfer objects,
//! which followers download from the bucket.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use headwater_log::{Now, PartitionKey};
use headwater_record::Offset;

use super::holds::Flushed;
use super::index::{Extent, FollowerOffer, Object};
use super::messages::{ObjectId, ObjectRange, Offer, checksum};
use super::packer::Packer;
use crate::ids::{BrokerId, TopicId};
use crate::node::{PublishedState, lock};

/// Packs records into transfer objects. One flush handles the new records that one tick of the
/// [`Packer`] has found.
#[must_use = "fetches wait until the flush has ended"]
pub struct Flush {
    packer: Arc<Packer>,
    sources: VecDeque<Source>,
    started: Now,
}

/// The records to pack from one partition: from an offset to the end of a view of its log.
#[derive(Clone)]
pub(super) struct Source {
    pub(super) key: PartitionKey,
    pub(super) published: Arc<PublishedState>,
    pub(super) from: Offset,
    pub(super) followers: Vec<BrokerId>,
}

/// An object to write. The result goes to [`Packer::on_uploaded`].
pub struct Upload {
    pub object: ObjectId,
    pub bytes: Bytes,
}

/// The result of one read.
struct Part {
    source: Source,
    end: Offset,
    /// The position of the batches in the object, or `None` if they are sent directly.
    bytes: Option<Range<usize>>,
}

impl Flush {
    pub(super) fn new(packer: Arc<Packer>, mut sources: Vec<Source>, started: Now) -> Flush {
        // A follower downloads one byte range of the object. Put partitions with the same followers
        // next to each other, so that the range holds few batches that the follower does not need.
        sources.sort_by(|left, right| left.followers.cmp(&right.followers));
        Flush {
            packer,
            sources: sources.into(),
            started,
        }
    }

    /// Returns the next object to upload, or `None` at the end of the flush. Records are left out,
    /// and sent directly, if an object for so few bytes would cost more than direct replication, or
    /// if `reserve` denies their memory. Blocking.
    pub fn next_upload(&mut self, mut reserve: impl FnMut(usize) -> bool) -> Option<Upload> {
        while !self.sources.is_empty() {
            let (parts, bytes) = self.read(&mut reserve);
            if let Some(object) = self.publish(parts, &bytes) {
                return Some(Upload { object, bytes });
            }
        }
        None
    }

    fn read(&mut self, reserve: &mut impl FnMut(usize) -> bool) -> (Vec<Part>, Bytes) {
        let mut parts = Vec::new();
        let mut object = Vec::new();
        let mut has_memory = true;
        while let capacity @ 1.. = self.packer.config.object_bytes.saturating_sub(object.len())
            && let Some(source) = self.sources.pop_front()
        {
            let view = &source.published.view;
            let mut end = view.end();
            let mut bytes = None;
            // A read error can be ignored here. The records are then sent directly, and that path
            // reads them again and reports the error.
            if has_memory
                && let Ok(slice) = view.read(source.from, end, capacity)
                && !slice.bytes.is_empty()
            {
                has_memory = reserve(slice.bytes.len());
                if has_memory {
                    let start = object.len();
                    object.extend_from_slice(&slice.bytes);
                    end = slice.next_offset;
                    bytes = Some(start..object.len());
                }
            }
            if end < view.end() {
                self.sources.push_front(Source {
                    from: end,
                    ..source.clone()
                });
            }
            parts.push(Part { source, end, bytes });
        }
        (parts, object.into_boxed_slice().into())
    }

    /// Adds the object's parts to the index, so that the fetches that wait for these batches can
    /// continue. Returns the object's id, or `None` if the object would cost more than sending the
    /// records directly.
    fn publish(&self, parts: Vec<Part>, bytes: &Bytes) -> Option<ObjectId> {
        let sequence = lock(&self.packer.state).index.next_sequence;
        let id = ObjectId {
            leader: self.packer.leader,
            sequence,
        };
        let object = self.describe(id, &parts, bytes);
        let state = &mut *lock(&self.packer.state);
        state.version += 1;
        for (topic, flushed) in by_topic(&parts, bytes, object.is_some()) {
            state
                .holds
                .on_flushed(topic, flushed, &self.packer.config, self.started);
        }
        for Part { source, end, bytes } in parts {
            if let Some(tail) = state.index.tail(source.key, &source.published) {
                tail.flushed_end = tail.flushed_end.max(end);
                tail.extents
                    .extend(object.as_ref().and(bytes).map(|bytes| Extent {
                        offsets: source.from..end,
                        range: ObjectRange { sequence, bytes },
                        followers: source.followers,
                    }));
            }
        }
        state.index.objects.insert(sequence, object?);
        assert_eq!(
            state.index.next_sequence, sequence,
            "flushes do not overlap"
        );
        state.index.next_sequence += 1;
        Some(id)
    }

    fn describe(&self, object: ObjectId, parts: &[Part], bytes: &Bytes) -> Option<Object> {
        let mut spans = BTreeMap::new();
        let mut saved_bytes = 0;
        for part in parts {
            let Some(range) = &part.bytes else { continue };
            for follower in &part.source.followers {
                let (span, extent_count) = spans.entry(*follower).or_insert((range.clone(), 0));
                span.end = range.end;
                *extent_count += 1;
                saved_bytes += range.len();
            }
        }
        if saved_bytes <= self.packer.config.cost_bytes(spans.len()) {
            return None;
        }
        let offers = spans.into_iter().map(|(follower, (span, extent_count))| {
            let checksum = checksum(&bytes.slice(span.clone()));
            let offer = Offer {
                object,
                bytes: span,
                checksum,
            };
            (
                follower,
                FollowerOffer {
                    offer,
                    extent_count,
                },
            )
        });
        Some(Object {
            flushed_ms: self.started.monotonic_ms,
            is_uploaded: false,
            offers: offers.collect(),
        })
    }
}

/// Returns each topic's share of an object, with the timestamp of its oldest record.
fn by_topic(parts: &[Part], object: &Bytes, is_uploaded: bool) -> BTreeMap<TopicId, Flushed> {
    let mut topics = BTreeMap::new();
    for part in parts {
        let batches = object.slice(part.bytes.clone().unwrap_or_default());
        let Some(first) = headwater_record::headers(&batches).next() else {
            continue;
        };
        let flushed = topics
            .entry(TopicId(part.source.key.topic))
            .or_insert(Flushed {
                bytes: 0,
                timestamp_ms: first.base_timestamp_ms,
                is_uploaded,
            });
        flushed.bytes += batches.len();
        flushed.timestamp_ms = flushed.timestamp_ms.min(first.base_timestamp_ms);
    }
    topics
}
