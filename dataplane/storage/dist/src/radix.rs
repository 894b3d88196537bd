//! A map from byte strings to values, as a radix tree of `Arc` nodes. Snapshots are cheap.
//!
//! A clone costs O(1) and shares every node. A change copies only nodes on its path that a clone
//! still uses, with at most 256 child pointers each. It changes the other nodes in place. So
//! building a map that nobody else holds copies nothing.
//!
//! # Invariants
//! - No key is the beginning of another key. So only leaves have values.
//! - A branch has at least two children, and their labels start with different bytes.
//! - Nothing is recursive, not even freeing the memory: a path can be as deep as a key is long.

use std::mem;
use std::sync::Arc;

/// The map. `len` is the number of values.
#[derive(Clone)]
pub(crate) struct Radix<V> {
    root: Option<Arc<Node<V>>>,
    len: usize,
}

/// A node, with the bytes that lead to it from its parent.
#[derive(Clone)]
pub(crate) struct Node<V> {
    label: Box<[u8]>,
    body: Body<V>,
}

#[derive(Clone)]
enum Body<V> {
    Leaf(V),
    Branch(Box<Branch<V>>),
}

/// The children, sorted by the first byte of their labels. `present` says which bytes there are.
#[derive(Clone)]
pub(crate) struct Branch<V> {
    present: [u64; 4],
    children: Vec<Arc<Node<V>>>,
}

/// What is below a node.
pub(crate) enum Below<'a, V> {
    /// A value: this is the end of the key.
    Value(&'a V),
    /// Longer keys.
    Children(&'a Branch<V>),
}

impl<V> Default for Radix<V> {
    fn default() -> Self {
        Self { root: None, len: 0 }
    }
}

impl<V> Radix<V> {
    /// The number of values.
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    /// The first node; `None` if the map is empty.
    pub(crate) fn root(&self) -> Option<&Node<V>> {
        self.root.as_deref()
    }

    /// The value of this key.
    pub(crate) fn get(&self, key: &[u8]) -> Option<&V> {
        let (mut node, mut rest) = (self.root()?, key);
        loop {
            rest = rest.strip_prefix(node.label())?;
            match node.below() {
                Below::Value(value) => return rest.is_empty().then_some(value),
                Below::Children(branch) => node = branch.child(*rest.first()?)?,
            }
        }
    }

    /// The node below which all keys begin like this, if there are any.
    pub(crate) fn with_prefix(&self, start: &[u8]) -> Option<&Node<V>> {
        let (mut node, mut rest) = (self.root()?, start);
        loop {
            let shared = shared_prefix(node.label(), rest);
            rest = &rest[shared..];
            if rest.is_empty() {
                return Some(node);
            }
            node = match node.below() {
                Below::Children(branch) if shared == node.label().len() => {
                    branch.child(first_byte(rest))?
                }
                Below::Children(_) | Below::Value(_) => return None,
            };
        }
    }
}

impl<V: Clone> Radix<V> {
    /// Sets a value and returns the old one. O(key length + copied nodes).
    pub(crate) fn insert(&mut self, key: &[u8], value: V) -> Option<V> {
        let replaced = match &mut self.root {
            Some(root) => insert_below(root, key, value),
            None => {
                self.root = Some(Node::leaf(key, value));
                None
            }
        };
        self.len += usize::from(replaced.is_none());
        replaced
    }

    /// Removes a value and returns it. If the key does not exist, nothing is copied.
    pub(crate) fn remove(&mut self, key: &[u8]) -> Option<V> {
        self.get(key)?;
        let root = self.root.as_mut()?;
        let removed = if root.is_leaf() {
            self.root.take()?
        } else {
            remove_below(root, key)?
        };
        self.len -= 1;
        Arc::unwrap_or_clone(removed).into_value()
    }
}

fn insert_below<V: Clone>(root: &mut Arc<Node<V>>, key: &[u8], value: V) -> Option<V> {
    let (mut at, mut rest) = (root, key);
    loop {
        let node = Arc::make_mut(at);
        let shared = shared_prefix(&node.label, rest);
        rest = &rest[shared..];
        if shared < node.label.len() {
            node.split(shared, rest, value);
            return None;
        }
        match &mut node.body {
            Body::Leaf(old) => return Some(mem::replace(old, value)),
            Body::Branch(branch) => match branch.position(first_byte(rest)) {
                Ok(index) => at = &mut branch.children[index],
                Err(index) => {
                    branch.insert(index, Node::leaf(rest, value));
                    return None;
                }
            },
        }
    }
}

/// Removes the leaf of a key. The key must exist, and must not be the root.
fn remove_below<V: Clone>(root: &mut Arc<Node<V>>, key: &[u8]) -> Option<Arc<Node<V>>> {
    let (mut at, mut rest) = (root, key);
    loop {
        let node = Arc::make_mut(at);
        rest = rest.get(node.label.len()..)?;
        let first = *rest.first()?;
        if node.branch()?.child(first)?.is_leaf() {
            return node.remove_child(first);
        }
        at = node.branch_mut()?.child_mut(first)?;
    }
}

impl<V> Node<V> {
    /// The bytes that lead here from the parent.
    pub(crate) const fn label(&self) -> &[u8] {
        &self.label
    }

    /// What comes after the label.
    pub(crate) const fn below(&self) -> Below<'_, V> {
        match &self.body {
            Body::Leaf(value) => Below::Value(value),
            Body::Branch(branch) => Below::Children(branch),
        }
    }

    fn leaf(label: &[u8], value: V) -> Arc<Self> {
        Arc::new(Self {
            label: label.into(),
            body: Body::Leaf(value),
        })
    }

    const fn is_leaf(&self) -> bool {
        self.branch().is_none()
    }

    const fn branch(&self) -> Option<&Branch<V>> {
        match &self.body {
            Body::Leaf(_) => None,
            Body::Branch(branch) => Some(branch),
        }
    }

    const fn branch_mut(&mut self) -> Option<&mut Branch<V>> {
        match &mut self.body {
            Body::Leaf(_) => None,
            Body::Branch(branch) => Some(branch),
        }
    }

    fn into_value(self) -> Option<V> {
        match self.body {
            Body::Leaf(value) => Some(value),
            Body::Branch(_) => None,
        }
    }

    /// Splits this node after `shared` bytes of its label. One child is the old node, the other is
    /// a new leaf for `rest`.
    fn split(&mut self, shared: usize, rest: &[u8], value: V) {
        let lower = Self {
            label: self.label[shared..].into(),
            body: mem::replace(&mut self.body, Body::Branch(Box::default())),
        };
        self.label = self.label[..shared].into();
        if let Body::Branch(branch) = &mut self.body {
            branch.push(Arc::new(lower));
            branch.push(Self::leaf(rest, value));
        }
    }
}

