//! The file that `emqx_ctl data export` of version 4 writes. Its list `users` has the logins of the dashboard, not those
//! of devices.

use std::collections::HashSet;

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use tessera_tenancy::PasswordHash;

use super::super::found::{Device, Found, Location, Password, Remark, Rights, read_username};
use super::hash::HashingArgs;

/// Bytes of the salt, which stands in front of the hash.
const SALT_LEN: usize = 4;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Export {
    auth_mnesia: Vec<Login>,
    /// Before version 4.3.
    auth_username: Vec<Login>,
    /// Before version 4.3.
    auth_clientid: Vec<Login>,
    acl_mnesia: Vec<IgnoredAny>,
    /// Such as `{"who": {"username": "a"}}`.
    blacklist: Vec<Value>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Login {
    #[serde(alias = "username")]
    login: String,
    clientid: Option<String>,
    /// `username` or `clientid`: what `login` is.
    r#type: Option<String>,
    password: String,
}

pub(super) fn read(text: &str) -> anyhow::Result<Found> {
    const EXPECTED: &str = "expected a list of objects, `[{\"user_id\": …}, …]`, or an export of EMQX 4 with users in \
        `auth_mnesia`. The REST API of EMQX 5 and 6 shows no hashes: moving.md has a command that writes them";
    let export: Export = serde_json::from_str(text).context(EXPECTED)?;
    let logins = [
        &export.auth_mnesia,
        &export.auth_username,
        &export.auth_clientid,
    ];
    ensure!(logins.iter().any(|list| !list.is_empty()), EXPECTED);
    let banned = export.blacklist.iter();
    let banned = HashSet::from_iter(banned.filter_map(|ban| ban["who"]["username"].as_str()));
    let mut found = Found::default();
    for (login, number) in logins.into_iter().flatten().zip(1..) {
        let location = Location::Entry(number);
        match login.device(location, &banned) {
            Ok(device) => found.devices.push(device),
            Err(reason) => found.remarks.push(Remark::loss(location, reason)),
        }
    }
    if !export.acl_mnesia.is_empty() {
        found.has_unread_rules = true;
        let text = "the rules in `acl_mnesia` are not imported: --policy replaces them";
        found.remarks.push(Remark::loss(Location::WholeFile, text));
    }
    if (export.blacklist.iter()).any(|ban| !ban["who"]["username"].is_string()) {
        let text = "the bans of client IDs and addresses in `blacklist` are not imported: set them with `tessera ban set`";
        found.remarks.push(Remark::loss(Location::WholeFile, text));
    }
    Ok(found)
}

impl Login {
    fn device(&self, location: Location, banned: &HashSet<&str>) -> Result<Device, String> {
        let name = self.clientid.as_ref().unwrap_or(&self.login);
        if self.clientid.is_some() || self.r#type.as_deref() == Some("clientid") {
            return Err(format!(
                "{name:?} logs in by its client ID, and Tessera needs a username"
            ));
        }
        if banned.contains(name.as_str()) {
            return Err(format!("{name:?} is banned, and is left out"));
        }
        let username = read_username(name)?;
        let hash = read_hash(&self.password).ok_or_else(|| {
            format!("the password of {name:?} is not an md5, sha, sha256 or sha512 hash")
        })?;
        Ok(Device {
            location,
            username,
            password: Password::Hash(hash),
            rights: Rights::Unnamed,
        })
    }
}

/// Base64 of the salt and the hexadecimal digits of the hash. Early versions have no salt, and some no Base64. No two
/// of these forms have the same length.
fn read_hash(password: &str) -> Option<PasswordHash> {
    let convert = |salt: &[u8], digits: &[u8]| {
        let hashing = HashingArgs::of_version_4(digits.len())?;
        hashing.convert(str::from_utf8(digits).ok()?, salt).ok()
    };
    convert(b"", password.as_bytes()).or_else(|| {
        let bytes = BASE64_STANDARD.decode(password).ok()?;
        let (salt, digits) = bytes.split_at_checked(SALT_LEN)?;
        convert(salt, digits).or_else(|| convert(b"", &bytes))
    })
}
