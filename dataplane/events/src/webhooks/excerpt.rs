//! What is remembered of the bodies of a request and its response: their beginnings, without the webhook's secrets.

use tessera_egress::Response;
use tessera_tenancy::event_request::BodyExcerpt;
use tessera_tenancy::object::EventWebhook;

use super::bounds::{REQUEST_BYTES_KEPT, RESPONSE_BYTES_KEPT};

/// Stands for a secret.
pub(super) const REDACTED: &str = "[redacted]";

/// A shorter value of a header, such as `1`, would match all over a response.
const SECRET_LEN_MIN: usize = 4;

/// A shorter part of a URL is a word, such as `events`, which a response like "Cannot POST /events" needs.
const URL_SECRET_LEN_MIN: usize = 16;

pub(super) fn of_request(body: &[u8]) -> BodyExcerpt {
    excerpt(body, REQUEST_BYTES_KEPT)
}

/// Error pages often repeat the request, with its headers and its URL. `seconds` is the Unix time.
pub(super) fn of_response(
    response: &Response,
    webhook: &EventWebhook,
    seconds: u64,
) -> Option<BodyExcerpt> {
    if response.is_from_private_network {
        return None;
    }
    let redacted = redacted_start(&response.body, &secrets_of(webhook, seconds));
    let mut kept = excerpt(&redacted, RESPONSE_BYTES_KEPT);
    kept.is_truncated |= response.body.len() > RESPONSE_BYTES_KEPT;
    Some(kept)
}

fn secrets_of(webhook: &EventWebhook, seconds: u64) -> Vec<String> {
    // The token of `Bearer TOKEN` is also repeated alone.
    let values = webhook
        .headers
        .expose()
        .flat_map(|(_, value)| [value, value.rsplit(' ').next().unwrap_or(value)]);
    let keys = webhook
        .secret
        .signing_keys(seconds)
        .map(|key| key.trim_start_matches("whsec_"));
    let after_host = webhook.url.split(['/', '?', '&', '=']).skip(3);
    let in_url = after_host.filter(|part| part.len() >= URL_SECRET_LEN_MIN);
    let secrets = values
        .chain(keys)
        .chain(in_url)
        .filter(|secret| secret.len() >= SECRET_LEN_MIN);
    let mut forms: Vec<String> = secrets.flat_map(with_json_forms).collect();
    forms.dedup();
    forms
}

/// A text, and the ways in which JSON libraries write it.
fn with_json_forms(text: &str) -> [String; 3] {
    let escaped = text.replace('\\', "\\\\").replace('"', "\\\"");
    [text.to_owned(), escaped.replace('/', "\\/"), escaped]
}

/// Secrets are matched against the whole body, so that the cut cannot leave half of one.
fn redacted_start(body: &[u8], secrets: &[String]) -> Vec<u8> {
    let (mut kept, mut hidden_until) = (Vec::new(), 0);
    for (at, byte) in body.iter().enumerate().take(RESPONSE_BYTES_KEPT) {
        let found = secrets
            .iter()
            .filter(|secret| body[at..].starts_with(secret.as_bytes()));
        let length = found.map(String::len).max();
        match length {
            _ if at < hidden_until => {}
            Some(_) => kept.extend_from_slice(REDACTED.as_bytes()),
            None => kept.push(*byte),
        }
        hidden_until = hidden_until.max(at + length.unwrap_or(0));
    }
    kept
}

/// Control characters are replaced: PostgreSQL refuses some, and terminals obey others.
fn excerpt(body: &[u8], bytes_max: usize) -> BodyExcerpt {
    let start = String::from_utf8_lossy(&body[..body.len().min(bytes_max)]);
    let is_unsafe =
        |character: char| character.is_control() && !matches!(character, '\t' | '\n' | '\r');
    let text = start.replace(is_unsafe, "\u{fffd}");
    BodyExcerpt {
        is_truncated: body.len().max(text.len()) > bytes_max,
        text: text[..text.floor_char_boundary(bytes_max)].to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(body: &[u8], is_from_private_network: bool) -> Option<BodyExcerpt> {
        let webhook = serde_json::json!({
            "name": "a", "url": "https://a-long-name.example.com/events?key=0123456789abcdef", "secret": "whsec_c2VjcmV0",
            "headers": {"Authorization": "Bearer to/ken", "X-Version": "1"},
        });
        let response = Response {
            status: 500,
            retry_after: None,
            body: body.to_vec().into(),
            is_from_private_network,
            is_confirmed: false,
        };
        of_response(&response, &serde_json::from_value(webhook).unwrap(), 0)
    }

    #[test]
    fn secrets_that_a_response_repeats_are_redacted() {
        for (body, expected) in [
            ("1: Bearer to/ken, to/ken", "1: [redacted], [redacted]"),
            (r#"{"token":"to\/ken"}"#, r#"{"token":"[redacted]"}"#),
            ("expected whsec_c2VjcmV0", "expected whsec_[redacted]"),
            (
                "a-long-name.example.com/events?key=0123456789abcdef",
                "a-long-name.example.com/events?key=[redacted]",
            ),
        ] {
            let kept = kept(body.as_bytes(), false).unwrap();
            assert_eq!((kept.text.as_str(), kept.is_truncated), (expected, false));
        }
    }

    #[test]
    fn the_cut_leaves_no_part_of_a_secret() {
        let body = "x".repeat(RESPONSE_BYTES_KEPT - 4) + "to/ken";
        let kept = kept(body.as_bytes(), false).unwrap();
        assert!(kept.is_truncated && kept.text.ends_with("x[red"));
    }

    #[test]
    fn any_bytes_become_bounded_text() {
        for byte in [0, 0x1b, 0xff] {
            let kept = kept(&[byte; RESPONSE_BYTES_KEPT], false).unwrap();
            assert_eq!(kept.text, "\u{fffd}".repeat(RESPONSE_BYTES_KEPT / 3));
            assert!(kept.is_truncated);
        }
    }

    #[test]
    fn a_tenant_cannot_read_a_service_in_the_operators_network() {
        assert_eq!(kept(b"internal", true), None);
    }
}
