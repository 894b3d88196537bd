//! How a connection lets others work: its turns, and its rests while its tenant is throttled (protocols/load.md, Fairness).

use std::sync::Arc;

use super::session::Session;
use super::{Connection, End, WakeCause};

impl Connection {
    /// Like [`wait`](Self::wait), for a busy connection: it acquires a permit before it handles packets.
    pub(super) async fn wait_for_turn(&mut self) -> Result<WakeCause, End> {
        let wake = self.wait().await?;
        if !matches!(wake, WakeCause::Signal) {
            self.acquire_turn_permit().await;
        }
        Ok(wake)
    }

    /// Ends a turn after which there is more to do, and waits for the next one.
    pub(super) async fn next_turn(&mut self) {
        self.turn_permit = None;
        if self.count_cost() {
            Box::pin(self.rest()).await;
        }
        self.acquire_turn_permit().await;
    }

    pub(super) fn must_take_in_turns(&self) -> bool {
        let session = self.session.as_deref();
        session.is_some_and(Session::must_take_in_turns)
    }

    /// Like [`exchange`](Self::exchange), but it also checks many subscriptions against a changed policy.
    pub(super) async fn exchange_in_turns(&mut self) -> Result<(), End> {
        self.exchange()?;
        while self.must_take_in_turns()
            && let Some(session) = &mut self.session
        {
            self.turn_permit = None;
            self.turn.note_rows(session.subscriptions.len());
            session.run_keep_alive(&self.state, false);
            let taking = Box::pin(session.take_in_turns(&self.state, &mut self.unwritten));
            if let Some(reason) = taking.await {
                return Err(End::Server(reason));
            }
            self.exchange()?;
        }
        Ok(())
    }

    /// Adds what the connection has done to the work of its tenant. `true`: the tenant is throttled.
    pub(super) fn count_cost(&mut self) -> bool {
        let (throttle, units) = (&self.state.throttle, self.turn.take_cost());
        let session = self.session.as_deref();
        session.is_some_and(|session| throttle.add(&session.tenant.counts.work, units))
    }

    /// Reads nothing until the tenant may do more, and writes no large packet. Other messages are still written, or a receiver of
    /// many publishers would lose some. Signals of the outbox are left for the next [`exchange`](Self::exchange).
    pub(super) async fn rest(&mut self) {
        if let Some(session) = &self.session {
            let work = Arc::clone(&session.tenant.counts.work);
            self.pause_keep_alive();
            self.write_small_packets_during(work.rest()).await;
        }
    }

    /// Waits until this busy connection may have its next turn.
    pub(super) async fn acquire_turn_permit(&mut self) {
        if let Some(session) = &self.session {
            self.turn_permit = Some(self.state.turns.enter(session.tenant.id).await);
        }
        self.turn.begin();
    }
}
