//! Who a connection acts as, and what it relies on.

use std::sync::Arc;

use sha2::{Digest as _, Sha256};
use tessera_tenancy::integration::{manager_of, named_by, owner_of};
use tessera_tenancy::{
    Action, CertificateFingerprint, CredentialId, CredentialRecord, DeviceUsername, KeyId,
    NamedValues, ObjectId, PasswordHash, Policy, PrincipalId, Statements, TenantId, VariableValues,
};

/// Who a connection acts as, from its CONNECT to its end. All who need it share it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// Its tenant.
    pub tenant: TenantId,
    /// Who owns its sessions and messages.
    pub principal: PrincipalId,
    /// What `{username}` stands for in its policy.
    pub username: DeviceUsername,
    /// What it has shown.
    pub proof: Proof,
    /// Its credential is managed by an integration.
    pub is_integration: bool,
    /// What its token says besides. Boxed, as most devices have none.
    pub token: Option<Box<TokenTerms>>,
}

/// What a token allows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenTerms {
    /// When the connection must end, in Unix time.
    pub expires_at_seconds: u64,
    /// What the device may do, if the issuer's policy allows it too. `None`: the token does not restrict it.
    pub statements: Option<Statements>,
    /// Each variable claim that its issuer had at the login. `None`: it had none.
    pub claims: Option<Arc<NamedValues>>,
}

// Each connection with a token has one, whether or not it has variables.
const _: () = assert!(size_of::<TokenTerms>() <= 32);

/// What a device has shown. When the tenant removes it, the connection ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proof {
    /// A generated secret of its credential.
    Secret(KeyId),
    /// A password of its credential.
    Password(Mark),
    /// A certificate that its credential accepts.
    Certificate(Mark),
    /// A token of this issuer, a certificate of this authority, or a password that this webhook has accepted.
    Object(ObjectId),
    /// Nothing: the control plane publishes for a caller of the REST API. It may do everything in the tenant.
    Api,
}

/// The beginning of the SHA-256 of something that a credential has: enough to see whether it still has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark([u8; 8]);

/// A device that may connect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggedIn {
    /// Who it is.
    pub identity: Arc<Identity>,
    /// What it may do now, resolved and bound to its labels or claims. Whoever holds the connection replaces it when it changes.
    pub policy: Policy,
}

impl LoggedIn {
    /// Whether the device may do this with every topic of `topics`, a topic name or filter.
    pub fn may(&self, action: Action, client_id: &[u8], topics: &[u8]) -> bool {
        let username = &self.identity.username;
        let allows = |own: &Statements| own.judge(action, username, client_id, topics).is_allowed();
        self.policy.allows(action, username, client_id, topics)
            && self.identity.token_statements().is_none_or(allows)
            && owner_of(topics).is_none_or(|owner| Some(owner) == self.integration())
    }

    /// The integration that it acts for.
    pub fn integration(&self) -> Option<ObjectId> {
        self.identity
            .is_integration
            .then(|| named_by(&self.policy))?
    }

    /// Whether it may do everything with every topic that is not reserved for an integration.
    #[inline]
    pub fn may_do_all(&self) -> bool {
        matches!(self.policy, Policy::AllowAll) && self.identity.token.is_none()
    }

    /// Whether it may connect with this client identifier.
    pub fn may_connect_as(&self, client_id: &[u8]) -> bool {
        self.may(Action::Connect, client_id, &[])
    }

    /// Whether it may connect with any.
    pub(crate) fn may_connect(&self) -> bool {
        let of_token = self.identity.token_statements();
        self.policy.allows_connect() && of_token.is_none_or(Statements::allows_connect)
    }
}

impl Identity {
    /// The credential whose rights it has, if there is one.
    pub fn credential(&self) -> Option<CredentialId> {
        let has_credential = match self.proof {
            Proof::Secret(_) | Proof::Password(_) | Proof::Certificate(_) => true,
            Proof::Object(login) => !self.principal.is_of_object(login),
            Proof::Api => false,
        };
        has_credential.then(|| CredentialId::from_bytes(*self.principal.as_bytes()))
    }

    /// Whether it has this client identifier before all other logins: that is the name of its credential.
    pub fn owns(&self, client_id: &[u8]) -> bool {
        self.credential().is_some() && client_id == self.username.as_str().as_bytes()
    }

    /// The statements in its token, which must allow an action too.
    pub fn token_statements(&self) -> Option<&Statements> {
        self.token.as_ref()?.statements.as_ref()
    }

    /// What `{claim.NAME}` stands for in its policy.
    pub(crate) fn claims(&self) -> VariableValues<'_> {
        let claims = self
            .token
            .as_ref()
            .and_then(|token| token.claims.as_deref());
        claims.map_or_else(VariableValues::default, VariableValues::of_claims)
    }

    /// The identity that a credential gives.
    pub(crate) fn of_credential(
        tenant: TenantId,
        credential: CredentialId,
        record: &CredentialRecord,
        proof: Proof,
    ) -> Self {
        Self {
            tenant,
            principal: credential.into(),
            username: record.username.clone(),
            proof,
            is_integration: manager_of(record).is_some(),
            token: None,
        }
    }
}

/// Whether a principal is a device without a credential that this object names.
pub fn is_device_of(principal: PrincipalId, object: ObjectId) -> bool {
    principal.is_of_object(object)
}

impl Proof {
    /// Whether the credential still accepts it. One that only gives its rights to a name has no say in that.
    pub fn is_accepted_by(&self, record: &CredentialRecord) -> bool {
        match self {
            Self::Secret(key_id) => has_key(record, *key_id),
            Self::Password(mark) => {
                let mut passwords = record.passwords.iter();
                passwords.any(|hash| Mark::of_password(hash) == *mark)
            }
            Self::Certificate(mark) => {
                let mut certificates = record.certificates.iter();
                certificates.any(|one| Mark::of_certificate(one) == *mark)
            }
            Self::Object(_) => true,
            Self::Api => false,
        }
    }
}

impl Mark {
    pub(crate) fn of_password(hash: &PasswordHash) -> Self {
        Self::of(hash.as_str().as_bytes())
    }

    pub(crate) fn of_certificate(fingerprint: &CertificateFingerprint) -> Self {
        Self::of(fingerprint.as_bytes())
    }

    fn of(bytes: &[u8]) -> Self {
        let digest: [u8; 32] = Sha256::digest(bytes).into();
        let mut first = [0; 8];
        first.copy_from_slice(&digest[..8]);
        Self(first)
    }
}

/// Whether a credential has the generated secret with this key id.
pub(crate) fn has_key(record: &CredentialRecord, key_id: KeyId) -> bool {
    record.secrets.iter().any(|secret| secret.key_id == key_id)
}
