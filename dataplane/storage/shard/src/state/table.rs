//! A table of a state file at one moment: the rows in the file, and the changes in memory above them.
//!
//! ```text
//! newest      changes since the last checkpoint began
//! saving      changes that a checkpoint is writing
//! stored      the file, at its last commit
//! ```
//! A row that is inserted and deleted between two checkpoints never reaches the file.

use std::cmp::Ordering;
use std::iter::Peekable;
use std::ops::{Bound, ControlFlow};
use std::sync::Arc;

use bytes::Bytes;
use redb::{ReadOnlyTable, ReadTransaction, ReadableTable as _, WriteTransaction};
use tessera_tenancy::TenantId;
use tokio::time::Instant;

use crate::disk::bulk_write::write_rows;
use crate::disk::checksum::{Definition, Tag, unseal, value_len};
use crate::error::RowError;
use crate::error::damage::DamageMonitor;
use crate::machine::Visit;
use crate::state::changes::{Change, ChangeKind, Changes, Range};

pub(crate) const ROWS: Definition = Definition::new("rows");
pub(crate) const LOCAL: Definition = Definition::new("local");

/// After how many rows a scan checks the time again.
const ROWS_PER_CLOCK: usize = 256;

/// The keys from the first one on, and before the second one, if there is any.
pub(super) type Span<'a> = (&'a [u8], Option<&'a [u8]>);

type StoredRows<'t> = redb::Range<'t, &'static [u8], &'static [u8]>;
type StoredBytes<'t> = redb::AccessGuard<'t, &'static [u8]>;

