//! Tells whether an SMTP server has refused the recipient, or something that the operator can mend.
//!
//! Neither the reply code nor the command tells that: servers reply 550 to `RCPT` also if the sender is blocked, is not
//! verified, or has reached a daily limit. So in doubt a mail is kept, until it expires.

/// Enhanced status codes for a recipient that does not exist, has moved or is disabled (RFC 3463, 3.2 and 3.3; RFC 7505).
const RECIPIENT_STATUSES: [&str; 6] = ["5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1"];
/// How servers without such codes say the same.
const RECIPIENT_PHRASES: [&str; 8] = [
    "invalid recipient",
    "no such mailbox",
    "no such recipient",
    "no such user",
    "unknown recipient",
    "unknown user",
    "unrouteable address",
    "user unknown",
];
/// The reply codes with which an address is refused. Those for a login, whose user may be unknown too, are others.
const ADDRESS_REFUSED: [u16; 6] = [501, 550, 551, 553, 554, 556];

/// Whether a reply says that no mail will ever reach the recipient. `text` is what follows its code.
pub(super) fn is_about_recipient(code: u16, text: &str, sender: &str) -> bool {
    let text = text.to_lowercase();
    let names_sender = text.contains("sender") || text.contains(&sender.to_lowercase());
    if !ADDRESS_REFUSED.contains(&code) || names_sender {
        return false;
    }
    match text.split_whitespace().next() {
        Some(status) if status.starts_with("5.") => RECIPIENT_STATUSES.contains(&status),
        _ => RECIPIENT_PHRASES
            .iter()
            .any(|phrase| text.contains(*phrase)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_reply_that_blames_the_recipient_drops_a_mail() {
        for (code, text, expected) in [
            (550, "5.1.1 <ada@example.com> does not exist", true),
            (556, "5.1.10 the domain takes no mail", true),
            (550, "No such user here", true),
            (450, "user unknown", false),
            (535, "unknown user", false),
            (550, "5.7.30 passwords are turned off", false),
            (550, "5.7.1 unknown user may not relay", false),
            (550, "5.1.1 <Cloud@example.com> does not exist", false),
            (550, "Sender refused: user unknown", false),
            (554, "the address is not verified", false),
            (550, "", false),
        ] {
            let found = is_about_recipient(code, text, "cloud@example.com");
            assert_eq!(found, expected, "{code} {text}");
        }
    }
}
