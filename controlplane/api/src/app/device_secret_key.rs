//! Chooses the key of `server.key` under which new secrets of devices are stored.
//!
//! That is the first one. But while the file is replaced on one machine after the other, some nodes may lack it, and would refuse
//! those secrets. So it is the first key that all nodes have.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use tessera_push::nodes::LIVE_FOR;
use tessera_store::{CheckInRow, StoreError, Tx};
use tessera_tenancy::{KeyFingerprint, NodeId, SecretDigest, ServerKey};

#[derive(Debug)]
pub(crate) struct DeviceSecretKey {
    keys: ServerKey,
    /// The position of the chosen one.
    chosen: AtomicUsize,
}

impl DeviceSecretKey {
    pub(crate) const fn new(keys: ServerKey) -> Self {
        Self {
            keys,
            chosen: AtomicUsize::new(0),
        }
    }

    /// The position of the chosen key in the file, from 0.
    pub(crate) fn position(&self) -> usize {
        self.chosen.load(Ordering::Relaxed)
    }

    pub(crate) fn digest(&self, secret: &[u8]) -> SecretDigest {
        let digest = self.keys.digests(secret).nth(self.position());
        digest.unwrap_or_else(|| self.keys.digest(secret))
    }

    /// Chooses again, by the check-ins of the nodes that are not `gone`.
    pub(crate) async fn choose(
        &self,
        tx: &mut Tx,
        gone: &BTreeSet<NodeId>,
    ) -> Result<(), StoreError> {
        let own = self.keys.short_fingerprints();
        if own.len() == 1 {
            return Ok(());
        }
        let mut nodes = tx.check_ins().await?;
        nodes.retain(|row| !gone.contains(&row.node));
        let chosen = first_common_key(&own, nodes).unwrap_or(0);
        if self.chosen.swap(chosen, Ordering::Relaxed) == chosen {
            return Ok(());
        }
        if chosen == 0 {
            tracing::warn!(
                "new secrets of devices are stored under the first key of server.key again"
            );
        } else {
            tracing::warn!(
                "a node lacks the first key of server.key, so new secrets of devices are stored under a former one"
            );
        }
        Ok(())
    }
}

fn first_common_key(own: &[KeyFingerprint], mut nodes: Vec<CheckInRow>) -> Option<usize> {
    let has = |row: &CheckInRow, key: &KeyFingerprint| row.profile.server_keys.contains(key);
    // No choice helps a node that has none of the keys.
    nodes.retain(|row| own.iter().any(|key| has(row, key)));
    // Silence counts from the latest check-in, because none is recorded while no control plane runs.
    let latest = nodes.iter().map(|row| row.silent_for).min()?;
    nodes.retain(|row| row.silent_for <= latest + LIVE_FOR);
    own.iter()
        .position(|key| nodes.iter().all(|row| has(row, key)))
}
