//! Devices that need no credential: a token issuer or a certificate authority of the tenant says who they are.
//!
//! The user name in CONNECT does not count: firmware that was made for other clouds sends a placeholder there.

use std::sync::Arc;

use futures_util::future::join_all;
use tessera_config::{Config, LoginHint, TenantObjects};
use tessera_login_methods::certificate::{
    Authority, CHAIN_LEN_MAX, CertificateError, DeviceCertificate, signatures_to_check,
};
use tessera_login_methods::token::{TokenError, UnverifiedToken, VerifiedToken};
use tessera_tenancy::object::{CertificateAuthority, TokenIssuer};
use tessera_tenancy::{CertificateFingerprint, DeviceUsername, ObjectId, TenantId, TenantObject};

use crate::identity::{LoggedIn, TokenTerms};
use crate::keys::IssuerKeys;
use crate::namesake;
use crate::password_fit::{PasswordFit, password_fit};
use crate::provider::{Attempt, LoginRequest};
use crate::refused::RefusedCause;
use crate::registered::{Exactness, Registered, first_in_line};
use crate::signatures::{PER_JOB, SignatureChecks};
use crate::work::{Busy, Work};

/// See [`LoginHint::CANDIDATES_MAX`].
pub(crate) const CANDIDATES_MAX: usize = LoginHint::CANDIDATES_MAX;

/// The tenants that a device names besides its token.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NamedTenants {
    pub(crate) by_server_name: Option<TenantId>,
    /// By the part before the first dot, which may also belong to the name of a user.
    pub(crate) by_username: Option<TenantId>,
}

