//! Finds out whether a table has the columns that name a row's tenant. Tables from before 0.5.0 lack them.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error};

use super::errors::is_passing;

/// A customer's own column of such a name has a default, is generated, or has another type. It is left alone.
const QUERY: &str = "select coalesce(bool_or(attname = 'tenant'), false), coalesce(bool_or(attname = 'tenant_id'), false) \
    from pg_catalog.pg_attribute \
    where attrelid = to_regclass($1) and attname in ('tenant', 'tenant_id') and not atthasdef \
        and atttypid in ('text'::regtype, 'varchar'::regtype) and has_column_privilege(attrelid, attnum, 'insert')";

/// Columns that are added to a table are filled after so long.
const KNOWN_FOR: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct TenantColumns {
    slug: bool,
    id: bool,
}

impl TenantColumns {
    pub(super) const BOTH: Self = Self {
        slug: true,
        id: true,
    };

    /// To be appended to a list of columns.
    pub(super) const fn names(self) -> &'static str {
        match (self.slug, self.id) {
            (true, true) => ", tenant, tenant_id",
            (true, false) => ", tenant",
            (false, true) => ", tenant_id",
            (false, false) => "",
        }
    }
}

/// What the catalog has lately said of each table.
#[derive(Debug, Default)]
pub(super) struct KnownTables(HashMap<String, (TenantColumns, Instant)>);

impl KnownTables {
    pub(super) async fn columns(
        &mut self,
        client: &Client,
        quoted_table: &str,
    ) -> Result<TenantColumns, Error> {
        let is_current = |(_, at): &(TenantColumns, Instant)| at.elapsed() < KNOWN_FOR;
        if let Some((columns, _)) = self.0.get(quoted_table).copied().filter(is_current) {
            return Ok(columns);
        }
        let columns = match ask(client, quoted_table).await {
            // Some servers that speak PostgreSQL's protocol lack its catalog.
            Err(error) if !is_passing(&error) => TenantColumns::default(),
            outcome => outcome?,
        };
        self.0.retain(|_, known| is_current(known));
        self.0
            .insert(quoted_table.to_owned(), (columns, Instant::now()));
        Ok(columns)
    }

    /// After a failure, the table may have been changed.
    pub(super) fn forget(&mut self, quoted_table: &str) {
        self.0.remove(quoted_table);
    }
}

async fn ask(client: &Client, quoted_table: &str) -> Result<TenantColumns, Error> {
    let row = client
        .query_typed_one(QUERY, &[(&quoted_table, Type::TEXT)])
        .await?;
    Ok(TenantColumns {
        slug: row.try_get(0)?,
        id: row.try_get(1)?,
    })
}
