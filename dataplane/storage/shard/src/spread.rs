//! Whether the cluster has spread tenants. Until it has, a node does nothing for them.

use std::sync::Arc;

use tokio::sync::watch;

use crate::layout::Layout;

/// The present layout of the cluster.
pub(crate) type Layouts = watch::Receiver<Arc<Layout>>;

/// What a node needs in order to find the partitions of spread tenants.
#[derive(Debug, Default)]
pub(crate) struct SpreadTenants(watch::Sender<Known>);

#[derive(Debug, Default)]
struct Known {
    /// This process has heard of one.
    exist: bool,
    layouts: Option<Layouts>,
}

impl SpreadTenants {
    pub(crate) fn exist(&self) -> bool {
        self.0.borrow().exist
    }

    pub(crate) fn note_one(&self) {
        if !self.exist() {
            self.0.send_modify(|known| known.exist = true);
        }
    }

    pub(crate) fn set_layouts(&self, layouts: Layouts) {
        self.0.send_modify(|known| known.layouts = Some(layouts));
    }

    /// Returns when there is a spread tenant, and the other nodes are known.
    pub(crate) async fn until_needed(&self) -> Option<Layouts> {
        let mut changes = self.0.subscribe();
        let known = changes.wait_for(|known| known.exist && known.layouts.is_some());
        known.await.ok()?.layouts.clone()
    }
}
