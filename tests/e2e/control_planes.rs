//! Two control planes behind a load balancer that changes the target with each request.

use std::process::Output;

use rumqttc::QoS;
use serde_json::Value;
use tessera_sdk::rest::Client;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use crate::clients::{Login, v311};
use crate::dev::{TESSERA, free_port, migrated_database, text, until};
use crate::installation::Installation;

#[tokio::test]
async fn two_control_planes_serve_in_turn_and_one_is_killed() {
    let database = migrated_database();
    let mut site = Installation::prepare(&database);
    let generate = Command::new(TESSERA).args(["api-key", "generate"]).output();
    std::fs::write(
        site.sandbox.path("admin.key"),
        generate.await.unwrap().stdout,
    )
    .unwrap();
    let ports = [free_port(), free_port()];
    let [first, _second] = ports.map(|port| site.spawn_control(port));
    for port in ports {
        let client = Client::builder(format!("http://127.0.0.1:{port}"))
            .build()
            .unwrap();
        until("a control plane is ready", || async {
            client.is_ready().await.is_ok()
        })
        .await;
    }
    let balancer = TcpListener::bind(("127.0.0.1", site.sandbox.api_port)).await;
    tokio::spawn(balance(balancer.unwrap(), ports));
    let cluster = format!("127.0.0.1:{}", free_port());
    site.start_node(&["--cluster-listen", &cluster]).await;
    run(&site, "tenant create acme --plan pro").await;
    let login = site.device("sensor").await;

    manage(&site, &login, "with-two").await;
    // Dropping it kills it.
    drop(first);
    manage(&site, &site.device("later").await, "with-one").await;
}

/// Does all that needs a node, for a device with this name.
async fn manage(site: &Installation, login: &Login, name: &str) {
    let mut device = v311::Client::connect(login, name, true).await;
    device.publish("state", QoS::AtLeastOnce, true, name).await;
    assert!(is_listed(site, name).await);
    let cluster = run(site, "cluster status -o json").await;
    assert_eq!(cluster["members"].as_array().unwrap().len(), 1, "{cluster}");
    run(site, &format!("backup tenant acme --to {name}")).await;
    device
        .publish("state", QoS::AtLeastOnce, true, "after the backup")
        .await;

    run(site, &format!("client disconnect acme {name}")).await;
    until("the device is disconnected", || async {
        !is_listed(site, name).await
    })
    .await;

    run(site, &format!("restore tenant acme --from {name} --yes")).await;
    until("the tenant is resumed", || login.is_accepted()).await;
    let mut reader = v311::Client::connect(login, "reader", true).await;
    reader.subscribe("state", QoS::AtLeastOnce).await;
    assert_eq!(reader.next().await.payload, name);
}

async fn is_listed(site: &Installation, name: &str) -> bool {
    let clients = run(site, "client list acme -o json").await;
    let mut clients = clients.as_array().unwrap().iter();
    clients.any(|client| client["client_id"] == name)
}

/// Runs a client command, which must succeed. Returns its output if that is JSON.
async fn run(site: &Installation, line: &str) -> Value {
    let key = std::fs::read_to_string(site.sandbox.path("admin.key")).unwrap();
    let mut command = Command::new(TESSERA);
    command
        .args(line.split(' '))
        .current_dir(site.sandbox.path("."));
    command
        .env("TESSERA_API_URL", site.url())
        .env("TESSERA_API_KEY", key.trim());
    let Output {
        status,
        stdout,
        stderr,
    } = command.output().await.unwrap();
    assert!(
        status.success(),
        "{line}: {}\n{}",
        text(&stderr),
        site.logged("control")
    );
    serde_json::from_slice(&stdout).unwrap_or_default()
}

async fn balance(listener: TcpListener, mut ports: [u16; 2]) {
    loop {
        let (client, _) = listener.accept().await.unwrap();
        ports.reverse();
        tokio::spawn(forward(client, ports));
    }
}

/// Forwards one request to the first of the ports that is open, and lets the connection end after it.
async fn forward(client: TcpStream, ports: [u16; 2]) -> std::io::Result<()> {
    let mut client = BufReader::new(client);
    let mut head = String::new();
    client.read_line(&mut head).await?;
    head.push_str("connection: close\r\n");
    let addresses = ports.map(|port| std::net::SocketAddr::from(([127, 0, 0, 1], port)));
    let mut server = TcpStream::connect(&addresses[..]).await?;
    server.write_all(head.as_bytes()).await?;
    copy_bidirectional(&mut client, &mut server).await?;
    Ok(())
}
