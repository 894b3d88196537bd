//! `tessera tenant export`: writes what a tenant has into a folder, in the form of `docs/export.md`.
//!
//! # Contents
//! - [`source`]: reads the public routes of one tenant. [`folder`]: writes the files.
//! - [`configuration`]: objects, credentials and sessions. [`messages`]: retained and queued messages.
//!
//! # Invariants
//! - The folder gets its name only when all of it is on disk.
//! - The names of its files are constants. What users have chosen is only ever a value in JSON.
//! - At most one page of each list, and one whole payload, are in memory.
//!
//! # Decisions
//! - **Records are the API's own JSON**, so its document describes them, and the members of a newer server are kept.
//! - **One request at a time.** The export shares the tenant's rate with its other programs.

mod configuration;
mod folder;
mod messages;
mod source;

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, anyhow, ensure};
use serde::Serialize;
use tessera_api_types::{TenantDetails, TenantStatus};
use tessera_sdk::rest::Client;
use time::OffsetDateTime;

use self::folder::Folder;
use self::source::Source;
use crate::output::{Format, Table, note, print};

/// It grows only if a reader of the former number would misread the files.
const FORMAT: u32 = 1;

#[derive(Debug, clap::Args)]
pub(crate) struct ExportArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Directory to create. It appears only when the export is complete.
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
}

/// `export.json`
#[derive(Debug, Serialize)]
struct Summary {
    format: u32,
    tenant: String,
    tenant_id: String,
    #[serde(with = "time::serde::rfc3339")]
    started_at: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339")]
    finished_at: OffsetDateTime,
    /// The tenant was suspended at both times.
    suspended: bool,
    /// The lines of each file.
    records: BTreeMap<&'static str, u64>,
    properties_omitted: u64,
}

impl ExportArgs {
    pub(crate) async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        // Dropping the work removes its files.
        let written = tokio::select! {
            written = Box::pin(self.write(client)) => written,
            Ok(()) = tokio::signal::ctrl_c() => Err(anyhow!("interrupted")),
        };
        let summary = written.with_context(|| format!("tenant {} is not exported", self.tenant))?;
        if !summary.suspended {
            note(
                "the tenant was active, so messages that arrived or moved meanwhile may be missing: suspend it first for an exact export",
            );
        }
        if let count @ 1.. = summary.properties_omitted {
            note(&format!(
                "warning: messages without their MQTT 5 properties, which have over 32 KiB: {count}"
            ));
        }
        note(&format!("exported to {}", self.to.display()));
        print(format, &summary, || summary.table())
    }

    async fn write(&self, client: &Client) -> anyhow::Result<Summary> {
        let started_at = OffsetDateTime::now_utc();
        let tenant = client.api().get_tenant(&self.tenant).await?.value;
        // The id, because a slug can pass to another tenant.
        let source = Source::new(client, tenant.id.to_string());
        messages::check_readable(&source).await?;
        let mut folder = Folder::create(&self.to)?;
        let own_integrations = configuration::write(&source, &mut folder).await?;
        let properties_omitted = messages::write(&source, &mut folder, own_integrations).await?;
        // The lists of a tenant that was deleted meanwhile may have ended early.
        let after = source.tenant().await?;
        ensure!(after.id == tenant.id, "it was spread meanwhile");
        let is_suspended = |tenant: &TenantDetails| tenant.status == TenantStatus::Suspended;
        let summary = Summary {
            format: FORMAT,
            tenant: tenant.slug.to_string(),
            tenant_id: tenant.id.to_string(),
            started_at,
            finished_at: OffsetDateTime::now_utc(),
            suspended: is_suspended(&tenant) && is_suspended(&after),
            records: folder.records().clone(),
            properties_omitted,
        };
        folder.write_json("export.json", &summary)?;
        folder.finish()?;
        Ok(summary)
    }
}

impl Summary {
    fn table(&self) -> Table {
        let mut table = Table::new(&["file", "records"]);
        for (file, records) in &self.records {
            table.row([(*file).to_owned(), records.to_string()]);
        }
        table
    }
}
