//! Tokens (JWT, RFC 7519) that a tenant's issuer signed. Devices send them as their MQTT password.
//!
//! The issuer's configuration decides how a token may be signed and with which keys. What a token's header says of
//! keys (`jku`, `x5u`, `jwk`) is ignored; its `kid` only selects one of them.

mod claims;
pub mod id_token;
mod keys;

#[cfg(test)]
mod tests;

use serde::Deserialize;
use tessera_tenancy::object::TokenIssuer;
use tessera_tenancy::{DeviceUsername, NamedValues, Statements, Variable};

use claims::{Claims, Parts};
use keys::KeySet;
pub use keys::shared_key_set;

/// Characters of a token: as many as a password of MQTT can have.
pub const TOKEN_LEN_MAX: usize = 65_535;
/// Bytes of a set of keys.
pub const KEY_SET_BYTES_MAX: usize = 65_536;
/// Keys of an issuer that are used. Without `kid`, a signature is compared with all that fit.
pub const KEYS_MAX: usize = 32;
/// Bytes of a shared key (HMAC): as many as SHA-256 has (RFC 7518, 3.2).
pub const SHARED_KEY_LEN_MIN: usize = 32;
/// What an audience begins with that names a tenant.
const TENANT_AUDIENCE: &str = "tessera:";
/// Characters of an error that quotes a token.
const QUOTED_LEN_MAX: usize = 256;
/// How far the clock of an issuer may differ from ours.
pub const LEEWAY_SECONDS: u64 = 30;

/// Why a text is no set of keys that tokens can be verified with.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKeys {
    /// No JSON Web Key Set.
    #[error(
        "the keys are not a JSON Web Key Set (RFC 7517): {{\"keys\":[…]}}, at most {KEY_SET_BYTES_MAX} bytes"
    )]
    Form,
    /// No key can be used.
    #[error("none of the {count} keys can be used; the first one: {first}")]
    Unusable {
        /// How many there are.
        count: usize,
        /// What is wrong with the first one.
        first: KeyFault,
    },
    /// Over [`KEYS_MAX`].
    #[error("{count} keys could be used; at most {KEYS_MAX} are allowed")]
    Count {
        /// How many there are.
        count: usize,
    },
}

/// Why a key cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyFault {
    /// There is no key.
    #[error("the set is empty")]
    Missing,
    /// A kind that is not supported, or wrong parameters.
    #[error("it is not an RSA, P-256, P-384, Ed25519 or shared key")]
    Kind,
    /// The issuer allows no algorithm that works with the key.
    #[error("it matches none of the issuer's algorithms")]
    Algorithm,
    /// It has another use than signatures.
    #[error("its `use` is not `sig`")]
    Use,
    /// Shared keys from an address: everybody could read them.
    #[error("a shared key (`oct`) must be entered directly, not fetched from a URL")]
    Shared,
    /// Under [`SHARED_KEY_LEN_MIN`].
    #[error("a shared key must have at least {SHARED_KEY_LEN_MIN} bytes")]
    TooShort,
}

