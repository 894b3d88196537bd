//! The pool and its transactions.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sqlx::postgres::{PgArguments, PgPoolOptions};
use sqlx::query::Query;
use sqlx::{
    AssertSqlSafe, Connection as _, Executor as _, PgConnection, PgPool, Postgres, Row as _,
};
use tessera_tenancy::{HistoryPoint, KeyId, OrganizationId, ServerKey, TenantId, encode_hex};

use crate::connect::connect;
use crate::error::StoreError;
use crate::pooler::{Statements, is_behind_pooler};
use crate::tls_relay::Relay;

/// The role that the product runs as.
const ROLE: &str = "tessera_app";
/// How long work in the background waits for a lock. It gives up before PostgreSQL looks for a deadlock, so that it never makes a
/// migration or a restore fail.
const BACKGROUND_LOCK_TIMEOUT: Duration = Duration::from_millis(300);
/// How long a transaction that only reads may wait for us, at least. Snapshots wait for slow nodes, and lock no row.
const READ_ONLY_IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// Connections at most behind a pooler. PgBouncer has 20 by default, and in session mode two control planes must fit in.
const POOLER_CONNECTIONS_MAX: u32 = 9;

/// Rows of one table that one step of purging or pruning deletes at most.
pub const STEP_ROWS_MAX: u32 = 1_000;

/// How to reach the database.
#[derive(Debug, Clone)]
pub struct StoreOptions {
    /// `postgres://user@host/database`. Its user may take the role `tessera_app`.
    pub url: String,
    /// Connections at most. Behind a pooler, the store may open fewer.
    pub connections_max: u32,
    /// How long a caller waits for a connection, and how long a statement may run. The other time-outs follow from it.
    pub timeout: Duration,
    /// Seals the secrets of token issuers, webhooks and identity providers.
    pub server_key: ServerKey,
}

/// The time-outs of one transaction.
#[derive(Debug, Clone, Copy)]
struct Timeouts {
    statement: Duration,
    /// How long a statement may wait for a row that another transaction holds.
    lock: Duration,
    /// How long the transaction may wait for us. A frozen control plane keeps its rows from the others for so long.
    idle: Duration,
}

impl Timeouts {
    fn new(statement: Duration) -> Self {
        Self {
            statement,
            lock: statement * 2 / 3,
            idle: statement * 2,
        }
    }
}

/// The database, as the restricted role. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Store {
    /// Its connections are the owner's, whom row security does not bind: only a [`Tx`] may touch a table.
    pub(crate) pool: PgPool,
    /// The pool connects through it, if there is one.
    _relay: Option<Arc<Relay>>,
    /// Whether any connection so far has led to a pooler. One may be put in place while this process runs.
    has_pooler: Arc<AtomicBool>,
    timeouts: Timeouts,
    pub(crate) server_key: Arc<ServerKey>,
}

/// What a transaction may see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum View {
    /// The rows of one tenant.
    Tenant(TenantId),
    /// The rows of these organizations, and which tenants they have. It sees nothing that is inside a tenant.
    Organizations(Vec<OrganizationId>),
    /// Every row: for requests that concern the whole installation.
    Platform,
    /// The one API key with this key id: to find out who is calling.
    Key(KeyId),
}

/// One transaction. Dropping it rolls it back.
#[derive(Debug)]
pub struct Tx {
    pub(crate) sql: Box<Statements>,
    /// The last change that it recorded for the nodes.
    pub(crate) recorded: Option<HistoryPoint>,
    /// See [`Tx::has_audit_entry`].
    pub(crate) has_audit_entry: bool,
    pub(crate) server_key: Arc<ServerKey>,
}

/// A point to which a transaction can go back.
#[derive(Debug)]
#[must_use]
pub struct Savepoint {
    recorded: Option<HistoryPoint>,
}

