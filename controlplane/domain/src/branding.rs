//! The name and the links under which the operator offers the product.

use crate::text::Violation;

/// Longest URL of a link, in characters.
pub const LINK_URL_LEN_MAX: usize = 1_024;
/// What [`check_link_url`] accepts, for the API document.
pub(crate) const LINK_URL_PATTERN: &str =
    "(https?://|mailto:)[A-Za-z0-9][A-Za-z0-9._~:/?#@!$&'()*+,;=%-]*";

/// A link with another scheme, such as `javascript:`, could run code in the console.
const SCHEMES: [&str; 3] = ["https://", "http://", "mailto:"];
const PUNCTUATION: &str = "._~:/?#@!$&'()*+,;=%-";

/// What the console and mails call the product, and where they link to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Branding {
    /// The name of the product.
    pub product_name: String,
    /// Its documentation.
    pub documentation_url: Option<String>,
    /// Where customers get help.
    pub support_url: Option<String>,
    /// The terms of service.
    pub terms_url: Option<String>,
    /// The privacy policy.
    pub privacy_url: Option<String>,
}

impl Branding {
    /// The label and the URL of each link that is set.
    pub fn links(&self) -> impl Iterator<Item = (&'static str, &str)> {
        [
            ("Documentation", &self.documentation_url),
            ("Support", &self.support_url),
            ("Terms", &self.terms_url),
            ("Privacy", &self.privacy_url),
        ]
        .into_iter()
        .filter_map(|(label, url)| Some((label, url.as_deref()?)))
    }
}

/// The URL of a link that people follow. The control plane never requests it.
pub fn check_link_url(pointer: &str, text: &str) -> Result<(), Violation> {
    let len = text.chars().count();
    if len > LINK_URL_LEN_MAX {
        let detail = format!("must have at most {LINK_URL_LEN_MAX} characters, has {len}");
        return Err(Violation::new(pointer, "too_long", detail));
    }
    let rest = SCHEMES.iter().find_map(|scheme| text.strip_prefix(*scheme));
    if !rest.is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_alphanumeric())) {
        let detail = "must have the form https://HOST/PATH, http://HOST/PATH or mailto:ADDRESS";
        return Err(Violation::new(pointer, "invalid_value", detail));
    }
    let is_foreign = |c: &char| !c.is_ascii_alphanumeric() && !PUNCTUATION.contains(*c);
    if let Some(foreign) = text.chars().find(is_foreign) {
        let detail = format!("must not contain {foreign:?}; percent-encode it");
        return Err(Violation::new(pointer, "invalid_value", detail));
    }
    Ok(())
}