/// Why a token is not accepted: what is wrong, and what was expected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// Not three parts, or one of them cannot be read.
    #[error(
        "the password is not a token: a JWT has three parts in Base64 URL form and at most {TOKEN_LEN_MAX} characters"
    )]
    Form,
    /// A claim that is there twice.
    #[error("the token has a claim or header twice")]
    Duplicate,
    /// The header demands an extension.
    #[error("the token's header has `crit`, which is not supported")]
    Extension,
    /// `alg` is none of the issuer's.
    #[error("the token's algorithm (`alg`) is not allowed for its issuer")]
    Algorithm,
    /// No key with the `kid` fits the algorithm.
    #[error("the issuer has no key for the token's `alg` and `kid`")]
    UnknownKey,
    /// Signed with another key, or changed.
    #[error("the token's signature does not match the issuer's keys")]
    Signature,
    /// `exp` is over.
    #[error("the token expired at {at} (Unix time); now it is {now}")]
    Expired {
        /// When.
        at: u64,
        /// The time of the check.
        now: u64,
    },
    /// `nbf` is yet to come.
    #[error("the token is valid from {from} (Unix time); now it is {now}")]
    NotYetValid {
        /// From when.
        from: u64,
        /// The time of the check.
        now: u64,
    },
    /// `iss` is another.
    #[error("the token's `iss` does not match the issuer")]
    Issuer,
    /// `aud` does not name the expected audience.
    #[error("the token's `aud` does not include the issuer's configured audience")]
    Audience,
    /// `aud` names somebody else, and the issuer has no audience.
    #[error(
        "the token's `aud` names another application: give the issuer this audience, or let it accept any"
    )]
    ForeignAudience,
    /// The policy of a connected device uses a claim that its issuer has added to or removed from its variable claims.
    #[error("the issuer's variable claims have changed since the token was read")]
    VariableClaimsChanged,
    /// A claim is missing or has the wrong form.
    #[error("the token's claim `{claim}` must be {expected}")]
    Claim {
        /// Its name.
        claim: String,
        /// What it must be.
        expected: String,
    },
}

/// What a token says of its device.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedToken {
    /// Who the device is.
    pub username: DeviceUsername,
    /// What its client identifier must be, if the issuer says that.
    pub client_id: Option<String>,
    /// A policy that holds besides the issuer's, if the issuer gives one.
    pub policy: Option<Statements>,
    /// Each of the issuer's variable claims. One without a valid value is empty.
    pub claims: NamedValues,
    /// When the connection must end, in Unix time: the token's `exp` and [`LEEWAY_SECONDS`].
    pub expires_at_seconds: u64,
}

/// Verifies the tokens of one issuer. Without secrets in its `Debug`.
#[derive(Debug)]
pub struct TokenVerifier {
    issuer: TokenIssuer,
    keys: KeySet,
}

/// The claim `iss` of a token that nobody has verified: says only which issuer is to verify it.
pub fn issuer_of(token: &str) -> Option<String> {
    let claims = Parts::split(token).ok()?.claims().ok()?;
    claims.text("iss").map(str::to_owned)
}

/// The slug of the tenant that a token was made for: it has the audience `tessera:SLUG`. Nobody has verified the token, so
/// this says only whose issuers are to verify it.
pub fn tenant_of(token: &str) -> Option<String> {
    let claims = Parts::split(token).ok()?.claims().ok()?;
    let mut audiences = claims.texts("aud");
    let slug = audiences.find_map(|audience| audience.strip_prefix(TENANT_AUDIENCE));
    slug.map(str::to_owned)
}

/// The audience that names the tenant with this slug.
pub fn audience_of(tenant: &str) -> String {
    format!("{TENANT_AUDIENCE}{tenant}")
}

impl TokenVerifier {
    /// Verifies with the keys of this JSON Web Key Set. Keys for other purposes are passed over.
    pub fn new(issuer: &TokenIssuer, jwks: &str) -> Result<Self, InvalidKeys> {
        Ok(Self {
            issuer: issuer.clone(),
            keys: KeySet::read(issuer, jwks)?,
        })
    }

    /// Who the device with this token is. The signature is verified before any claim is read. `tenant` is the slug of
    /// the issuer's tenant.
    pub fn verify(
        &self,
        token: &str,
        tenant: &str,
        now_seconds: u64,
    ) -> Result<VerifiedToken, TokenError> {
        let parts = Parts::split(token)?;
        self.keys.verify(&parts)?;
        let claims = parts.claims()?;
        self.check_addressees(&claims, tenant)?;
        let expires_at_seconds = check_time(&claims, now_seconds)?;
        Ok(VerifiedToken {
            username: self.username(&claims)?,
            client_id: self.client_id(&claims)?,
            policy: self.policy(&claims)?,
            claims: self.variable_claims(&claims),
            expires_at_seconds,
        })
    }

    /// How many signatures [`verify`](Self::verify) checks at most for this token.
    pub fn keys_to_try(&self, token: &str) -> usize {
        let fitting = Parts::split(token).and_then(|parts| self.keys.fitting(&parts));
        fitting.map_or(0, |(_, keys)| keys.len())
    }

