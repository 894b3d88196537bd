//! Devices that need no credential: a token issuer or a certificate authority of the tenant says who they are.
//!
//! The user name in CONNECT does not count: firmware that was made for other clouds sends a placeholder there.

use std::sync::Arc;

use futures_util::future::join_all;
use tessera_config::{Config, HintedTenant, LoginHint, TenantObjects};
use tessera_login_methods::certificate::{
    Authority, CHAIN_LEN_MAX, CertificateError, DeviceCertificate,
};
use tessera_login_methods::token::{TokenError, VerifiedToken, tenant_of};
use tessera_tenancy::object::{CertificateAuthority, TokenIssuer};
use tessera_tenancy::{
    CertificateFingerprint, DeviceUsername, ObjectId, Policy, TenantId, TenantObject,
};

use crate::identity::{Identity, LoggedIn, TokenTerms};
use crate::keys::IssuerKeys;
use crate::provider::LoginRequest;
use crate::refused::RefusedCause;

/// Tenants that may have registered the same issuer so that its keys still tell which one a device belongs to. With more,
/// the device must name its tenant.
pub(crate) const CANDIDATES_MAX: usize = 16;

/// The tenants that a device names besides its token.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NamedTenants {
    pub(crate) by_server_name: Option<TenantId>,
    /// By the part before the first dot, which may also belong to the name of a user.
    pub(crate) by_username: Option<TenantId>,
}

/// Logs in devices that have a token or a certificate from an issuer that their tenant trusts.
#[derive(Debug)]
pub(crate) struct Issued {
    config: Config,
    keys: IssuerKeys,
}

impl Issued {
    pub(crate) const fn new(config: Config, keys: IssuerKeys) -> Self {
        Self { config, keys }
    }

    /// The device that a token names. Each issuer with the name in the token verifies it: they may differ in audience and
    /// keys.
    pub(crate) async fn by_token(
        &self,
        request: &LoginRequest<'_>,
        token: &str,
        issuer: &str,
    ) -> Result<LoggedIn, RefusedCause> {
        let (tenant, now) = (request.tenant, request.attempt.now_seconds);
        let objects = self.config.objects(tenant);
        let mut cause = RefusedCause::Token(TokenError::Issuer);
        for (id, object) in objects.iter() {
            let TenantObject::TokenIssuer(config) = object else {
                continue;
            };
            if config.issuer != issuer {
                continue;
            }
            match self.keys.verify(tenant, (id, config), token, now).await {
                Ok(verified) => return self.with_token(request, id, config, verified),
                Err(refused) => cause = refused,
            }
        }
        Err(cause)
    }

    /// The tenant that a token was made for, or else the one that knows who issued it. If several do, their keys decide.
    ///
    /// If the keys of one of them are not known, nobody is named: the token may be its own, and another tenant may have
    /// registered its keys, which are public.
    ///
    /// Anybody can register any issuer. That must neither refuse nor delay a device that names its own tenant.
    pub(crate) async fn tenant_of_token(
        &self,
        token: (&str, &str),
        named: NamedTenants,
        now_seconds: u64,
    ) -> HintedTenant {
        let audience = tenant_of(token.0).and_then(|slug| slug.parse().ok());
        if let Some((tenant, _)) = audience.and_then(|slug| self.config.tenant_by_slug(&slug)) {
            return HintedTenant::One(tenant);
        }
        if let Some(tenant) = named.by_server_name {
            return match self.knows_issuer(tenant, token.1) {
                true => HintedTenant::One(tenant),
                false => HintedTenant::None,
            };
        }
        let hint = LoginHint::of_token_issuer(token.1);
        let candidates = self.config.tenants_by_hint(hint, CANDIDATES_MAX + 1);
        match candidates[..] {
            [] => return HintedTenant::None,
            [tenant] => return HintedTenant::One(tenant),
            [..] if candidates.len() > CANDIDATES_MAX => return HintedTenant::Several,
            [..] => {}
        }
        if let Some(tenant) = named.by_username
            && self.has_issued(tenant, token, now_seconds).await == Some(true)
        {
            return HintedTenant::One(tenant);
        }
        let asked = candidates
            .iter()
            .map(|tenant| self.has_issued(*tenant, token, now_seconds));
        let mut signers = Vec::new();
        for (tenant, has_issued) in candidates.iter().zip(join_all(asked).await) {
            match has_issued {
                Some(true) => signers.push(*tenant),
                Some(false) => {}
                None => return HintedTenant::Several,
            }
        }
        match signers[..] {
            [tenant] => HintedTenant::One(tenant),
            [] | [_, _, ..] => HintedTenant::Several,
        }
    }

