//! Whether the cluster has spread tenants. Until it has, a node does nothing for them.

use std::sync::Arc;

use tokio::sync::{SetOnce, watch};

use crate::layout::Layout;

/// The present layout of the cluster.
pub(crate) type Layouts = watch::Receiver<Arc<Layout>>;

/// What a node needs in order to find the partitions of spread tenants.
#[derive(Debug, Default)]
pub(crate) struct SpreadTenants {
    /// Set when this process has heard of one.
    exist: SetOnce<()>,
    layouts: SetOnce<Layouts>,
}

impl SpreadTenants {
    pub(crate) fn exist(&self) -> bool {
        self.exist.initialized()
    }

    pub(crate) fn note_one(&self) {
        self.exist.set(()).unwrap_or_default();
    }

    /// The first call counts.
    pub(crate) fn set_layouts(&self, layouts: Layouts) {
        self.layouts.set(layouts).unwrap_or_default();
    }

    /// Returns when there is a spread tenant, and the other nodes are known.
    pub(crate) async fn until_needed(&self) -> Layouts {
        self.exist.wait().await;
        self.layouts.wait().await.clone()
    }
}
