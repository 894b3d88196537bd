//! What the claims of a provider say of a person, and how far the mail address among them can be believed.

use serde_json::Value;
use tessera_store::ProviderSettings;

use super::entra;

/// Google has one issuer for all companies, and for private accounts.
pub(crate) const GOOGLE_ISSUER: &str = "https://accounts.google.com";
/// The domains whose mailboxes Google runs for private accounts.
const GMAIL_DOMAINS: [&str; 2] = ["gmail.com", "googlemail.com"];

/// Somebody for whom a provider has vouched.
#[derive(Debug)]
pub(crate) struct Person {
    pub(crate) subject: String,
    /// A second name at the issuer, which outlasts a change of the client.
    pub(crate) object_id: Option<String>,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    pub(crate) email_trust: EmailTrust,
    /// The claim `hd`, in lower case.
    pub(crate) hosted_domain: Option<String>,
}

/// How far an address can be believed, the least first. None of these opens an account that exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EmailTrust {
    /// Anybody may have chosen it.
    Unverified,
    /// The one directory of Entra that the operator has entered lists it, and says no more.
    Listed,
    /// Mail once reached the person there. A private Google account keeps the address of a former employer.
    OnceVerified,
    /// It is the person's.
    Verified,
}

impl Person {
    /// Reads the claims of a verified ID `token`. `profile` has the address: it is the token, or the `UserInfo` of its subject.
    pub(super) fn read(
        provider: &ProviderSettings,
        subject: &str,
        token: &Value,
        profile: &Value,
    ) -> Self {
        let directory = entra::directory(token);
        // An account of Entra without a mailbox has only the name with which it signs in.
        let sign_in_name = directory.and_then(|_| token["preferred_username"].as_str());
        let name = profile["name"].as_str().or_else(|| token["name"].as_str());
        Self {
            subject: match directory.filter(|_| admits_all_directories(provider, token)) {
                Some(directory) => format!("{directory}/{subject}"),
                None => subject.to_owned(),
            },
            object_id: entra::object_id(token),
            name: name.map(str::to_owned),
            email: profile["email"]
                .as_str()
                .or(sign_in_name)
                .map(str::to_owned),
            email_trust: email_trust(provider, token, profile),
            hosted_domain: token["hd"].as_str().map(str::to_ascii_lowercase),
        }
    }

    /// Whether the provider admits the person's domain of Google Workspace.
    pub(super) fn has_admitted_domain(&self, provider: &ProviderSettings) -> bool {
        let admitted = &provider.hosted_domains;
        let is_bound_google = provider.organization.is_some() && provider.issuer == GOOGLE_ISSUER;
        match &self.hosted_domain {
            Some(domain) => admitted.is_empty() || admitted.contains(domain),
            None => admitted.is_empty() && !is_bound_google,
        }
    }
}

/// Whether a response of `UserInfo` has an address, and is about the subject of the ID token.
pub(super) fn has_address_of(user_info: &Value, subject: &str) -> bool {
    user_info["sub"].as_str() == Some(subject) && user_info["email"].is_string()
}

fn email_trust(provider: &ProviderSettings, token: &Value, profile: &Value) -> EmailTrust {
    let is_entra = entra::directory(token).is_some();
    let is_open_to_all = admits_all_directories(provider, token);
    let email = profile["email"].as_str();
    let verdict = match (email, is_entra) {
        (None, _) => None,
        // With `xms_edov`, Entra says whether the directory owns the domain of the token's address.
        (Some(_), true) if token["email"] == profile["email"] && !token["xms_edov"].is_null() => {
            truth(&token["xms_edov"])
        }
        (Some(_), _) => truth(&profile["email_verified"]),
    };
    let domain = email
        .and_then(|email| email.rsplit('@').next())
        .unwrap_or_default();
    let is_private_google = provider.issuer == GOOGLE_ISSUER
        && !token["hd"].is_string()
        && !GMAIL_DOMAINS.contains(&domain);
    match verdict {
        Some(true) if is_private_google => EmailTrust::OnceVerified,
        Some(true) => EmailTrust::Verified,
        _ if is_open_to_all || is_private_google => EmailTrust::Unverified,
        _ if provider.trusts_email => EmailTrust::Verified,
        None if is_entra => EmailTrust::Listed,
        Some(false) | None => EmailTrust::Unverified,
    }
}

/// Only then does a verified token have another issuer than the provider.
fn admits_all_directories(provider: &ProviderSettings, token: &Value) -> bool {
    token["iss"].as_str() != Some(provider.issuer.as_str())
}

/// Some providers write a truth value as a text. `None` if the claim is missing.
fn truth(claim: &Value) -> Option<bool> {
    let is_true = claim.as_bool() == Some(true) || matches!(claim.as_str(), Some("true" | "1"));
    (!claim.is_null()).then_some(is_true)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tessera_tenancy::OrganizationId;

    use super::*;

    #[test]
    fn user_info_counts_only_for_its_own_subject() {
        let user_info = json!({"sub": "ada", "email": "ada@example.com"});
        assert!(has_address_of(&user_info, "ada"));
        assert!(!has_address_of(&user_info, "eve"));
    }

    #[test]
    fn a_truth_value_may_be_a_text() {
        for (claim, expected) in [
            (json!(true), Some(true)),
            (json!("true"), Some(true)),
            (json!(false), Some(false)),
            (json!("false"), Some(false)),
            (Value::Null, None),
        ] {
            assert_eq!(truth(&claim), expected, "{claim}");
        }
    }

    #[test]
    fn a_private_google_account_does_not_speak_for_a_company() {
        let google = ProviderSettings {
            name: "google".parse().unwrap(),
            display_name: String::new(),
            issuer: GOOGLE_ISSUER.to_owned(),
            client_id: String::new(),
            client_secret: String::new(),
            organization: Some(OrganizationId::from_bytes([1; 16])),
            hosted_domains: Vec::new(),
            trusts_email: true,
        };
        for (email, domain, trust) in [
            ("ada@example.com", Some("example.com"), EmailTrust::Verified),
            ("ada@example.com", None, EmailTrust::OnceVerified),
            ("ada@gmail.com", None, EmailTrust::Verified),
        ] {
            let token =
                json!({"iss": GOOGLE_ISSUER, "email": email, "email_verified": true, "hd": domain});
            let person = Person::read(&google, "1", &token, &token);
            assert_eq!(person.email_trust, trust, "{token}");
            assert_eq!(person.has_admitted_domain(&google), domain.is_some());
        }
    }
}
