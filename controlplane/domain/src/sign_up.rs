//! Who may sign up, and what the new organization is called.

use std::time::Duration;

use tessera_tenancy::{PlanSlug, TenantSlug, encode_hex};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::text::{Violation, check_slug};
use crate::user::{Allowance, EmailAddress};

/// The most sign-ups in 24 hours that the operator can allow.
pub const SIGN_UPS_PER_DAY_MAX: u32 = 1_000;
/// The most plans that a new organization may choose besides the first one. The console compares 20.
pub const OTHER_PLANS_MAX: usize = 19;
/// The most domains that can be allowed.
pub const MAIL_DOMAINS_MAX: usize = 100;
/// The longest domain (RFC 1035, 2.3.4).
pub const MAIL_DOMAIN_LEN_MAX: usize = 253;
/// The most characters that a slug takes from the name of its organization.
const SLUG_STEM_LEN_MAX: usize = 40;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Mails about sign-up to one mailbox, so that strangers cannot flood it.
pub const MAILS_PER_MAILBOX: Allowance = Allowance {
    count: 3,
    within: DAY,
};
/// Requests to sign up from one network address, so that one stranger cannot use up the sign-ups of a day.
pub const SIGN_UPS_PER_ADDRESS: Allowance = Allowance {
    count: 20,
    within: DAY,
};

/// What the operator has set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignUpRules {
    /// Whether sign-up is open.
    pub is_enabled: bool,
    /// The first plan that a new organization may choose.
    pub plan: PlanSlug,
    /// The others.
    pub other_plans: Vec<PlanSlug>,
    /// In lower case. If there is none, every domain is allowed.
    pub mail_domains: Vec<String>,
    /// The most sign-ups in 24 hours.
    pub sign_ups_per_day: u32,
}

/// Why somebody may not sign up.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SignUpRefused {
    /// The operator has not opened it.
    #[error("sign-up is closed; ask for an invitation")]
    Closed,
    /// The address has another domain than those allowed.
    #[error("sign-up is closed to addresses at {0}; use another address, or ask for an invitation")]
    Domain(String),
}

impl SignUpRules {
    /// Whether the owner of this address may sign up.
    pub fn admit(&self, email: &EmailAddress) -> Result<(), SignUpRefused> {
        let domain = email.domain();
        if !self.is_enabled {
            Err(SignUpRefused::Closed)
        } else if self.mail_domains.is_empty()
            || self.mail_domains.iter().any(|allowed| allowed == domain)
        {
            Ok(())
        } else {
            Err(SignUpRefused::Domain(domain.to_owned()))
        }
    }

    /// All plans that a new organization may choose, each once.
    pub fn plans(&self) -> Vec<PlanSlug> {
        let others = self.other_plans.iter().filter(|plan| **plan != self.plan);
        [&self.plan].into_iter().chain(others).cloned().collect()
    }

    /// The sign-ups of the whole installation.
    pub const fn allowance(&self) -> Allowance {
        Allowance {
            count: self.sign_ups_per_day,
            within: DAY,
        }
    }

    /// What is wrong with the numbers of these rules, as members of a body.
    pub fn violations(&self) -> Vec<Violation> {
        let mut violations = Vec::new();
        let (domains, per_day) = (self.mail_domains.len(), self.sign_ups_per_day);
        if domains > MAIL_DOMAINS_MAX {
            let detail = format!("must have at most {MAIL_DOMAINS_MAX} domains, has {domains}");
            violations.push(Violation::new("/mail_domains", "too_many", detail));
        }
        if !(1..=SIGN_UPS_PER_DAY_MAX).contains(&per_day) {
            let detail = format!("must be from 1 to {SIGN_UPS_PER_DAY_MAX}; is {per_day}");
            violations.push(Violation::new("/sign_ups_per_day", "invalid_value", detail));
        }
        violations
    }
}

/// A domain of mail addresses.
pub fn check_mail_domain(pointer: &str, text: &str) -> Result<(), Violation> {
    let is_inner = |c: char| c == '.' || c == '-';
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || is_inner(c);
    if (1..=MAIL_DOMAIN_LEN_MAX).contains(&text.len())
        && text.chars().all(is_allowed)
        && text.trim_matches(is_inner) == text
    {
        return Ok(());
    }
    let detail = format!(
        "must be a domain in lower case such as example.com, with at most {MAIL_DOMAIN_LEN_MAX} characters"
    );
    Err(Violation::new(pointer, "invalid_domain", detail))
}

