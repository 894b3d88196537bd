//! What a template contains, and what must change in a tenant so that it has copies of that.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tessera_login_methods::token::audience_of;
use tessera_tenancy::backup::Checksum;
use tessera_tenancy::{
    ObjectId, ObjectName, ObjectType, Policy, Statements, TenantObject, TenantSlug,
};

use crate::caps::Caps;
use crate::integration::Definition;
use crate::scope::{Scope, Scopes};

/// Templates of one organization.
pub const TEMPLATES_MAX: u32 = 32;
/// Policies of one template. Every tenant has room for so many.
pub const POLICIES_MAX: usize = TenantObject::RESERVED_PER_TYPE;
/// Token issuers of one template, and also its event webhooks and its integrations. One transaction writes them all, and
/// other changes wait for it.
pub const ENTRIES_MAX: usize = 8;
/// Bytes of the stored contents, which are read for each tenant.
pub const CONTENTS_BYTES_MAX: usize = 512 * 1_024;
/// The audience of a template's token issuers. A copy has the slug of its tenant in place of the braces.
pub const AUDIENCE: &str = "tessera:{tenant}";
/// What stands for an address that only the organization may see.
pub const WITHHELD: &str = "[redacted]";

/// What a template contains. The database has its JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contents {
    /// Whether a copy takes over what a tenant has under its name.
    pub adopt: bool,
    /// Checked values, by name of the setting.
    pub settings: BTreeMap<String, String>,
    /// Upper bounds on each tenant's quotas.
    pub caps: Caps,
    /// Policies, token issuers and event webhooks. The store seals their secrets.
    pub objects: BTreeMap<ObjectId, TenantObject>,
    /// Integrations.
    pub integrations: BTreeMap<ObjectId, IntegrationEntry>,
}

/// An integration of a template.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IntegrationEntry {
    /// What each copy is.
    pub definition: Definition,
    /// Whether copies are paused; `None` leaves each as it is.
    pub paused: Option<bool>,
    /// Its secrets, sealed for this template and entry, in hexadecimal.
    pub sealed_secrets: String,
    /// The fingerprint of the server key that opens them.
    pub sealed_under: String,
}

/// An object that a tenant has now.
#[derive(Debug, Clone, Copy)]
pub struct PresentObject<'a> {
    /// Its id.
    pub id: ObjectId,
    /// What it is.
    pub object: &'a TenantObject,
    /// Whether it comes from the tenant's template.
    pub is_copy: bool,
}

/// What becomes of the copy of a policy that is no longer wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FormerPolicies {
    /// The template has dropped it.
    Delete,
    /// The tenant leaves the template. Its credentials may use the policy, so it becomes the tenant's own.
    Keep,
}

/// One write to the objects of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ObjectWrite {
    /// A new copy.
    Create(ObjectId, TenantObject),
    /// Another content.
    Replace(ObjectId, TenantObject),
    /// A copy that is no longer wanted.
    Delete(ObjectId, TenantObject),
}

/// How a tenant gets the objects of a template.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ObjectPlan {
    /// In an order in which no token issuer ever lacks its policy.
    pub writes: Vec<ObjectWrite>,
    /// All copies afterwards.
    pub copies: BTreeSet<ObjectId>,
}

/// The tenant has another object of its own where a copy belongs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NameTaken(pub ObjectType, pub ObjectName);

impl Contents {
    /// The scopes that it takes to write the same into a tenant by hand.
    pub fn scopes(&self) -> Scopes {
        let has_logins = self
            .objects
            .values()
            .any(|object| object.object_type() != ObjectType::EventWebhook);
        let scopes = [
            (true, Scope::TenantsWrite),
            (has_logins, Scope::CredentialsWrite),
            (!self.integrations.is_empty(), Scope::MessagesRead),
            (!self.caps.is_empty(), Scope::TenantsControl),
        ];
        let needed = scopes.into_iter().filter(|(is_needed, _)| *is_needed);
        needed.map(|(_, scope)| scope).collect()
    }

    /// The object with this type and name.
    pub fn object(&self, of: ObjectType, name: &str) -> Option<(ObjectId, &TenantObject)> {
        let mut all = self.objects.iter().map(|(id, object)| (*id, object));
        all.find(|(_, object)| object.object_type() == of && object.name().as_str() == name)
    }

    /// The id of the integration with this name.
    pub fn integration(&self, name: &str) -> Option<ObjectId> {
        let mut all = self.integrations.iter();
        let found = all.find(|(_, entry)| entry.definition.name.as_str() == name);
        found.map(|(id, _)| *id)
    }

