//! What can hold a migration up.

use std::time::Duration;

use sqlx::Executor as _;
use tessera_store::{MigrateError, migrate};

use crate::postgres::wait_until;
use crate::rig::Rig;

#[tokio::test]
async fn a_migration_does_not_queue_behind_a_dump_and_passes_after_it() {
    // A sequence is not rolled back, so it counts the attempts that give up.
    let counting = "create sequence tries;
        create function count_attempt() returns event_trigger language plpgsql as $$ begin perform nextval('tries'); end $$;
        create event trigger counted on ddl_command_start when tag in ('ALTER TABLE') execute function count_attempt()";
    let database = Rig::database_at(35, counting).await;
    let (mut dump, mut other) = (database.owner().await, database.owner().await);
    let begin = "set application_name = pg_dump; begin; lock table plans in access share mode";
    dump.execute(begin).await.unwrap();
    let url = database.url();

    let attempt = tokio::time::timeout(Duration::from_secs(60), migrate(&url)).await;
    let error = attempt.expect("it gives up").unwrap_err();
    assert!(
        matches!(&error, MigrateError::TablesInUse(by) if by.contains("pg_dump (process")),
        "{error}"
    );

    let ending = async {
        wait_until(&mut other, "select last_value >= 3 from tries").await;
        other.execute("select from plans").await.unwrap();
        dump.execute("commit").await.unwrap();
    };
    let (rig, ()) = tokio::join!(Rig::start_at(database, url), ending);
    rig.tenant("acme").await;
}

/// PostgreSQL 15.20 refuses to add some columns to such a table. Version 15.18 allows it, and would hide the fault.
#[tokio::test]
async fn no_function_with_a_parsed_body_uses_the_row_type_of_a_table() {
    let rig = Rig::start().await;
    let functions = sqlx::query_scalar::<_, String>(
        "select proname::text from pg_depend
        join pg_proc p on classid = 'pg_proc'::regclass and objid = p.oid
        join pg_type t on refclassid = 'pg_type'::regclass and refobjid = t.oid
        where prosqlbody is not null and typrelid <> 0 and pronamespace = current_schema()::regnamespace",
    );
    let mut owner = rig.database.owner().await;
    assert_eq!(functions.fetch_all(&mut owner).await.unwrap(), [""; 0]);
}
