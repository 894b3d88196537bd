//! The members of the file that an import needs.

use serde::Deserialize;

#[derive(Deserialize)]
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
}

/// What is allowed if no rule matches.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "the file has them")]
pub(super) struct DefaultAccess {
    pub(super) publish_client_send: bool,
    pub(super) publish_client_receive: bool,
    pub(super) subscribe: bool,
    pub(super) unsubscribe: bool,
}

#[derive(Deserialize)]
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
}

#[derive(Deserialize)]
pub(super) struct Group {
    pub(super) groupname: String,
    #[serde(default)]
    pub(super) roles: Vec<RoleLink>,
    #[serde(default)]
    pub(super) clients: Vec<Member>,
}

#[derive(Deserialize)]
pub(super) struct Member {
    pub(super) username: String,
    #[serde(default = "lowest_priority")]
    pub(super) priority: i64,
}

#[derive(Deserialize)]
pub(super) struct RoleLink {
    pub(super) rolename: String,
    #[serde(default = "lowest_priority")]
    pub(super) priority: i64,
}

#[derive(Deserialize)]
pub(super) struct Role {
    pub(super) rolename: String,
    #[serde(default)]
    pub(super) acls: Vec<Acl>,
}

#[derive(Deserialize)]
pub(super) struct Acl {
    pub(super) acltype: String,
    pub(super) topic: String,
    #[serde(default)]
    pub(super) priority: i64,
    #[serde(default)]
    pub(super) allow: bool,
}

const fn lowest_priority() -> i64 {
    -1
}
