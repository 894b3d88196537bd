//! What nodes report, each report counted once.

use std::collections::BTreeSet;

use tessera_tenancy::{HistoryPoint, NodeId, Report, ReportBatch, TenantId};

use crate::convert::{signed, unsigned};
use crate::error::StoreError;
use crate::store::{Store, Tx, View};

impl Store {
    /// Takes the reports of a batch that were not taken before: all of them, or none. Returns the last
    /// change that they led to, if any.
    pub async fn take_reports(
        &self,
        batch: &ReportBatch,
    ) -> Result<Option<HistoryPoint>, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let Some(taken) = tx.last_report(batch).await? else {
            return Ok(None);
        };
        let mut last = taken;
        let mut deleted = BTreeSet::new();
        for numbered in &batch.reports {
            if numbered.number > last {
                last = numbered.number;
                deleted.extend(tx.take(batch.node, &numbered.report).await?);
            }
        }
        tx.run(sqlx::query!(
            "update node_reports set incarnation = $2, number = $3 where node_id = $1",
            batch.node.to_string(),
            signed(batch.incarnation.0)?,
            signed(last)?
        ))
        .await?;
        // The counter's lock comes after all others.
        for tenant in deleted {
            tx.delete_again(batch.node, tenant).await?;
        }
        let recorded = tx.recorded();
        tx.commit().await?;
        Ok(recorded)
    }
}

impl Tx {
    /// The number of the last report that was taken since this start of the node; `None` if the node has restarted
    /// and reported since. Locked until the transaction ends.
    async fn last_report(&mut self, batch: &ReportBatch) -> Result<Option<u64>, StoreError> {
        let node = batch.node.to_string();
        let incarnation = signed(batch.incarnation.0)?;
        self.run(sqlx::query!(
            r#"insert into node_reports (node_id, incarnation, number) values ($1, $2, 0)
            on conflict (node_id) do nothing"#,
            node,
            incarnation
        ))
        .await?;
        let known = sqlx::query!(
            "select incarnation, number from node_reports where node_id = $1 for update",
            node
        )
        .fetch_one(&mut *self.sql)
        .await?;
        if known.incarnation > incarnation {
            return Ok(None);
        }
        if known.incarnation < incarnation {
            return Ok(Some(0));
        }
        unsigned(known.number).map(Some)
    }

    /// Takes one report. Returns the deleted tenants that the node has data of and does not remove.
    async fn take(&mut self, node: NodeId, report: &Report) -> Result<Vec<TenantId>, StoreError> {
        match report {
            Report::TenantErasure {
                tenant,
                rows_removed,
                finished,
            } => {
                let (tenant, rows_removed) = (*tenant, *rows_removed);
                self.note_erasure(node, tenant, rows_removed, *finished)
                    .await?;
                Ok(Vec::new())
            }
            Report::UnknownTenants { applied, tenants } => {
                self.note_unknown_tenants(node, *applied, tenants).await
            }
            Report::RefusedConnections { refusals } => {
                self.note_refusals(refusals).await?;
                Ok(Vec::new())
            }
            Report::Usage { tenants } => {
                self.note_usage(tenants).await?;
                self.order_drop_counts(tenants).await?;
                self.end_storage_warnings(tenants).await?;
                Ok(Vec::new())
            }
            Report::Findings { findings } => {
                self.note_findings(findings).await?;
                Ok(Vec::new())
            }
            Report::CredentialUses { uses } => {
                self.note_credential_uses(uses).await?;
                Ok(Vec::new())
            }
            // The caller has taken a lost conversion before, in a transaction of its own.
            Report::LostConversion { .. } | Report::Unknown => Ok(Vec::new()),
        }
    }
}
