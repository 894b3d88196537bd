//! A lock for each client identifier: attaches of one client happen one after another. Different clients
//! do not wait for each other.

use std::collections::hash_map::RandomState;
use std::sync::Arc;

use hashbrown::HashTable;
use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;

use crate::owners::{SessionKey, hash_of_client};

/// Tasks that may hold or wait for the lock of one client.
const WAITING_MAX: usize = 16;

type Lock = Arc<tokio::sync::Mutex<()>>;

/// The locks that some task holds or waits for.
#[derive(Debug, Default)]
pub(crate) struct ClientLocks {
    hasher: RandomState,
    locks: Mutex<HashTable<(SessionKey, Lock)>>,
}

/// Too many tasks wait for the lock of this client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Contended {
    pub(crate) waiting: usize,
}

/// The caller holds the lock of a client until this is dropped.
#[derive(Debug)]
pub(crate) struct ClientLock<'a> {
    all: &'a ClientLocks,
    key: &'a SessionKey,
    hash: u64,
    guard: Option<OwnedMutexGuard<()>>,
}

impl ClientLocks {
    /// Waits for the lock of a client.
    pub(crate) async fn lock<'a>(
        &'a self,
        key: &'a SessionKey,
    ) -> Result<ClientLock<'a>, Contended> {
        let hash = self.hash(key);
        let client_lock = self.lock_of(key, hash)?;
        // Made before the wait: if the wait is cancelled, dropping this removes the unused lock.
        let mut held = ClientLock {
            all: self,
            key,
            hash,
            guard: None,
        };
        held.guard = Some(client_lock.lock_owned().await);
        Ok(held)
    }

    /// Whether a task holds the lock of this client or waits for it.
    pub(crate) fn is_held(&self, key: &SessionKey) -> bool {
        let hash = self.hash(key);
        self.locks.lock().find(hash, |(of, _)| of == key).is_some()
    }

    fn hash(&self, key: &SessionKey) -> u64 {
        hash_of_client(&self.hasher, key.tenant(), key.client())
    }

    fn lock_of(&self, key: &SessionKey, hash: u64) -> Result<Lock, Contended> {
        let mut locks = self.locks.lock();
        let entry = locks.entry(hash, |(of, _)| of == key, |(of, _)| self.hash(of));
        let entry = entry.or_insert_with(|| (key.clone(), Lock::default()));
        let client_lock = Arc::clone(&entry.get().1);
        // Without the handles of the map and of this task.
        let waiting = Arc::strong_count(&client_lock) - 2;
        if waiting >= WAITING_MAX {
            return Err(Contended { waiting });
        }
        Ok(client_lock)
    }
}

impl Drop for ClientLock<'_> {
    fn drop(&mut self) {
        let mut locks = self.all.locks.lock();
        self.guard = None;
        // Handles are made only while the map is locked. So if the map has the only one, nobody can take another.
        let is_unused = |(of, lock): &(_, Lock)| of == self.key && Arc::strong_count(lock) == 1;
        if let Ok(unused) = locks.find_entry(self.hash, is_unused) {
            unused.remove();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::TenantId;

    fn key(client: &str) -> SessionKey {
        SessionKey::of_bytes(TenantId::from_bytes([1; 16]), client.as_bytes())
    }

    #[tokio::test]
    async fn a_client_has_one_lock_that_is_removed_after_use() {
        let clients = ClientLocks::default();
        let (a, b) = (key("a"), key("b"));
        let first = clients.lock(&a).await.unwrap();
        let _other = clients.lock(&b).await.unwrap();
        let mut second = Box::pin(clients.lock(&a));
        assert!(futures_poll(second.as_mut()).is_none());
        drop(first);
        drop(second.await.unwrap());
        assert_eq!(clients.locks.lock().len(), 1);
    }

    #[tokio::test]
    async fn a_cancelled_wait_leaves_no_lock() {
        let clients = ClientLocks::default();
        let a = key("a");
        let first = clients.lock(&a).await.unwrap();
        let mut second = Box::pin(clients.lock(&a));
        assert!(futures_poll(second.as_mut()).is_none());
        drop(second);
        drop(first);
        assert!(clients.locks.lock().is_empty());
    }

    #[tokio::test]
    async fn too_many_waiting_tasks_are_refused() {
        let clients = ClientLocks::default();
        let a = key("a");
        let _first = clients.lock(&a).await.unwrap();
        let mut waiting: Vec<_> = (1..WAITING_MAX)
            .map(|_| Box::pin(clients.lock(&a)))
            .collect();
        for waiter in &mut waiting {
            assert!(futures_poll(waiter.as_mut()).is_none());
        }
        assert_eq!(
            clients.lock(&a).await.unwrap_err(),
            Contended {
                waiting: WAITING_MAX
            }
        );
    }

    fn futures_poll<F: Future>(future: std::pin::Pin<&mut F>) -> Option<F::Output> {
        let mut cx = std::task::Context::from_waker(std::task::Waker::noop());
        match future.poll(&mut cx) {
            std::task::Poll::Ready(output) => Some(output),
            std::task::Poll::Pending => None,
        }
    }
}
