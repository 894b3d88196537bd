//! Logins that the tenant's own configuration decides: the provider that is always there.

use std::sync::Arc;

use tessera_config::Config;
use tessera_login_methods::certificate::DeviceCertificate;
use tessera_login_methods::token::TokenError;
use tessera_tenancy::object::TokenIssuer;
use tessera_tenancy::{
    CredentialId, CredentialRecord, DeviceUsername, GeneratedSecret, KeyId, Policy, SecretDigest,
    ServerKey, TenantId, TenantObject, Variable, VariableSource, VariableValues,
};

use crate::find_tenant::{TenantFinder, TenantNotFound};
use crate::identity::{Identity, LoggedIn, Mark, Proof};
use crate::issued::{Issued, TokenTenants};
use crate::keys::IssuerKeys;
use crate::namesake::{deciding_credential, principal_of, resolved};
use crate::passwords::{Known, Passwords};
use crate::provider::{Attempt, LoginFuture, LoginProvider, LoginRequest, Shown};
use crate::refused::RefusedCause;
use crate::scram::ScramProved;
use crate::work::{Busy, Work};

/// The login provider that checks a device against the credentials in its tenant's configuration.
#[derive(Debug)]
pub(crate) struct Credentials {
    config: Config,
    server_key: ServerKey,
    passwords: Passwords,
    issued: Issued,
}

impl Credentials {
    pub(crate) fn new(config: Config, server_key: ServerKey, keys: IssuerKeys, work: Work) -> Self {
        Self {
            issued: Issued::new(config.clone(), keys, work),
            config,
            server_key,
            passwords: Passwords::new(),
        }
    }

    /// Password hashes that were computed since the start.
    pub(crate) fn hashes_computed(&self) -> u64 {
        self.passwords.computed()
    }

    /// Does the work of a login for a device without a tenant, so that it waits as long as others. The cause is one that
    /// other devices could get, too.
    pub(crate) async fn refuse_stranger(
        &self,
        not_found: &TenantNotFound<'_>,
        shown: &Shown<'_>,
        attempt: &Attempt<'_>,
    ) -> RefusedCause {
        match shown {
            Shown::Nothing | Shown::Token { .. } => RefusedCause::NothingShown,
            Shown::Secret(secret) => match self.find_secret(None, secret) {
                Ok(_) | Err(_) => RefusedCause::WrongSecret,
            },
            Shown::Password(password) => {
                let address = attempt.peer.address.ip();
                let named = (not_found.slug.as_str(), not_found.username);
                self.passwords
                    .check_stranger(named, password, address)
                    .await
            }
        }
    }

    /// Which tenant a device's token names.
    pub(crate) async fn tenant_of_token(
        &self,
        shown: &Shown<'_>,
        attempt: &Attempt<'_>,
        finder: &TenantFinder,
    ) -> Result<TokenTenants, Busy> {
        match shown {
            Shown::Token { text, issuer } => {
                let token = (*text, issuer.as_str());
                self.issued
                    .tenant_of_token(token, finder.named_tenants(attempt), attempt)
                    .await
            }
            Shown::Nothing | Shown::Secret(_) | Shown::Password(_) => Ok(TokenTenants::Unknown),
        }
    }

    /// `found` is the credential of the device's user name.
    pub(crate) fn by_secret(
        &self,
        tenant: TenantId,
        found: Option<(CredentialId, Arc<CredentialRecord>)>,
        secret: &GeneratedSecret,
    ) -> Result<LoggedIn, RefusedCause> {
        let record = found.as_ref().map(|(_, record)| &**record);
        let key_id = self.find_secret(record, secret);
        let (id, record) = found.ok_or(RefusedCause::UnknownUser)?;
        Ok(self.logged_in(tenant, id, &record, Proof::Secret(key_id?)))
    }

    /// Whether a secret of the credential has this key id and digest. Always compares the largest number of secrets, each
    /// in constant time.
    fn find_secret(
        &self,
        record: Option<&CredentialRecord>,
        shown: &GeneratedSecret,
    ) -> Result<KeyId, RefusedCause> {
        let text = shown.expose().as_bytes();
        let secrets = record.map_or(&[][..], |record| &record.secrets);
        let mut matched = false;
        for digest in self.server_key.digests(text) {
            for at in 0..CredentialRecord::SECRETS_MAX {
                let secret = secrets.get(at);
                // Zeros stand for a secret that does not exist: no password is known to have this digest.
                let known =
                    secret.map_or(SecretDigest::from_bytes([0; 32]), |secret| secret.digest);
                let named = secret.is_some_and(|secret| secret.key_id == shown.key_id());
                matched |= known.matches(&digest) & named;
            }
        }
        matched
            .then(|| shown.key_id())
            .ok_or(RefusedCause::WrongSecret)
    }

    async fn by_password(
        &self,
        request: &LoginRequest<'_>,
        password: &[u8],
    ) -> Result<LoggedIn, RefusedCause> {
        let (tenant, address) = (request.tenant, request.attempt.peer.address.ip());
        let Some((id, record)) = self.credential(request) else {
            let cause = self
                .passwords
                .check_nobody((tenant, request.username), password, address);
            let cause = cause.await;
            let is_wrong = cause == RefusedCause::WrongPassword;
            return Err(if is_wrong {
                RefusedCause::UnknownUser
            } else {
                cause
            });
        };
        let known = Known {
            tenant,
            credential: id,
            username: request.username,
            hashes: &record.passwords,
        };
        let hash = self.passwords.check(known, password, address).await?;
        let proof = Proof::Password(Mark::of_password(&hash));
        Ok(self.logged_in(tenant, id, &record, proof))
    }

