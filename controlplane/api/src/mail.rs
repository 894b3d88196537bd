//! Mail to people. It is queued in the transaction of the change that it tells of, so it leaves only if that commits.
//!
//! [`Mailer`] queues, `mail_delivery` takes mail from the queue, and [`smtp`] talks to the operator's server. A mail is sent
//! at least once, unless it expires first or the server says that its recipient does not exist.

mod content;
mod refusal;
mod render;
pub(crate) mod rendered;
pub(crate) mod smtp;

use std::sync::Arc;

use tessera_store::{StoreError, Tx};
use tessera_tenancy::ServerKey;

pub(crate) use self::content::Mail;

/// Queues mail. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) enum Mailer {
    /// The operator has named no SMTP server.
    Off,
    On(Arc<ServerKey>),
}

impl Mailer {
    pub(crate) const fn is_on(&self) -> bool {
        matches!(self, Self::On(_))
    }

    /// Adds the branding to a mail and queues it, in a transaction with any view. Does nothing if mail is off.
    pub(crate) async fn queue(&self, tx: &mut Tx, mail: Mail) -> Result<(), StoreError> {
        let Self::On(key) = self else {
            return Ok(());
        };
        let (branding, keep_for) = (tx.branding().await?.branding, mail.keep_for);
        let sealed = render::render(mail, &branding)
            .seal(key)
            .ok_or(StoreError::Corrupt("mail that cannot be encrypted"))?;
        tx.queue_mail(&sealed, keep_for).await
    }
}
