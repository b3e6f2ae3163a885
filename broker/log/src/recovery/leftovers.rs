//! Removes the files that an interrupted operation left in a partition's directory.

use crate::files::{self, LOG, PartitionFiles};
use crate::roll::create_empty;
use crate::segment::Segment;
use crate::segment_name::SegmentName;
use crate::{LogEnv, LogError, PartitionKey};

/// Removes temporary files and the segments that compaction has replaced, also from `names`.
///
/// A stale `state` file is left for the next shutdown to overwrite: it is ignored after an unclean
/// shutdown anyway, and removing it from ten thousand partitions takes seconds.
pub(super) fn remove(
    env: &LogEnv,
    key: PartitionKey,
    names: &mut PartitionFiles,
) -> Result<(), LogError> {
    let disk = &*env.disk;
    let replaced = take_replaced(&mut names.segments);
    if !replaced.is_empty() {
        // A killed process may have renamed the replacement without syncing the directory.
        files::sync_dirs(disk, &[files::partition_dir(key)])?;
    }
    for name in replaced {
        Segment::new(key, name, name.base, 0, None).remove_files(env)?;
    }
    let extras = names.compacted_extras.iter();
    let orphans = extras.filter(|(segment, _)| names.segments.binary_search(segment).is_err());
    for name in orphans.map(|(_, name)| name).chain(&names.temporary) {
        files::remove(disk, &files::named_path(key, name))?;
    }
    // A compacted segment is never appended to, even if the segments after it were lost.
    if let Some(last) = names.segments.last().and_then(|name| name.compacted) {
        let next = SegmentName::appended(last.end);
        create_empty(env, &next.path(key, LOG))?;
        names.segments.push(next);
    }
    Ok(())
}

/// Removes and returns the segments that a later pass covers. A pass replaces whole segments, so
/// their base offsets decide.
fn take_replaced(segments: &mut Vec<SegmentName>) -> Vec<SegmentName> {
    let mut replaced = Vec::new();
    for name in std::mem::take(segments) {
        match segments.last_mut() {
            Some(last) if last.base == name.base => replaced.push(std::mem::replace(last, name)),
            Some(last) if last.compacted.is_some_and(|it| name.base < it.end) => {
                replaced.push(name);
            }
            _ => segments.push(name),
        }
    }
    replaced
}
