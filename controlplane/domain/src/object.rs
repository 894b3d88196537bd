//! Token issuers, certificate authorities and webhooks: what a body may say of them.

use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};
use tessera_tenancy::{Variable, VariableSource};

use crate::text::{Violation, check_display};

/// Longest text that names an issuer, an audience, a claim or a type of events, in characters.
pub const TEXT_LEN_MAX: usize = 256;
/// Algorithms whose key is a secret.
const SECRET_ALGORITHMS: [TokenAlgorithm; 3] = [
    TokenAlgorithm::HS256,
    TokenAlgorithm::HS384,
    TokenAlgorithm::HS512,
];
/// Types of events that one webhook names.
pub const EVENTS_MAX: usize = 64;
/// How long an answer of a login webhook holds, unless it is said.
const CACHE_SECONDS_DEFAULT: u32 = 60;
/// The longest that it may hold: a day.
pub const CACHE_SECONDS_MAX: u32 = 86_400;
/// How long the former secret of a webhook still signs after a rotation, unless it is said: a day.
pub const OVERLAP_SECONDS_DEFAULT: u32 = 86_400;
/// The longest that it may sign: 30 days.
pub const OVERLAP_SECONDS_MAX: u32 = 30 * 86_400;

/// How long an answer of a login webhook holds.
pub fn check_cache_seconds(pointer: &str, seconds: Option<u32>) -> Result<u32, Violation> {
    let seconds = seconds.unwrap_or(CACHE_SECONDS_DEFAULT);
    if seconds <= CACHE_SECONDS_MAX {
        return Ok(seconds);
    }
    let detail = format!("must be at most {CACHE_SECONDS_MAX}, is {seconds}");
    Err(Violation::new(pointer, "too_large", detail))
}

/// The types of events that a webhook gets.
pub fn check_events(pointer: &str, events: &[String]) -> Result<(), Violation> {
    if events.len() > EVENTS_MAX {
        let detail = format!("must have at most {EVENTS_MAX} types, has {}", events.len());
        return Err(Violation::new(pointer, "too_many_events", detail));
    }
    for (at, event) in events.iter().enumerate() {
        check_display(&format!("{pointer}/{at}"), event, TEXT_LEN_MAX)?;
    }
    Ok(())
}

/// A token issuer with the texts of a body. What the body leaves out is absent or empty here, and is taken from `former`,
/// the issuer that it replaces.
pub fn check_token_issuer(
    mut issuer: TokenIssuer,
    former: Option<&TokenIssuer>,
) -> Result<TokenIssuer, Violation> {
    (issuer.audience, issuer.any_audience) = audience(&issuer, former)?;
    keep_omitted(&mut issuer, former);
    if !issuer.issuer.is_empty() {
        check_display("/issuer", &issuer.issuer, TEXT_LEN_MAX)?;
    }
    check_display("/username_claim", &issuer.username_claim, TEXT_LEN_MAX)?;
    for (pointer, text) in [
        ("/audience", &issuer.audience),
        ("/audience_claim", &issuer.audience_claim),
        ("/tenant_claim", &issuer.tenant_claim),
        ("/client_id_claim", &issuer.client_id_claim),
        ("/policy_claim", &issuer.policy_claim),
    ] {
        if let Some(text) = text {
            check_display(pointer, text, TEXT_LEN_MAX)?;
        }
    }
    check_variable_claims(&issuer.variable_claims)?;
    let is_secret = |algorithm: &TokenAlgorithm| SECRET_ALGORITHMS.contains(algorithm);
    if matches!(issuer.keys, TokenKeys::Url(_)) && issuer.algorithms.iter().any(is_secret) {
        let detail = "HS256, HS384 and HS512 need a secret key, which cannot be fetched from a URL: use `keys`, or name other algorithms";
        return Err(Violation::new("/algorithms", "algorithm_forbidden", detail));
    }
    Ok(issuer)
}

