//! `tessera client`: which devices are online, and where.

use std::collections::BTreeSet;

use rumqttc::QoS;
use serde_json::Value;

use crate::clients::{Login, v311};
use crate::cluster;
use crate::dev::{Sandbox, text, until};

/// The steps share one cluster, because starting it costs more than they do. The first two need a tenant without clients.
#[tokio::test]
async fn devices_on_three_nodes_are_found_and_managed() {
    let sandbox = Sandbox::new();
    let mut dev = cluster::start(&sandbox).await;
    let logins = cluster::logins(&dev);
    a_device_on_another_node_is_disconnected_and_its_session_deleted(&sandbox, &logins[1]).await;
    each_device_is_found_on_its_node_and_in_its_own_tenant_only(&sandbox, &logins).await;
    subscriptions_are_changed_for_devices(&sandbox, &logins).await;
    dev.stop().await;
}

/// Runs a client command. `None`: it failed.
async fn run(sandbox: &Sandbox, line: &str) -> Option<Value> {
    let output = sandbox.tessera(&format!("{line} -o json")).await;
    let is_done = output.status.success();
    is_done.then(|| serde_json::from_slice(&output.stdout).unwrap_or_default())
}

/// A login that this command creates.
async fn login(sandbox: &Sandbox, port: u16, create: &str) -> Login {
    let created = run(sandbox, create).await.unwrap();
    let member = |name: &str| created[name].as_str().unwrap().to_owned();
    Login {
        port,
        username: member("mqtt_username"),
        password: member("secret"),
    }
}

/// The clients of a tenant, once every node has answered.
async fn clients(sandbox: &Sandbox, tenant: &str) -> Vec<Value> {
    let listed = std::cell::RefCell::new(Vec::new());
    until("every node has answered", || async {
        let output = sandbox
            .tessera(&format!("client list {tenant} -o json"))
            .await;
        let is_complete = output.status.success() && output.stderr.is_empty();
        if is_complete {
            *listed.borrow_mut() = serde_json::from_slice(&output.stdout).unwrap();
        }
        is_complete
    })
    .await;
    listed.into_inner()
}

fn names<'a>(clients: &'a [Value], member: &str) -> Vec<&'a str> {
    let names = clients.iter().map(|client| client[member].as_str());
    names.map(Option::unwrap_or_default).collect()
}

async fn each_device_is_found_on_its_node_and_in_its_own_tenant_only(
    sandbox: &Sandbox,
    logins: &[Login],
) {
    let mut devices = Vec::new();
    for (login, name) in logins.iter().zip(["on-0", "on-1", "same"]) {
        devices.push(v311::Client::connect(login, name, name == "on-0").await);
    }
    devices[1].subscribe("a/#", QoS::AtLeastOnce).await;
    let tiny = login(sandbox, logins[0].port, "credential create tiny same").await;
    let _of_tiny = v311::Client::connect(&tiny, "same", true).await;

    let listed = clients(sandbox, "demo").await;
    assert_eq!(names(&listed, "client_id"), ["on-0", "on-1", "same"]);
    until("a search finds the clients of two nodes", || async {
        let found = run(sandbox, "client list demo --search N- --sort natural").await;
        found.is_some_and(|found| names(found.as_array().unwrap(), "client_id") == ["on-0", "on-1"])
    })
    .await;
    let nodes = run(sandbox, "platform nodes").await.unwrap();
    let nodes: BTreeSet<_> = names(nodes.as_array().unwrap(), "id")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let found: BTreeSet<_> = names(&listed, "node")
        .into_iter()
        .map(str::to_owned)
        .collect();
    assert_eq!(found, nodes, "each is on another node");
    let on_1 = &listed[1];
    assert_eq!(
        (&on_1["online"], &on_1["subscriptions"]),
        (&true.into(), &1.into())
    );
    assert_eq!(
        (&on_1["protocol"], &on_1["username"]),
        (&"3.1.1".into(), &"device-1".into())
    );

    let listed = clients(sandbox, "tiny").await;
    assert_eq!(names(&listed, "username"), ["same"]);
    assert_eq!(run(sandbox, "client get tiny on-1").await, None);

    // The persistent sessions stay, and the transient one ends with its connection.
    devices.clear();
    until("the devices are offline", || async {
        let listed = clients(sandbox, "demo").await;
        listed.iter().all(|client| client["online"] == false)
    })
    .await;
    let listed = clients(sandbox, "demo").await;
    assert_eq!(names(&listed, "client_id"), ["on-1", "same"]);
    assert_eq!(listed[0]["subscriptions"], 1);
}

