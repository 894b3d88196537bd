//! Finishes a salvage that has given up the routes: makes them again from the subscriptions of the stored sessions.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::time::Duration;

use tessera_frontend::Stores;
use tessera_inbox::RoutesCursor;
use tessera_shard::{Engine, Lag, LostRoutes};
use tokio::time::{sleep, timeout};

use crate::backup::add_next_routes;

/// A member that is alone elects itself and replays its logs within this time.
const CATCH_UP_MAX: Duration = Duration::from_mins(2);
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// Call it before any device is served. After a failure, the next start does it again.
pub(super) async fn make_again(
    shards: &Path,
    engine: &Engine,
    stores: &Stores,
) -> Result<(), Box<dyn Error>> {
    if !LostRoutes::is_noted(shards)? {
        return Ok(());
    }
    // Until then, a tenant whose first session is only in the log would be missed.
    timeout(CATCH_UP_MAX, until_caught_up(engine)).await?;
    stores.dist.skip_lost_sessions().await?;
    let (mut after, mut spread) = (None, BTreeSet::new());
    while let Some(id) = stores.inbox.tenants(after, 1)?.pop() {
        let tenant = id.whole();
        // One walk covers all partitions of a tenant.
        let is_new = !tenant.is_spread() || spread.insert(tenant);
        let mut next = is_new.then(RoutesCursor::default);
        while let Some(from) = next {
            next = add_next_routes(stores, tenant, from).await?;
        }
        after = Some(id);
    }
    tracing::warn!("the routes that a salvage has given up are made again from the sessions");
    Ok(LostRoutes::clear(shards)?)
}

async fn until_caught_up(engine: &Engine) {
    let is_caught_up = || engine.shards().iter().all(|one| one.lag == Lag::CaughtUp);
    while !is_caught_up() {
        sleep(LOOK_EVERY).await;
    }
}
