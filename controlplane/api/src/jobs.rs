//! Background jobs: news from the database, reports of nodes, ending overrides, deleting expired rows and those of
//! deleted tenants.
//!
//! Every control plane runs all of them, without a leader: reading changes nothing, each saves only
//! the reports that it received, and deleting an expired row twice does no harm.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tessera_store::{NodeRow, StoreError};

use crate::app::App;
use crate::list::unix_now;
use crate::push_source::head_of;

/// How often the head is read without news, and reports of nodes are exchanged.
const PULSE: Duration = Duration::from_secs(1);
/// How often expired rows are deleted.
const PRUNE_EVERY: Duration = Duration::from_secs(60);
/// How long to wait before listening again after the connection was lost.
const LISTEN_AGAIN: Duration = Duration::from_secs(1);

/// Starts the jobs; they end when the process stops.
pub(crate) fn start(app: &Arc<App>) {
    spawn(app, follow_news(app.clone()));
    spawn(app, pulse(app.clone()));
    spawn(app, prune(app.clone()));
    spawn(app, purge_deleted_tenants(app.clone()));
    spawn(app, end_overrides(app.clone()));
}

/// Tells the hub at the start which nodes the database knows. While no control plane ran, or since
/// the backup was made, nobody recorded which nodes are live. So those that were live last count as
/// live until they have had time to connect.
pub(crate) async fn expect_nodes(app: &App) -> Result<(), StoreError> {
    let nodes = app.store.nodes().await?;
    let unwritten = nodes.iter().map(|row| row.silent_for).min();
    remember(app, nodes, unwritten.unwrap_or_default());
    Ok(())
}

/// `unwritten`: for how long nobody recorded which nodes are live.
fn remember(app: &App, nodes: Vec<NodeRow>, unwritten: Duration) {
    let now = Instant::now();
    for row in nodes {
        let silent_for = row.silent_for.saturating_sub(unwritten);
        let heard_at = now.checked_sub(silent_for).unwrap_or(now);
        let life = (row.node, row.incarnation);
        app.hub.take_from_other_process(life, row.report, heard_at);
    }
    app.propagation.take_from(&app.hub);
}

fn spawn(app: &Arc<App>, job: impl Future<Output = ()> + Send + 'static) {
    let stopping = app.stopping.clone();
    app.tasks
        .spawn(async move { stopping.run_until_cancelled(job).await });
}

/// Changes that another process commits reach this one's streams at once.
async fn follow_news(app: Arc<App>) {
    loop {
        if let Err(error) = listen(&app).await {
            tracing::debug!(%error, "no news from the database");
        }
        tokio::time::sleep(LISTEN_AGAIN).await;
    }
}

async fn listen(app: &App) -> Result<(), StoreError> {
    let mut news = app.store.listen().await?;
    loop {
        read_head(app).await?;
        news.wait().await?;
    }
}

/// Reads where the configuration stands. A standby may have taken the database's place since the last time,
/// or a backup may have been restored, with nothing else to show it.
async fn read_head(app: &App) -> Result<(), StoreError> {
    let before = app.hub.head();
    let read = head_of(app.store.config_head().await?);
    if app.hub.update_head(&before, read) {
        tracing::warn!(
            revision_before = %before.newest,
            revision = %read.newest,
            "the database has lost changes of the configuration: it was restored, or a standby took its \
             place. Nodes that have them get the configuration as it is now"
        );
    }
    Ok(())
}

/// Notifications may be lost with their connection, so the head is read now and then as well.
async fn pulse(app: Arc<App>) {
    loop {
        if let Err(error) = exchange(&app).await {
            tracing::debug!(%error, "nothing exchanged with the database");
        }
        tokio::time::sleep(PULSE).await;
    }
}

async fn exchange(app: &App) -> Result<(), StoreError> {
    read_head(app).await?;
    for view in app.hub.take_unsaved() {
        let row = NodeRow {
            node: view.node,
            incarnation: view.incarnation,
            report: view.report,
            silent_for: view.last_seen_at.elapsed(),
        };
        app.store.save_node(&row).await?;
    }
    // Reports that other processes received.
    remember(app, app.store.nodes().await?, Duration::ZERO);
    Ok(())
}

async fn end_overrides(app: Arc<App>) {
    loop {
        tokio::time::sleep(PULSE).await;
        if let Err(error) = end_overrides_once(&app).await {
            tracing::debug!(%error, "ended overrides are removed later");
        }
    }
}

async fn end_overrides_once(app: &App) -> Result<(), StoreError> {
    let now = unix_now();
    for tenant in app.store.tenants_with_ended_overrides(now).await? {
        if let Some(change) = app.store.remove_ended_overrides(tenant, now).await? {
            app.hub.note_commit(change);
        }
    }
    Ok(())
}

async fn purge_deleted_tenants(app: Arc<App>) {
    loop {
        let began = Instant::now();
        let pause = match app.store.purge_deleted_tenant().await {
            // So a long purge leaves the database alone for half of the time.
            Ok(true) => began.elapsed(),
            Ok(false) => PULSE,
            Err(error) => {
                tracing::debug!(%error, "the rows of deleted tenants are purged later");
                PULSE
            }
        };
        tokio::time::sleep(pause).await;
    }
}

async fn prune(app: Arc<App>) {
    loop {
        tokio::time::sleep(PRUNE_EVERY).await;
        app.request_rates.forget_idle(Instant::now());
        match app.store.prune().await {
            Ok(0) => {}
            Ok(rows) => tracing::debug!(rows, "forgot what has run out"),
            Err(error) => tracing::debug!(%error, "nothing pruned"),
        }
    }
}
