//! The keys of an issuer: which of them can be used, for which algorithms.

use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use jsonwebtoken::jwk::{AlgorithmParameters, EllipticCurve, Jwk, KeyAlgorithm, PublicKeyUse};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, crypto};
use serde::Deserialize;
use serde_json::json;
use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};

use super::claims::Parts;
use super::{InvalidKeys, KEY_SET_BYTES_MAX, KEYS_MAX, KeyFault, SHARED_KEY_LEN_MIN, TokenError};

pub(super) struct KeySet {
    /// What the issuer may use.
    algorithms: Vec<Algorithm>,
    keys: Vec<Key>,
}

pub(super) struct Key {
    id: Option<String>,
    /// Those of the issuer's that work with it.
    algorithms: Vec<Algorithm>,
    key: DecodingKey,
}

/// A JSON Web Key Set with one shared key, whose `kid` is `id`.
pub fn shared_key_set(id: &str, key: &[u8; SHARED_KEY_LEN_MIN]) -> String {
    let key = BASE64_URL_SAFE_NO_PAD.encode(key);
    json!({"keys": [{"k": key, "kid": id, "kty": "oct"}]}).to_string()
}

impl KeySet {
    pub(super) fn read(issuer: &TokenIssuer, jwks: &str) -> Result<Self, InvalidKeys> {
        let algorithms = issuer.algorithms.iter().copied().map(algorithm).collect();
        let is_inline = matches!(issuer.keys, TokenKeys::Inline(_));
        Self::read_for(algorithms, is_inline, jwks)
    }

    /// Keys that were read from an address, for every algorithm with a public key.
    pub(super) fn read_public(jwks: &str) -> Result<Self, InvalidKeys> {
        use Algorithm::{ES256, ES384, EdDSA, PS256, PS384, PS512, RS256, RS384, RS512};
        let algorithms = vec![
            RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, EdDSA,
        ];
        Self::read_for(algorithms, false, jwks)
    }

    fn read_for(
        algorithms: Vec<Algorithm>,
        is_inline: bool,
        jwks: &str,
    ) -> Result<Self, InvalidKeys> {
        #[derive(Deserialize)]
        struct Text {
            keys: Vec<serde_json::Value>,
        }
        if jwks.len() > KEY_SET_BYTES_MAX {
            return Err(InvalidKeys::Form);
        }
        let text: Text = serde_json::from_str(jwks).map_err(|_| InvalidKeys::Form)?;
        let count = text.keys.len();
        let read = text.keys.into_iter();
        let read = read.map(|key| Key::read(key, &algorithms, is_inline));
        let (mut keys, mut first) = (Vec::new(), None);
        for key in read {
            match key {
                Ok(key) => keys.push(key),
                Err(fault) => first = first.or(Some(fault)),
            }
        }
        match keys.len() {
            0 => Err(InvalidKeys::Unusable {
                count,
                first: first.unwrap_or(KeyFault::Missing),
            }),
            1..=KEYS_MAX => Ok(Self { algorithms, keys }),
            count => Err(InvalidKeys::Count { count }),
        }
    }

    /// The token's algorithm, and the keys that may have signed it with that.
    pub(super) fn fitting(&self, token: &Parts<'_>) -> Result<(Algorithm, Vec<&Key>), TokenError> {
        let header = token.header()?;
        if header.value("crit").is_some() {
            return Err(TokenError::Extension);
        }
        let named = header.text("alg").and_then(|name| name.parse().ok());
        let algorithm = named
            .filter(|algorithm| self.algorithms.contains(algorithm))
            .ok_or(TokenError::Algorithm)?;
        let id = match header.value("kid") {
            None => None,
            Some(value) => Some(value.as_str().ok_or(TokenError::UnknownKey)?),
        };
        let fits = |key: &&Key| key.algorithms.contains(&algorithm) && key.may_have(id);
        Ok((algorithm, self.keys.iter().filter(fits).collect()))
    }

    /// Whether one of the keys signed the token, with an algorithm that fits the key.
    pub(super) fn verify(&self, token: &Parts<'_>) -> Result<(), TokenError> {
        let (algorithm, fitting) = self.fitting(token)?;
        if fitting.is_empty() {
            return Err(TokenError::UnknownKey);
        }
        let is_signed = fitting.iter().any(|key| {
            crypto::verify(
                token.signature,
                token.signed.as_bytes(),
                &key.key,
                algorithm,
            )
            .unwrap_or(false)
        });
        is_signed.then_some(()).ok_or(TokenError::Signature)
    }

