//! Publishes the wills of a client's earlier connections before its new packets are handled (protocols/messages.md, Wills).

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::SessionRef;
use tokio::time::{Instant, sleep};

use crate::connection::{End, Serving};
use crate::outbox::Outbox;
use crate::publish::route::{DeliveryError, Refused};
use crate::publish::will::{WillError, publish_earlier};
use crate::state::FrontendState;

/// Pause before the wills are published again.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// No further attempt begins after this time. The connection ends instead.
const RETRY_FOR: Duration = Duration::from_secs(5);

impl Serving {
    /// Returns when all receivers have the wills. The CONNACK does not wait for this.
    pub(crate) async fn publish_earlier_wills(&mut self) -> Result<(), End> {
        let (state, outbox) = (Arc::clone(&self.state), Arc::clone(&self.session.outbox));
        let session = self.session.inbox.session.clone();
        self.pause_keep_alive();
        self.write_during(publish_until_done(&state, &session, &outbox))
            .await
    }
}

async fn publish_until_done(
    state: &Arc<FrontendState>,
    session: &SessionRef,
    outbox: &Outbox,
) -> Result<(), End> {
    let until = Instant::now() + RETRY_FOR;
    loop {
        let error = match publish_earlier(state, session).await {
            // A client must be able to take its messages while the disk or its tenant is full, because that makes room.
            Ok(())
            | Err(WillError::Deliver(DeliveryError::Refused(
                Refused::DiskFull | Refused::QueueFull(..),
            ))) => {
                return Ok(());
            }
            Err(error) => error,
        };
        if let Some(reason) = outbox.end_reason() {
            return Err(End::Server(reason));
        }
        if Instant::now() >= until {
            return Err(End::unknown_outcome(&error));
        }
        sleep(RETRY_PAUSE).await;
    }
}
