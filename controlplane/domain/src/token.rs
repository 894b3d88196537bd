//! Short-lived tokens that the control plane signs for browsers and apps.
//!
//! Nodes verify them like any other token, with an ordinary token issuer of the tenant. That issuer is named `tessera`. If
//! the tenant uses this name for an issuer that cannot sign them, it is `tessera-2`, and so on.

use serde_json::json;
use tessera_login_methods::token::{
    SHARED_KEY_LEN_MIN, TokenVerifier, audience_of, shared_key_set,
};
use tessera_tenancy::object::{TokenAlgorithm, TokenIssuer, TokenKeys};
use tessera_tenancy::{DeviceUsername, ObjectId, ObjectName, Policy, Statements, TenantSlug};

use crate::text::Violation;

/// How long a token is valid, unless the request says it.
pub const LIFETIME_SECONDS_DEFAULT: u32 = 900;
/// The shortest time for which a token is valid.
pub const LIFETIME_SECONDS_MIN: u32 = 60;
/// The longest one: a day.
pub const LIFETIME_SECONDS_MAX: u32 = 86_400;

/// The name of the issuer, and the id of its key.
const NAME: &str = "tessera";

/// What a token says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenClaims {
    /// Who its holder is.
    pub username: DeviceUsername,
    /// What its holder may do, if the issuer's policy allows it too.
    pub statements: Statements,
    /// When it is signed, in Unix time.
    pub issued_at: u64,
    /// When it expires, in Unix time.
    pub expires_at: u64,
}

/// All token issuers of one tenant.
#[derive(Debug)]
pub struct Issuers<'a> {
    /// Whose they are.
    pub tenant: &'a TenantSlug,
    /// By name.
    pub all: Vec<&'a TokenIssuer>,
}

/// How long a token is valid.
pub fn check_lifetime(pointer: &str, seconds: Option<u32>) -> Result<u32, Violation> {
    let seconds = seconds.unwrap_or(LIFETIME_SECONDS_DEFAULT);
    let code = match seconds {
        ..LIFETIME_SECONDS_MIN => "too_small",
        LIFETIME_SECONDS_MIN..=LIFETIME_SECONDS_MAX => return Ok(seconds),
        _ => "too_large",
    };
    let detail = format!("must be {LIFETIME_SECONDS_MIN} to {LIFETIME_SECONDS_MAX}, is {seconds}");
    Err(Violation::new(pointer, code, detail))
}

