//! How many secrets were stored before a moment. They may need a former server key.

use time::OffsetDateTime;

use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::Tx;

/// Secrets of each kind are counted up to this number.
pub const COUNTED_MAX: u32 = 100_000;

/// Secrets that are valid and were stored before a moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OlderSecretCounts {
    /// Generated secrets of credentials, and templates, token issuers and webhooks with secrets.
    pub credential_secrets: u64,
    /// API keys, of tenants and of the platform.
    pub api_keys: u64,
}

impl Tx {
    /// Counts the secrets that were stored before this moment, up to [`COUNTED_MAX`]. A template or an object counts as long as it
    /// needs one of the `former` server keys.
    pub async fn count_older_secrets(
        &mut self,
        moment: OffsetDateTime,
        former: &[String],
    ) -> Result<OlderSecretCounts, StoreError> {
        let counts = sqlx::query!(
            r#"select (select count(*) from (select from credential_secrets where created_at < $1
                    union all select from templates where sealed_under && $3
                    union all select from tenant_objects where sealed_under = any($3) limit $2) counted) as "secrets!",
                (select count(*) from (select from api_keys where created_at < $1 limit $2) counted) as "api_keys!""#,
            moment,
            i64::from(COUNTED_MAX),
            former
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(OlderSecretCounts {
            credential_secrets: unsigned(counts.secrets)?,
            api_keys: unsigned(counts.api_keys)?,
        })
    }
}
