//! Names that people choose, parsed once at the edge.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// Why a name was refused. The text names the bound.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// Empty or longer than the bound.
    #[error("must have 1 to {max} characters, has {len}")]
    Length {
        /// What was given, in characters.
        len: usize,
        /// The bound.
        max: usize,
    },
    /// A character that the name may not hold.
    #[error("must not contain {found:?} at position {at}; allowed: {allowed}")]
    Character {
        /// The first such character.
        found: char,
        /// Its index in characters.
        at: usize,
        /// What is allowed there.
        allowed: &'static str,
    },
}

macro_rules! name_type {
    ($(#[$doc:meta])* $name:ident, $check:path) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(String);

        impl $name {
            /// The name as text.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Debug::fmt(&self.0, f)
            }
        }

        impl FromStr for $name {
            type Err = NameError;

            fn from_str(text: &str) -> Result<Self, NameError> {
                $check(text)?;
                Ok(Self(text.to_owned()))
            }
        }

        impl Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                text.parse().map_err(serde::de::Error::custom)
            }
        }
    };
}

name_type! {
    /// A tenant's slug: a DNS label of 1 to 63 of `a-z 0-9 -`, a letter first, no hyphen last.
    TenantSlug, check_label
}
name_type! {
    /// A plan's slug: of the same form as a tenant's.
    PlanSlug, check_label
}
name_type! {
    /// The name of a policy, issuer, authority or webhook: of the same form as a slug.
    ObjectName, check_label
}
name_type! {
    /// A device's user name inside its tenant: 1 to 256 characters, none of them [`INVISIBLE`].
    ///
    /// Identity providers, certificates and other brokers choose these names, so they are compared byte by byte, and
    /// may hold anything that can be seen. Quote one before it goes into a path or a command.
    DeviceUsername, check_username
}
name_type! {
    /// The name of a zone, whose nodes may all fail at once: 1 to 63 of `A-Z a-z 0-9 . _ -`, which clouds and Kubernetes use.
    Zone, check_zone
}
name_type! {
    /// A DNS name in lower case, without a dot at its end. It is no IP address, and has no wildcard.
    HostName, check_host_name
}

/// Longest DNS name, without the dot at its end.
pub const HOST_NAME_LEN_MAX: usize = 253;
/// Longest DNS label (RFC 1035, 2.3.4).
pub const LABEL_LEN_MAX: usize = 63;
/// Longest user name of a device inside its tenant, in characters. The subject of a token may have 255.
pub const USERNAME_LEN_MAX: usize = 256;

/// Control characters, and those that reorder or hide the text around them: ranges, both ends taken in.
pub const INVISIBLE: &[(char, char)] = &[
    ('\0', '\u{1f}'),
    ('\u{7f}', '\u{9f}'),
    ('\u{ad}', '\u{ad}'),
    ('\u{61c}', '\u{61c}'),
    ('\u{180e}', '\u{180e}'),
    ('\u{200b}', '\u{200f}'),
    ('\u{2028}', '\u{202e}'),
    ('\u{2060}', '\u{206f}'),
    ('\u{feff}', '\u{feff}'),
    ('\u{fff9}', '\u{fffb}'),
    ('\u{e0000}', '\u{e007f}'),
];

/// Whether a character is [`INVISIBLE`].
pub fn is_invisible(c: char) -> bool {
    let mut ranges = INVISIBLE.iter();
    !matches!(c, ' '..='~') && ranges.any(|(first, last)| (*first..=*last).contains(&c))
}

