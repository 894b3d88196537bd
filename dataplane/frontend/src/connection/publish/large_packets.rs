//! A PUBLISH with a large payload: reading it from the client, and its permits
//! (protocols/load.md, Large messages).

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures_util::FutureExt as _;
use tessera_limits::TenantLimits;
use tessera_mqtt::{Message, PacketType, ReasonCode, SMALL_PAYLOAD_BYTES_MAX, packet_len};
use tessera_session::{Event, Outbound, Refusal};
use tessera_store_base::MemoryPermit;
use tessera_tenancy::LimitCode;
use tokio::time::{Instant, timeout, timeout_at};

use crate::connection::{End, Serving, Step};
use crate::outbox::buffers::READ_BYTES_MIN;
use crate::publish::route::FanOut;
use crate::store_bounds::RECEIVED_PAYLOAD_BYTES_MAX;
use crate::tenant::Tenant;
use crate::tenant::retained_in_flight::RetainedPublish;

/// How long a packet waits for a permit if its client's acknowledgements may be what frees the memory. They are not read
/// meanwhile.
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
        let permit = self.wait_to_receive(len).await?;
        let in_transit = InTransit::begin(&self.session.tenant.limits, len);
        let mut whole = BytesMut::with_capacity(len + READ_BYTES_MIN);
        whole.extend_from_slice(&self.link.unread);
        self.link.unread = whole;
        while self.link.unread.len() < len && self.take_read_ahead() {
            tokio::task::coop::consume_budget().await;
        }
        self.read_until(len).await?;
        // From here on it counts for each receiver.
        drop(in_transit);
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
        let permit = self.wait_for_storing_permit(message.payload.len()).await?;
        fan_out.retained = RetainedPublish::begin(&tenant.retained_in_flight, message);
        self.now = self.state.clock.now();
        Ok(permit)
    }

    /// Waits until the tenant's large packets on this node leave room for one more. The client is served meanwhile.
    async fn wait_to_receive(&mut self, len: usize) -> Result<MemoryPermit, End> {
        let (state, tenant) = (Arc::clone(&self.state), &self.session.tenant);
        let cost = share_of_budget(len, tenant.limits.limit(LimitCode::MemoryBytes));
        let mut acquiring = pin!(state.received_payloads.acquire(tenant.id, cost));
        if let Some(permit) = acquiring.as_mut().now_or_never() {
            return Ok(permit);
        }
        self.session
            .tenant
            .limits
            .count_exceeded(LimitCode::MemoryBytes);
        loop {
            if let Ok(permit) = self
                .serve_until(timeout(PERMIT_WAIT_MAX, &mut acquiring))
                .await?
            {
                return Ok(permit);
            }
            // The packets in front may wait for this client, whose acknowledgements are behind its own packet.
            let has_messages =
                |outbound: &Outbound, _| outbound.queued_bytes() + outbound.lent_bytes() > 0;
            if self.session.outbox.inspect(has_messages) {
                return Err(too_many());
            }
        }
    }

    /// Waits until the stores may get so many more bytes of the tenant. The connection does its other work meanwhile.
    async fn wait_for_storing_permit(&mut self, bytes: usize) -> Result<MemoryPermit, End> {
        let tenant = self.session.tenant.id;
        let (state, deadline) = (Arc::clone(&self.state), Instant::now() + PERMIT_WAIT_MAX);
        let mut acquiring = pin!(state.storing_payloads.acquire(tenant, bytes));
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
        Err(too_many())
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

/// Counts a packet for the limit `memory_bytes` while it is being read.
struct InTransit {
    limits: Arc<TenantLimits>,
    bytes: u64,
}

impl InTransit {
    fn begin(limits: &Arc<TenantLimits>, len: usize) -> Self {
        let (limits, bytes) = (Arc::clone(limits), len as u64);
        limits.count_memory(0, bytes);
        Self { limits, bytes }
    }
}

impl Drop for InTransit {
    fn drop(&mut self) {
        self.limits.count_memory(self.bytes, 0);
    }
}

/// What a packet takes of its tenant's budget, which has the same size for all. Under a lower `memory_bytes` it takes more, so that
/// only so many bytes fit. One that is larger than the limit takes the whole budget.
fn share_of_budget(len: usize, memory_bytes: Option<u64>) -> usize {
    let budget = u64::from(RECEIVED_PAYLOAD_BYTES_MAX);
    let cost = len as u64 * budget / memory_bytes.unwrap_or(budget).clamp(1, budget);
    usize::try_from(cost).unwrap_or(usize::MAX)
}

fn too_many() -> End {
    let text = "too many large messages of the tenant wait on this node";
    Refusal::new(ReasonCode::QuotaExceeded, text).into()
}

fn too_large() -> End {
    let text = "only the payload of a PUBLISH may have more than 1 MiB";
    Refusal::new(ReasonCode::PacketTooLarge, text).into()
}
