//! Where Microsoft Entra differs from other providers. What Entra calls a tenant is a directory here.

use serde_json::Value;

/// Stands for the directory in the issuer that an endpoint for all directories announces.
const PLACEHOLDER: &str = "{tenantid}";
/// What such endpoints have in their address instead of a directory.
const ALL_DIRECTORIES: [&str; 2] = ["common", "organizations"];
/// The longest `tid` and `oid`. Entra's have 36 characters.
const ID_LEN_MAX: usize = 64;

/// Whether `announced` is the template of the endpoint for all directories that the operator has `entered`.
pub(super) fn is_template_of(announced: &str, entered: &str) -> bool {
    let mut filled = ALL_DIRECTORIES
        .iter()
        .map(|word| announced.replacen(PLACEHOLDER, word, 1));
    announced != entered && filled.any(|issuer| issuer == entered)
}

/// The `iss` that a token with these claims must have. An issuer that is no template stays as it is.
pub(super) fn expected_issuer(announced: &str, claims: &Value) -> String {
    announced.replacen(PLACEHOLDER, id(claims, "tid").unwrap_or_default(), 1)
}

/// The directory of a token, if it is Entra's: its issuer then names it. Elsewhere, `tid` and `oid` may mean anything.
pub(super) fn directory(claims: &Value) -> Option<&str> {
    let issuer = claims["iss"].as_str()?;
    id(claims, "tid").filter(|tid| {
        issuer.ends_with(&format!("/{tid}/v2.0"))
            || issuer == format!("https://sts.windows.net/{tid}/")
    })
}

/// What names a user for every client. Entra gives each client another `sub`.
pub(super) fn object_id(claims: &Value) -> Option<String> {
    Some(format!("{}/{}", directory(claims)?, id(claims, "oid")?))
}

fn id<'a>(claims: &'a Value, name: &str) -> Option<&'a str> {
    claims[name].as_str().filter(|id| {
        (1..=ID_LEN_MAX).contains(&id.len())
            && id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    })
}
