//! The last good keys of token issuers that have them at an address. So devices can log in after a restart of the node
//! though the address does not answer.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{ObjectId, TenantId};

use crate::config::Config;
use crate::disk::{DiskError, RowWrites};
use crate::keys;
use crate::refused::PushRefused;
use crate::rows;

/// The longest keys of an issuer that are kept.
pub const KEPT_KEYS_BYTES_MAX: usize = 64 * 1_024;

/// Issuers of one tenant whose keys are kept.
const ISSUERS_MAX: usize = 16;

/// Bytes of all rows together.
const ALL_BYTES_MAX: usize = 64 << 20;

#[derive(Serialize, Deserialize)]
struct KeptKeys {
    url: String,
    keys: String,
}

/// What the rows of all tenants take.
#[derive(Default)]
struct Kept {
    bytes: usize,
    /// Issuers of the tenant that are still there.
    issuers: usize,
    /// Rows of issuers and tenants that are not.
    gone: RowWrites,
}

impl Config {
    /// The keys that were read last from this address for an issuer. May block for a read of the disk.
    pub fn kept_keys(&self, tenant: TenantId, issuer: ObjectId, url: &str) -> Option<String> {
        let row = self.disk().get(&keys::issuer_keys(tenant, issuer));
        let kept: KeptKeys = serde_json::from_slice(&self.answered(row)??).ok()?;
        (kept.url == url).then_some(kept.keys)
    }

    /// Keeps the keys of an issuer instead of those from before. `false`: there is no room for them. Blocks for the disk.
    ///
    /// # Errors
    /// They could not be written.
    pub fn keep_keys(
        &self,
        tenant: TenantId,
        issuer: ObjectId,
        url: &str,
        keys: &str,
    ) -> Result<bool, PushRefused> {
        if self.kept_keys(tenant, issuer, url).as_deref() == Some(keys) {
            return Ok(true);
        }
        let mut writer = self.writer()?;
        let kept = self
            .kept_beside(tenant, issuer)
            .map_err(|error| writer.fail(error))?;
        let row = KeptKeys {
            url: url.into(),
            keys: keys.into(),
        };
        // Serialising this cannot fail: there is no map.
        let row = serde_json::to_vec(&row).unwrap_or_default();
        let has_room = keys.len() <= KEPT_KEYS_BYTES_MAX
            && kept.issuers < ISSUERS_MAX
            && kept.bytes + row.len() <= ALL_BYTES_MAX;
        let mut writes = kept.gone;
        // Without room, the former keys go all the same: the issuer may have withdrawn them.
        writes.push((keys::issuer_keys(tenant, issuer), has_room.then_some(row)));
        self.write(&mut writer, writes)?;
        Ok(has_room)
    }

    /// What is kept besides the keys of this issuer.
    fn kept_beside(&self, tenant: TenantId, issuer: ObjectId) -> Result<Kept, DiskError> {
        let mut sizes = Vec::new();
        self.disk()
            .scan(&keys::all_issuer_keys(), &mut |key, value| {
                sizes.push((keys::issuer_of_keys(key), value.len()));
                ControlFlow::Continue(())
            })?;
        let (objects, mut kept) = (self.try_objects(tenant), Kept::default());
        for (of, bytes) in sizes {
            let (owner, other) = of.ok_or_else(|| rows::damaged("issuer keys"))?;
            let is_own = owner == tenant;
            let is_there = match is_own {
                true if other == issuer => continue,
                true => objects.as_ref().is_none_or(|all| all.get(other).is_some()),
                false => self.has_tenant(owner)?,
            };
            if is_there {
                kept.bytes += bytes;
                kept.issuers += usize::from(is_own);
            } else {
                kept.gone.push((keys::issuer_keys(owner, other), None));
            }
        }
        Ok(kept)
    }
}
