//! The packets that still wait for a rate when their connection ends.

use std::sync::Arc;

use tessera_mqtt::Packet;
use tessera_session::Event;

use super::Closing;
use crate::connection::session::waiting_packets::{
    CONNECTION_BYTES_MAX, READ_BYTES, WaitingPackets, count_qos0_messages,
};
use crate::connection::{End, Serving, Session};
use crate::diagnostics::Affected;

impl Closing {
    /// Counts the messages of QoS 0 among them, since the client takes those as sent. The client's own DISCONNECT, if it has
    /// sent one, replaces a lost connection as the end.
    pub(super) async fn discard_waiting(&mut self) {
        if matches!(self.end, End::Client(_)) {
            return;
        }
        let (count, disconnect) = self.count_waiting().await;
        let Session { tenant, outbox, .. } = &*self.serving.session;
        let (affected, traces) = (Affected::client(outbox.client()), outbox.traces());
        tenant.counts.add_left_waiting(count, affected);
        if let (Some(packet), End::Lost) = (disconnect, &self.end)
            && let Ok(Event::Disconnect(disconnect)) = self.serving.handle_packet(packet, &traces)
        {
            self.end = End::Client(disconnect);
        }
    }

    /// Returns the waiting messages of QoS 0, with those that the network has ready, and the DISCONNECT behind them.
    async fn count_waiting(&mut self) -> (u64, Option<Packet>) {
        let Serving { link, session, .. } = &mut self.serving;
        let Some(mut behind) = session.rate_limit.take_behind() else {
            return (0, None);
        };
        let (mut count, mut packets) = match behind.packets.take() {
            Some(packets) => (count_qos0_messages(&link.unread), packets),
            None => {
                let mut packets = WaitingPackets::new(link.decoder.clone(), true, Arc::default());
                packets.push(link.unread.clone());
                (0, packets)
            }
        };
        for _ in 0..CONNECTION_BYTES_MAX / READ_BYTES {
            while let Some(packet) = packets.sort() {
                if matches!(packet, Packet::Disconnect(_)) {
                    behind.disconnect = Some(packet);
                }
            }
            count += packets.discard();
            tokio::task::yield_now().await;
            match self.serving.read_ready() {
                Some(bytes) if !bytes.is_empty() => packets.push(bytes),
                Some(_) | None => break,
            }
        }
        (count, behind.disconnect)
    }
}
