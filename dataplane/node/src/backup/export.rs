//! Writes the data that a tenant has at one moment into a file.

use std::fs::File;
use std::ops::ControlFlow;

use tessera_frontend::{Environment, Stores};
use tessera_retain::RetainedPages;
use tessera_store_base::Pages;
use tessera_tenancy::TenantId;
use tessera_tenancy::backup::{BackupResponse, ExportedFile};
use tracing::info;

use super::error::BackupError;
use super::files::{Files, Unfinished};
use super::records::{Record, Records};

/// The file is synced after so many bytes. More unwritten pages would delay the fsync of the log.
const UNSYNCED_BYTES_MAX: u64 = 4 << 20;

/// A job that writes a tenant's data of one moment into a file.
pub(super) struct Export {
    tenant: TenantId,
    sessions: Pages,
    retained: RetainedPages,
    records: Records<File>,
    name: Unfinished,
    synced_bytes: u64,
    date_ahead_ms: i64,
    summary: ExportedFile,
}

impl Export {
    pub(super) async fn begin(
        stores: &Stores,
        files: &Files,
        tenant: TenantId,
        time: &Environment,
    ) -> Result<Self, BackupError> {
        let date_ms = time.date_ms();
        let (file, name) = files.create(tenant)?;
        let records = Records::create(file, date_ms)?;
        // In this order, a QoS 2 publish that its session knows as finished is among the retained messages.
        let (sessions, of_inbox) = stores.inbox.export(tenant).await?;
        let (retained, of_retain) = stores.retain.export(tenant).await?;
        let summary = ExportedFile {
            checksum: records.checksum(),
            bytes: records.bytes,
            taken_at_ms: date_ms,
            sessions: of_inbox.sessions,
            queued_messages: of_inbox.queue_messages,
            retained_messages: of_retain.messages,
        };
        Ok(Self {
            tenant,
            sessions,
            retained,
            records,
            name,
            synced_bytes: 0,
            date_ahead_ms: time.date_ahead_ms(),
            summary,
        })
    }

    /// Writes one page.
    pub(super) async fn step(
        &mut self,
        files: &Files,
    ) -> Result<ControlFlow<BackupResponse>, BackupError> {
        let record = if let Some(page) = self.sessions.next_page().await? {
            Record::Sessions(page.into())
        } else if let Some(page) = self.retained.next_page().await? {
            Record::Retained(page.into())
        } else {
            return self.finish(files).map(ControlFlow::Break);
        };
        self.records
            .write(&record.with_times_shifted(self.date_ahead_ms)?)?;
        if self.records.bytes - self.synced_bytes >= UNSYNCED_BYTES_MAX {
            self.records.file.sync_data()?;
            self.synced_bytes = self.records.bytes;
        }
        Ok(ControlFlow::Continue(()))
    }

    fn finish(&self, files: &Files) -> Result<BackupResponse, BackupError> {
        let (checksum, bytes) = (self.records.checksum(), self.records.bytes);
        self.records.file.sync_data()?;
        files.keep(&self.name, self.tenant, checksum)?;
        info!(tenant = %self.tenant, bytes, "the data of a tenant is ready for a backup");
        Ok(BackupResponse::Exported(ExportedFile {
            checksum,
            bytes,
            ..self.summary
        }))
    }
}
