//! The records that a load stores: those of its file, with the sessions divided among partitions if they have to be.

use std::collections::VecDeque;

use tessera_inbox::{DividedPage, Division};
use tessera_tenancy::{Partition, TenantId};

use super::error::BackupError;
use super::purpose::Purpose;
use super::records::{Record, Records, Source};

/// Reads a file that was checked.
pub(super) struct Input {
    records: Records<Source>,
    /// Reads ahead for a spread tenant, until that is finished or the file turns out to have partitions.
    first_pass: Option<Records<Source>>,
    division: Option<Division>,
    /// What the division has made of the last page.
    divided: VecDeque<DividedPage>,
    /// The partition of the last page of sessions, if that belongs to one.
    partition: Option<Partition>,
}

impl Input {
    /// `open` opens the file at its start.
    pub(super) fn new(
        is_spread: bool,
        open: impl Fn() -> Result<Source, BackupError>,
    ) -> Result<Self, BackupError> {
        let records = || Records::open(open()?);
        Ok(Self {
            records: records()?,
            first_pass: is_spread.then(records).transpose()?,
            division: None,
            divided: VecDeque::new(),
            partition: None,
        })
    }

    /// Takes one step of what has to be done before [`read`](Self::read). Returns whether there are more.
    pub(super) fn prepare(&mut self, purpose: Purpose) -> Result<bool, BackupError> {
        if let Some(records) = &mut self.first_pass {
            match records.read()? {
                Some(Record::Sessions(page)) => {
                    self.division.get_or_insert_default().count(&page)?;
                }
                Some(Record::Conversion) if purpose == Purpose::Restore => {
                    return Err(BackupError::UnknownForm);
                }
                Some(Record::Retained(_) | Record::Conversion) => {}
                Some(Record::Partition(_)) | None => self.first_pass = None,
            }
        }
        Ok(self.first_pass.is_some())
    }

    /// The next record; `None` at the end.
    pub(super) fn read(&mut self) -> Result<Option<Record>, BackupError> {
        while self.divided.is_empty() {
            let pages = match (self.records.read()?, self.division.take()) {
                (Some(Record::Sessions(page)), Some(division)) => {
                    self.division.insert(division).divide(&page)?
                }
                (None, Some(division)) => division.finish(),
                (record, division) => {
                    self.division = division;
                    if let Some(Record::Partition(next)) = &record {
                        self.partition = Some(*next);
                    }
                    return Ok(record);
                }
            };
            self.divided.extend(pages);
        }
        Ok(self.divided.pop_front().map(|(partition, page)| {
            self.partition = partition;
            Record::Sessions(page.into())
        }))
    }

    /// Where the last page of sessions belongs: the tenant, or one of its partitions.
    pub(super) fn target(&self, tenant: TenantId) -> TenantId {
        self.partition
            .map_or(tenant, |partition| tenant.in_partition(partition))
    }
}
