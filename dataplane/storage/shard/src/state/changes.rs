//! The changed rows of one table, in key order, while they are only in memory.
//!
//! This is a copy-on-write B+ tree. A clone costs O(1) and never changes, so readers need no lock. Nodes are removed when
//! they are empty, but never merged, because a tree lives only until the next checkpoint.

use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;

/// Rows of a leaf, and children of a branch. Each change copies the nodes on its path, so they are small.
const NODE_LEN_MAX: usize = 16;
/// What a changed row costs in addition to its bytes: in memory, and in a checkpoint, which has to write its page.
const ROW_COST: usize = 256;

/// Enough for the keys and values of most sessions and queues.
const INLINE_BYTES_MAX: usize = 62;

/// A key or a value. A short one is inside its node. Then searching and copying the node follow no pointer, which would miss
/// the processor's cache.
#[derive(Debug, Clone)]
enum Blob {
    Inline(u8, [u8; INLINE_BYTES_MAX]),
    Shared(Arc<[u8]>),
}

impl Blob {
    fn new(bytes: &[u8]) -> Self {
        match u8::try_from(bytes.len()) {
            Ok(len) if bytes.len() <= INLINE_BYTES_MAX => {
                let mut inline = [0; INLINE_BYTES_MAX];
                inline[..bytes.len()].copy_from_slice(bytes);
                Self::Inline(len, inline)
            }
            Ok(_) | Err(_) => Self::Shared(Arc::from(bytes)),
        }
    }
}

impl Deref for Blob {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Inline(len, bytes) => &bytes[..usize::from(*len)],
            Self::Shared(bytes) => bytes,
        }
    }
}

/// How a row differs from the older rows below it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    /// There is no older row. If this one is deleted, nothing has to be written.
    Inserted,
    Replaced,
    Deleted,
}

/// A changed row. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Change {
    key: Blob,
    value: Blob,
    pub(super) kind: ChangeKind,
    /// The length of the older row's value.
    older_len: u32,
}

impl Change {
    pub(super) fn new(kind: ChangeKind, key: &[u8], value: &[u8]) -> Self {
        let (key, value) = (Blob::new(key), Blob::new(value));
        Self {
            key,
            value,
            kind,
            older_len: 0,
        }
    }

    /// The same change of an older row whose value has this length.
    pub(super) fn with_older_len(self, len: usize) -> Self {
        let older_len = len.try_into().unwrap_or(u32::MAX);
        Self { older_len, ..self }
    }

    /// The length of the older row's value. `None` if there is no older row.
    pub(super) fn older_len(&self) -> Option<usize> {
        (self.kind != ChangeKind::Inserted).then_some(self.older_len as usize)
    }

    pub(super) fn key(&self) -> &[u8] {
        &self.key
    }

    /// `None` if the row is deleted.
    pub(super) fn value(&self) -> Option<&[u8]> {
        (self.kind != ChangeKind::Deleted).then_some(&*self.value)
    }

    /// The same. A long value is not copied.
    pub(super) fn shared_value(&self) -> Option<Bytes> {
        self.value().map(|value| match &self.value {
            Blob::Inline(..) => Bytes::copy_from_slice(value),
            Blob::Shared(shared) => Bytes::from_owner(Arc::clone(shared)),
        })
    }

    /// Until a checkpoint, each scan over this key still reads the older row. So deleting a large row costs its length.
    fn cost(&self) -> usize {
        (ROW_COST + self.key.len() + self.value.len()).max(self.older_len as usize)
    }
}

/// Changed rows by key. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct Changes {
    root: Arc<Node>,
    cost: usize,
}

#[derive(Debug)]
enum Node {
    Leaf(Vec<Change>),
    /// Never empty.
    Branch(Vec<Child>),
}

#[derive(Debug, Clone)]
struct Child {
    /// No key of this child is smaller. Not valid for the first child of a branch.
    from: Blob,
    node: Arc<Node>,
}

