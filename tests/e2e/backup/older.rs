//! A database or data that is older than a conversion or an integration.

use rumqttc::{ConnectionError, MqttOptions, QoS};
use tessera_tenancy::integration::consumer_client_id;

use super::operator::Operator;
use super::{BACKUP_NODE, RESTORE_DATA, RESTORE_NODE, operator};
use crate::clients::{Login, open, v311::Client};
use crate::dev::{Sandbox, free_port, text, until};

const QOS: QoS = QoS::AtLeastOnce;
const PLACE: &str = "/var/backups/tessera/nightly";

#[tokio::test]
async fn an_older_database_loses_neither_the_queue_of_a_spread_tenant_nor_a_backlog() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let (database, mut dev) = (sandbox.database(), sandbox.start().await);
    let operator = operator(&sandbox, backups.path());
    let with_database = |line: &str| format!("{line} --database-url {}", database.url());
    operator.run("tenant create acme --plan enterprise").await;
    let device = operator.login("sensor").await;
    let mut away = Client::connect(&device, "away", false).await;
    away.subscribe("n/#", QOS).await;
    add_integration(&operator, "kept", 1).await;
    operator
        .run(&with_database(&format!("backup all --to {PLACE}")))
        .await;

    let unknown = add_integration(&operator, "unknown", 1).await;
    let spread = operator.run("tenant spread acme").await;
    let mut publisher = Client::connect(&device, "publisher", true).await;
    publisher.publish("n/x", QOS, false, "queued").await;
    dev.stop().await;
    database.create_anew().unwrap();
    let restore = format!("restore database --from {PLACE} --newest");
    operator.run(&with_database(&restore)).await;

    let mut dev = sandbox.start().await;
    until("the tenant is spread again", async || {
        let tenant = operator.run("tenant get acme").await;
        tenant["id"] == spread["id"] && tenant["status"] == "active"
    })
    .await;
    until("the node lets devices in", || knock(&device)).await;
    let mut away = Client::connect(&device, "away", false).await;
    assert_eq!(text(&away.next().await.payload), "queued");
    assert_eq!(backlog(&operator, "kept").await, 1);
    let delete = format!("client delete acme {unknown}");
    operator.run(&delete).await;
    operator.is_refused(&delete, "client").await;
    dev.stop().await;
}

#[tokio::test]
async fn older_data_refuses_no_device_and_leaves_newer_integrations_subscribed() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    operator.run("tenant create acme --plan enterprise").await;
    let device = operator.login("sensor").await;
    operator.run(BACKUP_NODE).await;
    add_integration(&operator, "single", 1).await;
    add_integration(&operator, "shared", 2).await;

    for restore in [RESTORE_DATA, RESTORE_NODE] {
        let knocking = async {
            loop {
                knock(&device).await;
            }
        };
        tokio::select! {
            () = knocking => {}
            _ = operator.run(restore) => {}
        }
        let mut publisher = Client::connect(&device, "publisher", true).await;
        publisher.publish("n/x", QOS, false, "new").await;
        for name in ["single", "shared"] {
            assert_eq!(backlog(&operator, name).await, 1, "{name}, {restore}");
        }
    }
    dev.stop().await;
}

/// Its target is down. Returns the client identifier of its first consumer.
async fn add_integration(operator: &Operator<'_>, name: &str, consumers: u8) -> String {
    let url = format!("http://127.0.0.1:{}/", free_port());
    let set = format!(
        "integration set http acme {name} --filter n/# --url {url} --consumers {consumers}"
    );
    operator.run(&set).await;
    let named = format!("tenant=acme integration={name}");
    let shown = operator.run(&format!("api get_integration {named}")).await;
    consumer_client_id(shown["id"].as_str().unwrap().parse().unwrap(), 0)
}

async fn backlog(operator: &Operator<'_>, name: &str) -> u64 {
    let line = format!("api get_integration_status tenant=acme integration={name}");
    operator.run(&line).await["backlog_messages"]
        .as_u64()
        .unwrap()
}

/// Whether a device is let in. It must not be refused.
async fn knock(login: &Login) -> bool {
    let mut options = MqttOptions::new("knocking", "127.0.0.1", login.port);
    options.set_credentials(&login.username, &login.password);
    let (_client, mut events) = open(options);
    let outcome = events.poll().await;
    let is_refused = matches!(outcome, Err(ConnectionError::ConnectionRefused(_)));
    assert!(!is_refused, "{outcome:?}");
    outcome.is_ok()
}
