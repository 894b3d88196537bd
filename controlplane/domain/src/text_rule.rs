//! The texts that requests hold: for each, what the API document says of it beside what is enforced.

use tessera_tenancy::names::{HOST_NAME_LEN_MAX, INVISIBLE, LABEL_LEN_MAX, USERNAME_LEN_MAX};
use tessera_tenancy::{CredentialId, OrganizationId, Variable};

use crate::branding::{LINK_URL_LEN_MAX, LINK_URL_PATTERN, check_link_url};
use crate::custom_domain::check_host_name;
use crate::object::{TEXT_LEN_MAX, check_variable_claim};
use crate::policy::check_topic;
use crate::sign_up::{MAIL_DOMAIN_LEN_MAX, check_mail_domain};
use crate::text::{
    ADDRESS_LEN_MAX, LABEL_KEY_LEN_MAX, LABEL_VALUE_LEN_MAX, NAME_LEN_MAX, PASSWORD_LEN_MAX,
    PASSWORD_LEN_MIN, REASON_LEN_MAX, RESERVED, Violation, check_address, check_display,
    check_label_key, check_label_value, check_organization, check_password, check_plan, check_slug,
    check_username,
};
use crate::user::{
    EMAIL_LEN_MAX, EmailAddress, USER_PASSWORD_LEN_MIN, check_email, check_user_password,
};

/// What a slug matches: a DNS label.
pub const SLUG: &str = "[a-z]([a-z0-9-]*[a-z0-9])?";

/// One kind of text. The lengths, `pattern` and `except` say what `check` enforces: a test compares
/// them. Regular expressions are ECMA 262 with the flag `u`, as JSON Schema has them.
#[derive(Debug, Clone)]
pub struct TextRule {
    /// The name of its schema in the API document.
    pub name: &'static str,
    /// What it is, for people.
    pub description: &'static str,
    /// One that is allowed.
    pub example: &'static str,
    /// Fewest characters.
    pub len_min: usize,
    /// Most characters, where this text has a bound of its own.
    pub len_max: Option<usize>,
    /// What all of it matches.
    pub pattern: String,
    /// What it may not match.
    pub except: Option<String>,
    /// Refuses a text that stands at a pointer.
    pub check: fn(&str, &str) -> Result<(), Violation>,
}

/// Texts of bodies.
pub fn text_rules() -> Vec<TextRule> {
    vec![
        slug(),
        TextRule {
            description: "The slug of a plan.",
            example: "free",
            ..rule("PlanName", LABEL_LEN_MAX, SLUG, |at, text| {
                check_plan(at, text).map(drop)
            })
        },
        organization_name(),
        username(),
        host_name(),
        email_address(),
        link_url(),
        mail_domain(),
        user_password(),
        variable_claim(),
        password(),
        TextRule {
            description: "A display name, without invisible characters.",
            example: "Acme Corporation",
            ..rule("DisplayName", NAME_LEN_MAX, &not_blank(), |at, text| {
                check_display(at, text, NAME_LEN_MAX)
            })
        },
        TextRule {
            description: "A human-readable reason.",
            example: "launch",
            ..rule("Reason", REASON_LEN_MAX, &not_blank(), |at, text| {
                check_display(at, text, REASON_LEN_MAX)
            })
        },
        TextRule {
            description: "What a token must hold, or the name of a claim in it.",
            example: "sub",
            ..rule("TokenText", TEXT_LEN_MAX, &not_blank(), |at, text| {
                check_display(at, text, TEXT_LEN_MAX)
            })
        },
        TextRule {
            description: "A type of events.",
            example: "tessera.client.connected.v1",
            ..rule("EventType", TEXT_LEN_MAX, &not_blank(), |at, text| {
                check_display(at, text, TEXT_LEN_MAX)
            })
        },
        TextRule {
            description: "The name of a label: a-z, 0-9 and . _ -, a letter first.",
            example: "env",
            ..rule(
                "LabelName",
                LABEL_KEY_LEN_MAX,
                "[a-z][a-z0-9._-]*",
                check_label_key,
            )
        },
        TextRule {
            description: "The value of a label, without invisible characters; it may be empty.",
            example: "prod",
            len_min: 0,
            ..rule(
                "LabelValue",
                LABEL_VALUE_LEN_MAX,
                &format!("[^{}]*", invisible()),
                check_label_value,
            )
        },
        postal_address(),
        invoice_note(),
        topic_filter(),
    ]
}

fn rule(
    name: &'static str,
    len_max: usize,
    pattern: &str,
    check: fn(&str, &str) -> Result<(), Violation>,
) -> TextRule {
    TextRule {
        name,
        description: "",
        example: "",
        len_min: 1,
        len_max: Some(len_max),
        pattern: format!("^({pattern})$"),
        except: None,
        check,
    }
}

/// What an id with this prefix matches: 128 bits in Crockford's base32.
pub fn id_pattern(prefix: &str) -> String {
    format!("{prefix}[0-7][0-9a-hjkmnp-tv-z]{{25}}")
}

/// What a user name matches.
pub fn username_pattern() -> String {
    format!("[^{}]+", invisible())
}

