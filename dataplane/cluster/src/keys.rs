//! The keys that a member accepts: one, or more while the key of the cluster is being replaced.
//!
//! ```text
//! [old] ──Accept──> [old, new] ──Use──> [new, old] ──DropOthers──> [new]
//! ```
//! All members take a step before any takes the next one. So each always accepts what the others show, also if a
//! replacement stops half way.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::key::{ClusterKey, KeyError};

/// Each replacement that stops half way leaves a key, until one succeeds.
const KEYS_MAX: usize = 64;
const PEM_END: &str = "-----END PRIVATE KEY-----";

/// The keys of the cluster that a member accepts, and the one among them that it uses itself.
#[derive(Debug, Clone)]
pub struct ClusterKeys {
    used: Arc<ClusterKey>,
    others: Vec<Arc<ClusterKey>>,
}

/// A step towards a new key. Each can be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyStep {
    /// Accept certificates and tokens of this key, too.
    Accept,
    /// Show certificates of this key.
    Use,
    /// Accept no other key.
    DropOthers,
}

impl KeyStep {
    /// All steps, in their order.
    pub const ALL: [Self; 3] = [Self::Accept, Self::Use, Self::DropOthers];
}

impl ClusterKeys {
    /// The key with which this member makes certificates and tokens.
    pub fn used(&self) -> &ClusterKey {
        &self.used
    }

    /// The keys after a step. `None`: the step before is missing, or there are too many keys.
    pub fn after(&self, step: KeyStep, key: ClusterKey) -> Option<Self> {
        let mut next = self.clone();
        let is_used = self.used.secret() == key.secret();
        let other = next
            .others
            .iter_mut()
            .find(|other| other.secret() == key.secret());
        match step {
            KeyStep::Accept | KeyStep::Use if is_used => {}
            KeyStep::Accept if other.is_some() => {}
            KeyStep::Accept => next.others.push(Arc::new(key)),
            KeyStep::Use => std::mem::swap(&mut next.used, other?),
            KeyStep::DropOthers if is_used => next.others.clear(),
            KeyStep::DropOthers => return None,
        }
        (next.others.len() < KEYS_MAX).then_some(next)
    }

    /// Whether a replacement has begun and not ended.
    pub const fn is_changing(&self) -> bool {
        !self.others.is_empty()
    }

    pub(crate) fn accepted(&self) -> impl Iterator<Item = &ClusterKey> {
        std::iter::once(&self.used)
            .chain(&self.others)
            .map(Arc::as_ref)
    }

    /// Reads private keys. The first one is used.
    pub(crate) fn from_pem(text: &str) -> Result<Self, KeyError> {
        let read = |block| ClusterKey::from_pem(block).map(Arc::new);
        let mut blocks = text.trim().split_inclusive(PEM_END);
        Ok(Self {
            used: read(blocks.next().unwrap_or_default())?,
            others: blocks.map(read).collect::<Result<_, _>>()?,
        })
    }

    pub(crate) fn to_pem(&self) -> String {
        self.accepted().map(ClusterKey::to_pem).collect()
    }
}

impl From<Arc<ClusterKey>> for ClusterKeys {
    fn from(used: Arc<ClusterKey>) -> Self {
        Self {
            used,
            others: Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_count_only_in_their_order_and_can_be_repeated_after_a_restart() {
        let [old, new] = [(); 2].map(|()| ClusterKey::generate().unwrap().to_pem());
        let after = |stored: &str, step| {
            let keys = ClusterKeys::from_pem(stored).unwrap();
            Some(
                keys.after(step, ClusterKey::from_pem(&new).unwrap())?
                    .to_pem(),
            )
        };
        let states = [
            old.clone(),
            format!("{old}{new}"),
            format!("{new}{old}"),
            new.clone(),
        ];
        for (step, pair) in KeyStep::ALL.into_iter().zip(states.windows(2)) {
            assert_eq!(after(&pair[0], step).as_ref(), Some(&pair[1]));
            assert_eq!(after(&pair[1], step).as_ref(), Some(&pair[1]));
        }
        assert_eq!(after(&states[0], KeyStep::Use), None);
        assert_eq!(after(&states[1], KeyStep::DropOthers), None);
    }
}
