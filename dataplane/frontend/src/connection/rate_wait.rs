//! A PUBLISH that waits for a rate. Its client is not read meanwhile, so its later messages stay in the network and take no
//! memory here.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::ReasonCode;
use tessera_session::InboundPublish;
use tokio::time::{Instant, sleep_until};

use super::publish::Admission;
use super::rate::Pause;
use super::steps::{ReceivedPublish, Step};
use super::{Connection, End, WakeCause, wait_for_lease};

/// How long the QoS 0 messages of a client go on waiting after it has closed its connection. Its will waits as long.
const AFTER_CLOSE_MAX: Duration = Duration::from_secs(30);

impl Connection {
    /// A client that has gone sends its unacknowledged messages again. It takes those of QoS 0 as sent, so they still wait.
    #[cold]
    pub(super) fn pause_unless_gone(
        &mut self,
        publish: &InboundPublish,
        pause: Pause,
    ) -> Result<Admission, End> {
        if !self.is_closed_by_client() {
            return Ok(Admission::Paused(pause));
        }
        let session = self.session.as_mut().ok_or(End::Lost)?;
        let is_overdue = session.rate_limit.closed_for(self.now) >= AFTER_CLOSE_MAX;
        match publish.ticket {
            Some(_) if pause.is_long || is_overdue => Err(End::Lost),
            None if is_overdue => {
                self.turn.note_refusal();
                self.note_refused(ReasonCode::QuotaExceeded, Some(&publish.message.topic));
                Ok(Admission::Refused)
            }
            Some(_) | None => Ok(Admission::Paused(pause)),
        }
    }

    /// Tries the publish again until it passes or is refused. Returns the step that follows.
    pub(super) async fn wait_for_rate(
        &mut self,
        publish: ReceivedPublish,
        mut pause: Pause,
    ) -> Result<Option<Box<Step>>, End> {
        let tenant = Arc::clone(&self.session.as_ref().ok_or(End::Lost)?.tenant);
        let mut place = None;
        loop {
            let due = Instant::now() + pause.time;
            if !pause.is_in_line {
                place = None;
            } else if place.is_none() {
                place = Some(self.serve_until(tenant.publish_line.reach_front()).await?);
            }
            // A timer takes a millisecond at least, which would bound how fast the line moves.
            if Instant::now() < due {
                self.serve_until(sleep_until(due)).await?;
            }
            self.complete_ready()?;
            self.exchange_in_turns().await?;
            self.now = self.state.clock.now();
            match self.admit_publish(&publish.publish)? {
                Admission::Accepted => return self.route_publish(publish),
                Admission::Refused => return Ok(None),
                Admission::Paused(next) => pause = next,
            }
        }
    }

    /// Sends the client its messages and acknowledgements until `work` is done, and reads nothing.
    async fn serve_until<T>(&mut self, work: impl Future<Output = T>) -> Result<T, End> {
        let mut work = pin!(work);
        loop {
            let wake = tokio::select! {
                biased;
                done = &mut work => return Ok(done),
                wake = self.wait_without_reading() => wake?,
            };
            if let WakeCause::Completed(completion) = wake {
                self.complete(completion)?;
            }
            self.exchange_in_turns().await?;
            self.turn_permit = None;
        }
    }

    async fn wait_without_reading(&mut self) -> Result<WakeCause, End> {
        if !self.is_blocked() {
            return poll_fn(|cx| self.poll_wake(cx, false)).await;
        }
        if self.holds_lease() {
            return self.wait_until_unblocked(false).await;
        }
        wait_for_lease(&self.state, self.session.as_mut().ok_or(End::Lost)?).await
    }
}
