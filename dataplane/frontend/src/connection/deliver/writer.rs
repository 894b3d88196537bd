//! Writing to the client, also while its own next packet has to wait.

use std::pin::pin;
use std::sync::Arc;

use bytes::Buf as _;
use futures_util::FutureExt as _;
use tessera_tenancy::TenantId;
use tokio::io::{AsyncWriteExt as _, Interest};

use crate::connection::traces::{record_large_packet, record_unwritten};
use crate::connection::{End, Link, Serving};
use crate::outbox::Outbox;
use crate::state::FrontendState;

/// What was written to the client since its CONNECT was accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WritePosition {
    /// Nothing: the CONNACK is still to be written.
    BeforeConnack,
    /// Complete packets.
    BetweenPackets,
    /// The last packet is written in part.
    WithinPacket,
    /// The same for a large packet, whose rest is in the outbox. Everything else waits for it.
    WithinLargePacket,
}

/// Writes to the client, unless another connection has taken the session over, or may have.
#[derive(Debug)]
pub(crate) struct Writer<'a> {
    pub(crate) state: &'a FrontendState,
    pub(crate) link: &'a mut Link,
    pub(crate) position: &'a mut WritePosition,
    pub(crate) tenant: TenantId,
    pub(crate) outbox: &'a Arc<Outbox>,
}

impl Serving {
    pub(crate) fn writer(&mut self) -> Writer<'_> {
        Writer {
            state: &self.state,
            link: &mut self.link,
            position: &mut self.write_position,
            tenant: self.session.tenant.id,
            outbox: &self.session.outbox,
        }
    }

    /// See [`Writer::write`].
    pub(crate) fn write(&mut self) -> Result<(), End> {
        let before = self.link.unwritten.len();
        let of_large_packet = self.writer().write()?;
        self.turn
            .note_written(before - self.link.unwritten.len() + of_large_packet);
        Ok(())
    }

    /// See [`Writer::write_during`].
    pub(crate) async fn write_during<T>(&mut self, work: impl Future<Output = T>) -> T {
        self.writer().write_during(work).await
    }

    /// Whether some bytes wait for the network.
    pub(crate) fn is_blocked(&self) -> bool {
        self.link.is_blocked() || self.session.outbox.is_large_packet_due()
    }

    /// Whether this node holds its lease. Without it, another node may have the session.
    pub(crate) fn holds_lease(&self) -> bool {
        self.state.dist.holds_lease(self.session.tenant.id)
    }
}

