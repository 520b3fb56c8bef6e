//! AVL trees that share one preallocated arena.
//!
//! The standard library's B-tree allocates as it grows, which the order path must not. Here an item
//! can also summarise its subtree, and hold an update for all of it. No result depends on the shape
//! of a tree, so snapshots do not store it. Next: `ordered_map.rs`.

use crate::collections::extent::tables;
use std::cmp::Ordering;
use zerocopy::{FromZeros, Immutable, IntoBytes};

/// An element of a tree.
pub(crate) trait Item: Copy {
    /// Unique within a tree.
    type Key: Ord + Copy;

    fn key(&self) -> Self::Key;

    /// Recomputes the summary of its subtree.
    fn summarise(&mut self, _children: [Option<Self>; 2]) {}

    /// Applies its pending update to a child. `summarise` follows, and must clear the update.
    fn push_down(&self, _child: &mut Self) {}
}

/// A tree or subtree: the index of its root plus 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromZeros, IntoBytes, Immutable)]
pub(crate) struct Tree(u32);

impl Tree {
    pub(crate) const EMPTY: Self = Self(0);

    /// Out of range for the empty tree.
    const fn index(self) -> usize {
        (self.0 as usize).wrapping_sub(1)
    }
}

struct Node<T> {
    item: T,
    /// Smaller and larger keys. A free node has the next free one on the left.
    children: [Tree; 2],
    height: u8,
}

/// The arena. Operations that change a tree return its new root.
pub(crate) struct Forest<T> {
    nodes: Vec<Node<T>>,
    free: Tree,
}

tables!(Forest<T>: nodes);

impl<T> Default for Forest<T> {
    fn default() -> Self {
        Self { nodes: Vec::new(), free: Tree::EMPTY }
    }
}

impl<T: Item> Forest<T> {
    /// Allocates room for this many items in all trees together.
    pub(crate) fn reserve(&mut self, items_max: usize) {
        self.nodes.reserve_exact(items_max.saturating_sub(self.nodes.len()));
    }

    /// The root's item and its two subtrees.
    pub(crate) fn root(&self, tree: Tree) -> Option<(&T, [Tree; 2])> {
        self.nodes.get(tree.index()).map(|node| (&node.item, node.children))
    }

    /// The root's item. Its key must not change.
    pub(crate) fn root_mut(&mut self, tree: Tree) -> Option<&mut T> {
        self.nodes.get_mut(tree.index()).map(|node| &mut node.item)
    }

    /// The first item with this key or a larger one, with all pending updates applied.
    pub(crate) fn first_from(&self, tree: Tree, key: T::Key) -> Option<T> {
        self.nearest(tree, key, Ordering::Greater)
    }

    /// The item with this key, or else with the next lower one.
    pub(crate) fn last_until(&self, tree: Tree, key: T::Key) -> Option<T> {
        self.nearest(tree, key, Ordering::Less)
    }

    /// The item with this key, or else the nearest one that compares to it as `side`.
    #[inline(always)]
    fn nearest(&self, mut tree: Tree, key: T::Key, side: Ordering) -> Option<T> {
        let mut found = None;
        let mut parent = None::<T>;
        while let Some((&(mut item), children)) = self.root(tree) {
            if let Some(parent) = parent.as_ref() {
                parent.push_down(&mut item);
            }
            let ordering = item.key().cmp(&key);
            match ordering {
                Ordering::Equal => return Some(item),
                Ordering::Greater => tree = children[0],
                Ordering::Less => tree = children[1],
            }
            if ordering == side {
                found = Some(item);
            }
            parent = Some(item);
        }
        found
    }

    /// Adds an item, or replaces the one with its key.
    #[must_use]
    pub(crate) fn insert(&mut self, tree: Tree, item: T) -> Tree {
        let Some((root, mut children)) = self.open(tree) else {
            let leaf = self.allocate(item);
            return self.join(leaf, [Tree::EMPTY; 2]);
        };
        match item.key().cmp(&root.key()) {
            Ordering::Less => children[0] = self.insert(children[0], item),
            Ordering::Greater => children[1] = self.insert(children[1], item),
            Ordering::Equal => self.nodes[tree.index()].item = item,
        }
        self.balance(tree, children)
    }