    /// The names of its integrations.
    pub fn integration_names(&self) -> impl Iterator<Item = &ObjectName> {
        let entries = self.integrations.values();
        entries.map(|entry| &entry.definition.name)
    }

    /// The copy of one of its objects for a tenant. `policy_id` finds that tenant's policy by its name.
    ///
    /// All copies of a token issuer have the same keys, so only the audience or the tenant claim keeps one tenant's tokens out of the others.
    pub fn copy_for(
        &self,
        tenant: &TenantSlug,
        object: &TenantObject,
        policy_id: impl Fn(&ObjectName) -> Option<ObjectId>,
    ) -> TenantObject {
        let mut copy = object.clone();
        if let TenantObject::TokenIssuer(issuer) = &mut copy {
            if issuer.tenant_claim.is_none()
                || issuer.audience.as_deref().is_none_or(|one| one == AUDIENCE)
            {
                issuer.audience = Some(audience_of(tenant.as_str()));
            }
            issuer.any_audience = None;
            if let Policy::Shared(id) = issuer.policy {
                let policy = self.objects.get(&id);
                let own = policy.and_then(|policy| policy_id(policy.name()));
                let nothing = || Policy::Statements(Statements::default());
                issuer.policy = own.map_or_else(nothing, Policy::Shared);
            }
        }
        copy
    }

