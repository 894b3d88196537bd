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
            Self::SeveralTenants(_) => "several_tenants",
            Self::OtherCertificate => "other_certificate",
            Self::ClientIdDenied => "client_id_denied",
            Self::LoginChanged => "login_changed",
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
            Self::Unavailable => "config_unavailable",
            Self::TooManyFailures => "too_many_failures",
        }
    }

    /// What was wrong, what was expected, and what to do. `username` is what the device sent, without the tenant.
    pub fn explanation(&self, tenant: &str, username: &str) -> String {
        let (who, word) = if is_plain(username) {
            (format!("`{username}`"), username)
        } else {
            ("this username".to_owned(), "NAME")
        };
        let advised = |advice: &str| format!("{}. {advice}.", capital(self));
        match self {
            Self::NotNamed(NotNamed::Disagreement) => "The device's server name belongs to this tenant, but its \
             secret, token or `Host` header does not. Update the server \
             name or the credentials on the device."
                .into(),
            Self::NotNamed(NotNamed::Nothing) | Self::UnknownTenant => advised(&format!("Set the device's username to `{tenant}.NAME`")),
            Self::SeveralTenants(_) => advised(&format!("Use this tenant's server name, or the username `{tenant}.NAME`")),
            Self::OtherCertificate => advised("If the device is genuine, add its certificate there"),
            Self::ClientIdDenied => advised("Set one on the device that the policy's `connect` statements allow"),
            Self::LoginChanged => advised("The device can try again"),
            Self::UnknownUser if username.is_empty() => format!(
                "The device sent no username. Set it to a credential's username: `{tenant}.NAME`."
            ),
            Self::UnknownUser => format!(
                "There is no credential for {who}. Check the username on the device, or create the credential with \
                 `tessera credential create {tenant} {word}`."
            ),
            Self::WrongSecret => format!(
                "Wrong password for {who}. The secret may have been rotated or revoked. Create a new one with \
                 `tessera credential rotate {tenant} {word}`, and store it on the device."
            ),
            Self::WrongPassword => format!("Wrong password for {who}. Update it on the device."),
            Self::Token(error) => format!("The token was rejected: {error}. Check the tenant's token issuers, and issue a new token."),
            Self::Scram(error) => format!(
                "SCRAM authentication failed for {who}: {error}. Create a new secret with `tessera credential rotate \
                 {tenant} {word}`, and store it on the device."
            ),
            Self::NoKeys => "The token could not be checked: its issuer's JWKS URL did not return a key set. Check \
             the URL and its server."
                .into(),
            Self::Certificate(error @ CertificateError::Issuer) => format!(
                "The certificate was rejected: {error}. Configure the device to send its intermediate certificates \
                 after its own, or register the authority that issued it."
            ),
            Self::Certificate(error) => format!(
                "The certificate was rejected: {error}. Check the tenant's certificate authorities, and issue a new \
                 certificate."
            ),
            Self::WebhookRefused => format!(
                "There is no credential for {who}, and the tenant's login webhook refused the device. Check the \
                 webhook's logs, or create a credential with `tessera credential create {tenant} {word}`."
            ),
            Self::WebhookFailed(error) => format!(
                "There is no credential for {who}, and the tenant's login webhook failed: {error}. Check the \
                 webhook's URL and its server."
            ),
            Self::OtherUsername | Self::OtherClientId => advised("Update it on the device"),
            Self::NothingShown => format!(
                "The device sent no password, and no certificate that the tenant accepts. Store a secret in the device: \
                 `tessera credential rotate {tenant} {word}` creates one. If the device has a certificate: the port must \
                 ask for one, and its key must be RSA with 2048 to 8192 bits, ECDSA with P-256, P-384 or P-521, or Ed25519."
            ),
            Self::Suspended => format!(
                "The tenant is suspended: by its organization, by the operator, or at a spend limit. \
                 `tessera tenant get {tenant}` shows the cause."
            ),
            Self::ConnectDenied =>
                "A policy denies the action `connect`. Check the policy of the device's login or token, and of any \
                 credential with the same username. Remove that statement to let the device connect."
                .into(),
            Self::Busy => "Too many devices logged in at the same time, so this password was not checked. The device \
             can try again."
                .into(),
            Self::Unavailable => "The server could not read its configuration, or the tenant was being restored or becoming spread. The device \
             can try again."
                .into(),
            Self::TooManyFailures => "Logins from this IP address are temporarily blocked after too many wrong \
             passwords, for this username or across the tenant. Fix the devices with a wrong \
             password first; the others can then reconnect."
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
