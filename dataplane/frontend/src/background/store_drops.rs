//! Has the inbox store the [drops of integrations](crate::counts::integration_drops) that this node has counted.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{sleep, timeout};

use crate::counts::integration_drops::DropsKey;
use crate::state::FrontendState;

/// How long drops are collected for one command.
const COLLECT_FOR: Duration = Duration::from_secs(1);
/// How long a shutdown waits for the last commands.
const LAST_STORE_MAX: Duration = Duration::from_secs(1);

/// Works until shutdown.
pub(crate) async fn run(state: Arc<FrontendState>) {
    let storing = async {
        loop {
            state.counts.integration_drops.until_any().await;
            sleep(COLLECT_FOR).await;
            // Each has its own task, so that a shard without a leader delays no other tenants.
            for (key, count) in state.counts.integration_drops.take() {
                state.detach(store(Arc::clone(&state), key, count));
            }
        }
    };
    state.shutdown.run_until_cancelled(Box::pin(storing)).await;
}

/// Call it when all connections have ended, because their ends drop messages too.
pub(crate) async fn store_last(state: &Arc<FrontendState>) {
    let drops = state.counts.integration_drops.take().into_iter();
    let storing = drops.map(|(key, count)| store(Arc::clone(state), key, count));
    if timeout(LAST_STORE_MAX, join_all(storing)).await.is_err() {
        tracing::warn!("the last drops of some integrations are not counted");
    }
}

/// A command with an unknown outcome is repeated: a count that is too high does less harm than a loss that nobody sees.
async fn store(state: Arc<FrontendState>, key @ (partition, integration): DropsKey, count: u64) {
    let integrations = state.inbox.integrations();
    let stored = integrations.count_dropped(partition, integration, count);
    if let Err(error) = stored.await
        && state.config.tenant(partition.whole()).is_some()
    {
        tracing::debug!(tenant = %partition, %error, "the drops of an integration are stored later");
        state.counts.integration_drops.add(key, count);
    }
}
