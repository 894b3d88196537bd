//! Reads the password file and the ACL file of mosquitto, or the file of its dynamic security plugin.

mod acl;
pub(super) mod dynamic_security;
mod topic;

#[cfg(test)]
mod tests;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::PasswordHash;

use super::found::{
    Device, Found, Location, Password, Remark, Rights, read_username, without_repetitions,
};
use super::sharing::share_equal_policies;
use super::text;
use acl::Acl;

/// What the bytes of a password file and of an ACL file hold.
pub(super) fn read(passwords: &[u8], acl: Option<&[u8]>) -> Found {
    let mut found = Found::default();
    let passwords = text::decode(passwords);
    if serde_json::from_str::<serde_json::Value>(&passwords).is_ok_and(|json| json.is_object()) {
        let text = "it is JSON: give a dynamic-security.json with --dynamic-security";
        found.remarks.push(Remark::loss(Location::WholeFile, text));
        return found;
    }
    found.devices = read_passwords(&passwords, &mut found.remarks);
    if found.devices.is_empty() && found.remarks.is_empty() {
        found
            .remarks
            .push(Remark::loss(Location::WholeFile, "it contains no users"));
    }
    let Some(acl) = acl else { return found };
    let remarks = &mut found.acl_remarks;
    let acl = Acl::read(&text::decode(acl), remarks);
    for device in &mut found.devices {
        device.rights = Rights::Statements(acl.policy(&device.username, remarks));
    }
    let names = found.devices.iter().map(|device| device.username.as_str());
    acl.check_users(&names.collect(), remarks);
    share_equal_policies(&mut found.devices);
    found
}

/// The logins of a password file: lines with `user:hash`. Without an ACL file, mosquitto allows all topics.
fn read_passwords(text: &str, remarks: &mut Vec<Remark>) -> Vec<Device> {
    let mut devices = Vec::new();
    for (number, line) in text::lines(text) {
        let location = Location::Line(number);
        match read_password(location, line) {
            Ok(device) => devices.push(device),
            Err(reason) => remarks.push(Remark::loss(location, reason)),
        }
    }
    without_repetitions(devices, remarks)
}

fn read_password(location: Location, line: &str) -> Result<Device, String> {
    let form = "expected `user:hash`, as mosquitto_passwd writes it";
    let (username, hash) = line.split_once(':').ok_or(form)?;
    let hash = hash.trim();
    if !hash.starts_with('$') {
        return Err(format!(
            "the password of {username:?} is not hashed: run `mosquitto_passwd -U FILE` first"
        ));
    }
    let hash = convert_hash(hash).ok_or_else(|| {
        format!("the hash of {username:?} has none of the forms $6$…, $7$… and $argon2id$…")
    })?;
    check_hash(&hash).map_err(|error| format!("{username:?} cannot log in: {error}"))?;
    let username = read_username(username.trim())?;
    Ok(Device {
        location,
        username,
        password: Password::Hash(hash),
        rights: Rights::Everything,
    })
}

/// The hash in the form that Tessera stores.
fn convert_hash(hash: &str) -> Option<PasswordHash> {
    let fields: Vec<&str> = hash.split('$').collect();
    let converted = match fields.as_slice() {
        ["", "6", salt, hash] => {
            let (salt, (hash, _)) = (without_padding(salt)?.0, without_padding(hash)?);
            format!("$salted-sha512$p=suffix${salt}${hash}")
        }
        ["", "7", rounds, salt, hash] => {
            let (salt, (hash, len)) = (without_padding(salt)?.0, without_padding(hash)?);
            format!("$pbkdf2-sha512$i={rounds},l={len}${salt}${hash}")
        }
        ["", "argon2id", ..] => hash.to_owned(),
        _ => return None,
    };
    converted.parse().ok()
}

/// The same Base64 without `=` at its end, and how many bytes it stands for.
fn without_padding(base64: &str) -> Option<(&str, usize)> {
    let bytes = BASE64_STANDARD.decode(base64).ok()?;
    Some((base64.trim_end_matches('='), bytes.len()))
}