impl Changes {
    /// Approximate bytes that these changes need in memory, in a checkpoint, or in a scan.
    pub(super) const fn cost(&self) -> usize {
        self.cost
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&Change> {
        let (changes, _) = self.root.leaf_for(key);
        changes.get(position(changes, key).ok()?)
    }

    /// Replaces the change of a key by what `replace` returns for it. `None` stands for no change.
    pub(super) fn replace<E>(
        &mut self,
        key: &[u8],
        replace: impl FnOnce(Option<&Change>) -> Result<Option<Change>, E>,
    ) -> Result<(), E> {
        let cost = &mut self.cost;
        let root = Arc::make_mut(&mut self.root);
        root.replace(key, |old| {
            let new = replace(old)?;
            *cost = *cost + new.as_ref().map_or(0, Change::cost) - old.map_or(0, Change::cost);
            Ok(new)
        })?;
        if root.len() == 0 {
            *root = Node::default();
        } else if let Some(right) = root.split() {
            let left = Child {
                from: Blob::new(&[]),
                node: Arc::new(std::mem::take(root)),
            };
            *root = Node::Branch(vec![left, right]);
        }
        Ok(())
    }

    /// The changes with `from <= key < until`.
    pub(super) fn range<'a>(&'a self, from: &[u8], until: Option<&'a [u8]>) -> Range<'a> {
        let (leaf, next_leaf) = self.root.leaf_for(from);
        let first = position(leaf, from).unwrap_or_else(|after| after);
        Range {
            root: &self.root,
            leaf: &leaf[first..],
            next_leaf,
            until,
        }
    }
}

impl Clone for Node {
    /// A node is copied only to be changed, so the copy has room to grow.
    fn clone(&self) -> Self {
        fn with_room<T: Clone>(items: &[T]) -> Vec<T> {
            let mut copy = Vec::with_capacity((2 * items.len()).min(NODE_LEN_MAX) + 1);
            copy.extend_from_slice(items);
            copy
        }
        match self {
            Self::Leaf(changes) => Self::Leaf(with_room(changes)),
            Self::Branch(children) => Self::Branch(with_room(children)),
        }
    }
}

impl Default for Node {
    fn default() -> Self {
        Self::Leaf(Vec::new())
    }
}

impl Node {
    const fn len(&self) -> usize {
        match self {
            Self::Leaf(changes) => changes.len(),
            Self::Branch(children) => children.len(),
        }
    }

    /// The leaf in which a key belongs, and the child with which the next leaf begins.
    fn leaf_for(&self, key: &[u8]) -> (&[Change], Option<&Child>) {
        let (mut node, mut next_leaf) = (self, None);
        loop {
            match node {
                Self::Leaf(changes) => return (changes, next_leaf),
                Self::Branch(children) => {
                    let at = child_for(children, key);
                    next_leaf = children.get(at + 1).or(next_leaf);
                    node = &children[at].node;
                }
            }
        }
    }

    /// Afterwards the node may be empty, or too long by one.
    fn replace<E>(
        &mut self,
        key: &[u8],
        replace: impl FnOnce(Option<&Change>) -> Result<Option<Change>, E>,
    ) -> Result<(), E> {
        match self {
            Self::Leaf(changes) => match position(changes, key) {
                Ok(at) => match replace(Some(&changes[at]))? {
                    Some(new) => changes[at] = new,
                    None => drop(changes.remove(at)),
                },
                Err(at) => {
                    if let Some(new) = replace(None)? {
                        changes.insert(at, new);
                    }
                }
            },
            Self::Branch(children) => {
                let at = child_for(children, key);
                let child = Arc::make_mut(&mut children[at].node);
                child.replace(key, replace)?;
                if child.len() == 0 {
                    children.remove(at);
                } else if let Some(right) = child.split() {
                    children.insert(at + 1, right);
                }
            }
        }
        Ok(())
    }