impl<V: Clone> Node<V> {
    /// Removes a child. If only one child is left, this node takes its place.
    fn remove_child(&mut self, first: u8) -> Option<Arc<Self>> {
        let branch = self.branch_mut()?;
        let removed = branch.remove(first)?;
        if let Some(child) = branch.take_only_child() {
            let child = Arc::unwrap_or_clone(child);
            self.label = [&*self.label, &*child.label].concat().into();
            self.body = child.body;
        }
        Some(removed)
    }
}

impl<V> Branch<V> {
    /// The child whose label starts with this byte.
    pub(crate) fn child(&self, first: u8) -> Option<&Node<V>> {
        let index = self.position(first).ok()?;
        self.children.get(index).map(Arc::as_ref)
    }

    fn child_mut(&mut self, first: u8) -> Option<&mut Arc<Node<V>>> {
        let index = self.position(first).ok()?;
        self.children.get_mut(index)
    }

    /// All children, sorted by the first byte of their labels.
    pub(crate) fn children(&self) -> impl DoubleEndedIterator<Item = &Node<V>> {
        self.children.iter().map(Arc::as_ref)
    }

    /// The index of the child with this first byte, or where it would be inserted.
    fn position(&self, first: u8) -> Result<usize, usize> {
        let (word, bit) = (usize::from(first >> 6), 1_u64 << (first & 63));
        let words_before = self.present[..word].iter().map(|word| word.count_ones());
        let in_word = (self.present[word] & (bit - 1)).count_ones();
        // At most 255 bits come before the bit of a byte.
        let index = words_before
            .chain([in_word])
            .fold(0, |sum, ones| sum + ones as usize);
        if self.present[word] & bit == 0 {
            return Err(index);
        }
        Ok(index)
    }

    fn push(&mut self, child: Arc<Node<V>>) {
        let index = match self.position(first_byte(&child.label)) {
            Ok(index) | Err(index) => index,
        };
        self.insert(index, child);
    }

    fn insert(&mut self, index: usize, child: Arc<Node<V>>) {
        self.flip(first_byte(&child.label));
        // There are many small branches, so they get no spare memory.
        self.children.reserve_exact(1);
        self.children.insert(index, child);
    }

    fn remove(&mut self, first: u8) -> Option<Arc<Node<V>>> {
        let index = self.position(first).ok()?;
        self.flip(first);
        Some(self.children.remove(index))
    }

    fn take_only_child(&mut self) -> Option<Arc<Node<V>>> {
        if self.children.len() > 1 {
            return None;
        }
        self.children.pop()
    }

    fn flip(&mut self, first: u8) {
        self.present[usize::from(first >> 6)] ^= 1 << (first & 63);
    }
}

impl<V> Default for Branch<V> {
    fn default() -> Self {
        Self {
            present: [0; 4],
            children: Vec::new(),
        }
    }
}

impl<V> Drop for Branch<V> {
    /// Frees the nodes below without recursion.
    fn drop(&mut self) {
        let mut children = mem::take(&mut self.children);
        while let Some(orphan) = children.pop() {
            if let Some(Node {
                body: Body::Branch(mut branch),
                ..
            }) = Arc::into_inner(orphan)
            {
                children.append(&mut branch.children);
            }
        }
    }
}

fn shared_prefix(a: &[u8], b: &[u8]) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a == b).count()
}

/// The first byte of a label. A label below a branch is never empty, because no key is the
/// beginning of another one.
fn first_byte(label: &[u8]) -> u8 {
    debug_assert!(!label.is_empty(), "no key is a prefix of another");
    label.first().copied().unwrap_or_default()
}

#[cfg(test)]
mod tests;