fn keep_omitted(issuer: &mut TokenIssuer, former: Option<&TokenIssuer>) {
    if issuer.algorithms.is_empty() {
        let usual = || vec![TokenAlgorithm::RS256, TokenAlgorithm::ES256];
        issuer.algorithms = former.map_or_else(usual, |former| former.algorithms.clone());
    }
    if issuer.username_claim.is_empty() {
        let claim = former.map_or("sub", |former| &former.username_claim);
        claim.clone_into(&mut issuer.username_claim);
    }
    issuer.client_id_claim = given_or_kept(
        issuer.client_id_claim.take(),
        former.and_then(|former| former.client_id_claim.as_deref()),
    );
    issuer.audience_claim = given_or_kept(
        issuer.audience_claim.take(),
        former.and_then(|former| former.audience_claim.as_deref()),
    );
    issuer.tenant_claim = given_or_kept(
        issuer.tenant_claim.take(),
        former.and_then(|former| former.tenant_claim.as_deref()),
    );
    issuer.policy_claim = given_or_kept(
        issuer.policy_claim.take(),
        former.and_then(|former| former.policy_claim.as_deref()),
    );
}

/// An optional text after an update. Only an empty text removes it: clients send null for what they were not given.
pub fn given_or_kept(given: Option<String>, former: Option<&str>) -> Option<String> {
    let text = given.or_else(|| former.map(str::to_owned));
    text.filter(|text| !text.is_empty())
}

fn check_variable_claims(claims: &[String]) -> Result<(), Violation> {
    let (count, max) = (claims.len(), TokenIssuer::VARIABLE_CLAIMS_MAX);
    if count > max {
        let detail = format!("must have at most {max} claims, has {count}");
        return Err(Violation::new("/variable_claims", "too_long", detail));
    }
    let mut each = claims.iter().enumerate();
    each.try_for_each(|(at, name)| check_variable_claim(&format!("/variable_claims/{at}"), name))
}

/// A claim that a policy can use: `NAME`, or `NAME=CLAIM`.
pub fn check_variable_claim(pointer: &str, entry: &str) -> Result<(), Violation> {
    let (name, claim) = entry.split_once('=').unwrap_or((entry, entry));
    if VariableSource::Claim.is_name(name) {
        check_display(pointer, claim, TEXT_LEN_MAX)?;
        return check_display(pointer, entry, TEXT_LEN_MAX);
    }
    let detail = format!(
        "must have 1 to {} characters of A-Z a-z 0-9 . _ : -, or be such a name for another claim: NAME=CLAIM",
        Variable::NAME_LEN_MAX
    );
    Err(Violation::new(pointer, "invalid_value", detail))
}

/// The members `audience` and `any_audience`. The same keys often sign tokens for many applications, so an issuer refuses
/// those of others by default.
fn audience(
    issuer: &TokenIssuer,
    former: Option<&TokenIssuer>,
) -> Result<(Option<String>, Option<bool>), Violation> {
    let is_any = issuer.any_audience == Some(true);
    let kept = former.and_then(|former| former.audience.as_deref());
    match given_or_kept(issuer.audience.clone(), kept.filter(|_| !is_any)) {
        Some(_) if is_any => {
            let detail = "cannot be combined with `audience`";
            Err(Violation::new("/any_audience", "one_of_two", detail))
        }
        Some(audience) => Ok((Some(audience), None)),
        None => {
            // A script that writes a stored issuer again must not lock its devices out.
            let same = former.filter(|former| kept.is_none() && former.issuer == issuer.issuer);
            let unless_given = same.map_or(Some(false), |former| former.any_audience);
            Ok((None, issuer.any_audience.or(unless_given)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::Policy;

    #[test]
    fn a_public_address_holds_no_secret_keys() {
        let issuer = TokenIssuer {
            name: "main".parse().unwrap(),
            issuer: "https://login.example.com".into(),
            audience: None,
            any_audience: None,
            keys: TokenKeys::Url("https://login.example.com/keys".into()),
            algorithms: Vec::new(),
            username_claim: "sub".into(),
            client_id_claim: None,
            policy_claim: None,
            variable_claims: Vec::new(),
            audience_claim: None,
            tenant_claim: None,
            precedence: None,
            policy: Policy::AllowAll,
        };
        let checked = check_token_issuer(issuer.clone(), None).unwrap();
        assert_eq!(
            checked.algorithms,
            [TokenAlgorithm::RS256, TokenAlgorithm::ES256]
        );
        let secret = TokenIssuer {
            algorithms: vec![TokenAlgorithm::HS256],
            ..issuer.clone()
        };
        assert_eq!(
            check_token_issuer(secret, None).unwrap_err().code,
            "algorithm_forbidden"
        );
        let nameless = TokenIssuer {
            username_claim: " ".into(),
            ..issuer
        };
        assert_eq!(
            check_token_issuer(nameless, None).unwrap_err().pointer,
            "/username_claim"
        );
    }
}
