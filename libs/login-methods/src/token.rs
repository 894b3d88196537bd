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
    #[error(
        "it matches none of the issuer's `algorithms` (`--algorithm`), which are RS256 and ES256 by default"
    )]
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
    /// It has no `iss`, and each issuer expects one.
    #[error("the token has no `iss`, and no issuer is set up for such tokens")]
    NoIssuer,
    /// The tenant claim names another tenant, or none.
    #[error("the token's claim `{claim}` is not the slug of this tenant")]
    Tenant {
        /// Its name.
        claim: String,
    },
    /// `aud` does not name the expected audience.
    #[error(
        "the token's `aud`, or the issuer's audience claim, does not include the issuer's configured audience"
    )]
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

/// A token that nobody has verified. What it says tells only who is to verify it.
#[expect(missing_debug_implementations, reason = "a token is a secret")]
pub struct UnverifiedToken(Claims);

impl UnverifiedToken {
    /// `None`: the text is no token.
    pub fn read(token: &str) -> Option<Self> {
        Parts::split(token).ok()?.claims().ok().map(Self)
    }

    /// The slug in its audience `tessera:SLUG`.
    pub fn tenant(&self) -> Option<&str> {
        let mut audiences = self.0.texts("aud");
        audiences.find_map(|audience| audience.strip_prefix(TENANT_AUDIENCE))
    }

    /// The slug of the tenant in which it is meant for an issuer of the tenant `owner`: the one in the issuer's tenant claim, or
    /// else `owner`. `None`: it is meant for another issuer or application.
    pub fn tenant_for(&self, issuer: &TokenIssuer, owner: &str) -> Option<String> {
        let tenant = match &issuer.tenant_claim {
            Some(claim) => self.0.single(claim)?,
            None => owner.to_owned(),
        };
        let is_meant = check_addressees(issuer, &self.0, &tenant).is_ok();
        is_meant.then_some(tenant)
    }

    /// The user name that an issuer would read in it.
    pub fn username(&self, issuer: &TokenIssuer) -> Option<String> {
        self.0.single(&issuer.username_claim)
    }
}

/// The claim `iss` of a token that nobody has verified, which is empty if it has none. `None`: the text is no token.
pub fn issuer_of(token: &str) -> Option<String> {
    let UnverifiedToken(claims) = UnverifiedToken::read(token)?;
    claims
        .text("iss")
        .map(str::to_owned)
        .or_else(|| claims.value("iss").is_none().then(String::new))
}

/// Whether a text that was read from an address has keys that some issuer could use.
pub fn has_public_keys(jwks: &str) -> bool {
    matches!(
        KeySet::read_public(jwks),
        Ok(_) | Err(InvalidKeys::Count { .. })
    )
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
        check_addressees(&self.issuer, &claims, tenant)?;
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

    fn username(&self, claims: &Claims) -> Result<DeviceUsername, TokenError> {
        let claim = &self.issuer.username_claim;
        let text = claims.single(claim);
        let text = text.ok_or_else(|| wrong(claim, "a string: the device's username"))?;
        text.parse()
            .map_err(|error| wrong(claim, &format!("a valid username: it {error}")))
    }

    fn client_id(&self, claims: &Claims) -> Result<Option<String>, TokenError> {
        let Some(claim) = &self.issuer.client_id_claim else {
            return Ok(None);
        };
        let text = claims.single(claim).filter(|text| !text.is_empty());
        match text {
            Some(text) => Ok(Some(text)),
            None => Err(wrong(claim, "a string: the device's client ID")),
        }
    }

    fn variable_claims(&self, claims: &Claims) -> NamedValues {
        let with_value = |(name, claim): (&str, &str)| {
            let value = claims.text_or_integer(claim);
            let value = value.filter(|text| Variable::is_value(text));
            (name.to_owned(), value.unwrap_or_default())
        };
        self.issuer.variables().map(with_value).collect()
    }

    /// A token without the claim is refused: what its issuer forgot to restrict is not allowed.
    fn policy(&self, claims: &Claims) -> Result<Option<Statements>, TokenError> {
        let Some(claim) = &self.issuer.policy_claim else {
            return Ok(None);
        };
        let value = claims
            .named(claim)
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

/// Whether a token is from this issuer, and for this application and tenant.
fn check_addressees(issuer: &TokenIssuer, claims: &Claims, tenant: &str) -> Result<(), TokenError> {
    match claims.value("iss") {
        None if issuer.issuer.is_empty() => {}
        None => return Err(TokenError::NoIssuer),
        Some(named) if *named == *issuer.issuer => {}
        Some(_) => return Err(TokenError::Issuer),
    }
    if let Some(claim) = &issuer.tenant_claim
        && claims.single(claim).as_deref() != Some(tenant)
    {
        let claim = claim.clone();
        return Err(TokenError::Tenant { claim });
    }
    // RFC 7519, 4.1.3: whoever is not named in `aud` must refuse the token.
    let claim = issuer.audience_claim.as_deref().unwrap_or("aud");
    let is_foreign = || claims.named(claim).is_some() && !claims.names(claim, &audience_of(tenant));
    match &issuer.audience {
        Some(audience) if !claims.names(claim, audience) => Err(TokenError::Audience),
        None if issuer.any_audience == Some(false) && is_foreign() => {
            Err(TokenError::ForeignAudience)
        }
        Some(_) | None => Ok(()),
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
