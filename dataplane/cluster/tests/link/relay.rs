//! Links of which two cannot connect to each other.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt as _;
use tessera_cluster::{ClusterKey, Life, Link, Service};
use tessera_shard::Lane;
use tessera_tenancy::{Incarnation, NodeId};
use tokio::net::TcpListener;
use tokio::time::{Duration, interval};

use crate::nodes::{listening, options, serve};

/// A member of three, whose front end responds with the id of its caller.
async fn member(node: u64, incarnation: u64, key: &Arc<ClusterKey>) -> (Link, String) {
    let mut options = options(node, key);
    options.life = Life::new(Incarnation(incarnation), 1);
    let (link, address) = listening(options).await;
    link.relay().set_members([1, 2, 3].map(NodeId));
    let handler = |from: NodeId, _request| async move { Bytes::from(from.to_string()) }.boxed();
    serve(&link, Service::Frontend, Arc::new(handler));
    (link, address.to_string())
}

/// Calls as the engine and the front end do: again and again, until there is a response.
async fn call_until_response(link: &Link, to: u64) -> Bytes {
    let mut pauses = interval(Duration::from_millis(50));
    loop {
        pauses.tick().await;
        let call = link.call(NodeId(to), Lane::Messages, Service::Frontend, Bytes::new());
        if let Ok(response) = call.await {
            return response;
        }
    }
}

#[tokio::test]
async fn a_relayed_call_names_its_caller_and_is_refused_if_that_has_a_restored_disk() {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let (called, called_address) = member(2, 1, &key).await;
    let (relay, relay_address) = member(3, 1, &key).await;
    relay.set_address(NodeId(2), &called_address);
    // It accepts no connection, as if a firewall dropped the packets.
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (caller, _address) = member(1, 5, &key).await;
    caller.set_address(NodeId(2), &silent.local_addr().unwrap().to_string());
    caller.set_address(NodeId(3), &relay_address);
    assert_eq!(call_until_response(&caller, 2).await, "1");

    // Only the called node hears of a later run.
    let (later, _address) = member(1, 6, &key).await;
    later.set_address(NodeId(2), &called_address);
    call_until_response(&later, 2).await;
    let call = caller.call(NodeId(2), Lane::Messages, Service::Frontend, Bytes::new());
    call.await.unwrap_err();
    called.shutdown().await;
}
