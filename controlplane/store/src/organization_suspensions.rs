//! Suspends and resumes organizations. Their tenants follow as they follow a spend limit.

use crate::convert::unsigned;
use crate::error::StoreError;
use crate::organizations::OrganizationRow;
use crate::store::Tx;

impl Tx {
    /// Suspends an organization that this transaction has locked, or resumes it if there is no reason. It needs
    /// [`View::Platform`](crate::View::Platform).
    pub async fn set_suspension(
        &mut self,
        old: &OrganizationRow,
        reason: Option<String>,
    ) -> Result<OrganizationRow, StoreError> {
        if reason == old.suspension_reason {
            return Ok(old.clone());
        }
        let revision = sqlx::query_scalar!(
            r#"update organizations set suspension_reason = $2, revision = nextval('resource_revisions')
            where organization_id = $1 returning revision"#,
            old.id.as_bytes(),
            reason.as_deref()
        );
        let revision = unsigned(revision.fetch_one(&mut *self.sql).await?)?;
        self.begin_stops(old.id.as_bytes()).await?;
        Ok(OrganizationRow {
            suspension_reason: reason,
            revision,
            ..old.clone()
        })
    }
}
