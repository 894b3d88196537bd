//! Devices that need no credential: a token issuer or a certificate authority of the tenant says who they are.
//!
//! The user name in CONNECT does not count: firmware that was made for other clouds sends a placeholder there.

use std::sync::Arc;

use futures_util::future::join_all;
use tessera_config::{Config, HintedTenant, LoginHint, TenantObjects};
use tessera_login_methods::certificate::{
    Authority, CHAIN_LEN_MAX, CertificateError, DeviceCertificate, signatures_to_check,
};
use tessera_login_methods::token::{TokenError, VerifiedToken, tenant_of};
use tessera_tenancy::object::{CertificateAuthority, TokenIssuer};
use tessera_tenancy::{
    CertificateFingerprint, DeviceUsername, ObjectId, Policy, TenantId, TenantObject,
};

use crate::identity::{Identity, LoggedIn, TokenTerms};
use crate::keys::IssuerKeys;
use crate::provider::{Attempt, LoginRequest};
use crate::refused::RefusedCause;
use crate::signatures::{PER_JOB, SignatureChecks};
use crate::work::{Busy, Requester, Work};

/// Tenants that may have registered the same issuer so that its keys still tell which one a device belongs to. With more,
/// the device must name its tenant.
pub(crate) const CANDIDATES_MAX: usize = LoginHint::CANDIDATES_MAX;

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
    work: Work,
}

impl Issued {
    pub(crate) const fn new(config: Config, keys: IssuerKeys, work: Work) -> Self {
        Self { config, keys, work }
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
        let mut checks = SignatureChecks::new(Some(&self.work), Some(tenant));
        for (id, object) in objects.iter() {
            let TenantObject::TokenIssuer(config) = object else {
                continue;
            };
            if config.issuer != issuer {
                continue;
            }
            let verified = self
                .keys
                .verify(tenant, (id, config), (token, now), &mut checks);
            match verified.await {
                Ok(verified) => return self.with_token(request, id, config, verified),
                Err(RefusedCause::Busy) => return Err(RefusedCause::Busy),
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
    ) -> Result<HintedTenant, Busy> {
        let audience = tenant_of(token.0).and_then(|slug| slug.parse().ok());
        if let Some((tenant, _)) = audience.and_then(|slug| self.config.tenant_by_slug(&slug)) {
            return Ok(HintedTenant::One(tenant));
        }
        if let Some(tenant) = named.by_server_name {
            return Ok(match self.knows_issuer(tenant, token.1) {
                true => HintedTenant::One(tenant),
                false => HintedTenant::None,
            });
        }
        let hint = LoginHint::of_token_issuer(token.1);
        let candidates = self.config.tenants_by_hint(hint, CANDIDATES_MAX + 1);
        match candidates[..] {
            [] => return Ok(HintedTenant::None),
            [tenant] => return Ok(HintedTenant::One(tenant)),
            [..] if candidates.len() > CANDIDATES_MAX => return Ok(HintedTenant::Several),
            [..] => {}
        }
        if let Some(tenant) = named.by_username
            && self
                .has_issued((tenant, Some(tenant)), token, now_seconds)
                .await
                == Ok(Some(true))
        {
            return Ok(HintedTenant::One(tenant));
        }
        let asked = candidates
            .iter()
            .map(|tenant| self.has_issued((*tenant, None), token, now_seconds));
        let mut signers = Vec::new();
        for (tenant, has_issued) in candidates.iter().zip(join_all(asked).await) {
            match has_issued? {
                Some(true) => signers.push(*tenant),
                Some(false) => {}
                None => return Ok(HintedTenant::Several),
            }
        }
        Ok(match signers[..] {
            [tenant] => HintedTenant::One(tenant),
            [] | [_, _, ..] => HintedTenant::Several,
        })
    }

    fn knows_issuer(&self, tenant: TenantId, issuer: &str) -> bool {
        self.config.objects(tenant).iter().any(
            |(_, object)| matches!(object, TenantObject::TokenIssuer(own) if own.issuer == issuer),
        )
    }

    /// Whether an issuer of the tenant signed a token. `None`: its keys are not known.
    async fn has_issued(
        &self,
        (tenant, requester): (TenantId, Requester),
        (token, issuer): (&str, &str),
        now_seconds: u64,
    ) -> Result<Option<bool>, Busy> {
        let mut answer = Some(false);
        let mut checks = SignatureChecks::new(Some(&self.work), requester);
        for (id, object) in self.config.objects(tenant).iter() {
            let TenantObject::TokenIssuer(config) = object else {
                continue;
            };
            if config.issuer != issuer {
                continue;
            }
            let verified =
                self.keys
                    .verify(tenant, (id, config), (token, now_seconds), &mut checks);
            match verified.await {
                Ok(_) => return Ok(Some(true)),
                Err(RefusedCause::Busy) => return Err(Busy),
                Err(RefusedCause::NoKeys) => answer = None,
                Err(_) => {}
            }
        }
        Ok(answer)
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
            statements: token.policy,
            claims: (!token.claims.is_empty()).then(|| Arc::new(token.claims)),
        };
        let terms = Some(Box::new(terms));
        Ok(self.logged_in(request, id, &issuer.policy, token.username, terms))
    }

    /// The device that a certificate names, if an authority of the tenant issued it.
    pub(crate) async fn by_certificate(
        &self,
        request: &LoginRequest<'_>,
    ) -> Result<LoggedIn, RefusedCause> {
        let objects = self.config.objects(request.tenant);
        let checks = SignatureChecks::new(Some(&self.work), Some(request.tenant));
        let (id, config, username) = authority_of(&objects, request.attempt, checks).await?;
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
        let identity = Arc::new(Identity::of_object(tenant, object, username, token));
        let policy = policy.resolved(|id| self.config.objects(tenant).policy(id));
        let policy = policy.bound(identity.claims());
        LoggedIn { identity, policy }
    }
}

/// The tenant's authority that issued a device's certificate, and the user name in this.
pub(crate) async fn authority_of<'a>(
    objects: &'a TenantObjects,
    attempt: &Attempt<'_>,
    mut checks: SignatureChecks<'_>,
) -> Result<(ObjectId, &'a CertificateAuthority, DeviceUsername), RefusedCause> {
    let (chain, now_seconds) = (attempt.peer.certificates(), attempt.now_seconds);
    let each = signatures_to_check(chain).map_or(PER_JOB, |count| count.clamp(1, PER_JOB));
    let mut refused = CertificateError::Issuer;
    for some in named_authorities(objects, chain).chunks(PER_JOB / each) {
        let configs = Vec::from_iter(some.iter().map(|(_, config)| (*config).clone()));
        let chain = chain.to_vec();
        let verify = move || first_issuing(&configs, &chain, now_seconds);
        match checks.run(each * some.len(), verify).await? {
            Ok((at, username)) => return Ok((some[at].0, some[at].1, username)),
            Err(error) => refused = error,
        }
    }
    Err(refused.into())
}

