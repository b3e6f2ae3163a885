//! The simulated disk's namespace: directories as processes see them, their durable state, and the
//! unsynced changes.

use super::content::{Content, Survival};
use super::nodes::{Node, NodeId, Nodes};
use super::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

const ROOT: NodeId = 0;

/// A directory entry: the parent directory and the name.
type DirEntry = (NodeId, String);

/// A namespace change whose directories have not all been synced. Power loss keeps or loses it
/// atomically.
#[derive(Clone)]
struct Change {
    node: NodeId,
    /// The entry to remove, unless it now refers to another node.
    from: Option<DirEntry>,
    /// The entry to create or replace.
    to: Option<DirEntry>,
    /// The parent directories of `from` and `to` that have not been synced since this change. An
    /// entry becomes `None` when its directory is synced.
    unsynced_dirs: [Option<NodeId>; 2],
}

#[derive(Clone)]
pub(super) struct Tree {
    nodes: Nodes,
    unsynced_changes: Vec<Change>,
    /// Node count after the last garbage collection.
    nodes_after_gc: usize,
}

impl Tree {
    pub(super) fn new() -> Tree {
        let mut nodes = Nodes::default();
        nodes.add(Node::Dir {
            live: BTreeMap::new(),
            durable: BTreeMap::new(),
        });
        Tree {
            nodes,
            unsynced_changes: vec![],
            nodes_after_gc: 1,
        }
    }

    // ---- lookups ----

    fn find(&self, path: &Path) -> io::Result<NodeId> {
        // Split the text by hand, because parsing it as a `Path` would cost more than the lookups.
        let path = path.to_str().ok_or(io::ErrorKind::NotFound)?;
        let mut names = path.split('/').filter(|name| !matches!(*name, "" | "."));
        names.try_fold(ROOT, |dir, name| {
            let node = self.dir(dir)?.get(name);
            node.copied().ok_or(io::ErrorKind::NotFound.into())
        })
    }

    /// Entries of a directory as processes see them.
    fn dir(&self, node: NodeId) -> io::Result<&BTreeMap<String, NodeId>> {
        match &self.nodes[node] {
            Node::Dir { live, .. } => Ok(live),
            Node::File { .. } => Err(io::ErrorKind::NotADirectory.into()),
        }
    }

    fn update_dir<T>(
        &mut self,
        dir: NodeId,
        change: impl FnOnce(&mut BTreeMap<String, NodeId>) -> T,
    ) -> T {
        let result = self.nodes.update(dir, |node| match node {
            Node::Dir { live, .. } => change(live),
            Node::File { .. } => panic!("node {dir} is a directory"),
        });
        result.expect("the directory is reachable")
    }

    fn is_dir(&self, node: NodeId) -> bool {
        matches!(self.nodes[node], Node::Dir { .. })
    }

    fn entry_for(&self, path: &Path) -> io::Result<DirEntry> {
        let name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?;
        let dir = self.find(path.parent().unwrap_or(Path::new("")))?;
        self.dir(dir)?;
        Ok((dir, name.to_string_lossy().into_owned()))
    }

