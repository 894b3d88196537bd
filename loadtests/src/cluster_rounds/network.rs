//! Faults of the network between nodes. nftables drops packets, and proxies delay bytes. Clients are not concerned.

use std::io;
use std::net::IpAddr;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use crate::machines::{CLUSTER_PORT, address, run};

/// Where the proxy of each node listens.
pub(super) const PROXY_PORT: u16 = 7883;
const READ_BYTES: usize = 16 * 1024;
/// Reads that a proxy holds back, for each direction of a connection.
const READS_MAX: usize = 1_024;

/// Drops all packets from the first node of each pair to the second one.
pub(super) async fn cut(pairs: &[(usize, usize)]) -> anyhow::Result<()> {
    let ip = |node: &usize| *address(*node, 0).ip();
    let rules = pairs
        .iter()
        .map(|(from, to)| format!("ip saddr {} ip daddr {} drop;", ip(from), ip(to)));
    filter(&rules.collect::<String>()).await
}

/// Refuses the new connections from the first node of each pair to the second one. Those that exist go on.
pub(super) async fn refuse(pairs: &[(usize, usize)]) -> anyhow::Result<()> {
    let ip = |node: &usize| *address(*node, 0).ip();
    let rules = pairs.iter().map(|(from, to)| {
        let (from, to) = (ip(from), ip(to));
        format!("ip saddr {from} ip daddr {to} tcp dport {PROXY_PORT} tcp flags syn reject with tcp reset;")
    });
    filter(&rules.collect::<String>()).await
}

/// Drops all packets to the port at which a node is called. Its own calls still work.
pub(super) async fn close_port(node: usize) -> anyhow::Result<()> {
    let ip = *address(node, 0).ip();
    filter(&format!("ip daddr {ip} tcp dport {PROXY_PORT} drop;")).await
}

/// Drops packets between all nodes at random.
pub(super) async fn lose(per_cent: u8) -> anyhow::Result<()> {
    filter(&format!(
        "ip saddr 127.0.1.0/24 ip daddr 127.0.1.0/24 numgen random mod 100 lt {per_cent} drop;"
    ))
    .await
}

/// Drops no more packets.
pub(super) async fn heal() -> anyhow::Result<()> {
    run("nft", &["delete table inet tessera"]).await.map(drop)
}

async fn filter(rules: &str) -> anyhow::Result<()> {
    let table = format!(
        "table inet tessera {{ chain input {{ type filter hook input priority 0; {rules} }}; }}"
    );
    run("nft", &[&table]).await.map(drop)
}

/// A proxy in front of each node. They end when this is dropped.
#[derive(Debug)]
pub(super) struct Proxies {
    delay: watch::Sender<Duration>,
    /// When it is set, the connections from the first node of each pair to the second one end.
    reset: watch::Sender<Vec<(usize, usize)>>,
    _tasks: JoinSet<()>,
}

impl Proxies {
    pub(super) async fn start(nodes: usize) -> io::Result<Self> {
        let (delay, mut tasks) = (watch::Sender::default(), JoinSet::new());
        let reset = watch::Sender::default();
        for node in 0..nodes {
            let (listener, delay) = (
                TcpListener::bind(address(node, PROXY_PORT)).await?,
                delay.subscribe(),
            );
            let reset = reset.clone();
            tasks.spawn(async move {
                while let Ok((caller, from)) = listener.accept().await {
                    let proxy = proxy(caller, node, delay.clone());
                    let ended = until_reset(reset.subscribe(), from.ip(), node);
                    tokio::spawn(async move {
                        tokio::select! {
                            _closed = proxy => {}
                            () = ended => {}
                        }
                    });
                }
            });
        }
        Ok(Self {
            delay,
            reset,
            _tasks: tasks,
        })
    }

    /// Ends the connections from the first node of each pair to the second one, and [refuses](refuse) new ones.
    pub(super) async fn reject(&self, pairs: &[(usize, usize)]) -> anyhow::Result<()> {
        refuse(pairs).await?;
        self.reset.send_replace(pairs.to_vec());
        Ok(())
    }

    /// Delays all bytes, for some time.
    pub(super) async fn delay(&self, by: Duration, lasts: Duration) {
        self.delay.send_replace(by);
        sleep(lasts).await;
        self.delay.send_replace(Duration::ZERO);
    }
}

async fn until_reset(mut reset: watch::Receiver<Vec<(usize, usize)>>, caller: IpAddr, node: usize) {
    let is_this = |(from, to): &(usize, usize)| caller == *address(*from, 0).ip() && *to == node;
    while reset.changed().await.is_ok() && !reset.borrow().iter().any(is_this) {}
}

async fn proxy(
    mut caller: TcpStream,
    node: usize,
    delay: watch::Receiver<Duration>,
) -> io::Result<()> {
    let mut called = TcpStream::connect(address(node, CLUSTER_PORT)).await?;
    caller.set_nodelay(true)?;
    called.set_nodelay(true)?;
    let ((from_caller, to_caller), (from_called, to_called)) = (caller.split(), called.split());
    tokio::try_join!(
        copy(from_caller, to_called, &delay),
        copy(from_called, to_caller, &delay)
    )
    .map(drop)
}

async fn copy(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    delay: &watch::Receiver<Duration>,
) -> io::Result<()> {
    let (sender, mut receiver) = mpsc::channel(READS_MAX);
    let reading = async move {
        let mut bytes = BytesMut::with_capacity(READ_BYTES);
        while let Ok(1..) = from.read_buf(&mut bytes).await {
            let due = Instant::now() + *delay.borrow();
            sender
                .send((due, bytes.split()))
                .await
                .map_err(io::Error::other)?;
            bytes.reserve(READ_BYTES);
        }
        Ok(())
    };
    let writing = async {
        while let Some((due, bytes)) = receiver.recv().await {
            // A timer would wait for up to a millisecond also if it is due.
            if due > Instant::now() {
                sleep_until(due).await;
            }
            to.write_all(&bytes).await?;
        }
        to.shutdown().await
    };
    tokio::try_join!(reading, writing).map(drop)
}
