//! Why a device was refused: what it is told, and what its tenant may know.

use tessera_login_methods::certificate::CertificateError;
use tessera_login_methods::scram::ScramError;
use tessera_login_methods::token::TokenError;
use tessera_tenancy::TenantId;

use crate::tenant_names::NotNamed;

/// A refused login.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The tenant that the device named, if there is one.
    pub tenant: Option<TenantId>,
    /// Why. For the tenant, never for the device.
    pub cause: RefusedCause,
}

/// Why a login was refused, as its tenant may know it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RefusedCause {
    /// The device did not say which tenant it belongs to.
    #[error(transparent)]
    NotNamed(#[from] NotNamed),
    /// These tenants accept its certificate or token, and none of them comes first.
    #[error("several tenants accept the device's certificate or token")]
    SeveralTenants(Vec<TenantId>),
    /// There is no such tenant.
    #[error("there is no tenant with this name")]
    UnknownTenant,
    /// No credential has the user name.
    #[error("no credential has this user name")]
    UnknownUser,
    /// A generated secret that the credential does not have.
    #[error(
        "the generated secret is none of this credential's: it was rotated away, or belongs to another one"
    )]
    WrongSecret,
    /// Another password than the credential's.
    #[error("the password is not the credential's")]
    WrongPassword,
    /// The token is not accepted.
    #[error(transparent)]
    Token(#[from] TokenError),
    /// The device did not prove that it knows its secret.
    #[error(transparent)]
    Scram(#[from] ScramError),
    /// The issuer's keys are not known: its address does not answer, or not with keys.
    #[error("the keys of the token's issuer could not be read from its address")]
    NoKeys,
    /// The certificate is not accepted.
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    /// An authority has issued the certificate, but the credential of its name has other certificates.
    #[error("the credential with the certificate's username accepts only other certificates")]
    OtherCertificate,
    /// The user name in CONNECT is not that of the SCRAM message, or names another tenant than the token or certificate.
    #[error(
        "the username begins with another tenant, or differs from the one in the device's SCRAM message: send the device's own, or none"
    )]
    OtherUsername,
    /// The client identifier is not that of the token.
    #[error("the client ID differs from the one in the device's token")]
    OtherClientId,
    /// The tenant's web service has decided.
    #[error("the tenant's login webhook refused the device")]
    WebhookRefused,
    /// The tenant's web service did not decide.
    #[error("the tenant's login webhook failed: {0}")]
    WebhookFailed(String),
    /// Neither a password nor a certificate that the tenant knows.
    #[error("the device sent no password, and no certificate that the tenant accepts")]
    NothingShown,
    /// The tenant is suspended.
    #[error("the tenant is suspended")]
    Suspended,
    /// The policy denies `connect`.
    #[error("the policy denies `connect`")]
    ConnectDenied,
    /// The policy allows `connect` only with other client identifiers.
    #[error("the policy does not allow this client ID")]
    ClientIdDenied,
    /// Only for a connected device: a credential of its name has begun or ceased to give it its rights.
    #[error("the credential with the device's username has changed")]
    LoginChanged,
    /// Too many logins wait.
    #[error("too many logins were waiting for their password to be checked")]
    Busy,
    /// Too many wrong passwords came from the address, for this user name or for too many of the tenant.
    #[error("too many wrong passwords came from this address")]
    TooManyFailures,
    /// The node could not read a part of its configuration, or the tenant is being restored or becoming spread. So the login may well be right.
    #[error("the node could not read its configuration")]
    Unavailable,
}

/// Another name of [`DisclosedCause`], which login providers may use.
pub type Answer = DisclosedCause;

/// The part of a [`RefusedCause`] that the device is told. A device that has not shown a right secret gets
/// [`DisclosedCause::NotAuthorized`], whatever was wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DisclosedCause {
    /// Something that it showed is wrong, or missing.
    #[error("invalid username or password")]
    NotAuthorized,
    /// It has shown a right secret.
    #[error("the tenant is suspended")]
    Suspended,
    /// It has shown a right secret.
    #[error("the credential's policy does not allow connecting")]
    ConnectDenied,
    /// It should try again later.
    #[error("too many logins are waiting; try again later")]
    Busy,
    /// It should try again later.
    #[error("too many wrong passwords came from this address; try again in a minute")]
    TooManyFailures,
    /// It should try again later, or another node.
    #[error("the server cannot check logins now; try again later")]
    Unavailable,
}

impl RefusedCause {
    /// What the device is told.
    pub const fn answer(&self) -> DisclosedCause {
        match self {
            Self::NotNamed(_)
            | Self::SeveralTenants(_)
            | Self::UnknownTenant
            | Self::UnknownUser
            | Self::WrongSecret
            | Self::WrongPassword
            | Self::Token(_)
            | Self::Scram(_)
            | Self::NoKeys
            | Self::Certificate(_)
            | Self::OtherCertificate
            | Self::OtherUsername
            | Self::OtherClientId
            | Self::WebhookRefused
            | Self::WebhookFailed(_)
            | Self::NothingShown => DisclosedCause::NotAuthorized,
            Self::Suspended => DisclosedCause::Suspended,
            Self::ConnectDenied | Self::ClientIdDenied => DisclosedCause::ConnectDenied,
            Self::Busy => DisclosedCause::Busy,
            Self::Unavailable | Self::LoginChanged => DisclosedCause::Unavailable,
            Self::TooManyFailures => DisclosedCause::TooManyFailures,
        }
    }
}
