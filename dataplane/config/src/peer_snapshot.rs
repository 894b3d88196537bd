//! A snapshot that comes from another node instead of the control plane. All calls block for the disk.

use std::fmt;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{Change, ChangeBody, TenantId};

use crate::catch_up::ConfigVersion;
use crate::config::Config;
use crate::copy::{CopyCursor, CopyError};
use crate::copy_source::PAGE_BYTES;
use crate::disk::DiskError;
use crate::keys::{self, Bank};
use crate::snapshot::{Announced, Origin, Staging};
use crate::{rows, tenant_rows};

/// Asks a node for a part of its whole configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotRequest {
    version: ConfigVersion,
    /// `None`: with the first tenant.
    start: Option<SnapshotCursor>,
}

/// Such a part: many small tenants, or some rows of a large one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotPage {
    tenants: Vec<(TenantId, Vec<ChangeBody>)>,
    /// `None`: this is the last page.
    next: Option<SnapshotCursor>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct SnapshotCursor {
    tenant: TenantId,
    at: CopyCursor,
}

/// A snapshot that is being copied. Dropping it leaves the configuration as it was.
pub struct PeerSnapshot {
    staging: Staging,
    request: SnapshotRequest,
}

impl PeerSnapshot {
    /// No push stream may be open until it has ended: the stream would continue another history.
    pub fn begin(config: &Config, version: ConfigVersion) -> Result<Self, CopyError> {
        let own = config.version().ok_or(CopyError::NoConfiguration)?;
        if !version.is_newer_than(own) {
            return Err(CopyError::NotNewer);
        }
        let announced = Announced {
            timeline: version.point.timeline,
            revision: version.point.revision,
            other_history: false,
            empty_allowed: true,
            origin: Origin::Peer {
                restores: version.restores,
            },
        };
        Ok(Self {
            staging: Staging::begin(config, announced)?,
            request: SnapshotRequest {
                version,
                start: None,
            },
        })
    }

    /// Asks for the next page.
    pub const fn request(&self) -> SnapshotRequest {
        self.request
    }

    /// Stores that page. `None`: it was the last one, and the snapshot is in force.
    pub fn store(mut self, page: SnapshotPage) -> Result<Option<Self>, CopyError> {
        let point = self.request.version.point;
        let changes = page.tenants.into_iter().flat_map(|(tenant, bodies)| {
            bodies.into_iter().map(move |body| Change {
                revision: point.revision,
                tenant,
                body,
            })
        });
        self.staging.stage(&Vec::from_iter(changes))?;
        if page.next.is_none() {
            self.staging.finish(point.change)?;
            return Ok(None);
        }
        self.request.start = page.next;
        Ok(Some(self))
    }
}

impl Config {
    /// Answers another node. It fails if the configuration has changed since the first page.
    pub fn read_snapshot_page(&self, request: SnapshotRequest) -> Result<SnapshotPage, CopyError> {
        let _no_push_meanwhile = self.writer()?;
        if self.is_partial() || self.version().map(|own| own.point) != Some(request.version.point) {
            return Err(CopyError::MayDiffer);
        }
        let bank = self.memory().read().view().bank;
        let mut next = match request.start {
            Some(start) => Some(start),
            None => self.next_tenant(bank, None)?,
        };
        let (mut tenants, mut bytes) = (Vec::new(), 0);
        while bytes < PAGE_BYTES
            && let Some(SnapshotCursor { tenant, at }) = next
        {
            let mut bodies = Vec::new();
            let rest = self.read_bodies(tenant, bank, at, &mut bodies, &mut bytes)?;
            if at == CopyCursor::FIRST {
                let row = self.disk().get(&keys::tenant(bank, tenant))?;
                let row = row.ok_or_else(|| rows::damaged("tenant"))?;
                bytes += row.len();
                bodies.insert(0, ChangeBody::Tenant(rows::decode_tenant(&row)?));
            }
            tenants.push((tenant, bodies));
            next = match rest {
                Some(at) => Some(SnapshotCursor { tenant, at }),
                None => self.next_tenant(bank, Some(tenant))?,
            };
        }
        Ok(SnapshotPage { tenants, next })
    }

    fn next_tenant(
        &self,
        bank: Bank,
        after: Option<TenantId>,
    ) -> Result<Option<SnapshotCursor>, DiskError> {
        let tenant = tenant_rows::ids(self.disk(), bank, after, 1)?.pop();
        let at = CopyCursor::FIRST;
        Ok(tenant.map(|tenant| SnapshotCursor { tenant, at }))
    }
}

impl fmt::Debug for PeerSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerSnapshot")
            .field("request", &self.request)
            .finish_non_exhaustive()
    }
}
