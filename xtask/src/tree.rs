//! Packs file trees as reproducible tar archives, independent of the clock, the user and the file
//! modes on disk.

use std::collections::BTreeMap;

use anyhow::Result;
use tar::{Builder, EntryType, Header};

/// A file, directory or symbolic link.
pub(crate) struct File {
    pub(crate) mode: u32,
    /// UID and GID of the owner.
    pub(crate) owner: u32,
    /// `None` for a directory.
    pub(crate) content: Option<Vec<u8>>,
    /// The target of a symbolic link.
    link: Option<&'static str>,
}

/// Files by path, relative to the root. The map's sort order puts each directory before its
/// contents.
pub(crate) type Tree = BTreeMap<String, File>;

impl File {
    pub(crate) fn directory(mode: u32, owner: u32) -> File {
        File {
            mode,
            owner,
            content: None,
            link: None,
        }
    }

    pub(crate) fn regular(mode: u32, content: impl Into<Vec<u8>>) -> File {
        File {
            mode,
            owner: 0,
            content: Some(content.into()),
            link: None,
        }
    }

    pub(crate) fn link(target: &'static str) -> File {
        File {
            link: Some(target),
            ..File::regular(0o777, [])
        }
    }
}

/// Packs a tree, prepending `prefix` to each path.
pub(crate) fn pack(tree: &Tree, prefix: &str, created: u32) -> Result<Vec<u8>> {
    let mut tar = Builder::new(Vec::new());
    for (path, file) in tree {
        append(&mut tar, &format!("{prefix}{path}"), file, created)?;
    }
    Ok(tar.into_inner()?)
}

/// Adds a file or directory to an archive.
pub(crate) fn append(
    tar: &mut Builder<Vec<u8>>,
    path: &str,
    file: &File,
    created: u32,
) -> Result<()> {
    let mut header = Header::new_ustar();
    header.set_entry_type(match file.content {
        Some(_) => EntryType::Regular,
        None => EntryType::Directory,
    });
    if let Some(target) = file.link {
        header.set_entry_type(EntryType::Symlink);
        header.set_link_name(target)?;
    }
    let content = file.content.as_deref().unwrap_or_default();
    header.set_size(content.len() as u64);
    header.set_mode(file.mode);
    header.set_uid(file.owner.into());
    header.set_gid(file.owner.into());
    header.set_mtime(created.into());
    tar.append_data(&mut header, path, content)?;
    Ok(())
}
