//! Stops the whole node after the first storage failure: the node is "fenced".

use std::fmt;
use std::pin::pin;
use std::sync::Arc;

use tokio::sync::{Notify, watch};

use crate::error::damage::DamageMonitor;

/// Why the node was fenced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FenceCause {
    /// The operation that failed.
    pub during: &'static str,
    /// The text of the error.
    pub error: Arc<str>,
}

impl fmt::Display for FenceCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.during, self.error)
    }
}

/// Can be set once and never reset. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Fence(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    cause: watch::Sender<Option<FenceCause>>,
    /// For tasks of this crate, which are woken in the order in which they began to wait.
    tripped: Notify,
    damage: DamageMonitor,
}

impl Fence {
    pub(crate) fn new() -> Self {
        Self::reporting_to(DamageMonitor::default())
    }

    pub(crate) fn reporting_to(damage: DamageMonitor) -> Self {
        Self(Arc::new(Shared {
            cause: watch::Sender::new(None),
            tripped: Notify::new(),
            damage,
        }))
    }

    /// Where damage is reported. That alone does not fence the node.
    pub(crate) fn damage(&self) -> &DamageMonitor {
        &self.0.damage
    }

    /// Fences the node. Only the first cause is stored.
    pub(crate) fn trip(&self, during: &'static str, error: &dyn fmt::Display) {
        let is_first = self.0.cause.send_if_modified(|cause| {
            let is_first = cause.is_none();
            if is_first {
                *cause = Some(FenceCause {
                    during,
                    error: error.to_string().into(),
                });
            }
            is_first
        });
        if is_first {
            self.0.tripped.notify_waiters();
            tracing::error!(during, %error, "storage failed, the node is fenced");
        }
    }

    pub(crate) fn is_tripped(&self) -> bool {
        self.0.cause.borrow().is_some()
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<FenceCause>> {
        self.0.cause.subscribe()
    }

    /// Returns when the node is fenced.
    pub(crate) async fn tripped(&self) {
        let mut tripped = pin!(self.0.tripped.notified());
        // From here on the notification cannot be missed.
        tripped.as_mut().enable();
        if !self.is_tripped() {
            tripped.await;
        }
    }
}