/// What the prefix of a name matches.
pub fn prefix_pattern() -> String {
    format!("[^{}]*", invisible())
}

/// What a filter by a label matches: its name, alone or with `=` and its value.
pub fn label_filter_pattern() -> String {
    let (rest_len, invisible) = (LABEL_KEY_LEN_MAX - 1, invisible());
    format!("[a-z][a-z0-9._-]{{0,{rest_len}}}(=[^{invisible}]{{0,{LABEL_VALUE_LEN_MAX}}})?")
}

fn slug() -> TextRule {
    TextRule {
        description: "A DNS label that is not reserved: a-z, 0-9 and -, a letter first, no - last.",
        example: "acme",
        except: Some(format!("^({})$", RESERVED.join("|"))),
        ..rule("Slug", LABEL_LEN_MAX, SLUG, |at, text| {
            check_slug(at, text).map(drop)
        })
    }
}

fn organization_name() -> TextRule {
    let pattern = format!("{}|{SLUG}", id_pattern(OrganizationId::PREFIX));
    TextRule {
        description: "The id or slug of an organization.",
        example: "acme-corp",
        ..rule(
            "OrganizationName",
            LABEL_LEN_MAX,
            &pattern,
            check_organization,
        )
    }
}

fn postal_address() -> TextRule {
    let invisible = invisible();
    let any = format!(r"([^{invisible}]|\n)*");
    TextRule {
        description: "A postal address. Line feeds are its only invisible characters.",
        example: "Acme Corporation\n1 Main Street\nSpringfield",
        ..rule(
            "PostalAddress",
            ADDRESS_LEN_MAX,
            &format!(r"{any}[^\s{invisible}]{any}"),
            check_address,
        )
    }
}

fn invoice_note() -> TextRule {
    TextRule {
        name: "InvoiceNote",
        description: "A text below an invoice. Line feeds are its only invisible characters.",
        example: "Payable within 14 days.",
        ..postal_address()
    }
}

fn username() -> TextRule {
    TextRule {
        description: "A username without invisible characters, which does not look like an id nor like a step in a path.",
        example: "sensor-7",
        except: Some(format!(r"^(\.|\.\.|{})$", id_pattern(CredentialId::PREFIX))),
        ..rule(
            "Username",
            USERNAME_LEN_MAX,
            &username_pattern(),
            |at, text| check_username(at, text).map(drop),
        )
    }
}

fn email_address() -> TextRule {
    let (pattern, except) = EmailAddress::patterns();
    TextRule {
        description: "An email address. Upper and lower case mean the same.",
        example: "ada@example.com",
        except: Some(except),
        ..rule("EmailAddress", EMAIL_LEN_MAX, &pattern, |at, text| {
            check_email(at, text).map(drop)
        })
    }
}

fn link_url() -> TextRule {
    TextRule {
        description: "The URL of a link. Its scheme is `https`, `http` or `mailto`.",
        example: "https://example.com/help",
        ..rule(
            "LinkUrl",
            LINK_URL_LEN_MAX,
            LINK_URL_PATTERN,
            check_link_url,
        )
    }
}

fn host_name() -> TextRule {
    let pattern = r"([a-z0-9-]+\.)*[a-z][a-z0-9-]*";
    TextRule {
        description: "A DNS name in lower case, without a scheme, a port or a wildcard.",
        example: "mqtt.acme.example",
        ..rule("HostName", HOST_NAME_LEN_MAX, pattern, |at, text| {
            check_host_name(at, text).map(drop)
        })
    }
}

fn mail_domain() -> TextRule {
    let pattern = "[a-z0-9]([a-z0-9.-]*[a-z0-9])?";
    TextRule {
        description: "The domain of email addresses, in lower case.",
        example: "example.com",
        ..rule(
            "MailDomain",
            MAIL_DOMAIN_LEN_MAX,
            pattern,
            check_mail_domain,
        )
    }
}

fn user_password() -> TextRule {
    let pattern = format!("[^{}]*", invisible());
    TextRule {
        description: "The password of a user, without invisible characters.",
        example: "correct horse battery",
        len_min: USER_PASSWORD_LEN_MIN,
        ..rule(
            "UserPassword",
            PASSWORD_LEN_MAX,
            &pattern,
            check_user_password,
        )
    }
}

fn password() -> TextRule {
    TextRule {
        description: "A password, without invisible characters.",
        example: "correct horse 7",
        len_min: PASSWORD_LEN_MIN,
        ..rule(
            "Password",
            PASSWORD_LEN_MAX,
            &format!("[^{}]*", invisible()),
            check_password,
        )
    }
}

fn variable_claim() -> TextRule {
    TextRule {
        description: "A claim that a policy can use as `{claim.NAME}`: `NAME`, or `NAME=CLAIM`.",
        example: "site",
        ..rule(
            "VariableClaim",
            TEXT_LEN_MAX,
            &format!(
                "[A-Za-z0-9._:-]{{1,{}}}(={})?",
                Variable::NAME_LEN_MAX,
                not_blank()
            ),
            check_variable_claim,
        )
    }
}

