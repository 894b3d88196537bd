//! Finds the API's address in what people type, or copy from their browser.

use std::convert::Infallible;

use crate::trust::{host_of, is_this_machine};

/// Takes the address of any page of the console, with or without a scheme.
///
/// The scheme is HTTPS unless the host is this machine, so that no guess sends a secret over a network in plain text.
pub(crate) fn from_typed(text: &str) -> String {
    let text = text.trim().split(['?', '#']).next().unwrap_or_default();
    let (scheme, rest) = text
        .split_once("://")
        .unwrap_or_else(|| (default_scheme(text), text));
    let parts = rest.split('/').enumerate();
    let before_console: Vec<&str> = parts
        .take_while(|(at, part)| *at == 0 || *part != "console")
        .map(|(_, part)| part)
        .collect();
    format!(
        "{}://{}",
        scheme.to_ascii_lowercase(),
        before_console.join("/")
    )
}

/// [`from_typed`] for an option. The client says what is wrong with an address when it is used.
#[expect(
    clippy::unnecessary_wraps,
    reason = "the parser of the command line takes this form"
)]
pub(crate) fn parse(text: &str) -> Result<String, Infallible> {
    Ok(from_typed(text))
}

/// Tells the address of a server from that of a person.
pub(crate) fn is_url(text: &str) -> bool {
    let start = text.split(['?', '#']).next().unwrap_or_default();
    text.contains("://") || (!start.contains('@') && start.contains(['.', ':']))
}

fn default_scheme(text: &str) -> &'static str {
    let authority = text.split('/').next().unwrap_or_default();
    let has_tls_port = [":443", ":7443", ":8443"]
        .iter()
        .any(|port| authority.ends_with(port));
    let is_local = is_this_machine(host_of(text)) && !authority.contains('@');
    if is_local && !has_tls_port {
        "http"
    } else {
        "https"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_that_a_browser_shows_is_accepted() {
        for (typed, expected) in [
            ("https://example.com/console/", "https://example.com"),
            (
                "example.com/console/tenants/console?q=a@b#c",
                "https://example.com",
            ),
            (" example.com ", "https://example.com"),
            ("HTTP://console/console", "http://console"),
            (
                "https://example.com/mqtt-api/v1/",
                "https://example.com/mqtt-api/v1/",
            ),
            ("localhost:7880/console", "http://localhost:7880"),
            ("[::1]:7880", "http://[::1]:7880"),
            ("127.0.0.1:7443", "https://127.0.0.1:7443"),
            ("localhost.example.com", "https://localhost.example.com"),
        ] {
            assert_eq!(from_typed(typed), expected);
            assert!(is_url(typed), "{typed}");
        }
        assert!(!is_url("ada@example.com") && !is_url("ada") && !is_url(""));
    }
}