/// What the spellings of one mailbox have in common. Many mail services ignore dots, and what follows a `+`.
pub fn mailbox_of(email: &EmailAddress) -> String {
    let untagged = email.local_part().split('+').next().unwrap_or_default();
    format!("{}@{}", untagged.replace('.', ""), email.domain())
}

/// The slugs to try for an organization of this name: first without the random suffix, then with it.
pub fn slugs_for(name: &str, random: [u8; 4]) -> impl Iterator<Item = TenantSlug> {
    let name = without_accents(name);
    let words = name.split(|c: char| !c.is_ascii_alphanumeric());
    let joined = words
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join("-");
    let from_letter = joined.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
    let stem: String = from_letter.chars().take(SLUG_STEM_LEN_MAX).collect();
    let stem = stem.trim_end_matches('-');
    let suffixed = format!(
        "{}-{}",
        if stem.is_empty() { "org" } else { stem },
        encode_hex(&random)
    );
    [stem.to_owned(), suffixed]
        .into_iter()
        .filter_map(|slug| check_slug("", &slug).ok())
}

/// The name in lower case, and its Latin letters in ASCII.
fn without_accents(name: &str) -> String {
    // Unicode does not decompose these.
    const SPELLINGS: [(char, &str); 7] = [
        ('ß', "ss"),
        ('æ', "ae"),
        ('œ', "oe"),
        ('ø', "o"),
        ('ł', "l"),
        ('đ', "d"),
        ('ı', "i"),
    ];
    let bare: String = name.nfkd().filter(|c| !is_combining_mark(*c)).collect();
    SPELLINGS
        .iter()
        .fold(bare.to_lowercase(), |name, (letter, spelling)| {
            name.replace(*letter, spelling)
        })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn email(text: &str) -> EmailAddress {
        text.parse().unwrap()
    }

    #[test]
    fn only_the_allowed_domains_themselves_may_sign_up() {
        let mut rules = SignUpRules {
            other_plans: Vec::new(),
            is_enabled: true,
            plan: "free".parse().unwrap(),
            mail_domains: Vec::new(),
            sign_ups_per_day: 1,
        };
        assert_eq!(rules.admit(&email("a@any.example")), Ok(()));
        rules.mail_domains.push("acme.example".to_owned());
        assert_eq!(rules.admit(&email("a@ACME.example")), Ok(()));
        for other in [
            "a@not-acme.example",
            "a@sub.acme.example",
            "acme.example@other.example",
        ] {
            assert!(
                matches!(rules.admit(&email(other)), Err(SignUpRefused::Domain(_))),
                "{other}"
            );
        }
        rules.is_enabled = false;
        assert_eq!(
            rules.admit(&email("a@acme.example")),
            Err(SignUpRefused::Closed)
        );
    }

    #[test]
    fn spellings_of_one_mailbox_are_counted_together() {
        for spelling in [
            "ada@example.com",
            "A.D.A@example.com",
            "ada+1+2@Example.com",
        ] {
            assert_eq!(mailbox_of(&email(spelling)), "ada@example.com");
        }
    }

    #[test]
    fn a_slug_is_made_of_the_letters_and_digits_of_the_name() {
        for (name, expected) in [
            ("Acme Corp.", &["acme-corp", "acme-corp-01020304"][..]),
            (
                "Müller & Größe",
                &["muller-grosse", "muller-grosse-01020304"],
            ),
            ("3D & Co", &["d-co", "d-co-01020304"]),
            ("Admin", &["admin-01020304"]),
            ("株式会社", &["org-01020304"]),
        ] {
            let slugs: Vec<String> = slugs_for(name, [1, 2, 3, 4])
                .map(|slug| slug.to_string())
                .collect();
            assert_eq!(slugs, expected);
        }
    }

    proptest! {
        #[test]
        fn every_name_has_a_slug_with_the_suffix(name in "[a-zA-Z0-9 .é-]{0,128}") {
            let last = slugs_for(&name, [0xff; 4]).last().unwrap();
            prop_assert!(last.as_str().ends_with("-ffffffff"));
        }
    }
}
