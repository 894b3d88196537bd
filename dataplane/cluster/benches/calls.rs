//! What a call and its answer cost: CPU time of both ends, with TLS, over a socket of this machine.
//!
//! `cargo bench -p tessera-cluster`. To measure one case only, add `-- CALLERS BYTES`.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a program for people"
)]

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use rustix::time::{ClockId, clock_gettime};
use tessera_cluster::{ClusterKey, Life, Link, LinkOptions, Service};
use tessera_shard::{Lane, Transport};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};
use tokio::net::TcpListener;
use tokio::runtime::Handle;

/// As in the product.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const CALLED: NodeId = NodeId(2);
const ROUNDS: usize = 5;
const ROUND: Duration = Duration::from_millis(500);
/// Callers at the same time, and bytes of each request and answer.
const CASES: [(usize, usize); 6] = [
    (1, 100),
    (16, 100),
    (256, 100),
    (4_096, 100),
    (256, 1_000),
    (256, 16_000),
];

/// CPU time that this process has used.
fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap()
}

fn options(node: NodeId, key: &Arc<ClusterKey>) -> LinkOptions {
    LinkOptions {
        node,
        cluster: ClusterId::from_bytes([1; 16]),
        life: Life::new(Incarnation(1), 1),
        keys: Arc::clone(key).into(),
    }
}

async fn pair() -> (Link, Link) {
    let key = Arc::new(ClusterKey::generate().unwrap());
    let caller = Link::start(options(NodeId(1), &key)).unwrap();
    let called = Link::start(options(CALLED, &key)).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    caller.set_address(CALLED, &listener.local_addr().unwrap().to_string());
    called.listen(listener);
    let echo = Arc::new(|_from, request| std::future::ready(request).boxed());
    called.serve(Service::Frontend, Handle::current(), echo);
    (caller, called)
}

/// Makes calls one after the other. Returns how many.
async fn call_until(transport: Arc<dyn Transport>, request: Bytes, end: Instant) -> u64 {
    let mut calls = 0;
    while Instant::now() < end {
        for _ in 0..16 {
            let call = transport.call_frontend(CALLED, Lane::Messages, request.clone());
            call.await.unwrap();
        }
        calls += 16;
    }
    calls
}

/// Microseconds of CPU time for a call, and thousands of calls a second.
async fn round(link: &Link, callers: usize, bytes: usize) -> (f64, f64) {
    let request = Bytes::from(vec![7; bytes]);
    let (cpu, started) = (cpu_time(), Instant::now());
    let calling = (0..callers).map(|_| {
        let calls = call_until(link.transport(), request.clone(), started + ROUND);
        tokio::spawn(calls)
    });
    let calls = join_all(calling).await;
    let calls: u64 = calls.into_iter().map(Result::unwrap).sum();
    let (cpu, took) = (cpu_time() - cpu, started.elapsed());
    let calls = calls as f64;
    (
        cpu.as_secs_f64() * 1e6 / calls,
        calls / took.as_secs_f64() / 1e3,
    )
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() {
    let numbers: Vec<usize> = std::env::args().filter_map(|w| w.parse().ok()).collect();
    let cases = match numbers[..] {
        [callers, bytes] => vec![(callers, bytes)],
        _ => CASES.to_vec(),
    };
    let (caller, called) = pair().await;
    println!("CPU time of a call and its answer, both ends; median of {ROUNDS} rounds\n");
    println!("| callers | bytes | µs of CPU | thousands a second |");
    println!("|---|---|---|---|");
    for (callers, bytes) in cases {
        let mut rounds = Vec::new();
        for _ in 0..ROUNDS {
            rounds.push(round(&caller, callers, bytes).await);
        }
        rounds.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (cpu, rate) = rounds[ROUNDS / 2];
        println!("| {callers} | {bytes} | {cpu:.2} | {rate:.0} |");
    }
    caller.shutdown().await;
    called.shutdown().await;
}
