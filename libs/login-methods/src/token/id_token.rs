//! ID tokens (`OpenID` Connect Core 1.0, 3.1.3.7), with which an identity provider says who has signed in.

use super::claims::{Claims, Parts};
use super::keys::KeySet;
use super::{InvalidKeys, TokenError, check_time, wrong};

/// The longest `sub`, in bytes (`OpenID` Connect Core 1.0, 2).
pub const SUBJECT_LEN_MAX: usize = 255;

/// What the token of one sign-in must say.
#[derive(Debug, Clone, Copy)]
pub struct Expected<'a> {
    /// Its `iss`.
    pub issuer: &'a str,
    /// The client that it was made for.
    pub client_id: &'a str,
    /// The `nonce` with which the sign-in began.
    pub nonce: &'a str,
}

/// What a verified token says of a person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The claim `sub`, which the issuer never gives to somebody else.
    pub subject: String,
}

/// Why an ID token is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IdTokenError {
    /// The provider's keys cannot be used.
    #[error(transparent)]
    Keys(#[from] InvalidKeys),
    /// It is not three parts that can be read.
    #[error("the ID token is not a signed JWT")]
    Form,
    /// Its signature, its time or one of its claims is wrong.
    #[error(transparent)]
    Token(TokenError),
    /// Somebody else has made it.
    #[error("the ID token's `iss` is not the provider's issuer")]
    Issuer,
    /// It was made for another application.
    #[error("the ID token's `aud` or `azp` is not the provider's `client_id`")]
    Audience,
    /// It was made for another sign-in.
    #[error("the ID token's `nonce` is not that of this sign-in")]
    Nonce,
}

impl From<TokenError> for IdTokenError {
    fn from(error: TokenError) -> Self {
        if error == TokenError::Form {
            Self::Form
        } else {
            Self::Token(error)
        }
    }
}

/// Verifies a token with the provider's JSON Web Key Set. The signature is verified before any claim is read.
pub fn verify(
    token: &str,
    jwks: &str,
    expected: Expected<'_>,
    now_seconds: u64,
) -> Result<Identity, IdTokenError> {
    let parts = Parts::split(token)?;
    KeySet::read_public(jwks)?.verify(&parts)?;
    let claims = parts.claims()?;
    if claims.text("iss") != Some(expected.issuer) {
        return Err(IdTokenError::Issuer);
    }
    if !is_made_for(&claims, expected.client_id) {
        return Err(IdTokenError::Audience);
    }
    if claims.text("nonce") != Some(expected.nonce) {
        return Err(IdTokenError::Nonce);
    }
    check_time(&claims, now_seconds)?;
    Ok(Identity {
        subject: subject(&claims)?,
    })
}

/// A token with several audiences must say in `azp` which of them asked for it.
fn is_made_for(claims: &Claims, client_id: &str) -> bool {
    claims.names("aud", client_id)
        && match claims.value("azp") {
            Some(party) => *party == client_id,
            None => claims.texts("aud").all(|audience| audience == client_id),
        }
}

fn subject(claims: &Claims) -> Result<String, TokenError> {
    let is_valid = |text: &&str| {
        (1..=SUBJECT_LEN_MAX).contains(&text.len()) && !text.contains(char::is_control)
    };
    let subject = claims.text("sub").filter(is_valid).map(str::to_owned);
    subject.ok_or_else(|| wrong("sub", &format!("a text of 1 to {SUBJECT_LEN_MAX} bytes")))
}
