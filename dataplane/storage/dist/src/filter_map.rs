//! Finds the values whose topic filters match a topic.
//!
//! It is one [radix tree](crate::radix) with paths of the form `filter text · ff · name`. The byte
//! `ff` never occurs in UTF-8, so it marks the end of the filter. Wildcards are the bytes `+` and
//! `#` at the start of a level: no topic name has them.
//!
//! - A clone is a snapshot and costs O(1). A change copies the few nodes on its path that a
//!   snapshot still uses.
//! - A match visits the nodes whose path fits the topic, including wildcards. If `w` levels of the
//!   topic have both a wildcard and the exact text, these are at most `2^w` paths. Then it visits
//!   the values that it returns.
//! - Nothing is recursive: a topic with 65,535 levels needs no stack.

use std::fmt;
use std::ops::ControlFlow;

use smallvec::SmallVec;
use tessera_mqtt::{TopicFilter, TopicName};

use crate::radix::{Below, Branch, Node, Radix};

/// The end of a filter in a path. This byte never occurs in UTF-8.
const FILTER_END: u8 = 0xff;

/// So many waiting paths fit on the stack. More need memory from the heap.
const PATHS_INLINE: usize = 16;

/// Visiting a node takes about as long as comparing so many bytes.
const NODE_BYTES: usize = 32;

/// Values by topic filter. A filter can have many values, each with a name of its own. No name may
/// be the beginning of another name of the same filter.
#[derive(Clone)]
pub struct FilterMap<V> {
    pub(crate) values: Radix<V>,
}

/// One value of a [`FilterMap`].
#[derive(Debug)]
pub struct FilterEntry<'a, V> {
    /// The text of the topic filter.
    pub filter: &'a [u8],
    /// The name of the value.
    pub name: &'a [u8],
    /// The value.
    pub value: &'a V,
}

impl<V> Default for FilterMap<V> {
    fn default() -> Self {
        Self {
            values: Radix::default(),
        }
    }
}

impl<V> fmt::Debug for FilterMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FilterMap")
            .field("values", &self.len())
            .finish_non_exhaustive()
    }
}

impl<V> FilterMap<V> {
    /// How many values there are.
    pub const fn len(&self) -> usize {
        self.values.len()
    }

    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// One value.
    pub fn get(&self, filter: &TopicFilter, name: &[u8]) -> Option<&V> {
        self.values.get(&path(filter.as_bytes(), name))
    }

    /// Whether the filter has a value whose name begins like this.
    pub fn has_any(&self, filter: &TopicFilter, name_start: &[u8]) -> bool {
        self.values
            .with_prefix(&path(filter.as_bytes(), name_start))
            .is_some()
    }

