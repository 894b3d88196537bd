//! The rules for users: their mail addresses and passwords, how long their sessions and links last, and how often
//! they may try.

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};
use std::str::FromStr;
use std::time::Duration;

use tessera_tenancy::names::LABEL_LEN_MAX;

use crate::text::{Violation, check_password};

/// Longest mail address (RFC 5321, 4.5.3.1).
pub const EMAIL_LEN_MAX: usize = 254;
/// Longest part of a mail address before the `@`.
const LOCAL_PART_LEN_MAX: usize = 64;
/// What may stand before the `@` besides letters, digits and dots.
const LOCAL_PART_SIGNS: &str = "_+'&=-";
/// Shortest password of a user, in characters.
pub const USER_PASSWORD_LEN_MIN: usize = 12;

/// Sessions of one user. A further sign-in ends the one that was idle longest.
pub const SESSIONS_MAX: u32 = 20;
/// Organizations of one user.
pub const MEMBERSHIPS_MAX: u32 = 100;
/// Open invitations of one organization, and of the platform.
pub const INVITATIONS_MAX: u32 = 100;

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = MINUTE.saturating_mul(60);
const DAY: Duration = HOUR.saturating_mul(24);

/// A session ends if it is not used for this long.
pub const SESSION_IDLE_MAX: Duration = DAY.saturating_mul(7);
/// A session ends this long after its sign-in.
pub const SESSION_AGE_MAX: Duration = DAY.saturating_mul(30);
/// The same for a user with a role of the platform.
pub const PLATFORM_SESSION_AGE_MAX: Duration = HOUR.saturating_mul(12);
/// For this long, a sign-in shows that it is the user who changes how the account is opened.
pub const RECENT_SIGN_IN: Duration = MINUTE.saturating_mul(10);

/// How long a link lasts that opens an account: to reset its password, or to sign in.
pub const ACCOUNT_LINK_LIFETIME: Duration = HOUR;
/// How long a link to sign up lasts.
pub const SIGN_UP_LINK_LIFETIME: Duration = DAY;
/// How long an invitation lasts.
pub const INVITATION_LIFETIME: Duration = DAY.saturating_mul(7);

/// How often something may happen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Allowance {
    /// This many times.
    pub count: u32,
    /// In any period of this length.
    pub within: Duration,
}

/// Wrong passwords for one account.
pub const FAILURES_PER_ACCOUNT: Allowance = Allowance {
    count: 10,
    within: MINUTE.saturating_mul(10),
};
/// Wrong passwords from one network address. Its requests for a reset have the same allowance.
pub const FAILURES_PER_ADDRESS: Allowance = Allowance {
    count: 50,
    within: MINUTE.saturating_mul(10),
};
/// Mails with a link to reset the password of one account.
pub const RESET_MAILS: Allowance = Allowance {
    count: 3,
    within: HOUR,
};
/// Mails that confirm a new address: for one account, and to one mailbox.
pub const EMAIL_CHANGE_MAILS: Allowance = Allowance {
    count: 3,
    within: HOUR,
};
/// Invitations that one organization, or the platform, sends by mail.
pub const INVITATION_MAILS: Allowance = Allowance {
    count: 100,
    within: DAY,
};

/// A mail address in lower case. It has only ASCII characters that need no quoting, so that two addresses that look
/// alike are equal.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EmailAddress(String);

/// The text is no mail address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be an email address such as ada@example.com, in ASCII, with at most {LOCAL_PART_LEN_MAX} characters before \
     the @ and {EMAIL_LEN_MAX} in all"
)]
pub struct InvalidEmailAddress;

impl EmailAddress {
    /// The whole address.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// What stands before the `@`.
    pub fn local_part(&self) -> &str {
        self.0.split_once('@').unwrap_or_default().0
    }

    /// What follows the `@`.
    pub fn domain(&self) -> &str {
        self.0.split_once('@').unwrap_or_default().1
    }