    /// Removes the item with this key, if there is one.
    #[must_use]
    pub(crate) fn remove(&mut self, tree: Tree, key: T::Key) -> Tree {
        let Some((root, [left, right])) = self.open(tree) else { return tree };
        let (root, children) = match key.cmp(&root.key()) {
            Ordering::Less => (tree, [self.remove(left, key), right]),
            Ordering::Greater => (tree, [left, self.remove(right, key)]),
            Ordering::Equal => {
                self.nodes[tree.index()].children[0] = std::mem::replace(&mut self.free, tree);
                let Some((successor, rest)) = self.detach_first(right) else { return left };
                (successor, [left, rest])
            }
        };
        self.balance(root, children)
    }

    /// Splits a tree into its first node and the rest.
    fn detach_first(&mut self, tree: Tree) -> Option<(Tree, Tree)> {
        let (_, [left, right]) = self.open(tree)?;
        Some(match self.detach_first(left) {
            None => (tree, right),
            Some((first, rest)) => (first, self.balance(tree, [rest, right])),
        })
    }

    fn allocate(&mut self, item: T) -> Tree {
        if let Some(node) = self.nodes.get_mut(self.free.index()) {
            node.item = item;
            return std::mem::replace(&mut self.free, node.children[0]);
        }
        self.nodes.push(Node { item, children: [Tree::EMPTY; 2], height: 1 });
        Tree(self.nodes.len() as u32)
    }

    /// Takes a node apart. `join` or `balance` must put it together again.
    fn open(&mut self, tree: Tree) -> Option<(T, [Tree; 2])> {
        let (&item, children) = self.root(tree)?;
        for child in children {
            if let Some(child) = self.root_mut(child) {
                item.push_down(child);
            }
        }
        Some((item, children))
    }

    fn join(&mut self, root: Tree, [left, right]: [Tree; 2]) -> Tree {
        let item = |tree| self.root(tree).map(|(item, _)| *item);
        let items = [item(left), item(right)];
        let height = self.height(left).max(self.height(right)) + 1;
        let node = &mut self.nodes[root.index()];
        node.children = [left, right];
        node.height = height;
        node.item.summarise(items);
        root
    }

    /// Joins subtrees whose heights differ by at most 2.
    fn balance(&mut self, root: Tree, mut children: [Tree; 2]) -> Tree {
        let left = self.height(children[0]);
        let right = self.height(children[1]);
        if left.abs_diff(right) < 2 {
            return self.join(root, children);
        }
        let heavy = usize::from(right > left);
        let (_, below) = self.open(children[heavy]).expect("the higher subtree");
        if self.height(below[1 - heavy]) > self.height(below[heavy]) {
            children[heavy] = self.rotate(children[heavy], below, 1 - heavy);
        }
        self.rotate(root, children, heavy)
    }

    /// Makes the child on `side` the root.
    fn rotate(&mut self, root: Tree, mut children: [Tree; 2], side: usize) -> Tree {
        let rising = children[side];
        let (_, mut below) = self.open(rising).expect("the higher subtree");
        children[side] = below[1 - side];
        below[1 - side] = self.join(root, children);
        self.join(rising, below)
    }

    fn height(&self, tree: Tree) -> u8 {
        self.nodes.get(tree.index()).map_or(0, |node| node.height)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::collections::hash::mix;
    use std::collections::BTreeMap;

    #[test]
    fn a_tree_agrees_with_the_standard_map_and_stays_balanced() {
        let mut forest = Forest::default();
        let mut tree = Tree::EMPTY;
        let mut model = BTreeMap::new();
        for n in 0..20_000_u64 {
            // Rising keys come first: the worst case of an unbalanced tree.
            let key = if n < 1000 { n } else { mix(1, n) % 1000 };
            if n < 1000 || mix(2, n).is_multiple_of(2) {
                tree = forest.insert(tree, (key, n));
                model.insert(key, n);
            } else {
                tree = forest.remove(tree, key);
                model.remove(&key);
            }
            let from = mix(3, n) % 1001;
            let expected = model.range(from..).next().map(|(key, value)| (*key, *value));
            assert_eq!(forest.first_from(tree, from), expected);
            assert!(forest.height(tree) <= 14 && forest.nodes.len() <= 1000);
        }
    }
}
