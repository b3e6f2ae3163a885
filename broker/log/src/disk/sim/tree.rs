//! The simulated disk's namespace: directories as processes see them, their durable state, and the
//! unsynced changes.

use super::content::{Content, Survival};
use super::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

pub(super) type NodeId = u64;
const ROOT: NodeId = 0;

/// A directory entry: the parent directory and the name.
type DirEntry = (NodeId, String);

#[derive(Clone)]
enum Node {
    Dir {
        live: BTreeMap<String, NodeId>,
        durable: BTreeMap<String, NodeId>,
    },
    /// `link_count` is the number of live directory entries for this file.
    File {
        content: Content,
        handles: u32,
        link_count: u32,
    },
}

/// A namespace change whose directories have not all been synced. Power loss keeps or loses it
/// atomically.
#[derive(Clone)]
struct Change {
    node: NodeId,
    /// The entry to remove, unless it now refers to another node.
    from: Option<DirEntry>,
    /// The entry to create or replace.
    to: Option<DirEntry>,
    unsynced_dirs: BTreeSet<NodeId>,
}

impl Change {
    fn touches(&self, entries: &BTreeSet<DirEntry>) -> bool {
        [&self.from, &self.to]
            .into_iter()
            .flatten()
            .any(|entry| entries.contains(entry))
    }
}

#[derive(Clone)]
pub(super) struct Tree {
    nodes: BTreeMap<NodeId, Node>,
    next_node_id: NodeId,
    unsynced_changes: Vec<Change>,
    /// Node count after the last garbage collection.
    nodes_after_gc: usize,
}

impl Tree {
    pub(super) fn new() -> Tree {
        let root = Node::Dir {
            live: BTreeMap::new(),
            durable: BTreeMap::new(),
        };
        Tree {
            nodes: BTreeMap::from([(ROOT, root)]),
            next_node_id: ROOT + 1,
            unsynced_changes: vec![],
            nodes_after_gc: 1,
        }
    }

    // ---- lookups ----

    fn find(&self, path: &Path) -> io::Result<NodeId> {
        path.iter().try_fold(ROOT, |dir, name| {
            let entries = self.dir(dir)?;
            name.to_str()
                .and_then(|name| entries.get(name))
                .copied()
                .ok_or(io::ErrorKind::NotFound.into())
        })
    }

    /// Entries of a directory as processes see them.
    fn dir(&self, node: NodeId) -> io::Result<&BTreeMap<String, NodeId>> {
        match &self.nodes[&node] {
            Node::Dir { live, .. } => Ok(live),
            Node::File { .. } => Err(io::ErrorKind::NotADirectory.into()),
        }
    }

    fn dir_mut(&mut self, node: NodeId) -> &mut BTreeMap<String, NodeId> {
        match self.nodes.get_mut(&node) {
            Some(Node::Dir { live, .. }) => live,
            _ => panic!("node {node} is a directory"),
        }
    }

