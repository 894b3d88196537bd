//! The control plane's database is restored from a backup or replaced by another server. Devices stay connected, and
//! later changes of an administrator reach them.

use rumqttc::QoS;
use tessera_test_postgres::{Database, Server, ServerOptions};

use crate::clients::v311;
use crate::dev::{migrated_database, text, until};
use crate::installation::Installation;

/// The text that the node logs when it accepts a configuration that does not continue its own one.
const OTHER_HISTORY: &str = "another history";
/// The database of the control plane, on servers that replicate each other.
const DATABASE: &str = "tessera";

#[tokio::test]
async fn nodes_accept_a_restored_database_without_an_operator() {
    let database = migrated_database();
    let mut installation = Installation::start(&database).await;
    let before = installation.device("before").await;
    let mut keeper = v311::Client::connect(&before, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);

    // Nothing changes between backup and restore, like when the database moves to another server or version.
    installation.stop_control();
    let dump = installation.sandbox.path("dump").display().to_string();
    database.run("pg_dump", &["-Fc", "-f", &dump]).unwrap();
    restore(&database, &dump);
    installation.start_control().await;
    let after = installation.device("after").await;
    let mut publisher = v311::Client::connect(&after, "publisher", true).await;
    publisher
        .publish("kept/a", QoS::AtLeastOnce, false, "1")
        .await;
    assert!(
        !installation.logged("node").contains(OTHER_HISTORY),
        "nothing was lost"
    );

    // Restore the backup while the control plane runs. The node gives the later credential back.
    restore(&database, &dump);
    installation.until_ready().await;
    until("the node takes the restored configuration", || async {
        installation.logged("node").contains(OTHER_HISTORY)
    })
    .await;
    assert!(after.is_accepted().await);
    installation.revoke(&after).await;
    let mut keeper = v311::Client::connect(&before, "keeper", false).await;
    assert_eq!(
        text(&keeper.next().await.payload),
        "1",
        "stored messages are kept"
    );
    installation.revoke(&before).await;
}

#[tokio::test]
async fn nodes_accept_a_promoted_standby_with_and_without_lost_changes() {
    let first = Server::start(ServerOptions::default()).unwrap();
    first.database(DATABASE).create_anew().unwrap();
    let installation = Installation::start(&first.database(DATABASE)).await;
    let device = installation.device("one").await;

    let second = first.standby().unwrap();
    drop(first);
    second.sql("select pg_promote()").unwrap();
    installation.use_database(&second.database(DATABASE));
    installation.until_ready().await;
    installation.device("two").await;
    assert!(
        !installation.logged("node").contains(OTHER_HISTORY),
        "nothing was lost"
    );

    // The third server stops replication before the last changes.
    let third = second.standby().unwrap();
    third.sql("alter system set primary_conninfo = ''").unwrap();
    third.sql("select pg_reload_conf()").unwrap();
    until("the standby has stopped replication", || async {
        let receivers = "select count(*) from pg_stat_wal_receiver";
        third.sql(receivers).unwrap().trim() == "0"
    })
    .await;
    installation.revoke(&device).await;
    for name in ["three", "four"] {
        installation.device(name).await;
    }
    drop(second);
    third.sql("select pg_promote()").unwrap();
    installation.use_database(&third.database(DATABASE));
    installation.until_ready().await;
    installation.device("five").await;
    assert!(!device.is_accepted().await);
    let credentials = third
        .database(DATABASE)
        .sql("select string_agg(username, ' ' order by username) from credentials");
    assert_eq!(credentials.unwrap().trim(), "five four three two");
    assert!(installation.logged("node").contains(OTHER_HISTORY));
    assert!(installation.logged("control").contains("lost changes"));
}

#[tokio::test]
async fn nodes_refuse_a_database_without_tenants_until_an_operator_allows_it() {
    let database = migrated_database();
    let mut installation = Installation::start(&database).await;
    let device = installation.device("one").await;
    installation.stop_control();
    database.create_anew().unwrap();
    installation.start_control().await;
    let rest = installation.rest();
    until("the node says why it refuses the database", || async {
        let nodes = rest.api().list_nodes().collect(1).await.unwrap();
        let problem = nodes.first().and_then(|node| node.problem.clone());
        problem.is_some_and(|problem| problem.contains("has no tenant"))
    })
    .await;
    assert!(device.is_accepted().await);
    assert!(rest.api().allow_empty_config().await.unwrap().empty_allowed);
    until("the node accepts it", || async {
        !device.is_accepted().await
    })
    .await;
}

/// Replaces the database with the one in a dump.
fn restore(database: &Database, dump: &str) {
    database.create_anew().unwrap();
    database.run("pg_restore", &[dump]).unwrap();
}
