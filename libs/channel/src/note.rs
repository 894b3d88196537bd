//! Seals a text that an integration's worker stores among a tenant's messages, and that only the control plane may read.
//!
//! Both know the generated password of the integration. A tenant's backup has the messages, but not that password.

use aws_lc_rs::digest::{SHA256, digest};
use tessera_tenancy::{decode_hex, encode_hex};

use crate::Channel;

const PREFIX: &str = "sealed:";

/// The sealed form of a text. If encrypting fails, it is one that cannot be opened.
pub fn seal(password: &str, text: &str) -> String {
    let records = channel(password).and_then(|mut one| one.encryptor.encrypt(text.as_bytes()).ok());
    format!("{PREFIX}{}", encode_hex(&records.unwrap_or_default()))
}

/// The text, whether it is sealed or not. `None`: it was sealed with another password.
pub fn open(password: &str, stored: &str) -> Option<String> {
    let Some(records) = stored.strip_prefix(PREFIX) else {
        return Some(stored.to_owned());
    };
    let text = channel(password)?.decryptor.decrypt(&decode_hex(records)?);
    String::from_utf8(text.ok()?).ok()
}

fn channel(password: &str) -> Option<Channel> {
    let key = digest(&SHA256, format!("note\0{password}").as_bytes());
    let key = key.as_ref().try_into().ok()?;
    Channel::new(key, key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_opens_only_with_its_password() {
        let sealed = seal("one", "refused");
        assert_eq!(open("one", &sealed).as_deref(), Some("refused"));
        assert_eq!(open("other", &sealed), None);
        assert_eq!(open("other", "refused").as_deref(), Some("refused"));
    }
}