    /// Signs with the first key that may be used with HS256. Only shared keys may.
    pub(super) fn sign(&self, claims: &serde_json::Value) -> Option<String> {
        let algorithm = Algorithm::HS256;
        let mut keys = self.keys.iter();
        let key = keys.find(|key| key.algorithms.contains(&algorithm))?;
        let secret = EncodingKey::from_secret(key.key.try_get_as_bytes().ok()?).ok()?;
        let encode = |json: &serde_json::Value| BASE64_URL_SAFE_NO_PAD.encode(json.to_string());
        let header = json!({"alg": "HS256", "typ": "JWT"});
        let signed = format!("{}.{}", encode(&header), encode(claims));
        let signature = crypto::sign(signed.as_bytes(), &secret, algorithm).ok()?;
        Some(format!("{signed}.{signature}"))
    }
}

impl Key {
    fn read(
        json: serde_json::Value,
        allowed: &[Algorithm],
        is_inline: bool,
    ) -> Result<Self, KeyFault> {
        let jwk: Jwk = serde_json::from_value(json).map_err(|_| KeyFault::Kind)?;
        if !matches!(
            jwk.common.public_key_use,
            None | Some(PublicKeyUse::Signature)
        ) {
            return Err(KeyFault::Use);
        }
        let fitting = algorithms_of(&jwk.algorithm);
        if fitting.is_empty() {
            return Err(KeyFault::Kind);
        }
        let key = DecodingKey::from_jwk(&jwk).map_err(|_| KeyFault::Kind)?;
        if matches!(jwk.algorithm, AlgorithmParameters::OctetKey(_)) {
            let len = key.try_get_as_bytes().map_or(0, <[u8]>::len);
            match (is_inline, len < SHARED_KEY_LEN_MIN) {
                (false, _) => return Err(KeyFault::Shared),
                (true, true) => return Err(KeyFault::TooShort),
                (true, false) => {}
            }
        }
        let only = jwk.common.key_algorithm;
        let algorithms: Vec<Algorithm> = fitting
            .iter()
            .copied()
            .filter(|one| allowed.contains(one))
            .filter(|one| only.is_none_or(|only| only == KeyAlgorithm::from(*one)))
            .collect();
        if algorithms.is_empty() {
            return Err(KeyFault::Algorithm);
        }
        Ok(Self {
            id: jwk.common.key_id,
            algorithms,
            key,
        })
    }

    /// A token without `kid` may be signed with any key, and a key without one may have signed any token.
    fn may_have(&self, id: Option<&str>) -> bool {
        match (&self.id, id) {
            (Some(own), Some(id)) => own == id,
            (None, _) | (_, None) => true,
        }
    }
}

impl fmt::Debug for KeySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeySet({} keys)", self.keys.len())
    }
}

/// What a key of this kind can sign with.
fn algorithms_of(kind: &AlgorithmParameters) -> &'static [Algorithm] {
    use Algorithm::{
        ES256, ES384, EdDSA, HS256, HS384, HS512, PS256, PS384, PS512, RS256, RS384, RS512,
    };
    if let AlgorithmParameters::RSA(_) = kind {
        &[RS256, RS384, RS512, PS256, PS384, PS512]
    } else if let AlgorithmParameters::OctetKey(_) = kind {
        &[HS256, HS384, HS512]
    } else if has_curve(kind, &EllipticCurve::P256) {
        &[ES256]
    } else if has_curve(kind, &EllipticCurve::P384) {
        &[ES384]
    } else if has_curve(kind, &EllipticCurve::Ed25519) {
        &[EdDSA]
    } else {
        &[]
    }
}

fn has_curve(kind: &AlgorithmParameters, curve: &EllipticCurve) -> bool {
    if let AlgorithmParameters::EllipticCurve(key) = kind {
        key.curve == *curve
    } else if let AlgorithmParameters::OctetKeyPair(key) = kind {
        key.curve == *curve
    } else {
        false
    }
}

const fn algorithm(name: TokenAlgorithm) -> Algorithm {
    match name {
        TokenAlgorithm::HS256 => Algorithm::HS256,
        TokenAlgorithm::HS384 => Algorithm::HS384,
        TokenAlgorithm::HS512 => Algorithm::HS512,
        TokenAlgorithm::RS256 => Algorithm::RS256,
        TokenAlgorithm::RS384 => Algorithm::RS384,
        TokenAlgorithm::RS512 => Algorithm::RS512,
        TokenAlgorithm::PS256 => Algorithm::PS256,
        TokenAlgorithm::PS384 => Algorithm::PS384,
        TokenAlgorithm::PS512 => Algorithm::PS512,
        TokenAlgorithm::ES256 => Algorithm::ES256,
        TokenAlgorithm::ES384 => Algorithm::ES384,
        TokenAlgorithm::EdDSA => Algorithm::EdDSA,
    }
}
