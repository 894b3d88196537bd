//! `/v1/tenants/{tenant}/token-issuers`

use serde_json::Value;
use tessera_api_types::{ObjectInfo, TokenIssuer, TokenIssuerPut};
use tessera_domain::template::WITHHELD;
use tessera_domain::{Violation, object};
use tessera_login_methods::token::TokenVerifier;
use tessera_tenancy::object::TokenKeys;
use tessera_tenancy::{
    ObjectName, ObjectType, Policy, TenantObject, VariableSource, object as stored,
};
use utoipa_axum::router::OpenApiRouter;

use super::{ObjectResource, ShowContext, WriteContext, name_schema, object_operations};
use crate::app::App;
use crate::error::ApiError;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::logins::check_url;

const LACKS_AUDIENCE: &str = "Tokens that this issuer makes for other applications can log in. Set `audience`, or \
    `any_audience` if that is intended.";
const NEEDS_SERVER_NAME: &str = "Another organization has registered this issuer earlier. Devices must connect to this \
    tenant's server name, or send `TENANT.NAME` as their username.";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_token_issuers))
        .routes(routes!(
            get_token_issuer,
            put_token_issuer,
            delete_token_issuer
        ));
    Resource::new(operations).with_path_part("token_issuer", name_schema())
}

object_operations! {
    TokenIssuer, TokenIssuerPut, "token issuers", "token issuers",
    list_token_issuers at "/v1/tenants/{tenant}/token-issuers",
    get_token_issuer, put_token_issuer, delete_token_issuer
        at "/v1/tenants/{tenant}/token-issuers/{token_issuer}", "token_issuer"
}

impl ObjectResource for TokenIssuer {
    type Put = TokenIssuerPut;
    const TYPE: ObjectType = ObjectType::TokenIssuer;
    const WORD: &'static str = "token issuer";
    const IS_LOGIN: bool = true;

    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        let former = match at.former {
            Some(TenantObject::TokenIssuer(former)) => Some(former),
            Some(_) | None => None,
        };
        let keys = put.keys.map(|keys| with_former_secrets(keys, former));
        let keys = keys_of(at.app, keys.as_ref(), put.keys_url, former)?;
        let former_claims = former.map(|former| former.variable_claims.clone());
        let issuer = stored::TokenIssuer {
            name,
            issuer: put.issuer,
            audience: put.audience,
            any_audience: put.any_audience,
            keys,
            algorithms: put.algorithms,
            username_claim: put.username_claim,
            client_id_claim: put.client_id_claim,
            policy_claim: put.policy_claim,
            variable_claims: put.variable_claims.or(former_claims).unwrap_or_default(),
            audience_claim: put.audience_claim,
            tenant_claim: put.tenant_claim,
            precedence: None,
            policy: at.policy(put.policy, put.policy_name, put.everything)?,
        };
        let issuer = object::check_token_issuer(issuer, former)?;
        if let TokenKeys::Inline(keys) = &issuer.keys {
            TokenVerifier::new(&issuer, keys)
                .map_err(|error| Violation::new("/keys", "invalid_keys", error.to_string()))?;
        }
        Ok(TenantObject::TokenIssuer(issuer))
    }

    fn shown(info: ObjectInfo, object: TenantObject, how: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::TokenIssuer(object) = object else {
            return None;
        };
        let warning = object.lacks_audience().then(|| LACKS_AUDIENCE.to_owned());
        let unlisted = unlisted_claim(&object, &how.resolved(&object.policy));
        let mut put = TokenIssuerPut::default();
        put.issuer = object.issuer;
        put.audience = object.audience;
        put.any_audience = object.any_audience;
        put.audience_claim = object.audience_claim;
        put.tenant_claim = object.tenant_claim;
        match object.keys {
            TokenKeys::Inline(keys) => put.keys = Some(public_keys(&keys)),
            TokenKeys::Url(url) => put.keys_url = Some(url),
        }
        put.algorithms = object.algorithms;
        put.username_claim = object.username_claim;
        put.client_id_claim = object.client_id_claim;
        put.policy_claim = object.policy_claim;
        (put.policy, put.policy_name) = how.policy(&object.policy);
        let later = info.needs_server_name.then(|| NEEDS_SERVER_NAME.to_owned());
        let mut shown = Self::new(info, put);
        shown.variable_claims = object.variable_claims;
        shown
            .warnings
            .extend([warning, unlisted, later].into_iter().flatten());
        Some(shown)
    }

    /// The organization may have sent a private key for a public one, and that would open all its tenants.
    fn withhold(&mut self) {
        self.keys = None;
        self.keys_url = self.keys_url.as_ref().map(|_| WITHHELD.to_owned());
    }
}

/// The warning if its policy has a claim that can never have a value.
fn unlisted_claim(issuer: &stored::TokenIssuer, policy: &Policy) -> Option<String> {
    let mut claims = policy
        .variables()
        .filter(|one| one.source == VariableSource::Claim);
    let unlisted = claims.find(|one| !issuer.has_variable_claim(one.name))?;
    Some(format!(
        "Its policy has `{unlisted}`, which has no value until `{}` is among its `variable_claims`.",
        unlisted.name
    ))
}

/// Where the keys of an issuer are: in the request, at an address, or where they were.
fn keys_of(
    app: &App,
    keys: Option<&Value>,
    url: Option<String>,
    former: Option<&stored::TokenIssuer>,
) -> Result<TokenKeys, Violation> {
    match (keys, url) {
        (Some(keys), None) => Ok(TokenKeys::Inline(keys.to_string())),
        (None, Some(url)) => {
            check_url(app, "/keys_url", &url)?;
            Ok(TokenKeys::Url(url))
        }
        (None, None) => former.map(|former| former.keys.clone()).ok_or_else(|| {
            let detail = "is required unless `keys_url` is set";
            Violation::new("/keys", "missing", detail)
        }),
        (Some(_), Some(_)) => {
            let detail = "cannot be combined with `keys`";
            Err(Violation::new("/keys_url", "one_of_two", detail))
        }
    }
}

/// Puts back what [`public_keys`] has left out. So an issuer can be read, changed and written again by somebody who does not
/// have its shared keys.
fn with_former_secrets(mut keys: Value, former: Option<&stored::TokenIssuer>) -> Value {
    let Some(TokenKeys::Inline(former)) = former.map(|former| &former.keys) else {
        return keys;
    };
    let former: Value = serde_json::from_str(former).unwrap_or_default();
    let each = keys.get_mut("keys").and_then(Value::as_array_mut);
    for key in each.into_iter().flatten().filter_map(Value::as_object_mut) {
        let id = key.get("kid").filter(|id| id.is_string());
        let mut known = former["keys"].as_array().into_iter().flatten();
        let known = id.and_then(|id| known.find(|known| known["kid"] == *id));
        if let Some(secret) = known.and_then(|known| known.get("k")) {
            key.entry("k").or_insert_with(|| secret.clone());
        }
    }
    keys
}

/// A key set without the values of secret keys, which nobody needs to read.
fn public_keys(keys: &str) -> Value {
    let mut keys: Value = serde_json::from_str(keys).unwrap_or_default();
    let each = keys["keys"].as_array_mut().into_iter().flatten();
    for key in each.filter_map(Value::as_object_mut) {
        key.remove("k");
    }
    keys
}
