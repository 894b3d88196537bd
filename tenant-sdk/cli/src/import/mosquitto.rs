//! Reads the password file and the ACL file of mosquitto, or the file of its dynamic security plugin.
//!
//! Both kinds of rules take the same way: [`topic`] converts each, [`rules`] resolves their order with the help of
//! [`filters`], and [`policy`] writes the statements.
//!
//! Rights are equal if a device can connect with the same client IDs, publish to the same topics, and receive the same
//! topics, alone and in a group. `tests/e2e/import_rights.rs` compares that with a real mosquitto.

mod acl;
pub(super) mod dynamic_security;
mod filters;
mod policy;
mod rules;
mod topic;

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::HashSet;

use anyhow::{bail, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::PasswordHash;

use super::found::{
    Device, Found, Location, Password, Remark, Rights, UserLosses, read_username,
    without_repetitions,
};
use super::sharing::share_equal_policies;
use super::text;
use acl::Acl;
use rules::Losses;

/// The versions give some rules different meanings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Version {
    /// Also for older versions.
    #[value(name = "2.0")]
    V2_0,
    #[value(name = "2.1")]
    V2_1,
}

impl Version {
    /// Sorts the highest priority first.
    fn rank(self, priority: i64) -> Reverse<i64> {
        const PRIORITY_MAX: i64 = 100_000;
        Reverse(match self {
            Self::V2_0 => priority,
            Self::V2_1 => priority.clamp(-PRIORITY_MAX, PRIORITY_MAX),
        })
    }
}

/// What the bytes of a password file and of an ACL file hold.
pub(super) fn read(
    passwords: Option<&[u8]>,
    acl: Option<&[u8]>,
    version: Option<Version>,
) -> anyhow::Result<Found> {
    let passwords = passwords.map(text::decode);
    let acl = acl.map(text::decode);
    let is_json = |text: &str| text.trim_start().starts_with('{') && text.contains("\"clients\"");
    ensure!(
        !passwords.iter().chain(&acl).any(|text| is_json(text)),
        "a file is JSON: give a dynamic-security.json with --dynamic-security"
    );
    let logins = || passwords.as_deref().map(read_passwords).unwrap_or_default();
    let Some(acl) = acl else { return Ok(logins()) };
    in_version(version, |version| {
        let mut found = logins();
        let acl = Acl::read(&acl, version, &mut found.acl_remarks);
        add_users_without_password(&acl, passwords.as_deref(), &mut found);
        apply(&acl, passwords.is_some(), &mut found);
        found
    })
}

/// Reads as this version does. If it is not known, the rights must be the same in all.
fn in_version(version: Option<Version>, read: impl Fn(Version) -> Found) -> anyhow::Result<Found> {
    let mut found = read(version.unwrap_or(Version::V2_0));
    if version.is_none() {
        let newer = read(Version::V2_1);
        let mut pairs = found.devices.iter().zip(&newer.devices);
        let differing = pairs.find(|(old, new)| old.rights != new.rights);
        if differing.is_some() || found.authority_policy != newer.authority_policy {
            let name = differing.map(|(device, _)| format!("{:?}", device.username.as_str()));
            bail!(
                "mosquitto 2.0 and 2.1 give {} different rights with these rules: name yours with --mosquitto-version",
                name.as_deref().unwrap_or("users")
            );
        }
        if !found.has_loss() {
            found = newer;
        }
    }
    share_equal_policies(&mut found.devices);
    Ok(found)
}

/// Such users prove their names with certificates. One whose password cannot be imported is left out, so that its name
/// is still free when the password file is repaired.
fn add_users_without_password(acl: &Acl, passwords: Option<&str>, found: &mut Found) {
    let lines = text::lines(passwords.unwrap_or_default());
    let listed = lines.filter_map(|(_, line)| Some(line.split_once(':')?.0.trim_ascii()));
    let listed = HashSet::<&str>::from_iter(listed);
    for (name, location) in acl.users().filter(|(name, _)| !listed.contains(name)) {
        match read_username(name) {
            Ok(username) => found.devices.push(Device {
                // Its line is not one of the password file.
                location: passwords.map_or(location, |_| Location::WholeFile),
                username,
                password: Password::None,
                rights: Rights::Unnamed,
            }),
            Err(reason) => found.acl_remarks.push(Remark::loss(location, reason)),
        }
    }
}

/// Gives each user its rules, and a certificate authority those for all other names.
fn apply(acl: &Acl, has_password_file: bool, found: &mut Found) {
    let mut lost = UserLosses::default();
    for device in &mut found.devices {
        let (name, mut losses) = (device.username.as_str(), Losses::new());
        device.rights = Rights::Statements(acl.policy(Some(name), &mut losses));
        lost.add(acl.location_of(name), &device.username, &losses);
    }
    found.acl_remarks.extend(lost.into_remarks());
    let mut losses = Losses::new();
    let for_all = acl.policy(None, &mut losses);
    found.authority_policy = (!for_all.as_slice().is_empty()).then_some(for_all);
    // Where all users have passwords, nobody is known to need that policy.
    let is_loss = !has_password_file || found.count_without_password() > 0;
    found.acl_remarks.extend(losses.iter().map(|loss| Remark {
        location: Location::WholeFile,
        text: format!("a user with a certificate and without a credential: {loss}"),
        is_loss,
    }));
    if !has_password_file && found.devices.is_empty() && found.authority_policy.is_none() {
        let remark = Remark::loss(Location::WholeFile, "it allows no user anything");
        found.acl_remarks.push(remark);
    }
}

/// The logins of a password file: lines with `user:hash`.
fn read_passwords(text: &str) -> Found {
    let (mut devices, mut found) = (Vec::new(), Found::default());
    for (number, line) in text::lines(text) {
        let location = Location::Line(number);
        match read_password(location, line) {
            Ok(device) => devices.push(device),
            Err(reason) => found.remarks.push(Remark::loss(location, reason)),
        }
    }
    if devices.is_empty() && found.remarks.is_empty() {
        let remark = Remark::loss(Location::WholeFile, "it contains no users");
        found.remarks.push(remark);
    }
    found.devices = without_repetitions(devices, &mut found.remarks);
    found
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
    let username = read_username(username.trim_ascii())?;
    Ok(Device {
        location,
        username,
        password: Password::Hash(hash),
        rights: Rights::Unnamed,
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