/// The tenants that a token leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum TokenTenants {
    /// No tenant that counts knows its issuer, so it is taken for a password.
    Unknown,
    /// Unless it is exactly one, something else must name the tenant.
    Known(Vec<TenantId>),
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
        let mut cause = unknown_issuer(issuer);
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
                Ok(verified) => return self.with_token(request, id, verified),
                Err(RefusedCause::Busy) => return Err(RefusedCause::Busy),
                Err(refused) => cause = refused,
            }
        }
        Err(cause)
    }

    /// The tenant that a token was made for, or else the one that has registered its issuer.
    ///
    /// Anybody can register any issuer with any keys, because these are public. So keys decide only between tenants that are equally
    /// early, and a later registration neither refuses nor delays a device.
    pub(crate) async fn tenant_of_token(
        &self,
        (text, issuer): (&str, &str),
        named: NamedTenants,
        attempt: &Attempt<'_>,
    ) -> Result<TokenTenants, Busy> {
        let Some(token) = UnverifiedToken::read(text) else {
            return Ok(TokenTenants::Unknown);
        };
        if let Some(tenant) = token
            .tenant()
            .and_then(|slug| tenant_named(&self.config, slug))
        {
            return Ok(TokenTenants::Known(vec![tenant]));
        }
        let if_known = |tenant| match self.knows_issuer(tenant, issuer) {
            true => TokenTenants::Known(vec![tenant]),
            false => TokenTenants::Unknown,
        };
        if let Some(tenant) = named.by_server_name {
            return Ok(if_known(tenant));
        }
        let candidates = tenants_with_issuer(&self.config, issuer);
        let first = first_in_line(&self.registered(&candidates, &token, issuer, attempt));
        let sent = attempt.username.unwrap_or_default();
        if let Some((tenant, (_, username))) = named.by_username.zip(sent.split_once('.'))
            && !first.iter().any(|one| one.has_sent_name)
            && (self.knows_issuer(tenant, issuer)
                || password_fit(&self.config, tenant, username) > PasswordFit::None)
        {
            return Ok(if_known(tenant));
        }
        let first = Vec::from_iter(first.iter().map(|one| one.tenant));
        Ok(TokenTenants::Known(match (&first[..], &candidates[..]) {
            (_, []) => return Ok(TokenTenants::Unknown),
            // Its issuer will say why the token does not fit.
            ([], [only]) => vec![*only],
            ([] | [_], _) => first,
            ([_, _, ..], _) => self.signers(first, (text, issuer), attempt).await?,
        }))
    }

    /// The issuers of these tenants for which a token is meant. One with a tenant claim stands for the tenant that the claim names,
    /// so that a company with any number of tenants is as early as its first one.
    fn registered(
        &self,
        candidates: &[TenantId],
        token: &UnverifiedToken,
        issuer: &str,
        attempt: &Attempt<'_>,
    ) -> Vec<Registered> {
        let mut all = Vec::new();
        for_each_addressee(&self.config, candidates, token, |own, slug| {
            let tenant = tenant_named(&self.config, slug);
            let tenant = tenant.filter(|tenant| self.knows_issuer(*tenant, issuer));
            all.extend(tenant.map(|tenant| Registered {
                tenant,
                precedence: own.precedence.unwrap_or_default(),
                exactness: Exactness::Issuer,
                has_sent_name: token.username(own).as_deref() == attempt.username,
            }));
        });
        all
    }

    /// Those of these tenants whose keys have signed a token, or are not known: the token may be theirs.
    async fn signers(
        &self,
        tenants: Vec<TenantId>,
        token: (&str, &str),
        attempt: &Attempt<'_>,
    ) -> Result<Vec<TenantId>, Busy> {
        let asked = tenants
            .iter()
            .map(|tenant| self.has_issued(*tenant, token, attempt.now_seconds));
        let mut signers = Vec::new();
        for (tenant, has_issued) in tenants.iter().zip(join_all(asked).await) {
            if has_issued? != Some(false) {
                signers.push(*tenant);
            }
        }
        Ok(signers)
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
    ) -> Result<Option<bool>, Busy> {
        let mut answer = Some(false);
        let mut checks = SignatureChecks::new(Some(&self.work), None);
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
        let login = (request.tenant, id);
        namesake::log_in(&self.config, login, token.username, Some(Box::new(terms)))
    }

    /// The device that a certificate names, if an authority of the tenant issued it.
    pub(crate) async fn by_certificate(
        &self,
        request: &LoginRequest<'_>,
    ) -> Result<LoggedIn, RefusedCause> {
        let objects = self.config.objects(request.tenant);
        let checks = SignatureChecks::new(Some(&self.work), Some(request.tenant));
        let (id, _, username) = authority_of(&objects, request.attempt, checks).await?;
        namesake::log_in(&self.config, (request.tenant, id), username, None)
    }
}

/// The earliest tenants that have registered an issuer. A token without `iss` names none.
pub(crate) fn tenants_with_issuer(config: &Config, issuer: &str) -> Vec<TenantId> {
    let hint = (!issuer.is_empty()).then(|| LoginHint::of_token_issuer(issuer));
    config.tenants_by_hints(hint, CANDIDATES_MAX)
}

/// Calls `visit` with each issuer of these tenants for which a token is meant, and the slug of the tenant that it would open.
pub(crate) fn for_each_addressee(
    config: &Config,
    tenants: &[TenantId],
    token: &UnverifiedToken,
    mut visit: impl FnMut(&TokenIssuer, &str),
) {
    for tenant in tenants {
        let Some(owner) = config.tenant(*tenant) else {
            continue;
        };
        for (_, object) in config.objects(*tenant).iter() {
            if let TenantObject::TokenIssuer(issuer) = object
                && let Some(slug) = token.tenant_for(issuer, owner.slug.as_str())
            {
                visit(issuer, &slug);
            }
        }
    }
}

/// Why a token is refused whose `iss` no issuer of the tenant has.
pub(crate) const fn unknown_issuer(issuer: &str) -> RefusedCause {
    RefusedCause::Token(match issuer.is_empty() {
        true => TokenError::NoIssuer,
        false => TokenError::Issuer,
    })
}

fn tenant_named(config: &Config, slug: &str) -> Option<TenantId> {
    Some(config.tenant_by_slug(&slug.parse().ok()?)?.0)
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
