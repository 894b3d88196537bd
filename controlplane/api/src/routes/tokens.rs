//! `/v1/tenants/{tenant}/tokens`

use axum::response::Response;
use tessera_api_types::{NewToken, Secret, Token, TokenIssuer};
use tessera_domain::Scope;
use tessera_domain::policy::check_token_statements;
use tessera_domain::text::check_username;
use tessera_domain::token::{TokenClaims, check_lifetime};
use tessera_store::{TenantRow, Tx};
use tessera_tenancy::{ObjectId, Statement, TenantObject};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::input::list::unix_now;
use crate::random::random_bytes;
use crate::request::outcome::{Audited, Outcome};
use crate::request::write::Write;
use crate::routes::{collect, objects};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::issuers::IssuerRows;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(create_token)))
}

/// Signs a short-lived token, with which a browser or app connects.
///
/// The token allows what both its statements and the policy of its token issuer allow. The first call creates that issuer,
/// named `tessera`. Each call waits up to five seconds until every live node has it. Nothing else is stored, so a repeated
/// request gets a new token, whatever its `Idempotency-Key`.
///
/// An issuer signs these tokens if it is named `tessera`, or that with a number such as `tessera-2`, has a shared key for
/// HS256, the audience `tessera:TENANT`, a `policy_claim` and no `client_id_claim`, and is the only one with its `issuer`. If
/// none fits, one is created under the first free name, with a copy of the policy of `tessera`.
///
/// Deleting that issuer revokes all its tokens. If it has a policy, an issuer with that policy and a new key takes its place.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/tokens", tag = "token issuers",
    params(("tenant" = String, Path, description = "Its id or slug")),
    request_body = NewToken,
    responses((status = 200, body = Token, description = "Every live node accepts it"),
    (status = 202, body = Token, description = "Some node does not accept it yet")))]
async fn create_token(
    write: Write,
    At(tenant): At<String>,
    body: Body<NewToken>,
) -> Result<Response, ApiError> {
    let claims = claims_of(body.value, unix_now())?;
    write
        .repeatably_in_tenant(Scope::TokensWrite, &tenant, |tx, tenant| {
            Box::pin(async move {
                match IssuerRows::read(tx, &tenant).await?.sign(&claims) {
                    Some(token) => Ok(token.unaudited()),
                    None => sign_first(tx, &tenant, &claims).await,
                }
            })
        })
        .await
}

fn claims_of(new: NewToken, now: u64) -> Result<TokenClaims, ApiError> {
    let mut violations = Vec::new();
    let username = collect(&mut violations, check_username("/username", &new.username));
    let statements = new.statements.into_iter().map(Statement::from).collect();
    let statements = collect(
        &mut violations,
        check_token_statements("/statements", statements),
    );
    let lifetime = check_lifetime("/expires_in_seconds", new.expires_in_seconds);
    let lifetime = collect(&mut violations, lifetime);
    let (Some(username), Some(statements), Some(lifetime)) = (username, statements, lifetime)
    else {
        return Err(ApiError::invalid(violations));
    };
    Ok(TokenClaims {
        username,
        statements,
        issued_at: now,
        expires_at: now + u64::from(lifetime),
    })
}

/// Creates the issuer, unless another request has done so before this one got the tenant's lock.
async fn sign_first(
    tx: &mut Tx,
    tenant: &TenantRow,
    claims: &TokenClaims,
) -> Result<Audited, ApiError> {
    if tx.lock_tenant(tenant.id).await?.is_none() {
        return Err(ApiError::no_such("tenant", tenant.slug.as_str()));
    }
    let before = IssuerRows::read(tx, tenant).await?;
    if let Some(token) = before.sign(claims) {
        return Ok(token.unaudited());
    }
    let id = ObjectId::from_bytes(random_bytes()?);
    let issuer = before.issuers().new_issuer(id, &random_bytes()?);
    let issuer = TenantObject::TokenIssuer(issuer.ok_or_else(cannot_sign)?);
    let audit = objects::create::<TokenIssuer>(tx, tenant, id, &issuer).await?;
    let token = IssuerRows::read(tx, tenant).await?.sign(claims);
    Ok(token.ok_or_else(cannot_sign)?.audited(audit))
}

fn cannot_sign() -> ApiError {
    tracing::error!("no token can be signed with a new issuer");
    ApiError::internal()
}

impl IssuerRows<'_> {
    /// The response with a token. Its revision is that of the issuer, which is all that nodes must have.
    fn sign(&self, claims: &TokenClaims) -> Option<Outcome> {
        let (index, text) = self.issuers().sign(claims)?;
        let issuer = self.rows.get(index)?;
        let expires_at = OffsetDateTime::from_unix_timestamp(claims.expires_at.try_into().ok()?);
        let token = Token::new(
            Secret::new(text),
            (self.tenant.slug.as_str(), claims.username.clone()),
            expires_at.ok()?,
            issuer.object.name().clone(),
        );
        Some(Outcome::shown(&token, issuer.config_revision))
    }
}
