//! The network between nodes and the control plane shows no secret, and a node gets revocations without it.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::{Arc, Mutex};

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

use super::Operator;
use crate::clients::v311;
use crate::dev::{migrated_database, text, until};

/// Carries the traffic of some nodes to the control plane, and keeps it.
struct Network {
    carrying: JoinHandle<()>,
    seen: Arc<Mutex<Vec<u8>>>,
}

impl Network {
    /// The nodes that start from now on use it.
    async fn of(operator: &mut Operator) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        operator.control_url = Some(format!("http://{}", listener.local_addr().unwrap()));
        let control = operator.installation.url().replace("http://", "");
        let seen = Arc::<Mutex<Vec<u8>>>::default();
        let kept = Arc::clone(&seen);
        let carrying = tokio::spawn(async move {
            let mut directions = JoinSet::new();
            loop {
                let near = listener.accept().await.unwrap().0.into_split();
                let far = TcpStream::connect(&control).await.unwrap().into_split();
                directions.spawn(carry(near.0, far.1, Arc::clone(&kept)));
                directions.spawn(carry(far.0, near.1, Arc::clone(&kept)));
            }
        });
        Self { carrying, seen }
    }

    async fn cut(self) {
        self.carrying.abort();
        assert!(self.carrying.await.unwrap_err().is_cancelled());
    }
}

async fn carry(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    seen: Arc<Mutex<Vec<u8>>>,
) -> std::io::Result<()> {
    let mut bytes = Vec::new();
    while from.read_buf(&mut bytes).await? > 0 {
        seen.lock().unwrap().extend_from_slice(&bytes);
        to.write_all(&bytes).await?;
        bytes.clear();
    }
    Ok(())
}

#[tokio::test]
async fn others_can_read_neither_a_nodes_traffic_with_the_control_plane_nor_its_folder() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    let network = Network::of(&mut operator).await;
    operator.start(1, "--init-cluster").await;
    // Pushed to the node, asked of it, and answered by it.
    operator.json("credential create acme pushed-name").await;
    let site = &operator.installation;
    site.tessera("retained set acme door/code 4711").await;
    let read = site.tessera("retained get acme door/code").await;
    assert!(text(&read).contains("4711"));

    let data_dir = std::fs::metadata(site.sandbox.path("machine-1")).unwrap();
    assert_eq!(data_dir.permissions().mode() & 0o777, 0o700);

    let seen = String::from_utf8_lossy(&network.seen.lock().unwrap()).into_owned();
    assert!(seen.contains("/internal/v1/push?") && seen.contains("/internal/v1/answers"));
    // A signature would let somebody repeat the request, and ask for plain text.
    for part in ["pushed-name", "door/code", "{\"node\"", "signature"] {
        assert!(!seen.contains(part), "{part}");
    }
}

#[tokio::test]
async fn a_revocation_reaches_the_nodes_that_lack_the_control_plane() {
    let database = migrated_database();
    let mut operator = Operator::new(&database).await;
    let of_first = Network::of(&mut operator).await;
    operator.start(1, "--init-cluster").await;
    operator.run(1, "--minutes", &[]).await.unwrap();
    let of_two = Network::of(&mut operator).await;
    operator.spawn(2, "--join");
    operator.start(3, "--ephemeral").await;
    operator.control_url = None;
    operator.start(4, "--ephemeral").await;

    of_two.cut().await;
    revoke_a_new_tenants_device(&operator, "north").await;
    // Now only an ephemeral node has the control plane.
    of_first.cut().await;
    revoke_a_new_tenants_device(&operator, "south").await;
}

async fn revoke_a_new_tenants_device(operator: &Operator, tenant: &str) {
    operator.json(&format!("tenant create {tenant}")).await;
    let logins = operator.logins(tenant).await;
    let mut connected = Vec::new();
    for login in &logins {
        until("each node knows the device", || login.is_accepted()).await;
        let client_id = format!("at-{}", login.port);
        connected.push(v311::Client::connect(login, &client_id, true).await);
    }
    let rest = operator.installation.rest();
    rest.api()
        .delete_credential(tenant, "device")
        .await
        .unwrap();
    for (login, mut client) in logins.iter().zip(connected) {
        client.until_disconnected().await;
        assert!(!login.is_accepted().await);
    }
}
