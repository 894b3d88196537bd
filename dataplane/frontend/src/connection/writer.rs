//! Writing to the client, also while its own next packet has to wait.

use std::pin::pin;
use std::sync::Arc;

use bytes::{Buf as _, BytesMut};
use futures_util::FutureExt as _;
use tessera_tenancy::TenantId;
use tokio::io::{AsyncWriteExt as _, Interest};

use super::session::Session;
use super::{Connection, End, UNWRITTEN_BYTES_MAX, WritePosition, traced};
use crate::outbox::buffers;
use crate::outbox::{EndReason, Outbox};
use crate::state::FrontendState;
use crate::stream::DeviceStream;

/// A device's stream and the bytes to be written to it.
#[derive(Debug)]
pub(super) struct Writer<'a> {
    state: &'a FrontendState,
    stream: &'a mut dyn DeviceStream,
    unwritten: &'a mut BytesMut,
    position: &'a mut WritePosition,
    /// `None` before CONNECT is accepted.
    permit: Option<WritePermit<'a>>,
}

/// What decides whether this connection may still write to the client. If another connection has taken the session
/// over, or may have, it must not.
#[derive(Debug, Clone, Copy)]
pub(super) struct WritePermit<'a> {
    pub(super) tenant: TenantId,
    pub(super) outbox: &'a Arc<Outbox>,
}

impl WritePermit<'_> {
    /// Whether this node holds its lease. Without it, another node may have the session.
    pub(super) fn holds_lease(self, state: &FrontendState) -> bool {
        state.dist.holds_lease(self.tenant)
    }
}

impl Session {
    pub(super) fn write_permit(&self) -> WritePermit<'_> {
        WritePermit {
            tenant: self.tenant.id,
            outbox: &self.outbox,
        }
    }
}

impl Connection {
    /// For a session that was taken out of the connection.
    pub(super) fn writer_with<'a>(&'a mut self, permit: WritePermit<'a>) -> Writer<'a> {
        Writer {
            state: &self.state,
            stream: &mut *self.stream,
            unwritten: &mut self.unwritten,
            position: &mut self.write_position,
            permit: Some(permit),
        }
    }

    fn writer(&mut self) -> Writer<'_> {
        Writer {
            state: &self.state,
            stream: &mut *self.stream,
            unwritten: &mut self.unwritten,
            position: &mut self.write_position,
            permit: self.session.as_deref().map(Session::write_permit),
        }
    }

    /// See [`Writer::write`].
    pub(super) fn write(&mut self) -> Result<(), End> {
        let before = self.unwritten.len();
        let of_large_packet = self.writer().write()?;
        self.turn
            .note_written(before - self.unwritten.len() + of_large_packet);
        Ok(())
    }

    /// Waits until everything is written and flushed. Fails if this connection may not write any more.
    pub(super) async fn write_all(&mut self) -> Result<(), End> {
        loop {
            self.write()?;
            if !self.is_blocked() {
                return Ok(());
            }
            if !self.holds_lease() {
                return Err(End::Server(EndReason::LeaseLost));
            }
            self.stream.ready(Interest::WRITABLE).await?;
        }
    }

    /// Whether some bytes wait for the network.
    pub(super) fn is_blocked(&self) -> bool {
        !self.unwritten.is_empty()
            || self.stream.has_buffered_output()
            || self.is_large_packet_due()
    }

    pub(super) fn is_large_packet_due(&self) -> bool {
        let session = self.session.as_deref();
        session.is_some_and(|session| session.outbox.is_large_packet_due())
    }

    /// See [`Writer::write_during`].
    pub(super) async fn write_during<T>(&mut self, work: impl Future<Output = T>) -> T {
        self.writer().write_during(work).await
    }

    /// The same, but it writes nothing more once a large packet is due.
    pub(super) async fn write_small_packets_during<T>(
        &mut self,
        work: impl Future<Output = T>,
    ) -> T {
        let may_write = |writer: &Writer<'_>| writer.due_large_packet().is_none();
        self.writer().write_while(may_write, work).await
    }
}

