//! Paths and queries with their parts encoded.

use serde::Serialize;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::error::Error;

/// Whether a write returns as soon as it is committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Wait {
    /// It does. Nodes get the change within a moment.
    #[default]
    Committed,
    /// It waits until every live node has applied the change, for at most five seconds. `applied`
    /// in the answer says how many have.
    Applied,
}

/// A path and query below the API's address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PathAndQuery {
    text: String,
    has_query: bool,
    /// A name that no path can hold. Then the request is not sent.
    unsafe_segment: Option<String>,
}

impl PathAndQuery {
    /// The path of these segments.
    pub(crate) fn new(segments: &[&str]) -> Self {
        let mut text = String::new();
        for segment in segments {
            text.push('/');
            encode(segment, &mut text);
        }
        let unsafe_segment = segments.iter().find(|segment| !is_safe_segment(segment));
        Self {
            text,
            has_query: false,
            unsafe_segment: unsafe_segment.map(ToString::to_string),
        }
    }

    #[must_use]
    pub(crate) fn with(mut self, name: &str, value: &str) -> Self {
        self.text.push(if self.has_query { '&' } else { '?' });
        self.has_query = true;
        self.text.push_str(name);
        self.text.push('=');
        encode(value, &mut self.text);
        self
    }

    pub(crate) fn waiting(self, wait: Wait) -> Self {
        match wait {
            Wait::Committed => self,
            Wait::Applied => self.with("wait", "applied"),
        }
    }

    /// The text to send. An error if it could arrive as the path of another resource.
    pub(crate) fn text(&self) -> Result<&str, Error> {
        match &self.unsafe_segment {
            None => Ok(&self.text),
            Some(name) => Err(Error::Options(format!(
                "{name:?} is no valid name: as a part of a path it could lead to another resource"
            ))),
        }
    }
}

/// A number, a truth value or the case of an enum, as a query has it.
pub(crate) fn query_text(value: impl Serialize) -> String {
    let json = serde_json::to_value(value).unwrap_or(Value::Null);
    json.as_str()
        .map_or_else(|| json.to_string(), str::to_owned)
}

/// A time as a query has it. One that RFC 3339 cannot express is sent in another form, and refused by the server.
pub(crate) fn query_time(time: OffsetDateTime) -> String {
    time.format(&Rfc3339).unwrap_or_else(|_| time.to_string())
}

/// Whether a name arrives as one segment of the path. Encoding does not protect it: HTTP libraries resolve `%2E%2E` like
/// `..`, and some proxies decode slashes, merge them, or cut off what follows a semicolon.
fn is_safe_segment(name: &str) -> bool {
    name.split(['/', '\\']).all(|part| {
        let before_semicolon = part.split(';').next().unwrap_or_default();
        !matches!(before_semicolon, "" | "." | "..")
    })
}

/// Percent-encodes all but the unreserved characters (RFC 3986, 2.3): a name of any form stays one
/// segment or one value.
fn encode(part: &str, out: &mut String) {
    for byte in part.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            out.push(char::from(byte));
        } else {
            out.push('%');
            out.push_str(&tessera_tenancy::encode_hex(&[byte]).to_ascii_uppercase());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_of_any_form_stays_one_segment() {
        let path = |name| {
            PathAndQuery::new(&["v1", "tenants", name])
                .text()
                .unwrap()
                .to_owned()
        };
        assert_eq!(path("demo"), "/v1/tenants/demo");
        assert_eq!(path("a/b?c#d e"), "/v1/tenants/a%2Fb%3Fc%23d%20e");
        assert_eq!(path("ü"), "/v1/tenants/%C3%BC");
        assert_eq!(path("a.b"), "/v1/tenants/a.b");
    }

    #[test]
    fn parameters_are_joined_and_encoded() {
        let path = PathAndQuery::new(&["x"])
            .with("limit", "5")
            .with("cursor", "a+b&c=");
        assert_eq!(path.text().unwrap(), "/x?limit=5&cursor=a%2Bb%26c%3D");
    }
}