/// The filters that a client subscribes to.
async fn filters(sandbox: &Sandbox, client: &str) -> Vec<String> {
    let line = format!("client subscriptions demo {client}");
    let found = run(sandbox, &line).await.unwrap();
    let filters = names(found.as_array().unwrap(), "filter");
    filters.into_iter().map(str::to_owned).collect()
}

async fn subscriptions_are_changed_for_devices(sandbox: &Sandbox, logins: &[Login]) {
    clients(sandbox, "demo").await;
    for (name, is_clean) in [("transient", true), ("persistent", false)] {
        let mut device = v311::Client::connect(&logins[1], name, is_clean).await;
        device.subscribe("a/#", QoS::AtLeastOnce).await;
        let change = async |line: &str| {
            let line = line.replace("CLIENT", name);
            assert!(run(sandbox, &line).await.is_some(), "{line}");
        };
        change("client subscribe demo CLIENT longer/#").await;
        assert_eq!(filters(sandbox, name).await, ["a/#", "longer/#"]);
        change("client unsubscribe demo CLIENT a/#").await;
        assert_eq!(filters(sandbox, name).await, ["longer/#"]);
        let mut other = v311::Client::connect(&logins[0], "other", true).await;
        for topic in ["a/1", "longer/1"] {
            other.publish(topic, QoS::AtLeastOnce, false, topic).await;
        }
        assert_eq!(text(&device.next().await.payload), "longer/1");
    }
    // The device's policy decides.
    let create = "credential create demo limited --allow subscribe=a/#";
    let limited = login(sandbox, logins[2].port, create).await;
    let _limited = v311::Client::connect(&limited, "limited", true).await;
    for (filter, is_allowed) in [("a/1", true), ("b/1", false)] {
        let line = format!("client subscribe demo limited {filter}");
        assert_eq!(run(sandbox, &line).await.is_some(), is_allowed, "{filter}");
    }
    assert_eq!(filters(sandbox, "limited").await, ["a/1"]);
}

async fn a_device_on_another_node_is_disconnected_and_its_session_deleted(
    sandbox: &Sandbox,
    login: &Login,
) {
    let mut device = v311::Client::connect(login, "device", false).await;
    device.subscribe("a/#", QoS::AtLeastOnce).await;
    clients(sandbox, "demo").await;
    let is_online = async || {
        let found = run(sandbox, "client get demo device").await;
        found.map(|client| client["online"] == true)
    };
    assert_eq!(is_online().await, Some(true));
    assert!(
        run(sandbox, "client disconnect demo device")
            .await
            .is_some()
    );
    until("it is offline", || async {
        is_online().await == Some(false)
    })
    .await;
    until("its node tells why", || async {
        let found = run(sandbox, "client activity demo device").await;
        found.is_some_and(|found| found["last_disconnect"]["cause"] == "ended_by_operator")
    })
    .await;
    // Its session is persistent, and ends though no connection has it.
    assert!(run(sandbox, "client delete demo device").await.is_some());
    until("its session has ended", || async {
        is_online().await.is_none()
    })
    .await;

    let mut device = v311::Client::connect(login, "device", false).await;
    device.subscribe("b/#", QoS::AtLeastOnce).await;
    assert!(run(sandbox, "client delete demo device").await.is_some());
    until("its second session has ended", || async {
        is_online().await.is_none()
    })
    .await;
    assert_eq!(clients(sandbox, "demo").await, [] as [Value; 0]);
}
