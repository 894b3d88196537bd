//! Dumps and restores without a superuser, as with a managed PostgreSQL.

use std::collections::BTreeMap;

use reqwest::Method;
use serde_json::json;

use crate::postgres::{Database, client_program};
use crate::rig::Rig;
use crate::row_security::{count, fill, secured};

#[tokio::test]
async fn every_dump_that_succeeds_has_all_rows_and_the_owner_restores_it() {
    // The role of the control plane exists in the cluster once any database of it was migrated.
    drop(Rig::start().await);
    let database = Database::create().await;
    let owner = database.give_to_ordinary_owner().await;
    let mut rig = fill(Rig::start_at(database, owner.clone()).await).await;
    let tenant = rig.tenant("third").await;
    let credentials = rig.get("/v1/tenants/acme/credentials").expect(200).await;
    rig.stop().await;
    let expected = rows_by_table(&rig.database).await;
    assert!(expected.values().all(|rows| *rows > 0), "{expected:?}");

    let reader = rig.database.add_reader().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("dump").display().to_string();
    let mut restored = None;
    for (url, options, succeeds) in [
        (&reader, &[][..], false),
        (
            &owner,
            &["--role=tessera_app", "--enable-row-security"],
            false,
        ),
        (&reader, &["--enable-row-security"], true),
        (&owner, &["--enable-row-security"], true),
        (&owner, &[], true),
    ] {
        let arguments = [&["--format=custom", "--file", &file][..], options].concat();
        let dumped = client_program("pg_dump", url, &arguments).await;
        assert_eq!(
            dumped.status.success(),
            succeeds,
            "{url} {options:?}: {dumped:?}"
        );
        if succeeds {
            let (database, url) = restore(&file).await;
            assert_eq!(
                rows_by_table(&database).await,
                expected,
                "{url} {options:?}"
            );
            restored = Some((database, url));
        }
    }

    let (database, url) = restored.unwrap();
    let rig = rig.start_another(&database, url).await;
    let again = rig.get("/v1/tenants/acme/credentials").expect(200).await;
    assert_eq!(again.json(), credentials.json());
    let own = rig
        .call(Method::POST, "/v1/tenants/third/credentials")
        .by(&tenant.admin);
    own.json(&json!({"username": "sensor"})).expect(201).await;
    let foreign = rig.call(Method::GET, "/v1/tenants/acme").by(&tenant.admin);
    foreign.refused(404, "not_found").await;
}

/// Restores a dump into a new database, as its owner. Returns it with the owner's address.
async fn restore(file: &str) -> (Database, String) {
    let database = Database::create().await;
    let url = database.give_to_ordinary_owner().await;
    let arguments = ["--no-owner", "--single-transaction", file];
    let restored = client_program("pg_restore", &url, &arguments).await;
    assert!(restored.status.success(), "{restored:?}");
    (database, url)
}

/// As a superuser counts them.
async fn rows_by_table(database: &Database) -> BTreeMap<String, i64> {
    let mut superuser = database.owner().await;
    let mut rows = BTreeMap::new();
    for table in secured(&mut superuser).await {
        let count = count(&mut superuser, &table).await;
        rows.insert(table, count);
    }
    rows
}
