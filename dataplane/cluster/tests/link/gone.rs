//! Which ends of connections are reported as the end of a process.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use tessera_cluster::{ClusterKey, Link, Service};
use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use crate::nodes::{listening, options, serve};

const CALLED: NodeId = NodeId(2);

async fn pair() -> (Link, Link, std::net::SocketAddr) {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let (called, address) = listening(options(CALLED.0, &key)).await;
    let echo = Arc::new(|_from, request| std::future::ready(request).boxed());
    serve(&called, Service::Engine, echo);
    (Link::start(options(1, &key)).unwrap(), called, address)
}

async fn call(caller: &Link, lane: Lane) {
    let called = caller.call(CALLED, lane, Service::Engine, Bytes::new());
    called.await.unwrap();
}

fn is_reported(caller: &Link) -> bool {
    let gone = caller.transport().gone_nodes().unwrap();
    gone.has_reported(CALLED, 1)
}

async fn until_reported(caller: &Link) {
    let looking = async {
        while !is_reported(caller) {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(Duration::from_secs(60), looking).await.unwrap();
}

#[tokio::test]
async fn a_node_whose_connections_and_port_are_closed_is_reported_without_another_call() {
    let (caller, called, address) = pair().await;
    caller.set_address(CALLED, &address.to_string());
    for lane in [Lane::Urgent, Lane::Log] {
        call(&caller, lane).await;
    }
    assert!(!is_reported(&caller));
    called.shutdown().await;
    until_reported(&caller).await;
}

#[tokio::test]
async fn a_node_is_reported_only_when_its_port_is_closed_too() {
    let (caller, _called, address) = pair().await;
    let port = TcpListener::bind("127.0.0.1:0").await.unwrap();
    caller.set_address(CALLED, &port.local_addr().unwrap().to_string());
    let forward = async {
        let (mut near, _) = port.accept().await.unwrap();
        let mut far = TcpStream::connect(address).await.unwrap();
        copy_bidirectional(&mut near, &mut far).await
    };
    tokio::select! {
        () = call(&caller, Lane::Urgent) => {}
        ended = forward => panic!("{ended:?}"),
    }
    // The first dial is reset, and the second one waits.
    drop(port.accept().await.unwrap());
    let second = port.accept().await.unwrap();
    assert!(!is_reported(&caller));
    drop((port, second));
    until_reported(&caller).await;
}
