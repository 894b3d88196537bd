//! The form in which the database and backups have the secrets of token issuers, webhooks and identity providers.
//!
//! A sealed text is `sealed:`, the fingerprint of its server key, a colon, and Base64. The JSON of an object has one as its member
//! `sealed`, in place of its secret members. What releases before 0.6.0 have stored is not sealed, and is read as it is.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};
use tessera_tenancy::{ServerKey, TenantObject};

use crate::seal::Purpose;

/// Stands for the address of a webhook whose secrets cannot be opened. Nothing is sent there.
pub const UNREADABLE: &str = "[unreadable]";

const PREFIX: &str = "sealed:";
const MEMBER: &str = "sealed";

/// The cryptographic library has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a secret cannot be encrypted")]
pub struct SealError;

/// It was altered, or needs a server key that is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("its secrets need a key that is not in server.key: add that key, or save them again")]
pub struct Unreadable;

/// Seals a text under the current server key.
pub fn seal_text(purpose: Purpose, server: &ServerKey, text: &str) -> Result<String, SealError> {
    let sealed = purpose.seal(server, text.as_bytes()).ok_or(SealError)?;
    let key = current_fingerprint(server);
    Ok(format!("{PREFIX}{key}:{}", STANDARD.encode(sealed)))
}

/// The text, whether it was stored sealed or not.
pub fn open_text(purpose: Purpose, server: &ServerKey, stored: &str) -> Result<String, Unreadable> {
    let Some(rest) = stored.strip_prefix(PREFIX) else {
        return Ok(stored.to_owned());
    };
    let opening = || {
        let sealed = STANDARD.decode(rest.split_once(':')?.1).ok()?;
        String::from_utf8(purpose.open(server, &sealed)?).ok()
    };
    opening().ok_or(Unreadable)
}

/// The fingerprint of the key under which texts are sealed now.
pub fn current_fingerprint(server: &ServerKey) -> String {
    let all = server.short_fingerprints();
    all.first().map(ToString::to_string).unwrap_or_default()
}

/// Seals the secret members in the JSON of an object. Returns whether it has any.
pub fn seal_object(server: &ServerKey, object: &mut Value) -> Result<bool, SealError> {
    // With the address, which often has a key in it. So nobody can lead the headers elsewhere by editing a backup either.
    let names: &[&str] = match object["type"].as_str() {
        Some("login_webhook" | "event_webhook") => &["url", "secret", "headers"],
        Some("token_issuer") if object["keys"].get("inline").is_some() => &["keys"],
        Some(_) | None => return Ok(false),
    };
    let members = object.as_object_mut().ok_or(SealError)?;
    let secrets = names.iter().filter_map(|name| members.remove_entry(*name));
    let secrets = Value::Object(secrets.collect()).to_string();
    let sealed = seal_text(Purpose::ObjectSecrets, server, &secrets)?;
    members.insert(MEMBER.to_owned(), sealed.into());
    Ok(true)
}

/// Gives the JSON of an object its secret members back.
///
/// After an error it is an object that admits nobody and calls nobody. So a lost key holds up no other change.
pub fn open_object(server: &ServerKey, object: &mut Value) -> Result<(), Unreadable> {
    let is_issuer = object["type"] == "token_issuer";
    let Some(members) = object.as_object_mut() else {
        return Ok(());
    };
    let Some(Value::String(sealed)) = members.remove(MEMBER) else {
        return Ok(());
    };
    let text = open_text(Purpose::ObjectSecrets, server, &sealed).ok();
    let secrets = text.and_then(|text| serde_json::from_str::<Map<_, _>>(&text).ok());
    let outcome = secrets.as_ref().map(drop).ok_or(Unreadable);
    members.extend(secrets.unwrap_or_else(|| match is_issuer {
        true => Map::from_iter([("keys".to_owned(), json!({"inline": r#"{"keys":[]}"#}))]),
        false => Map::from_iter([
            ("url".to_owned(), UNREADABLE.into()),
            ("secret".to_owned(), "".into()),
        ]),
    }));
    outcome
}

/// The JSON of an object with its secrets sealed. `None`: it has none.
pub fn sealed_form(server: &ServerKey, object: &TenantObject) -> Result<Option<Value>, SealError> {
    let mut json = json!(object);
    Ok(seal_object(server, &mut json)?.then_some(json))
}

/// Whether JSON may have a sealed object in it. Most need not be parsed to tell.
pub fn may_be_sealed(json: &str) -> bool {
    json.contains(PREFIX)
}