impl Writer<'_> {
    /// Writes and flushes as much as the network takes now, but only one part of a large packet. Returns the bytes of that
    /// part. Writes nothing while this node has no lease.
    fn write(&mut self) -> Result<usize, End> {
        match self.outbox.is_tracing() {
            true => self.write_traced(),
            false => self.write_untraced(),
        }
    }

    #[cold]
    fn write_traced(&mut self) -> Result<usize, End> {
        let outbox = self.outbox;
        if !self.holds_lease() || outbox.fenced().is_some() {
            return self.write_untraced();
        }
        let traces = outbox.traces();
        let is_within_packet = *self.position == WritePosition::WithinPacket;
        record_unwritten(&traces, outbox, &self.link.unwritten, is_within_packet);
        let written = self.write_untraced();
        for trace in &traces {
            trace.note_examined(outbox.id().0, self.link.unwritten.len());
        }
        written
    }

    fn write_untraced(&mut self) -> Result<usize, End> {
        let outbox = self.outbox;
        let was_blocked = self.link.stream.has_buffered_output();
        let before = self.link.unwritten.len();
        while !self.link.unwritten.is_empty()
            && *self.position != WritePosition::WithinLargePacket
            && self.holds_lease()
        {
            let (stream, unwritten) = (&mut self.link.stream, &mut self.link.unwritten);
            // Not `write_buf`: it calls `writev`, which takes a longer way through the kernel than `send`.
            let write = || stream.write(unwritten).now_or_never();
            let written = match outbox.write_if_owner(write).map_err(End::Server)? {
                None => break,
                Some(Ok(0)) => return Err(End::Lost),
                Some(written) => written?,
            };
            outbox.note_written(unwritten, written);
            unwritten.advance(written);
            self.state.metrics.bytes_sent.add(written as u64);
            let had_to_wait =
                *self.position == WritePosition::WithinPacket || !unwritten.is_empty();
            if had_to_wait {
                outbox.note_reading();
            }
            *self.position = match unwritten.is_empty() {
                true => WritePosition::BetweenPackets,
                false => WritePosition::WithinPacket,
            };
        }
        outbox.note_unwritten(before, self.link.unwritten.len());
        let of_large_packet = match outbox.is_large_packet_due() {
            true => self.write_part()?,
            false => 0,
        };
        self.flush(was_blocked)?;
        self.link.release_unwritten();
        Ok(of_large_packet)
    }

    /// Writes the next part of the large packet that is due, unless earlier packets are not written yet. Returns how many
    /// bytes the network took.
    #[cold]
    fn write_part(&mut self) -> Result<usize, End> {
        let outbox = self.outbox;
        let has_begun = *self.position == WritePosition::WithinLargePacket;
        if !(has_begun || self.link.unwritten.is_empty()) || !self.holds_lease() {
            return Ok(0);
        }
        let part = match outbox.next_part() {
            Some(part) => part,
            None if has_begun => return Err(outbox.end_reason().map_or(End::Lost, End::Server)),
            None => return Ok(0),
        };
        let write = || self.link.stream.write(&part).now_or_never();
        let written = match outbox.write_if_owner(write).map_err(End::Server)? {
            None => return Ok(0),
            Some(Ok(0)) => return Err(End::Lost),
            Some(written) => written?,
        };
        outbox.note_written(&part, written);
        self.state.metrics.bytes_sent.add(written as u64);
        if !has_begun {
            record_large_packet(outbox);
        }
        *self.position = match outbox.note_part_sent(written) {
            true => WritePosition::BetweenPackets,
            false => WritePosition::WithinLargePacket,
        };
        Ok(written)
    }

    /// Sends what the stream has in memory. `was_blocked`: some of it could not be sent before.
    fn flush(&mut self, was_blocked: bool) -> Result<(), End> {
        if !self.link.stream.has_buffered_output() || !self.holds_lease() {
            return Ok(());
        }
        let flush = || self.link.stream.flush().now_or_never();
        let flushed = self.outbox.write_if_owner(flush).map_err(End::Server)?;
        if flushed.transpose()?.is_some() && was_blocked {
            self.outbox.note_reading();
        }
        Ok(())
    }

    /// Waits for `work`, and writes the messages that come meanwhile. They must not wait: they could expire. If the
    /// connection is lost, `work` goes on.
    pub(crate) fn write_during<T>(self, work: impl Future<Output = T>) -> impl Future<Output = T> {
        self.write_while(|_| true, work)
    }

    /// The same, but it writes nothing more once a large packet is due.
    pub(crate) fn write_small_packets_during<T>(
        self,
        work: impl Future<Output = T>,
    ) -> impl Future<Output = T> {
        self.write_while(|writer| !writer.outbox.is_large_packet_due(), work)
    }

    async fn write_while<T>(
        mut self,
        may_write: fn(&Self) -> bool,
        work: impl Future<Output = T>,
    ) -> T {
        let mut work = pin!(work);
        while may_write(&self) {
            tokio::select! {
                biased;
                done = &mut work => return done,
                // After an error, the next write of the connection's task fails too, and ends it.
                written = self.write_more() => if written.is_err() { break },
            }
        }
        work.await
    }

    /// Waits until there is something to write, or the network takes bytes again, and writes. Cancel safe.
    async fn write_more(&mut self) -> Result<(), End> {
        let outbox = self.outbox;
        let is_blocked = self.link.is_blocked() || outbox.is_large_packet_due();
        let has_room = !self.link.is_full();
        tokio::select! {
            biased;
            () = outbox.woken(), if has_room => outbox.take_written(&mut self.link.unwritten),
            ready = self.unblocked(), if is_blocked => ready?,
        }
        self.write()?;
        if !has_room && !self.link.is_full() {
            // Messages that found no room are still in the outbox, and no signal will tell of them again.
            outbox.take_written(&mut self.link.unwritten);
            self.write()?;
        }
        Ok(())
    }

    async fn unblocked(&mut self) -> Result<(), End> {
        if self.outbox.is_large_packet_due() {
            // A fast client is always ready for the next part.
            tokio::task::yield_now().await;
        }
        if self.holds_lease() {
            self.link.stream.ready(Interest::WRITABLE).await?;
        } else {
            self.state.dist.renewed().await;
        }
        Ok(())
    }

    fn holds_lease(&self) -> bool {
        self.state.dist.holds_lease(self.tenant)
    }
}
