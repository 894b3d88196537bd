//! What a backup has of a tenant besides its data. These types are its stored form, as JSON.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use serde::{Deserialize, Serialize};
use tessera_tenancy::backup::Checksum;
use tessera_tenancy::{
    ApiKeyId, CertificateFingerprint, CredentialId, CredentialRecord, DeviceUsername, KeyId,
    LimitValues, ObjectId, ObjectName, ObjectType, OrganizationId, PlanSlug, Policy, SecretDigest,
    SettingValues, Statements, TenantId, TenantObject, TenantSlug, TenantStatus, VariableSource,
    VariableValues,
};
use time::OffsetDateTime;

use crate::caps::Caps;
use crate::integration::Definition;
use crate::labels::{Labels, violations_of_credential};
use crate::quota::Overrides;
use crate::role::Role;
use crate::template::Contents;

/// Credentials of one page. Nodes get a page in one transaction, for which other changes wait.
pub const CREDENTIALS_PER_PAGE: u32 = 250;

/// A tenant, without its credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedTenant {
    /// Its id.
    pub id: TenantId,
    /// Its slug.
    pub slug: TenantSlug,
    /// Whether it was suspended.
    pub status: TenantStatus,
    /// Its plan.
    pub plan: PlanSlug,
    /// The version of the plan.
    pub plan_version: u64,
    /// What that version grants. In another installation the same number may grant something else.
    pub plan_limits: LimitValues,
    /// What overrides the plan.
    pub overrides: Overrides,
    /// Its own caps.
    #[serde(default, skip_serializing_if = "Caps::is_empty")]
    pub caps: Caps,
    /// Whether its organization had suspended it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspended_by_owner: bool,
    /// Who owns it.
    pub organization: Option<OrganizationId>,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// Its settings.
    pub settings: SettingValues,
    /// Whether it is protected against deletion.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deletion_protection: bool,
    /// Its shared policies, token issuers, certificate authorities and webhooks.
    pub objects: BTreeMap<ObjectId, TenantObject>,
    /// Those of them that have secrets, in their [sealed form](crate::sealed_secrets). Until 0.6.0, they were among `objects`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sealed_objects: BTreeMap<ObjectId, serde_json::Value>,
    /// Its API keys.
    pub api_keys: Vec<SavedApiKey>,
    /// Its template.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<SavedTemplate>,
}

/// Which template a tenant has, and the ids of its copies, which sessions and the event log name. The addresses and secrets
/// of these belong to the organization, so a tenant's backup does not have them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedTemplate {
    /// Its id.
    pub id: ObjectId,
    /// Its name.
    pub name: ObjectName,
    /// The copies among the tenant's `objects`.
    pub policies: BTreeSet<ObjectId>,
    /// Copies that are not among them.
    pub token_issuers: BTreeMap<ObjectId, ObjectName>,
    /// The same.
    pub event_webhooks: BTreeMap<ObjectId, ObjectName>,
}

/// The whole configuration of a tenant with few credentials, at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SmallConfig {
    /// The tenant.
    pub tenant: SavedTenant,
    /// Its live credentials, and its deleted ones.
    pub pages: [CredentialPage; 2],
}

/// An API key of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedApiKey {
    /// Its id.
    pub id: ApiKeyId,
    /// Its name for people.
    pub name: String,
    /// The name of its role.
    pub role: String,
    /// The public part of its text.
    pub key_id: KeyId,
    /// The digest of the secret.
    pub digest: SecretDigest,
    /// When it was created.
    pub created_at: Moment,
    /// The names of its only scopes. A release that does not know this member refuses the backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scopes: Option<Vec<String>>,
    /// From then on it is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Moment>,
    /// The id of the API key or user that created it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<String>,
    /// When it was last used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_used_at: Option<Moment>,
}

/// At most [`CREDENTIALS_PER_PAGE`] credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CredentialPage {
    /// Credentials that exist, by user name.
    Live(Vec<SavedCredential>),
    /// Deleted ones whose messages may not all be delivered, by id.
    Deleted(Vec<DeletedCredential>),
}

/// Where a page of credentials begins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CredentialsAfter {
    /// After this user name, or at the first one.
    Live(Option<DeviceUsername>),
    /// After this id, or at the first one.
    Deleted(Option<CredentialId>),
}