/// The value of a row, by where it was found.
enum Value<'a> {
    Changed(&'a [u8]),
    /// With its checksum.
    Stored(&'a [u8]),
}

/// Both tables of a state file at one moment. Cheap to clone. Keeps a read transaction open.
#[derive(Clone)]
pub(crate) struct Version {
    pub(super) rows: Table,
    pub(super) local: Table,
}

impl Version {
    /// The rows that a transaction reads, without changes.
    pub(super) fn stored(txn: &ReadTransaction, damage: &DamageMonitor) -> Result<Self, RowError> {
        Ok(Self {
            rows: Table::stored(txn, ROWS, Tag::Rows, damage)?,
            local: Table::stored(txn, LOCAL, Tag::Local, damage)?,
        })
    }

    /// The same rows, whose scans also verify the row before and the row behind their span.
    pub(super) fn verifying_edges(&self) -> Self {
        let mut version = self.clone();
        (version.rows.verifies_edges, version.local.verifies_edges) = (true, true);
        version
    }

    /// See [`Changes::cost`]. Only of the newest changes.
    pub(super) const fn cost(&self) -> usize {
        self.rows.newest.cost() + self.local.newest.cost()
    }

    /// The same rows, with the newest changes set aside to be saved. No others may be being saved.
    pub(super) fn with_changes_saving(&self) -> Self {
        let set_aside = |table: &Table| Table {
            newest: Changes::default(),
            saving: table.newest.clone(),
            ..table.clone()
        };
        Self {
            rows: set_aside(&self.rows),
            local: set_aside(&self.local),
        }
    }

    /// Writes the changes that were set aside.
    pub(super) fn save(&self, txn: &WriteTransaction) -> Result<(), RowError> {
        self.rows.save(txn, ROWS)?;
        self.local.save(txn, LOCAL)
    }

    /// The same rows, after the file has got the changes that were set aside.
    pub(super) fn on_top_of(&self, stored: &Self) -> Self {
        let mut version = stored.clone();
        version.rows.newest = self.rows.newest.clone();
        version.local.newest = self.local.newest.clone();
        version
    }
}

/// One table at one moment.
#[derive(Clone)]
pub(super) struct Table {
    tag: Tag,
    damage: DamageMonitor,
    verifies_edges: bool,
    newest: Changes,
    saving: Changes,
    stored: Arc<ReadOnlyTable<&'static [u8], &'static [u8]>>,
}

impl Table {
    fn stored(
        txn: &ReadTransaction,
        definition: Definition,
        tag: Tag,
        damage: &DamageMonitor,
    ) -> Result<Self, RowError> {
        Ok(Self {
            tag,
            damage: damage.clone(),
            verifies_edges: false,
            newest: Changes::default(),
            saving: Changes::default(),
            stored: Arc::new(
                damage.guard(|| txn.open_table(definition).map_err(RowError::storage))?,
            ),
        })
    }

    pub(super) fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        if let Some(change) = self.newest.get(key).or_else(|| self.saving.get(key)) {
            return Ok(change.shared_value());
        }
        self.damage.guard(|| {
            let row = self.stored.get(key).map_err(RowError::storage)?;
            row.map(|row| self.verified(key, row.value()).map(Bytes::copy_from_slice))
                .transpose()
        })
    }

    /// Sets a row, or deletes it if `value` is `None`. Returns the length of its former value.
    pub(super) fn set(
        &mut self,
        key: &[u8],
        value: Option<&[u8]>,
    ) -> Result<Option<usize>, RowError> {
        let (saving, stored, mut former_len) = (&self.saving, &self.stored, None);
        self.newest.replace(key, |former| {
            former_len = match former.or_else(|| saving.get(key)) {
                Some(change) => change.value().map(<[u8]>::len),
                None => self.damage.guard(|| {
                    let row = stored.get(key).map_err(RowError::storage)?;
                    Ok(row.map(|row| value_len(row.value())))
                })?,
            };
            let older_len = former.map_or(former_len, Change::older_len);
            let kind = match (value, older_len.is_some()) {
                (None, false) => return Ok(None),
                (None, true) => ChangeKind::Deleted,
                (Some(_), false) => ChangeKind::Inserted,
                (Some(_), true) => ChangeKind::Replaced,
            };
            let change = Change::new(kind, key, value.unwrap_or_default());
            Ok(Some(change.with_older_len(older_len.unwrap_or(0))))
        })?;
        Ok(former_len)
    }

    /// Visits the rows of a span in key order.
    pub(super) fn scan(
        &self,
        span: Span<'_>,
        give_up_at: Option<Instant>,
        visit: &mut Visit<'_>,
    ) -> Result<(), RowError> {
        self.merge(span, give_up_at, |key, value| {
            Ok(match value {
                Value::Changed(value) => visit(key, value),
                Value::Stored(sealed) => visit(key, self.verified(key, sealed)?),
            })
        })
    }

    /// The first keys of a span. Their values are not verified, so that damaged rows can be deleted.
    pub(super) fn first_keys(
        &self,
        span: Span<'_>,
        count: usize,
    ) -> Result<Vec<Vec<u8>>, RowError> {
        let mut keys = Vec::new();
        self.merge(span, None, |key, _| {
            if keys.len() == count {
                return Ok(ControlFlow::Break(()));
            }
            keys.push(key.to_vec());
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(keys)
    }

    /// Visits the rows of all layers in key order, each with its newest value.
    fn merge(
        &self,
        (from, until): Span<'_>,
        give_up_at: Option<Instant>,
        mut visit: impl FnMut(&[u8], Value<'_>) -> Result<ControlFlow<()>, RowError>,
    ) -> Result<(), RowError> {
        if until.is_some_and(|until| until <= from) {
            return Ok(());
        }
        let mut stored = self.damage.guard(|| self.stored_rows((from, until)))?;
        let mut next_stored = || self.damage.guard(|| self.next_stored(&mut stored, until));
        let mut changes = Merged {
            newest: self.newest.range(from, until).peekable(),
            saving: self.saving.range(from, until).peekable(),
        };
        let (mut change, mut row) = (changes.next(), next_stored()?);
        for count in 0usize.. {
            if count % ROWS_PER_CLOCK == 0 && give_up_at.is_some_and(|at| at <= Instant::now()) {
                return Err(RowError::TooSlow);
            }
            let order = order_of(
                change.map(Change::key),
                row.as_ref().map(|(key, _)| key.value()),
            );
            let visited = match (change.filter(|_| order.is_le()), &row) {
                (Some(change), _) => match change.value() {
                    Some(value) => visit(change.key(), Value::Changed(value))?,
                    None => ControlFlow::Continue(()),
                },
                (None, Some((key, sealed))) => visit(key.value(), Value::Stored(sealed.value()))?,
                (None, None) => break,
            };
            if visited.is_break() {
                break;
            }
            if order.is_le() {
                change = changes.next();
            }
            if order.is_ge() {
                row = next_stored()?;
            }
        }
        Ok(())
    }

    fn stored_rows(&self, (from, until): Span<'_>) -> Result<StoredRows<'_>, RowError> {
        if self.verifies_edges {
            let before = self
                .stored
                .range(..from)
                .map_err(RowError::storage)?
                .next_back();
            if let Some((key, sealed)) = before.transpose().map_err(RowError::storage)? {
                self.verified(key.value(), sealed.value())?;
            }
        }
        let until = until.filter(|_| !self.verifies_edges);
        let bounds = (
            Bound::Included(from),
            until.map_or(Bound::Unbounded, Bound::Excluded),
        );
        self.stored.range(bounds).map_err(RowError::storage)
    }

    fn next_stored<'t>(
        &self,
        rows: &mut StoredRows<'t>,
        until: Option<&[u8]>,
    ) -> Result<Option<(StoredBytes<'t>, StoredBytes<'t>)>, RowError> {
        let Some(row) = rows.next().transpose().map_err(RowError::storage)? else {
            return Ok(None);
        };
        // A damaged offset in the page shows here.
        let (key, sealed) = (row.0.value(), row.1.value());
        if self.verifies_edges && until.is_some_and(|until| key >= until) {
            return self.verified(key, sealed).map(|_| None);
        }
        Ok(Some(row))
    }

    fn verified<'v>(&self, key: &[u8], sealed: &'v [u8]) -> Result<&'v [u8], RowError> {
        unseal(self.tag, key, sealed).ok_or_else(|| {
            let owner = match key.first_chunk() {
                Some(tenant) if matches!(self.tag, Tag::Rows) => {
                    format!("tenant {}", TenantId::from_bytes(*tenant).whole())
                }
                Some(_) | None => "a range".to_owned(),
            };
            self.damage
                .report(&format_args!("a row of {owner} has a wrong checksum"));
            damaged(self.tag)
        })
    }

    fn save(&self, txn: &WriteTransaction, definition: Definition) -> Result<(), RowError> {
        let mut table = txn.open_table(definition).map_err(RowError::storage)?;
        let changes = self.saving.range(&[], None);
        let writes = Vec::from_iter(changes.map(|change| (change.key(), change.value())));
        self.damage
            .guard(|| write_rows(&mut table, self.tag, &writes).map_err(RowError::storage))
    }
}

/// The changes of both layers in key order. Of two with one key, only the newer one.
struct Merged<'a> {
    newest: Peekable<Range<'a>>,
    saving: Peekable<Range<'a>>,
}

