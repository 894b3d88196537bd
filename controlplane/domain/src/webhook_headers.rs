//! Which headers a tenant may add to the requests to its event webhook. No refusal repeats a value.

use std::collections::BTreeSet;

use tessera_tenancy::object::WebhookHeaders;

use crate::text::{Violation, member};

/// Headers of one webhook.
const HEADERS_MAX: usize = 16;
/// Bytes of their names and values together. Many web servers take no more.
const BYTES_MAX: usize = 8_192;
/// Characters of a name.
const NAME_LEN_MAX: usize = 64;
/// Headers that frame, route or sign a request.
const RESERVED: [&str; 9] = [
    "connection",
    "expect",
    "forwarded",
    "host",
    "keep-alive",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];
/// How the names of further such headers begin.
const RESERVED_PREFIXES: [&str; 4] = ["content-", "proxy-", "webhook-", "x-forwarded-"];

/// Checks the number, size, names and values of the headers that stand at `pointer`.
pub fn check(pointer: &str, headers: &WebhookHeaders) -> Result<(), Violation> {
    let count = headers.names().count();
    if count > HEADERS_MAX {
        let detail = format!("must have at most {HEADERS_MAX} headers, has {count}");
        return Err(Violation::new(pointer, "too_many_headers", detail));
    }
    let bytes: usize = headers
        .expose()
        .map(|(name, value)| name.len() + value.len())
        .sum();
    if bytes > BYTES_MAX {
        let detail =
            format!("must have at most {BYTES_MAX} bytes of names and values, has {bytes}");
        return Err(Violation::new(pointer, "too_long", detail));
    }
    let mut names = BTreeSet::new();
    for (name, value) in headers.expose() {
        check_name(pointer, name)?;
        let refuse = |code, why| {
            Err(Violation::new(
                member(pointer, name),
                code,
                format!("the header {name} {why}"),
            ))
        };
        let lower = name.to_ascii_lowercase();
        if RESERVED.contains(&lower.as_str())
            || RESERVED_PREFIXES
                .iter()
                .any(|prefix| lower.starts_with(prefix))
        {
            return refuse("reserved_header", "is reserved and cannot be set");
        }
        if !names.insert(lower) {
            return refuse("repeated_header", "appears twice, in different letter case");
        }
        if value.is_empty()
            || value.trim() != value
            || !value.bytes().all(|byte| matches!(byte, b' '..=b'~'))
        {
            return refuse(
                "invalid_header_value",
                "needs a value of printable ASCII, without line breaks or spaces around it",
            );
        }
    }
    Ok(())
}

/// A wrong name is not repeated: it may be a whole line with its secret.
fn check_name(pointer: &str, name: &str) -> Result<(), Violation> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    if (1..=NAME_LEN_MAX).contains(&name.len()) && name.bytes().all(is_allowed) {
        return Ok(());
    }
    let detail = format!(
        "the name of a header must have 1 to {NAME_LEN_MAX} characters of A-Z a-z 0-9 - _ ."
    );
    Err(Violation::new(pointer, "invalid_header_name", detail))
}
