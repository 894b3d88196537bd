//! The address at which people reach the installation, and the cookies and the check of `Origin` that follow from it.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Uri, header};

/// Browsers take a cookie with this prefix only from its own host, over HTTPS. So no neighbouring host can set it.
const HOST_PREFIX: &str = "__Host-";

/// The origin (RFC 6454) at which people reach the installation, in the form that browsers send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicUrl(String);

/// Why a text cannot be the public URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPublicUrl {
    /// It is no origin.
    #[error("it must have the form https://HOST or https://HOST:PORT, without a path")]
    Form,
    /// Cookies would cross a network without TLS.
    #[error("it must begin with https://, unless its host is localhost or a loopback address")]
    NoTls,
}

impl FromStr for PublicUrl {
    type Err = InvalidPublicUrl;

    fn from_str(text: &str) -> Result<Self, InvalidPublicUrl> {
        let text = text.to_ascii_lowercase();
        let uri: Uri = text.parse().map_err(|_| InvalidPublicUrl::Form)?;
        let (scheme, host) = uri
            .scheme_str()
            .zip(uri.host())
            .ok_or(InvalidPublicUrl::Form)?;
        let port = uri
            .port_u16()
            .map(|port| format!(":{port}"))
            .unwrap_or_default();
        let is_plain_host = host
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || ".-_[:]".contains(c));
        let origin = text.strip_suffix('/').unwrap_or(&text);
        if host.is_empty() || !is_plain_host || origin != format!("{scheme}://{host}{port}") {
            return Err(InvalidPublicUrl::Form);
        }
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let is_loopback = host == "localhost" || address.is_ok_and(|address| address.is_loopback());
        let default_port = match scheme {
            "https" => ":443",
            "http" if is_loopback => ":80",
            _ => return Err(InvalidPublicUrl::NoTls),
        };
        Ok(Self(
            origin
                .strip_suffix(default_port)
                .unwrap_or(origin)
                .to_owned(),
        ))
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl PublicUrl {
    /// The name of its host. `None` if that is an IP address.
    pub fn domain(&self) -> Option<String> {
        url::Url::parse(&self.0).ok()?.domain().map(str::to_owned)
    }

    /// Whether a request says that a page of this installation has made it.
    pub(crate) fn is_origin_of(&self, headers: &HeaderMap) -> bool {
        let mut origins = headers.get_all(header::ORIGIN).iter();
        origins
            .next()
            .is_some_and(|origin| origin == self.0.as_str())
            && origins.next().is_none()
    }

    /// The value of one of our cookies. `name` has no prefix.
    pub(crate) fn cookie<'h>(&self, headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
        let start = format!("{}=", self.cookie_name(name));
        let lines = headers.get_all(header::COOKIE).iter();
        // The cookies of other programs on the same host need not be text.
        lines
            .flat_map(|line| line.as_bytes().split(|byte| *byte == b';'))
            .find_map(|pair| std::str::from_utf8(pair).ok()?.trim().strip_prefix(&start))
    }

    /// A `Set-Cookie` header. `value` has only characters that a cookie may have. A `max_age` of zero removes the cookie.
    pub(crate) fn set_cookie(&self, name: &str, value: &str, max_age: Duration) -> HeaderValue {
        let (name, seconds) = (self.cookie_name(name), max_age.as_secs());
        let secure = if self.has_tls() { "; Secure" } else { "" };
        let text =
            format!("{name}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite=Lax{secure}");
        let mut header =
            HeaderValue::try_from(text).unwrap_or_else(|_| HeaderValue::from_static(""));
        header.set_sensitive(true);
        header
    }

    fn cookie_name(&self, name: &str) -> String {
        let prefix = if self.has_tls() { HOST_PREFIX } else { "" };
        format!("{prefix}{name}")
    }

    fn has_tls(&self) -> bool {
        self.0.starts_with("https:")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_url_has_the_form_that_browsers_send() {
        use InvalidPublicUrl::{Form, NoTls};
        for (text, expected) in [
            (
                "HTTPS://Cloud.Example.com:443/",
                Ok("https://cloud.example.com"),
            ),
            (
                "https://cloud.example.com:8443",
                Ok("https://cloud.example.com:8443"),
            ),
            ("http://127.0.0.1:7880", Ok("http://127.0.0.1:7880")),
            ("http://[::1]:80", Ok("http://[::1]")),
            ("http://localhost", Ok("http://localhost")),
            ("http://cloud.example.com", Err(NoTls)),
            ("http://localhost.example.com", Err(NoTls)),
            ("https://cloud.example.com/console", Err(Form)),
            ("https://cloud.example.com?a", Err(Form)),
            ("https://cloud.example.com#a", Err(Form)),
            ("https://ada@cloud.example.com", Err(Form)),
            ("https://cloud.example.com:65536", Err(Form)),
            ("cloud.example.com", Err(Form)),
            ("", Err(Form)),
        ] {
            let parsed = text.parse::<PublicUrl>().map(|url| url.to_string());
            assert_eq!(parsed, expected.map(str::to_owned), "{text}");
        }
    }

    #[test]
    fn a_cookie_has_a_prefix_and_needs_tls_except_on_loopback() {
        let mut headers = HeaderMap::new();
        let line = HeaderValue::from_bytes(b"other=\xff; tessera=plain; __Host-tessera=secure");
        headers.insert(header::COOKIE, line.unwrap());
        let attributes = "Path=/; Max-Age=60; HttpOnly; SameSite=Lax";
        for (url, read, written) in [
            (
                "http://localhost",
                "plain",
                format!("tessera=x; {attributes}"),
            ),
            (
                "https://example.com",
                "secure",
                format!("__Host-tessera=x; {attributes}; Secure"),
            ),
        ] {
            let url: PublicUrl = url.parse().unwrap();
            assert_eq!(url.cookie(&headers, "tessera"), Some(read));
            assert_eq!(
                url.set_cookie("tessera", "x", Duration::from_secs(60)),
                written
            );
        }
    }
}