/// A credential.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedCredential {
    /// Its id. Sessions and stored messages name it.
    pub id: CredentialId,
    /// What it is. The newest secret and password come first.
    pub record: CredentialRecord,
    /// When it was created.
    pub created_at: Moment,
    /// When each secret was generated. That tells which server key it may need.
    pub secrets_created_at: Vec<Moment>,
    /// Its labels.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: Labels,
    /// The integration that manages it. It stands here, so that both are read at the same moment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub integration: Option<SavedIntegration>,
}

/// An integration, without any secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedIntegration {
    /// Its id, which the names of its sessions contain.
    pub id: ObjectId,
    /// What it is.
    pub definition: Definition,
    /// It is a copy from the tenant's template. Then its definition has only the type of its target.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_copy: bool,
}

/// A deleted credential.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeletedCredential {
    /// Its id.
    pub id: CredentialId,
    /// Its user name.
    pub username: DeviceUsername,
    /// What its stored messages are judged by.
    pub statements: Statements,
    /// The labels that these statements use.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: Labels,
}

/// A time, as RFC 3339 writes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moment(#[serde(with = "time::serde::rfc3339")] pub OffsetDateTime);

/// Why the configuration of a backup cannot be restored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BadConfig {
    /// Nodes would refuse it, and with it every later change of any tenant.
    #[error("{0} is larger than this version allows")]
    TooLarge(String),
    /// It would reach beyond the tenant.
    #[error("the API key {0} does not have the role of a tenant")]
    Role(ApiKeyId),
    /// The tenant was changed between two pages.
    #[error("a credential has the policy {0}, which is missing")]
    MissingPolicy(ObjectId),
    /// The same.
    #[error("two credentials accept the certificate {0}")]
    SharedCertificate(CertificateFingerprint),
}

impl SavedTenant {
    /// Checks the bounds that its types do not.
    pub fn check(&self) -> Result<(), BadConfig> {
        if self.objects.len() + self.sealed_objects.len() > TenantObject::COUNT_MAX {
            return Err(BadConfig::TooLarge("the list of objects".to_owned()));
        }
        for (id, object) in &self.objects {
            let bytes = serde_json::to_vec(object).map_or(usize::MAX, |json| json.len());
            if bytes > TenantObject::JSON_BYTES_MAX {
                return Err(BadConfig::TooLarge(id.to_string()));
            }
        }
        let is_of_tenant = |role: &str| role.parse().is_ok_and(|role: Role| !role.is_platform());
        let wrong = self.api_keys.iter().find(|key| !is_of_tenant(&key.role));
        wrong.map_or(Ok(()), |key| Err(BadConfig::Role(key.id)))
    }

    /// Another tenant with the same limits, settings, policies and bans. Nobody can log in to it, it calls no webhook, and
    /// it has no organization, whose spend limit it could use up.
    ///
    /// Its id follows from the original and the slug, so the next restore replaces this copy, and can replace nothing else.
    #[must_use]
    pub fn into_copy(mut self, slug: TenantSlug) -> Self {
        self.objects.retain(|_, object| match object {
            TenantObject::Policy(_) | TenantObject::Ban(_) => true,
            TenantObject::TokenIssuer(_)
            | TenantObject::CertificateAuthority(_)
            | TenantObject::LoginWebhook(_)
            | TenantObject::EventWebhook(_)
            | TenantObject::CustomDomain(_) => false,
        });
        Self {
            id: derived_id(
                self.id,
                &[b"copy of ", self.id.as_bytes(), slug.as_str().as_bytes()],
            ),
            slug,
            status: TenantStatus::Active,
            plan: self.plan,
            plan_version: self.plan_version,
            plan_limits: self.plan_limits,
            overrides: self.overrides,
            caps: self.caps,
            suspended_by_owner: false,
            organization: None,
            labels: BTreeMap::new(),
            settings: self.settings,
            deletion_protection: false,
            objects: self.objects,
            sealed_objects: BTreeMap::new(),
            api_keys: Vec::new(),
            template: None,
        }
    }

