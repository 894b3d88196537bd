//! Tells the other members that this node has written, so that they refuse an older copy of its disk.

use std::time::Duration;

use tessera_cluster::Membership;
use tessera_shard::WeakEngine;
use tokio::time::sleep;

use super::rules::present;

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Every member stores each announcement, so the pause grows with the members.
const PAUSE_PER_MEMBER: Duration = Duration::from_millis(500);

/// Runs until the engine is closed. A node without a majority appends nothing, so a restored one cannot catch up by waiting.
pub(super) async fn announce(engine: WeakEngine, membership: Membership) {
    let mut announced = 0;
    while let Some(appends) = engine.upgrade().map(|engine| engine.appends()) {
        if appends == announced {
            sleep(LOOK_EVERY).await;
            continue;
        }
        announced = appends;
        membership.advance_life();
        let members = present(&membership.members().borrow()).count();
        sleep(PAUSE_PER_MEMBER * u32::try_from(members).unwrap_or(1)).await;
    }
}
