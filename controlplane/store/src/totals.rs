//! Totals over all tenants. Triggers append each change of one as a row, so reading it does not grow with the tenants.

use std::collections::BTreeMap;

use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

impl Tx {
    /// What all tenants use together, by the name of the limit.
    pub async fn usage_of_all(&mut self) -> Result<BTreeMap<String, f64>, StoreError> {
        let rows = sqlx::query!(
            r#"select name, sum(amount)::float8 as "usage!" from platform_totals where name <> 'tenants' group by name"#
        )
        .fetch_all(&mut *self.sql)
        .await?;
        Ok(rows.into_iter().map(|row| (row.name, row.usage)).collect())
    }

    /// Replaces the oldest rows by one for each total. Returns how many it has replaced.
    pub(crate) async fn merge_totals(&mut self) -> Result<u64, StoreError> {
        let replaced = sqlx::query_scalar!(
            r#"with oldest as (
                    delete from platform_totals
                    where position = any(array(select position from platform_totals order by position limit $1))
                    returning name, amount),
                merged as (insert into platform_totals (name, amount)
                    select name, sum(amount) from oldest group by name having sum(amount) <> 0)
            select count(*) as "replaced!" from oldest"#,
            i64::from(STEP_ROWS_MAX)
        );
        unsigned(replaced.fetch_one(&mut *self.sql).await?)
    }
}