    /// Takes the second half of a node that is too long.
    fn split(&mut self) -> Option<Child> {
        if self.len() <= NODE_LEN_MAX {
            return None;
        }
        let (from, right) = match self {
            Self::Leaf(changes) => {
                let right = changes.split_off(NODE_LEN_MAX / 2);
                (right[0].key.clone(), Self::Leaf(right))
            }
            Self::Branch(children) => {
                let right = children.split_off(NODE_LEN_MAX / 2);
                (right[0].from.clone(), Self::Branch(right))
            }
        };
        let node = Arc::new(right);
        Some(Child { from, node })
    }
}

fn position(changes: &[Change], key: &[u8]) -> Result<usize, usize> {
    changes.binary_search_by(|change| change.key().cmp(key))
}

fn child_for(children: &[Child], key: &[u8]) -> usize {
    children[1..].partition_point(|child| *child.from <= *key)
}

/// See [`Changes::range`].
pub(super) struct Range<'a> {
    root: &'a Node,
    /// What is left of the current leaf.
    leaf: &'a [Change],
    next_leaf: Option<&'a Child>,
    until: Option<&'a [u8]>,
}

impl<'a> Iterator for Range<'a> {
    type Item = &'a Change;

    fn next(&mut self) -> Option<&'a Change> {
        let until = self.until;
        let is_within = |key: &[u8]| until.is_none_or(|until| key < until);
        while self.leaf.is_empty() {
            let next = self.next_leaf.filter(|next| is_within(&next.from))?;
            (self.leaf, self.next_leaf) = self.root.leaf_for(&next.from);
        }
        let change = self.leaf.split_off_first()?;
        is_within(change.key()).then_some(change)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::convert::Infallible;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    type Model = BTreeMap<Vec<u8>, u8>;

    fn set(changes: &mut Changes, key: &[u8], value: Option<u8>) {
        let new = value.map(|value| Change::new(ChangeKind::Inserted, key, &[value]));
        let Ok(()) = changes.replace::<Infallible>(key, |_| Ok(new));
    }

    fn rows(changes: &Changes, from: &[u8], until: Option<&[u8]>) -> Vec<(Vec<u8>, u8)> {
        let row = |change: &Change| (change.key().to_vec(), change.value().unwrap()[0]);
        changes.range(from, until).map(row).collect()
    }

    fn key(number: u16) -> Vec<u8> {
        [&b"a prefix"[..], &number.to_be_bytes()].concat()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn each_clone_keeps_the_rows_of_its_moment(
            runs in vec((0..2_000u16, 1..400u16, any::<Option<u8>>()), 1..24),
            (from, len) in (0..2_400u16, 0..600u16),
        ) {
            let (mut changes, mut model, mut clones) = (Changes::default(), Model::new(), Vec::new());
            for (first, count, value) in runs {
                for key in (first..first + count).map(key) {
                    set(&mut changes, &key, value);
                    match value {
                        Some(value) => model.insert(key, value),
                        None => model.remove(&key),
                    };
                }
                clones.push((changes.clone(), model.clone()));
            }
            let (from, until) = (key(from), key(from + len));
            for (changes, model) in clones {
                prop_assert_eq!(rows(&changes, &[], None), Vec::from_iter(model.clone()));
                let within = model.range(from.clone()..until.clone());
                let within: Vec<_> = within.map(|(key, value)| (key.clone(), *value)).collect();
                prop_assert_eq!(rows(&changes, &from, Some(&until)), within);
                let found = changes.get(&from).and_then(Change::shared_value);
                prop_assert_eq!(found.map(|value| value[0]), model.get(&from).copied());
                prop_assert_eq!(changes.cost(), model.len() * (ROW_COST + from.len() + 1));
            }
        }

        #[test]
        fn short_and_long_keys_and_values_keep_their_bytes([key, value] in [vec(any::<u8>(), 55..70), vec(any::<u8>(), 55..70)]) {
            let change = Change::new(ChangeKind::Inserted, &key, &value);
            prop_assert_eq!((change.key(), change.value()), (&key[..], Some(&value[..])));
            prop_assert_eq!(change.shared_value(), Some(value.into()));
        }
    }

    #[test]
    fn a_tree_can_be_used_again_after_its_last_row_was_removed() {
        let mut changes = Changes::default();
        for value in [Some(1), None] {
            (0..2_000).for_each(|number| set(&mut changes, &key(number), value));
        }
        set(&mut changes, b"a", Some(2));
        assert_eq!(rows(&changes, &[], None), [(b"a".to_vec(), 2)]);
    }
}
