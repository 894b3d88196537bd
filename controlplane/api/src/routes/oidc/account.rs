//! Finds or creates the user for whom an identity provider has vouched.
//!
//! A user is known by issuer and subject, and never by mail address: whoever runs a provider can claim any address.

use tessera_api_types::ErrorCode;
use tessera_domain::text::{NAME_LEN_MAX, check_display};
use tessera_domain::{EmailAddress, MemberRole};
use tessera_login_methods::token::id_token::Identity;
use tessera_store::{ProviderSettings, SessionFacts, Tx, UserNew, UserRow};
use tessera_tenancy::UserId;

use crate::audit::Audit;
use crate::error::ApiError;
use crate::random::random_bytes;
use crate::shape::people as shape;
use crate::sign_up;
use crate::user_session::{SignedIn, session_ended};
use crate::visitor::{OpenedSession, Visitor};

/// A visitor whose ID token was verified.
pub(super) struct Vouched {
    pub(super) visitor: Visitor,
    pub(super) provider: ProviderSettings,
    pub(super) identity: Identity,
    /// The name of the new organization, if the visitor signs up.
    pub(super) organization_name: Option<String>,
}

impl Vouched {
    /// Signs the visitor in. One who is `signed_in` already keeps that session, and gains the identity.
    pub(super) async fn open_session(
        &self,
        tx: &mut Tx,
        signed_in: Option<SignedIn>,
    ) -> Result<OpenedSession, ApiError> {
        let known = tx
            .user_of_identity(&self.provider.issuer, &self.identity.subject)
            .await?;
        let user = match (&signed_in, known) {
            (None, None) => self.create_account(tx).await?,
            (None, Some(known)) => self.lock_known_user(tx, known).await?,
            (Some(joining), known) => {
                let user = lock_signed_in_user(tx, joining).await?;
                if known != Some(user.id) {
                    self.add_identity(tx, &user).await?;
                }
                user
            }
        };
        if let Some(organization) = self.provider.organization {
            sign_up::join(tx, &self.visitor, organization, &user, MemberRole::Viewer).await?;
        }
        match signed_in {
            Some(signed_in) => Ok(OpenedSession::existing(
                SignedIn::read(tx, signed_in.session, user, signed_in.facts).await?,
            )),
            None => {
                let facts = SessionFacts {
                    only_organization: self.provider.organization,
                    ..SessionFacts::default()
                };
                self.visitor.open_session(tx, user.id, facts).await
            }
        }
    }

    /// A password reset may remove the identity while this waits for the lock.
    async fn lock_known_user(&self, tx: &mut Tx, known: UserId) -> Result<UserRow, ApiError> {
        let user = tx.lock_user(known).await?;
        let owner = tx
            .user_of_identity(&self.provider.issuer, &self.identity.subject)
            .await?;
        user.filter(|_| owner == Some(known))
            .ok_or_else(session_ended)
    }

    async fn create_account(&self, tx: &mut Tx) -> Result<UserRow, ApiError> {
        let user = tx.create_user(&self.new_user()?).await?.ok_or_else(|| {
            let detail = "an account with this address exists: sign in to it first, and then at this provider, to join the two";
            ApiError::new(ErrorCode::EmailTaken, detail)
        })?;
        let audit = Audit::of("users", &user.email).after(&shape::user(&user));
        self.visitor.record(tx, &user, audit).await?;
        self.add_identity(tx, &user).await?;
        if self.provider.organization.is_none() {
            let rules = sign_up::admit(tx, &user.email).await?;
            sign_up::count_for_address(tx, &self.visitor).await?;
            sign_up::count_for_installation(tx, &rules).await?;
            let name = self
                .organization_name
                .as_deref()
                .unwrap_or_else(|| user.email.local_part());
            sign_up::create_organization(tx, &self.visitor, rules, &user, name).await?;
        }
        Ok(user)
    }

    fn new_user(&self) -> Result<UserNew, ApiError> {
        let profile = &self.identity.profile;
        let email = profile.verified_email.as_deref().ok_or_else(|| {
            ApiError::unauthenticated(
                "the identity provider names no verified mail address (`email`, `email_verified`)",
            )
        })?;
        let email: EmailAddress = email.parse().map_err(|error| {
            ApiError::unauthenticated(format!(
                "the claim `email` of the identity provider {error}"
            ))
        })?;
        let name = profile
            .name
            .as_deref()
            .filter(|name| check_display("", name, NAME_LEN_MAX).is_ok());
        Ok(UserNew {
            id: UserId::from_bytes(random_bytes()?),
            name: name.unwrap_or_else(|| email.local_part()).to_owned(),
            email,
            // A customer's provider vouches for nothing outside of its organization. So the true owner of the address can
            // take the account over by a password reset.
            is_email_verified: self.provider.organization.is_none(),
            password: None,
        })
    }

    async fn add_identity(&self, tx: &mut Tx, user: &UserRow) -> Result<(), ApiError> {
        let (provider, subject) = (&self.provider, &self.identity.subject);
        let created_at = tx.add_identity(user.id, &provider.issuer, subject).await?.ok_or_else(|| {
            let detail = "this account at the provider belongs to another user, or you have joined another one there";
            ApiError::new(ErrorCode::IdentityTaken, detail)
        })?;
        let shown = tessera_api_types::Identity::new(
            provider.name.to_string(),
            subject.clone(),
            created_at,
        );
        let audit = Audit::of("identities", &provider.name).after(&shown);
        self.visitor.record(tx, user, audit).await
    }
}

/// A password reset may end the session while this waits for the lock. Its holder must not leave an identity behind.
async fn lock_signed_in_user(tx: &mut Tx, signed_in: &SignedIn) -> Result<UserRow, ApiError> {
    let user = tx.lock_user(signed_in.user.id).await?;
    let sessions = tx.user_sessions(signed_in.user.id).await?;
    let is_open = sessions.iter().any(|row| row.id == signed_in.session);
    user.filter(|_| is_open).ok_or_else(session_ended)
}
