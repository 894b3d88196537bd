//! Checks a file that has arrived for a restore: its checksum, and that this version can load all of it.

use std::io::Read;
use std::ops::ControlFlow;

use tessera_inbox::SessionsCheck;
use tessera_retain::RetainedPage;
use tessera_tenancy::backup::{BackupResponse, Checksum};
use tessera_tenancy::{Partition, TenantId};

use super::error::BackupError;
use super::files::Files;
use super::records::{Record, Records, Source};

/// A job that checks a file before it is loaded. A file that fails is removed, so that the next attempt sends it again.
pub(super) struct Check {
    tenant: TenantId,
    contents: Contents,
}

/// Checks data page by page, wherever it is.
pub(super) struct Contents {
    file: Checksum,
    records: Records<Source>,
    sessions: SessionsCheck,
    is_spread: bool,
    /// It has sessions that belong to no partition: those of an ordinary tenant.
    is_undivided: bool,
    /// The partition of the sessions that are being checked.
    partition: Option<Partition>,
}

/// Checks a tenant's data as a node does before it loads that. Blocks. The error is a text for operators.
pub fn check_backup_data(
    data: impl Read + Send + Sync + 'static,
    tenant: TenantId,
    file: Checksum,
) -> Result<(), String> {
    let checked = Contents::open(Box::new(data), tenant, file).and_then(Contents::check_all);
    checked.map(drop).map_err(|error| error.to_string())
}

impl Check {
    pub(super) fn begin(
        files: &Files,
        tenant: TenantId,
        file: Checksum,
    ) -> Result<Self, BackupError> {
        let contents = Contents::open(Box::new(files.open_received(tenant, file)?), tenant, file);
        if contents.is_err() {
            files.remove(tenant, file)?;
        }
        Ok(Self {
            tenant,
            contents: contents?,
        })
    }

    /// Checks one page.
    pub(super) fn step(
        &mut self,
        files: &Files,
    ) -> Result<ControlFlow<BackupResponse>, BackupError> {
        let step = self.contents.check_next();
        match &step {
            Ok(ControlFlow::Continue(())) => {}
            Ok(ControlFlow::Break(_)) => files.accept(self.tenant, self.contents.file)?,
            Err(_) => files.remove(self.tenant, self.contents.file)?,
        }
        step
    }
}

impl Contents {
    pub(super) fn open(
        source: Source,
        tenant: TenantId,
        file: Checksum,
    ) -> Result<Self, BackupError> {
        Ok(Self {
            file,
            records: Records::open(source)?,
            sessions: SessionsCheck::default(),
            is_spread: tenant.is_spread(),
            is_undivided: false,
            partition: None,
        })
    }

    pub(super) fn check_all(mut self) -> Result<BackupResponse, BackupError> {
        loop {
            if let ControlFlow::Break(response) = self.check_next()? {
                return Ok(response);
            }
        }
    }

    pub(super) fn check_next(&mut self) -> Result<ControlFlow<BackupResponse>, BackupError> {
        match self.records.read()? {
            Some(Record::Partition(_)) if !self.is_spread => return Err(BackupError::OtherSpread),
            Some(Record::Partition(next)) => {
                std::mem::take(&mut self.sessions).finish()?;
                if self.is_undivided || self.partition.replace(next) >= Some(next) {
                    return Err(BackupError::UnknownForm);
                }
            }
            Some(Record::Conversion) => {
                if !self.is_spread || self.is_undivided || self.partition.is_some() {
                    return Err(BackupError::UnknownForm);
                }
                (self.sessions, self.is_undivided) = (SessionsCheck::for_conversion(), true);
            }
            Some(Record::Sessions(page)) => {
                self.is_undivided = self.partition.is_none();
                self.sessions.add(&page)?;
            }
            Some(Record::Retained(page)) => {
                // At the time 0 nothing has expired, so every message is read.
                RetainedPage::read(&page, 0).ok_or(BackupError::UnknownForm)?;
            }
            None if self.records.checksum() != self.file => return Err(BackupError::Damaged),
            None => {
                self.sessions.finish()?;
                return Ok(ControlFlow::Break(BackupResponse::Done));
            }
        }
        Ok(ControlFlow::Continue(()))
    }
}
