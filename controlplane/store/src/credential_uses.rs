//! When credentials were last used, as nodes report it.

use std::time::Duration;

use tessera_tenancy::{CredentialUse, Report};

use crate::error::StoreError;
use crate::store::Tx;

/// A use is stored only if it is this much later than the stored one. So a device that reconnects causes few writes.
const STORED_EVERY: Duration = Duration::from_secs(60 * 60);

impl Tx {
    /// Stores what a node reports. It changes no revision, and nodes are not told.
    ///
    /// It passes over a credential that another transaction is writing. Waiting for it could deadlock, and would delay the
    /// node's other reports.
    pub(crate) async fn note_credential_uses(
        &mut self,
        uses: &[CredentialUse],
    ) -> Result<(), StoreError> {
        let uses = uses.iter().take(Report::CREDENTIAL_USES_MAX);
        let (mut tenants, mut credentials, mut times_ms) = (Vec::new(), Vec::new(), Vec::new());
        for used in uses {
            tenants.push(used.tenant.as_bytes().to_vec());
            credentials.push(used.credential.as_bytes().to_vec());
            times_ms.push(i64::try_from(used.at_ms).unwrap_or(i64::MAX));
        }
        // The clock of a node may be wrong. No use is later than now, or earlier than its credential.
        self.run(sqlx::query!(
            r#"with reported as (
                select tenant_id, credential_id, to_timestamp(least(at_ms / 1000.0, extract(epoch from now()))) as used_at
                from unnest($1::bytea[], $2::bytea[], $3::bigint[]) as used (tenant_id, credential_id, at_ms)),
            due as (
                select r.* from reported r, lateral (
                    select from credentials c
                    where c.tenant_id = r.tenant_id and c.credential_id = r.credential_id
                        and (c.last_used_at is null or c.last_used_at <= r.used_at - make_interval(secs => $4))
                    for no key update skip locked) locked)
            update credentials c set last_used_at = greatest(due.used_at, c.created_at)
            from due where c.tenant_id = due.tenant_id and c.credential_id = due.credential_id"#,
            &tenants,
            &credentials,
            &times_ms,
            STORED_EVERY.as_secs_f64()
        ))
        .await?;
        Ok(())
    }
}
