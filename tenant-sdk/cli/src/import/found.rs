//! What an import finds in the files of another broker.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use tessera_tenancy::{Action, DeviceUsername, Effect, PasswordHash, Statement, Statements};

/// What is in the files.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) devices: Vec<Device>,
    /// About the file with the users.
    pub(super) remarks: Vec<Remark>,
    /// About the ACL file.
    pub(super) acl_remarks: Vec<Remark>,
    /// Whether only the options say how the passwords were hashed. If they are wrong, no device can log in.
    pub(super) has_untested_hashes: bool,
}

/// A login of the other broker, as Tessera stores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Device {
    pub(super) location: Location,
    pub(super) username: DeviceUsername,
    pub(super) password: Password,
    pub(super) rights: Rights,
}

/// What it may do with topics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Rights {
    /// Everything in its tenant.
    Everything,
    /// A policy of its own.
    Statements(Statements),
    /// A shared policy that the import creates.
    NewPolicy {
        name: String,
        statements: Statements,
    },
    /// A shared policy that the tenant has, by its name.
    ExistingPolicy(String),
}

/// Its password.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Password {
    Hash(PasswordHash),
    /// Hashed before it is sent.
    Plain(String),
}

/// A location in an imported file. Lines and entries are counted from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Location {
    WholeFile,
    Line(usize),
    /// An entry of a list in JSON.
    Entry(usize),
}

/// Something that the user must know.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Remark {
    pub(super) location: Location,
    pub(super) text: String,
    /// Whether something was not imported.
    pub(super) is_loss: bool,
}

impl Remark {
    pub(super) fn loss(location: Location, text: impl Into<String>) -> Self {
        let (text, is_loss) = (text.into(), true);
        Self {
            location,
            text,
            is_loss,
        }
    }

    pub(super) fn note(location: Location, text: impl Into<String>) -> Self {
        let is_loss = false;
        Self {
            is_loss,
            ..Self::loss(location, text)
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::WholeFile => f.write_str("whole file"),
            Self::Line(number) => write!(f, "line {number}"),
            Self::Entry(number) => write!(f, "entry {number}"),
        }
    }
}

impl Rights {
    pub(super) fn policy_name(&self) -> Option<&str> {
        match self {
            Self::Everything | Self::Statements(_) => None,
            Self::NewPolicy { name, .. } | Self::ExistingPolicy(name) => Some(name),
        }
    }
}

impl fmt::Display for Rights {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Everything => f.write_str("everything"),
            Self::ExistingPolicy(name) => write!(f, "policy {name}"),
            Self::Statements(statements) | Self::NewPolicy { statements, .. } => {
                let texts: Vec<String> = statements.as_slice().iter().map(statement_text).collect();
                f.write_str(if texts.is_empty() { "nothing" } else { "" })?;
                f.write_str(&texts.join("; "))
            }
        }
    }
}

fn statement_text(statement: &Statement) -> String {
    let effect = match statement.effect {
        Effect::Allow => "allow",
        Effect::Deny => "deny",
    };
    // An import finds rules about these two only.
    let actions = match statement.actions.as_slice() {
        [Action::Publish] => "publish",
        [Action::Subscribe] => "subscribe",
        _ => "publish and subscribe",
    };
    format!("{effect} {actions} {}", statement.topics.join(" "))
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hash(hash) => hash.fmt(f),
            Self::Plain(_) => f.write_str("Plain(…)"),
        }
    }
}

/// Reads a user name. The error is the text of a remark.
pub(super) fn read_username(name: &str) -> Result<DeviceUsername, String> {
    if name.contains(char::REPLACEMENT_CHARACTER) {
        return Err(format!(
            "the username {name:?} is not in UTF-8: save the file as UTF-8"
        ));
    }
    name.parse()
        .map_err(|error| format!("the username {name:?} {error}"))
}

/// Leaves one login for each user name. The last one in the file counts, as it does for the other broker.
pub(super) fn without_repetitions(
    mut devices: Vec<Device>,
    remarks: &mut Vec<Remark>,
) -> Vec<Device> {
    let names = devices
        .iter()
        .map(|device| (device.username.as_str(), device.location));
    let last: HashMap<&str, Location> = names.collect();
    let mut repeated = BTreeSet::new();
    for device in &devices {
        if let Some(location) = last
            .get(device.username.as_str())
            .filter(|last| **last != device.location)
        {
            let text = format!(
                "{} is there again in {location}, which counts",
                device.username
            );
            remarks.push(Remark::note(device.location, text));
            repeated.insert(device.location);
        }
    }
    devices.retain(|device| !repeated.contains(&device.location));
    devices
}
