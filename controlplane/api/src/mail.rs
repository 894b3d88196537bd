//! Mail to people. It is queued in the transaction of the change that it tells of, so it leaves only if that commits.
//!
//! [`Mailer`] queues, `mail_delivery` takes mail from the queue, and [`smtp`] talks to the operator's server. A mail is sent
//! at least once, unless it expires first or the server refuses it for good.

pub(crate) mod smtp;

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tessera_domain::seal::Purpose;
use tessera_store::{StoreError, Tx};
use tessera_tenancy::ServerKey;

/// A mail in plain text. It has no `Debug`, because the text may hold a link that signs in.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Mail {
    /// One address, without a name.
    pub(crate) to: String,
    pub(crate) subject: String,
    pub(crate) text: String,
    /// The mail is dropped if it cannot be sent within this time, such as the life of its link.
    #[serde(skip)]
    pub(crate) keep_for: Duration,
}

impl Mail {
    /// How long a mail without a link is worth sending.
    pub(crate) const KEEP_FOR: Duration = Duration::from_secs(3 * 24 * 60 * 60);

    fn seal(&self, key: &ServerKey) -> Option<Vec<u8>> {
        Purpose::WaitingMail.seal(key, &serde_json::to_vec(self).ok()?)
    }

    pub(crate) fn open(key: &ServerKey, sealed: &[u8]) -> Option<Self> {
        serde_json::from_slice(&Purpose::WaitingMail.open(key, sealed)?).ok()
    }
}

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

    /// Queues a mail in a transaction with any view. Does nothing if mail is off.
    pub(crate) async fn queue(&self, tx: &mut Tx, mail: Mail) -> Result<(), StoreError> {
        let Self::On(key) = self else {
            return Ok(());
        };
        let sealed = mail
            .seal(key)
            .ok_or(StoreError::Corrupt("mail that cannot be encrypted"))?;
        tx.queue_mail(&sealed, mail.keep_for).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_of_a_mail_never_changes() {
        let key = ServerKey::from_bytes([9; 32]);
        let golden = br#"{"to":"ada@example.com","subject":"Hello","text":"A link"}"#;
        let sealed = Purpose::WaitingMail.seal(&key, golden).unwrap();
        let mail = Mail::open(&key, &sealed).unwrap();
        assert_eq!(
            (mail.to.as_str(), mail.text.as_str()),
            ("ada@example.com", "A link")
        );
        assert_eq!(mail.seal(&key), Some(sealed));
    }
}
