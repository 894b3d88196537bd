//! The second factors of users, and who must have one. Whoever changes a factor has locked its user.

use tessera_domain::second_factor::SealedKey;
use tessera_tenancy::{OrganizationId, UserId, UserSessionId};

use crate::convert::{id_bytes, signed, unsigned};
use crate::error::StoreError;
use crate::older_secrets::COUNTED_MAX;
use crate::store::Tx;

/// Keys that one step seals again. Each takes a statement.
const RESEALED_MAX: i64 = 100;

/// A second factor, or a setup that waits for its first code. [`crate::UserRow::has_second_factor`] tells which.
#[derive(Debug, Clone)]
pub struct SecondFactorRow {
    /// The key of TOTP.
    pub key: SealedKey,
    /// The session that was shown the key.
    pub setup_session: UserSessionId,
    /// Recovery codes that were not used yet.
    pub recovery_codes_left: u32,
}

/// Of whom the platform requires a second factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SecondFactorSettingsRow {
    /// A role of the platform needs one.
    pub is_required_for_staff: bool,
    /// A role in any organization needs one.
    pub is_required_for_members: bool,
    /// Their revision: the `ETag`.
    pub revision: u64,
}

impl Tx {
    /// Begins a setup, in place of whatever the user had.
    pub async fn begin_second_factor(
        &mut self,
        user: UserId,
        session: UserSessionId,
        key: &SealedKey,
    ) -> Result<(), StoreError> {
        self.delete_second_factor(user).await?;
        let statement = sqlx::query!(
            "insert into second_factors (user_id, setup_session_id, sealed_key, sealed_under) values ($1, $2, $3, $4)",
            user.as_bytes(),
            session.as_bytes(),
            key.bytes.as_slice(),
            key.under
        );
        self.run(statement).await.map(drop)
    }

    /// The factor or the setup of a user.
    pub async fn second_factor(
        &mut self,
        user: UserId,
    ) -> Result<Option<SecondFactorRow>, StoreError> {
        let query = sqlx::query!(
            r#"select sealed_key, sealed_under, setup_session_id, cardinality(recovery_digests) as "codes_left!"
            from second_factors where user_id = $1"#,
            user.as_bytes()
        );
        let Some(row) = query.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        Ok(Some(SecondFactorRow {
            key: SealedKey {
                bytes: row.sealed_key,
                under: row.sealed_under,
            },
            setup_session: UserSessionId::from_bytes(id_bytes(&row.setup_session_id)?),
            recovery_codes_left: row.codes_left.unsigned_abs(),
        }))
    }

    /// Uses up the codes of this time step and of all earlier ones. Returns whether this one was still unused.
    pub async fn use_totp_step(&mut self, user: UserId, step: u64) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            "update second_factors set last_step = $2 where user_id = $1 and last_step < $2",
            user.as_bytes(),
            signed(step)?
        );
        Ok(self.run(statement).await? == 1)
    }

    /// Uses up the recovery code with this digest. Returns whether the user had it.
    pub async fn use_recovery_code(
        &mut self,
        user: UserId,
        digest: &[u8],
    ) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            r#"update second_factors set recovery_digests = array_remove(recovery_digests, $2::bytea)
            where user_id = $1 and $2::bytea = any(recovery_digests)"#,
            user.as_bytes(),
            digest
        );
        Ok(self.run(statement).await? == 1)
    }

    /// Replaces all recovery codes of a user.
    pub async fn put_recovery_codes(
        &mut self,
        user: UserId,
        digests: &[Vec<u8>],
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "update second_factors set recovery_digests = $2 where user_id = $1",
            user.as_bytes(),
            digests
        );
        self.run(statement).await.map(drop)
    }

    /// Deletes the key and the recovery codes of a user.
    pub async fn delete_second_factor(&mut self, user: UserId) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from second_factors where user_id = $1",
            user.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Some keys that are sealed under server keys with these fingerprints. They are held until the transaction ends.
    pub async fn lock_second_factors_under(
        &mut self,
        fingerprints: &[String],
    ) -> Result<Vec<(UserId, SealedKey)>, StoreError> {
        let rows = sqlx::query!(
            r#"select user_id, sealed_key, sealed_under from second_factors where sealed_under = any($1)
            limit $2 for no key update skip locked"#,
            fingerprints,
            RESEALED_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let keys = rows.into_iter().map(|row| {
            let key = SealedKey {
                bytes: row.sealed_key,
                under: row.sealed_under,
            };
            Ok((UserId::from_bytes(id_bytes(&row.user_id)?), key))
        });
        keys.collect()
    }

    /// Counts the keys that are sealed under server keys with these fingerprints, up to [`COUNTED_MAX`].
    pub async fn count_second_factors_under(
        &mut self,
        fingerprints: &[String],
    ) -> Result<u64, StoreError> {
        let query = sqlx::query_scalar!(
            r#"select count(*) as "count!" from (select from second_factors where sealed_under = any($1) limit $2) counted"#,
            fingerprints,
            i64::from(COUNTED_MAX)
        );
        unsigned(query.fetch_one(&mut *self.sql).await?)
    }

    /// Stores a key from [`Self::lock_second_factors_under`], sealed anew.
    pub async fn reseal_second_factor(
        &mut self,
        user: UserId,
        key: &SealedKey,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "update second_factors set sealed_key = $2, sealed_under = $3 where user_id = $1",
            user.as_bytes(),
            key.bytes.as_slice(),
            key.under
        );
        self.run(statement).await.map(drop)
    }

    /// Whether an organization itself requires a second factor of its members.
    pub async fn requires_second_factor(
        &mut self,
        organization: OrganizationId,
    ) -> Result<bool, StoreError> {
        let query = sqlx::query_scalar!(
            "select requires_second_factor from organizations where organization_id = $1",
            organization.as_bytes()
        );
        Ok(query
            .fetch_optional(&mut *self.sql)
            .await?
            .unwrap_or_default())
    }

    /// Sets that for a locked organization, and returns its new revision.
    pub async fn set_requires_second_factor(
        &mut self,
        organization: OrganizationId,
        is_required: bool,
    ) -> Result<u64, StoreError> {
        let query = sqlx::query_scalar!(
            "update organizations set requires_second_factor = $2, revision = default where organization_id = $1 returning revision",
            organization.as_bytes(),
            is_required
        );
        unsigned(query.fetch_one(&mut *self.sql).await?)
    }

    /// Reads what the platform requires.
    pub async fn second_factor_settings(&mut self) -> Result<SecondFactorSettingsRow, StoreError> {
        let query = sqlx::query!(
            "select is_required_for_staff, is_required_for_members, revision from second_factor_settings"
        );
        let row = query.fetch_one(&mut *self.sql).await?;
        Ok(SecondFactorSettingsRow {
            is_required_for_staff: row.is_required_for_staff,
            is_required_for_members: row.is_required_for_members,
            revision: unsigned(row.revision)?,
        })
    }

    /// Replaces what the platform requires, under a new revision. The transaction has locked the platform's roles.
    pub async fn save_second_factor_settings(
        &mut self,
        settings: SecondFactorSettingsRow,
    ) -> Result<SecondFactorSettingsRow, StoreError> {
        self.run(sqlx::query!(
            "update second_factor_settings set is_required_for_staff = $1, is_required_for_members = $2, revision = default",
            settings.is_required_for_staff,
            settings.is_required_for_members
        ))
        .await?;
        self.second_factor_settings().await
    }
}