impl Store {
    /// Opens the pool and makes sure that row security binds its role.
    pub async fn open(options: StoreOptions) -> Result<Self, StoreError> {
        let (mut first, route) = Box::pin(connect(&options.url)).await?;
        let is_pooled = is_behind_pooler(&mut first).await?;
        first.close().await?;
        let mut connections_max = options.connections_max;
        if is_pooled {
            connections_max = connections_max.min(POOLER_CONNECTIONS_MAX);
            tracing::info!(
                connections_max,
                "the database is behind a connection pooler"
            );
        }
        let has_pooler = Arc::new(AtomicBool::new(is_pooled));
        let found_pooler = Arc::clone(&has_pooler);
        let pool = PgPoolOptions::new()
            .max_connections(connections_max)
            .acquire_timeout(options.timeout)
            .after_connect(move |connection, _| {
                let found_pooler = Arc::clone(&found_pooler);
                Box::pin(async move {
                    found_pooler.fetch_or(is_behind_pooler(connection).await?, Ordering::Relaxed);
                    Ok(())
                })
            })
            // Asked instead of the pool's own test, which costs as much.
            .test_before_acquire(false)
            .before_acquire(|connection, _| Box::pin(is_reusable(connection)))
            .connect_lazy_with(route.options);
        let store = Self {
            pool,
            _relay: route.relay.map(Arc::new),
            has_pooler,
            timeouts: Timeouts::new(options.timeout),
            server_key: Arc::new(options.server_key),
        };
        store.check_role().await?;
        Ok(store)
    }

    async fn check_role(&self) -> Result<(), StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let is_bound =
            sqlx::query_scalar!(r#"select row_security_active('tenants') as "is_bound!""#)
                .fetch_one(&mut *tx.sql)
                .await?;
        tx.commit().await?;
        let unbound = StoreError::Corrupt("the role, it could bypass row security");
        is_bound.then_some(()).ok_or(unbound)
    }

    /// Begins a transaction that sees what `view` says.
    pub async fn begin(&self, view: View) -> Result<Tx, StoreError> {
        self.begin_with("begin", self.timeouts, view).await
    }

    /// Begins a transaction that only reads, and whose statements all see the same rows.
    pub(crate) async fn begin_at_one_moment(&self, view: View) -> Result<Tx, StoreError> {
        let begin = "begin isolation level repeatable read read only";
        let mut timeouts = self.timeouts;
        timeouts.idle = timeouts.idle.max(READ_ONLY_IDLE_TIMEOUT);
        self.begin_with(begin, timeouts, view).await
    }

    /// Begins a transaction of the platform for work that is repeated if it fails. It does not wait long for a lock.
    pub async fn begin_in_background(&self) -> Result<Tx, StoreError> {
        let mut timeouts = self.timeouts;
        timeouts.lock = BACKGROUND_LOCK_TIMEOUT;
        self.begin_with("begin", timeouts, View::Platform).await
    }

    /// Role, time-outs and view are set with `begin`, in one round trip. If that fails, there is no transaction.
    async fn begin_with(
        &self,
        begin: &str,
        timeouts: Timeouts,
        view: View,
    ) -> Result<Tx, StoreError> {
        let [statement_ms, lock_ms, idle_ms] =
            [timeouts.statement, timeouts.lock, timeouts.idle].map(|time| time.as_millis());
        let statements = format!(
            "{begin}; set local role {ROLE}; set local statement_timeout = {statement_ms}; \
             set local lock_timeout = {lock_ms}; \
             set local idle_in_transaction_session_timeout = {idle_ms}; \
             set local tessera.key_terms = 'on'; {}",
            view.statements()
        );
        let sql = Statements {
            transaction: self.pool.begin_with(AssertSqlSafe(statements)).await?,
            are_cached: !self.has_pooler(),
        };
        Ok(Tx {
            sql: Box::new(sql),
            recorded: None,
            has_audit_entry: false,
            server_key: Arc::clone(&self.server_key),
        })
    }

    /// Whether the database is reached through a connection pooler.
    pub fn has_pooler(&self) -> bool {
        self.has_pooler.load(Ordering::Relaxed)
    }

    /// How many connections it opens at most.
    pub fn connections_max(&self) -> usize {
        self.pool.options().get_max_connections() as usize
    }

    /// Whether the database answers.
    pub async fn ping(&self) -> Result<(), StoreError> {
        self.begin(View::Platform).await?.commit().await
    }

