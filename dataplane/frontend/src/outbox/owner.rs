//! What the inbox tells the connection that owns a session.

use std::pin::Pin;

use tessera_inbox::{LiveGrant, Owner};
use tessera_mqtt::Message;
use tessera_session::{Delivery, Grant};

use super::{EndReason, Outbox, Phase, WillPath};

impl Owner for Outbox {
    fn handle_arrived(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(self.until_arrived_are_handled())
    }

    fn taken_over(&self) {
        self.end(EndReason::TakenOver);
    }

    fn interrupt(&self) {
        self.end(EndReason::SessionChanged);
    }

    fn closed(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(self.wait_for(Phase::Closed))
    }

    fn flushed(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(self.wait_for(Phase::Flushed))
    }

    fn available(&self) {
        let mut state = self.state.lock();
        state.signals.available = true;
        self.wake_once(state);
    }

    fn room(&self) -> usize {
        let state = self.state.lock();
        if state.ended {
            return 0;
        }
        state.outbound.room_until_busy()
    }

    fn notify_shared(&self) -> bool {
        let mut state = self.state.lock();
        if state.ended {
            return false;
        }
        state.signals.shared_available = true;
        // A busy member takes waiting messages too, but the next member is notified as well.
        let is_idle = state.outbound.room_until_busy() > 0;
        if state.outbound.window_room() > 0 {
            self.wake_once(state);
        }
        is_idle
    }

    fn deliver_live(&self, message: &Message, grant: &LiveGrant<'_>) -> bool {
        if let Some(will) = grant.will {
            // Otherwise the will would count as delivered, and a queued copy of it would be dropped too.
            if self.state.lock().phase == Phase::Connecting {
                return false;
            }
            if !self.admit_will(will, WillPath::Direct) {
                return true;
            }
        }
        let grant = Grant {
            qos: tessera_mqtt::Qos::AtMostOnce,
            retain: grant.retain,
            dup: false,
            sequence: None,
            subscription_ids: grant.subscription_ids,
            expires_at: grant.expires_at,
        };
        let now = self.counts.clock.now();
        let state = self.state.lock();
        if state.phase == Phase::Connecting {
            return false;
        }
        let delivery = match self.is_integration() {
            true => self.deliver_to_integration(state, (message, &grant), now),
            false => self.deliver_locked(state, (message, &grant), None, now),
        };
        delivery != Delivery::Closed
    }
}