    /// A token with these claims, signed with HS256. `None`: the issuer has no shared key for that algorithm.
    pub fn sign(&self, claims: &serde_json::Value) -> Option<String> {
        self.keys.sign(claims)
    }

    fn check_addressees(&self, claims: &Claims, tenant: &str) -> Result<(), TokenError> {
        if claims.text("iss") != Some(self.issuer.issuer.as_str()) {
            return Err(TokenError::Issuer);
        }
        // RFC 7519, 4.1.3: whoever is not named in `aud` must refuse the token.
        let is_foreign =
            || claims.value("aud").is_some() && !claims.names("aud", &audience_of(tenant));
        match &self.issuer.audience {
            Some(audience) if !claims.names("aud", audience) => Err(TokenError::Audience),
            None if self.issuer.any_audience == Some(false) && is_foreign() => {
                Err(TokenError::ForeignAudience)
            }
            Some(_) | None => Ok(()),
        }
    }

    fn username(&self, claims: &Claims) -> Result<DeviceUsername, TokenError> {
        let claim = &self.issuer.username_claim;
        let text = claims.text(claim);
        let text = text.ok_or_else(|| wrong(claim, "a string: the device's username"))?;
        text.parse()
            .map_err(|error| wrong(claim, &format!("a valid username: it {error}")))
    }

    fn client_id(&self, claims: &Claims) -> Result<Option<String>, TokenError> {
        let Some(claim) = &self.issuer.client_id_claim else {
            return Ok(None);
        };
        let text = claims.text(claim).filter(|text| !text.is_empty());
        match text {
            Some(text) => Ok(Some(text.to_owned())),
            None => Err(wrong(claim, "a string: the device's client ID")),
        }
    }

    fn variable_claims(&self, claims: &Claims) -> NamedValues {
        let with_value = |name: &String| {
            let value = claims.text_or_integer(name);
            let value = value.filter(|text| Variable::is_value(text));
            (name.clone(), value.unwrap_or_default())
        };
        self.issuer.variable_claims.iter().map(with_value).collect()
    }

    /// A token without the claim is refused: what its issuer forgot to restrict is not allowed.
    fn policy(&self, claims: &Claims) -> Result<Option<Statements>, TokenError> {
        let Some(claim) = &self.issuer.policy_claim else {
            return Ok(None);
        };
        let value = claims
            .value(claim)
            .ok_or_else(|| wrong(claim, "the statements of a policy"))?;
        match Statements::deserialize(value) {
            // Whoever writes the statements into a token can write the values there too.
            Ok(statements) if statements.has_variables() => Err(wrong(
                claim,
                "the statements of a policy without `{label.NAME}` and `{claim.NAME}`",
            )),
            Ok(statements) => Ok(Some(statements)),
            Err(error) => {
                // It quotes the token, and is shown to the tenant.
                let error = error.to_string();
                let error: String = error.escape_debug().take(QUOTED_LEN_MAX).collect();
                Err(wrong(
                    claim,
                    &format!("the statements of a policy: {error}"),
                ))
            }
        }
    }
}

fn check_time(claims: &Claims, now: u64) -> Result<u64, TokenError> {
    let time = "a number: seconds since 1970";
    let at = claims.seconds("exp").flatten();
    let at = at.ok_or_else(|| wrong("exp", time))?;
    let end = at.saturating_add(LEEWAY_SECONDS);
    if now >= end {
        return Err(TokenError::Expired { at, now });
    }
    match claims.seconds("nbf") {
        None => Ok(end),
        Some(None) => Err(wrong("nbf", time)),
        Some(Some(from)) if from > now.saturating_add(LEEWAY_SECONDS) => {
            Err(TokenError::NotYetValid { from, now })
        }
        Some(Some(_)) => Ok(end),
    }
}

fn wrong(claim: &str, expected: &str) -> TokenError {
    TokenError::Claim {
        claim: claim.to_owned(),
        expected: expected.to_owned(),
    }
}
