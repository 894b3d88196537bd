//! The rows of a shard in a state file.
//!
//! - `rows`: whole key (tenant first) → value
//! - `local`: `shard u64 | area u8 | key` → value; area 0 belongs to the engine, 1 to the state
//!   machine
//!
//! All values in the file have checksums.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use crate::error::RowError;
use crate::machine::{Rows, RowsMut, Scope, Visit};
use crate::options::{KEY_BYTES_MAX, VALUE_BYTES_MAX};
use crate::range::KeyRange;
use crate::state::extent::{Area, Extent, LOCAL_PREFIX_LEN, SplitChild};
use crate::state::position::Growth;
use crate::state::table::{Span, Table, Version};

/// How long a reader may scan. An open read transaction keeps old pages in use.
pub(crate) const READ_TIME_MAX: Duration = Duration::from_secs(10);

/// The rows of a shard at the moment when the view was taken.
pub(crate) struct View {
    extent: Extent,
    pub(super) version: Arc<Version>,
    /// When a scan fails because it takes too long.
    pub(super) until: Option<Instant>,
}

impl View {
    /// A view whose scans may take any time.
    pub(crate) const fn new(version: Arc<Version>, extent: Extent) -> Self {
        Self {
            extent,
            version,
            until: None,
        }
    }

    /// The same for checks and copies of a whole range. A flipped bit in a key can move a row out of every span that is read, so
    /// its scans also verify the rows beside their span. Other readers must not fail on the row of another tenant.
    pub(crate) fn verifying(version: Arc<Version>, extent: Extent) -> Self {
        Self::new(Arc::new(version.verifying_edges()), extent)
    }

    /// A view whose scans may take [`READ_TIME_MAX`].
    pub(crate) fn reading(version: Arc<Version>, extent: Extent) -> Self {
        Self {
            until: Some(Instant::now() + READ_TIME_MAX),
            ..Self::new(version, extent)
        }
    }

    pub(super) const fn extent(&self) -> &Extent {
        &self.extent
    }

    pub(super) fn get_engine(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        get_local(&self.version, &self.extent, Area::Engine, key)
    }

    pub(crate) fn scan_area(
        &self,
        area: Area,
        from: &[u8],
        until: &[u8],
        visit: &mut Visit<'_>,
    ) -> Result<(), RowError> {
        let (version, extent) = (&self.version, &self.extent);
        scan_local(version, extent, area, (from, until), self.until, visit)
    }
}

impl Rows for View {
    fn covers(&self, key: &[u8]) -> bool {
        self.extent.check_key(key).is_ok()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.extent.check_key(key)?;
        self.version.rows.get(key)
    }

    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        let span = self.extent.range.clamp(from, until);
        self.version.rows.scan(span, self.until, visit)
    }

    fn get_local(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        get_local(&self.version, &self.extent, Area::Machine, key)
    }

    fn scan_local(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        self.scan_area(Area::Machine, from, until, visit)
    }
}

/// The tables of a state file while they are changed. Readers see all of the changes at once, afterwards.
pub(super) struct Tables {
    pub(super) version: Version,
    /// How often a row was set or deleted.
    pub(super) changes: usize,
    /// Bytes of the log entries that were applied.
    pub(super) log_bytes: usize,
    /// The changes in size since this value was last taken.
    pub(super) growth: Growth,
    /// Groups that were created by splits.
    pub(super) children: Vec<SplitChild>,
}

impl Tables {
    pub(super) fn new(version: Version) -> Self {
        Self {
            version,
            changes: 0,
            log_bytes: 0,
            growth: Growth::default(),
            children: Vec::new(),
        }
    }

    /// The rows of a shard, which can be changed within `scope`.
    pub(super) const fn of<'t>(&'t mut self, extent: &'t Extent, scope: Scope) -> WritableRows<'t> {
        WritableRows {
            tables: self,
            extent,
            scope,
        }
    }

    pub(super) fn put_engine(
        &mut self,
        extent: &Extent,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), RowError> {
        self.put_area(extent, Area::Engine, key, value)
    }

    pub(super) fn delete_engine(&mut self, extent: &Extent, key: &[u8]) -> Result<(), RowError> {
        self.set_local(extent, Area::Engine, key, None).map(drop)
    }

    pub(super) fn put_area(
        &mut self,
        extent: &Extent,
        area: Area,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), RowError> {
        check_len(key.len(), KEY_BYTES_MAX)?;
        check_len(value.len(), VALUE_BYTES_MAX)?;
        self.set_local(extent, area, key, Some(value)).map(drop)
    }

    /// Returns whether the row existed.
    fn set_local(
        &mut self,
        extent: &Extent,
        area: Area,
        key: &[u8],
        value: Option<&[u8]>,
    ) -> Result<bool, RowError> {
        self.changes += 1;
        let key = extent.local_key(area, key);
        Ok(self.version.local.set(&key, value)?.is_some())
    }

