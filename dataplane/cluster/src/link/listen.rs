//! Accepts the connections of other nodes.

use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;
use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::io::BufReader;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::Shared;
use crate::guest::{self, RESPONSE_TIME_MAX, Request, Response};
use crate::incoming::IncomingLane;
use crate::join_secret;
use crate::limits::{CONNECT_MAX, LaneLimits};
use crate::pump::{ConnectionError, Pump};
use crate::served::CutOff;
use crate::tls::is_certificate_of;

/// Connections that have not shown yet who they are.
const STRANGERS_MAX: usize = 256;
/// Pause after an error, which is often a lack of files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// A hello is short. The limit of the lane holds after it.
const HELLO_BYTES_MAX: usize = 1_024;

pub(super) async fn accept(shared: Arc<Shared>, listener: TcpListener) {
    let strangers = Arc::new(Semaphore::new(STRANGERS_MAX));
    let outage = Outage::default();
    loop {
        let Ok(permit) = Arc::clone(&strangers).acquire_owned().await else {
            return;
        };
        let stream = match listener.accept().await {
            Ok((stream, _address)) => stream,
            Err(error) => {
                if outage.note_failure() {
                    tracing::warn!(%error, "a connection of another node was not accepted");
                }
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        if let Some(lasted) = outage.note_success() {
            tracing::warn!(?lasted, "connections of other nodes are accepted again");
        }
        let owner = Arc::clone(&shared);
        shared.spawn(async move {
            let greeted = timeout(CONNECT_MAX, greet(&owner, stream)).await;
            let error = match greeted {
                Err(_elapsed) => ConnectionError::TooSlow(CONNECT_MAX),
                Ok(Err(error)) => error,
                Ok(Ok(Greeted::Guest(guest))) => {
                    let served = timeout(RESPONSE_TIME_MAX, guest.serve(&owner)).await;
                    served.unwrap_or(ConnectionError::TooSlow(RESPONSE_TIME_MAX))
                }
                Ok(Ok(Greeted::Node(caller))) => {
                    drop(permit);
                    caller.serve(&owner).await
                }
            };
            tracing::debug!(%error, "a connection of another node has ended");
        });
    }
}

/// Whoever has connected.
enum Greeted {
    Node(Caller),
    Guest(Guest),
}

/// A new node or an operator.
struct Guest {
    stream: TlsStream<BufReader<TcpStream>>,
    /// `None`: its token is not valid.
    request: Option<Request>,
}

/// A node that has shown who it is.
struct Caller {
    node: NodeId,
    lane: Lane,
    pump: Pump<TlsStream<BufReader<TcpStream>>>,
}

async fn greet(shared: &Shared, stream: TcpStream) -> Result<Greeted, ConnectionError> {
    stream.set_nodelay(true)?;
    let mut first = [0];
    stream.peek(&mut first).await?;
    if first == [join_secret::FIRST_BYTE] {
        if let Some(secret) = shared.join_secret.load_full() {
            let tls = shared.tls.load_full();
            secret.answer_as_member(stream, tls.keys.used()).await?;
        }
        return Err(ConnectionError::Guest);
    }
    let source = stream.peer_addr()?.ip();
    let acceptor = TlsAcceptor::from(Arc::clone(&shared.tls.load().server));
    let mut stream = acceptor.accept(BufReader::new(stream)).await?;
    if stream.get_ref().1.peer_certificates().is_none() {
        let request = guest::read(&mut stream, |token| shared.admits(token)).await?;
        return Ok(Greeted::Guest(Guest { stream, request }));
    }
    let mut pump = Pump::new(stream, HELLO_BYTES_MAX, shared.frames_sent.clone());
    let hello = pump.read_hello().await?;
    if !is_certificate_of(pump.stream().get_ref().1.peer_certificates(), hello.node) {
        return Err(ConnectionError::OtherNode);
    }
    // Before the check, so that both ends know what they disagree about.
    pump.write_hello(&shared.hello(hello.node, hello.lane))
        .await?;
    shared.agree(&hello)?;
    shared.callers.note(hello.node, source);
    pump.allow(LaneLimits::of(hello.lane).body_bytes_max);
    Ok(Greeted::Node(Caller {
        node: hello.node,
        lane: hello.lane,
        pump,
    }))
}

impl Guest {
    async fn serve(mut self, shared: &Shared) -> ConnectionError {
        let answer = match self.request {
            Some(request) => shared.answer_guest(request).await,
            None => Response::Refused,
        };
        let written = guest::write(&mut self.stream, &answer).await;
        written.map_or_else(ConnectionError::from, |()| ConnectionError::Guest)
    }
}

impl Caller {
    async fn serve(self, shared: &Arc<Shared>) -> ConnectionError {
        let Self { node, lane, pump } = self;
        let limits = LaneLimits::of(lane);
        let (services, relay) = (Arc::clone(&shared.services), shared.relay.clone());
        let calls = Arc::new(IncomingLane::new(
            node,
            services,
            relay,
            &limits,
            shared.now(),
        ));
        let former = shared
            .incoming
            .lock()
            .insert((node, lane), Arc::clone(&calls));
        if let Some(former) = former {
            former.cut_off(CutOff::Replaced);
        }
        shared.connections.note_opened(node, None);
        let error = pump.run(&*calls).await;
        shared.note_closed(node);
        let mut incoming = shared.incoming.lock();
        let is_newest = incoming
            .get(&(node, lane))
            .is_some_and(|newest| Arc::ptr_eq(newest, &calls));
        if is_newest {
            incoming.remove(&(node, lane));
        }
        error
    }
}