    fn is_dir(&self, node: NodeId) -> bool {
        matches!(self.nodes[&node], Node::Dir { .. })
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

    pub(super) fn list(&self, path: &Path) -> io::Result<Vec<(String, bool)>> {
        let live = self.dir(self.find(path)?)?;
        Ok(live
            .iter()
            .map(|(name, node)| (name.clone(), self.is_dir(*node)))
            .collect())
    }

    /// All files by path.
    pub(super) fn files(&self) -> BTreeMap<PathBuf, &Content> {
        let mut files = BTreeMap::new();
        let mut pending = vec![(PathBuf::new(), ROOT)];
        while let Some((path, node)) = pending.pop() {
            match &self.nodes[&node] {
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

    pub(super) fn content(&mut self, file: NodeId) -> &mut Content {
        match self.nodes.get_mut(&file) {
            Some(Node::File { content, .. }) => content,
            _ => panic!("node {file} is a file"),
        }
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
        if let Some(Node::File { handles, .. }) = self.nodes.get_mut(&file) {
            *handles += 1;
        }
        Ok(file)
    }

    pub(super) fn close(&mut self, file: NodeId) {
        if let Some(Node::File { handles, .. }) = self.nodes.get_mut(&file) {
            *handles -= 1;
        }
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
        let id = self.next_node_id;
        self.next_node_id += 1;
        self.nodes.insert(id, node);
        self.apply_change(id, None, Some(entry));
        id
    }

    fn apply_change(&mut self, node: NodeId, from: Option<DirEntry>, to: Option<DirEntry>) {
        if let Some((dir, name)) = &from {
            self.dir_mut(*dir).remove(name);
            self.adjust_link_count(node, -1);
        }
        if let Some((dir, name)) = &to {
            if let Some(replaced) = self.dir_mut(*dir).insert(name.clone(), node) {
                self.adjust_link_count(replaced, -1);
            }
            self.adjust_link_count(node, 1);
        }
        let unsynced = [&from, &to]
            .into_iter()
            .flatten()
            .map(|entry| entry.0)
            .collect();
        self.unsynced_changes.push(Change {
            node,
            from,
            to,
            unsynced_dirs: unsynced,
        });
        self.collect_garbage();
    }

    fn adjust_link_count(&mut self, node: NodeId, delta: i32) {
        if let Some(Node::File { link_count, .. }) = self.nodes.get_mut(&node) {
            *link_count = link_count.strict_add_signed(delta);
        }
    }

    /// Recomputes the link count of every file.
    fn recount_links(&mut self) {
        let mut targets = Vec::new();
        for node in self.nodes.values_mut() {
            match node {
                Node::Dir { live, .. } => targets.extend(live.values().copied()),
                Node::File {
                    link_count: names, ..
                } => *names = 0,
            }
        }
        for node in targets {
            self.adjust_link_count(node, 1);
        }
    }

    /// Returns the pages used by files that are linked or still open.
    pub(super) fn used_pages(&self) -> u64 {
        self.nodes
            .values()
            .map(|node| match node {
                Node::File {
                    content,
                    handles,
                    link_count: names,
                } if *names > 0 || *handles > 0 => content.allocated_pages(),
                _ => 0,
            })
            .sum()
    }

    // ---- durability ----

    pub(super) fn sync_dir(&mut self, path: &Path) -> io::Result<()> {
        let dir = self.find(path)?;
        self.dir(dir)?;
        for change in &mut self.unsynced_changes {
            change.unsynced_dirs.remove(&dir);
        }
        // A change that becomes durable also makes all earlier changes to the same directory
        // entries durable. Otherwise an earlier change could be applied afterwards and undo the
        // newer one.
        let mut entries = BTreeSet::new();
        let mut durable: Vec<Change> = Vec::new();
        for change in std::mem::take(&mut self.unsynced_changes).into_iter().rev() {
            if change.unsynced_dirs.is_empty() || change.touches(&entries) {
                entries.extend(change.from.clone().into_iter().chain(change.to.clone()));
                durable.push(change);
            } else {
                self.unsynced_changes.push(change);
            }
        }
        self.unsynced_changes.reverse();
        durable
            .iter()
            .rev()
            .for_each(|change| self.make_durable(change));
        self.collect_garbage();
        Ok(())
    }

    fn make_durable(&mut self, change: &Change) {
        if let Some((dir, name)) = &change.from
            && let Some(Node::Dir { durable, .. }) = self.nodes.get_mut(dir)
            && durable.get(name) == Some(&change.node)
        {
            durable.remove(name);
        }
        if let Some((dir, name)) = &change.to
            && let Some(Node::Dir { durable, .. }) = self.nodes.get_mut(dir)
        {
            durable.insert(name.clone(), change.node);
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
                tree.make_durable(&change);
            }
        }
        for node in tree.nodes.values_mut() {
            match node {
                Node::Dir { live, durable } => live.clone_from(durable),
                Node::File { content, .. } => *content = content.crashed(survival, rng),
            }
        }
        // Count only reachable links: an entry in a lost directory does not count.
        let mut tree = tree.without_handles();
        tree.recount_links();
        tree
    }

    /// Returns the tree with all file handles closed.
    pub(super) fn without_handles(mut self) -> Tree {
        for node in self.nodes.values_mut() {
            if let Node::File { handles, .. } = node {
                *handles = 0;
            }
        }
        self.nodes_after_gc = 0;
        self.collect_garbage();
        self
    }

    /// Drops unreachable nodes, once the node count has doubled since the last collection.
    fn collect_garbage(&mut self) {
        if self.nodes.len() < 2 * self.nodes_after_gc + 16 && self.nodes_after_gc > 0 {
            return;
        }
        let mut pending: Vec<NodeId> = vec![ROOT];
        for change in &self.unsynced_changes {
            pending.push(change.node);
            pending.extend(change.from.iter().chain(&change.to).map(|entry| entry.0));
        }
        let mut reached = BTreeSet::new();
        while let Some(node) = pending.pop() {
            if reached.insert(node)
                && let Node::Dir { live, durable } = &self.nodes[&node]
            {
                pending.extend(live.values().chain(durable.values()));
            }
        }
        self.nodes.retain(|id, node| {
            reached.contains(id) || matches!(node, Node::File { handles: 1.., .. })
        });
        self.nodes_after_gc = self.nodes.len();
    }
}
