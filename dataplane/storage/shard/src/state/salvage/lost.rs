//! The tenants that a salvage has given up. They stay noted until the node has removed what other stores and the log have of them.

use std::path::Path;
use std::{fs, io};

use tessera_tenancy::TenantId;

use super::scan::{TenantSpan, tenant_of};
use crate::disk::folder::{sync_names, write_durably};
use crate::range::StoreKind;

const FILE: &str = "lost-tenants";
/// `store u8 | first tenant | last tenant`
const ENTRY_LEN: usize = 1 + 16 + 16;

/// For each store, the tenants whose rows a salvage has given up.
#[derive(Debug)]
pub struct LostTenants(Vec<u8>);

impl LostTenants {
    /// `None` if no tenant is noted in the folder of an engine.
    pub fn read(folder: &Path) -> io::Result<Option<Self>> {
        match fs::read(folder.join(FILE)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Self).map(Some),
        }
    }

    /// Whether a tenant, or a partition of it, has lost its rows in a store.
    pub fn contains(&self, kind: StoreKind, tenant: TenantId) -> bool {
        let (entries, _) = self.0.as_chunks::<ENTRY_LEN>();
        let of_store = entries.iter().filter(|entry| entry[0] == kind.code());
        let mut spans = of_store.map(|entry| tenant_of(&entry[1..])..=tenant_of(&entry[17..]));
        spans.any(|span| tenant.with_partitions().any(|id| span.contains(&id)))
    }

    /// Call it when nothing is left of these tenants, and before they store anything new.
    pub fn clear(folder: &Path) -> io::Result<()> {
        fs::remove_file(folder.join(FILE))?;
        sync_names(folder)
    }

    pub(super) fn add(folder: &Path, kind: StoreKind, spans: &[TenantSpan]) -> io::Result<()> {
        if spans.is_empty() {
            return Ok(());
        }
        let mut entries = Self::read(folder)?.map(|noted| noted.0).unwrap_or_default();
        for span in spans {
            entries.push(kind.code());
            entries.extend_from_slice(span.start().as_bytes());
            entries.extend_from_slice(span.end().as_bytes());
        }
        write_durably(&folder.join(FILE), &entries)
    }
}
