//! Hides the part of a URL that may be a secret. Many services take theirs in the path or the query of a webhook's URL.

use crate::text::Violation;

/// Stands for the path and the query.
const MARK: &str = "[redacted]";
/// The same in an entry of the audit log whose write has changed the URL.
const MARK_OF_CHANGE: &str = "[redacted, changed]";

/// Keeps the scheme, the host and the port.
pub fn redacted(url: &str) -> String {
    with_mark(url, MARK)
}

/// The same, and says that the URL has changed.
pub fn redacted_as_changed(url: &str) -> String {
    with_mark(url, MARK_OF_CHANGE)
}

/// The URL that a write means. The redacted form of the `stored` one stands for that one, so what was read can be written back.
///
/// Any other redacted URL is refused: it leads nowhere, and the stored path must not follow the webhook to another host.
pub fn given_or_kept(
    pointer: &str,
    given: String,
    stored: Option<&str>,
) -> Result<String, Violation> {
    // Some libraries encode the brackets when they parse a URL.
    let plain = given.replace("%5B", "[").replace("%5D", "]");
    match stored {
        Some(stored) if given == stored || plain == redacted(stored) => Ok(stored.to_owned()),
        _ if plain.contains(MARK.trim_end_matches(']')) => {
            let detail = "is redacted, and does not match the current URL; enter the full URL";
            Err(Violation::new(pointer, "url_redacted", detail))
        }
        _ => Ok(given),
    }
}

fn with_mark(url: &str, mark: &str) -> String {
    let Some((scheme @ ("http" | "https"), rest)) = url.split_once("://") else {
        return mark.to_owned();
    };
    let authority = rest.split(['/', '\\', '?', '#']).next().unwrap_or_default();
    let host = authority.rsplit('@').next().unwrap_or_default();
    if rest.trim_end_matches('/') == host {
        url.to_owned()
    } else {
        format!("{scheme}://{host}/{mark}")
    }
}
