//! Several nodes in one cluster, with `tessera dev --nodes`.

use std::time::Duration;

use rumqttc::{Event, MqttOptions, Packet, QoS};
use rustix::process::Signal;
use serde_json::Value;
use tokio::time::{sleep, timeout};

use crate::clients::{Login, open, v311};
use crate::dev::{Dev, Sandbox, TIMEOUT, kill, text, until};

const NODES: usize = 3;

pub(crate) async fn start(sandbox: &Sandbox) -> Dev {
    start_nodes(sandbox, NODES).await
}

async fn start_nodes(sandbox: &Sandbox, count: usize) -> Dev {
    let mut command = sandbox.command();
    command.args(["--nodes", &count.to_string()]);
    sandbox.start_with(command).await
}

/// The login of the first device on each node.
pub(crate) fn logins(dev: &Dev) -> Vec<Login> {
    let ports = dev.ready["mqtt_ports"].as_array().unwrap();
    let ports = ports.iter().map(|port| port.as_u64().unwrap());
    let logins = ports.map(|port| Login {
        port: u16::try_from(port).unwrap(),
        ..Login::of(&dev.ready, 0)
    });
    logins.collect()
}

/// Publishes as devices do: whatever happens, it connects again and sends again until the message is acknowledged.
pub(crate) async fn publish(login: &Login, topic: &str) {
    let mut options = MqttOptions::new(topic, "127.0.0.1", login.port);
    options.set_credentials(&login.username, &login.password);
    let (client, mut events) = open(options);
    client
        .publish(topic, QoS::AtLeastOnce, false, topic)
        .await
        .unwrap();
    let acknowledged = async {
        loop {
            match events.poll().await {
                Ok(Event::Incoming(Packet::PubAck(_))) => return,
                Ok(_) => {}
                Err(_connection_lost) => sleep(Duration::from_millis(50)).await,
            }
        }
    };
    timeout(TIMEOUT, acknowledged).await.unwrap();
}

