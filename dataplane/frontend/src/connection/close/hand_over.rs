//! A connection that is taken over leaves its waiting messages of QoS 0 to the client's next one, because the client takes them as sent.
//! It sends all other packets again, or has seen that they were not answered.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{Message, Packet, Qos, SMALL_PAYLOAD_BYTES_MAX};
use tessera_session::InboundPublish;
use tokio::time::{Instant, sleep};

use super::Closing;
use crate::connection::session::waiting_packets::{Behind, CONNECTION_BYTES_MAX};
use crate::connection::{End, Serving};
use crate::diagnostics::Affected;
use crate::outbox::{EndReason, buffers};
use crate::tenant::leftovers::{Heir, Leftovers};

/// How long the messages wait for the next connection to take them. Its CONNECT has timed out by then.
const KEPT_FOR: Duration = Duration::from_secs(10);

impl Serving {
    /// The connection ends while this publish waits.
    #[cold]
    pub(crate) fn leave_waiting(&mut self, publish: &InboundPublish, end: &End) {
        if !is_takeover(end) || publish.ticket.is_some() || publish.message.is_large() {
            return self.reporter().note_left_waiting(publish);
        }
        let rate_limit = &mut self.session.rate_limit;
        let behind = rate_limit.ensure_behind(|| Behind::new(Instant::now()));
        behind.interrupted = Some(publish.message.clone());
    }

    /// The messages of QoS 0 among the unread bytes. `false`: it has met a packet behind which none can be handed over.
    fn collect_unread(&mut self, leftovers: &mut Leftovers) -> bool {
        loop {
            if !leftovers.has_room() {
                return false;
            }
            match self.link.decode() {
                Ok(None) => return self.link.unread.len() <= SMALL_PAYLOAD_BYTES_MAX,
                Ok(Some(Packet::Publish(publish))) => {
                    // Also one of QoS 1 may define the alias of a later topic.
                    match self.link.inbound.resolve_alias(publish) {
                        Some(message) if message.qos == Qos::AtMostOnce => leftovers.push(message),
                        Some(_) => {}
                        None => return false,
                    }
                }
                Ok(Some(Packet::Disconnect(_) | Packet::RefusedPublish(_))) | Err(_) => {
                    return false;
                }
                Ok(Some(_)) => {}
            }
        }
    }

    /// Adds to the unread bytes what was read ahead, or else what the network has ready. `false`: there is nothing.
    fn take_more(&mut self) -> bool {
        let before = self.link.unread.len();
        if !self.take_read_ahead()
            && let Some(bytes) = self.read_ready()
        {
            self.link.unread.extend_from_slice(&bytes);
            buffers::give_back(bytes);
        }
        self.link.unread.len() > before
    }

    fn take_interrupted(&mut self) -> Option<Message> {
        self.session.rate_limit.behind_mut()?.interrupted.take()
    }
}

impl Closing {
    /// Call it before the outbox is closed: that lets the client's next connection go on. What is beyond the bounds stays unread.
    pub(super) async fn hand_over_waiting(&mut self) {
        let serving = &mut self.serving;
        if !is_takeover(&self.end) {
            return;
        }
        let heir = Heir {
            principal: serving.session.device.identity.principal,
            is_v5: serving.link.is_v5(),
        };
        let mut leftovers = Leftovers::new(&serving.session.tenant, heir, CONNECTION_BYTES_MAX);
        if let Some(message) = serving.take_interrupted() {
            leftovers.push(message);
        }
        // Bounded, because the client may go on sending packets that are left out.
        for _ in 0..2 * CONNECTION_BYTES_MAX / buffers::READ_BYTES_MIN {
            tokio::task::yield_now().await;
            if !(serving.collect_unread(&mut leftovers) && serving.take_more()) {
                break;
            }
        }
        if !leftovers.is_empty() {
            self.offer(leftovers);
        }
    }

    /// Counts them as dropped unless they are taken in time.
    fn offer(&self, leftovers: Leftovers) {
        let Serving { state, session, .. } = &self.serving;
        let (tenant, client) = (Arc::clone(&session.tenant), session.outbox.client().clone());
        let offered = tenant.leftovers.offer(client.clone(), leftovers);
        let task_state = Arc::clone(state);
        state.detach(async move {
            task_state
                .shutdown
                .run_until_cancelled(sleep(KEPT_FOR))
                .await;
            let left = tenant.leftovers.expire(&client, &offered);
            tenant
                .counts
                .add_left_waiting(left, Affected::client(&client));
            task_state.tenants.release(tenant);
        });
    }
}

const fn is_takeover(end: &End) -> bool {
    matches!(end, End::Server(EndReason::TakenOver))
}
