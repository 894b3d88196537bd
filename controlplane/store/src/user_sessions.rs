//! User sessions. Their times are those of the database, so all control planes agree on when one ends.

use std::time::Duration;

use tessera_domain::Actor;
use tessera_domain::user::{
    PLATFORM_SESSION_AGE_MAX, SESSION_AGE_MAX, SESSION_IDLE_MAX, SESSIONS_MAX,
};
use tessera_tenancy::{KeyId, OrganizationId, SecretDigest, UserId, UserSessionId};
use time::OffsetDateTime;

use crate::convert::{digest_bytes, id_bytes, signed};
use crate::error::StoreError;
use crate::sponsors;
use crate::store::{STEP_ROWS_MAX, Tx};
use crate::users::UserRow;

/// The use of a session is written at most this often.
const USE_NOTED_EVERY: Duration = Duration::from_secs(60);

/// How the user of a session has signed in. A session that another one approves gets a copy of all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SessionFacts {
    /// If set, the session is the staff's: this API key or user of the platform has made its sign-in link.
    pub sponsor: Option<Actor>,
    /// If set, the identity provider of this organization has opened the session. It vouches for nothing else.
    pub only_organization: Option<OrganizationId>,
    /// The organizations at whose providers the user has signed in since the session began.
    pub provider_organizations: Vec<OrganizationId>,
}

/// A session that has not ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserSessionRow {
    /// Its id.
    pub id: UserSessionId,
    /// Its user.
    pub user: UserId,
    /// What is stored of its secret.
    pub digest: SecretDigest,
    /// How its user has signed in.
    pub facts: SessionFacts,
    /// The network address from which the user signed in.
    pub address: String,
    /// What the browser or program called itself then.
    pub user_agent: String,
    /// When the user signed in.
    pub created_at: OffsetDateTime,
    /// When it was last used, to the minute.
    pub last_used_at: OffsetDateTime,
    /// When it ends unless it is used again.
    pub expires_at: OffsetDateTime,
}

/// A new session.
#[derive(Debug, Clone)]
pub struct UserSessionNew {
    /// Random.
    pub id: UserSessionId,
    /// The public part of its secret.
    pub key_id: KeyId,
    /// What is stored of its secret.
    pub digest: SecretDigest,
    /// How its user has signed in.
    pub facts: SessionFacts,
    /// The network address of the user.
    pub address: String,
    /// What the browser or program calls itself.
    pub user_agent: String,
}

struct Row {
    user_session_id: Vec<u8>,
    user_id: Vec<u8>,
    digest: Vec<u8>,
    only_organization_id: Option<Vec<u8>>,
    provider_organization_ids: Vec<Vec<u8>>,
    address: String,
    user_agent: String,
    created_at: OffsetDateTime,
    last_used_at: OffsetDateTime,
    expires_at: OffsetDateTime,
    sponsor_key_id: Option<Vec<u8>>,
    sponsor_user_id: Option<Vec<u8>>,
}

impl SessionFacts {
    /// Whether an identity provider of this organization has vouched for the user.
    pub fn came_through_provider_of(&self, organization: OrganizationId) -> bool {
        self.only_organization == Some(organization)
            || self.provider_organizations.contains(&organization)
    }

    fn provider_organization_ids(&self) -> Vec<Vec<u8>> {
        self.provider_organizations
            .iter()
            .map(|id| id.as_bytes().to_vec())
            .collect()
    }
}

impl UserRow {
    /// How long after its sign-in a session of this user ends.
    pub const fn session_age_max(&self) -> Duration {
        match self.platform_role {
            Some(_) => PLATFORM_SESSION_AGE_MAX,
            None => SESSION_AGE_MAX,
        }
    }
}

