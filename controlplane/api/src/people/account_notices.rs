//! Mail that tells users of a change to how their account is opened, in case somebody else has made it.

use tessera_domain::EmailAddress;
use tessera_store::{StoreError, Tx, UserRow};

use crate::app::App;
use crate::mail::Mail;

/// What has happened to an account.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Notice<'a> {
    SecondFactorEnabled,
    SecondFactorDisabled,
    SecondFactorReset,
    RecoveryCodesReplaced,
    RecoveryCodeUsed,
    AddressChangedTo(&'a EmailAddress),
}

pub(crate) async fn send(
    tx: &mut Tx,
    app: &App,
    user: &UserRow,
    notice: Notice<'_>,
) -> Result<(), StoreError> {
    let (subject, text) = notice.words(&tx.product_name().await?);
    let mut mail = Mail::new(user.email.as_str(), subject)
        .greeting(user.name.as_str())
        .paragraph(text)
        .paragraph("If you did not expect this, contact support right away.");
    if let Some(url) = &app.public_url {
        mail = mail.button("Review your account", format!("{url}/console/account"));
    }
    app.mailer.queue(tx, mail).await
}

impl Notice<'_> {
    /// The subject and the text.
    fn words(self, product: &str) -> (&'static str, String) {
        match self {
            Self::SecondFactorEnabled => (
                "Two-factor authentication is on",
                format!(
                    "Signing in to your {product} account now requires a code from your authenticator app."
                ),
            ),
            Self::SecondFactorDisabled => (
                "Two-factor authentication is off",
                format!("Signing in to your {product} account no longer requires a code."),
            ),
            Self::SecondFactorReset => (
                "Two-factor authentication was reset",
                format!(
                    "{product} staff removed your authenticator app and your recovery codes. Sign in to set them up again."
                ),
            ),
            Self::RecoveryCodesReplaced => (
                "You have new recovery codes",
                format!(
                    "New recovery codes were generated for your {product} account. The previous ones no longer work."
                ),
            ),
            Self::RecoveryCodeUsed => (
                "A recovery code was used",
                format!(
                    "One of your recovery codes was used to sign in to your {product} account. It no longer works."
                ),
            ),
            Self::AddressChangedTo(email) => (
                "Your email address was changed",
                format!(
                    "The email address of your {product} account is now {email}. You can no longer sign in with this \
                     address."
                ),
            ),
        }
    }
}
