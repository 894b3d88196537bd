//! Programs that wait for a user to approve their sign-in in a browser.

use tessera_domain::browser_sign_in::{LIFETIME, UserCode, WAITING_MAX};
use tessera_tenancy::{SecretDigest, UserId, UserSessionId};
use time::OffsetDateTime;

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};
use crate::user_sessions::UserSessionRow;

/// A sign-in that has not expired.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrowserSignInRow {
    /// What the user compares.
    pub code: UserCode,
    /// The network address of the program.
    pub address: String,
    /// What the program calls itself.
    pub user_agent: String,
    /// Who has approved it, and in which session.
    pub approved_by: Option<(UserId, UserSessionId)>,
    /// When it expires.
    pub expires_at: OffsetDateTime,
}

struct Row {
    user_code: String,
    address: String,
    user_agent: String,
    user_id: Option<Vec<u8>>,
    user_session_id: Option<Vec<u8>>,
    expires_at: OffsetDateTime,
}

impl Tx {
    /// Stores a sign-in. Returns `false` if too many are waiting, or the code is taken.
    pub async fn create_browser_sign_in(
        &mut self,
        code: &UserCode,
        digest: &SecretDigest,
        address: &str,
        user_agent: &str,
    ) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            r#"insert into browser_sign_ins (user_code, digest, address, user_agent, expires_at)
            select $1, $2, $3, $4, now() + make_interval(secs => $5)
            where (select count(*) from browser_sign_ins where expires_at > now()) < $6
            on conflict do nothing"#,
            code.as_str(),
            digest.as_bytes(),
            address,
            user_agent,
            LIFETIME.as_secs_f64(),
            i64::from(WAITING_MAX)
        );
        Ok(self.run(statement).await? == 1)
    }

    /// Reads the sign-in with this code unless it is approved, and holds it until the transaction ends.
    pub async fn lock_unapproved_browser_sign_in(
        &mut self,
        code: &UserCode,
    ) -> Result<Option<BrowserSignInRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_code, address, user_agent, user_id, user_session_id, expires_at
            from browser_sign_ins where user_code = $1 and user_id is null and expires_at > now() for update"#,
            code.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(BrowserSignInRow::try_from).transpose()
    }

    /// Reads the sign-in whose secret has this digest, and holds it until the transaction ends.
    pub async fn lock_browser_sign_in(
        &mut self,
        digest: &SecretDigest,
    ) -> Result<Option<BrowserSignInRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select user_code, address, user_agent, user_id, user_session_id, expires_at
            from browser_sign_ins where digest = $1 and expires_at > now() for update"#,
            digest.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(BrowserSignInRow::try_from).transpose()
    }

    /// Approves a locked sign-in.
    pub async fn approve_browser_sign_in(
        &mut self,
        code: &UserCode,
        user: UserId,
        session: UserSessionId,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "update browser_sign_ins set user_id = $2, user_session_id = $3 where user_code = $1",
            code.as_str(),
            user.as_bytes(),
            session.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes a sign-in that was denied or is finished.
    pub async fn delete_browser_sign_in(&mut self, code: &UserCode) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from browser_sign_ins where user_code = $1",
            code.as_str()
        );
        self.run(statement).await.map(drop)
    }

    /// Makes a new session as old as the one that approved it. Otherwise a chain of approvals would never end.
    pub async fn inherit_session_age(
        &mut self,
        session: UserSessionId,
        approver: &UserSessionRow,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "update user_sessions set created_at = $2, expires_at = least(expires_at, $3) where user_session_id = $1",
            session.as_bytes(),
            approver.created_at,
            approver.expires_at
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes some sign-ins that have expired; returns how many.
    pub async fn prune_browser_sign_ins(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from browser_sign_ins where ctid = any(array(
                select ctid from browser_sign_ins where expires_at <= now() order by expires_at limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

impl TryFrom<Row> for BrowserSignInRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let approved_by = match row.user_id.zip(row.user_session_id) {
            Some((user, session)) => Some((
                UserId::from_bytes(id_bytes(&user)?),
                UserSessionId::from_bytes(id_bytes(&session)?),
            )),
            None => None,
        };
        Ok(Self {
            code: UserCode::parse(&row.user_code).ok_or(StoreError::Corrupt("user code"))?,
            address: row.address,
            user_agent: row.user_agent,
            approved_by,
            expires_at: row.expires_at,
        })
    }
}
