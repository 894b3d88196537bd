//! Why a login was refused, in words for those who can repair it. The device is told less.

use tessera_login_methods::certificate::CertificateError;

use crate::refused::RefusedCause;
use crate::tenant_names::NotNamed;

/// A longer name may have been cut for the event, and a command would name somebody else.
const PLAIN_LEN_MAX: usize = 127;

impl RefusedCause {
    /// A name for programs. It never changes.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::NotNamed(_) => "no_tenant",
            Self::UnknownTenant => "unknown_tenant",
            Self::UnknownUser => "unknown_user",
            Self::WrongSecret => "wrong_secret",
            Self::WrongPassword => "wrong_password",
            Self::Token(_) => "token_refused",
            Self::Scram(_) => "scram_failed",
            Self::NoKeys => "no_issuer_keys",
            Self::Certificate(_) => "certificate_refused",
            Self::OtherUsername => "other_username",
            Self::OtherClientId => "other_client_identifier",
            Self::WebhookRefused => "webhook_refused",
            Self::WebhookFailed(_) => "webhook_failed",
            Self::NothingShown => "nothing_shown",
            Self::Suspended => "tenant_suspended",
            Self::ConnectDenied => "connect_denied",
            Self::Busy => "busy",
            Self::TooManyFailures => "too_many_failures",
        }
    }

    /// What was wrong, what was expected, and what to do. `username` is what the device sent, without the tenant.
    pub fn explanation(&self, tenant: &str, username: &str) -> String {
        let (who, word) = if is_plain(username) {
            (format!("`{username}`"), username)
        } else {
            ("this user name".to_owned(), "NAME")
        };
        match self {
            Self::NotNamed(NotNamed::Disagreement) => "The device's server name is this tenant's, but its secret, its token \
                or its `Host` header is not. Correct the server name or the login in the device."
                .into(),
            Self::NotNamed(NotNamed::Nothing) | Self::UnknownTenant => {
                format!("{}. Let the device send the user name `{tenant}.NAME`.", capital(self))
            }
            Self::UnknownUser if username.is_empty() => format!(
                "The device sent no user name. Let it send that of a credential: `{tenant}.NAME`."
            ),
            Self::UnknownUser => format!(
                "There is no credential for {who}. Correct the user name in the device, or create the credential with \
                 `tessera credential create {tenant} {word}`."
            ),
            Self::WrongSecret => format!(
                "The password is wrong: it is none of the valid secrets of {who}. Perhaps a rotation has replaced \
                 it. Create a new one with `tessera credential rotate {tenant} {word}`, and store it in the device."
            ),
            Self::WrongPassword => format!(
                "The password is wrong: it is not that of {who}. Correct it in the device."
            ),
            Self::Token(error) => format!(
                "The token is not accepted: {error}. Compare it with the tenant's token issuers, and have a new one made."
            ),
            Self::Scram(error) => format!(
                "The device did not prove that it knows the secret of {who}: {error}. Create a new one with \
                 `tessera credential rotate {tenant} {word}`, and store it in the device."
            ),
            Self::NoKeys => "The token could not be checked: the address of its issuer's keys does not answer, or not \
                with a key set. Correct the address of the token issuer, or its server."
                .into(),
            Self::Certificate(error @ CertificateError::Issuer) => format!(
                "The certificate is not accepted: {error}. Let the device send its intermediate certificates after its own, \
                 or register the authority that has issued it."
            ),
            Self::Certificate(error) => format!(
                "The certificate is not accepted: {error}. Compare it with the tenant's certificate authorities, and have \
                 a new one made."
            ),
            Self::WebhookRefused => format!(
                "There is no credential for {who}, and the tenant's login webhook refused the device. Look there why, or \
                 create a credential with `tessera credential create {tenant} {word}`."
            ),
            Self::WebhookFailed(error) => format!(
                "There is no credential for {who}, and the tenant's login webhook could not be asked: {error}. Repair the web \
                 service, or correct its address."
            ),
            Self::OtherUsername | Self::OtherClientId => {
                format!("{}. Correct it in the device.", capital(self))
            }
            Self::NothingShown => format!(
                "The device sent no password, and no certificate that the tenant accepts. Store a secret in the device: \
                 `tessera credential rotate {tenant} {word}` creates one. If the device has a certificate: the port must \
                 ask for one, and its key must be RSA with 2048 to 8192 bits, ECDSA with P-256, P-384 or P-521, or Ed25519."
            ),
            Self::Suspended => format!(
                "The tenant is suspended. Devices can connect after `tessera tenant resume {tenant}`."
            ),
            Self::ConnectDenied =>
                "A policy denies the action `connect`: that of the device's login or token, or that of a credential with \
                 the same user name. Remove that statement if the device should connect."
                .into(),
            Self::Busy => "Too many devices logged in at the same time, so this password was not checked. Nothing is \
                wrong with it: the device gets in when it tries again."
                .into(),
            Self::TooManyFailures => "Too many wrong passwords came from this address, for this user name or for many of \
                the tenant's, so no more are checked for a while. Correct the devices with a wrong password first; the \
                others get in when they try again."
                .into(),
        }
    }
}

/// Whether a name may stand in a command that somebody will paste into a shell. Strangers choose these names. Quotes
/// would not do: each shell has its own, and a name that begins with `-` would still be an option.
fn is_plain(username: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._:@-".contains(c);
    username.starts_with(|c: char| c.is_ascii_alphanumeric())
        && username.len() <= PLAIN_LEN_MAX
        && username.chars().all(is_plain)
}

/// The text as the beginning of a sentence.
fn capital(cause: &RefusedCause) -> String {
    let text = cause.to_string();
    let mut rest = text.chars();
    let first = rest.next().map(|first| first.to_ascii_uppercase());
    first.into_iter().chain(rest).collect()
}

#[cfg(test)]
mod tests {
    use tessera_login_methods::scram::ScramError;

    use super::*;

    #[test]
    fn only_a_plain_name_gets_into_a_command() {
        let long = "a".repeat(128);
        for cause in [
            RefusedCause::UnknownUser,
            RefusedCause::WrongSecret,
            RefusedCause::Scram(ScramError::Proof),
            RefusedCause::WebhookRefused,
            RefusedCause::NothingShown,
        ] {
            let plain = cause.explanation("acme", "sensor-7");
            assert!(plain.contains(" acme sensor-7`"), "{plain}");
            for name in [
                "x; echo $(id)",
                "x` or `y",
                "--api-url=x",
                "~root",
                "a|b",
                "x'y",
                &long,
            ] {
                let text = cause.explanation("acme", name);
                assert!(
                    text.contains(" acme NAME`") && !text.contains(name),
                    "{text}"
                );
            }
        }
    }
}
