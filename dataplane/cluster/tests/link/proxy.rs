//! A way between two nodes that can be cut.

use std::net::SocketAddr;

use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Forwards connections to one node.
pub(crate) struct Proxy {
    pub(crate) address: SocketAddr,
    /// Changes when the connections are cut.
    cuts: watch::Sender<()>,
}

impl Proxy {
    pub(crate) async fn to(target: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (cuts, _) = watch::channel(());
        let cut = cuts.clone();
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                let mut cut = cut.subscribe();
                tokio::spawn(async move {
                    tokio::select! {
                        _ended = forward(near, target) => {}
                        _cut = cut.changed() => {}
                    }
                });
            }
        });
        Self { address, cuts }
    }

    /// Ends all connections. New ones are possible at once.
    pub(crate) fn cut(&self) {
        self.cuts.send_replace(());
    }
}

async fn forward(mut near: TcpStream, target: SocketAddr) -> std::io::Result<(u64, u64)> {
    let mut far = TcpStream::connect(target).await?;
    copy_bidirectional(&mut near, &mut far).await
}
