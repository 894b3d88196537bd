//! Reads `dynamic-security.json`, in which mosquitto's plugin keeps clients, groups and roles.
//!
//! A client's own roles come first, then those of its groups, each by priority. The first rule that matches decides.
//! `access` turns that order into a policy, in which a `deny` always wins.

mod access;
mod file;
mod filters;

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::PasswordHash;

use super::super::found::{
    Device, Found, Location, Password, Remark, Rights, read_username, without_repetitions,
};
use super::super::sharing::share_equal_policies;
use super::super::text;
use super::convert_hash;
use access::Rule;
use file::{Client, DefaultAccess, File, Group, RoleLink};

/// What the bytes of the file hold. Clients are entries, and all else is named in the text of its remark.
pub(in crate::import) fn read(bytes: &[u8]) -> anyhow::Result<Found> {
    let file: File = serde_json::from_str(&text::decode(bytes))
        .context("it is not a dynamic-security.json of mosquitto")?;
    let mut found = Found::default();
    let roles = Roles::read(&file, &mut found.acl_remarks);
    let remarks = &mut found.remarks;
    let mut devices = Vec::new();
    for (client, number) in file.clients.iter().zip(1..) {
        let location = Location::Entry(number);
        if client.disabled {
            let text = format!("{:?} is disabled, and is left out", client.username);
            remarks.push(Remark::note(location, text));
            continue;
        }
        match read_client(client, location, &roles, remarks) {
            Ok(device) => devices.push(device),
            Err(reason) => remarks.push(Remark::loss(location, reason)),
        }
    }
    if file.clients.is_empty() {
        remarks.push(Remark::loss(Location::WholeFile, "it contains no clients"));
    }
    found.devices = without_repetitions(devices, remarks);
    found.acl_remarks.extend(remarks_on_settings(&file));
    share_equal_policies(&mut found.devices);
    Ok(found)
}

fn read_client(
    client: &Client,
    location: Location,
    roles: &Roles<'_>,
    remarks: &mut Vec<Remark>,
) -> Result<Device, String> {
    let (username, hash) = (read_username(&client.username)?, read_hash(client)?);
    let client_id = client.clientid.as_deref().filter(|id| !id.is_empty());
    let mut losses = Vec::new();
    if let Some(id) = client_id {
        losses.push(format!(
            "it may connect with any client identifier, not only {id:?}"
        ));
    }
    let rules = roles.rules_of(client);
    let statements = access::policy(rules, roles.defaults, client_id, &mut losses);
    let named = losses.iter().map(|loss| format!("{username}: {loss}"));
    remarks.extend(named.map(|text| Remark::loss(location, text)));
    Ok(Device {
        location,
        username,
        password: Password::Hash(hash),
        rights: Rights::Statements(statements),
    })
}

/// Version 2.0 has the parts of a hash in three members, and later ones have it as the password file does.
fn read_hash(client: &Client) -> Result<PasswordHash, String> {
    let name = &client.username;
    let parts = (client.iterations, &client.salt, &client.password);
    let encoded = match (&client.encoded_password, parts) {
        (Some(encoded), _) => encoded.clone(),
        (None, (Some(rounds), Some(salt), Some(hash))) => format!("$7${rounds}${salt}${hash}"),
        (None, _) => return Err(format!("{name:?} has no password")),
    };
    let hash = convert_hash(&encoded)
        .ok_or_else(|| format!("the hash of {name:?} has an unknown form"))?;
    check_hash(&hash).map_err(|error| format!("{name:?} cannot log in: {error}"))?;
    Ok(hash)
}

fn remarks_on_settings(file: &File) -> impl Iterator<Item = Remark> {
    let anonymous = file.anonymous_group.as_ref().map(|group| {
        format!("anonymousGroup {group:?} has no counterpart: every device needs a login")
    });
    let unsubscribe = (!file.defaults.unsubscribe).then(|| {
        "defaultACLAccess denies unsubscribe, but a device may always unsubscribe".to_owned()
    });
    let texts = anonymous.into_iter().chain(unsubscribe);
    texts.map(|text| Remark::note(Location::WholeFile, text))
}

/// The rules of a file, and who has them.
struct Roles<'a> {
    defaults: DefaultAccess,
    by_name: BTreeMap<&'a str, Vec<Rule>>,
    /// The groups of each user name, in the order in which they count.
    groups: BTreeMap<&'a str, Vec<(i64, &'a Group)>>,
}

impl<'a> Roles<'a> {
    fn read(file: &'a File, remarks: &mut Vec<Remark>) -> Self {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for group in &file.groups {
            for member in &group.clients {
                let of_member = groups.entry(member.username.as_str()).or_default();
                of_member.push((member.priority, group));
            }
        }
        for of_member in groups.values_mut() {
            of_member.sort_by_key(|&(priority, group)| (Reverse(priority), &group.groupname));
        }
        let roles = file.roles.iter();
        let by_name = roles.map(|role| (role.rolename.as_str(), Rule::all_of(role, remarks)));
        Self {
            defaults: file.defaults,
            by_name: by_name.collect(),
            groups,
        }
    }

    /// In the order in which mosquitto tries them.
    fn rules_of<'s>(&'s self, client: &'s Client) -> impl Iterator<Item = &'s Rule> {
        let groups = self.groups.get(client.username.as_str());
        let of_groups = groups.into_iter().flatten().map(|(_, group)| &group.roles);
        let lists = std::iter::once(&client.roles).chain(of_groups);
        let mut seen = BTreeSet::new();
        lists
            .flat_map(|links| by_priority(links))
            .filter(move |name| seen.insert(*name))
            .filter_map(|name| self.by_name.get(name))
            .flatten()
    }
}

fn by_priority(links: &[RoleLink]) -> impl Iterator<Item = &str> {
    let mut links = Vec::from_iter(links);
    links.sort_by_key(|&link| (Reverse(link.priority), &link.rolename));
    links.into_iter().map(|link| link.rolename.as_str())
}
