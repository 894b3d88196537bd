//! Notifications that the configuration changed. They do not say what changed: that is read by revision.

use sqlx::postgres::PgListener;

use crate::error::StoreError;
use crate::store::Store;

/// The channel that the outbox announces on (migration 0002).
const CHANNEL: &str = "tessera_config";

/// A connection that is notified of changes, whichever process commits them.
#[derive(Debug)]
pub struct ChangeListener(PgListener);

impl Store {
    /// Listens, with a connection of its own.
    pub async fn listen(&self) -> Result<ChangeListener, StoreError> {
        let mut listener = PgListener::connect_with(&self.pool).await?;
        listener.listen(CHANNEL).await?;
        Ok(ChangeListener(listener))
    }
}

impl ChangeListener {
    /// Waits for a notification. Also returns after a lost connection, since some may have been missed.
    pub async fn wait(&mut self) -> Result<(), StoreError> {
        self.0.try_recv().await?;
        Ok(())
    }
}
