//! Parses and validates a metadata log.

use super::frame::{FILE_HEADER_BYTES, Format, Frame, read_frame, read_header};
use crate::limits::{IMAGE_BYTES_MAX, OUTCOME_BYTES_MAX, QUORUM_ENTRY_OVERHEAD_BYTES};
use crate::metadata::error::MetadataError;

/// Path of the log, relative to the data directory.
pub(crate) const LOG: &str = "metadata/log";
/// The remedy for damage below the sync mark.
pub(crate) const REMEDY: &str = "acknowledged changes may be missing, so the broker does not \
                                 start: restore the data directory from a copy, or keep it for \
                                 rescue and start with an empty one";

/// The parsed contents of a log.
pub(crate) struct Contents<'a> {
    pub(crate) format: Format,
    pub(super) generation: u64,
    /// The first frame of the log.
    pub(crate) snapshot: Entry<'a>,
    /// In order, with consecutive numbers.
    pub(crate) entries: Vec<Entry<'a>>,
    /// File position of the first entry.
    pub(super) snapshot_end: usize,
    /// File position after the last complete entry.
    pub(super) end: usize,
}

/// An entry, or the initial snapshot.
pub(crate) struct Entry<'a> {
    /// Byte position in the file.
    position: usize,
    pub(crate) frame: Frame<'a>,
}

impl Entry<'_> {
    /// Returns the error for an entry with a valid checksum but invalid contents.
    pub(crate) fn damaged(&self, detail: &str) -> MetadataError {
        damaged(LOG, self.position, detail)
    }

    /// Returns the file position after the entry.
    pub(super) fn end(&self) -> u64 {
        (self.position + self.frame.len()) as u64
    }
}

/// Returns the error for a log written by a newer version.
pub(crate) fn unsupported_version(what: &'static str, found: u64, known: u64) -> MetadataError {
    MetadataError::UnsupportedVersion {
        path: LOG.into(),
        version_kind: what,
        found_version: found,
        max_supported_version: known,
    }
}

/// The part of a log that the sync mark covers.
pub(super) struct SyncedPrefix {
    pub(super) generation: u64,
    pub(super) end: u64,
}

/// Parses a whole log. Everything below the sync mark must be valid. Above it, the first invalid
/// frame ends the log.
pub(super) fn read<'a>(
    bytes: &'a [u8],
    synced: &SyncedPrefix,
) -> Result<Contents<'a>, MetadataError> {
    let damage = |position: usize, detail: &str| damaged(LOG, position, detail);
    let (version, generation) = read_header(bytes).map_err(|detail| damage(0, detail))?;
    let known = Format::NEWEST as u32;
    let format = Format::from_version(version)
        .ok_or_else(|| unsupported_version("format", version.into(), known.into()))?;
    let first = bytes.get(FILE_HEADER_BYTES..).unwrap_or_default();
    let frame = read_frame(first, IMAGE_BYTES_MAX + QUORUM_ENTRY_OVERHEAD_BYTES)
        .map_err(|detail| damage(FILE_HEADER_BYTES, detail))?;
    let snapshot_end = FILE_HEADER_BYTES + frame.len();
    let marked_end =
        marked_end(generation, snapshot_end, synced).map_err(|detail| damage(0, &detail))?;
    if bytes.len() < marked_end {
        let detail = format!("the file ends here, but {marked_end} bytes were synced");
        return Err(damage(bytes.len(), &detail));
    }
    let snapshot = Entry {
        position: FILE_HEADER_BYTES,
        frame,
    };
    let (mut entries, mut end) = (Vec::new(), snapshot_end);
    let mut last = snapshot.frame.number;
    let bytes_max = OUTCOME_BYTES_MAX + QUORUM_ENTRY_OVERHEAD_BYTES;
    while end < bytes.len() {
        let rest = bytes.get(end..).unwrap_or_default();
        let frame = match read_frame(rest, bytes_max).and_then(|f| check_sequence(f, last)) {
            Ok(frame) if end < marked_end && end + frame.len() > marked_end => {
                return Err(damage(end, "the sync mark lies within a frame"));
            }
            Ok(frame) => frame,
            Err(detail) if end < marked_end => return Err(damage(end, detail)),
            Err(_) => break,
        };
        let position = end;
        end += frame.len();
        last = frame.number;
        entries.push(Entry { position, frame });
    }
    Ok(Contents {
        format,
        generation,
        snapshot,
        entries,
        snapshot_end,
        end,
    })
}

fn check_sequence(frame: Frame<'_>, last: u64) -> Result<Frame<'_>, &'static str> {
    if last.checked_add(1) == Some(frame.number) {
        Ok(frame)
    } else {
        Err("a frame's number is out of order")
    }
}

/// Returns the file position below which everything was synced.
///
/// If the log is one generation ahead of the sync mark, the process stopped after it had synced and
/// installed a new log but before it updated the mark. In that case only the snapshot is known to
/// be synced.
fn marked_end(
    generation: u64,
    snapshot_end: usize,
    marked: &SyncedPrefix,
) -> Result<usize, String> {
    if Some(generation) == marked.generation.checked_add(1) {
        return Ok(snapshot_end);
    }
    if generation != marked.generation {
        let marked = marked.generation;
        return Err(format!(
            "the log's generation is {generation}, the sync mark's is {marked}"
        ));
    }
    match usize::try_from(marked.end) {
        Ok(end) if end >= snapshot_end => Ok(end),
        _ => Err(format!(
            "the sync mark, {}, lies within the image",
            marked.end
        )),
    }
}

/// Returns the error for a log with valid checksums but inconsistent contents.
pub(crate) fn unreadable(detail: &str) -> MetadataError {
    damaged(LOG, 0, detail)
}

/// Returns the error for acknowledged data that cannot be read.
pub(crate) fn damaged(path: &str, position: usize, detail: &str) -> MetadataError {
    MetadataError::Damaged {
        path: path.into(),
        position: position as u64,
        detail: detail.to_owned(),
        remedy: REMEDY,
    }
}
