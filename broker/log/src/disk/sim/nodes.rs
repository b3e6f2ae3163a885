//! The files and directories of a simulated disk by their ids, and the space that they use.

use super::content::Content;
use std::collections::BTreeMap;
use std::ops::Index;

pub(super) type NodeId = usize;

#[derive(Clone)]
pub(super) enum Node {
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

impl Node {
    fn used_pages(&self) -> u64 {
        match self {
            Node::File {
                content,
                handles,
                link_count,
            } if *link_count > 0 || *handles > 0 => content.allocated_pages(),
            _ => 0,
        }
    }
}

/// Every change of a node goes through this type, which keeps the totals current.
#[derive(Clone, Default)]
pub(super) struct Nodes {
    /// Indexed by id. Ids are never reused, so this is also the order of creation.
    slots: Vec<Option<Box<Node>>>,
    count: usize,
    used_pages: u64,
}

impl Nodes {
    pub(super) fn count(&self) -> usize {
        self.count
    }

    /// Returns the pages used by files that are linked or still open.
    pub(super) fn used_pages(&self) -> u64 {
        self.used_pages
    }

    /// Returns the id of the next node, which exceeds all earlier ones.
    pub(super) fn next_id(&self) -> NodeId {
        self.slots.len()
    }

    pub(super) fn add(&mut self, node: Node) -> NodeId {
        let id = self.next_id();
        self.count += 1;
        self.used_pages += node.used_pages();
        self.slots.push(Some(Box::new(node)));
        id
    }

    /// Returns `None` if the node has been dropped.
    pub(super) fn update<T>(
        &mut self,
        id: NodeId,
        change: impl FnOnce(&mut Node) -> T,
    ) -> Option<T> {
        let node = self.slots[id].as_mut()?;
        self.used_pages -= node.used_pages();
        let result = change(node);
        self.used_pages += node.used_pages();
        Some(result)
    }

    /// Visits the nodes in the order of their creation.
    pub(super) fn update_all(&mut self, mut change: impl FnMut(&mut Node)) {
        for id in 0..self.next_id() {
            self.update(id, &mut change);
        }
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(NodeId, &Node) -> bool) {
        for (id, slot) in self.slots.iter_mut().enumerate() {
            if let Some(dropped) = slot.take_if(|node| !is_kept(id, node)) {
                self.count -= 1;
                self.used_pages -= dropped.used_pages();
            }
        }
    }
}

impl Index<NodeId> for Nodes {
    type Output = Node;

    fn index(&self, id: NodeId) -> &Node {
        self.slots[id].as_ref().expect("the node is reachable")
    }
}