    /// What to write so that a tenant has exactly these copies. New ids follow from `random`.
    pub fn plan_objects(
        &self,
        (tenant, present): (&TenantSlug, &[PresentObject<'_>]),
        former_policies: FormerPolicies,
        random: [u8; 16],
    ) -> Result<ObjectPlan, NameTaken> {
        let find = |of: ObjectType, name: &ObjectName| {
            let mut all = present.iter();
            all.find(|one| one.object.object_type() == of && one.object.name() == name)
        };
        let id_of = |of: ObjectType, name: &ObjectName| {
            find(of, name).map_or_else(|| new_id(random, of, name), |one| one.id)
        };
        let mut plan = ObjectPlan::default();
        for object in self.objects.values() {
            let (of, name) = (object.object_type(), object.name());
            let policy_id = |name: &ObjectName| Some(id_of(ObjectType::Policy, name));
            let (id, copy) = (id_of(of, name), self.copy_for(tenant, object, policy_id));
            match find(of, name) {
                None => plan.writes.push(ObjectWrite::Create(id, copy)),
                // Nothing is lost by taking over an equal object, such as a policy that stayed when the tenant left.
                Some(same) if *same.object == copy => {}
                Some(own) if !own.is_copy && !self.adopt => {
                    return Err(NameTaken(of, name.clone()));
                }
                Some(_) => plan.writes.push(ObjectWrite::Replace(id, copy)),
            }
            plan.copies.insert(id);
        }
        for one in present {
            let is_kept = former_policies == FormerPolicies::Keep && is_policy(one.object);
            if one.is_copy && !is_kept && !plan.copies.contains(&one.id) {
                let delete = ObjectWrite::Delete(one.id, one.object.clone());
                plan.writes.push(delete);
            }
        }
        plan.writes.sort_by_key(ObjectWrite::rank);
        Ok(plan)
    }
}

impl ObjectPlan {
    /// Only the writes that let no device do more: those of new policies, which no login has yet. What is to be deleted stays a copy.
    #[must_use]
    pub fn harmless_part(mut self) -> Self {
        self.writes.retain(|write| match write {
            ObjectWrite::Create(_, object) => is_policy(object),
            ObjectWrite::Replace(..) => false,
            ObjectWrite::Delete(id, _) => {
                self.copies.insert(*id);
                false
            }
        });
        self
    }
}

impl ObjectWrite {
    const fn rank(&self) -> u8 {
        match self {
            Self::Delete(_, object) if is_policy(object) => 3,
            Self::Delete(..) => 0,
            Self::Create(_, object) | Self::Replace(_, object) if is_policy(object) => 1,
            Self::Create(..) | Self::Replace(..) => 2,
        }
    }
}

/// The definition of a copy for those who may not know where it delivers. Only the type of its target is left.
pub fn without_target(mut definition: Definition) -> Definition {
    blank_target(&mut definition.target);
    definition.header_names.clear();
    definition
}

/// Leaves only its type in the JSON of a target.
pub fn blank_target(target: &mut serde_json::Value) {
    let blanks = serde_json::json!({
        "http": {"url": WITHHELD},
        "postgresql": {"host": WITHHELD, "database": WITHHELD, "username": WITHHELD},
        "kafka": {"brokers": [WITHHELD], "topic": WITHHELD},
    });
    for (kind, settings) in target.as_object_mut().into_iter().flatten() {
        *settings = blanks[kind].clone();
    }
}

const fn is_policy(object: &TenantObject) -> bool {
    matches!(object, TenantObject::Policy(_))
}

fn new_id(random: [u8; 16], of: ObjectType, name: &ObjectName) -> ObjectId {
    let name = format!("{}/{name}", of.as_str());
    let hash = Checksum::of(&[&random, name.as_bytes()].concat());
    ObjectId::from_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn id(byte: u8) -> ObjectId {
        ObjectId::from_bytes([byte; 16])
    }

    fn acme() -> TenantSlug {
        "acme".parse().unwrap()
    }

    fn policy(name: &str) -> Value {
        json!({"type": "policy", "name": name, "statements": []})
    }

    fn issuer(policy: u8) -> Value {
        json!({"type": "token_issuer", "name": "login", "issuer": "saas", "audience": AUDIENCE, "keys": {"inline": "{}"},
            "algorithms": ["HS256"], "username_claim": "sub", "policy": {"shared": id(policy)}})
    }

    fn contents(objects: &[(u8, Value)]) -> Contents {
        let read =
            |(byte, object): &(u8, Value)| (id(*byte), TenantObject::deserialize(object).unwrap());
        Contents {
            objects: objects.iter().map(read).collect(),
            ..Contents::default()
        }
    }

    fn plan(
        wanted: &Contents,
        (present, is_copy): (&Contents, bool),
        former_policies: FormerPolicies,
    ) -> Result<ObjectPlan, NameTaken> {
        let present = present.objects.iter().map(|(id, object)| PresentObject {
            id: *id,
            object,
            is_copy,
        });
        let present: Vec<_> = present.collect();
        wanted.plan_objects((&acme(), &present), former_policies, [0; 16])
    }

    #[test]
    fn a_copied_issuer_names_its_tenant_and_uses_that_tenants_policy() {
        let wanted = contents(&[(1, issuer(2)), (2, policy("device"))]);
        let first = plan(&wanted, (&contents(&[]), true), FormerPolicies::Delete).unwrap();
        let [
            ObjectWrite::Create(policy, _),
            ObjectWrite::Create(_, TenantObject::TokenIssuer(issuer)),
        ] = &first.writes[..]
        else {
            panic!("{first:?}");
        };
        assert_eq!(issuer.audience.as_deref(), Some("tessera:acme"));
        assert_eq!(issuer.policy, Policy::Shared(*policy));
        assert!(!wanted.objects.contains_key(policy));
    }

    #[test]
    fn a_policy_goes_only_after_its_issuer_has_another() {
        let present = contents(&[(1, policy("old")), (2, issuer(1))]);
        let wanted = contents(&[(3, issuer(4)), (4, policy("new"))]);
        let ranks = |former_policies| {
            let writes = plan(&wanted, (&present, true), former_policies).unwrap();
            Vec::from_iter(writes.writes.iter().map(ObjectWrite::rank))
        };
        assert_eq!(ranks(FormerPolicies::Delete), [1, 2, 3]);
        assert_eq!(ranks(FormerPolicies::Keep), [1, 2]);
    }

    #[test]
    fn a_tenants_own_object_is_taken_over_on_request_or_if_equal_and_keeps_its_id() {
        let own = contents(&[(1, policy("device")), (2, policy("other"))]);
        let equal = contents(&[(3, policy("device"))]);
        let kept = plan(&equal, (&own, false), FormerPolicies::Delete).unwrap();
        assert_eq!((kept.writes, kept.copies), (vec![], [id(1)].into()));

        let mut other = policy("device");
        other["statements"] = json!([{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]);
        let mut wanted = contents(&[(3, other)]);
        let taken = NameTaken(ObjectType::Policy, "device".parse().unwrap());
        assert_eq!(
            plan(&wanted, (&own, false), FormerPolicies::Delete),
            Err(taken)
        );
        wanted.adopt = true;
        let adopted = plan(&wanted, (&own, false), FormerPolicies::Delete).unwrap();
        let replace = ObjectWrite::Replace(id(1), wanted.objects[&id(3)].clone());
        assert_eq!(
            (adopted.writes, adopted.copies),
            (vec![replace], [id(1)].into())
        );
    }
}
