//! Lists a directory in key order, which differs from name order: `a-b` sorts before `a/b`.

use std::io;
use std::path::Path;

use super::{Inner, ListedObject, is_absent, key};

impl Inner {
    /// Lists at most `limit` objects whose key starts with `prefix` and sorts after `after`.
    pub(super) fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> io::Result<Vec<ListedObject>> {
        let mut listed = Vec::new();
        // Stack of entries to visit: keys, and directories with a trailing `/`.
        let mut pending = vec![String::new()];
        while listed.len() < limit
            && let Some(next) = pending.pop()
        {
            if next.is_empty() || next.ends_with('/') {
                let mut entries = self.entries(&next)?;
                entries.retain(|entry| may_match(entry, prefix, after));
                entries.sort_unstable_by(|one, other| other.cmp(one));
                pending.append(&mut entries);
                continue;
            }
            match self.stat(Path::new(&next)) {
                Ok(meta) => listed.push(ListedObject { key: next, meta }),
                // Deleted concurrently.
                Err(error) if is_absent(&error) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(listed)
    }

    fn entries(&self, directory: &str) -> io::Result<Vec<String>> {
        let names = match self.disk.list(Path::new(directory)) {
            Err(error) if is_absent(&error) => return Ok(vec![]),
            names => names?,
        };
        let entries = names.into_iter().filter_map(|(name, is_dir)| {
            let end = if is_dir { "/" } else { "" };
            // Files created by other programs are listed too, which is harmless.
            let entry = format!("{directory}{name}{end}");
            (entry != format!("{}/", key::TEMP_DIR)).then_some(entry)
        });
        Ok(entries.collect())
    }
}

/// Returns whether `entry` is a matching key, or a directory that may contain one.
fn may_match(entry: &str, prefix: &str, after: Option<&str>) -> bool {
    let is_directory = entry.ends_with('/');
    let wanted = entry.starts_with(prefix) || (is_directory && prefix.starts_with(entry));
    let is_after =
        after.is_none_or(|after| after < entry || (is_directory && after.starts_with(entry)));
    wanted && is_after
}