    /// Notes that the tenant has this template, and leaves out these copies unless they are policies.
    pub fn withhold_copies(&mut self, (id, name): (ObjectId, ObjectName), copies: &[ObjectId]) {
        let mut marks = SavedTemplate {
            id,
            name,
            policies: BTreeSet::new(),
            token_issuers: BTreeMap::new(),
            event_webhooks: BTreeMap::new(),
        };
        for id in copies {
            let withheld = match self.objects.get(id).map(TenantObject::object_type) {
                Some(ObjectType::TokenIssuer) => &mut marks.token_issuers,
                Some(ObjectType::EventWebhook) => &mut marks.event_webhooks,
                Some(_) | None => {
                    marks.policies.insert(*id);
                    continue;
                }
            };
            let object = self.objects.remove(id);
            withheld.extend(object.map(|object| (*id, object.name().clone())));
        }
        self.template = Some(marks);
    }

    /// Takes the withheld copies from the template, as far as it still has them. Returns the ids of all copies.
    pub fn add_copies(&mut self, template: &Contents, tenant: &TenantSlug) -> BTreeSet<ObjectId> {
        let Some(marks) = self.template.clone() else {
            return BTreeSet::new();
        };
        let mut copies = marks.policies.clone();
        for (of, withheld) in [
            (ObjectType::TokenIssuer, marks.token_issuers),
            (ObjectType::EventWebhook, marks.event_webhooks),
        ] {
            for (id, name) in withheld {
                let Some((_, original)) = template.object(of, name.as_str()) else {
                    continue;
                };
                let policy_id = |name: &ObjectName| {
                    let has_name =
                        |id: &ObjectId| self.objects.get(id).is_some_and(|one| one.name() == name);
                    marks.policies.iter().copied().find(has_name)
                };
                let copy = template.copy_for(tenant, original, policy_id);
                self.objects.insert(id, copy);
                copies.insert(id);
            }
        }
        copies
    }

    fn shared_policy(&self, id: ObjectId) -> Option<Statements> {
        let Some(TenantObject::Policy(policy)) = self.objects.get(&id) else {
            return None;
        };
        Some(policy.statements.clone())
    }
}

impl CredentialPage {
    /// Checks the bounds that its types do not.
    pub fn check(&self) -> Result<(), BadConfig> {
        if self.count() > CREDENTIALS_PER_PAGE as usize {
            return Err(BadConfig::TooLarge("a page of credentials".to_owned()));
        }
        let wrong = match self {
            Self::Live(page) => page
                .iter()
                .find(|one| !one.is_within_bounds())
                .map(|one| one.id),
            Self::Deleted(page) => {
                let is_wrong =
                    |one: &&DeletedCredential| !violations_of_credential(&one.labels).is_empty();
                page.iter().find(is_wrong).map(|one| one.id)
            }
        };
        wrong.map_or(Ok(()), |id| Err(BadConfig::TooLarge(id.to_string())))
    }

    /// How many credentials it has.
    pub const fn count(&self) -> usize {
        match self {
            Self::Live(page) => page.len(),
            Self::Deleted(page) => page.len(),
        }
    }

    /// Those that exist.
    pub fn live(&self) -> &[SavedCredential] {
        match self {
            Self::Live(page) => page,
            Self::Deleted(_) => &[],
        }
    }

    /// The page for a [copy](SavedTenant::into_copy), in which its credentials are deleted ones. So the copy withholds the
    /// same stored messages as the original. A credential that may publish everything needs no record for that.
    #[must_use]
    pub fn into_deleted(self, tenant: &SavedTenant) -> Self {
        let Self::Live(page) = self else {
            return self;
        };
        let deleted = page.into_iter().filter_map(|saved| {
            let policy = saved.record.policy.resolved(|id| tenant.shared_policy(id));
            let labels =
                VariableValues::of_labels(&saved.labels).used_by(&policy, VariableSource::Label);
            let Policy::Statements(statements) = policy else {
                return None;
            };
            Some(DeletedCredential {
                id: saved.id,
                username: saved.record.username,
                statements,
                labels,
            })
        });
        Self::Deleted(deleted.collect())
    }

