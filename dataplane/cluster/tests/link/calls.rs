use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{FutureExt as _, StreamExt as _, stream};
use tessera_cluster::{ClusterKey, Handler, Link, Service};
use tessera_shard::{Lane, TransportError};
use tessera_tenancy::{ClusterId, NodeId};
use tokio::sync::{Notify, mpsc};

use crate::nodes::{listening, options, serve};

const LANES: [Lane; 4] = [Lane::Urgent, Lane::Log, Lane::Messages, Lane::Bulk];

/// Answers with the node that asks, and the request.
fn echo() -> Handler {
    Arc::new(|from, request| {
        let answer = [&from.0.to_le_bytes()[..], &request].concat();
        std::future::ready(answer.into()).boxed()
    })
}

/// Two nodes of one cluster. The first can call the second.
async fn pair(handler: Handler) -> (Link, Link) {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let caller = Link::start(options(1, &key)).unwrap();
    let (called, address) = listening(options(2, &key)).await;
    serve(&called, Service::Engine, Arc::clone(&handler));
    serve(&called, Service::Frontend, handler);
    caller.set_address(NodeId(2), &address.to_string());
    (caller, called)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_call_on_every_lane_gets_its_answer() {
    let (caller, called) = pair(echo()).await;
    let transport = caller.transport();
    let calls = (0..10_000_u32).map(|number| {
        let lane = LANES[number as usize % 4];
        // Some are longer than any buffer.
        let length = if number % 500 == 0 { 100_000 } else { 20 };
        let request = Bytes::from([&number.to_le_bytes()[..], &vec![7; length]].concat());
        let transport = Arc::clone(&transport);
        async move {
            let answer = transport.call(NodeId(2), lane, request.clone()).await;
            (answer, request)
        }
    });
    let mut calls = stream::iter(calls).buffer_unordered(1_000);
    while let Some((answer, request)) = calls.next().await {
        let answer = answer.unwrap();
        assert_eq!(answer[..8], 1_u64.to_le_bytes());
        assert_eq!(answer[8..], request);
    }
    caller.shutdown().await;
    called.shutdown().await;
}

#[tokio::test]
async fn a_node_is_called_only_if_it_is_the_one_that_was_meant() {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let (called, address) = listening(options(2, &key)).await;
    serve(&called, Service::Engine, echo());

    let stolen = Arc::new(ClusterKey::generate().unwrap());
    let mut elsewhere = options(1, &key);
    elsewhere.cluster = ClusterId::from_bytes([1; 16]);
    let cases = [
        ("the address belongs to another node", options(1, &key), 3),
        ("the key is of another cluster", options(1, &stolen), 2),
        ("the node belongs to another cluster", elsewhere, 2),
    ];
    for (case, options, to) in cases {
        let caller = Link::start(options).unwrap();
        caller.set_address(NodeId(to), &address.to_string());
        let call = caller
            .transport()
            .call(NodeId(to), Lane::Urgent, Bytes::new());
        let expected = Err(TransportError::Unreachable { to: NodeId(to) });
        assert_eq!(call.await, expected, "{case}");
        caller.shutdown().await;
    }
    called.shutdown().await;
}

#[tokio::test]
async fn a_call_to_a_front_end_is_carried_out_although_its_caller_has_gone() {
    let (arrived, mut arrivals) = mpsc::unbounded_channel();
    let (finished, mut ends) = mpsc::unbounded_channel();
    let go_on = Arc::new(Notify::new());
    let gate = Arc::clone(&go_on);
    let (caller, called) = pair(Arc::new(move |_from, _request| {
        let (arrived, finished) = (arrived.clone(), finished.clone());
        let gate = Arc::clone(&gate);
        async move {
            arrived.send(()).unwrap();
            gate.notified().await;
            finished.send(()).unwrap();
            Bytes::new()
        }
        .boxed()
    }))
    .await;
    let call = caller
        .transport()
        .call_frontend(NodeId(2), Lane::Messages, Bytes::new());
    tokio::select! {
        answer = call => panic!("{answer:?}"),
        arrived = arrivals.recv() => arrived.unwrap(),
    }
    caller.shutdown().await;
    go_on.notify_one();
    ends.recv().await.unwrap();
    called.shutdown().await;
}

#[tokio::test]
async fn a_service_that_panics_or_has_not_started_is_unreachable() {
    let (caller, called) = pair(Arc::new(|_from, request: Bytes| {
        async move {
            assert!(request.is_empty(), "told to panic");
            request
        }
        .boxed()
    }))
    .await;
    let transport = caller.transport();
    let unreachable = Err(TransportError::Unreachable { to: NodeId(2) });
    let call = |request| transport.call(NodeId(2), Lane::Log, request);
    assert_eq!(call(Bytes::from_static(b"panic")).await, unreachable);
    assert_eq!(call(Bytes::new()).await, Ok(Bytes::new()));
    // The second node calls back, but nothing answers there.
    let refused = called
        .transport()
        .call(NodeId(1), Lane::Log, Bytes::new())
        .await;
    assert_eq!(
        refused,
        Err(TransportError::Unreachable { to: NodeId(1) }),
        "no address"
    );
    caller.shutdown().await;
    called.shutdown().await;
}

#[tokio::test]
async fn a_call_that_the_engine_does_not_answer_ends_at_its_deadline() {
    let (caller, called) = pair(Arc::new(|_from, _request| std::future::pending().boxed())).await;
    let call = caller
        .transport()
        .call(NodeId(2), Lane::Urgent, Bytes::new());
    let answer = tokio::time::timeout(Duration::from_secs(20), call)
        .await
        .expect("an end");
    assert!(answer.is_err());
    caller.shutdown().await;
    called.shutdown().await;
}

#[tokio::test]
async fn a_one_way_request_takes_one_frame() {
    let (arrived, mut requests) = mpsc::channel(3);
    let (caller, called) = pair(Arc::new(move |_from, request| {
        arrived.try_send(request).unwrap();
        std::future::ready(Bytes::new()).boxed()
    }))
    .await;
    let transport = caller.transport();
    let call = || transport.call_frontend(NodeId(2), Lane::Messages, "call".into());
    call().await.unwrap();
    let before = [&caller, &called].map(|link| link.frames_sent().get());
    assert!(transport.send_one_way(NodeId(2), "one way".into()));
    call().await.unwrap();
    for expected in ["call", "one way", "call"] {
        assert_eq!(requests.recv().await, Some(Bytes::from(expected)));
    }
    let after = [&caller, &called].map(|link| link.frames_sent().get());
    assert_eq!(after, [before[0] + 2, before[1] + 1]);
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_member_whose_name_leads_to_its_former_address_is_reached_where_it_calls_from() {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let (stayed, address) = listening(options(1, &key)).await;
    // It accepts and never answers, like an address whose packets are dropped.
    let former = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = former.local_addr().unwrap().port();
    let moved = Link::start(options(2, &key)).unwrap();
    let present = tokio::net::TcpListener::bind(("127.0.0.2", port)).await;
    moved.listen(present.unwrap());
    stayed.set_address(NodeId(2), &format!("localhost:{port}"));
    moved.set_address(NodeId(1), &address.to_string());
    for link in [&stayed, &moved] {
        let echo = |_from, request| std::future::ready(request).boxed();
        serve(link, Service::Engine, Arc::new(echo));
    }
    for (from, to) in [(&moved, 1), (&stayed, 2)] {
        let called = from.call(NodeId(to), Lane::Urgent, Service::Engine, "hello".into());
        assert_eq!(called.await.unwrap(), "hello");
    }
}
