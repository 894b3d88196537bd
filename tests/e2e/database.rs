//! The control plane's database is restored from a backup or replaced by another server. Devices stay connected, and
//! later changes of an administrator reach them.

use rumqttc::QoS;

use crate::clients::v311;
use crate::dev::{text, until};
use crate::installation::{DATABASE, Installation, Postgres};

/// The text that the node logs when it accepts a configuration that does not continue its own one.
const OTHER_HISTORY: &str = "another history";

#[tokio::test]
async fn nodes_accept_a_restored_database_without_an_operator() {
    let postgres = Postgres::start().await;
    let mut installation = Installation::start(&postgres).await;
    let before = installation.device("before").await;
    let mut keeper = v311::Client::connect(&before, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);

    // Nothing changes between backup and restore, like when the database moves to another server or version.
    installation.stop_control();
    postgres.dump("all");
    postgres.restore("all");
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

    // Restore the backup while the control plane runs. Later changes are lost.
    postgres.restore("all");
    installation.until_ready().await;
    until("a credential that the backup lacks is refused", || async {
        !after.is_accepted().await
    })
    .await;
    assert!(installation.logged("node").contains(OTHER_HISTORY));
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
    let mut first = Postgres::start().await;
    let installation = Installation::start(&first).await;
    let device = installation.device("one").await;

    let mut second = first.standby().await;
    first.stop();
    second.sql("postgres", "select pg_promote()");
    installation.use_database(&second);
    installation.until_ready().await;
    installation.device("two").await;
    assert!(
        !installation.logged("node").contains(OTHER_HISTORY),
        "nothing was lost"
    );

    // The third server stops replication before the last changes.
    let third = second.standby().await;
    third.sql(
        "postgres",
        "alter system set primary_conninfo = ''; select pg_reload_conf()",
    );
    until("the standby has stopped replication", || async {
        let receivers = "select count(*) from pg_stat_wal_receiver";
        third.sql("postgres", receivers).trim() == "0"
    })
    .await;
    installation.revoke(&device).await;
    for name in ["three", "four"] {
        installation.device(name).await;
    }
    second.stop();
    third.sql("postgres", "select pg_promote()");
    installation.use_database(&third);
    installation.until_ready().await;
    installation.revoke(&device).await;
    installation.device("five").await;
    assert!(installation.logged("node").contains(OTHER_HISTORY));
    assert!(installation.logged("control").contains("lost changes"));
}

#[tokio::test]
async fn nodes_refuse_a_database_without_tenants_until_an_operator_allows_it() {
    let postgres = Postgres::start().await;
    let mut installation = Installation::start(&postgres).await;
    let device = installation.device("one").await;
    installation.stop_control();
    let statements = format!("drop database {DATABASE} with (force); create database {DATABASE}");
    postgres.sql("postgres", &statements);
    installation.start_control().await;
    let rest = installation.rest();
    until("the node says why it refuses the database", || async {
        let nodes = rest.node_statuses().collect(1).await.unwrap();
        let problem = nodes.first().and_then(|node| node.problem.clone());
        problem.is_some_and(|problem| problem.contains("has no tenant"))
    })
    .await;
    assert!(device.is_accepted().await);
    assert!(rest.allow_empty_config().await.unwrap().empty_allowed);
    until("the node accepts it", || async {
        !device.is_accepted().await
    })
    .await;
}
