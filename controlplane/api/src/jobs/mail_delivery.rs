//! Takes mail from the queue and sends it. Every control plane does that, one mail at a time.
//!
//! No transaction stays open while the SMTP server is waited for. A mail is claimed for a minute instead, so it is sent
//! again if its control plane dies in between.

use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;
use tessera_store::{ClaimedMail, StoreError};
use tokio::time::sleep;

use crate::app::{App, FAILURES_TOLERATED};
use crate::mail::rendered::RenderedMail;
use crate::mail::smtp::{SEND_LIMIT, SendError, SmtpServer};

/// How often a control plane asks whether a mail is due.
const CLAIM_EVERY: Duration = Duration::from_millis(500);
/// How long no other control plane takes a claimed mail.
const CLAIM_FOR: Duration = SEND_LIMIT.saturating_mul(2);
/// The pause after a mail's first failure. It doubles with each further one, up to the maximum.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(5 * 60);

struct Delivery {
    app: Arc<App>,
    server: SmtpServer,
    server_outage: Outage,
}

/// Runs until it is dropped.
pub(crate) async fn run(app: Arc<App>, server: SmtpServer) {
    let delivery = Delivery {
        app,
        server,
        server_outage: Outage::default(),
    };
    let queue_outage = Outage::after(FAILURES_TOLERATED);
    loop {
        let outcome = delivery.step().await;
        delivery
            .app
            .note_attempt(&queue_outage, "reading the waiting mail", &outcome);
        sleep(outcome.unwrap_or(CLAIM_EVERY)).await;
    }
}

impl Delivery {
    /// Tries the mail that is due next. Returns when to go on.
    async fn step(&self) -> Result<Duration, StoreError> {
        let mut tx = self.app.store.begin_in_background().await?;
        let claimed = tx.claim_mail(CLAIM_FOR).await?;
        tx.commit().await?;
        let Some(mail) = claimed else {
            return Ok(CLAIM_EVERY);
        };
        let sent = self.send(&mail).await;
        self.log(&sent);
        self.count(&mail, &sent);
        let mut tx = self.app.store.begin_in_background().await?;
        let next_in = match sent {
            Ok(()) | Err(SendError::Permanent(_)) => {
                tx.delete_mail(mail.id).await?;
                Duration::ZERO
            }
            Err(SendError::Temporary(_)) => {
                tx.postpone_mail(mail.id, pause_after(mail.attempts))
                    .await?;
                // A server that is down gets one attempt a second, however much mail waits.
                PAUSE_MIN
            }
        };
        tx.commit().await?;
        Ok(next_in)
    }

    async fn send(&self, claimed: &ClaimedMail) -> Result<(), SendError> {
        if claimed.is_expired {
            return Err(SendError::Permanent(
                "it has expired while it waited".to_owned(),
            ));
        }
        // Another control plane may have the key.
        let mail = RenderedMail::open(&self.app.server_key, &claimed.sealed).ok_or_else(|| {
            SendError::Temporary(
                "a mail is encrypted under a server key that this control plane lacks".to_owned(),
            )
        })?;
        self.server.send(claimed.id, mail).await
    }

    fn count(&self, mail: &ClaimedMail, sent: &Result<(), SendError>) {
        let attempts = &self.app.mail_attempts;
        match sent {
            Ok(()) => attempts.sent.inc(),
            Err(SendError::Temporary(_)) => attempts.deferred.inc(),
            Err(SendError::Permanent(_)) if mail.is_expired => attempts.expired.inc(),
            Err(SendError::Permanent(_)) => attempts.rejected.inc(),
        }
    }

    fn log(&self, sent: &Result<(), SendError>) {
        match sent {
            Ok(()) => {
                if let Some(lasted) = self.server_outage.note_success() {
                    tracing::warn!(?lasted, "mail is sent again");
                }
            }
            Err(SendError::Permanent(error)) => tracing::warn!(error, "a mail is dropped"),
            Err(SendError::Temporary(error)) if self.server_outage.note_failure() => {
                tracing::warn!(error, "mail cannot be sent; it waits in the database");
            }
            Err(SendError::Temporary(error)) => tracing::debug!(error, "a mail was not sent"),
        }
    }
}

fn pause_after(attempts: u32) -> Duration {
    let factor = 2_u32.saturating_pow(attempts.saturating_sub(1));
    PAUSE_MIN.saturating_mul(factor).min(PAUSE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_five_minutes() {
        let pauses = [1, 2, 3, 9, 10, u32::MAX].map(|attempts| pause_after(attempts).as_secs());
        assert_eq!(pauses, [1, 2, 4, 256, 300, 300]);
    }
}
