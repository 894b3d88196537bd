//! The way to one client: its stream, the bytes in both directions, and the state of the protocol.

use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::{BufMut as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_mqtt::{DecodeError, Decoder, Packet, PacketId, ReasonCode};
use tessera_session::{
    Detail, Event, Inbound, Refusal, RequestToken, SubscribeOutcome, Ticket, Violation,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, Interest};

use super::end::End;
use super::session::completions::PublishOutcome;
use crate::outbox::buffers;
use crate::state::FrontendState;
use crate::stream::DeviceStream;

/// Bytes that may wait to be written to the client. Above this, nothing more is read from it.
const UNWRITTEN_BYTES_MAX: usize = 256 * 1024;
/// How long the last packets may take to be written.
pub(super) const LAST_WRITE_MAX: Duration = Duration::from_secs(1);
/// How long bytes of the client are still read after the server closed its side.
const READ_AFTER_CLOSE_MAX: Duration = Duration::from_secs(1);
/// Pause between two of these reads: no limit counts their bytes.
const READ_AFTER_CLOSE_PAUSE: Duration = Duration::from_millis(1);

/// What a connection has from its first byte until its stream is closed.
#[derive(Debug)]
pub(super) struct Link {
    /// Not a type parameter: that would compile all of this once for each protocol, and outside of this crate.
    pub(super) stream: Box<dyn DeviceStream>,
    pub(super) address: SocketAddr,
    pub(super) decoder: Decoder,
    pub(super) inbound: Inbound,
    /// Bytes that were read and not handled yet. It allocates nothing while it is empty.
    pub(super) unread: BytesMut,
    /// Bytes that are to be written. It allocates nothing while it is empty.
    pub(super) unwritten: BytesMut,
}

impl Link {
    pub(super) fn new(
        state: &FrontendState,
        stream: Box<dyn DeviceStream>,
        address: SocketAddr,
    ) -> Self {
        let (limits, methods) = (&state.session_limits, &state.methods);
        Self {
            stream,
            address,
            decoder: Decoder::server(state.decode_limits),
            inbound: Inbound::new(Arc::clone(limits), Arc::clone(methods)),
            unread: BytesMut::new(),
            unwritten: BytesMut::new(),
        }
    }

    pub(super) fn is_v5(&self) -> bool {
        let version = self.inbound.version();
        version.is_some_and(tessera_mqtt::ProtocolVersion::is_v5)
    }

    /// Reads once, without waiting. Returns how many bytes came, or `None` if there were none after all.
    #[inline]
    pub(super) fn read(&mut self) -> Result<Option<usize>, End> {
        if self.unread.capacity() == 0 {
            self.unread = buffers::take_large();
        }
        self.unread.reserve(buffers::READ_BYTES_MIN);
        let mut room = (&mut self.unread).limit(buffers::READ_BYTES_MAX);
        match self.stream.read_buf(&mut room).now_or_never().transpose()? {
            Some(0) => Err(End::Lost),
            read => Ok(read),
        }
    }

    /// Takes the next packet from the unread bytes, if it is complete.
    #[inline]
    pub(super) fn decode(&mut self) -> Result<Option<Packet>, DecodeError> {
        self.decoder.decode(&mut self.unread)
    }

    /// Has the session layer check a packet, and answer it if nothing has to be decided.
    #[inline]
    pub(super) fn handle_packet(&mut self, packet: Packet) -> Result<Event, Violation> {
        self.inbound.handle_packet(packet, &mut self.unwritten)
    }

    /// Whether the next packet may be handled. Acknowledgements that are ready are written first: they may make room
    /// for it.
    #[inline]
    pub(super) fn wants_packets(&mut self) -> bool {
        self.inbound.wants_packets() || {
            self.write_acknowledgements();
            self.inbound.wants_packets()
        }
    }

    /// The publish can be acknowledged once all earlier ones are.
    pub(super) fn complete_publish(
        &mut self,
        ticket: Ticket,
        outcome: PublishOutcome,
    ) -> Result<(), End> {
        self.inbound
            .complete_publish(ticket, outcome.code, outcome.detail)?;
        Ok(())
    }

    #[inline]
    pub(super) fn write_acknowledgements(&mut self) {
        self.inbound.write_acknowledgements(&mut self.unwritten);
    }

    pub(super) fn write_suback(
        &mut self,
        token: RequestToken,
        outcomes: &[SubscribeOutcome],
        detail: Option<&Detail>,
    ) {
        let out = &mut self.unwritten;
        self.inbound.write_suback(token, outcomes, detail, out);
    }

    pub(super) fn write_unsuback(&mut self, token: RequestToken, codes: &[ReasonCode]) {
        let out = &mut self.unwritten;
        self.inbound.write_unsuback(token, codes, None, out);
    }

    /// Frees the identifier of a QoS 2 message, and answers its PUBREL.
    pub(super) fn complete_release(&mut self, id: PacketId) {
        self.inbound.complete_release(id, &mut self.unwritten);
    }

    /// Whether so many bytes wait to be written that nothing more is read or taken from the outbox.
    pub(super) fn is_full(&self) -> bool {
        self.unwritten.len() >= UNWRITTEN_BYTES_MAX
    }

    /// Whether some bytes wait for the network.
    pub(super) fn is_blocked(&self) -> bool {
        !self.unwritten.is_empty() || self.stream.has_buffered_output()
    }

    /// Gives the read buffer back if it is empty.
    pub(super) fn release_unread(&mut self) {
        if self.unread.is_empty() && self.unread.capacity() > 0 {
            buffers::give_back(std::mem::take(&mut self.unread));
        }
    }

    /// Gives the write buffer back if it is empty.
    #[inline]
    pub(super) fn release_unwritten(&mut self) {
        if self.unwritten.is_empty() && self.unwritten.capacity() > 0 {
            buffers::give_back(std::mem::take(&mut self.unwritten));
        }
    }

    /// Whether a read may find bytes now, or the end of the stream.
    pub(super) fn is_readable(&self) -> bool {
        // A task that has used up its budget would be told that nothing is ready.
        let ready = tokio::task::coop::unconstrained(self.stream.ready(Interest::READABLE));
        ready.now_or_never().is_some()
    }

    /// Whether the network says, without a read, that the client has closed the connection.
    pub(super) fn is_closed_by_client(&self) -> bool {
        let mut cx = Context::from_waker(Waker::noop());
        match self.stream.poll_network_ready(&mut cx, Interest::READABLE) {
            Poll::Ready(Ok(ready)) => ready.is_read_closed(),
            Poll::Ready(Err(_)) => true,
            Poll::Pending => false,
        }
    }

    /// Adds the packet that tells the client of this end, if there is one: a DISCONNECT, or a CONNACK that refuses.
    pub(super) fn add_last_packet(&mut self, end: &End) {
        match end {
            End::Error(refusal) => self.inbound.close(refusal, &mut self.unwritten),
            End::Server(reason) => {
                let refusal = Refusal::new(reason.code(), reason.text());
                self.inbound.close(&refusal, &mut self.unwritten);
            }
            End::Client(_) | End::Lost | End::WriteTimeout => {}
        }
    }

    /// Whether dropping this does what [`close_stream`](Self::close_stream) would, unless the client sends more.
    pub(super) fn is_closed_by_drop(&self) -> bool {
        self.stream.is_closed_by_drop() && !self.has_more_to_read()
    }

    /// Closes this side of the stream. If the client is still sending, its bytes are read for a moment: otherwise the
    /// system would reset the connection, and many clients could not read the last packets.
    pub(super) async fn close_stream(&mut self) {
        let closed = tokio::time::timeout(LAST_WRITE_MAX, self.stream.shutdown()).await;
        if !matches!(closed, Ok(Ok(()))) || !self.has_more_to_read() {
            return;
        }
        let read_rest = async {
            let mut ignored = buffers::take_large();
            while matches!(self.stream.read_buf(&mut ignored).await, Ok(1..)) {
                ignored.clear();
                tokio::time::sleep(READ_AFTER_CLOSE_PAUSE).await;
            }
            buffers::give_back(ignored);
        };
        tokio::time::timeout(READ_AFTER_CLOSE_MAX, read_rest)
            .await
            .unwrap_or_default();
    }

    /// Whether the client has sent more than was handled.
    fn has_more_to_read(&self) -> bool {
        let ready = self.stream.ready(Interest::READABLE).now_or_never();
        !self.unread.is_empty() || matches!(ready, Some(Ok(ready)) if ready.is_readable())
    }
}
