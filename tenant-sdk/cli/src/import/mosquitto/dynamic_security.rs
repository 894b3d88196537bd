//! Reads `dynamic-security.json`, in which mosquitto's plugin keeps clients, groups and roles.
//!
//! A client's own roles come first, then those of its groups, each by priority. The first rule that matches decides.
//! [`role`] reads the rules, and [`access`] turns those of a client into a policy.

mod access;
mod file;
mod role;

#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};

use anyhow::Context as _;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::{DeviceUsername, Statements};

use super::super::found::{
    Device, Found, Location, Password, Remark, Rights, UserLosses, read_username,
};
use super::super::text;
use super::filters::USERNAME;
use super::policy::connect_as;
use super::rules::{Losses, RULES_MAX};
use super::{Version, convert_hash, in_version};
use file::{Client, File, RoleLink};
use role::Step;

/// What the bytes of the file hold. Clients are entries, and all else is named in the text of its remark.
pub(in crate::import) fn read(bytes: &[u8], version: Option<Version>) -> anyhow::Result<Found> {
    let file: File = serde_json::from_str(&text::decode(bytes))
        .context("it is not a dynamic-security.json as mosquitto 2.0 or 2.1 writes it")?;
    file.check_unique()?;
    let version = version.or_else(|| file.is_of_2_1().then_some(Version::V2_1));
    in_version(version, |version| read_file(&file, version))
}

fn read_file(file: &File, version: Version) -> Found {
    let mut found = Found::default();
    let roles = Roles::read(file, version, &mut found.acl_remarks);
    let mut policies = HashMap::<Likeness<'_>, (Statements, Losses)>::new();
    let mut lost = UserLosses::default();
    for (client, number) in file.clients.iter().zip(1..) {
        let location = Location::Entry(number);
        if client.disabled {
            let text = format!("{:?} is disabled, and is left out", client.username);
            found.remarks.push(Remark::note(location, text));
            continue;
        }
        let (username, password, client_id) = match read_login(client) {
            Ok(login) => login,
            Err(reason) => {
                found.remarks.push(Remark::loss(location, reason));
                continue;
            }
        };
        let known = policies.entry(roles.likeness(client, client_id));
        let (statements, losses) = known.or_insert_with_key(|likeness| {
            let steps = likeness.roles.iter().flat_map(|at| &roles.steps[*at]);
            let (names, mut losses) = ((client.username.as_str(), client_id), Losses::new());
            let statements = access::policy(steps, file.defaults, names, &mut losses);
            (statements, losses)
        });
        lost.add(location, &username, losses.iter());
        found.devices.push(Device {
            location,
            username,
            password,
            rights: Rights::Statements(statements.clone()),
        });
    }
    found.remarks.extend(lost.into_remarks());
    if file.clients.is_empty() {
        let remark = Remark::loss(Location::WholeFile, "it contains no clients");
        found.remarks.push(remark);
    }
    found.acl_remarks.extend(remarks_on_settings(file));
    found
}

/// The name, the password, and the only client ID that it may have, as a policy writes it.
fn read_login(client: &Client) -> Result<(DeviceUsername, Password, Option<&str>), String> {
    let name = &client.username;
    let client_id = match client.clientid.as_deref() {
        None => None,
        Some(id) if !can_bind(id) => {
            return Err(format!(
                "{name:?} is left out: a policy cannot tie it to the client ID {id:?}"
            ));
        }
        // So clients with the same roles still share a policy.
        Some(id) if id == name && !id.contains(['/', '$']) => Some(USERNAME),
        Some(id) => Some(id),
    };
    Ok((read_username(name)?, read_password(client)?, client_id))
}

/// Whether a `connect` statement with this text allows this client ID and no other.
fn can_bind(client_id: &str) -> bool {
    let statement = connect_as(client_id);
    !client_id.contains(['+', '#', '{', '}']) && Statements::try_from(vec![statement]).is_ok()
}

/// Version 2.0 has the parts of a hash in three members, and later ones have it as the password file does.
fn read_password(client: &Client) -> Result<Password, String> {
    let name = &client.username;
    let unknown = || format!("the hash of {name:?} has an unknown form");
    let parts = (client.iterations, &client.salt, &client.password);
    let encoded = match (&client.encoded_password, parts) {
        (Some(encoded), _) => encoded.clone(),
        (None, (Some(rounds), Some(salt), Some(hash))) => format!("$7${rounds}${salt}${hash}"),
        (None, (_, _, Some(_))) => return Err(unknown()),
        (None, (_, _, None)) => return Ok(Password::None),
    };
    let hash = convert_hash(&encoded).ok_or_else(unknown)?;
    check_hash(&hash).map_err(|error| format!("{name:?} cannot log in: {error}"))?;
    Ok(Password::Hash(hash))
}

