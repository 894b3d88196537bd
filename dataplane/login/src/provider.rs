//! Who decides about a login. Today that is the tenant's own configuration; a web service will be another provider.

use std::fmt;
use std::pin::Pin;

use tessera_login_methods::token::issuer_of;
use tessera_tenancy::{GeneratedSecret, TenantId};

use crate::identity::LoggedIn;
use crate::peer::Peer;
use crate::refused::RefusedCause;

/// What a device sent with its CONNECT, and what is known of its connection.
#[derive(Debug, Clone, Copy)]
pub struct Attempt<'a> {
    /// The other end of the connection.
    pub peer: &'a Peer,
    /// The user name in CONNECT.
    pub username: Option<&'a str>,
    /// The password in CONNECT.
    pub password: Option<&'a [u8]>,
    /// The client identifier in CONNECT.
    pub client_id: Option<&'a [u8]>,
    /// Now, in Unix time.
    pub now_seconds: u64,
}

/// What kind of password a device sent.
#[derive(Debug, Clone)]
pub enum Shown<'a> {
    /// None.
    Nothing,
    /// One that Tessera generated.
    Secret(GeneratedSecret),
    /// A token (JWT).
    Token {
        /// All of it.
        text: &'a str,
        /// Who has issued it, as it says itself.
        issuer: String,
    },
    /// Any other.
    Password(&'a [u8]),
}

/// A login of a device whose tenant is known.
#[derive(Debug)]
pub struct LoginRequest<'a> {
    /// Its tenant.
    pub tenant: TenantId,
    /// Its user name without the tenant. Empty: it sent none.
    pub username: &'a str,
    /// Its password.
    pub shown: Shown<'a>,
    /// All that it sent.
    pub attempt: &'a Attempt<'a>,
}

/// The answer of a provider.
pub type LoginFuture<'a> =
    Pin<Box<dyn Future<Output = Result<LoggedIn, RefusedCause>> + Send + 'a>>;

/// Decides about logins.
///
/// A provider must bound how many logins of a tenant wait for it ([`RefusedCause::Busy`]), so that a slow one delays only
/// its own tenant. If it fails, it refuses.
pub trait LoginProvider: Send + Sync + fmt::Debug {
    /// Who the device is. After [`RefusedCause::UnknownUser`], the next provider is asked.
    fn log_in<'a>(&'a self, request: &'a LoginRequest<'a>) -> LoginFuture<'a>;
}

impl<'a> Shown<'a> {
    pub(crate) fn read(password: Option<&'a [u8]>) -> Self {
        let password = password.unwrap_or_default();
        if password.is_empty() {
            return Self::Nothing;
        }
        let Ok(text) = std::str::from_utf8(password) else {
            return Self::Password(password);
        };
        if let Ok(secret) = GeneratedSecret::parse_device(text) {
            return Self::Secret(secret);
        }
        match issuer_of(text) {
            Some(issuer) => Self::Token { text, issuer },
            None => Self::Password(password),
        }
    }
}
