//! Texts that callers choose: labels, names for people, slugs that are reserved.

use tessera_tenancy::names::{USERNAME_LEN_MAX, is_invisible};
use tessera_tenancy::{
    CredentialId, DeviceUsername, NameError, OrganizationId, PlanSlug, TenantSlug,
};

/// Labels of one tenant.
pub const LABELS_MAX: usize = 32;
/// Longest key of a label, in characters.
pub const LABEL_KEY_LEN_MAX: usize = 63;
/// Longest value of a label, in characters.
pub const LABEL_VALUE_LEN_MAX: usize = 256;
/// Longest name for people, in characters.
pub const NAME_LEN_MAX: usize = 128;
/// Longest reason for an override, in characters.
pub const REASON_LEN_MAX: usize = 256;

/// Longest postal address, in characters.
pub const ADDRESS_LEN_MAX: usize = 512;

/// Shortest password that a customer chooses, in characters.
pub const PASSWORD_LEN_MIN: usize = 8;
/// Longest password that a customer chooses, in characters.
pub const PASSWORD_LEN_MAX: usize = 128;

/// Slugs that would be mistaken for the product's own hosts and user names.
pub(crate) const RESERVED: &[&str] = &[
    "admin",
    "api",
    "console",
    "docs",
    "health",
    "internal",
    "localhost",
    "metrics",
    "mqtt",
    "mqtts",
    "platform",
    "root",
    "status",
    "support",
    "system",
    "tessera",
    "www",
];

/// One member of a body that a rule refuses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// Where it stands (RFC 6901).
    pub pointer: String,
    /// A stable word.
    pub code: &'static str,
    /// What is wrong with it.
    pub detail: String,
}

impl Violation {
    /// A violation at `pointer`.
    pub fn new(pointer: impl Into<String>, code: &'static str, detail: impl Into<String>) -> Self {
        Self {
            pointer: pointer.into(),
            code,
            detail: detail.into(),
        }
    }
}

/// A slug for a new tenant or organization.
pub fn check_slug(pointer: &str, text: &str) -> Result<TenantSlug, Violation> {
    let slug = text.parse().map_err(|error| {
        let mut violation = name(pointer, &error);
        // Released nodes and SDKs cannot read such a slug. It is usually the caller's own id of its customer.
        if text.starts_with(|first: char| first.is_ascii_digit()) {
            let advice =
                "; to use a number or a UUID, put a prefix of your own before it, as in `acme-42`";
            violation.detail.push_str(advice);
        }
        violation
    })?;
    if RESERVED.contains(&text) {
        let detail = format!("must not be '{text}', which is reserved");
        return Err(Violation::new(pointer, "slug_reserved", detail));
    }
    Ok(slug)
}

/// A plan's slug, by its form only.
pub fn check_plan(pointer: &str, text: &str) -> Result<PlanSlug, Violation> {
    text.parse().map_err(|error| name(pointer, &error))
}

/// A user name for a new credential. It becomes a segment of paths, which take ids too: one that reads
/// as an id is refused, and so are `.` and `..`, which clients resolve before they send a path.
pub fn check_username(pointer: &str, text: &str) -> Result<DeviceUsername, Violation> {
    let username = text.parse().map_err(|error| name(pointer, &error))?;
    if text.parse::<CredentialId>().is_ok() {
        let detail = "must not look like a credential ID";
        return Err(Violation::new(pointer, "looks_like_id", detail));
    }
    if matches!(text, "." | "..") {
        let detail = "must not be `.` or `..`, which have a special meaning in URLs";
        return Err(Violation::new(pointer, "looks_like_path", detail));
    }
    Ok(username)
}

/// What a name in a list must begin with; it may be empty.
pub fn check_prefix(pointer: &str, text: &str) -> Result<(), Violation> {
    check_visible(pointer, text, USERNAME_LEN_MAX)
}

/// The id or slug of an organization, by its form only.
pub fn check_organization(pointer: &str, text: &str) -> Result<(), Violation> {
    if text.parse::<OrganizationId>().is_ok() || text.parse::<TenantSlug>().is_ok() {
        return Ok(());
    }
    let detail = "must be the id or the slug of an organization";
    Err(Violation::new(pointer, "unknown_organization", detail))
}

/// A text for people: not empty, bounded, nothing invisible in it.
pub fn check_display(pointer: &str, text: &str, len_max: usize) -> Result<(), Violation> {
    if text.trim().is_empty() {
        return Err(Violation::new(pointer, "empty", "must not be empty"));
    }
    check_visible(pointer, text, len_max)
}

/// A postal address: a text for people that may have line feeds.
pub fn check_address(pointer: &str, text: &str) -> Result<(), Violation> {
    check_display(pointer, &text.replace('\n', " "), ADDRESS_LEN_MAX)
}

