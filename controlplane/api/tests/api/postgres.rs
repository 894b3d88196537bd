//! The database of a test, on the server that all tests share.

use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::Duration;

use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use tessera_test_postgres::program;
use tessera_test_postgres::shared::TestDatabase;

#[derive(Clone)]
pub(crate) struct Database(tessera_test_postgres::Database);

impl Database {
    /// A database without tables.
    pub(crate) async fn create() -> Self {
        Self::until_test_ends(TestDatabase::empty).await
    }

    /// A database with all tables.
    pub(crate) async fn migrated() -> Self {
        Self::until_test_ends(TestDatabase::migrated).await
    }

    /// A test may keep only the address. So the database lives as long as the test's runtime, and not as long as this value.
    async fn until_test_ends(create: fn() -> anyhow::Result<TestDatabase>) -> Self {
        let in_use = tokio::task::spawn_blocking(create).await.unwrap().unwrap();
        let database = Self(in_use.clone());
        tokio::spawn(async move {
            let _in_use = in_use;
            std::future::pending::<()>().await;
        });
        database
    }

    /// Runs what `pg_dump --inserts` wrote.
    pub(crate) async fn load(&self, dump: &Path) {
        let mut owner = self.owner().await;
        let role = "do $$ begin create role tessera_app nologin; \
                    exception when duplicate_object or unique_violation then null; end $$";
        sqlx::query(role).execute(&mut owner).await.unwrap();
        let text = std::fs::read_to_string(dump).unwrap();
        // Lines with a backslash speak to psql.
        let lines = text.lines().filter(|line| !line.starts_with('\\'));
        let statements = lines.collect::<Vec<_>>().join("\n");
        let run = sqlx::raw_sql(AssertSqlSafe(statements));
        run.execute(&mut owner).await.unwrap();
    }

    /// Gives the database to an ordinary role, which may take the application's but nothing else,
    /// and returns its address.
    pub(crate) async fn give_to_ordinary_owner(&self) -> String {
        let mut owner = self.owner().await;
        let name = self.name();
        for statement in [
            format!("create role owner_of_{name} login"),
            format!("grant tessera_app to owner_of_{name}"),
            format!("alter database {name} owner to owner_of_{name}"),
            format!("alter schema public owner to owner_of_{name}"),
        ] {
            sqlx::query(AssertSqlSafe(statement))
                .execute(&mut owner)
                .await
                .unwrap();
        }
        self.url()
            .replace("//tessera@", &format!("//owner_of_{name}@"))
    }

    /// Creates a role that may read every table and nothing else, and returns its address.
    pub(crate) async fn add_reader(&self) -> String {
        let role = format!("reader_of_{}", self.name());
        let create = AssertSqlSafe(format!("create role {role} login in role pg_read_all_data"));
        sqlx::query(create)
            .execute(&mut self.owner().await)
            .await
            .unwrap();
        self.url().replace("//tessera@", &format!("//{role}@"))
    }

    pub(crate) fn name(&self) -> &str {
        self.0.name()
    }

    /// As the owner, through the socket.
    pub(crate) fn url(&self) -> String {
        self.0.url()
    }

    /// As the owner, through a port that somebody forwards to the socket.
    pub(crate) fn url_through(&self, port: u16) -> String {
        format!("postgres://tessera@127.0.0.1:{port}/{}", self.name())
    }

    /// Writes all of it to a file, as an operator who makes a backup.
    pub(crate) async fn dump(&self, file: &Path) {
        let file = format!("--file={}", file.display());
        run("pg_dump", &self.url(), &["--format=custom", &file]).await;
    }

    /// Makes the database what a dump says, while others may be connected.
    ///
    /// The restore locks one table after another, so it can deadlock with their transactions. PostgreSQL cancels the side that
    /// looks for the deadlock first. Here that is always the other side, unless its own lock timeout ends it earlier.
    pub(crate) async fn restore(&self, file: &Path) {
        let file = file.display().to_string();
        let arguments = ["--clean", "--if-exists", "--single-transaction", &file];
        let url = format!("{}&options=-c%20deadlock_timeout%3D1h", self.url());
        run("pg_restore", &url, &arguments).await;
    }

    pub(crate) fn socket(&self) -> PathBuf {
        self.0.socket()
    }

    pub(crate) async fn owner(&self) -> PgConnection {
        PgConnection::connect(&self.url()).await.unwrap()
    }
}

/// Runs a program such as `pg_dump` with the address of a database.
pub(crate) async fn client_program(name: &str, url: &str, arguments: &[&str]) -> Output {
    let mut command = tokio::process::Command::new(program(name).unwrap());
    command.args(["--dbname", url]).args(arguments);
    command.output().await.unwrap()
}

async fn run(name: &str, url: &str, arguments: &[&str]) {
    let done = client_program(name, url, arguments).await;
    let errors = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{name}: {errors}");
}

/// Asks until a query says `true`.
pub(crate) async fn wait_until(connection: &mut PgConnection, query: &'static str) {
    let mut turns = tokio::time::interval(Duration::from_millis(10));
    let asking = async {
        while !sqlx::query_scalar::<_, bool>(query)
            .fetch_one(&mut *connection)
            .await
            .unwrap()
        {
            turns.tick().await;
        }
    };
    let limit = Duration::from_secs(120);
    tokio::time::timeout(limit, asking).await.expect(query);
}
