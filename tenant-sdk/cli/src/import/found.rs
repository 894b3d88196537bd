//! What an import finds in the files of another broker.

use std::collections::{BTreeMap, BTreeSet, HashMap};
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
    /// What users may do whom the files do not name. Only a certificate authority can admit them. `None`: nothing.
    pub(super) authority_policy: Option<Statements>,
    /// Whether the file has rules that cannot be imported at all.
    pub(super) has_unread_rules: bool,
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
    /// The files do not say it, so an option must.
    Unnamed,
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
    /// It proves its name in another way, as with a certificate.
    None,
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

/// What users may no longer do. Those who lose the same are named in one remark.
#[derive(Debug, Default)]
pub(super) struct UserLosses(BTreeMap<String, Losers>);

#[derive(Debug)]
struct Losers {
    location: Location,
    first: DeviceUsername,
    others: usize,
}

impl Found {
    pub(super) fn has_loss(&self) -> bool {
        let mut remarks = self.remarks.iter().chain(&self.acl_remarks);
        remarks.any(|remark| remark.is_loss)
    }

    pub(super) fn count_without_password(&self) -> usize {
        let passwords = self.devices.iter().map(|device| &device.password);
        passwords.filter(|one| **one == Password::None).count()
    }
}

impl UserLosses {
    pub(super) fn add<'a>(
        &mut self,
        location: Location,
        username: &DeviceUsername,
        losses: impl IntoIterator<Item = &'a String>,
    ) {
        for loss in losses {
            if let Some(losers) = self.0.get_mut(loss) {
                losers.others += 1;
                continue;
            }
            let losers = Losers {
                location,
                first: username.clone(),
                others: 0,
            };
            self.0.insert(loss.clone(), losers);
        }
    }

    pub(super) fn into_remarks(self) -> impl Iterator<Item = Remark> {
        self.0.into_iter().map(|(loss, losers)| {
            let text = match (losers.first, losers.others) {
                (first, 0) => format!("{first}: {loss}"),
                (first, others) => format!("{first}, and {others} more like it: {loss}"),
            };
            Remark::loss(losers.location, text)
        })
    }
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
            Self::Unnamed | Self::Everything | Self::Statements(_) => None,
            Self::NewPolicy { name, .. } | Self::ExistingPolicy(name) => Some(name),
        }
    }
}

impl fmt::Display for Rights {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unnamed => f.write_str("not known"),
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
    let actions = statement.actions.iter().map(|action| match action {
        Action::Connect => "connect",
        Action::Publish => "publish",
        Action::PublishRetained => "publish_retained",
        Action::Will => "will",
        Action::Subscribe => "subscribe",
        Action::SubscribeShared => "subscribe_shared",
    });
    let actions = Vec::from_iter(actions).join(" and ");
    format!("{effect} {actions} {}", statement.topics.join(" "))
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hash(hash) => hash.fmt(f),
            Self::Plain(_) => f.write_str("Plain(…)"),
            Self::None => f.write_str("None"),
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