/// The policy as a whole is bounded, so one filter has no bound of its own.
fn topic_filter() -> TextRule {
    let level = r"(\+|\{username\}|\{client_id\}|\{label\.[a-z][a-z0-9._-]{0,62}\}|\{claim\.[A-Za-z0-9._:-]{1,63}\}|[^+#/\{\}\u0000]*)";
    TextRule {
        description: "A topic filter. A level may be `{username}`, `{client_id}`, `{label.NAME}` or `{claim.NAME}`.",
        example: "v1/{username}/up/#",
        len_max: None,
        except: Some(r"^\$o?share/".to_owned()),
        ..rule(
            "TopicFilter",
            0,
            &format!("#|{level}(/{level})*(/#)?"),
            check_topic,
        )
    }
}

/// Something that is neither invisible nor white space, and nothing invisible.
fn not_blank() -> String {
    let invisible = invisible();
    format!(r"[^{invisible}]*[^\s{invisible}][^{invisible}]*")
}

/// The invisible characters, as they stand between the brackets of a character class.
fn invisible() -> String {
    // Beyond four digits there is no notation that all languages read: those stand as they are.
    let written = |c: char| match u32::from(c) {
        code @ ..=0xffff => format!(r"\u{code:04x}"),
        _ => c.to_string(),
    };
    let ranges = INVISIBLE.iter();
    ranges
        .map(|(first, last)| match first == last {
            true => written(*first),
            false => format!("{}-{}", written(*first), written(*last)),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use regex::Regex;
    use std::collections::HashMap;
    use std::sync::LazyLock;

    /// Compiling a pattern takes far longer than matching it.
    static PATTERNS: LazyLock<HashMap<String, Regex>> = LazyLock::new(|| {
        let patterns = text_rules()
            .into_iter()
            .flat_map(|rule| [Some(rule.pattern), rule.except]);
        patterns
            .flatten()
            .map(|pattern| (pattern.clone(), Regex::new(&pattern).unwrap()))
            .collect()
    });

    /// Whether the API document allows a text.
    fn is_documented(rule: &TextRule, text: &str) -> bool {
        let matches = |pattern: &str| PATTERNS[pattern].is_match(text);
        let len = text.chars().count();
        len >= rule.len_min
            && rule.len_max.is_none_or(|max| len <= max)
            && matches(&rule.pattern)
            && !rule.except.as_deref().is_some_and(matches)
    }

    fn agrees(text: &str) {
        for rule in text_rules() {
            let enforced = (rule.check)("", text).is_ok();
            assert_eq!(
                is_documented(&rule, text),
                enforced,
                "{} {text:?}",
                rule.name
            );
        }
    }

    #[test]
    fn what_is_documented_is_what_is_enforced() {
        let credential = CredentialId::from_bytes([7; 16]).to_string();
        let organization = OrganizationId::from_bytes([7; 16]).to_string();
        for text in [
            "",
            " ",
            ".",
            "..",
            "...",
            "a",
            "a-",
            "-a",
            "admin",
            "A",
            "a.b",
            "a_b",
            "9",
            "ä",
            "a b",
            "a\n",
            "\n",
            "\u{a0}",
            "a\u{ad}",
            "\u{e0001}",
            "😀",
            "crd_sensor",
            &credential,
            &organization,
            "#",
            "+",
            "a/#",
            "#/a",
            "a+",
            "a/+/b",
            "/",
            "//",
            "{username}/#",
            "a{username}",
            "{client_id}",
            "{x}",
            "{label.a-1}/{claim.A:b}",
            "{label.A}",
            "{claim.}",
            "$share/g/a",
            "$oshare/g/a",
            "$share",
            "$SYS/#",
            "a@b",
            "a.b@c-d.e",
            "a.@b",
            "a@b-",
            "a@b@c",
            "https://",
            "https:///a",
            "http://a/._~:?#@!$&'()*+,;=%-",
            "https://a b",
            "mailto:a@b",
            "javascript:a",
        ] {
            agrees(text);
        }
        for len in [7, 8, 11, 12, 63, 64, 65, 128, 129, 256, 257] {
            agrees(&format!("{}@b", "a".repeat(len)));
            agrees(&format!("a@b.{}", "c".repeat(len)));
            agrees(&format!("{{label.{}}}", "a".repeat(len)));
            agrees(&format!("{{claim.{}}}", "a".repeat(len)));
            agrees(&"a".repeat(len));
            agrees(&"ä".repeat(len));
        }
    }

    #[test]
    fn examples_are_allowed() {
        for rule in text_rules() {
            assert_eq!((rule.check)("", rule.example), Ok(()), "{}", rule.name);
            assert!(is_documented(&rule, rule.example), "{}", rule.name);
        }
    }

    proptest! {
        #[test]
        fn any_text_is_documented_exactly_if_it_is_taken(text in any::<String>()) {
            agrees(&text);
        }

        #[test]
        fn so_is_one_of_the_usual_characters(text in "[a-c0-9A._~:@$/+#{} -]{0,12}") {
            agrees(&text);
        }
    }
}
