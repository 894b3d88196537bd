//! A mail as it waits in the database.

use serde::{Deserialize, Serialize};
use tessera_domain::seal::Purpose;
use tessera_tenancy::ServerKey;

/// A mail that is ready to be sent. It has no `Debug`, because it may hold a link that signs in.
///
/// A mail that 0.3.0 has queued lacks the optional members.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RenderedMail {
    /// One address, without a name.
    pub(super) to: String,
    pub(super) subject: String,
    pub(super) text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) html: Option<String>,
    /// It is used unless `--mail-from` has a name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) sender_name: Option<String>,
}

impl RenderedMail {
    pub(super) fn seal(&self, key: &ServerKey) -> Option<Vec<u8>> {
        Purpose::WaitingMail.seal(key, &serde_json::to_vec(self).ok()?)
    }

    pub(crate) fn open(key: &ServerKey, sealed: &[u8]) -> Option<Self> {
        serde_json::from_slice(&Purpose::WaitingMail.open(key, sealed)?).ok()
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
        let mail = RenderedMail::open(&key, &sealed).unwrap();
        assert_eq!(
            (mail.to.as_str(), mail.text.as_str()),
            ("ada@example.com", "A link")
        );
        assert_eq!(mail.seal(&key), Some(sealed));
    }
}