fn remarks_on_settings(file: &File) -> impl Iterator<Item = Remark> {
    let anonymous = file.anonymous_group.as_ref().map(|group| {
        format!("anonymousGroup {group:?} has no counterpart: every device needs a login")
    });
    let unsubscribe = (!file.defaults.unsubscribe).then(|| {
        "defaultACLAccess denies unsubscribe, but a device may always unsubscribe".to_owned()
    });
    let texts = anonymous.into_iter().chain(unsubscribe);
    texts.map(|text| Remark::loss(Location::WholeFile, text))
}

/// The rules of a file, and who has them. A role is named by its position in `steps`.
struct Roles<'a> {
    version: Version,
    steps: Vec<Vec<Step>>,
    /// The roles that have a step.
    by_name: HashMap<&'a str, usize>,
    /// The first roles of each group, in the order in which they count.
    of_groups: Vec<Vec<usize>>,
    /// The groups of each user name, as positions in `of_groups`, in the order in which they count.
    memberships: HashMap<&'a str, Vec<usize>>,
    /// Every level of every rule.
    levels: HashSet<&'a str>,
}

/// Clients that are equal in this have the same policy, so it is worked out once.
#[derive(PartialEq, Eq, Hash)]
struct Likeness<'a> {
    roles: Vec<usize>,
    /// Only if it makes a difference which name `{username}` stands for.
    username: Option<&'a str>,
    client_id: Option<&'a str>,
}

impl<'a> Roles<'a> {
    fn read(file: &'a File, version: Version, remarks: &mut Vec<Remark>) -> Self {
        let steps = file.roles.iter();
        let steps = Vec::from_iter(steps.map(|one| role::steps_of(one, version, remarks)));
        let names = file.roles.iter().map(|role| role.rolename.as_str());
        let by_name = names.zip(0..).filter(|(_, at)| !steps[*at].is_empty());
        let acls = file.roles.iter().flat_map(|role| &role.acls);
        let mut roles = Self {
            version,
            by_name: by_name.collect(),
            steps,
            of_groups: Vec::new(),
            memberships: HashMap::new(),
            levels: acls.flat_map(|acl| acl.topic.split('/')).collect(),
        };
        let mut groups = Vec::from_iter(&file.groups);
        groups.sort_by_key(|group| &group.groupname);
        let mut members = Vec::new();
        for (at, group) in groups.into_iter().enumerate() {
            roles.of_groups.push(roles.in_order(&group.roles));
            members.extend(group.clients.iter().map(|member| (member, at)));
        }
        members.sort_by_key(|(member, _)| version.rank(member.priority));
        for (member, at) in members {
            let groups = roles.memberships.entry(&member.username).or_default();
            groups.push(at);
        }
        roles
    }

    /// The first roles of a list. They have more rules than are read, if the list has.
    fn in_order(&self, links: &[RoleLink]) -> Vec<usize> {
        let mut links = Vec::from_iter(links);
        links.sort_by_key(|&link| (self.version.rank(link.priority), &link.rolename));
        let roles = links.into_iter();
        let roles = roles.filter_map(|link| self.by_name.get(link.rolename.as_str()));
        roles.copied().take(RULES_MAX + 1).collect()
    }

    fn likeness(&self, client: &'a Client, client_id: Option<&'a str>) -> Likeness<'a> {
        let name = client.username.as_str();
        let groups = self.memberships.get(name).into_iter().flatten();
        let of_groups = groups.flat_map(|at| &self.of_groups[*at]).copied();
        let mut seen = HashSet::new();
        let roles = self.in_order(&client.roles).into_iter().chain(of_groups);
        let roles = roles.filter(|at| seen.insert(*at)).take(RULES_MAX + 1);
        let is_special = self.levels.contains(name)
            || name.contains(['/', '+', '#', '$'])
            || client_id.is_some_and(|id| id != USERNAME);
        Likeness {
            roles: roles.collect(),
            username: is_special.then_some(name),
            client_id,
        }
    }
}
