//! Users.

use tessera_domain::{EmailAddress, Role};
use tessera_tenancy::{PasswordHash, UserId};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// A user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserRow {
    /// Its id.
    pub id: UserId,
    /// The address with which the user signs in.
    pub email: EmailAddress,
    /// Whether the user has shown that mail to this address reaches them.
    pub is_email_verified: bool,
    /// The name that others see.
    pub name: String,
    /// `None` if the user signs in through an identity provider only.
    pub password: Option<PasswordHash>,
    /// The user's role in the whole installation.
    pub platform_role: Option<Role>,
    /// A blocked user has no session.
    pub is_blocked: bool,
    /// Whether a sign-in needs a code.
    pub has_second_factor: bool,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
}

/// A new user.
#[derive(Debug, Clone)]
pub struct UserNew {
    /// Random.
    pub id: UserId,
    /// The address with which the user signs in.
    pub email: EmailAddress,
    /// Whether the user has shown that mail to this address reaches them.
    pub is_email_verified: bool,
    /// The name that others see.
    pub name: String,
    /// `None` if the user signs in through an identity provider only.
    pub password: Option<PasswordHash>,
}

struct Row {
    user_id: Vec<u8>,
    email: String,
    is_email_verified: bool,
    name: String,
    password_hash: Option<String>,
    platform_role: Option<String>,
    is_blocked: bool,
    has_second_factor: bool,
    revision: i64,
    created_at: OffsetDateTime,
}

impl Tx {
    /// Creates a user. `None` if another one has the address.
    pub async fn create_user(&mut self, new: &UserNew) -> Result<Option<UserRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"insert into users (user_id, email, is_email_verified, name, password_hash) values ($1, $2, $3, $4, $5)
            on conflict (email) do nothing
            returning user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor"#,
            new.id.as_bytes(),
            new.email.as_str(),
            new.is_email_verified,
            new.name,
            new.password.as_ref().map(PasswordHash::as_str)
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(UserRow::try_from).transpose()
    }

    /// The user with this id.
    pub async fn user(&mut self, id: UserId) -> Result<Option<UserRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor
            from users where user_id = $1"#,
            id.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(UserRow::try_from).transpose()
    }

    /// The user with this address.
    pub async fn user_by_email(
        &mut self,
        email: &EmailAddress,
    ) -> Result<Option<UserRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor
            from users where email = $1"#,
            email.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(UserRow::try_from).transpose()
    }

    /// Reads a user, and holds it until the transaction ends. Lock a user before any organization.
    pub async fn lock_user(&mut self, id: UserId) -> Result<Option<UserRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor
            from users where user_id = $1 for no key update"#,
            id.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(UserRow::try_from).transpose()
    }

    /// At most `limit` users whose address comes after `after`, by address. Their address or name contains `text`, in upper or
    /// lower case.
    pub async fn users(
        &mut self,
        after: &str,
        limit: u32,
        text: &str,
    ) -> Result<Vec<UserRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor
            from users where email > $1 and (strpos(email, lower($3)) > 0 or strpos(lower(name), lower($3)) > 0)
            order by email limit $2"#,
            after,
            i64::from(limit),
            text
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(UserRow::try_from).collect()
    }

    /// Saves a user that this transaction has locked. Its id never changes.
    pub async fn save_user(&mut self, user: &UserRow) -> Result<UserRow, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"update users set is_email_verified = $2, name = $3, password_hash = $4, platform_role = $5,
                is_blocked = $6, has_second_factor = $7, email = $8, revision = default
            where user_id = $1
            returning user_id, email, is_email_verified, name, password_hash, platform_role, is_blocked, revision, created_at,
                has_second_factor"#,
            user.id.as_bytes(),
            user.is_email_verified,
            user.name,
            user.password.as_ref().map(PasswordHash::as_str),
            user.platform_role.map(Role::as_str),
            user.is_blocked,
            user.has_second_factor,
            user.email.as_str()
        )
        .fetch_one(&mut *self.sql)
        .await?;
        row.try_into()
    }

    /// Deletes a user with its sessions, memberships and links.
    pub async fn delete_user(&mut self, id: UserId) -> Result<(), StoreError> {
        let statement = sqlx::query!("delete from users where user_id = $1", id.as_bytes());
        self.run(statement).await.map(drop)
    }
}

impl TryFrom<Row> for UserRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let password = row.password_hash.map(|hash| parsed(&hash, "password hash"));
        let platform_role = row.platform_role.map(|role| parsed(&role, "role"));
        Ok(Self {
            id: UserId::from_bytes(id_bytes(&row.user_id)?),
            email: parsed(&row.email, "mail address")?,
            is_email_verified: row.is_email_verified,
            name: row.name,
            password: password.transpose()?,
            platform_role: platform_role.transpose()?,
            is_blocked: row.is_blocked,
            has_second_factor: row.has_second_factor,
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
        })
    }
}
