//! Links that can be used once: invitations, password resets, sign-ups and sign-ins. One that has expired is found by nothing.

use std::time::Duration;

use tessera_domain::user::{ACCOUNT_LINK_LIFETIME, INVITATION_LIFETIME, SIGN_UP_LINK_LIFETIME};
use tessera_domain::{Actor, EmailAddress, MemberRole, Role};
use tessera_tenancy::{KeyId, LinkId, OrganizationId, SecretDigest, UserId};
use time::OffsetDateTime;

use crate::convert::{digest_bytes, id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::sponsors;
use crate::store::{STEP_ROWS_MAX, Tx};

/// The advisory lock of the platform's roles and invitations, which have no common row to lock. It spells `invites`.
const PLATFORM_ROLES_LOCK: i64 = 0x69_6e_76_69_74_65_73;

/// What using a link does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkPurpose {
    /// Gives a role to the account with the link's address, which is created if there is none.
    Invitation(InvitedRole),
    /// Sets the password of this user.
    PasswordReset(UserId),
    /// Signs this user in.
    SignIn(UserId),
    /// Gives this user the link's address.
    EmailChange(UserId),
    /// Creates an account and an organization.
    SignUp {
        /// The name of that organization.
        organization_name: String,
    },
}

/// What an invitation gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InvitedRole {
    /// A role in an organization.
    Member(OrganizationId, MemberRole),
    /// A role of the platform.
    Platform(Role),
}

/// Who makes a link for somebody else.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LinkCreator {
    /// `None` for an API key.
    pub user: Option<UserId>,
    /// Whether a role of the platform allows it.
    pub is_platform: bool,
    /// The API key or the user of the platform that the link ends with.
    pub sponsor: Option<Actor>,
    /// When that key expires.
    pub expires_at: Option<OffsetDateTime>,
}

/// What a new link is for.
#[derive(Debug, Clone)]
pub struct LinkRequest {
    /// The address of the person who is to use it.
    pub email: EmailAddress,
    /// What using it does.
    pub purpose: LinkPurpose,
    /// Whether it is sent to that address, and shown to nobody else.
    pub is_mailed: bool,
    /// `None` if that person has asked for it.
    pub created_by: Option<LinkCreator>,
}

/// A link that can be used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkRow {
    /// Its id.
    pub id: LinkId,
    /// What is stored of its token.
    pub digest: SecretDigest,
    /// The address of the person who is to use it.
    pub email: EmailAddress,
    /// What using it does.
    pub purpose: LinkPurpose,
    /// Whether it was sent to that address, and shown to nobody else. Only then does its use verify the address.
    pub is_mailed: bool,
    /// Whether somebody with a role of the platform made it.
    pub is_from_platform: bool,
    /// The API key or the user of the platform that it ends with.
    pub sponsor: Option<Actor>,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// Until when it can be used.
    pub expires_at: OffsetDateTime,
}

struct Row {
    link_id: Vec<u8>,
    digest: Vec<u8>,
    purpose: String,
    email: String,
    user_id: Option<Vec<u8>>,
    organization_id: Option<Vec<u8>>,
    role: Option<String>,
    organization_name: Option<String>,
    is_mailed: bool,
    is_from_platform: bool,
    revision: i64,
    created_at: OffsetDateTime,
    expires_at: OffsetDateTime,
    sponsor_key_id: Option<Vec<u8>>,
    sponsor_user_id: Option<Vec<u8>>,
}

impl LinkPurpose {
    /// How long such a link can be used.
    pub const fn lifetime(&self) -> Duration {
        match self {
            Self::Invitation(_) => INVITATION_LIFETIME,
            Self::PasswordReset(_) | Self::SignIn(_) | Self::EmailChange(_) => {
                ACCOUNT_LINK_LIFETIME
            }
            Self::SignUp { .. } => SIGN_UP_LINK_LIFETIME,
        }
    }

    /// What it gives, if it is an invitation.
    pub const fn invited_role(&self) -> Option<InvitedRole> {
        match self {
            Self::Invitation(role) => Some(*role),
            Self::PasswordReset(_)
            | Self::SignIn(_)
            | Self::EmailChange(_)
            | Self::SignUp { .. } => None,
        }
    }
}