/// The text with control characters, direction marks and other invisible characters spelled out: `\n`, `\u{1b}`.
/// Backslashes stay, so that text that is escaped already does not change.
pub fn escape(text: &str) -> String {
    if !text.contains(is_invisible) {
        return text.to_owned();
    }
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if is_invisible(character) {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped
}

impl DeviceUsername {
    /// An object's name behind a short, visible prefix.
    pub(crate) fn with_prefix(prefix: &'static str, name: &ObjectName) -> Self {
        Self(format!("{prefix}{name}"))
    }

    /// Its SHA-256.
    pub(crate) fn digest(&self) -> [u8; 32] {
        Sha256::digest(&self.0).into()
    }
}

fn check_host_name(text: &str) -> Result<(), NameError> {
    check_length(text, HOST_NAME_LEN_MAX)?;
    let last_label = text.rfind('.').map_or(0, |dot| dot + 1);
    // Bytes count as characters, because all before the first refused one are ASCII.
    for (at, found) in text.char_indices() {
        let is_allowed = match found {
            'a'..='z' => true,
            '0'..='9' | '-' => at != last_label,
            '.' => at > 0 && at + 1 < text.len() && !text[..at].ends_with('.'),
            _ => false,
        };
        if !is_allowed {
            let allowed =
                "labels of a-z 0-9 - with dots between them, the last with a letter first";
            return Err(NameError::Character { found, at, allowed });
        }
    }
    Ok(())
}

fn check_label(text: &str) -> Result<(), NameError> {
    check_length(text, LABEL_LEN_MAX)?;
    let last = text.chars().count() - 1;
    for (at, found) in text.chars().enumerate() {
        let allowed = match at {
            0 => found.is_ascii_lowercase(),
            _ if at == last => found.is_ascii_lowercase() || found.is_ascii_digit(),
            _ => found.is_ascii_lowercase() || found.is_ascii_digit() || found == '-',
        };
        if !allowed {
            let allowed = "a-z 0-9 and - inside, a letter first";
            return Err(NameError::Character { found, at, allowed });
        }
    }
    Ok(())
}

fn check_zone(text: &str) -> Result<(), NameError> {
    check_length(text, LABEL_LEN_MAX)?;
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    match text.chars().enumerate().find(|(_, c)| !is_allowed(*c)) {
        None => Ok(()),
        Some((at, found)) => Err(NameError::Character {
            found,
            at,
            allowed: "A-Z a-z 0-9 . _ -",
        }),
    }
}

fn check_username(text: &str) -> Result<(), NameError> {
    check_length(text, USERNAME_LEN_MAX)?;
    match text.chars().enumerate().find(|(_, c)| is_invisible(*c)) {
        None => Ok(()),
        Some((at, found)) => Err(NameError::Character {
            found,
            at,
            allowed: "all but control characters and invisible ones",
        }),
    }
}

fn check_length(text: &str, max: usize) -> Result<(), NameError> {
    let len = text.chars().count();
    if len == 0 || len > max {
        return Err(NameError::Length { len, max });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slugs_are_dns_labels() {
        for good in ["a", "demo", "a-b", "acme2", &"a".repeat(63)] {
            assert!(good.parse::<TenantSlug>().is_ok(), "{good}");
        }
        for bad in [
            "",
            "-a",
            "a-",
            "1a",
            "A",
            "a.b",
            "a_b",
            "ä",
            "a/b",
            &"a".repeat(64),
        ] {
            assert!(bad.parse::<TenantSlug>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_zone_has_a_name_as_clouds_give_it() {
        for good in ["1", "eu-central-1a", "Rack_7.left", &"a".repeat(63)] {
            assert!(good.parse::<Zone>().is_ok(), "{good}");
        }
        for bad in ["", "a b", "a\n", "zürich", &"a".repeat(64)] {
            assert!(bad.parse::<Zone>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_username_is_any_visible_text() {
        for good in [
            "sensor-7",
            "a.b.c",
            "x@y",
            "A_~:",
            "auth0|5f7c",
            "jane+iot@example.com",
            "q1w2+E3r4/U7i8=",
            "Pump Station 4",
            "küche",
            "#",
            &"a".repeat(129),
            &"ü".repeat(256),
        ] {
            assert!(good.parse::<DeviceUsername>().is_ok(), "{good}");
        }
        for bad in [
            "",
            "a\0b",
            "a\n",
            "\u{1b}[2J",
            "a\u{202e}b",
            &"a".repeat(257),
        ] {
            assert!(bad.parse::<DeviceUsername>().is_err(), "{bad:?}");
        }
    }
}
