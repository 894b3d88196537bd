//! Stored answers to requests with an `Idempotency-Key`. A response is stored in the same transaction as what the
//! request changed, so that a crash leaves both or none.

use tessera_domain::idempotency::IDEMPOTENCY_SECONDS;
use tessera_domain::{Actor, SealedResponse};
use tessera_tenancy::SecretDigest;

use crate::convert::{digest_bytes, id_bytes};
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx, View};

/// What a key finds.
#[derive(Debug)]
pub enum Claim {
    /// Nothing: the caller goes on, and stores its answer in this transaction.
    Fresh,
    /// The response to an earlier request.
    Answered(StoredResponse),
    /// A request with the same key is running now.
    Running,
}

/// A stored response.
#[derive(Debug)]
pub struct StoredResponse {
    /// Of the request that it answers.
    pub fingerprint: SecretDigest,
    /// The response.
    pub sealed: SealedResponse,
}

impl Tx {
    /// Looks a key up, and holds it until the transaction ends.
    pub async fn claim_idempotency_key(
        &mut self,
        caller: Actor,
        lookup: &SecretDigest,
    ) -> Result<Claim, StoreError> {
        let held = sqlx::query_scalar!(
            r#"select pg_try_advisory_xact_lock($1) as "held!""#,
            lock_of(lookup)
        )
        .fetch_one(&mut *self.sql)
        .await?;
        if !held {
            return Ok(Claim::Running);
        }
        let row = sqlx::query!(
            r#"select fingerprint, salt, sealed from idempotent_answers
            where api_key_id = $1 and lookup = $2 and created_at >= now() - make_interval(secs => $3)"#,
            caller.as_bytes(),
            lookup.as_bytes(),
            seconds_kept()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(row) = row else {
            return Ok(Claim::Fresh);
        };
        Ok(Claim::Answered(StoredResponse {
            fingerprint: SecretDigest::from_bytes(digest_bytes(&row.fingerprint)?),
            sealed: SealedResponse {
                salt: id_bytes(&row.salt)?,
                bytes: row.sealed,
            },
        }))
    }

    /// Stores the response for transactions with this view. `false` if the key was used for a request of another tenant or
    /// organization, whose answer this transaction cannot see.
    pub async fn store_response(
        &mut self,
        caller: Actor,
        lookup: &SecretDigest,
        view: &View,
        response: &StoredResponse,
    ) -> Result<bool, StoreError> {
        let (tenant, organization) = match view {
            View::Tenant(id) => (Some(id), None),
            View::Organizations(ids) => (None, ids.first()),
            View::Platform | View::Key(_) => (None, None),
        };
        // An expired answer may still be there.
        self.run(sqlx::query!(
            r#"delete from idempotent_answers
            where api_key_id = $1 and lookup = $2 and created_at < now() - make_interval(secs => $3)"#,
            caller.as_bytes(),
            lookup.as_bytes(),
            seconds_kept()
        ))
        .await?;
        let statement = sqlx::query!(
            r#"insert into idempotent_answers (api_key_id, lookup, tenant_id, fingerprint, salt, sealed, organization_id)
            values ($1, $2, $3, $4, $5, $6, $7) on conflict (api_key_id, lookup) do nothing"#,
            caller.as_bytes(),
            lookup.as_bytes(),
            tenant.map(|id| id.as_bytes().as_slice()),
            response.fingerprint.as_bytes(),
            &response.sealed.salt,
            response.sealed.bytes,
            organization.map(|id| id.as_bytes().as_slice())
        );
        let inserted = self.run(statement).await?;
        Ok(inserted == 1)
    }

    /// Deletes some expired answers; returns how many.
    pub async fn prune_answers(&mut self) -> Result<u64, StoreError> {
        let statement = sqlx::query!(
            r#"delete from idempotent_answers where ctid = any(array(
                select ctid from idempotent_answers
                where created_at < now() - make_interval(secs => $1)
                order by created_at limit $2))"#,
            seconds_kept(),
            i64::from(STEP_ROWS_MAX)
        );
        self.run(statement).await
    }
}

fn seconds_kept() -> f64 {
    u32::try_from(IDEMPOTENCY_SECONDS).map_or(f64::MAX, f64::from)
}

/// The number of the advisory lock of a key: two keys with one number only wait for each other.
fn lock_of(lookup: &SecretDigest) -> i64 {
    let [a, b, c, d, e, f, g, h, ..] = *lookup.as_bytes();
    i64::from_be_bytes([a, b, c, d, e, f, g, h])
}