    fn knows_issuer(&self, tenant: TenantId, issuer: &str) -> bool {
        self.config.objects(tenant).iter().any(
            |(_, object)| matches!(object, TenantObject::TokenIssuer(own) if own.issuer == issuer),
        )
    }

    /// Whether an issuer of the tenant signed a token. `None`: its keys are not known.
    async fn has_issued(
        &self,
        tenant: TenantId,
        (token, issuer): (&str, &str),
        now_seconds: u64,
    ) -> Option<bool> {
        let mut answer = Some(false);
        for (id, object) in self.config.objects(tenant).iter() {
            let TenantObject::TokenIssuer(config) = object else {
                continue;
            };
            if config.issuer != issuer {
                continue;
            }
            let verified = self.keys.verify(tenant, (id, config), token, now_seconds);
            match verified.await {
                Ok(_) => return Some(true),
                Err(RefusedCause::NoKeys) => answer = None,
                Err(_) => {}
            }
        }
        answer
    }

    fn with_token(
        &self,
        request: &LoginRequest<'_>,
        id: ObjectId,
        issuer: &TokenIssuer,
        token: VerifiedToken,
    ) -> Result<LoggedIn, RefusedCause> {
        let wanted = token.client_id.as_ref().map(String::as_bytes);
        if wanted.is_some() && wanted != request.attempt.client_id {
            return Err(RefusedCause::OtherClientId);
        }
        let terms = TokenTerms {
            expires_at_seconds: token.expires_at_seconds,
            policy: token.policy.map_or(Policy::AllowAll, Policy::Statements),
        };
        let terms = Some(Box::new(terms));
        Ok(self.logged_in(request, id, &issuer.policy, token.username, terms))
    }

    /// The device that a certificate names, if an authority of the tenant issued it.
    pub(crate) fn by_certificate(
        &self,
        request: &LoginRequest<'_>,
    ) -> Result<LoggedIn, RefusedCause> {
        let chain = request.attempt.peer.certificates();
        let objects = self.config.objects(request.tenant);
        let (id, config, username) = authority_of(&objects, chain, request.attempt.now_seconds)?;
        Ok(self.logged_in(request, id, &config.policy, username, None))
    }

    fn logged_in(
        &self,
        request: &LoginRequest<'_>,
        object: ObjectId,
        policy: &Policy,
        username: DeviceUsername,
        token: Option<Box<TokenTerms>>,
    ) -> LoggedIn {
        let tenant = request.tenant;
        LoggedIn {
            identity: Arc::new(Identity::of_object(tenant, object, username, token)),
            policy: policy.resolved(|id| self.config.objects(tenant).policy(id)),
        }
    }
}

/// The tenant's authority that issued a device's certificate, and the user name in this.
pub(crate) fn authority_of<'a>(
    objects: &'a TenantObjects,
    chain: &[Vec<u8>],
    now_seconds: u64,
) -> Result<(ObjectId, &'a CertificateAuthority, DeviceUsername), CertificateError> {
    let issuers = issuers(chain);
    let mut refused = CertificateError::Issuer;
    for (id, object) in objects.iter() {
        let TenantObject::CertificateAuthority(config) = object else {
            continue;
        };
        if !issuers.contains(&config.subject) {
            continue;
        }
        match username(config, chain, now_seconds) {
            Ok(username) => return Ok((id, config, username)),
            Err(error) => refused = error,
        }
    }
    Err(refused)
}

fn username(
    authority: &CertificateAuthority,
    chain: &[Vec<u8>],
    now_seconds: u64,
) -> Result<DeviceUsername, CertificateError> {
    let field = authority.username_from;
    let authority = Authority::read(&authority.certificate);
    let authority = authority.map_err(|_invalid| CertificateError::Authority)?;
    authority.verify(chain, field, now_seconds)
}

/// Who issued the device's certificate, and the ones that it sent with it.
fn issuers(chain: &[Vec<u8>]) -> Vec<CertificateFingerprint> {
    let chain = chain.iter().take(CHAIN_LEN_MAX);
    let certificates = chain.map_while(|der| DeviceCertificate::read(der).ok());
    certificates.map(|certificate| certificate.issuer).collect()
}
