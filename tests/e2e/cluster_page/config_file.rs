//! A node replaces a damaged configuration without an operator.

use std::fs;

use rumqttc::QoS;
use rustix::process::Signal;

use super::Operator;
use crate::clients::{Login, v311};
use crate::cluster::publish;
use crate::dev::{migrated_database, text, until};

#[tokio::test]
async fn a_damaged_configuration_loses_no_message_and_brings_no_revoked_credential_back() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    operator.start(1, "--init-cluster").await;
    let revoked = operator.json("credential create acme revoked").await;
    let revoked = Login {
        port: operator.running[&1].1.port,
        username: "acme.revoked".to_owned(),
        password: revoked["secret"].as_str().unwrap().to_owned(),
    };
    until("the node accepts the device", || revoked.is_accepted()).await;
    operator.installation.revoke(&revoked).await;
    operator
        .keeper()
        .await
        .subscribe("kept/#", QoS::AtLeastOnce)
        .await;
    let login = &operator.running[&1].1;
    publish(login, "kept/message").await;
    let _device = v311::Client::connect_with_will(login, "device", "kept/will", "will").await;
    operator.stop(1, Signal::KILL).await;
    operator.installation.stop_control();

    let data_dir = operator.installation.sandbox.path("machine-1");
    fs::write(data_dir.join("config.redb"), "spoiled").unwrap();
    operator.spawn(1, "--init-cluster");
    until("the node misses the control plane", async || {
        fs::read_to_string(operator.log(1))
            .unwrap()
            .contains("the control plane cannot be reached")
    })
    .await;
    assert!(data_dir.join("set-aside/1/config.redb").exists());
    operator.installation.start_control().await;
    operator.settle().await;

    let mut keeper = operator.keeper().await;
    assert_eq!(text(&keeper.next().await.payload), "kept/message");
    assert_eq!(text(&keeper.next().await.payload), "will");
    let port = operator.running[&1].1.port;
    assert!(!Login { port, ..revoked }.is_accepted().await);
}
