//! Finds out why the pool gets no connection.

use sqlx::{ConnectOptions as _, Connection as _};

use crate::error::StoreError;
use crate::store::Store;

impl Store {
    /// Opens one connection beside the pool, and returns its error. The pool itself only says that it has timed out.
    pub async fn connect_error(&self) -> Option<StoreError> {
        let closed = match self.pool.connect_options().connect().await {
            Ok(connection) => connection.close().await,
            Err(error) => Err(error),
        };
        closed.err().map(StoreError::from)
    }
}
