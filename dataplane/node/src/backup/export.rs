//! Writes the data that a tenant has at one moment into a file, or into a response if the tenant is small.

use std::collections::VecDeque;
use std::fs::File;
use std::io::Write;
use std::ops::ControlFlow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tessera_frontend::{Environment, Stores};
use tessera_retain::RetainedPages;
use tessera_store_base::Pages;
use tessera_tenancy::backup::{BackupResponse, ExportedFile, SMALL_BYTES_MAX};
use tessera_tenancy::{Partition, TenantId};
use tracing::info;

use super::error::BackupError;
use super::files::{Files, Unfinished};
use super::purpose::Purpose;
use super::records::{Record, Records};

/// The file is synced after so many bytes. More unwritten pages would delay the fsync of the log.
const UNSYNCED_BYTES_MAX: u64 = 1 << 20;

/// A job that writes a tenant's data of one moment into a file.
pub(super) struct Export {
    tenant: TenantId,
    writer: Writer<File>,
    name: Unfinished,
    synced_bytes: u64,
}

/// Writes a tenant's data of one moment, page by page.
struct Writer<F> {
    /// The partitions that are not written to their end.
    sessions: VecDeque<Pages>,
    /// The partition of the last page of sessions.
    partition: Option<Partition>,
    retained: RetainedPages,
    records: Records<F>,
    purpose: Purpose,
    date_ahead_ms: i64,
    /// Its checksum and length are those of the header.
    begun: ExportedFile,
}

impl<F: Write> Writer<F> {
    async fn begin(
        stores: &Stores,
        tenant: TenantId,
        purpose: Purpose,
        time: &Environment,
        file: F,
    ) -> Result<Self, BackupError> {
        let date_ms = time.date_ms();
        let mut records = Records::create(file, date_ms)?;
        // In this order, a QoS 2 publish that its session knows as finished is among the retained messages.
        let exported = match purpose {
            Purpose::Restore => stores.inbox.backups().export(tenant).await,
            Purpose::Conversion => {
                records.write(&Record::Conversion)?;
                stores.inbox.backups().export_for_conversion(tenant).await
            }
        };
        let (sessions, of_inbox) = exported.map_err(BackupError::of_store)?;
        let (retained, of_retain) = stores.retain.export(tenant).await?;
        let begun = ExportedFile {
            checksum: records.checksum(),
            bytes: records.bytes,
            taken_at_ms: date_ms,
            sessions: of_inbox.sessions,
            queued_messages: of_inbox.queue_messages,
            retained_messages: of_retain.messages,
        };
        Ok(Self {
            sessions: sessions.into(),
            partition: None,
            retained,
            records,
            purpose,
            date_ahead_ms: time.date_ahead_ms(),
            begun,
        })
    }

    /// The next page of sessions. If it begins a partition, the record that says so is written.
    async fn next_sessions(&mut self) -> Result<Option<Vec<u8>>, BackupError> {
        while let Some(pages) = self.sessions.front_mut() {
            let Some(page) = pages.next_page().await? else {
                self.sessions.pop_front();
                continue;
            };
            if let Some(partition) = pages.frozen().tenant().partition()
                && self.partition.replace(partition) != Some(partition)
            {
                self.records.write(&Record::Partition(partition))?;
            }
            return Ok(Some(page));
        }
        Ok(None)
    }

    /// Writes one page, or says what all pages have.
    async fn write_page(&mut self) -> Result<ControlFlow<ExportedFile>, BackupError> {
        let record = if let Some(page) = self.next_sessions().await? {
            Record::Sessions(page.into())
        } else if let Some(page) = self.retained.next_page().await? {
            Record::Retained(page.into())
        } else {
            return Ok(ControlFlow::Break(ExportedFile {
                checksum: self.records.checksum(),
                bytes: self.records.bytes,
                ..self.begun
            }));
        };
        self.records
            .write(&record.with_times_shifted(self.date_ahead_ms, self.purpose)?)?;
        Ok(ControlFlow::Continue(()))
    }
}

impl Export {
    pub(super) async fn begin(
        stores: &Stores,
        files: &Files,
        tenant: TenantId,
        purpose: Purpose,
        time: &Environment,
    ) -> Result<Self, BackupError> {
        let (file, name) = files.create(tenant)?;
        Ok(Self {
            tenant,
            writer: Writer::begin(stores, tenant, purpose, time, file).await?,
            name,
            synced_bytes: 0,
        })
    }

    /// Writes one page.
    pub(super) async fn step(
        &mut self,
        files: &Files,
    ) -> Result<ControlFlow<BackupResponse>, BackupError> {
        let written = self.writer.write_page().await?;
        let records = &self.writer.records;
        if written.is_break() || records.bytes - self.synced_bytes >= UNSYNCED_BYTES_MAX {
            records.file.sync_data()?;
            self.synced_bytes = records.bytes;
        }
        if let ControlFlow::Break(file) = written {
            files.keep(&self.name, self.tenant, file.checksum)?;
            info!(tenant = %self.tenant, bytes = file.bytes, "the data of a tenant is ready for a backup");
        }
        Ok(written.map_break(BackupResponse::Exported))
    }
}

/// All data of a tenant, unless it turns out not to be small.
pub(super) async fn export_small(
    stores: &Stores,
    tenant: TenantId,
    time: &Environment,
) -> Result<BackupResponse, BackupError> {
    let mut writer = Writer::begin(stores, tenant, Purpose::Restore, time, Vec::new()).await?;
    while writer.records.file.len() <= SMALL_BYTES_MAX {
        if let ControlFlow::Break(file) = writer.write_page().await? {
            let base64 = BASE64.encode(&writer.records.file);
            return Ok(BackupResponse::Small { file, base64 });
        }
    }
    Ok(BackupResponse::Declined)
}