    /// Where the next page begins. `None`: this is the last one.
    pub fn next(&self) -> Option<CredentialsAfter> {
        let is_full = self.count() >= CREDENTIALS_PER_PAGE as usize;
        match self {
            Self::Live(page) if is_full => {
                let last = page.last().map(|one| one.record.username.clone());
                Some(CredentialsAfter::Live(last))
            }
            Self::Live(_) => Some(CredentialsAfter::Deleted(None)),
            Self::Deleted(page) if is_full => {
                Some(CredentialsAfter::Deleted(page.last().map(|one| one.id)))
            }
            Self::Deleted(_) => None,
        }
    }
}

impl SavedCredential {
    fn is_within_bounds(&self) -> bool {
        let record = &self.record;
        record.secrets.len() <= CredentialRecord::SECRETS_MAX
            && record.passwords.len() <= CredentialRecord::PASSWORDS_MAX
            && record.certificates.len() <= CredentialRecord::CERTIFICATES_MAX
            && violations_of_credential(&self.labels).is_empty()
            && self
                .integration
                .as_ref()
                .is_none_or(|saved| saved.definition.is_within_bounds())
    }
}

/// Checks that pages, which were read at different moments, fit each other and their tenant.
#[derive(Debug, Default)]
pub struct ConfigCheck {
    policies: HashSet<ObjectId>,
    certificates: HashSet<CertificateFingerprint>,
}

impl ConfigCheck {
    /// Checks the next page.
    pub fn add(&mut self, page: &CredentialPage) -> Result<(), BadConfig> {
        page.check()?;
        for SavedCredential { record, .. } in page.live() {
            if let Policy::Shared(id) = record.policy {
                self.policies.insert(id);
            }
            let mut certificates = record.certificates.iter();
            if let Some(shared) = certificates.find(|one| !self.certificates.insert(**one)) {
                return Err(BadConfig::SharedCertificate(*shared));
            }
        }
        Ok(())
    }

    /// Checks the tenant, after all pages.
    pub fn finish(&self, tenant: &SavedTenant) -> Result<(), BadConfig> {
        tenant.check()?;
        let is_policy =
            |id: &ObjectId| matches!(tenant.objects.get(id), Some(TenantObject::Policy(_)));
        let missing = self.policies.iter().find(|id| !is_policy(id));
        missing.map_or(Ok(()), |id| Err(BadConfig::MissingPolicy(*id)))
    }
}

/// The id under which a deleted tenant is restored. Its own id is never used again: a node that was away would still erase
/// that tenant's data. The new id follows from the old one, so the next restore of the same backup finds the tenant.
pub fn successor_of(deleted: TenantId) -> TenantId {
    derived_id(deleted, &[b"successor of ", deleted.as_bytes()])
}

