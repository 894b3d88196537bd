//! The frozen rows that this node keeps for others, which back up a spread tenant.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::TenantId;
use tokio::time::{Instant, sleep_until};

use crate::state::View;

/// A view is dropped when nobody has asked for it for this long.
pub(crate) const KEPT_FOR: Duration = Duration::from_secs(10);

/// Views of one store.
const VIEWS_MAX: usize = 1_024;

/// The views of one store, by tenant and number.
#[derive(Default)]
pub(crate) struct FrozenViews(Arc<Mutex<Views>>);

#[derive(Default)]
struct Views {
    kept: BTreeMap<(TenantId, u64), (Arc<View>, Instant)>,
    count: u64,
}

impl FrozenViews {
    /// Keeps a view, and returns its number. `None`: there are too many.
    pub(crate) fn keep(&self, tenant: TenantId, view: Arc<View>) -> Option<u64> {
        let mut views = self.0.lock();
        if views.kept.len() >= VIEWS_MAX {
            return None;
        }
        views.count += 1;
        let key = (tenant, views.count);
        views.kept.insert(key, (view, Instant::now() + KEPT_FOR));
        tokio::spawn(drop_when_unused(Arc::downgrade(&self.0), key));
        Some(views.count)
    }

    /// The view, which is kept for longer now.
    pub(crate) fn get(&self, tenant: TenantId, number: u64) -> Option<Arc<View>> {
        let mut views = self.0.lock();
        let (view, until) = views.kept.get_mut(&(tenant, number))?;
        *until = Instant::now() + KEPT_FOR;
        Some(Arc::clone(view))
    }

    pub(crate) fn clear(&self) {
        self.0.lock().kept.clear();
    }
}

async fn drop_when_unused(views: Weak<Mutex<Views>>, key: (TenantId, u64)) -> Option<()> {
    loop {
        let until = views.upgrade()?.lock().kept.get(&key)?.1;
        if until <= Instant::now() {
            return views.upgrade()?.lock().kept.remove(&key).map(drop);
        }
        sleep_until(until).await;
    }
}
