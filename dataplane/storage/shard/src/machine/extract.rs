//! Copies of the rows that one read needs, for a node that has no replica.
//!
//! A replica carries out the read, and records the rows that it is given. The other node then runs the same function on
//! that [`Extract`]. So a store has one function for each read, wherever the rows are, and results need no encoding.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tessera_tenancy::TenantId;

use crate::error::RowError;
use crate::machine::{Rows, Visit};

/// Bytes of the keys and values in one extract. Stores keep their queries far below this.
const BYTES_MAX: usize = 24 * 1024 * 1024;

/// Names the rows that a read needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Query {
    /// The rows with these keys.
    Keys(Vec<Bytes>),
    /// Those that [`StateMachine::query`](crate::StateMachine::query) reads for these bytes.
    OfStore(Bytes),
    /// The first rows of the keys `from..until`: as many as stay within both bounds but at least one, and one more.
    First {
        /// The first key.
        from: Bytes,
        /// The key after the last one.
        until: Bytes,
        /// Bounds the rows.
        rows_max: usize,
        /// Bounds the bytes of their keys and values.
        bytes_max: usize,
    },
}

impl Query {
    /// The row with this key.
    pub fn key(key: Vec<u8>) -> Self {
        Self::Keys(vec![key.into()])
    }

    /// Reads the rows that it names. `of_store` does so for the bytes of [`Self::OfStore`].
    pub(crate) fn read(
        &self,
        rows: &dyn Rows,
        of_store: impl FnOnce(&[u8]) -> Result<(), RowError>,
    ) -> Result<(), RowError> {
        match self {
            Self::Keys(keys) => keys.iter().try_for_each(|key| rows.get(key).map(drop)),
            Self::OfStore(query) => of_store(query),
            Self::First {
                from,
                until,
                rows_max,
                bytes_max,
            } => {
                let (mut count, mut bytes) = (0, 0);
                rows.scan(from, until, &mut |key, value| {
                    (count, bytes) = (count + 1, bytes + key.len() + value.len());
                    match count > 1 && (count > *rows_max || bytes > *bytes_max) {
                        true => ControlFlow::Break(()),
                        false => ControlFlow::Continue(()),
                    }
                })
            }
        }
    }
}

/// How new the rows of a query must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// They show at least what this node has seen: its own commands, earlier reads, and notices.
    Seen,
    /// They show everything that was committed before the call.
    Committed,
}

/// Some rows of one tenant at one moment. Reading any other key is an error, so a missing row always means that the
/// shard has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extract {
    /// The spans `from..until` of which all rows are here. They are in key order, and do not touch each other.
    spans: Vec<(Bytes, Bytes)>,
    rows: BTreeMap<Bytes, Bytes>,
}

impl Extract {
    /// Records what `read` reads. It fails for a key of another tenant.
    pub(crate) fn record(
        rows: &dyn Rows,
        tenant: TenantId,
        read: impl FnOnce(&dyn Rows) -> Result<(), RowError>,
    ) -> Result<Self, RowError> {
        let recorder = Recorder {
            source: rows,
            tenant,
            recorded: RefCell::default(),
            bytes: Cell::new(0),
        };
        read(&recorder)?;
        let Self { spans, rows } = recorder.recorded.into_inner();
        let spans = merged(spans);
        Ok(Self { spans, rows })
    }

    /// Bytes of its values.
    pub(crate) fn bytes(&self) -> usize {
        self.rows.values().map(Bytes::len).sum()
    }

    /// The end of the span that has this key.
    fn span_end(&self, key: &[u8]) -> Option<&[u8]> {
        let after = self.spans.partition_point(|(from, _)| from[..] <= *key);
        let (_, until) = self.spans.get(after.checked_sub(1)?)?;
        (*key < until[..]).then_some(&until[..])
    }
}

impl Rows for Extract {
    fn covers(&self, key: &[u8]) -> bool {
        self.span_end(key).is_some()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.span_end(key).ok_or_else(not_extracted)?;
        Ok(self.rows.get(key).cloned())
    }

    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        if until.is_empty() {
            return Err(not_extracted());
        }
        if from >= until {
            return Ok(());
        }
        let known_until = self.span_end(from).ok_or_else(not_extracted)?;
        let known = Bytes::copy_from_slice(from)..Bytes::copy_from_slice(until.min(known_until));
        let mut rows = self.rows.range(known);
        let flow = rows.try_for_each(|(key, value)| visit(key, value));
        match flow.is_break() || until <= known_until {
            true => Ok(()),
            false => Err(not_extracted()),
        }
    }

    fn get_local(&self, _key: &[u8]) -> Result<Option<Bytes>, RowError> {
        Err(not_extracted())
    }

    fn scan_local(&self, _: &[u8], _: &[u8], _: &mut Visit<'_>) -> Result<(), RowError> {
        Err(not_extracted())
    }
}

fn not_extracted() -> RowError {
    RowError::Storage("the read needs a row that its query has not named".into())
}

/// Passes reads on to a replica's rows, and copies what they return.
struct Recorder<'a> {
    source: &'a dyn Rows,
    tenant: TenantId,
    /// Its spans are not merged yet.
    recorded: RefCell<Extract>,
    bytes: Cell<usize>,
}