impl LinkRow {
    /// The sponsor of the session that it opens. Only a sign-in link for somebody else passes its sponsor on: whoever uses
    /// another link has the account's password.
    pub fn session_sponsor(&self) -> Option<Actor> {
        let LinkPurpose::SignIn(user) = self.purpose else {
            return None;
        };
        self.sponsor.filter(|sponsor| *sponsor != Actor::User(user))
    }
}

impl InvitedRole {
    /// The name of the role.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Member(_, role) => role.as_str(),
            Self::Platform(role) => role.as_str(),
        }
    }

    /// `None` for a role of the platform.
    pub const fn organization(self) -> Option<OrganizationId> {
        match self {
            Self::Member(organization, _) => Some(organization),
            Self::Platform(_) => None,
        }
    }
}

impl Tx {
    /// Creates a link. `key_id` and `digest` are those of its token.
    pub async fn create_link(
        &mut self,
        id: LinkId,
        key_id: KeyId,
        digest: &SecretDigest,
        request: &LinkRequest,
    ) -> Result<LinkRow, StoreError> {
        let (purpose, user, organization_name) = match &request.purpose {
            LinkPurpose::Invitation(_) => ("invitation", None, None),
            LinkPurpose::PasswordReset(user) => ("password_reset", Some(user), None),
            LinkPurpose::SignIn(user) => ("sign_in", Some(user), None),
            LinkPurpose::EmailChange(user) => ("email_change", Some(user), None),
            LinkPurpose::SignUp { organization_name } => {
                ("sign_up", None, Some(organization_name.as_str()))
            }
        };
        let role = request.purpose.invited_role();
        let organization = role.and_then(InvitedRole::organization);
        let created_by = request.created_by.and_then(|creator| creator.user);
        let sponsor = request.created_by.and_then(|creator| creator.sponsor);
        let (sponsor_key, sponsor_user) = sponsors::to_columns(sponsor.as_ref());
        let row = sqlx::query_as!(
            Row,
            r#"insert into links (link_id, key_id, digest, purpose, email, is_mailed, user_id, organization_id, role,
                organization_name, created_by, is_from_platform, expires_at, sponsor_key_id, sponsor_user_id)
            values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, least(now() + make_interval(secs => $13), $14), $15, $16)
            returning link_id, digest, purpose, email, user_id, organization_id, role, organization_name, is_mailed,
                is_from_platform, sponsor_key_id, sponsor_user_id, revision, created_at, expires_at"#,
            id.as_bytes(),
            key_id.as_str(),
            digest.as_bytes(),
            purpose,
            request.email.as_str(),
            request.is_mailed,
            user.map(|id| id.as_bytes().as_slice()),
            organization.as_ref().map(|id| id.as_bytes().as_slice()),
            role.map(InvitedRole::as_str),
            organization_name,
            created_by.as_ref().map(|id| id.as_bytes().as_slice()),
            request.created_by.is_some_and(|creator| creator.is_platform),
            request.purpose.lifetime().as_secs_f64(),
            request.created_by.and_then(|creator| creator.expires_at),
            sponsor_key,
            sponsor_user
        )
        .fetch_one(&mut *self.sql)
        .await?;
        row.try_into()
    }

    /// The link whose token has this key id.
    pub async fn link_by_key_id(&mut self, key_id: KeyId) -> Result<Option<LinkRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select link_id, digest, purpose, email, user_id, organization_id, role, organization_name, is_mailed,
                is_from_platform, sponsor_key_id, sponsor_user_id, revision, created_at, expires_at
            from links where key_id = $1 and expires_at > now()"#,
            key_id.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(LinkRow::try_from).transpose()
    }

    /// The open invitations of an organization, or with `None` of the platform, by address. Their number is bounded when
    /// they are made.
    pub async fn invitations(
        &mut self,
        organization: Option<OrganizationId>,
    ) -> Result<Vec<LinkRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select link_id, digest, purpose, email, user_id, organization_id, role, organization_name, is_mailed,
                is_from_platform, sponsor_key_id, sponsor_user_id, revision, created_at, expires_at
            from links where (organization_id = $1 or ($1 is null and organization_id is null))
                and purpose = 'invitation' and expires_at > now()
            order by email"#,
            organization.as_ref().map(|id| id.as_bytes().as_slice())
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(LinkRow::try_from).collect()
    }

    /// The newest invitation of this address, if it can be used.
    pub async fn newest_invitation_of(
        &mut self,
        email: &EmailAddress,
    ) -> Result<Option<LinkRow>, StoreError> {
        let key_id = sqlx::query_scalar!(
            r#"select key_id from links where purpose = 'invitation' and email = $1 and expires_at > now()
            order by created_at desc limit 1"#,
            email.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(key_id) = key_id else {
            return Ok(None);
        };
        let key_id: KeyId = parsed(&key_id, "key id")?;
        self.link_by_key_id(key_id).await
    }

    /// Keeps others from changing the platform's roles, and from inviting to one, until the transaction ends.
    pub async fn lock_platform_roles(&mut self) -> Result<(), StoreError> {
        let statement = sqlx::query!("select from pg_advisory_xact_lock($1)", PLATFORM_ROLES_LOCK);
        self.run(statement).await.map(drop)
    }

    /// Deletes a link. Returns whether it could still be used: of several transactions that try, only one gets `true`.
    pub async fn delete_link(&mut self, id: LinkId) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            "delete from links where link_id = $1 and expires_at > now()",
            id.as_bytes()
        );
        Ok(self.run(statement).await? == 1)
    }

    /// Deletes the links that open the account of this user, or change its address. The newest `kept` stay.
    pub async fn delete_account_links(
        &mut self,
        user: UserId,
        kept: u32,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"delete from links where link_id in (
                select link_id from links where user_id = $1 order by revision desc offset $2)"#,
            user.as_bytes(),
            i64::from(kept)
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes the links that a user has made as a member of this organization, or with `None` by a role of the platform.
    pub async fn delete_links_created_by(
        &mut self,
        user: UserId,
        organization: Option<OrganizationId>,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"delete from links where created_by = $1
                and case when is_from_platform then $2::bytea is null else organization_id = $2 end"#,
            user.as_bytes(),
            organization.as_ref().map(|id| id.as_bytes().as_slice())
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes every link that a user has made, or that opens the user's account.
    pub async fn delete_links_of(&mut self, user: UserId) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from links where created_by = $1 or user_id = $1",
            user.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes every link for this address. An organization has at most one invitation for it.
    pub async fn delete_links_to(&mut self, email: &EmailAddress) -> Result<(), StoreError> {
        let statement = sqlx::query!("delete from links where email = $1", email.as_str());
        self.run(statement).await.map(drop)
    }

    /// Deletes some links that have expired; returns how many.
    pub async fn prune_links(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from links where ctid = any(array(
                select ctid from links where expires_at <= now() order by expires_at limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

impl TryFrom<Row> for LinkRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let purpose = match (row.role, row.user_id, row.organization_name) {
            (Some(role), None, None) => LinkPurpose::Invitation(match row.organization_id {
                Some(id) => InvitedRole::Member(
                    OrganizationId::from_bytes(id_bytes(&id)?),
                    parsed(&role, "role")?,
                ),
                None => InvitedRole::Platform(parsed(&role, "role")?),
            }),
            (None, Some(user), None) => {
                let user = UserId::from_bytes(id_bytes(&user)?);
                match row.purpose.as_str() {
                    "sign_in" => LinkPurpose::SignIn(user),
                    "email_change" => LinkPurpose::EmailChange(user),
                    _ => LinkPurpose::PasswordReset(user),
                }
            }
            (None, None, Some(organization_name)) => LinkPurpose::SignUp { organization_name },
            _ => return Err(StoreError::Corrupt("purpose of a link")),
        };
        Ok(Self {
            id: LinkId::from_bytes(id_bytes(&row.link_id)?),
            digest: SecretDigest::from_bytes(digest_bytes(&row.digest)?),
            email: parsed(&row.email, "mail address")?,
            purpose,
            is_mailed: row.is_mailed,
            is_from_platform: row.is_from_platform,
            sponsor: sponsors::from_columns(row.sponsor_key_id, row.sponsor_user_id)?,
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
            expires_at: row.expires_at,
        })
    }
}
