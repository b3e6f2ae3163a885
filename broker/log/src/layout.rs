//! Tells the broker's own names in a data directory from foreign ones
//! (`docs/internals/format/data-directory.md`). An operator may have added files, or replaced a
//! directory with a symbolic link to one that has other contents too.

use crate::files::{self, TOPICS_DIR};
use crate::seed::STAGING_EXTENSION;
use crate::trash::{Entry, LATER_COPY};
use std::path::Path;
use uuid::Uuid;

/// The entries beside `topics` whose absence would be mistaken for a loss, or for a new broker.
const ROOT_ENTRIES: [&str; 6] = [
    "identity",
    "journal",
    "journal.done",
    "marks",
    "metadata",
    "tier",
];

/// The role of a path that the broker has created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PathKind {
    Root,
    Topics,
    Topic,
    Partition,
    /// A file, or a directory whose entries this module does not classify.
    Leaf,
}

impl PathKind {
    /// Returns the kind of an entry in a directory of this kind, or `None` if it is foreign.
    pub(crate) fn of_entry(self, name: &str) -> Option<PathKind> {
        match self {
            PathKind::Root if name == TOPICS_DIR => Some(PathKind::Topics),
            PathKind::Root => ROOT_ENTRIES.contains(&name).then_some(PathKind::Leaf),
            PathKind::Topics => Some(match Entry::parse(name)? {
                Entry::Topic(_) | Entry::DeletedTopic(_) => PathKind::Topic,
                Entry::DeletedReplica(_) => PathKind::Partition,
            }),
            PathKind::Topic => {
                let (index, extension) = name.split_once('.').unwrap_or((name, STAGING_EXTENSION));
                let is_partition = is_number(index) && extension == STAGING_EXTENSION;
                is_partition.then_some(PathKind::Partition)
            }
            PathKind::Partition if is_later_copy(name) => Some(PathKind::Partition),
            PathKind::Partition => files::is_log_file(name).then_some(PathKind::Leaf),
            PathKind::Leaf => None,
        }
    }
}

/// Whether the broker uses `name` in the directory `dir`, which is of this `kind`.
pub(crate) fn is_own_entry(dir: &Path, kind: PathKind, name: &str) -> bool {
    match dir.to_str() {
        Some("journal" | "journal.done" | "marks") => name.starts_with("shard-"),
        Some("tier") => Uuid::try_parse(name).is_ok(),
        // Another crate names these files, so only the usual contents of a new disk are excluded.
        Some("metadata") => name != "lost+found" && !name.starts_with('.'),
        _ => kind.of_entry(name).is_some(),
    }
}

fn is_later_copy(name: &str) -> bool {
    match name.split_once('.') {
        Some((stem, number)) => stem == LATER_COPY && is_number(number),
        None => name == LATER_COPY,
    }
}

/// Whether `text` is a number as the broker writes it, without a sign or leading zeros.
pub(crate) fn is_number(text: &str) -> bool {
    text.parse::<u32>().is_ok_and(|it| it.to_string() == text)
}
