//! How a connection lets others work: its turns, and its rests while its tenant is throttled (protocols/load.md, Fairness).

use std::sync::Arc;

use super::WakeCause;
use crate::connection::{End, Serving};

impl Serving {
    /// Like [`wait`](Self::wait), for a busy connection: it acquires a permit before it handles packets.
    pub(crate) async fn wait_for_turn(&mut self) -> Result<WakeCause, End> {
        let wake = self.wait().await?;
        if !matches!(wake, WakeCause::Signal) {
            self.acquire_turn_permit().await;
        }
        Ok(wake)
    }

    /// Ends a turn after which there is more to do, and waits for the next one.
    pub(crate) async fn next_turn(&mut self) {
        self.turn_permit = None;
        if self.count_cost() {
            Box::pin(self.rest()).await;
        }
        self.acquire_turn_permit().await;
    }

    /// Adds what the connection has done to the work of its tenant. `true`: the tenant is throttled.
    pub(crate) fn count_cost(&mut self) -> bool {
        let (throttle, units) = (&self.state.throttle, self.turn.take_cost());
        throttle.add(&self.session.tenant.counts.work, units)
    }

    /// Reads nothing until the tenant may do more, and writes no large packet. Other messages are still written, or a receiver of
    /// many publishers would lose some. Signals of the outbox are left for the next [`exchange`](Self::exchange).
    pub(crate) async fn rest(&mut self) {
        let work = Arc::clone(&self.session.tenant.counts.work);
        self.pause_keep_alive();
        self.writer().write_small_packets_during(work.rest()).await;
    }

    /// Waits until this busy connection may have its next turn.
    pub(crate) async fn acquire_turn_permit(&mut self) {
        let tenant = &self.session.tenant;
        let entering = self.state.turns.enter(tenant.limits.payer(), tenant.id);
        self.turn_permit = Some(entering.await);
        self.turn.begin();
    }
}