impl<'a> Iterator for Merged<'a> {
    type Item = &'a Change;

    fn next(&mut self) -> Option<&'a Change> {
        let key = |change: &&'a Change| change.key();
        let order = order_of(self.newest.peek().map(key), self.saving.peek().map(key));
        let newest = self.newest.next_if(|_| order.is_le());
        let saving = self.saving.next_if(|_| order.is_ge());
        newest.or(saving)
    }
}

/// The order of the next keys of two sequences. A sequence that has ended comes last.
fn order_of(a: Option<&[u8]>, b: Option<&[u8]>) -> Ordering {
    match (a, b) {
        (Some(a), Some(b)) => a.cmp(b),
        (Some(_), None) => Ordering::Less,
        (None, _) => Ordering::Greater,
    }
}

pub(super) const fn damaged(tag: Tag) -> RowError {
    RowError::undecodable(match tag {
        Tag::Rows => "row",
        Tag::Local => "local row",
        Tag::Entries => "log entry",
        Tag::Meta => "log position",
        Tag::LocalStore => "configuration row",
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;
    use redb::backends::InMemoryBackend;
    use redb::{Builder, Database, ReadableDatabase as _};

    use super::*;

    #[derive(Debug, Clone)]
    enum Step {
        Set(u8, Option<Vec<u8>>),
        /// Sets the changes aside, or saves those that were set aside.
        Checkpoint,
    }

    fn step() -> impl Strategy<Value = Step> {
        let value = proptest::option::weighted(0.6, vec(any::<u8>(), 0..3));
        prop_oneof![
            6 => (0..12u8, value).prop_map(|(key, value)| Step::Set(key, value)),
            1 => Just(Step::Checkpoint),
        ]
    }

    fn saved(database: &Database, version: Option<&Version>) -> Version {
        let txn = database.begin_write().unwrap();
        for definition in [ROWS, LOCAL] {
            txn.open_table(definition).unwrap();
        }
        if let Some(version) = version {
            version.save(&txn).unwrap();
        }
        txn.commit().unwrap();
        Version::stored(&database.begin_read().unwrap(), &DamageMonitor::default()).unwrap()
    }

    fn empty() -> (Database, Version) {
        let database = Builder::new().create_with_backend(InMemoryBackend::new());
        let database = database.unwrap();
        let version = saved(&database, None);
        (database, version)
    }

    fn scanned(table: &Table, from: u8, until: u8) -> Vec<(u8, Vec<u8>)> {
        let mut rows = Vec::new();
        let visit = &mut |key: &[u8], value: &[u8]| {
            rows.push((key[0], value.to_vec()));
            ControlFlow::Continue(())
        };
        table.scan((&[from], Some(&[until])), None, visit).unwrap();
        rows
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn a_table_has_the_same_rows_whenever_checkpoints_are_made(steps in vec(step(), 0..80)) {
            let (database, mut version) = empty();
            let (mut model, mut is_saving) = (BTreeMap::new(), false);
            for step in steps {
                match step {
                    Step::Set(key, value) => {
                        let former_len = version.rows.set(&[key], value.as_deref()).unwrap();
                        let former = match value {
                            Some(value) => model.insert(key, value),
                            None => model.remove(&key),
                        };
                        prop_assert_eq!(former_len, former.as_ref().map(Vec::len));
                    }
                    Step::Checkpoint => {
                        version = match is_saving {
                            true => version.on_top_of(&saved(&database, Some(&version))),
                            false => version.with_changes_saving(),
                        };
                        is_saving = !is_saving;
                    }
                }
                let expected = model.range(2..10).map(|(key, value)| (*key, value.clone()));
                prop_assert_eq!(scanned(&version.rows, 2, 10), Vec::from_iter(expected));
                for key in 0..12 {
                    let found = version.rows.get(&[key]).unwrap().map(Vec::from);
                    prop_assert_eq!(found.as_ref(), model.get(&key));
                }
            }
        }
    }

    #[test]
    fn a_large_row_in_the_file_costs_its_length_once_it_is_shortened_or_deleted() {
        let (database, mut version) = empty();
        version.rows.set(b"key", Some(&vec![0; 200_000])).unwrap();
        let mut version = saved(&database, Some(&version.with_changes_saving()));
        for value in [Some(&b"short"[..]), None] {
            version.rows.set(b"key", value).unwrap();
            assert_eq!(version.cost(), 200_000);
        }
    }

    #[test]
    fn a_row_that_is_deleted_before_the_checkpoint_leaves_nothing_to_write() {
        let (_database, mut version) = empty();
        for value in [Some(&b"first"[..]), Some(b"second"), None] {
            version.rows.set(b"key", value).unwrap();
        }
        assert_eq!(version.cost(), 0);
    }
}