impl Recorder<'_> {
    fn check_tenant(&self, key: &[u8]) -> Result<(), RowError> {
        match key.starts_with(self.tenant.as_bytes()) {
            true => Ok(()),
            false => Err(RowError::OutsideScope),
        }
    }

    fn count(&self, more: usize) -> Result<(), RowError> {
        let (bytes, limit_bytes) = (self.bytes.get() + more, BYTES_MAX);
        self.bytes.set(bytes);
        match bytes <= limit_bytes {
            true => Ok(()),
            false => Err(RowError::TooLarge { bytes, limit_bytes }),
        }
    }

    fn add_row(&self, key: &[u8], value: Bytes) -> Result<(), RowError> {
        self.check_tenant(key)?;
        self.count(key.len() + value.len())?;
        let rows = &mut self.recorded.borrow_mut().rows;
        rows.insert(Bytes::copy_from_slice(key), value);
        Ok(())
    }

    fn add_span(&self, from: &[u8], until: Bytes) -> Result<(), RowError> {
        self.count(from.len() + until.len())?;
        let spans = &mut self.recorded.borrow_mut().spans;
        spans.push((Bytes::copy_from_slice(from), until));
        Ok(())
    }
}

impl Rows for Recorder<'_> {
    fn covers(&self, key: &[u8]) -> bool {
        self.source.covers(key)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.check_tenant(key)?;
        let value = self.source.get(key)?;
        if let Some(value) = &value {
            self.add_row(key, value.clone())?;
        }
        self.add_span(key, successor(key))?;
        Ok(value)
    }

    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        self.check_tenant(from)?;
        if until.is_empty() {
            return Err(RowError::OutsideScope);
        }
        let mut read_until = Ok(Bytes::copy_from_slice(until));
        self.source.scan(from, until, &mut |key, value| {
            read_until = match self.add_row(key, Bytes::copy_from_slice(value)) {
                Ok(()) if visit(key, value).is_continue() => return ControlFlow::Continue(()),
                Ok(()) => Ok(successor(key)),
                Err(error) => Err(error),
            };
            ControlFlow::Break(())
        })?;
        self.add_span(from, read_until?)
    }

    fn get_local(&self, _key: &[u8]) -> Result<Option<Bytes>, RowError> {
        Err(RowError::OutsideScope)
    }

    fn scan_local(&self, _: &[u8], _: &[u8], _: &mut Visit<'_>) -> Result<(), RowError> {
        Err(RowError::OutsideScope)
    }
}

/// The first key after this one.
fn successor(key: &[u8]) -> Bytes {
    [key, &[0]].concat().into()
}

fn merged(mut spans: Vec<(Bytes, Bytes)>) -> Vec<(Bytes, Bytes)> {
    spans.retain(|(from, until)| from < until);
    spans.sort();
    let mut merged: Vec<(Bytes, Bytes)> = Vec::with_capacity(spans.len());
    for (from, until) in spans {
        match merged.last_mut() {
            Some((_, end)) if from <= *end => *end = until.max(end.clone()),
            Some(_) | None => merged.push((from, until)),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    const TENANT: TenantId = TenantId::from_bytes([1; 16]);

    fn key(rest: u8) -> Vec<u8> {
        [&TENANT.as_bytes()[..], &[rest]].concat()
    }

    /// All rows of a shard.
    fn shard_with(keys: impl IntoIterator<Item = Vec<u8>>) -> Extract {
        let row = |key: Vec<u8>| (Bytes::from(key.clone()), Bytes::from(key));
        Extract {
            spans: vec![(Bytes::new(), Bytes::from_static(&[0xff]))],
            rows: keys.into_iter().map(row).collect(),
        }
    }

    /// A get, or a scan until a key that ends after so many rows.
    type Read = (u8, Option<(u8, usize)>);

    fn reads() -> impl Strategy<Value = Vec<Read>> {
        vec((0..12_u8, prop::option::of((0..12_u8, 1..4_usize))), 0..6)
    }

    fn run(rows: &dyn Rows, (from, scan): Read) -> Result<Vec<Vec<u8>>, RowError> {
        let Some((until, max)) = scan else {
            return Ok(Vec::from_iter(rows.get(&key(from))?.map(Vec::from)));
        };
        let mut found = Vec::new();
        rows.scan(&key(from), &key(until), &mut |_, value| {
            found.push(value.to_vec());
            match found.len() < max {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        })?;
        Ok(found)
    }

    proptest! {
        #[test]
        fn the_recorded_reads_have_the_same_results_and_no_other_read_has_a_wrong_one(
            keys in btree_set(0..12_u8, 0..12),
            recorded in reads(),
            others in reads(),
        ) {
            let shard = shard_with(keys.into_iter().map(key));
            let read_all = |rows: &dyn Rows| recorded.iter().try_for_each(|read| run(rows, *read).map(drop));
            let extract = Extract::record(&shard, TENANT, read_all).unwrap();
            for read in &recorded {
                prop_assert_eq!(run(&extract, *read), run(&shard, *read));
            }
            for read in others {
                let found = run(&extract, read);
                prop_assert!(found.is_err() || found == run(&shard, read), "{read:?}");
            }
        }
    }

    #[test]
    fn no_row_of_another_tenant_is_extracted() {
        let shard = shard_with([key(1), vec![2; 17]]);
        let get = |rows: &dyn Rows| rows.get(&[2; 17]).map(drop);
        let scan =
            |rows: &dyn Rows| rows.scan(&key(0), &[3], &mut |_, _| ControlFlow::Continue(()));
        let refused = Err(RowError::OutsideScope);
        assert_eq!(Extract::record(&shard, TENANT, get), refused);
        assert_eq!(Extract::record(&shard, TENANT, scan), refused);
    }
}
