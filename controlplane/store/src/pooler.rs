//! What a connection pooler such as PgBouncer needs.
//!
//! A pooler may run each transaction in another session of PostgreSQL, which other clients use in between. So the store
//! leaves nothing in a session: role and time-outs are set in each transaction, and behind a pooler prepared statements
//! have no names.

use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use sqlx::error::BoxDynError;
use sqlx::postgres::{PgArguments, PgListener, PgQueryResult, PgRow, PgStatement, PgTypeInfo};
use sqlx::{
    Describe, Either, Execute, Executor, PgConnection, PgPool, Postgres, Row as _, SqlStr,
    Transaction,
};

/// How often a connection must find its session untouched before it counts as its own.
const SESSION_TEST_ROUNDS: usize = 32;

/// Whether a pooler stands between this connection and PostgreSQL.
///
/// The driver sends these parameters when it connects, and PostgreSQL then names the client as their source. A pooler has
/// opened its sessions before, and can only `set` them.
pub(crate) async fn is_behind_pooler(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let query = "select bool_or(source <> 'client') from pg_settings
        where name in ('application_name', 'DateStyle', 'TimeZone')";
    connection.fetch_one(query).await?.try_get(0)
}

/// Whether the listener has a session of its own, as in session mode. The test leaves nothing in any session.
///
/// In transaction mode, a pooler hands out either the session that was freed last, which the other connection then gets, or
/// each in turn, so that the listener gets two. Other clients can hide that in one round, but hardly in all.
pub(crate) async fn keeps_sessions(
    listener: &mut PgListener,
    pool: &PgPool,
) -> Result<bool, sqlx::Error> {
    let mut other = pool.acquire().await?;
    let own = session_id(&mut *listener).await?;
    for _ in 0..SESSION_TEST_ROUNDS {
        if session_id(&mut *listener).await? != own
            || session_id(&mut *listener).await? != own
            || session_id(&mut *other).await? == own
        {
            return Ok(false);
        }
    }
    Ok(true)
}

fn session_id<'c>(
    connection: impl Executor<'c, Database = Postgres> + 'c,
) -> BoxFuture<'c, Result<i32, sqlx::Error>> {
    let row = connection.fetch_one("select pg_backend_pid()");
    Box::pin(async { row.await?.try_get(0) })
}

/// Runs the statements of one transaction.
#[derive(Debug)]
pub(crate) struct Statements {
    pub(crate) transaction: Transaction<'static, Postgres>,
    /// Statements are prepared once for each connection, under a name. Otherwise each takes one more round trip.
    pub(crate) are_cached: bool,
}

impl<'c> Executor<'c> for &'c mut Statements {
    type Database = Postgres;

    fn fetch_many<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxStream<'e, Result<Either<PgQueryResult, PgRow>, sqlx::Error>>
    where
        'c: 'e,
        E: 'q + Execute<'q, Postgres>,
    {
        let is_cached = self.are_cached;
        Executor::fetch_many(&mut *self.transaction, MaybeCached { query, is_cached })
    }

    fn fetch_optional<'e, 'q: 'e, E>(
        self,
        query: E,
    ) -> BoxFuture<'e, Result<Option<PgRow>, sqlx::Error>>
    where
        'c: 'e,
        E: 'q + Execute<'q, Postgres>,
    {
        let is_cached = self.are_cached;
        Executor::fetch_optional(&mut *self.transaction, MaybeCached { query, is_cached })
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [PgTypeInfo],
    ) -> BoxFuture<'e, Result<PgStatement, sqlx::Error>>
    where
        'c: 'e,
    {
        Executor::prepare_with(&mut *self.transaction, sql, parameters)
    }

    fn describe<'e>(self, sql: SqlStr) -> BoxFuture<'e, Result<Describe<Postgres>, sqlx::Error>>
    where
        'c: 'e,
    {
        Executor::describe(&mut *self.transaction, sql)
    }
}

/// A query whose statement gets a name only if it is cached. The driver has no such switch for a whole connection.
struct MaybeCached<E> {
    query: E,
    is_cached: bool,
}

impl<'q, E: Execute<'q, Postgres>> Execute<'q, Postgres> for MaybeCached<E> {
    fn sql(self) -> SqlStr {
        self.query.sql()
    }

    fn statement(&self) -> Option<&PgStatement> {
        self.query.statement()
    }

    fn take_arguments(&mut self) -> Result<Option<PgArguments>, BoxDynError> {
        self.query.take_arguments()
    }

    fn persistent(&self) -> bool {
        self.is_cached && self.query.persistent()
    }
}