    /// What every address matches, and what none matches, for the API document.
    pub(crate) fn patterns() -> (String, String) {
        let word = format!("[A-Za-z0-9{LOCAL_PART_SIGNS}]+");
        let label = "[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?";
        let (long_local_part, long_label) = (LOCAL_PART_LEN_MAX + 1, LABEL_LEN_MAX + 1);
        (
            format!(r"{word}(\.{word})*@{label}(\.{label})*"),
            format!("^[^@]{{{long_local_part}}}|@.*[^.]{{{long_label}}}"),
        )
    }
}

impl FromStr for EmailAddress {
    type Err = InvalidEmailAddress;

    fn from_str(text: &str) -> Result<Self, InvalidEmailAddress> {
        let consists_of = |part: &str, signs: &str| {
            let is_allowed = |c: char| c.is_ascii_alphanumeric() || signs.contains(c);
            !part.is_empty() && part.chars().all(is_allowed)
        };
        let is_label = |label: &str| {
            consists_of(label, "-")
                && label.len() <= LABEL_LEN_MAX
                && label.trim_matches('-') == label
        };
        let (local_part, domain) = text.split_once('@').ok_or(InvalidEmailAddress)?;
        let is_valid = text.len() <= EMAIL_LEN_MAX
            && local_part.len() <= LOCAL_PART_LEN_MAX
            && local_part
                .split('.')
                .all(|word| consists_of(word, LOCAL_PART_SIGNS))
            && domain.split('.').all(is_label);
        is_valid
            .then(|| Self(text.to_ascii_lowercase()))
            .ok_or(InvalidEmailAddress)
    }
}

impl fmt::Display for EmailAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A mail address. The refusal does not repeat the text: people type their password there by mistake.
pub fn check_email(pointer: &str, text: &str) -> Result<EmailAddress, Violation> {
    text.parse().map_err(|error: InvalidEmailAddress| {
        Violation::new(pointer, "invalid_email", error.to_string())
    })
}

/// A password that a user chooses. The refusal does not repeat it.
pub fn check_user_password(pointer: &str, text: &str) -> Result<(), Violation> {
    let len = text.chars().count();
    if len < USER_PASSWORD_LEN_MIN {
        let detail = format!("must have at least {USER_PASSWORD_LEN_MIN} characters, has {len}");
        return Err(Violation::new(pointer, "too_short", detail));
    }
    check_password(pointer, text)
}

/// The address under which a client's attempts are counted. With IPv6, one client has a whole /64 network.
pub fn counted_address(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64)).into(),
        address @ IpAddr::V4(_) => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_kept_in_lower_case() {
        let address: EmailAddress = "Ada.O'Neil+test@Mail.Example.com".parse().unwrap();
        assert_eq!(address.local_part(), "ada.o'neil+test");
        assert_eq!(address.domain(), "mail.example.com");
    }

    #[test]
    fn what_could_mean_another_recipient_is_no_address() {
        for text in [
            "",
            "ada",
            "ada@",
            "@example.com",
            "ada@example.com,bob@example.com",
            "ada@example.com\r\nBcc: bob",
            "Ada <ada@example.com>",
            "ada%other.com@example.com",
            "ada..b@example.com",
            "ada@-example.com",
            "ada@example.com.",
            "\u{430}da@example.com",
            "ada\0@example.com",
        ] {
            assert_eq!(
                text.parse::<EmailAddress>(),
                Err(InvalidEmailAddress),
                "{text:?}"
            );
        }
    }

    #[test]
    fn the_addresses_of_one_client_are_counted_together() {
        let counted = |text: &str| counted_address(text.parse().unwrap()).to_string();
        assert_eq!(counted("2001:db8:1:2:3:4:5:6"), "2001:db8:1:2::");
        assert_eq!(counted("::ffff:192.0.2.7"), "192.0.2.7");
        assert_eq!(counted("192.0.2.7"), "192.0.2.7");
    }
}
