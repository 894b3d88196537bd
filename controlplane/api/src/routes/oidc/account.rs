//! Finds or creates the user for whom an identity provider has vouched.
//!
//! A user is known by issuer and subject, and never by email address: whoever runs a provider can claim any address.

use tessera_api_types::ErrorCode;
use tessera_domain::text::{NAME_LEN_MAX, check_display};
use tessera_domain::{EmailAddress, MemberRole};
use tessera_store::{
    IdentityOwner, ProviderSettings, SessionFacts, StoreError, Tx, UserNew, UserRow,
};
use tessera_tenancy::{OrganizationId, UserId};

use super::newcomer;
use crate::access::user_session::{SignedIn, session_ended};
use crate::error::ApiError;
use crate::oidc::person::{EmailTrust, Person};
use crate::people::reauthentication::lock_account;
use crate::people::second_factor;
use crate::people::sign_up;
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::visitor::{OpenedSession, Visitor};
use crate::shape::people as shape;

/// A visitor whose ID token was verified.
pub(super) struct Vouched {
    pub(super) visitor: Visitor,
    pub(super) provider: ProviderSettings,
    pub(super) person: Person,
    /// The name of the new organization, if the visitor signs up.
    pub(super) organization_name: Option<String>,
}

impl Vouched {
    /// Signs the visitor in. One who is `signed_in` already keeps that session, and gains the identity.
    pub(super) async fn open_session(
        &self,
        tx: &mut Tx,
        mut signed_in: Option<SignedIn>,
    ) -> Result<OpenedSession, ApiError> {
        let user = self.find_or_create_user(tx, signed_in.as_ref()).await?;
        if let Some(organization) = self.provider.organization {
            self.join(tx, organization, &user).await?;
            if let Some(signed_in) = &mut signed_in {
                tx.note_sign_in_at_provider(signed_in.session, organization)
                    .await?;
                signed_in.facts.provider_organizations.push(organization);
            }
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

    /// The locked user who has the identity from now on.
    async fn find_or_create_user(
        &self,
        tx: &mut Tx,
        signed_in: Option<&SignedIn>,
    ) -> Result<UserRow, ApiError> {
        let (user, only_organization) = match (signed_in, self.owner(tx).await?) {
            (None, None) => {
                // An unbound provider may have the same issuer, and would not have taken this address.
                let is_doubtful = self.person.email_trust == EmailTrust::Unverified;
                (
                    self.create_account(tx).await?,
                    self.provider.organization.filter(|_| is_doubtful),
                )
            }
            (None, Some(known)) => (
                self.admit_known_user(tx, known).await?,
                known.only_organization,
            ),
            (Some(joining), known) => {
                let user = lock_account(tx, joining).await?;
                if known.is_none_or(|known| known.user != user.id) {
                    self.add_identity(tx, &user, known).await?;
                }
                (user, None)
            }
        };
        let owner = IdentityOwner {
            user: user.id,
            only_organization,
        };
        let (issuer, person) = (&self.provider.issuer, &self.person);
        tx.update_identity(owner, issuer, &person.subject, person.object_id.as_deref())
            .await?;
        Ok(user)
    }

    async fn owner(&self, tx: &mut Tx) -> Result<Option<IdentityOwner>, StoreError> {
        let (issuer, person) = (&self.provider.issuer, &self.person);
        tx.owner_of_identity(issuer, &person.subject, person.object_id.as_deref())
            .await
    }

    /// A provider of no organization opens the whole account, so it stands in for the password only.
    async fn admit_known_user(
        &self,
        tx: &mut Tx,
        known: IdentityOwner,
    ) -> Result<UserRow, ApiError> {
        let user = self.lock_known_user(tx, known).await?;
        if self.provider.organization.is_none() {
            second_factor::check_sign_in(tx, &self.visitor, &user, None).await?;
            sign_up::again_at_provider(tx, &self.visitor, &user, self.organization_name.as_deref())
                .await?;
        }
        Ok(user)
    }

    /// A password reset may remove or confine the identity while this waits for the lock.
    async fn lock_known_user(
        &self,
        tx: &mut Tx,
        known: IdentityOwner,
    ) -> Result<UserRow, ApiError> {
        if known.only_organization.is_some()
            && known.only_organization != self.provider.organization
        {
            return Err(email_taken());
        }
        let user = tx.lock_user(known.user).await?;
        let owner = self.owner(tx).await?;
        user.filter(|_| owner == Some(known))
            .ok_or_else(session_ended)
    }

    /// Makes a locked user a member. Who gets in through the provider must not stay in without it.
    async fn join(
        &self,
        tx: &mut Tx,
        organization: OrganizationId,
        user: &UserRow,
    ) -> Result<(), ApiError> {
        if tx.member(organization, user.id).await?.is_none() {
            sign_up::join(tx, &self.visitor, organization, user, MemberRole::Viewer).await?;
            tx.mark_member_from_provider(organization, user.id).await?;
        }
        Ok(())
    }

    async fn create_account(&self, tx: &mut Tx) -> Result<UserRow, ApiError> {
        let user = tx
            .create_user(&self.new_user()?)
            .await?
            .ok_or_else(email_taken)?;
        let audit = Audit::of("users", &user.email).after(&shape::user(&user));
        self.visitor.record(tx, &user, audit).await?;
        self.add_identity(tx, &user, None).await?;
        if self.provider.organization.is_none() {
            let name = self
                .organization_name
                .as_deref()
                .unwrap_or_else(|| user.email.local_part());
            newcomer::admit(tx, &self.visitor, &self.person, &user, name).await?;
        }
        Ok(user)
    }

    fn new_user(&self) -> Result<UserNew, ApiError> {
        let (person, is_bound) = (&self.person, self.provider.organization.is_some());
        let email = person.email.as_deref().ok_or_else(|| {
            ApiError::unauthenticated(
                "the identity provider did not return an email address (`email`)",
            )
        })?;
        if !is_bound && person.email_trust == EmailTrust::Unverified {
            return Err(ApiError::unauthenticated(
                "the identity provider did not return a verified email address (`email_verified`, or `xms_edov` of Microsoft Entra)",
            ));
        }
        let email: EmailAddress = email.parse().map_err(|error| {
            ApiError::unauthenticated(format!(
                "the claim `email` of the identity provider {error}"
            ))
        })?;
        let name = person
            .name
            .as_deref()
            .filter(|name| check_display("", name, NAME_LEN_MAX).is_ok());
        Ok(UserNew {
            id: UserId::from_bytes(random_bytes()?),
            name: name.unwrap_or_else(|| email.local_part()).to_owned(),
            email,
            // A customer's provider vouches for nothing outside of its organization. So the true owner of the address can
            // take the account over by a password reset.
            is_email_verified: !is_bound && person.email_trust >= EmailTrust::OnceVerified,
            password: None,
        })
    }

    async fn add_identity(
        &self,
        tx: &mut Tx,
        user: &UserRow,
        other_owner: Option<IdentityOwner>,
    ) -> Result<(), ApiError> {
        let (provider, subject) = (&self.provider, &self.person.subject);
        let added = match other_owner {
            Some(_) => None,
            None => tx.add_identity(user.id, &provider.issuer, subject).await?,
        };
        let created_at = added.ok_or_else(|| {
            let detail = "this provider account is linked to another user, or you have already linked a different one";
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

fn email_taken() -> ApiError {
    let detail = "an account with this email already exists: sign in to it first, then link this provider; if it has \
     no password, reset the password";
    ApiError::new(ErrorCode::EmailTaken, detail)
}