impl Writer<'_> {
    fn holds_lease(&self) -> bool {
        let holds = |permit: WritePermit<'_>| permit.holds_lease(self.state);
        self.permit.is_none_or(holds)
    }

    fn is_blocked(&self) -> bool {
        !self.unwritten.is_empty()
            || self.stream.has_buffered_output()
            || self.due_large_packet().is_some()
    }

    /// The outbox, if it has a large packet to write.
    fn due_large_packet(&self) -> Option<&Arc<Outbox>> {
        let outbox = self.permit.map(|permit| permit.outbox);
        outbox.filter(|outbox| outbox.is_large_packet_due())
    }

    /// Writes and flushes as much as the network takes now, but only one part of a large packet. Returns the bytes of that
    /// part. Writes nothing while this node has no lease.
    pub(super) fn write(&mut self) -> Result<usize, End> {
        match self.permit {
            Some(WritePermit { outbox, .. }) if outbox.is_tracing() => self.write_traced(outbox),
            Some(_) | None => self.write_untraced(),
        }
    }

    #[cold]
    fn write_traced(&mut self, outbox: &Outbox) -> Result<usize, End> {
        if !self.holds_lease() || outbox.fenced().is_some() {
            return self.write_untraced();
        }
        let traces = outbox.traces();
        traced::record_unwritten(&traces, outbox, (&self.unwritten[..], *self.position));
        let written = self.write_untraced();
        for trace in &traces {
            trace.note_examined(outbox.id().0, self.unwritten.len());
        }
        written
    }

    fn write_untraced(&mut self) -> Result<usize, End> {
        let (was_blocked, before) = (self.stream.has_buffered_output(), self.unwritten.len());
        while !self.unwritten.is_empty()
            && *self.position != WritePosition::WithinLargePacket
            && self.holds_lease()
        {
            let (stream, unwritten) = (&mut *self.stream, &self.unwritten[..]);
            // Not `write_buf`: it calls `writev`, which takes a longer way through the kernel than `send`.
            let mut write = || stream.write(unwritten).now_or_never();
            let written = match self.permit {
                None => write(),
                Some(permit) => permit.outbox.write_if_owner(write).map_err(End::Server)?,
            };
            match written {
                Some(Ok(0)) => return Err(End::Lost),
                Some(written) => {
                    let written = written?;
                    if let Some(permit) = self.permit {
                        permit.outbox.note_written(self.unwritten, written);
                    }
                    self.unwritten.advance(written);
                    self.state.metrics.bytes_sent.add(written as u64);
                    let had_to_wait =
                        *self.position == WritePosition::WithinPacket || !self.unwritten.is_empty();
                    if had_to_wait && let Some(permit) = self.permit {
                        permit.outbox.note_reading();
                    }
                    *self.position = if self.unwritten.is_empty() {
                        WritePosition::BetweenPackets
                    } else {
                        WritePosition::WithinPacket
                    };
                }
                None => break,
            }
        }
        if let Some(permit) = self.permit {
            permit.outbox.note_unwritten(before, self.unwritten.len());
        }
        let of_large_packet = match self.permit {
            Some(WritePermit { outbox, .. }) if outbox.is_large_packet_due() => {
                self.write_part(outbox)?
            }
            Some(_) | None => 0,
        };
        self.flush(was_blocked)?;
        if self.unwritten.is_empty() && self.unwritten.capacity() > 0 {
            buffers::give_back(std::mem::take(self.unwritten));
        }
        Ok(of_large_packet)
    }

    /// Writes the next part of the large packet that is due, unless earlier packets are not written yet. Returns how many
    /// bytes the network took.
    #[cold]
    fn write_part(&mut self, outbox: &Outbox) -> Result<usize, End> {
        let has_begun = *self.position == WritePosition::WithinLargePacket;
        if !(has_begun || self.unwritten.is_empty()) || !self.holds_lease() {
            return Ok(0);
        }
        let part = match outbox.next_part() {
            Some(part) => part,
            None if has_begun => return Err(outbox.end_reason().map_or(End::Lost, End::Server)),
            None => return Ok(0),
        };
        let write = || self.stream.write(&part).now_or_never();
        let written = match outbox.write_if_owner(write).map_err(End::Server)? {
            None => return Ok(0),
            Some(Ok(0)) => return Err(End::Lost),
            Some(written) => written?,
        };
        outbox.note_written(&part, written);
        self.state.metrics.bytes_sent.add(written as u64);
        if !has_begun {
            traced::record_large_packet(outbox);
        }
        *self.position = match outbox.note_part_sent(written) {
            true => WritePosition::BetweenPackets,
            false => WritePosition::WithinLargePacket,
        };
        Ok(written)
    }

    /// Sends what the stream has in memory. `was_blocked`: some of it could not be sent before.
    fn flush(&mut self, was_blocked: bool) -> Result<(), End> {
        if !self.stream.has_buffered_output() || !self.holds_lease() {
            return Ok(());
        }
        let stream = &mut *self.stream;
        let mut flush = || stream.flush().now_or_never();
        let flushed = match self.permit {
            None => flush(),
            Some(permit) => permit.outbox.write_if_owner(flush).map_err(End::Server)?,
        };
        let Some(flushed) = flushed else {
            return Ok(());
        };
        flushed?;
        if was_blocked && let Some(permit) = self.permit {
            permit.outbox.note_reading();
        }
        Ok(())
    }

    /// Waits for `work`, and writes the messages that come meanwhile. They must not wait: they could expire. If the
    /// connection is lost, `work` goes on.
    pub(super) fn write_during<T>(self, work: impl Future<Output = T>) -> impl Future<Output = T> {
        self.write_while(|_| true, work)
    }

    async fn write_while<T>(
        mut self,
        may_write: fn(&Self) -> bool,
        work: impl Future<Output = T>,
    ) -> T {
        let Some(WritePermit { outbox, .. }) = self.permit else {
            return work.await;
        };
        let mut work = pin!(work);
        while may_write(&self) {
            tokio::select! {
                biased;
                done = &mut work => return done,
                // After an error, the next write of the connection's task fails too, and ends it.
                written = self.write_more(outbox) => if written.is_err() { break },
            }
        }
        work.await
    }

    /// Waits until there is something to write, or the network takes bytes again, and writes. Cancel safe.
    async fn write_more(&mut self, outbox: &Arc<Outbox>) -> Result<(), End> {
        let is_blocked = self.is_blocked();
        let has_room = self.unwritten.len() < UNWRITTEN_BYTES_MAX;
        tokio::select! {
            biased;
            () = outbox.woken(), if has_room => outbox.take_written(self.unwritten),
            ready = self.unblocked(), if is_blocked => ready?,
        }
        self.write()?;
        if !has_room && self.unwritten.len() < UNWRITTEN_BYTES_MAX {
            // Messages that found no room are still in the outbox, and no signal will tell of them again.
            outbox.take_written(self.unwritten);
            self.write()?;
        }
        Ok(())
    }

    async fn unblocked(&self) -> Result<(), End> {
        if self.due_large_packet().is_some() {
            // A fast client is always ready for the next part.
            tokio::task::yield_now().await;
        }
        if self.holds_lease() {
            self.stream.ready(Interest::WRITABLE).await?;
        } else {
            self.state.dist.renewed().await;
        }
        Ok(())
    }
}
