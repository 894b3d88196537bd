//! How old the newest backup of all nodes is.

use crate::error::StoreError;
use crate::store::{Store, Tx, View};

impl Store {
    /// Notes a finished backup by the moment of its oldest data, in Unix milliseconds. `None` stands for now, and so does a
    /// later moment: a node's wrong clock must not silence the alert.
    pub async fn note_backup(&self, oldest_ms: Option<u64>) -> Result<(), StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        tx.run(sqlx::query!(
            r#"insert into last_backup (data_at) values (to_timestamp(least($1, extract(epoch from now())::float8)))
            on conflict (is_only_row) do update set data_at = greatest(last_backup.data_at, excluded.data_at)"#,
            oldest_ms.map(|ms| ms as f64 / 1e3)
        ))
        .await?;
        tx.commit().await
    }
}

impl Tx {
    /// The age of the newest backup's oldest data, in seconds. Without a backup, that of the oldest tenant. `None`: there is neither.
    pub async fn backup_age(&mut self) -> Result<Option<f64>, StoreError> {
        let age = sqlx::query_scalar!(
            r#"select extract(epoch from now()
                - coalesce((select data_at from last_backup), (select min(created_at) from tenants)))::float8"#
        );
        Ok(age.fetch_one(&mut *self.sql).await?.map(|age| age.max(0.0)))
    }
}
