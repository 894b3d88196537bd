//! The one server of a test program, with a database for each test.
//!
//! The server starts when the first test asks for a database, and stops with the program.

use std::ops::Deref;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{LazyLock, Mutex, PoisonError};

use anyhow::anyhow;

use crate::database::Database;
use crate::server::{Server, ServerOptions};

/// The database that has all tables. It is copied, because migrating takes longer than most tests do.
const MIGRATED: &str = "migrated";
/// Nodes take databases with the same timeline for copies of each other.
const OWN_TIMELINE: &str = "update config_head set timeline = uuid_send(gen_random_uuid())";

static SERVER: LazyLock<anyhow::Result<Server>> = LazyLock::new(start);
static CREATED: AtomicU32 = AtomicU32::new(0);
/// The databases of tests that have ended. If they stayed, they would take gigabytes, and autovacuum would visit each.
static UNUSED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// The database of one test. Some time after this value is dropped, the database is too.
#[derive(Debug)]
pub struct TestDatabase(Database);

impl TestDatabase {
    /// A database without tables.
    pub fn empty() -> anyhow::Result<Self> {
        Self::copy_of("template1")
    }

    /// A database as the first start of a control plane migrates it.
    pub fn migrated() -> anyhow::Result<Self> {
        let database = Self::copy_of(MIGRATED)?;
        database.sql(OWN_TIMELINE)?;
        Ok(database)
    }

    fn copy_of(template: &str) -> anyhow::Result<Self> {
        let server = SERVER.as_ref().map_err(|error| anyhow!("{error:#}"))?;
        let unused = std::mem::take(&mut *UNUSED.lock().unwrap_or_else(PoisonError::into_inner));
        for name in unused {
            // If this fails, the database only stays until the server ends. That is no fault of the present test.
            drop(server.sql(&format!("drop database {name} with (force)")));
        }
        let name = format!("test_{}", CREATED.fetch_add(1, Ordering::Relaxed));
        server.sql(&format!("create database {name} template {template}"))?;
        Ok(Self(server.database(&name)))
    }
}

impl Deref for TestDatabase {
    type Target = Database;

    fn deref(&self) -> &Database {
        &self.0
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        let mut unused = UNUSED.lock().unwrap_or_else(PoisonError::into_inner);
        unused.push(std::mem::take(&mut self.0.name));
    }
}

fn start() -> anyhow::Result<Server> {
    let server = Server::start(ServerOptions::default())?;
    let template = server.database(MIGRATED);
    template.create_anew()?;
    // The caller's thread may have a runtime already, in which no other one can block.
    let migrating = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        anyhow::Ok(runtime.block_on(tessera_store::migrate(&template.url()))?)
    });
    migrating
        .join()
        .map_err(|_| anyhow!("migrating has panicked"))??;
    Ok(server)
}
