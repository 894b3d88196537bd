//! Mail that waits for the SMTP server.

use std::time::Duration;

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

/// Waiting mail is counted up to this number.
const COUNTED_MAX: i64 = 10_000;

/// Identifies a waiting mail. It is random.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MailId(pub [u8; 16]);

/// A mail that no other control plane takes while its claim lasts.
#[derive(Debug, Clone)]
pub struct ClaimedMail {
    /// Its id.
    pub id: MailId,
    /// The encrypted mail.
    pub sealed: Vec<u8>,
    /// How often it was claimed, this time included.
    pub attempts: u32,
    /// Whether it has waited for too long to be sent.
    pub is_expired: bool,
}

/// How much mail waits.
#[derive(Debug, Clone, Copy)]
pub struct MailBacklog {
    /// The number of mails, up to 10,000.
    pub count: u64,
    /// How long the oldest has waited. Zero if there is none.
    pub oldest_seconds: f64,
}

impl Tx {
    /// Adds a mail, which expires after `keep_for`. Every view may do that.
    pub async fn queue_mail(
        &mut self,
        sealed: &[u8],
        keep_for: Duration,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into waiting_mail (sealed, expires_at) values ($1, now() + make_interval(secs => $2))",
            sealed,
            keep_for.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Claims the mail that has been due for longest, but new mail before any that has failed. It is due again after
    /// `claim_for`, in case this process dies.
    pub async fn claim_mail(
        &mut self,
        claim_for: Duration,
    ) -> Result<Option<ClaimedMail>, StoreError> {
        let row = sqlx::query!(
            r#"update waiting_mail set due_at = now() + make_interval(secs => $1), attempts = attempts + 1
            where mail_id = coalesce(
                (select mail_id from waiting_mail where attempts = 0 and due_at <= now()
                    order by due_at limit 1 for update skip locked),
                (select mail_id from waiting_mail where due_at <= now() order by due_at limit 1 for update skip locked))
            returning mail_id, sealed, attempts, expires_at <= now() as "is_expired!""#,
            claim_for.as_secs_f64()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(row) = row else {
            return Ok(None);
        };
        Ok(Some(ClaimedMail {
            id: MailId(id_bytes(&row.mail_id)?),
            sealed: row.sealed,
            attempts: row.attempts.unsigned_abs(),
            is_expired: row.is_expired,
        }))
    }

    /// Measures how much mail waits.
    pub async fn mail_backlog(&mut self) -> Result<MailBacklog, StoreError> {
        let row = sqlx::query!(
            r#"select count(*) as "count!", greatest(extract(epoch from now() - min(queued_at))::float8, 0) as "oldest!"
            from (select queued_at from waiting_mail order by queued_at limit $1) counted"#,
            COUNTED_MAX
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(MailBacklog {
            count: row.count.unsigned_abs(),
            oldest_seconds: row.oldest,
        })
    }

    /// Makes a mail due after `pause`.
    pub async fn postpone_mail(&mut self, id: MailId, pause: Duration) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update waiting_mail set due_at = now() + make_interval(secs => $2) where mail_id = $1",
            &id.0,
            pause.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Deletes a mail that was sent, or never will be.
    pub async fn delete_mail(&mut self, id: MailId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from waiting_mail where mail_id = $1",
            &id.0
        ))
        .await?;
        Ok(())
    }
}
