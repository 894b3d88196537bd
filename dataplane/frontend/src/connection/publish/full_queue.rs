//! An MQTT 3 publisher that a full queue refuses.
//!
//! MQTT 3 has no refusal, so the connection ends, and the client sends the message again. If the queue is still full then,
//! ending the connection at once would start a loop, in which other receivers get the message each time. So the client stays
//! connected without an acknowledgement until the queue may have room. It is read meanwhile, because its own acknowledgements
//! may be what makes that room. Its further messages are ignored: it sends them again too, and they must not overtake this one.

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::Inbox;
use tessera_limits::TenantLimits;
use tessera_session::Ticket;
use tessera_tenancy::LimitCode;
use tokio::time::{sleep, timeout};

use crate::connection::Serving;
use crate::connection::session::completions::{Completion, PendingPublish};
use crate::tenant::store_future::{DeliveryError, Refused, StoredQueue};

/// Pause between two checks of the full queue.
const CHECK_PAUSE: Duration = Duration::from_secs(1);
/// The longest wait for a stored queue that does not move.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// The wait if no stored queue shows when there is room.
const BLIND_WAIT: Duration = Duration::from_secs(5);

impl Serving {
    /// Lets a refused publish wait, if it is a repeated one of MQTT 3. `false`: the caller has to complete it.
    #[cold]
    pub(crate) fn await_room(&mut self, publish: PendingPublish, error: &DeliveryError) -> bool {
        let DeliveryError::Refused(Refused::QueueFull(full, queue)) = error else {
            return false;
        };
        let session = &mut self.session;
        if self.link.is_v5()
            || !(session.ignores_publishes || self.link.inbound.is_dup(publish.ticket))
        {
            return false;
        }
        self.link.inbound.abandon_publish(publish.ticket);
        session.waiting_bytes -= publish.waiting_bytes;
        session.needs_flush = true;
        if !std::mem::replace(&mut session.ignores_publishes, true) {
            let (inbox, limits) = (self.state.inbox.clone(), Arc::clone(&session.tenant.limits));
            // Any queue can free the tenant's storage.
            let queue = queue.clone().filter(|_| full.of != LimitCode::SessionBytes);
            let (publish, error) = (
                PendingPublish {
                    waiting_bytes: 0,
                    ..publish
                },
                DeliveryError::store(error),
            );
            session.completions.push(async move {
                match queue {
                    Some(queue) => timeout(WAIT_MAX, until_moved(&inbox, &limits, &queue))
                        .await
                        .unwrap_or_default(),
                    None => sleep(BLIND_WAIT).await,
                }
                Completion::Publish(publish, Err(error.into()))
            });
        }
        true
    }

    /// Leaves a publish without an answer. No rate counts it, so it slows its connection like a refused one.
    #[cold]
    pub(super) fn ignore_publish(&mut self, ticket: Ticket, bytes: usize) {
        self.link.inbound.abandon_publish(ticket);
        self.turn.note_refusal();
        self.turn.note_refused_bytes(bytes);
    }
}

/// Returns when messages have left the queue, or the tenant's limits or settings have changed.
async fn until_moved(inbox: &Inbox, limits: &TenantLimits, queue: &StoredQueue) {
    let start = || {
        let queues = inbox.queues();
        queues.start(limits.tenant(), &queue.client, queue.share.as_ref())
    };
    let (generation, first) = (limits.generation(), start().await.ok().flatten());
    loop {
        sleep(CHECK_PAUSE).await;
        if first.is_none() || limits.generation() != generation || start().await != Ok(first) {
            return;
        }
    }
}