impl Issuers<'_> {
    /// A token, and the index of the issuer that has signed it. `None`: the tenant needs a [new one](Self::new_issuer).
    pub fn sign(&self, claims: &TokenClaims) -> Option<(usize, String)> {
        let issuers = self.all.iter().enumerate();
        issuers
            .filter(|(_, issuer)| own_number(issuer).is_some())
            .find_map(|(index, issuer)| Some((index, self.sign_with(issuer, claims)?)))
    }

    /// An issuer that can sign tokens, with the first free name. `None`: every name is taken.
    ///
    /// It gets the policy of the last issuer that has one of these names and a policy. Otherwise a tenant that has narrowed that policy,
    /// and by mistake changed something else, would get wider tokens.
    pub fn new_issuer(&self, id: ObjectId, key: &[u8; SHARED_KEY_LEN_MIN]) -> Option<TokenIssuer> {
        let further = (2..=self.all.len() + 1).map(|number| format!("{NAME}-{number}"));
        let mut names = std::iter::once(NAME.to_owned()).chain(further);
        let name = names.find(|name| self.all.iter().all(|one| one.name.as_str() != name))?;
        let narrowed = self
            .all
            .iter()
            .filter(|issuer| issuer.policy != Policy::AllowAll);
        let former = narrowed.filter(|issuer| own_number(issuer).is_some());
        let former = former.max_by_key(|issuer| own_number(issuer));
        let policy = former.map_or(Policy::AllowAll, |former| former.policy.clone());
        Some(self.signer(name.parse().ok()?, policy, id, key))
    }

    /// What takes the place of an issuer that is deleted, if that one signs the tokens and limits them with a policy. To delete
    /// it revokes its tokens, and must not widen the next ones.
    pub fn successor(
        &self,
        deleted: &ObjectName,
        id: ObjectId,
        key: &[u8; SHARED_KEY_LEN_MIN],
    ) -> Option<TokenIssuer> {
        let any_claims = TokenClaims {
            username: NAME.parse().ok()?,
            statements: Statements::default(),
            issued_at: 0,
            expires_at: LIFETIME_SECONDS_DEFAULT.into(),
        };
        let signing = self.all.get(self.sign(&any_claims)?.0)?;
        (signing.name == *deleted && signing.policy != Policy::AllowAll)
            .then(|| self.signer(deleted.clone(), signing.policy.clone(), id, key))
    }

    fn signer(
        &self,
        name: ObjectName,
        policy: Policy,
        id: ObjectId,
        key: &[u8; SHARED_KEY_LEN_MIN],
    ) -> TokenIssuer {
        TokenIssuer {
            name,
            issuer: format!("{NAME}:{id}"),
            audience: Some(audience_of(self.tenant.as_str())),
            any_audience: None,
            keys: TokenKeys::Inline(shared_key_set(NAME, key)),
            algorithms: vec![TokenAlgorithm::HS256],
            username_claim: "sub".to_owned(),
            client_id_claim: None,
            policy_claim: Some("statements".to_owned()),
            variable_claims: Vec::new(),
            audience_claim: None,
            tenant_claim: None,
            precedence: None,
            policy,
        }
    }

    /// The tenant may change an issuer in any way, so the token is verified here as a node will do it.
    fn sign_with(&self, issuer: &TokenIssuer, claims: &TokenClaims) -> Option<String> {
        let (TokenKeys::Inline(keys), Some(policy_claim)) = (&issuer.keys, &issuer.policy_claim)
        else {
            return None;
        };
        // With another audience, the key may also open other applications or tenants.
        let tenant = self.tenant.as_str();
        let is_for_tenant = issuer.audience == Some(audience_of(tenant));
        // A node tries each issuer with this `iss`, and another one could ignore the statements.
        let namesakes = self
            .all
            .iter()
            .filter(|other| other.issuer == issuer.issuer);
        if !is_for_tenant || namesakes.count() > 1 {
            return None;
        }
        let mut payload = json!({"iss": issuer.issuer, "aud": issuer.audience,
            "iat": claims.issued_at, "exp": claims.expires_at});
        payload[&issuer.username_claim] = json!(claims.username);
        payload[policy_claim] = json!(claims.statements);
        let verifier = TokenVerifier::new(issuer, keys).ok()?;
        let token = verifier.sign(&payload)?;
        let verified = verifier.verify(&token, tenant, claims.issued_at).ok()?;
        let says_all = verified.username == claims.username
            && verified.policy.as_ref() == Some(&claims.statements);
        says_all.then_some(token)
    }
}

/// The number in a name such as `tessera-2`, and 1 for `tessera`. `None`: it has another name.
fn own_number(issuer: &TokenIssuer) -> Option<u16> {
    let name = issuer.name.as_str();
    match name.split_once('-') {
        Some((first, number)) => number.parse().ok().filter(|_| first == NAME),
        None => (name == NAME).then_some(1),
    }
}

#[cfg(test)]
mod tests {
    use tessera_login_methods::token::{LEEWAY_SECONDS, TokenError, VerifiedToken};

    use super::*;

    const NOW: u64 = 1_800_000_000;

    fn claims() -> TokenClaims {
        let statements = json!([{"effect": "allow", "actions": ["publish"], "topics": ["up/#"]}]);
        TokenClaims {
            username: "phone".parse().unwrap(),
            statements: serde_json::from_value(statements).unwrap(),
            issued_at: NOW,
            expires_at: NOW + 60,
        }
    }

