//! Tells the node that stored data is damaged.

use std::fmt;
use std::sync::Arc;

use tokio::sync::watch;

/// Remembers the first damage that an engine has found. It outlives an engine that fails to open. Cheap to clone.
///
/// Damage is what a restart does not repair: a wrong checksum, a shortened file, or a replica that differs from the others.
#[derive(Debug, Clone, Default)]
pub struct DamageMonitor(watch::Sender<Option<Arc<str>>>);

impl DamageMonitor {
    /// What is damaged, if anything was found.
    pub fn found(&self) -> Option<Arc<str>> {
        self.0.borrow().clone()
    }

    /// Waits until damage is found.
    pub async fn until_found(&self) -> Arc<str> {
        // This value is a sender, so the channel stays open.
        drop(self.0.subscribe().wait_for(Option::is_some).await);
        self.found().unwrap_or_default()
    }

    /// Only the first report is kept and logged, because each read of a damaged row repeats it.
    pub fn report(&self, what: &dyn fmt::Display) {
        let is_first = self.0.send_if_modified(|found| {
            let is_first = found.is_none();
            found.get_or_insert_with(|| what.to_string().into());
            is_first
        });
        if is_first {
            tracing::error!(%what, "this node has damaged data");
        }
    }
}
