//! A PUBLISH that waits for a rate. Its client is [served meanwhile](crate::connection::serve::read_ahead).

use std::sync::Arc;
use std::time::Duration;

use tessera_session::InboundPublish;
use tokio::time::{Instant, sleep_until};

use super::{Admission, ReceivedPublish};
use crate::connection::session::rate::Pause;
use crate::connection::{End, Serving, Step};

/// How long one message may find no room in a rate after its client has closed the connection. The time in the line does not count.
const AFTER_CLOSE_MAX: Duration = Duration::from_secs(30);

impl Serving {
    /// Tries the publish again until it passes or is refused. Returns the step that follows.
    pub(crate) async fn wait_for_rate(
        &mut self,
        received: ReceivedPublish,
        pause: Pause,
    ) -> Result<Option<Box<Step>>, End> {
        match self.until_admitted(&received.publish, pause).await {
            Ok(true) => self.route_publish(received),
            Ok(false) => Ok(None),
            Err(end) => {
                self.leave_waiting(&received.publish, &end);
                Err(end)
            }
        }
    }

    /// `false`: the publish is refused.
    async fn until_admitted(
        &mut self,
        publish: &InboundPublish,
        mut pause: Pause,
    ) -> Result<bool, End> {
        let tenant = Arc::clone(&self.session.tenant);
        let (mut place, mut gone_since) = (None, None);
        loop {
            // A client that has gone sends its unacknowledged messages again. It takes those of QoS 0 as sent, so they still wait.
            let is_gone = self.is_client_gone();
            if is_gone && publish.ticket.is_some() && pause.is_long {
                return Err(End::Lost);
            }
            let due = Instant::now() + pause.time;
            if !pause.is_in_line {
                place = None;
            } else if place.is_none() {
                place = Some(self.serve_until(tenant.publish_line.reach_front()).await?);
            }
            if is_gone && gone_since.get_or_insert_with(Instant::now).elapsed() >= AFTER_CLOSE_MAX {
                return Err(End::Lost);
            }
            // A timer takes a millisecond at least, which would bound how fast the line moves.
            if Instant::now() < due {
                self.serve_until(sleep_until(due)).await?;
            }
            self.complete_ready()?;
            self.exchange_in_turns().await?;
            self.now = self.state.clock.now();
            match self.admit_publish(publish)? {
                Admission::Accepted => return Ok(true),
                Admission::Refused => return Ok(false),
                Admission::Paused(next) => pause = next,
            }
        }
    }
}
