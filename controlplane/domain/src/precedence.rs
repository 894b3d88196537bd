//! What nodes need to decide between tenants that have registered the same authority or issuer.

use tessera_login_methods::certificate::Authority;
use tessera_tenancy::object::TokenIssuer;
use tessera_tenancy::{ChangeBody, Policy, Precedence, Statements, TenantObject};

/// Whether an object that replaces `former` stays as early as that. It does not if it reaches for other devices, or an early
/// tenant could take those of a later one at any time.
pub fn is_kept(former: &TenantObject, object: &TenantObject) -> bool {
    match (former, object) {
        (TenantObject::TokenIssuer(former), TenantObject::TokenIssuer(new)) => {
            is_within(new, former)
        }
        (TenantObject::CertificateAuthority(former), TenantObject::CertificateAuthority(new)) => {
            let read = [former, new].map(|one| Authority::read(&one.certificate));
            matches!(read, [Ok(former), Ok(new)] if former.is_renewed_by(&new))
        }
        (_, _) => true,
    }
}

/// Whether each token that is meant for `new` was meant for `former` too, whatever its keys.
fn is_within(new: &TokenIssuer, former: &TokenIssuer) -> bool {
    let takes_any = |one: &TokenIssuer| one.audience.is_none() && one.any_audience != Some(false);
    let has_same_audience = new.audience == former.audience
        && new.audience_claim == former.audience_claim
        && !takes_any(new);
    new.issuer == former.issuer
        && (takes_any(former) || has_same_audience)
        && (former.tenant_claim.is_none() || new.tenant_claim == former.tenant_claim)
}

/// Gives an authority or issuer its precedence.
pub fn set(object: &mut TenantObject, precedence: Precedence) {
    if let TenantObject::TokenIssuer(issuer) = object {
        issuer.precedence = Some(precedence);
    } else if let TenantObject::CertificateAuthority(authority) = object {
        let read = Authority::read(&authority.certificate).ok();
        authority.key_id = read.and_then(|read| read.key_id());
        authority.precedence = Some(precedence);
    }
}

/// An object as the database stores it.
pub fn removed_from(mut object: TenantObject) -> TenantObject {
    if let TenantObject::TokenIssuer(issuer) = &mut object {
        issuer.precedence = None;
    } else if let TenantObject::CertificateAuthority(authority) = &mut object {
        (authority.precedence, authority.key_id) = (None, None);
    }
    object
}

/// What in a change needs [`ClusterLevel::LOGIN_RULES`](tessera_tenancy::ClusterLevel::LOGIN_RULES), in words.
pub fn needs_login_rules(body: &ChangeBody) -> Option<&'static str> {
    let of_statements = |statements: &Statements| {
        let what = "a client ID in a `connect` statement";
        statements.names_client_ids().then_some(what)
    };
    let policy = match body {
        ChangeBody::Credential { record, .. } => &record.policy,
        ChangeBody::CredentialRemoved { former, .. } => &former.as_ref()?.policy,
        ChangeBody::Object { object, .. } => {
            if let TenantObject::Policy(shared) = object {
                return of_statements(&shared.statements);
            }
            if let TenantObject::TokenIssuer(issuer) = object
                && (issuer.audience_claim.is_some() || issuer.tenant_claim.is_some())
            {
                return Some("`audience_claim` or `tenant_claim`");
            }
            object.policy_of_devices()?
        }
        ChangeBody::Tenant(_) | ChangeBody::TenantRemoved | ChangeBody::ObjectRemoved { .. } => {
            return None;
        }
    };
    match policy {
        Policy::Statements(statements) => of_statements(statements),
        Policy::AllowAll | Policy::Shared(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize as _;
    use serde_json::{Value, json};

    use super::*;

    fn issuer(fields: &Value) -> TenantObject {
        let mut json = json!({"type": "token_issuer", "name": "app", "issuer": "one", "keys": {"inline": "{}"},
            "algorithms": ["HS256"], "username_claim": "sub", "policy": "allow_all"});
        let fields = fields.as_object().unwrap().clone();
        json.as_object_mut().unwrap().extend(fields);
        TenantObject::deserialize(json).unwrap()
    }

    #[test]
    fn an_issuer_stays_as_early_unless_it_reaches_for_other_tokens() {
        let (shop, own) = (json!({"audience": "shop"}), json!({"any_audience": false}));
        let any = json!({"any_audience": true});
        for (former, new, expected) in [
            (
                &shop,
                &json!({"audience": "shop", "keys": {"url": "u"}}),
                true,
            ),
            (
                &shop,
                &json!({"audience": "shop", "tenant_claim": "t"}),
                true,
            ),
            (&any, &shop, true),
            (&json!({}), &own, true),
            (&shop, &json!({"audience": "shop", "issuer": "two"}), false),
            (&shop, &json!({"audience": "bank"}), false),
            (
                &shop,
                &json!({"audience": "shop", "audience_claim": "a"}),
                false,
            ),
            (&shop, &any, false),
            (&own, &any, false),
        ] {
            assert_eq!(is_kept(&issuer(former), &issuer(new)), expected, "{new}");
        }
    }
}