    /// Closes every connection.
    pub async fn close(&self) {
        self.pool.close().await;
    }
}

impl View {
    /// The view of one organization.
    pub fn organization(id: OrganizationId) -> Self {
        Self::Organizations(vec![id])
    }

    /// The statements that give a transaction this view. Ids have only letters and digits, so nothing needs escaping.
    fn statements(&self) -> String {
        let [mut tenant, mut organizations, mut platform, mut key_id] =
            [const { String::new() }; 4];
        match self {
            Self::Tenant(id) => tenant = encode_hex(id.as_bytes()),
            Self::Organizations(ids) => {
                let ids: Vec<_> = ids.iter().map(|id| encode_hex(id.as_bytes())).collect();
                organizations = ids.join(",");
            }
            Self::Platform => platform.push_str("on"),
            Self::Key(id) => key_id = id.to_string(),
        }
        format!(
            "set local tessera.tenant = '{tenant}'; set local tessera.organizations = '{organizations}'; \
             set local tessera.platform = '{platform}'; set local tessera.key_id = '{key_id}'"
        )
    }
}

impl Tx {
    /// From here on sees the rows that `view` says, and no others.
    pub async fn set_view(&mut self, view: View) -> Result<(), StoreError> {
        self.sql.execute(AssertSqlSafe(view.statements())).await?;
        Ok(())
    }

    /// From here on, each statement is planned for its own parameters. One plan for all would not know which optional
    /// filters are given, and would read the rows of all customers.
    pub(crate) async fn plan_for_given_values(&mut self) -> Result<(), StoreError> {
        let statement = "set local plan_cache_mode = force_custom_plan";
        self.sql.execute(statement).await?;
        Ok(())
    }

    /// From here on, each statement has one plan for all parameters. A plan for the given ones would copy large arrays.
    pub(crate) async fn plan_for_any_values(&mut self) -> Result<(), StoreError> {
        let statement = "set local plan_cache_mode = force_generic_plan";
        self.sql.execute(statement).await?;
        Ok(())
    }

    /// Runs a statement. Returns how many rows it has written.
    pub(crate) async fn run(
        &mut self,
        statement: Query<'_, Postgres, PgArguments>,
    ) -> Result<u64, StoreError> {
        let done = statement.execute(&mut *self.sql).await?;
        Ok(done.rows_affected())
    }

    /// The last change that it recorded for the nodes.
    pub const fn recorded(&self) -> Option<HistoryPoint> {
        self.recorded
    }

    /// Notes the present point of the transaction, in place of an earlier one.
    pub async fn savepoint(&mut self) -> Result<Savepoint, StoreError> {
        self.sql.execute("savepoint attempt").await?;
        Ok(Savepoint {
            recorded: self.recorded,
        })
    }

    /// Undoes all since that point, also a failed statement, and frees the locks that were taken since.
    pub async fn roll_back_to(&mut self, savepoint: Savepoint) -> Result<(), StoreError> {
        self.sql.execute("rollback to savepoint attempt").await?;
        self.recorded = savepoint.recorded;
        Ok(())
    }

    /// The same for a point that was set after another one, to which a later [`Self::roll_back_to`] must lead.
    pub async fn release_rolled_back(&mut self, savepoint: Savepoint) -> Result<(), StoreError> {
        self.roll_back_to(savepoint).await?;
        self.sql.execute("release savepoint attempt").await?;
        Ok(())
    }

    /// Commits the transaction.
    pub async fn commit(self) -> Result<(), StoreError> {
        Ok(self.sql.transaction.commit().await?)
    }

    /// Rolls the transaction back.
    pub async fn rollback(self) -> Result<(), StoreError> {
        Ok(self.sql.transaction.rollback().await?)
    }
}

/// After a failover the same address leads to the new primary, but older connections may still lead to the old one. And a
/// caller that gave up during `begin` has left its transaction open. Such connections are closed.
async fn is_reusable(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let query =
        "select not pg_is_in_recovery() and transaction_timestamp() = statement_timestamp()";
    connection.fetch_one(query).await?.try_get(0)
}