    fn with<T>(tenant: &str, all: &[&TokenIssuer], act: impl FnOnce(Issuers<'_>) -> T) -> T {
        act(Issuers {
            tenant: &tenant.parse().unwrap(),
            all: all.to_vec(),
        })
    }

    fn new_issuer(tenant: &str, all: &[&TokenIssuer], random: u8) -> TokenIssuer {
        let id = ObjectId::from_bytes([random; 16]);
        with(tenant, all, |issuers| issuers.new_issuer(id, &[random; 32])).unwrap()
    }

    fn sign(all: &[&TokenIssuer]) -> Option<(usize, String)> {
        with("acme", all, |issuers| issuers.sign(&claims()))
    }

    fn verifier_of(issuer: &TokenIssuer) -> TokenVerifier {
        let TokenKeys::Inline(keys) = &issuer.keys else {
            panic!("a new issuer has its keys")
        };
        TokenVerifier::new(issuer, keys).unwrap()
    }

    fn verify(
        issuer: &TokenIssuer,
        tenant: &str,
        token: &str,
    ) -> Result<VerifiedToken, TokenError> {
        verifier_of(issuer).verify(token, tenant, NOW)
    }

    #[test]
    fn a_token_says_what_was_asked_to_its_tenant_only() {
        assert_eq!(sign(&[]), None);
        let issuer = new_issuer("acme", &[], 1);
        let (_, token) = sign(&[&issuer]).unwrap();
        let expected = VerifiedToken {
            claims: tessera_tenancy::NamedValues::new(),
            username: claims().username,
            client_id: None,
            policy: Some(claims().statements),
            expires_at_seconds: NOW + 60 + LEEWAY_SECONDS,
        };
        assert_eq!(verify(&issuer, "acme", &token), Ok(expected));
        let same_key = new_issuer("other", &[], 1);
        assert_eq!(
            verify(&same_key, "other", &token),
            Err(TokenError::Audience)
        );
        let same_slug = new_issuer("acme", &[], 2);
        assert_eq!(
            verify(&same_slug, "acme", &token),
            Err(TokenError::Signature)
        );
    }

    #[test]
    fn an_issuer_that_would_not_enforce_the_claims_passes_its_policy_to_a_new_one() {
        let changes: [fn(&mut TokenIssuer); 8] = [
            |issuer| issuer.policy_claim = None,
            |issuer| issuer.policy_claim = Some("sub".to_owned()),
            |issuer| issuer.username_claim = "exp".to_owned(),
            |issuer| issuer.client_id_claim = Some("client".to_owned()),
            |issuer| issuer.audience = None,
            |issuer| issuer.audience = Some("tessera:other".to_owned()),
            |issuer| issuer.algorithms = vec![TokenAlgorithm::HS512],
            |issuer| issuer.keys = TokenKeys::Url("https://example.com/keys".to_owned()),
        ];
        for change in changes {
            let mut own = new_issuer("acme", &[], 1);
            own.policy = Policy::Statements(Statements::default());
            change(&mut own);
            assert_eq!(sign(&[&own]), None, "{own:?}");
            let new = new_issuer("acme", &[&own], 2);
            assert_eq!((new.name.as_str(), &new.policy), ("tessera-2", &own.policy));
            assert_eq!(sign(&[&own, &new]).unwrap().0, 1);
        }
    }

    #[test]
    fn an_issuer_of_another_name_never_signs_and_must_not_accept_the_token() {
        let own = new_issuer("acme", &[], 1);
        let copy = TokenIssuer {
            name: "tessera-app".parse().unwrap(),
            ..own.clone()
        };
        assert_eq!(sign(&[&copy]), None);
        assert_eq!(sign(&[&own, &copy]), None);
    }
}