/// The key of a label.
pub fn check_label_key(pointer: &str, key: &str) -> Result<(), Violation> {
    let first = |c: char| c.is_ascii_lowercase();
    let rest = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-".contains(c);
    let formed = key
        .chars()
        .enumerate()
        .all(|(at, c)| if at == 0 { first(c) } else { rest(c) });
    if key.is_empty() || key.len() > LABEL_KEY_LEN_MAX || !formed {
        let detail = format!(
            "the name of a label must have 1 to {LABEL_KEY_LEN_MAX} characters of a-z 0-9 . _ - and \
             begin with a letter"
        );
        return Err(Violation::new(pointer, "invalid_label_key", detail));
    }
    Ok(())
}

/// The value of a label; it may be empty.
pub fn check_label_value(pointer: &str, value: &str) -> Result<(), Violation> {
    check_visible(pointer, value, LABEL_VALUE_LEN_MAX)
}

/// A password that a customer chooses. The refusal does not repeat it.
pub fn check_password(pointer: &str, text: &str) -> Result<(), Violation> {
    let len = text.chars().count();
    if len < PASSWORD_LEN_MIN {
        let detail = format!("must have at least {PASSWORD_LEN_MIN} characters, has {len}");
        return Err(Violation::new(pointer, "too_short", detail));
    }
    check_visible(pointer, text, PASSWORD_LEN_MAX)
}

/// How many labels one tenant has.
pub fn check_label_count(pointer: &str, count: usize) -> Result<(), Violation> {
    if count > LABELS_MAX {
        let detail = format!("must have at most {LABELS_MAX} labels, has {count}");
        return Err(Violation::new(pointer, "too_many_labels", detail));
    }
    Ok(())
}

/// `pointer` with one more member (RFC 6901, section 3).
pub fn member(pointer: &str, name: &str) -> String {
    format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"))
}

fn check_visible(pointer: &str, text: &str, len_max: usize) -> Result<(), Violation> {
    let len = text.chars().count();
    if len > len_max {
        let detail = format!("must have at most {len_max} characters, has {len}");
        return Err(Violation::new(pointer, "too_long", detail));
    }
    match text.chars().find(|c| is_invisible(*c)) {
        None => Ok(()),
        Some(found) => {
            let detail = format!(
                "must not contain the invisible character U+{:04X}",
                u32::from(found)
            );
            Err(Violation::new(pointer, "invisible_character", detail))
        }
    }
}

fn name(pointer: &str, error: &NameError) -> Violation {
    match error {
        NameError::Length { .. } => Violation::new(pointer, "invalid_length", error.to_string()),
        NameError::Character { found, at, allowed } => {
            let detail = format!(
                "must not contain {found:?} at position {}; allowed: {allowed}",
                at + 1
            );
            Violation::new(pointer, "invalid_character", detail)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_slugs_are_refused_by_name() {
        let violation = check_slug("/slug", "admin").unwrap_err();
        assert_eq!(violation.code, "slug_reserved");
        assert!(violation.detail.contains("'admin'"), "{}", violation.detail);
        assert!(check_slug("/slug", "demo").is_ok());
    }

    #[test]
    fn hostile_names_are_refused() {
        let long = "a".repeat(10_240);
        for text in [
            "",
            " ",
            "a\0b",
            "a\r\nb",
            "\u{202e}evil",
            "zero\u{200b}width",
            &long,
        ] {
            assert!(
                check_display("/name", text, NAME_LEN_MAX).is_err(),
                "{text:?}"
            );
        }
        for text in ["Acme", "Müller & Söhne", "東京ガス", "ci (staging)"] {
            assert_eq!(
                check_display("/name", text, NAME_LEN_MAX),
                Ok(()),
                "{text:?}"
            );
        }
    }

    #[test]
    fn label_keys_are_plain() {
        for key in ["env", "a.b-c_d9"] {
            assert_eq!(check_label_key("", key), Ok(()));
        }
        for key in ["", "__proto__", "9a", "Env", "a b", "ä", &"a".repeat(64)] {
            assert!(check_label_key("", key).is_err(), "{key:?}");
        }
    }

    #[test]
    fn a_username_is_never_mistaken_for_an_id() {
        let id = CredentialId::from_bytes([7; 16]).to_string();
        assert_eq!(check_username("", &id).unwrap_err().code, "looks_like_id");
        assert!(check_username("", "crd_sensor").is_ok());
        for path in [".", ".."] {
            assert_eq!(
                check_username("", path).unwrap_err().code,
                "looks_like_path"
            );
        }
    }

    #[test]
    fn pointers_escape_their_members() {
        assert_eq!(member("/labels", "a/b~c"), "/labels/a~1b~0c");
    }
}