    /// A certificate that a credential accepts needs no authority, and its dates do not matter: the tenant has named this
    /// one.
    pub(crate) async fn by_certificate(
        &self,
        request: &LoginRequest<'_>,
    ) -> Result<LoggedIn, RefusedCause> {
        let (tenant, chain) = (request.tenant, request.attempt.peer.certificates());
        let own = chain.first().ok_or(RefusedCause::NothingShown)?;
        let fingerprint = DeviceCertificate::read(own)?.fingerprint;
        match self.config.credential_by_certificate(tenant, &fingerprint) {
            None => self.issued.by_certificate(request).await,
            Some((id, record)) => {
                let proof = Proof::Certificate(Mark::of_certificate(&fingerprint));
                Ok(self.logged_in(tenant, id, &record, proof))
            }
        }
    }

    /// Whether the tenant has anything to compare this kind of password with. If not, a device with a valid certificate
    /// has sent a placeholder, which is not worth a hash.
    pub(crate) fn could_accept(&self, request: &LoginRequest<'_>) -> bool {
        match request.shown {
            Shown::Nothing => false,
            Shown::Token { .. } | Shown::Secret(_) => true,
            Shown::Password(_) => self
                .credential(request)
                .is_some_and(|(_, record)| !record.passwords.is_empty()),
        }
    }

    /// The device that has proved by SCRAM that it knows this secret of its credential.
    pub(crate) fn by_scram(&self, proved: &ScramProved) -> Result<LoggedIn, RefusedCause> {
        let found = self.config.credential(proved.tenant, &proved.username);
        let (id, record) = found.ok_or(RefusedCause::UnknownUser)?;
        let proof = Proof::Secret(proved.key_id);
        Ok(self.logged_in(proved.tenant, id, &record, proof))
    }

    /// The key for the salts of devices that do not exist.
    pub(crate) fn key_of_nobody(&self) -> SecretDigest {
        self.server_key
            .digest(b"salts of devices that do not exist")
    }

    /// Calls `read` with the present policy of a connected device, without its token's, and with the values for it.
    pub(crate) fn with_policy<T>(
        &self,
        identity: &Identity,
        read: impl FnOnce(Policy, VariableValues<'_>) -> T,
    ) -> Result<T, RefusedCause> {
        let tenant = identity.tenant;
        if identity.proof == Proof::Api {
            return Ok(read(Policy::AllowAll, VariableValues::default()));
        }
        if let Proof::Object(id) = identity.proof {
            let (objects, username) = (self.config.objects(tenant), &identity.username);
            let login = objects.get(id).ok_or(RefusedCause::UnknownUser)?;
            let credential = deciding_credential(&self.config, tenant, login, username)?;
            let deciding = credential.as_ref().map(|(id, _)| *id);
            if identity.principal != principal_of(deciding, id, username) {
                return Err(RefusedCause::LoginChanged);
            }
            if credential.is_none() {
                let policy = login.policy_of_devices().ok_or(RefusedCause::UnknownUser)?;
                let policy = resolved(&self.config, tenant, policy);
                if let TenantObject::TokenIssuer(issuer) = login {
                    check_claims(issuer, &policy, identity.claims())?;
                }
                return Ok(read(policy, identity.claims()));
            }
        }
        let found = self.config.credential(tenant, &identity.username);
        let (_, record) = found
            .filter(|(id, _)| identity.principal == (*id).into())
            .ok_or(RefusedCause::UnknownUser)?;
        if !identity.proof.is_accepted_by(&record) {
            return Err(RefusedCause::WrongSecret);
        }
        let policy = resolved(&self.config, tenant, &record.policy);
        Ok(read(policy, VariableValues::of_labels(&record.labels)))
    }

    fn credential(
        &self,
        request: &LoginRequest<'_>,
    ) -> Option<(CredentialId, Arc<CredentialRecord>)> {
        let username: DeviceUsername = request.username.parse().ok()?;
        self.config.credential(request.tenant, &username)
    }

    fn logged_in(
        &self,
        tenant: TenantId,
        id: CredentialId,
        record: &CredentialRecord,
        proof: Proof,
    ) -> LoggedIn {
        LoggedIn {
            identity: Arc::new(Identity::of_credential(tenant, id, record, proof)),
            policy: resolved(&self.config, tenant, &record.policy)
                .bound(VariableValues::of_labels(&record.labels)),
        }
    }
}

impl LoginProvider for Credentials {
    fn log_in<'a>(&'a self, request: &'a LoginRequest<'a>) -> LoginFuture<'a> {
        match &request.shown {
            Shown::Nothing => Box::pin(self.by_certificate(request)),
            Shown::Token { text, issuer } => Box::pin(self.issued.by_token(request, text, issuer)),
            Shown::Secret(secret) => {
                let device = self.by_secret(request.tenant, self.credential(request), secret);
                Box::pin(std::future::ready(device))
            }
            Shown::Password(password) => Box::pin(self.by_password(request, password)),
        }
    }
}

/// A connection has kept only the claims that were variable at its login. If its policy needs another one, it must log in
/// again: otherwise its messages would be denied until its token expires.
fn check_claims(
    issuer: &TokenIssuer,
    policy: &Policy,
    kept: VariableValues<'_>,
) -> Result<(), TokenError> {
    let is_outdated = |one: Variable<'_>| {
        one.source == VariableSource::Claim
            && issuer.has_variable_claim(one.name) != kept.claims.contains_key(one.name)
    };
    match policy.variables().any(is_outdated) {
        true => Err(TokenError::VariableClaimsChanged),
        false => Ok(()),
    }
}