    /// Copies the state machine's local rows to the new group of a split.
    pub(super) fn copy_machine_rows(
        &mut self,
        parent: &Extent,
        child: &Extent,
    ) -> Result<(), RowError> {
        let (mut rows, area) = (Vec::new(), Area::Machine);
        let collect = &mut |key: &[u8], value: &[u8]| {
            rows.push((key.to_vec(), value.to_vec()));
            ControlFlow::Continue(())
        };
        scan_local(&self.version, parent, area, (&[], &[]), None, collect)?;
        rows.iter()
            .try_for_each(|(key, value)| self.put_area(child, area, key, value))
    }

    /// Deletes up to `count` rows: those of tenants in `ranges`, those of the state machine, and
    /// those of the engine except `kept`. Returns `true` if there may be more.
    pub(super) fn clear_some(
        &mut self,
        extent: &Extent,
        ranges: &[KeyRange],
        kept: &[&[u8]],
        count: usize,
    ) -> Result<bool, RowError> {
        let Version { rows, local } = &mut self.version;
        let mut left = count;
        for range in ranges {
            left -= remove_some(rows, range.clamp(&[], &[]), left, &[])?;
        }
        let kept = Vec::from_iter(kept.iter().map(|key| extent.local_key(Area::Engine, key)));
        for area in [Area::Machine, Area::Engine] {
            let (from, until) = (extent.local_key(area, &[]), extent.local_end(area));
            left -= remove_some(local, (&from, Some(&until)), left, &kept)?;
        }
        Ok(left == 0)
    }
}

/// The rows of a shard while they are changed.
pub(super) struct WritableRows<'t> {
    tables: &'t mut Tables,
    extent: &'t Extent,
    scope: Scope,
}

impl WritableRows<'_> {
    fn check_write(&self, key: &[u8]) -> Result<(), RowError> {
        check_len(key.len(), KEY_BYTES_MAX)?;
        self.extent.check_key(key)?;
        match self.scope {
            Scope::Tenant(tenant) if !key.starts_with(tenant.as_bytes()) => {
                Err(RowError::OutsideScope)
            }
            Scope::Tenant(_) | Scope::Group => Ok(()),
        }
    }

    /// Returns whether the row existed.
    fn set(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<bool, RowError> {
        self.check_write(key)?;
        self.tables.changes += 1;
        let before = self.tables.version.rows.set(key, value)?;
        self.tables.growth.note(key, before, value.map(<[u8]>::len));
        Ok(before.is_some())
    }
}

impl Rows for WritableRows<'_> {
    fn covers(&self, key: &[u8]) -> bool {
        self.extent.check_key(key).is_ok()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.extent.check_key(key)?;
        self.tables.version.rows.get(key)
    }

    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        let span = self.extent.range.clamp(from, until);
        self.tables.version.rows.scan(span, None, visit)
    }

    fn get_local(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        get_local(&self.tables.version, self.extent, Area::Machine, key)
    }

    fn scan_local(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        let (version, area) = (&self.tables.version, Area::Machine);
        scan_local(version, self.extent, area, (from, until), None, visit)
    }
}

impl RowsMut for WritableRows<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        check_len(value.len(), VALUE_BYTES_MAX)?;
        self.set(key, Some(value)).map(drop)
    }

    fn delete(&mut self, key: &[u8]) -> Result<bool, RowError> {
        self.set(key, None)
    }

    fn put_local(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        self.tables.put_area(self.extent, Area::Machine, key, value)
    }

    fn delete_local(&mut self, key: &[u8]) -> Result<bool, RowError> {
        self.tables.set_local(self.extent, Area::Machine, key, None)
    }
}

const fn check_len(bytes: usize, limit_bytes: usize) -> Result<(), RowError> {
    if bytes > limit_bytes {
        return Err(RowError::TooLarge { bytes, limit_bytes });
    }
    Ok(())
}

pub(super) fn get_local(
    version: &Version,
    extent: &Extent,
    area: Area,
    key: &[u8],
) -> Result<Option<Bytes>, RowError> {
    version.local.get(&extent.local_key(area, key))
}

fn scan_local(
    version: &Version,
    extent: &Extent,
    area: Area,
    (from, until): (&[u8], &[u8]),
    give_up_at: Option<Instant>,
    visit: &mut Visit<'_>,
) -> Result<(), RowError> {
    let from = extent.local_key(area, from);
    let until = if until.is_empty() {
        extent.local_end(area)
    } else {
        extent.local_key(area, until)
    };
    let span = (from.as_slice(), Some(until.as_slice()));
    version.local.scan(span, give_up_at, &mut |key, value| {
        visit(key.get(LOCAL_PREFIX_LEN..).unwrap_or_default(), value)
    })
}

/// Deletes up to `count` rows of a span, except `kept`. Returns their number.
fn remove_some(
    table: &mut Table,
    span: Span<'_>,
    count: usize,
    kept: &[Vec<u8>],
) -> Result<usize, RowError> {
    let mut keys = table.first_keys(span, count + kept.len())?;
    keys.retain(|key| !kept.contains(key));
    keys.truncate(count);
    for key in &keys {
        table.set(key, None)?;
    }
    Ok(keys.len())
}
