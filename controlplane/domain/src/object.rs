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

/// A token issuer with the texts of a body. Without algorithms it gets the usual ones. `former`: the one that it replaces.
pub fn check_token_issuer(
    mut issuer: TokenIssuer,
    former: Option<&TokenIssuer>,
) -> Result<TokenIssuer, Violation> {
    check_display("/issuer", &issuer.issuer, TEXT_LEN_MAX)?;
    check_display("/username_claim", &issuer.username_claim, TEXT_LEN_MAX)?;
    for (pointer, text) in [
        ("/audience", &issuer.audience),
        ("/client_id_claim", &issuer.client_id_claim),
        ("/policy_claim", &issuer.policy_claim),
    ] {
        if let Some(text) = text {
            check_display(pointer, text, TEXT_LEN_MAX)?;
        }
    }
    check_variable_claims(&issuer.variable_claims)?;
    if issuer.algorithms.is_empty() {
        issuer.algorithms = vec![TokenAlgorithm::RS256, TokenAlgorithm::ES256];
    }
    let is_secret = |algorithm: &TokenAlgorithm| SECRET_ALGORITHMS.contains(algorithm);
    if matches!(issuer.keys, TokenKeys::Url(_)) && issuer.algorithms.iter().any(is_secret) {
        let detail = "HS256, HS384 and HS512 need a secret key, which cannot be fetched from a URL: use `keys`";
        return Err(Violation::new("/algorithms", "algorithm_forbidden", detail));
    }
    issuer.any_audience = any_audience(&issuer, former)?;
    Ok(issuer)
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

/// The name of a claim that a policy can use.
pub fn check_variable_claim(pointer: &str, name: &str) -> Result<(), Violation> {
    if VariableSource::Claim.is_name(name) {
        return Ok(());
    }
    let detail = format!(
        "must have 1 to {} characters of A-Z a-z 0-9 . _ : -",
        Variable::NAME_LEN_MAX
    );
    Err(Violation::new(pointer, "invalid_value", detail))
}

/// An identity provider makes tokens for many applications, so its issuer refuses those of others by default.
fn any_audience(
    issuer: &TokenIssuer,
    former: Option<&TokenIssuer>,
) -> Result<Option<bool>, Violation> {
    // A script that writes a stored issuer again must not lock its devices out.
    let is_as_before =
        former.is_some_and(|former| former.lacks_audience() && former.issuer == issuer.issuer);
    match (&issuer.audience, issuer.any_audience) {
        (Some(_), Some(true)) => {
            let detail = "cannot be combined with `audience`";
            Err(Violation::new("/any_audience", "one_of_two", detail))
        }
        (Some(_), _) => Ok(None),
        (None, None) if issuer.lacks_audience() && !is_as_before => Ok(Some(false)),
        (None, given) => Ok(given),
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
            username_claim: String::new(),
            ..issuer
        };
        assert_eq!(
            check_token_issuer(nameless, None).unwrap_err().pointer,
            "/username_claim"
        );
    }
}
