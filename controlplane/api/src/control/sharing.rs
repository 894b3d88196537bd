//! Keeps this process and the database up to date with each other, and so with the other control planes: the newest change,
//! what nodes have reported, and requests to nodes.
//!
//! Each part is woken by news, and also runs once in a [`PULSE`].

use std::sync::Arc;
use std::time::{Duration, Instant};

use tessera_outage::Outage;
use tessera_store::{NodeRow, StoreError};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use crate::app::push_source::head_of;
use crate::app::{App, FAILURES_TOLERATED};
use crate::nodes::forwarding;

/// How often the head is read without news, and signs of life of nodes are exchanged.
const PULSE: Duration = Duration::from_secs(1);
/// The shortest pause between two reads of the nodes, and between two writes.
const NODES_PAUSE: Duration = Duration::from_millis(50);
/// How long to wait before listening again after the database has failed.
const LISTEN_AGAIN: Duration = Duration::from_millis(250);
/// Names this work in the log.
const FOLLOWING_NEWS: &str = "following the news of the database";

/// One signal for each kind of [`News`](tessera_store::News). Much news of one kind delays no other kind.
#[derive(Debug, Default)]
struct Signals {
    config: Notify,
    nodes: Notify,
    forwarded: Notify,
}

/// Runs for ever.
pub(crate) async fn run(app: Arc<App>) {
    let signals = Signals::default();
    tokio::join!(
        Box::pin(follow_news(&app, &signals)),
        Box::pin(follow_head(&app, &signals.config)),
        Box::pin(follow_nodes(&app, &signals.nodes)),
        Box::pin(save_nodes(&app)),
        Box::pin(forwarding::run(&app, &signals.forwarded)),
    );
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
    let stored = nodes.iter().map(|row| row.node).collect();
    app.hub.keep_stored(&stored);
    for row in nodes {
        let silent_for = row.silent_for.saturating_sub(unwritten);
        let heard_at = now.checked_sub(silent_for).unwrap_or(now);
        let life = (row.node, row.incarnation);
        app.hub.take_from_other_process(life, row.report, heard_at);
    }
    app.propagation.take_from(&app.hub);
}

async fn follow_news(app: &App, signals: &Signals) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let failure = listen(app, signals, &outage).await;
        app.note_attempt(&outage, FOLLOWING_NEWS, &failure);
        sleep(LISTEN_AGAIN).await;
    }
}

async fn listen(app: &App, signals: &Signals, outage: &Outage) -> Result<(), StoreError> {
    let mut listener = app.store.listen().await?;
    loop {
        let news = listener.next().await?;
        app.note_attempt(outage, FOLLOWING_NEWS, &Ok(()));
        for (is_new, signal) in [
            (news.config, &signals.config),
            (news.nodes, &signals.nodes),
            (news.forwarded, &signals.forwarded),
        ] {
            if is_new {
                signal.notify_one();
            }
        }
    }
}

/// Changes that another process commits reach this one's streams at once.
async fn follow_head(app: &App, changed: &Notify) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        app.note_attempt(&outage, "reading the newest change", &read_head(app).await);
        pulse_or(changed.notified()).await;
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

/// Takes the reports that other processes have received.
async fn follow_nodes(app: &App, changed: &Notify) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let read = app
            .store
            .nodes()
            .await
            .map(|nodes| remember(app, nodes, Duration::ZERO));
        app.note_attempt(&outage, "reading the reports of nodes", &read);
        sleep(NODES_PAUSE).await;
        pulse_or(changed.notified()).await;
    }
}

/// Saves the reports that this process has received. A request with `?wait=applied` may wait for them in another one.
async fn save_nodes(app: &App) {
    let outage = Outage::after(FAILURES_TOLERATED);
    loop {
        app.note_attempt(
            &outage,
            "saving the reports of nodes",
            &save_unsaved(app).await,
        );
        sleep(NODES_PAUSE).await;
        pulse_or(app.hub.unsaved_progress()).await;
    }
}

async fn save_unsaved(app: &App) -> Result<(), StoreError> {
    for view in app.hub.take_unsaved() {
        let row = NodeRow {
            node: view.node,
            incarnation: view.incarnation,
            report: view.report,
            silent_for: view.last_seen_at.elapsed(),
        };
        app.store.save_node(&row).await?;
    }
    Ok(())
}

async fn pulse_or(news: impl Future<Output = ()>) {
    let _elapsed = timeout(PULSE, news).await;
}
