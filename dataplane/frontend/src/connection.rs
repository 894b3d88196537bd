//! One device's connection: the task that reads and writes its packets.
//!
//! ```text
//! Connecting ──CONNECT accepted──> Serving ──DISCONNECT, error, ended by the server──> Closing ──> Detaching
//!     └──> refused or lost
//! ```
//! Each phase is a type that consumes the one before it. Two parts pass from one to the next: the [`Link`] to the client, which
//! ends with the stream, and the [`Session`], which begins with the CONNACK.
//!
//! - `connect` logs the client in, checks its tenant's limits, and opens its session.
//! - `serve` is the loop: take the messages for the client, write them, wait, read once, handle every packet that was read.
//!   Its work is in `publish` (messages of the client), `deliver` (messages for it) and `subscribe`.
//! - `close` writes the last packets, and gives the session back to the inbox.
//!
//! Handling a packet never waits. What has to wait, such as a SUBSCRIBE, becomes a [`Step`]. Steps and the other phases run in
//! boxed futures, so that the task of an idle connection stays small. An idle connection has no buffers.

mod close;
mod connect;
mod deliver;
mod end;
mod link;
mod publish;
mod reporter;
mod scram;
mod serve;
mod session;
mod subscribe;
mod traces;
mod turn;

use std::sync::Arc;
use std::time::Duration;

use tessera_login::Peer;
use tessera_session::{SubscribeRequest, UnsubscribeRequest};

use self::close::Closing;
use self::connect::Connecting;
use self::deliver::writer::WritePosition;
use self::end::End;
use self::link::Link;
use self::publish::{LargeFanOut, ReceivedPublish};
use self::reporter::Reporter;
use self::session::Session;
use self::session::rate::Pause;
use self::turn::Turn;
use crate::fairness::turns::TurnPermit;
use crate::state::FrontendState;
use crate::stream::DeviceStream;

/// Serves a device until the connection ends, then closes it and cleans up.
pub(crate) fn run(
    state: Arc<FrontendState>,
    stream: Box<dyn DeviceStream>,
    peer: Peer,
) -> impl Future<Output = ()> + Send {
    // Boxed, because a future keeps the room for what it has captured until its end.
    let connecting = Box::new(Connecting::new(state, stream, peer));
    async move {
        let Some(mut serving) = Box::pin(connecting.run()).await else {
            return;
        };
        let Err(end) = serving.run().await;
        Box::pin(Closing::new(serving, end).run()).await;
    }
}

/// A connection whose CONNECT was accepted.
#[derive(Debug)]
struct Serving {
    state: Arc<FrontendState>,
    link: Link,
    write_position: WritePosition,
    turn: Turn,
    /// Held by a busy connection during its turn.
    turn_permit: Option<TurnPermit>,
    /// The time for all packets that are handled without a pause: reading the clock for each would cost a tenth of what
    /// a message costs.
    now: Duration,
    session: Box<Session>,
}

impl Serving {
    fn new(state: Arc<FrontendState>, link: Link, session: Box<Session>) -> Self {
        Self {
            state,
            link,
            write_position: WritePosition::BeforeConnack,
            turn: Turn::default(),
            turn_permit: None,
            now: Duration::ZERO,
            session,
        }
    }

    fn reporter(&self) -> Reporter<'_> {
        Reporter::new(&self.state, &self.session)
    }
}

/// Something to wait for before the next packet is handled.
#[derive(Debug)]
enum Step {
    /// The tenant is over its rate: after a pause the publish is tried again.
    Pause {
        publish: ReceivedPublish,
        pause: Pause,
    },
    /// The connection is behind a rate, and its next packets may have been read ahead.
    CatchUp,
    /// A PUBLISH may have to wait for room in its tenant's storage.
    WaitForRoom(ReceivedPublish),
    /// A QoS 2 publish of a persistent session: it gets a stored number before it goes to its receivers.
    PublishQos2(ReceivedPublish),
    /// A retained message goes to its receivers only if the store has taken it in place of this version.
    PublishIf(ReceivedPublish, tessera_retain::Version),
    /// The publish has too many receivers to hand it to all of them at once, or it is blocked.
    FanOut(Box<LargeFanOut>),
    Subscribe(SubscribeRequest),
    Unsubscribe(UnsubscribeRequest),
    /// A packet has begun whose length is above that of a small payload: it needs a permit for its memory.
    ReadLargePacket,
    /// The client has more to do than fits in one turn.
    Yield,
    /// The client has sent much that no rate counts, so it is not read for this long.
    Rest(Duration),
}

impl Step {
    /// Whether it only lets other tasks run, and waits for nothing else.
    const fn is_next_turn(&self) -> bool {
        matches!(self, Self::FanOut(_) | Self::Yield)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outbox::Outbox;

    fn future_bytes<A, B, C, F: Future>(_of: impl FnOnce(A, B, C) -> F) -> usize {
        size_of::<F>()
    }

    #[test]
    fn an_idle_connection_takes_little_memory() {
        // With what is around it, each fills a block of the allocator. One byte more would cost the next larger block.
        for (part, bytes, bytes_max) in [
            ("task", future_bytes(run), 376),
            ("session", size_of::<Session>(), 320),
            ("outbox", size_of::<Outbox>(), 304),
        ] {
            assert!(bytes <= bytes_max, "{part}: {bytes}");
        }
    }
}