#[tokio::test]
async fn nothing_is_lost_when_any_of_three_nodes_is_killed() {
    let sandbox = Sandbox::new();
    let mut dev = start(&sandbox).await;
    let nodes = logins(&dev);
    assert_eq!(nodes.len(), NODES);
    let mut keeper = v311::Client::connect(&nodes[0], "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    let mut expected = Vec::new();
    for killed in 0..NODES {
        let before = dev.ready.clone();
        let pid = before["node_pids"][killed].as_u64().unwrap();
        publish(&nodes[killed], &format!("kept/{killed}/before")).await;
        kill(u32::try_from(pid).unwrap(), Signal::KILL);
        for after in 1..NODES {
            let other = &nodes[(killed + after) % NODES];
            publish(other, &format!("kept/{killed}/after-{after}")).await;
        }
        expected.push(format!("kept/{killed}/before"));
        expected.extend((1..NODES).map(|after| format!("kept/{killed}/after-{after}")));
        dev.until_ready_again(&before).await;
    }
    let mut keeper = v311::Client::connect(&nodes[2], "keeper", false).await;
    // A message that was sent again may come twice.
    let mut next = String::new();
    for topic in expected {
        while next != topic {
            let former = std::mem::replace(&mut next, text(&keeper.next().await.payload));
            assert!(next == topic || next == former, "{next} instead of {topic}");
        }
    }
    dev.stop().await;
}

#[tokio::test]
async fn a_node_that_was_alone_becomes_a_cluster_of_three_and_keeps_its_data() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut keeper = v311::Client::connect(&login, "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    publish(&login, "kept/alone").await;
    let _dies = v311::Client::connect_with_will(&login, "dies", "kept/will", "kept/will").await;
    dev.signal(Signal::KILL);
    dev.ended().await;

    let mut dev = start(&sandbox).await;
    publish(&logins(&dev)[1], "kept/together").await;
    let mut keeper = v311::Client::connect(&logins(&dev)[2], "keeper", false).await;
    let mut received = Vec::new();
    for _ in 0..3 {
        received.push(text(&keeper.next().await.payload));
    }
    assert_eq!(received[0], "kept/alone");
    for other in ["kept/together", "kept/will"] {
        assert!(received.iter().any(|topic| topic == other), "{received:?}");
    }
    until("the acknowledgements are stored", async || {
        let listed = sandbox.tessera("client list demo -o json").await;
        let clients: Vec<Value> = serde_json::from_slice(&listed.stdout).unwrap_or_default();
        let keeper = clients
            .iter()
            .find(|client| client["client_id"] == "keeper");
        keeper.is_some_and(|keeper| {
            keeper["queued_messages"] == 0 && keeper["address"] == "127.0.0.1"
        })
    })
    .await;
    drop(keeper);
    dev.stop().await;

    // The folder has three nodes, whether the option is repeated or not.
    let mut dev = sandbox.start().await;
    publish(&logins(&dev)[2], "kept/again").await;
    let mut keeper = v311::Client::connect(&logins(&dev)[1], "keeper", false).await;
    assert_eq!(text(&keeper.next().await.payload), "kept/again");
    dev.stop().await;
}

#[tokio::test]
async fn a_node_leaves_when_an_operator_says_so() {
    let sandbox = Sandbox::new();
    let mut dev = start_nodes(&sandbox, NODES + 1).await;
    let member = sandbox.data().join("node-2");
    let cluster = async |line: &str| {
        let line = format!("cluster {line} --data-dir {}", member.display());
        sandbox.tessera(&line).await
    };
    let members = async || -> Vec<Value> {
        let status = cluster("status -o json").await;
        let status: Value = serde_json::from_slice(&status.stdout).unwrap();
        status["members"].as_array().unwrap().clone()
    };
    // The first node is the one that has voted from the beginning.
    let all = members().await;
    assert_eq!(all.len(), NODES + 1);
    let first = all.iter().find(|member| {
        let address = member["address"].as_str().unwrap();
        address.starts_with("127.0.0.1:")
    });
    let first = first.unwrap()["node"].as_str().unwrap().to_owned();
    publish(&logins(&dev)[0], "before").await;
    let left = cluster(&format!("leave {first}")).await;
    assert!(left.status.success(), "{}", text(&left.stderr));
    until("the node has left", async || {
        let members = members().await;
        let node = members
            .iter()
            .find(|member| member["node"] == first.as_str());
        node.unwrap()["state"] == "removed"
    })
    .await;
    publish(&logins(&dev)[1], "after").await;
    // The others must stay: with two nodes, either could stop the cluster.
    let all = members().await;
    let second = all.iter().find(|member| member["state"] == "active");
    let second = second.unwrap()["node"].as_str().unwrap();
    let refused = cluster(&format!("leave {second}")).await;
    assert!(!refused.status.success());
    assert!(text(&refused.stderr).contains("only 2 nodes would be left"));
    dev.stop().await;
}

#[tokio::test]
async fn the_last_node_goes_on_when_the_others_are_gone_for_ever() {
    let sandbox = Sandbox::new();
    let mut dev = start(&sandbox).await;
    let mut keeper = v311::Client::connect(&logins(&dev)[0], "keeper", false).await;
    keeper.subscribe("kept/#", QoS::AtLeastOnce).await;
    drop(keeper);
    publish(&logins(&dev)[1], "kept/before").await;
    // A clean stop: the first node has everything.
    dev.stop().await;
    for lost in ["node-2", "node-3"] {
        std::fs::remove_dir_all(sandbox.data().join(lost)).unwrap();
    }
    let first = sandbox.data().join("node");
    let line = format!("cluster recover --yes --data-dir {}", first.display());
    let recovered = sandbox.tessera(&line).await;
    assert!(recovered.status.success(), "{}", text(&recovered.stderr));

    // Two new nodes join it.
    let mut dev = sandbox.start().await;
    publish(&logins(&dev)[2], "kept/after").await;
    let mut keeper = v311::Client::connect(&logins(&dev)[1], "keeper", false).await;
    for topic in ["kept/before", "kept/after"] {
        assert_eq!(text(&keeper.next().await.payload), topic);
    }
    dev.stop().await;
}
