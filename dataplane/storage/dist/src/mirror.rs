//! What a node of a cluster knows of dist, whether it has replicas or not: the node sessions of all shards, and the tries of the
//! tenants that it watches. Notices keep both current.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::RwLock;
use tessera_shard::{KeyRange, Watcher};
use tokio::sync::Notify;

use crate::key_map::KeyMap;
use crate::nodes::{Generation, Sessions};
use crate::notice::Notice;
use crate::tries::Memory;

/// The [`Watcher`] of dist.
#[derive(Debug)]
pub(crate) struct Mirror {
    sessions: RwLock<KeyMap<Sessions>>,
    /// Grows with each change of them.
    generation: Arc<Generation>,
    memory: Arc<Memory>,
    /// Notified when tries have become outdated.
    pub(crate) outdated: Notify,
}

impl Mirror {
    pub(crate) fn new(generation: Arc<Generation>, memory: Arc<Memory>) -> Self {
        Self {
            sessions: RwLock::default(),
            generation,
            memory,
            outdated: Notify::new(),
        }
    }

    /// Calls `read` with the node sessions of a key's shard.
    pub(crate) fn read_sessions<R>(&self, key: &[u8], read: impl FnOnce(&Sessions) -> R) -> R {
        read(self.sessions.read().get(key))
    }

    fn take<'n>(&self, keys: &KeyRange, notices: impl IntoIterator<Item = &'n [u8]>) {
        let mut changes = Vec::new();
        for notice in notices {
            match Notice::decode(notice) {
                Some(Notice::Route(change)) => changes.push(change),
                Some(Notice::Sessions(told)) => self.merge_sessions(keys, &told),
                None => {
                    tracing::warn!("a notice about routes cannot be decoded: they are read again");
                    self.note_outdated(keys);
                }
            }
        }
        // Empty tries stay until they are idle, because loading them again would cost a commit.
        self.memory.show(changes);
    }

    /// They are merged, because a summary may be newer than the notices after it.
    fn merge_sessions(&self, keys: &KeyRange, told: &Sessions) {
        for known in self.sessions.write().within(keys) {
            known.merge(told);
        }
        self.generation.advance();
    }

    fn note_outdated(&self, keys: &KeyRange) {
        self.memory.note_outdated(keys);
        self.outdated.notify_one();
    }
}

impl Watcher for Mirror {
    fn notify(&self, keys: &KeyRange, notices: &[Bytes]) {
        self.take(keys, notices.iter().map(Bytes::as_ref));
    }

    fn note_lost(&self, keys: &KeyRange, summary: Option<&[u8]>) {
        self.note_outdated(keys);
        self.take(keys, summary);
    }
}