/// The id is that of a spread tenant if `original` is.
fn derived_id(original: TenantId, parts: &[&[u8]]) -> TenantId {
    let hash = Checksum::of(&parts.concat());
    TenantId::new(
        std::array::from_fn(|at| hash.as_bytes()[at]),
        original.is_spread(),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn tenant(role: &str) -> SavedTenant {
        let key = json!({"id": ApiKeyId::from_bytes([2; 16]), "name": "shop", "role": role,
            "key_id": "AAAAAAAA", "digest": "00".repeat(32), "created_at": "2026-01-01T00:00:00Z"});
        let tenant = json!({"id": TenantId::from_bytes([1; 16]), "slug": "acme", "status": "active",
            "plan": "pro", "plan_version": 1, "plan_limits": {}, "organization": null, "labels": {},
            "overrides": {"connections": {"limit": 5, "reason": null, "observe": false, "ends_at": null}},
            "settings": {}, "objects": {}, "api_keys": [key]});
        serde_json::from_value(tenant).unwrap()
    }

    fn page(policy: Policy, certificates: &[u8]) -> CredentialPage {
        let certificates = certificates.iter();
        let certificates = certificates.map(|byte| CertificateFingerprint::from_bytes([*byte; 32]));
        CredentialPage::Live(vec![SavedCredential {
            integration: None,
            id: CredentialId::from_bytes([3; 16]),
            record: CredentialRecord {
                certificates: certificates.collect(),
                ..CredentialRecord::new("sensor".parse().unwrap(), policy)
            },
            created_at: Moment(OffsetDateTime::UNIX_EPOCH),
            secrets_created_at: Vec::new(),
            labels: Labels::new(),
        }])
    }

    fn check(pages: &[CredentialPage], role: &str) -> Result<(), BadConfig> {
        let mut check = ConfigCheck::default();
        pages.iter().try_for_each(|page| check.add(page))?;
        check.finish(&tenant(role))
    }

    #[test]
    fn what_nodes_or_the_database_would_refuse_is_found() {
        let with = |certificates| page(Policy::AllowAll, certificates);
        let check_pages = |pages: &[CredentialPage]| check(pages, "tenant-admin");
        assert_eq!(check_pages(&[with(&[1]), with(&[2])]), Ok(()));
        let twice = check_pages(&[with(&[1]), with(&[1])]);
        assert!(matches!(twice, Err(BadConfig::SharedCertificate(_))));
        let too_many = check_pages(&[with(&[1, 2, 3])]);
        assert!(matches!(too_many, Err(BadConfig::TooLarge(_))));
        let policy = ObjectId::from_bytes([4; 16]);
        let missing = check_pages(&[page(Policy::Shared(policy), &[])]);
        assert_eq!(missing, Err(BadConfig::MissingPolicy(policy)));
    }

    #[test]
    fn the_stored_form_of_a_credential_has_labels_only_if_there_are_any() {
        for labels in ["", r#","labels":{"site":"north"}"#] {
            let golden = format!(
                r#"{{"id":"{}","record":{},"created_at":"1970-01-01T00:00:00Z","secrets_created_at":[]{labels}}}"#,
                CredentialId::from_bytes([3; 16]),
                r#"{"username":"sensor","secrets":[],"policy":"allow_all"}"#
            );
            let read: SavedCredential = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn the_stored_form_of_a_key_has_only_the_members_that_are_set() {
        let later = r#","scopes":["usage:read"],"expires_at":"2027-01-01T00:00:00Z","created_by":"usr_00000000000000000000000000","last_used_at":"2026-02-01T00:00:00Z""#;
        for members in ["", later] {
            let golden = format!(
                r#"{{"id":"{}","name":"shop","role":"tenant-admin","key_id":"AAAAAAAA","digest":"{}","created_at":"2026-01-01T00:00:00Z"{members}}}"#,
                ApiKeyId::from_bytes([2; 16]),
                "00".repeat(32)
            );
            let read: SavedApiKey = serde_json::from_str(&golden).unwrap();
            assert_eq!(serde_json::to_string(&read).unwrap(), golden);
        }
    }

    #[test]
    fn a_copy_keeps_policies_and_limits_but_nothing_that_logs_in_or_calls_out() {
        let mut original = tenant("tenant-admin");
        let statements = json!([{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]);
        let [policy, authority] = [4, 5].map(|byte| ObjectId::from_bytes([byte; 16]));
        let objects = json!({
            policy.to_string(): {"type": "policy", "name": "narrow", "statements": statements},
            authority.to_string(): {"type": "certificate_authority", "name": "factory", "certificate": "",
                "subject": CertificateFingerprint::from_bytes([6; 32]), "username_from": "common_name", "policy": "allow_all"},
        });
        original.objects = serde_json::from_value(objects).unwrap();
        original.organization = Some(OrganizationId::from_bytes([7; 16]));
        let copy = |slug: &str| original.clone().into_copy(slug.parse().unwrap());
        let staging = copy("staging");
        assert_eq!(staging.objects.keys().collect::<Vec<_>>(), [&policy]);
        assert_eq!((staging.api_keys.len(), staging.organization), (0, None));
        assert_eq!(staging.overrides, original.overrides);
        assert_eq!(copy("staging").id, staging.id);
        let ids = [original.id, staging.id, copy("other").id, copy("acme").id];
        assert_eq!(HashSet::from(ids).len(), ids.len());

        let deleted = |policy| json!(page(policy, &[1]).into_deleted(&staging))["deleted"].clone();
        assert_eq!(deleted(Policy::Shared(policy))[0]["statements"], statements);
        assert_eq!(deleted(Policy::AllowAll), json!([]));
    }

    #[test]
    fn a_backup_brings_no_key_of_the_platform() {
        let checked = check(&[], "platform-admin");
        assert!(matches!(checked, Err(BadConfig::Role(_))));
    }
}