/// The authorities whose name stands in a chain.
fn named_authorities<'a>(
    objects: &'a TenantObjects,
    chain: &[Vec<u8>],
) -> Vec<(ObjectId, &'a CertificateAuthority)> {
    let (issuers, mut named) = (issuers(chain), Vec::new());
    for (id, object) in objects.iter() {
        if let TenantObject::CertificateAuthority(config) = object
            && issuers.contains(&config.subject)
        {
            named.push((id, config));
        }
    }
    named
}

/// The position of the first authority that has issued a chain, and the device's user name. Otherwise why the last one has not.
fn first_issuing(
    authorities: &[CertificateAuthority],
    chain: &[Vec<u8>],
    now_seconds: u64,
) -> Result<(usize, DeviceUsername), CertificateError> {
    let mut refused = CertificateError::Issuer;
    for (at, config) in authorities.iter().enumerate() {
        let authority = Authority::read(&config.certificate).or(Err(CertificateError::Authority));
        match authority.and_then(|one| one.verify(chain, config.username_from, now_seconds)) {
            Ok(username) => return Ok((at, username)),
            Err(error) => refused = error,
        }
    }
    Err(refused)
}

/// Who issued the device's certificate, and the ones that it sent with it.
fn issuers(chain: &[Vec<u8>]) -> Vec<CertificateFingerprint> {
    let chain = chain.iter().take(CHAIN_LEN_MAX);
    let certificates = chain.map_while(|der| DeviceCertificate::read(der).ok());
    certificates.map(|certificate| certificate.issuer).collect()
}
