//! The parts of a token, and JSON objects in which no name is there twice.

use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde::de::{Deserialize, Deserializer, Error as _, MapAccess, Visitor};
use serde_json::{Map, Value};

use super::{TOKEN_LEN_MAX, TokenError};

/// A token, cut at its dots.
pub(super) struct Parts<'a> {
    /// Header and claims, with the dot between them: what is signed.
    pub(super) signed: &'a str,
    pub(super) signature: &'a str,
    header: &'a str,
    claims: &'a str,
}

/// The claims or the header of a token.
pub(super) struct Claims(Map<String, Value>);

impl<'a> Parts<'a> {
    pub(super) fn split(token: &'a str) -> Result<Self, TokenError> {
        if token.len() > TOKEN_LEN_MAX {
            return Err(TokenError::Form);
        }
        let (signed, signature) = token.rsplit_once('.').ok_or(TokenError::Form)?;
        let (header, claims) = signed.split_once('.').ok_or(TokenError::Form)?;
        Ok(Self {
            signed,
            signature,
            header,
            claims,
        })
    }

    pub(super) fn header(&self) -> Result<Claims, TokenError> {
        Claims::read(self.header)
    }

    pub(super) fn claims(&self) -> Result<Claims, TokenError> {
        Claims::read(self.claims)
    }
}

impl Claims {
    fn read(part: &str) -> Result<Self, TokenError> {
        let json = BASE64_URL_SAFE_NO_PAD.decode(part);
        let json = json.map_err(|_| TokenError::Form)?;
        serde_json::from_slice(&json).map_err(|error| {
            if error.to_string().starts_with(TWICE) {
                TokenError::Duplicate
            } else {
                TokenError::Form
            }
        })
    }

    pub(super) fn value(&self, name: &str) -> Option<&Value> {
        self.0.get(name)
    }

    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_str()
    }

    /// The claim that an issuer names: by its own name, by a path with dots, or by a JSON pointer (RFC 6901).
    pub(super) fn named(&self, name: &str) -> Option<&Value> {
        if let Some(value) = self.0.get(name) {
            return Some(value);
        }
        let (separator, path) = name
            .strip_prefix('/')
            .map_or(('.', name), |path| ('/', path));
        let mut keys = path
            .split(separator)
            .map(|key| key.replace("~1", "/").replace("~0", "~"));
        let first = self.0.get(&keys.next()?)?;
        keys.try_fold(first, |value, key| value.get(key))
    }

    /// The value of such a claim, or the only entry of its list.
    fn only(&self, name: &str) -> Option<&Value> {
        let value = self.named(name)?;
        match value.as_array().map(Vec::as_slice) {
            Some([only]) => Some(only),
            Some(_) | None => Some(value),
        }
    }

    /// The text in such a claim.
    pub(super) fn single(&self, name: &str) -> Option<String> {
        self.only(name)?.as_str().map(str::to_owned)
    }

    /// The same, or the digits of a whole number.
    pub(super) fn text_or_integer(&self, name: &str) -> Option<String> {
        match self.only(name)? {
            Value::String(text) => Some(text.clone()),
            Value::Number(number) if !number.is_f64() => Some(number.to_string()),
            Value::Number(_)
            | Value::Null
            | Value::Bool(_)
            | Value::Array(_)
            | Value::Object(_) => None,
        }
    }

    /// Whether a claim is this text, or a list that contains it.
    pub(super) fn names(&self, name: &str, text: &str) -> bool {
        self.texts(name).any(|one| one == text)
    }

    /// The text of a claim, or all texts if it is a list.
    pub(super) fn texts(&self, name: &str) -> impl Iterator<Item = &str> {
        let several = match self.named(name) {
            Some(Value::Array(several)) => several.as_slice(),
            Some(only) => std::slice::from_ref(only),
            None => &[],
        };
        several.iter().filter_map(Value::as_str)
    }

    /// A time, without its fraction. `None` if the claim is missing, `Some(None)` if it is no time.
    pub(super) fn seconds(&self, name: &str) -> Option<Option<u64>> {
        let Value::Number(number) = self.0.get(name)? else {
            return Some(None);
        };
        let text = number.to_string();
        let whole = text.split('.').next().unwrap_or_default();
        Some(whole.parse().ok())
    }
}

const TWICE: &str = "a name is there twice";

impl<'de> Deserialize<'de> for Claims {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(UniqueNames)
    }
}

struct UniqueNames;

impl<'de> Visitor<'de> for UniqueNames {
    type Value = Claims;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Claims, A::Error> {
        let mut found = Map::new();
        while let Some((name, value)) = entries.next_entry::<String, Value>()? {
            if found.insert(name, value).is_some() {
                return Err(A::Error::custom(TWICE));
            }
        }
        Ok(Claims(found))
    }
}
