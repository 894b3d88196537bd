//! Reads the users of EMQX: a table with a header line, JSON, or the export of version 4. None of these says what a user
//! may do, unless it is a superuser.

mod export;
mod hash;

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use tessera_login_methods::password::password_matches;

use super::found::{
    Device, Found, Location, Password, Remark, Rights, read_username, without_repetitions,
};
use super::records::{self, Record, USERNAME, listed, unknown_columns};
use super::text;
use hash::HashingArgs;

const HEADER: &str = "user_id,password_hash,salt,is_superuser";
/// The columns that are read.
const COLUMNS: [&str; 7] = [
    USERNAME,
    "password",
    "password_hash",
    "salt",
    "salt_base64",
    "is_superuser",
    "namespace",
];
/// What EMQX calls the namespace of users that have none.
const GLOBAL: &str = "global";
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// What the file does not say.
#[derive(Debug, clap::Args)]
#[group(id = "emqx")]
pub(super) struct Options {
    /// Import only the users of this namespace; `global` is for those without one. Needed if the file has several.
    #[arg(long, value_name = "NAME")]
    namespace: Option<String>,
    #[command(flatten)]
    hashing: HashingArgs,
    /// A user of the file whose password you know. Nothing is imported unless that password matches its hash.
    #[arg(long, value_name = "NAME", requires = "test_password")]
    test_user: Option<String>,
    /// The password of --test-user.
    #[arg(
        long,
        value_name = "PASSWORD",
        env = "TESSERA_TEST_PASSWORD",
        hide_env_values = true
    )]
    test_password: Option<String>,
}

/// What the bytes of a file hold.
pub(super) fn read(bytes: &[u8], options: &Options) -> anyhow::Result<Found> {
    ensure!(
        !bytes.starts_with(&GZIP_MAGIC),
        "it is compressed. A backup of EMQX 5 or 6 cannot be read: moving.md has a command that writes their users as JSON"
    );
    let text = text::decode(bytes);
    let mut found = match text.trim_start().chars().next() {
        Some('{') => export::read(&text)?,
        Some('[') => read_records(records::read_json(&text)?, options)?,
        _ => read_records(records::read_csv(&text, HEADER)?, options)?,
    };
    found.devices = without_repetitions(found.devices, &mut found.remarks);
    Ok(found)
}

impl Options {
    /// Compares the known password with the file. Without one, it refuses passwords that may be hashes.
    pub(super) fn test(&self, found: &mut Found) -> anyhow::Result<()> {
        if let (Some(name), Some(password)) = (&self.test_user, &self.test_password) {
            test_login(&found.devices, name, password)?;
            found.has_untested_hashes = false;
            return Ok(());
        }
        let looks_hashed = |device: &Device| matches!(&device.password, Password::Plain(text) if hash::looks_like_hash(text));
        // Whoever has seen the table could log in with its hashes.
        ensure!(
            found.devices.is_empty() || !found.devices.iter().all(looks_hashed),
            "each `password` looks like a hash: name the column `password_hash`, or show with --test-user that it is none"
        );
        Ok(())
    }
}

fn read_records(mut records: Vec<Record>, options: &Options) -> anyhow::Result<Found> {
    ensure!(!records.is_empty(), "the file contains no users");
    let mut found = Found::default();
    found
        .remarks
        .extend(unknown_columns(&records, |name| COLUMNS.contains(&name)));
    found.remarks.extend(keep_one_namespace(
        &mut records,
        options.namespace.as_deref(),
    )?);
    for record in &records {
        match read_user(record, &options.hashing) {
            Ok(device) => found.devices.push(device),
            Err(reason) => found.remarks.push(Remark::loss(record.location, reason)),
        }
    }
    let mut hashes = records.iter().filter_map(hash_of);
    found.has_untested_hashes = hashes.any(|hash| !hash::is_bcrypt(hash));
    Ok(found)
}