    /// How many such values the filter has. It stops counting at `max`.
    pub(crate) fn count(&self, filter: &TopicFilter, name_start: &[u8], max: u64) -> u64 {
        let mut count = 0;
        if let Some(node) = self
            .values
            .with_prefix(&path(filter.as_bytes(), name_start))
        {
            let _stopped = for_each_leaf(node, 0, &mut Vec::new(), &mut |_, _| {
                count += 1;
                if count < max {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            });
        }
        count.min(max)
    }

    /// Calls `visit` once with each value whose filter matches the topic (MQTT 5, 4.7), in no
    /// particular order, until `visit` breaks. A filter that begins with a wildcard matches no topic
    /// that begins with `$` (MQTT-4.7.2-1). `a/#` matches `a`.
    pub fn try_for_each_match(
        &self,
        topic: &TopicName,
        visit: &mut dyn FnMut(FilterEntry<'_, V>) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        self.try_for_each_match_within(topic, usize::MAX, visit)
    }

    /// The same, but it also breaks when it has compared about `bytes_max` bytes. Many filters may differ from the topic only
    /// at their end.
    pub fn try_for_each_match_within(
        &self,
        topic: &TopicName,
        bytes_max: usize,
        visit: &mut dyn FnMut(FilterEntry<'_, V>) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let Some(root) = self.values.root() else {
            return ControlFlow::Continue(());
        };
        let mut walk = Walk::new(topic, root, bytes_max);
        while let Some((node, path_len)) = walk.next_filter() {
            let filter_len = walk.filter_len;
            for_each_leaf(node, path_len, &mut walk.path, &mut |path, value| {
                let (filter, rest) = path.split_at(filter_len);
                let name = &rest[1..];
                visit(FilterEntry {
                    filter,
                    name,
                    value,
                })
            })?;
        }
        match walk.pending.is_empty() {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        }
    }

    /// Calls `visit` with every value.
    #[cfg(test)]
    pub(crate) fn for_each(&self, visit: &mut dyn FnMut(FilterEntry<'_, V>)) {
        let Some(root) = self.values.root() else {
            return;
        };
        let _whole = for_each_leaf(root, 0, &mut Vec::new(), &mut |path, value| {
            let mut parts = path.splitn(2, |byte| *byte == FILTER_END);
            visit(FilterEntry {
                filter: parts.next().unwrap(),
                name: parts.next().unwrap(),
                value,
            });
            ControlFlow::Continue(())
        });
    }
}

impl<V: Clone> FilterMap<V> {
    /// Sets a value and returns the old one.
    pub fn insert(&mut self, filter: &TopicFilter, name: &[u8], value: V) -> Option<V> {
        self.values.insert(&path(filter.as_bytes(), name), value)
    }

    /// Removes a value and returns it.
    pub fn remove(&mut self, filter: &TopicFilter, name: &[u8]) -> Option<V> {
        self.values.remove(&path(filter.as_bytes(), name))
    }
}

/// The key of a value in the radix tree. Most need no memory from the heap.
pub(crate) type Path = SmallVec<u8, 128>;

pub(crate) fn path(filter: &[u8], name: &[u8]) -> Path {
    let mut path = Path::with_capacity(filter.len() + 1 + name.len());
    path.extend_from_slice_copy(filter);
    path.push(FILTER_END);
    path.extend_from_slice_copy(name);
    path
}

/// How much of the topic a path matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MatchState {
    /// The path matches this many bytes of the topic.
    At(usize),
    /// The path matches the whole topic, and has one slash more. Only `#` can follow.
    Parent,
    /// The path ended with `#`. Only the end of the filter can follow.
    Everything,
}

/// The search for filters that match one topic. It goes deep first, without recursion.
struct Walk<'a, V> {
    topic: &'a [u8],
    /// The bytes that lead to the present node.
    path: Vec<u8>,
    /// How much of the path is the filter. Set when a filter was found.
    filter_len: usize,
    /// The walk stops early when it has compared so many more bytes.
    bytes_left: usize,
    /// Nodes to visit, each with how much of the topic it matches, and with the length of the path
    /// to it.
    pending: SmallVec<(&'a Node<V>, MatchState, usize), PATHS_INLINE>,
}

/// What comes after reading the bytes of a label.
enum Step {
    /// They do not match the topic.
    Lost,
    /// They match so far.
    Open(MatchState),
    /// A matching filter ended within them.
    Found,
}

impl<'a, V> Walk<'a, V> {
    fn new(topic: &'a TopicName, root: &'a Node<V>, bytes_max: usize) -> Self {
        Self {
            topic: topic.as_bytes(),
            path: Vec::new(),
            filter_len: 0,
            bytes_left: bytes_max,
            pending: SmallVec::from([(root, MatchState::At(0), 0)]),
        }
    }

    /// The next filter that matches. All values at or below the returned node belong to it. Also
    /// returns the length of the path above the node.
    fn next_filter(&mut self) -> Option<(&'a Node<V>, usize)> {
        while self.bytes_left > 0
            && let Some((node, state, path_len)) = self.pending.pop()
        {
            self.bytes_left = self
                .bytes_left
                .saturating_sub(NODE_BYTES + node.label().len());
            self.path.truncate(path_len);
            match (self.follow(state, node.label()), node.below()) {
                (Step::Found, _) => return Some((node, path_len)),
                (Step::Open(state), Below::Children(branch)) => self.push_children(state, branch),
                (Step::Open(_), Below::Value(_)) | (Step::Lost, _) => {}
            }
        }
        None
    }

    fn follow(&mut self, mut state: MatchState, label: &[u8]) -> Step {
        for &byte in label {
            if byte == FILTER_END {
                if state != MatchState::Everything && state != MatchState::At(self.topic.len()) {
                    return Step::Lost;
                }
                self.filter_len = self.path.len();
                return Step::Found;
            }
            match self.advance(state, byte) {
                Some(next) => state = next,
                None => return Step::Lost,
            }
            self.path.push(byte);
        }
        Step::Open(state)
    }

    /// Compares one byte of a filter with the topic.
    fn advance(&self, state: MatchState, byte: u8) -> Option<MatchState> {
        match (state, byte) {
            (MatchState::At(at), b'+') => self
                .wildcard_allowed()
                .then(|| MatchState::At(self.level_end(at))),
            (MatchState::At(_), b'#') => self.wildcard_allowed().then_some(MatchState::Everything),
            (MatchState::At(at), _) => match self.topic.get(at) {
                Some(found) => (*found == byte).then_some(MatchState::At(at + 1)),
                None => (byte == b'/').then_some(MatchState::Parent),
            },
            (MatchState::Parent, b'#') => Some(MatchState::Everything),
            (MatchState::Parent | MatchState::Everything, _) => None,
        }
    }

    fn push_children(&mut self, state: MatchState, branch: &'a Branch<V>) {
        let path_len = self.path.len();
        let pending = &mut self.pending;
        let mut push = |byte| {
            if let Some(child) = branch.child(byte) {
                pending.push((child, state, path_len));
            }
        };
        match state {
            MatchState::Everything => push(FILTER_END),
            MatchState::Parent => push(b'#'),
            MatchState::At(at) => {
                push(b'#');
                push(b'+');
                match self.topic.get(at) {
                    Some(byte) => push(*byte),
                    None => {
                        push(b'/');
                        push(FILTER_END);
                    }
                }
            }
        }
    }

    /// Whether a wildcard may follow the present path (MQTT-4.7.2-1). Filters have wildcards only
    /// at the start of a level.
    fn wildcard_allowed(&self) -> bool {
        !self.path.is_empty() || self.topic.first() != Some(&b'$')
    }

    /// The end of the level that starts at `at`.
    fn level_end(&self, at: usize) -> usize {
        let rest = self.topic.get(at..).unwrap_or_default();
        let len = rest.iter().position(|byte| *byte == b'/');
        at + len.unwrap_or(rest.len())
    }
}

/// Calls `visit` with every leaf at or below `node`, and with its whole path, until `visit` breaks.
/// The first `path_len` bytes of `path` lead to the node.
fn for_each_leaf<V>(
    node: &Node<V>,
    path_len: usize,
    path: &mut Vec<u8>,
    visit: &mut dyn FnMut(&[u8], &V) -> ControlFlow<()>,
) -> ControlFlow<()> {
    let mut pending: SmallVec<(&Node<V>, usize), PATHS_INLINE> = SmallVec::from([(node, path_len)]);
    while let Some((node, path_len)) = pending.pop() {
        path.truncate(path_len);
        path.extend_from_slice(node.label());
        match node.below() {
            Below::Value(value) => visit(path, value)?,
            Below::Children(branch) => {
                pending.extend(branch.children().rev().map(|child| (child, path.len())));
            }
        }
    }
    ControlFlow::Continue(())
}

#[cfg(test)]
mod tests;