impl Tx {
    /// Creates a session of a user that this transaction has locked. If the user has too many, those that were idle
    /// longest end.
    pub async fn create_user_session(
        &mut self,
        user: &UserRow,
        new: &UserSessionNew,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"delete from user_sessions where user_session_id in (
                select user_session_id from user_sessions where user_id = $1
                order by expires_at > now() desc, last_used_at desc offset $2)"#,
            user.id.as_bytes(),
            i64::from(SESSIONS_MAX - 1)
        ))
        .await?;
        let (sponsor_key, sponsor_user) = sponsors::to_columns(new.facts.sponsor.as_ref());
        let provider_organization_ids = new.facts.provider_organization_ids();
        let statement = sqlx::query!(
            r#"insert into user_sessions
                (user_session_id, user_id, key_id, digest, only_organization_id, address, user_agent, expires_at,
                provider_organization_ids, sponsor_key_id, sponsor_user_id)
            values ($1, $2, $3, $4, $5, $6, $7, now() + make_interval(secs => $8), $9, $10, $11)"#,
            new.id.as_bytes(),
            user.id.as_bytes(),
            new.key_id.as_str(),
            new.digest.as_bytes(),
            new.facts
                .only_organization
                .as_ref()
                .map(|id| id.as_bytes().as_slice()),
            new.address,
            new.user_agent,
            SESSION_IDLE_MAX.min(user.session_age_max()).as_secs_f64(),
            &provider_organization_ids,
            sponsor_key,
            sponsor_user
        );
        self.run(statement).await.map(drop)
    }

    /// The session whose secret has this key id.
    pub async fn user_session_by_key_id(
        &mut self,
        key_id: KeyId,
    ) -> Result<Option<UserSessionRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_session_id, user_id, digest, only_organization_id, address, user_agent, created_at, last_used_at,
                expires_at, sponsor_key_id, sponsor_user_id, provider_organization_ids
            from user_sessions where key_id = $1 and expires_at > now()"#,
            key_id.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(UserSessionRow::try_from).transpose()
    }

    /// The sessions of a user, by id.
    pub async fn user_sessions(&mut self, user: UserId) -> Result<Vec<UserSessionRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select user_session_id, user_id, digest, only_organization_id, address, user_agent, created_at, last_used_at,
                expires_at, sponsor_key_id, sponsor_user_id, provider_organization_ids
            from user_sessions where user_id = $1 and expires_at > now() order by user_session_id"#,
            user.as_bytes()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(UserSessionRow::try_from).collect()
    }

    /// Notes that a session is used, which postpones its end. It waits for no lock.
    pub async fn note_user_session_use(
        &mut self,
        user: &UserRow,
        session: UserSessionId,
    ) -> Result<(), StoreError> {
        // `user` may be out of date. The lock on its revision makes sure that a session which a new role of the platform
        // has just shortened does not get its former length back.
        let statement = sqlx::query!(
            r#"update user_sessions set last_used_at = now(),
                expires_at = least(now() + make_interval(secs => $3), created_at + make_interval(secs => $4))
            where user_session_id = (
                select s.user_session_id from user_sessions s join users u using (user_id)
                where s.user_session_id = $1 and u.revision = $2 and s.last_used_at < now() - make_interval(secs => $5)
                for no key update skip locked)"#,
            session.as_bytes(),
            signed(user.revision)?,
            SESSION_IDLE_MAX.as_secs_f64(),
            user.session_age_max().as_secs_f64(),
            USE_NOTED_EVERY.as_secs_f64()
        );
        self.run(statement).await.map(drop)
    }

    /// Applies the age that sessions of this user may reach to those that exist. Call it when the user gets a role of the
    /// platform.
    pub async fn shorten_user_sessions(&mut self, user: &UserRow) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"update user_sessions set expires_at = least(expires_at, created_at + make_interval(secs => $2))
            where user_id = $1"#,
            user.id.as_bytes(),
            user.session_age_max().as_secs_f64()
        );
        self.run(statement).await.map(drop)
    }

    /// Ends one session.
    pub async fn delete_user_session(&mut self, session: UserSessionId) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from user_sessions where user_session_id = $1",
            session.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Ends the sessions of a user, except one.
    pub async fn delete_user_sessions(
        &mut self,
        user: UserId,
        except: Option<UserSessionId>,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from user_sessions where user_id = $1 and user_session_id is distinct from $2",
            user.as_bytes(),
            except.as_ref().map(|id| id.as_bytes().as_slice())
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes some sessions that have ended; returns how many.
    pub async fn prune_user_sessions(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from user_sessions where ctid = any(array(
                select ctid from user_sessions where expires_at <= now() order by expires_at limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

impl TryFrom<Row> for UserSessionRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let only_organization = row.only_organization_id.as_deref().map(id_bytes);
        let provider_organizations = row
            .provider_organization_ids
            .iter()
            .map(|id| id_bytes(id).map(OrganizationId::from_bytes));
        Ok(Self {
            id: UserSessionId::from_bytes(id_bytes(&row.user_session_id)?),
            user: UserId::from_bytes(id_bytes(&row.user_id)?),
            digest: SecretDigest::from_bytes(digest_bytes(&row.digest)?),
            facts: SessionFacts {
                sponsor: sponsors::from_columns(row.sponsor_key_id, row.sponsor_user_id)?,
                only_organization: only_organization
                    .transpose()?
                    .map(OrganizationId::from_bytes),
                provider_organizations: provider_organizations.collect::<Result<_, _>>()?,
            },
            address: row.address,
            user_agent: row.user_agent,
            created_at: row.created_at,
            last_used_at: row.last_used_at,
            expires_at: row.expires_at,
        })
    }
}
