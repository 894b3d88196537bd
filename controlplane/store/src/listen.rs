//! Tells a control plane that another one has written something that it needs. It does not say what: that is read.
//!
//! It listens for notifications, and polls now and then. Behind a pooler in transaction mode it only polls, and more often:
//! LISTEN would succeed there, but its notifications would go to whichever client has the session next.

use std::time::Duration;

use sqlx::postgres::PgListener;
use tokio::time::{Instant, sleep_until};

use crate::error::StoreError;
use crate::pooler::keeps_sessions;
use crate::store::Store;

/// The channels that the triggers of migrations 0002 and 0021 notify.
const CONFIG_CHANNEL: &str = "tessera_config";
const NODES_CHANNEL: &str = "tessera_nodes";
const FORWARDED_CHANNEL: &str = "tessera_forwarded";

/// How often the database is polled if notifications do not arrive.
const POLL_EVERY: Duration = Duration::from_millis(50);
/// How often it is polled if they do. Their connection can break without a sign.
const POLL_BESIDE_NOTIFICATIONS_EVERY: Duration = Duration::from_millis(250);

/// What is worth reading again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct News {
    /// The configuration has changed.
    pub config: bool,
    /// A node has appeared or restarted, or has applied a change.
    pub nodes: bool,
    /// A request to a node, or a response, waits to be taken.
    pub forwarded: bool,
}

/// Waits for [`News`].
#[derive(Debug)]
pub struct NewsListener {
    store: Store,
    /// `None` behind a pooler in transaction mode.
    notifications: Option<PgListener>,
    poll_at: Instant,
    /// What the last poll has found.
    polled: Option<Polled>,
}

#[derive(Debug)]
struct Polled {
    revision: i64,
    nodes_digest: String,
    has_forwarded: bool,
}

impl Store {
    /// Begins to listen. That keeps one connection, if notifications arrive.
    pub async fn listen(&self) -> Result<NewsListener, StoreError> {
        Ok(NewsListener {
            store: self.clone(),
            notifications: self.subscribe().await?,
            poll_at: Instant::now(),
            polled: None,
        })
    }

    async fn subscribe(&self) -> Result<Option<PgListener>, StoreError> {
        let mut listener = PgListener::connect_with(&self.pool).await?;
        // The next connection may lead to a pooler in another mode.
        listener.eager_reconnect(false);
        if self.has_pooler() && !keeps_sessions(&mut listener, &self.pool).await? {
            tracing::info!(every = ?POLL_EVERY, "the pooler is in transaction mode, so the database is polled");
            return Ok(None);
        }
        let channels = [CONFIG_CHANNEL, NODES_CHANNEL, FORWARDED_CHANNEL];
        listener.listen_all(channels).await?;
        Ok(Some(listener))
    }
}

impl NewsListener {
    /// Whether it gets notifications.
    pub const fn is_notified(&self) -> bool {
        self.notifications.is_some()
    }

    /// Waits for a notification or for the next poll, which may find nothing new.
    pub async fn next(&mut self) -> Result<News, StoreError> {
        let poll_is_due = sleep_until(self.poll_at);
        match &mut self.notifications {
            Some(listener) => tokio::select! {
                received = listener.try_recv() => match received? {
                    Some(notification) => return Ok(News::of_channel(notification.channel())),
                    // The connection is lost, and perhaps some notifications.
                    None => *self = self.store.listen().await?,
                },
                () = poll_is_due => {}
            },
            None => poll_is_due.await,
        }
        self.poll().await
    }

    async fn poll(&mut self) -> Result<News, StoreError> {
        let mut tx = self.store.begin_in_background().await?;
        let now = sqlx::query_as!(
            Polled,
            r#"select revision,
                (select encode(sha256(convert_to(
                    coalesce(string_agg(concat_ws(' ', node_id, incarnation, applied_revision), ',' order by node_id), ''),
                    'UTF8')), 'hex')
                from nodes where last_seen_at > now() - interval '5 seconds') as "nodes_digest!",
                exists (select from node_requests where expires_at > now())
                    or exists (select from node_responses where expires_at > now()) as "has_forwarded!"
            from config_head"#
        )
        .fetch_one(&mut *tx.sql)
        .await?;
        tx.commit().await?;
        let before = self.polled.as_ref();
        let news = News {
            config: before.is_none_or(|before| before.revision != now.revision),
            nodes: before.is_none_or(|before| before.nodes_digest != now.nodes_digest),
            forwarded: now.has_forwarded,
        };
        let next_in = if self.is_notified() {
            POLL_BESIDE_NOTIFICATIONS_EVERY
        } else {
            POLL_EVERY
        };
        (self.polled, self.poll_at) = (Some(now), Instant::now() + next_in);
        Ok(news)
    }
}

impl News {
    fn of_channel(channel: &str) -> Self {
        Self {
            config: channel == CONFIG_CHANNEL,
            nodes: channel == NODES_CHANNEL,
            forwarded: channel == FORWARDED_CHANNEL,
        }
    }
}
