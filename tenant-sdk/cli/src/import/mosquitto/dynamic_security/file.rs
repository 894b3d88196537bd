//! The members of the file. An unknown one is an error, because it may restrict what the others allow.

use std::collections::HashSet;
use std::hash::Hash;

use anyhow::bail;
use serde::Deserialize;
use serde::de::IgnoredAny;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    #[serde(default, rename = "defaultACLAccess")]
    pub(super) defaults: DefaultAccess,
    pub(super) clients: Vec<Client>,
    #[serde(default)]
    pub(super) groups: Vec<Group>,
    #[serde(default)]
    pub(super) roles: Vec<Role>,
    #[serde(rename = "anonymousGroup")]
    pub(super) anonymous_group: Option<String>,
    #[serde(rename = "changeIndex")]
    change_index: Option<IgnoredAny>,
}

/// What is allowed if no rule matches.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "the file has them")]
pub(super) struct DefaultAccess {
    pub(super) publish_client_send: bool,
    pub(super) publish_client_receive: bool,
    pub(super) subscribe: bool,
    pub(super) unsubscribe: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Client {
    pub(super) username: String,
    pub(super) encoded_password: Option<String>,
    pub(super) password: Option<String>,
    pub(super) salt: Option<String>,
    pub(super) iterations: Option<u64>,
    pub(super) clientid: Option<String>,
    #[serde(default)]
    pub(super) disabled: bool,
    #[serde(default)]
    pub(super) roles: Vec<RoleLink>,
    /// mosquitto does not read it either: a group lists its members.
    #[serde(rename = "groups")]
    _groups: Option<IgnoredAny>,
    #[serde(rename = "textname", alias = "textName")]
    _name: Option<IgnoredAny>,
    #[serde(rename = "textdescription")]
    _description: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Group {
    pub(super) groupname: String,
    #[serde(default)]
    pub(super) roles: Vec<RoleLink>,
    #[serde(default)]
    pub(super) clients: Vec<Member>,
    #[serde(rename = "textname", alias = "textName")]
    _name: Option<IgnoredAny>,
    #[serde(rename = "textdescription")]
    _description: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Member {
    pub(super) username: String,
    #[serde(default = "lowest_priority")]
    pub(super) priority: i64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RoleLink {
    pub(super) rolename: String,
    #[serde(default = "lowest_priority")]
    pub(super) priority: i64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Role {
    pub(super) rolename: String,
    pub(super) allowwildcardsubs: Option<bool>,
    #[serde(default)]
    pub(super) acls: Vec<Acl>,
    #[serde(rename = "textname", alias = "textName")]
    _name: Option<IgnoredAny>,
    #[serde(rename = "textdescription")]
    _description: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Acl {
    pub(super) acltype: String,
    pub(super) topic: String,
    #[serde(default)]
    pub(super) priority: i64,
    #[serde(default)]
    pub(super) allow: bool,
}

impl File {
    /// Whether it has a member that version 2.0 does not know.
    pub(super) fn is_of_2_1(&self) -> bool {
        self.change_index.is_some()
            || (self.clients.iter()).any(|client| client.encoded_password.is_some())
            || (self.roles.iter()).any(|role| role.allowwildcardsubs.is_some())
    }

    /// mosquitto writes nothing twice, and its versions differ in which of two entries counts.
    pub(super) fn check_unique(&self) -> anyhow::Result<()> {
        let roles = |owner: &str, links: &[RoleLink]| {
            unique(owner, "role", links.iter().map(|link| &link.rolename))
        };
        let whole = "the file";
        unique(
            whole,
            "client",
            self.clients.iter().map(|one| &one.username),
        )?;
        unique(whole, "group", self.groups.iter().map(|one| &one.groupname))?;
        unique(whole, "role", self.roles.iter().map(|one| &one.rolename))?;
        for client in &self.clients {
            roles(&client.username, &client.roles)?;
        }
        for group in &self.groups {
            roles(&group.groupname, &group.roles)?;
            let members = group.clients.iter().map(|member| &member.username);
            unique(&group.groupname, "client", members)?;
        }
        for role in &self.roles {
            let acls = role.acls.iter();
            let acls = acls.map(|acl| (acl.acltype.to_ascii_lowercase(), &acl.topic));
            unique(&role.rolename, "rule", acls)?;
        }
        Ok(())
    }
}

fn unique<T: Eq + Hash + std::fmt::Debug>(
    owner: &str,
    kind: &str,
    names: impl Iterator<Item = T>,
) -> anyhow::Result<()> {
    let mut seen = HashSet::new();
    for name in names {
        if let Some(name) = seen.replace(name) {
            bail!("{owner} has the {kind} {name:?} twice: remove one");
        }
    }
    Ok(())
}

const fn lowest_priority() -> i64 {
    -1
}