    pub(super) fn exists(&self, path: &Path) -> io::Result<bool> {
        match self.find(path) {
            Ok(_) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Lists the entries whose names end with `suffix`.
    pub(super) fn list(&self, path: &Path, suffix: &str) -> io::Result<Vec<(String, bool)>> {
        let live = self.dir(self.find(path)?)?;
        Ok(live
            .iter()
            .filter(|(name, _)| name.ends_with(suffix))
            .map(|(name, node)| (name.clone(), self.is_dir(*node)))
            .collect())
    }

    /// All files by path.
    pub(super) fn files(&self) -> BTreeMap<PathBuf, &Content> {
        let mut files = BTreeMap::new();
        let mut pending = vec![(PathBuf::new(), ROOT)];
        while let Some((path, node)) = pending.pop() {
            match &self.nodes[node] {
                Node::Dir { live, .. } => {
                    pending.extend(live.iter().map(|(name, node)| (path.join(name), *node)));
                }
                Node::File { content, .. } => {
                    files.insert(path, content);
                }
            }
        }
        files
    }

    pub(super) fn content(&self, file: NodeId) -> &Content {
        match &self.nodes[file] {
            Node::File { content, .. } => content,
            Node::Dir { .. } => panic!("node {file} is a file"),
        }
    }

    pub(super) fn update_content<T>(
        &mut self,
        file: NodeId,
        change: impl FnOnce(&mut Content) -> T,
    ) -> T {
        let result = self.nodes.update(file, |node| match node {
            Node::File { content, .. } => change(content),
            Node::Dir { .. } => panic!("node {file} is a file"),
        });
        result.expect("the file is reachable")
    }

    pub(super) fn file(&self, path: &Path) -> io::Result<NodeId> {
        let node = self.find(path)?;
        if self.is_dir(node) {
            Err(io::ErrorKind::IsADirectory.into())
        } else {
            Ok(node)
        }
    }

    // ---- namespace changes ----

    /// Opens a file; `close` must follow.
    pub(super) fn open(&mut self, path: &Path, create: bool) -> io::Result<NodeId> {
        let file = match self.file(path) {
            Err(error) if create && error.kind() == io::ErrorKind::NotFound => {
                let node = Node::File {
                    content: Content::default(),
                    handles: 0,
                    link_count: 0,
                };
                let entry = self.entry_for(path)?;
                self.add(entry, node)
            }
            found => found?,
        };
        self.adjust_handle_count(file, 1);
        Ok(file)
    }

    pub(super) fn close(&mut self, file: NodeId) {
        self.adjust_handle_count(file, -1);
        self.collect_garbage();
    }

    pub(super) fn create_dir_all(&mut self, path: &Path) -> io::Result<()> {
        let mut created = PathBuf::new();
        for name in path {
            created.push(name);
            if !self.exists(&created)? {
                let entry = self.entry_for(&created)?;
                self.add(
                    entry,
                    Node::Dir {
                        live: BTreeMap::new(),
                        durable: BTreeMap::new(),
                    },
                );
            }
        }
        if self.is_dir(self.find(path)?) {
            Ok(())
        } else {
            Err(io::ErrorKind::AlreadyExists.into())
        }
    }

    pub(super) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let node = self.find(from)?;
        let (from_entry, to_entry) = (self.entry_for(from)?, self.entry_for(to)?);
        if to.starts_with(from) && to != from {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        if let Ok(replaced) = self.find(to) {
            match (self.is_dir(node), self.is_dir(replaced)) {
                (true, false) => return Err(io::ErrorKind::NotADirectory.into()),
                (false, true) => return Err(io::ErrorKind::IsADirectory.into()),
                (true, true) if !self.dir(replaced)?.is_empty() => {
                    return Err(io::ErrorKind::DirectoryNotEmpty.into());
                }
                _ if replaced == node => return Ok(()),
                _ => {}
            }
        }
        self.apply_change(node, Some(from_entry), Some(to_entry));
        Ok(())
    }

    pub(super) fn link(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let node = self.find(from)?;
        let to_entry = self.entry_for(to)?;
        if self.exists(to)? {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        if self.is_dir(node) {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        self.apply_change(node, None, Some(to_entry));
        Ok(())
    }

    pub(super) fn remove_file(&mut self, path: &Path) -> io::Result<()> {
        let node = self.file(path)?;
        let entry = self.entry_for(path)?;
        self.apply_change(node, Some(entry), None);
        Ok(())
    }

    pub(super) fn remove_dir(&mut self, path: &Path) -> io::Result<()> {
        let node = self.find(path)?;
        if !self.dir(node)?.is_empty() {
            return Err(io::ErrorKind::DirectoryNotEmpty.into());
        }
        let entry = self.entry_for(path)?;
        self.apply_change(node, Some(entry), None);
        Ok(())
    }

    fn add(&mut self, entry: DirEntry, node: Node) -> NodeId {
        let id = self.nodes.add(node);
        self.apply_change(id, None, Some(entry));
        id
    }

    fn apply_change(&mut self, node: NodeId, from: Option<DirEntry>, to: Option<DirEntry>) {
        if let Some((dir, name)) = &from {
            self.update_dir(*dir, |live| live.remove(name));
            self.adjust_link_count(node, -1);
        }
        if let Some((dir, name)) = &to {
            if let Some(replaced) = self.update_dir(*dir, |live| live.insert(name.clone(), node)) {
                self.adjust_link_count(replaced, -1);
            }
            self.adjust_link_count(node, 1);
        }
        let unsynced_dirs = [&from, &to].map(|entry| entry.as_ref().map(|entry| entry.0));
        self.unsynced_changes.push(Change {
            node,
            from,
            to,
            unsynced_dirs,
        });
        self.collect_garbage();
    }

    fn adjust_handle_count(&mut self, file: NodeId, delta: i32) {
        self.nodes.update(file, |node| {
            if let Node::File { handles, .. } = node {
                *handles = handles.strict_add_signed(delta);
            }
        });
    }

    fn adjust_link_count(&mut self, node: NodeId, delta: i32) {
        self.nodes.update(node, |node| {
            if let Node::File { link_count, .. } = node {
                *link_count = link_count.strict_add_signed(delta);
            }
        });
    }

    /// Recomputes the link count of every file.
    fn recount_links(&mut self) {
        let mut targets = Vec::new();
        self.nodes.update_all(|node| match node {
            Node::Dir { live, .. } => targets.extend(live.values().copied()),
            Node::File { link_count, .. } => *link_count = 0,
        });
        for node in targets {
            self.adjust_link_count(node, 1);
        }
    }

    /// Returns the pages used by files that are linked or still open.
    pub(super) fn used_pages(&self) -> u64 {
        self.nodes.used_pages()
    }

    // ---- durability ----

    pub(super) fn sync_dir(&mut self, path: &Path) -> io::Result<()> {
        let dir = self.find(path)?;
        self.dir(dir)?;
        for change in &mut self.unsynced_changes {
            change.unsynced_dirs = change.unsynced_dirs.map(|it| it.filter(|it| *it != dir));
        }
        // A change that becomes durable also makes all earlier changes to the same directory
        // entries durable. Otherwise an earlier change could be applied afterwards and undo the
        // newer one.
        let mut entries = BTreeSet::new();
        for change in self.unsynced_changes.iter_mut().rev() {
            let touched = change.from.iter().chain(&change.to);
            if touched.clone().any(|entry| entries.contains(entry)) {
                change.unsynced_dirs = [None; 2];
            }
            if change.unsynced_dirs == [None; 2] {
                entries.extend(touched);
            }
        }
        let is_durable = |change: &mut Change| change.unsynced_dirs == [None; 2];
        let durable: Vec<Change> = self.unsynced_changes.extract_if(.., is_durable).collect();
        for change in durable {
            self.make_durable(change);
        }
        self.collect_garbage();
        Ok(())
    }

    fn make_durable(&mut self, change: Change) {
        if let Some((dir, name)) = &change.from {
            self.nodes.update(*dir, |node| {
                if let Node::Dir { durable, .. } = node
                    && durable.get(name) == Some(&change.node)
                {
                    durable.remove(name);
                }
            });
        }
        if let Some((dir, name)) = change.to {
            self.nodes.update(dir, |node| {
                if let Node::Dir { durable, .. } = node {
                    durable.insert(name, change.node);
                }
            });
        }
    }

    /// Returns the tree as power loss leaves it.
    pub(super) fn crashed(&self, survival: Survival, rng: &mut Rng) -> Tree {
        let mut tree = self.clone();
        for change in std::mem::take(&mut tree.unsynced_changes) {
            let kept = match survival {
                Survival::Nothing => false,
                Survival::Everything => true,
                Survival::Seeded(_) => rng.below(2) == 0,
            };
            if kept {
                tree.make_durable(change);
            }
        }
        tree.nodes.update_all(|node| match node {
            Node::Dir { live, durable } => live.clone_from(durable),
            Node::File { content, .. } => *content = content.crashed(survival, rng),
        });
        // Count only reachable links: an entry in a lost directory does not count.
        let mut tree = tree.without_handles();
        tree.recount_links();
        tree
    }

    /// Returns the tree with all file handles closed.
    pub(super) fn without_handles(mut self) -> Tree {
        self.nodes.update_all(|node| {
            if let Node::File { handles, .. } = node {
                *handles = 0;
            }
        });
        self.nodes_after_gc = 0;
        self.collect_garbage();
        self
    }

    /// Drops unreachable nodes, once the node count has doubled since the last collection.
    fn collect_garbage(&mut self) {
        if self.nodes.count() < 2 * self.nodes_after_gc + 16 && self.nodes_after_gc > 0 {
            return;
        }
        let mut pending: Vec<NodeId> = vec![ROOT];
        for change in &self.unsynced_changes {
            pending.push(change.node);
            pending.extend(change.from.iter().chain(&change.to).map(|entry| entry.0));
        }
        let mut is_reached = vec![false; self.nodes.next_id()];
        while let Some(node) = pending.pop() {
            if !std::mem::replace(&mut is_reached[node], true)
                && let Node::Dir { live, durable } = &self.nodes[node]
            {
                pending.extend(live.values().chain(durable.values()));
            }
        }
        self.nodes
            .retain(|id, node| is_reached[id] || matches!(node, Node::File { handles: 1.., .. }));
        self.nodes_after_gc = self.nodes.count();
    }
}
