//! Compares the decoded records of a partition with those of its source.

mod coverage;
mod keys;
mod partitions;
mod reader;

use std::ops::Range;

use headwater_core::ids::TopicId;
use headwater_core::metadata::MirrorLink;
use headwater_log::PartitionKey;
use headwater_record::Offset;

pub use self::coverage::Uncompared;
use self::keys::KeyTable;
pub use self::partitions::{PartitionName, VerifiedPartition, verify, verify_partitions};
use self::reader::{Reader, Side};
use crate::controller::Context;
use crate::ends::leaders;
use crate::error::MirrorError;
use crate::limits::VERIFIED_KEYS_MAX;
use crate::links;
use crate::source::{NodeId, Position, SourceError, SourceMetadata, SourcePartition};

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Verification {
    /// The compared offsets: those that both the source and the copy still have.
    pub offsets: Range<Offset>,
    pub equal_records: u64,
    /// The first differing offset, with a description.
    pub difference: Option<(Offset, String)>,
}

pub(crate) struct Comparison<'a> {
    context: Context<'a>,
    key: PartitionKey,
    partition: SourcePartition,
    leader: NodeId,
    /// Whether the topic is compacted. The source and the copy compact at different times, so only
    /// each key's last record must then be in both.
    is_compacted: bool,
}

impl<'a> Comparison<'a> {
    pub(crate) fn new(
        context: Context<'a>,
        metadata: &SourceMetadata,
        link: &MirrorLink,
        key: PartitionKey,
        is_compacted: bool,
    ) -> Result<Comparison<'a>, MirrorError> {
        let partition = links::source_partition(link, key.index);
        Ok(Comparison {
            context,
            key,
            leader: metadata.leader(&partition)?,
            partition,
            is_compacted,
        })
    }

    /// Compares those of the `requested` offsets that both sides have.
    pub(crate) async fn run(&self, requested: Range<Offset>) -> Result<Verification, MirrorError> {
        self.run_common(self.common_offsets(requested).await?).await
    }

    /// Compares `offsets`, which both sides had a moment ago.
    async fn run_common(&self, mut offsets: Range<Offset>) -> Result<Verification, MirrorError> {
        loop {
            let result = self.compare(offsets.clone()).await;
            if result.as_ref().is_ok_and(|it| it.difference.is_none()) {
                return result;
            }
            // The failure may only mean that retention deleted records during the comparison. If a
            // log start has moved, compare again from there.
            let current = self.common_offsets(offsets.clone()).await?;
            if current.start <= offsets.start {
                return result;
            }
            offsets = current;
        }
    }

    async fn common_offsets(&self, requested: Range<Offset>) -> Result<Range<Offset>, MirrorError> {
        let copy = self.offsets(Side::Copy).await?;
        let source = self.offsets(Side::Source).await?;
        let end = requested.end.min(copy.end).min(source.end);
        Ok(requested.start.max(copy.start).max(source.start).min(end)..end)
    }

    async fn offsets(&self, side: Side) -> Result<Range<Offset>, MirrorError> {
        if side == Side::Source {
            return Ok(self.source_offset(Position::LogStart).await?
                ..self.source_offset(Position::LastStableOffset).await?);
        }
        let Context { host, mirror, .. } = self.context;
        let reports = host.reports(&mirror.name, &[TopicId(self.key.topic)]).await;
        let log = leaders(reports).get(&self.key).map(|it| it.leader);
        let log =
            log.ok_or_else(|| MirrorError::Local("the local partition has no leader".to_owned()))?;
        Ok(log.log_start..log.last_stable_offset)
    }

    pub(crate) async fn source_offset(&self, position: Position) -> Result<Offset, SourceError> {
        let partitions = std::slice::from_ref(&self.partition);
        let mut results = self
            .context
            .source
            .list_offsets(self.leader, partitions, position)
            .await?;
        results
            .pop()
            .expect("a source returns one result per partition")
    }

    async fn compare(&self, offsets: Range<Offset>) -> Result<Verification, MirrorError> {
        let mut table = KeyTable::new(0, VERIFIED_KEYS_MAX);
        let mut first = None;
        loop {
            let result = self.pass(offsets.clone(), &mut table).await?;
            if result.difference.is_some() {
                return Ok(result);
            }
            self.remove_rewritten_keys(offsets.end, &mut table).await?;
            first = first
                .into_iter()
                .chain(table.first_difference())
                .min_by_key(|(offset, _): &(Offset, Side)| *offset);
            match table.end {
                Some(end) => table = KeyTable::new(end, VERIFIED_KEYS_MAX),
                None => {
                    return Ok(Verification {
                        difference: first.map(one_sided),
                        ..result
                    });
                }
            }
        }
    }

    async fn pass(
        &self,
        offsets: Range<Offset>,
        table: &mut KeyTable,
    ) -> Result<Verification, MirrorError> {
        let mut source = Reader::new(self, Side::Source, offsets.clone());
        let mut copy = Reader::new(self, Side::Copy, offsets.clone());
        let mut theirs = source.next().await?;
        let mut ours = copy.next().await?;
        let mut result = Verification {
            offsets,
            equal_records: 0,
            difference: None,
        };
        while let Some(offset) = theirs.iter().chain(&ours).map(|it| it.offset).min() {
            let records = [theirs, ours].map(|record| record.filter(|it| it.offset == offset));
            result.difference = match records {
                [Some(a), Some(b)] if a != b => Some((offset, "the records differ".to_owned())),
                [_, None] if !self.is_compacted => Some(one_sided((offset, Side::Source))),
                [None, _] if !self.is_compacted => Some(one_sided((offset, Side::Copy))),
                _ => None,
            };
            if result.difference.is_some() {
                break;
            }
            result.equal_records += u64::from(theirs == ours);
            for (side, reader, next) in [
                (Side::Source, &mut source, &mut theirs),
                (Side::Copy, &mut copy, &mut ours),
            ] {
                if let Some(record) = next.filter(|it| it.offset == offset) {
                    if self.is_compacted {
                        table.insert(side, record);
                    }
                    *next = reader.next().await?;
                }
            }
        }
        Ok(result)
    }

    /// Drops from `table` the keys that have a newer record after `end`. The source or the copy may
    /// already have compacted away the older records of such a key, so a difference in those
    /// records is no error.
    async fn remove_rewritten_keys(
        &self,
        end: Offset,
        table: &mut KeyTable,
    ) -> Result<(), MirrorError> {
        for side in [Side::Copy, Side::Source] {
            if table.first_difference().is_some() {
                let mut reader = Reader::new(self, side, end..self.offsets(side).await?.end);
                while let Some(record) = reader.next().await? {
                    table.remove(record.key);
                }
            }
        }
        Ok(())
    }
}

fn one_sided((offset, side): (Offset, Side)) -> (Offset, String) {
    let text = match side {
        Side::Source => "the copy lacks a record of the source",
        Side::Copy => "the copy has a record that the source lacks or has deleted",
    };
    (offset, text.to_owned())
}