/// Users of different namespaces are strangers to each other, and in one tenant they would share all topics.
fn keep_one_namespace(
    records: &mut Vec<Record>,
    chosen: Option<&str>,
) -> anyhow::Result<Option<Remark>> {
    let namespaces: BTreeSet<&str> = records.iter().map(namespace_of).collect();
    let all = listed(&namespaces);
    let text = match chosen {
        None if namespaces.len() > 1 => {
            bail!(
                "its users are in the namespaces {all}: import each into a tenant of its own, with --namespace NAME"
            )
        }
        None if namespaces.contains(GLOBAL) => return Ok(None),
        None => format!("all users are in the namespace {all}, which this tenant replaces"),
        Some(chosen) => {
            ensure!(
                namespaces.contains(chosen),
                "no user is in the namespace {chosen:?}; the file has {all}"
            );
            let before = records.len();
            records.retain(|record| namespace_of(record) == chosen);
            format!(
                "users of other namespaces are skipped: {}",
                before - records.len()
            )
        }
    };
    Ok(Some(Remark::note(Location::WholeFile, text)))
}

fn namespace_of(record: &Record) -> &str {
    record.get("namespace").unwrap_or(GLOBAL)
}

fn test_login(devices: &[Device], name: &str, password: &str) -> anyhow::Result<()> {
    let device = devices
        .iter()
        .find(|device| device.username.as_str() == name);
    let device = device.with_context(|| {
        format!("--test-user {name:?} is not among the users that can be imported")
    })?;
    let matches = match &device.password {
        Password::Hash(hash) => password_matches(hash, password.as_bytes()),
        Password::Plain(plain) => plain == password,
        Password::None => false,
    };
    ensure!(
        matches,
        "--test-password does not match the hash of {name:?}: compare --algorithm, --salt-position and --iterations \
         with `password_hash_algorithm` in EMQX's configuration. A column of hashes must have the name `password_hash`"
    );
    Ok(())
}

fn read_user(record: &Record, hashing: &HashingArgs) -> Result<Device, String> {
    let name = record
        .get(USERNAME)
        .ok_or("there is no `user_id` or `username`")?;
    let username = read_username(name)?;
    record
        .check()
        .map_err(|fault| format!("{name:?} {fault}"))?;
    let password = read_password(record, hashing)
        .map_err(|error| format!("{name:?} cannot log in: {error}"))?;
    let is_superuser = record.flag("is_superuser");
    let is_superuser = is_superuser.map_err(|fault| format!("{name:?} {fault}"))? == Some(true);
    Ok(Device {
        location: record.location,
        username,
        password,
        rights: if is_superuser {
            Rights::Everything
        } else {
            Rights::Unnamed
        },
    })
}

/// The tables of version 4 have their hashes in `password`, beside `salt`.
fn hash_of(record: &Record) -> Option<&str> {
    let is_salted = record.has_column("salt") && !record.has_column("password_hash");
    record.get(if is_salted {
        "password"
    } else {
        "password_hash"
    })
}

fn read_password(record: &Record, hashing: &HashingArgs) -> Result<Password, String> {
    let text = |column| match record.get(column) {
        Some(text) if text.contains(char::REPLACEMENT_CHARACTER) => Err(format!(
            "`{column}` is not in UTF-8: save the file as UTF-8"
        )),
        text => Ok(text),
    };
    let Some(hash) = hash_of(record) else {
        let plain = text("password")?.ok_or("there is neither `password_hash` nor `password`")?;
        return Ok(Password::Plain(plain.to_owned()));
    };
    let salt = match record.get("salt_base64") {
        Some(salt) => BASE64_STANDARD
            .decode(salt)
            .map_err(|_| "`salt_base64` is not Base64")?,
        None => text("salt")?.unwrap_or_default().into(),
    };
    hashing.convert(hash.trim(), &salt).map(Password::Hash)
}
