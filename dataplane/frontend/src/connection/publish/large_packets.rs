//! A PUBLISH with a large payload: reading it from the client, and its permits
//! (protocols/load.md, Large messages).

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use tessera_mqtt::{Message, PacketType, ReasonCode, SMALL_PAYLOAD_BYTES_MAX, packet_len};
use tessera_session::{Event, Refusal};
use tessera_store_base::{MemoryBudgets, MemoryPermit};
use tokio::time::{Instant, timeout, timeout_at};

use crate::connection::{End, Serving, Step};
use crate::outbox::buffers::READ_BYTES_MIN;
use crate::publish::route::FanOut;
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::retained_in_flight::RetainedPublish;

/// How long a packet waits for a permit. The client's acknowledgements are not read meanwhile, and they may be what frees
/// the memory.
const PERMIT_WAIT_MAX: Duration = Duration::from_secs(60);
/// How often the connection does its other work during that time.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// How long a client that has a permit may send nothing. Other clients may be waiting for the permit.
const SILENCE_MAX: Duration = Duration::from_secs(30);

impl Serving {
    /// Reads the rest of the packet that `unread` begins with, and handles it.
    pub(crate) async fn read_large_packet(&mut self) -> Result<Option<Box<Step>>, End> {
        let is_publish = self
            .link
            .unread
            .first()
            .is_some_and(|first| first >> 4 == PacketType::Publish as u8);
        let len = packet_len(&self.link.unread)
            .filter(|_| is_publish)
            .ok_or_else(too_large)?;
        let permit = self
            .wait_for_permit(|state| &state.received_payloads, len)
            .await?;
        let mut whole = BytesMut::with_capacity(len + READ_BYTES_MIN);
        whole.extend_from_slice(&self.link.unread);
        self.link.unread = whole;
        while self.link.unread.len() < len && self.take_read_ahead() {
            tokio::task::coop::consume_budget().await;
        }
        self.read_until(len).await?;
        let packet = self.link.decode()?.ok_or(End::Lost)?;
        // The next packets must not keep this one in memory.
        self.link.unread = BytesMut::from(&self.link.unread[..]);
        self.now = self.state.clock.now();
        let mut event = self.handle_packet(packet, &self.session.outbox.traces())?;
        if let Event::Publish(publish) = &mut event {
            let message = &mut publish.message;
            if message.body_bytes() - message.payload.len() > SMALL_PAYLOAD_BYTES_MAX {
                return Err(too_large());
            }
            message.payload = permit.attach_to(std::mem::take(&mut message.payload));
            *message = message.detached();
        }
        self.turn.note_bytes_if_refused(&event, len);
        self.handle_single_event(event)
    }

    /// Waits until the stores may get a large payload. Its receivers must be searched afterwards.
    pub(super) async fn wait_to_store(
        &mut self,
        tenant: &Tenant,
        message: &Message,
        fan_out: &mut FanOut,
    ) -> Result<MemoryPermit, End> {
        // New subscribers wait for each retained message that has begun.
        fan_out.retained = None;
        let permit = self
            .wait_for_permit(|state| &state.storing_payloads, message.payload.len())
            .await?;
        fan_out.retained = RetainedPublish::begin(&tenant.retained_in_flight, message);
        self.now = self.state.clock.now();
        Ok(permit)
    }

    /// Waits until one of the tenant's budgets has so many bytes free. The connection does its other work meanwhile.
    async fn wait_for_permit(
        &mut self,
        budgets: fn(&FrontendState) -> &MemoryBudgets,
        bytes: usize,
    ) -> Result<MemoryPermit, End> {
        let tenant = self.session.tenant.id;
        let (state, deadline) = (Arc::clone(&self.state), Instant::now() + PERMIT_WAIT_MAX);
        let mut acquiring = pin!(budgets(&state).acquire(tenant, bytes));
        while Instant::now() < deadline {
            if let Ok(permit) = self
                .write_during(timeout(CHECK_EVERY, &mut acquiring))
                .await
            {
                return Ok(permit);
            }
            self.complete_ready()?;
            self.exchange_in_turns().await?;
        }
        let text = "too many large messages of the tenant wait on this node";
        Err(Refusal::new(ReasonCode::QuotaExceeded, text).into())
    }

    /// Reads until `unread` has `len` bytes. The connection does its other work in between, and lets others do theirs.
    async fn read_until(&mut self, len: usize) -> Result<(), End> {
        let mut deadline = Instant::now() + SILENCE_MAX;
        while self.link.unread.len() < len {
            let before = self.link.unread.len();
            let waited = timeout_at(deadline, self.wait_for_turn()).await;
            let text = "the rest of a large message has not arrived";
            let wake = waited.map_err(|_| Refusal::new(ReasonCode::KeepAliveTimeout, text))??;
            self.take_up(wake)?;
            self.exchange_in_turns().await?;
            self.turn_permit = None;
            if self.count_cost() {
                self.rest().await;
            }
            // A client that is not read from cannot send.
            if self.link.unread.len() > before || self.is_blocked() {
                deadline = Instant::now() + SILENCE_MAX;
            }
        }
        Ok(())
    }
}

fn too_large() -> End {
    let text = "only the payload of a PUBLISH may have more than 1 MiB";
    Refusal::new(ReasonCode::PacketTooLarge, text).into()
}
