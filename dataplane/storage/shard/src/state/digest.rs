//! Computes a digest of everything that must be equal on all replicas of a group.

use std::ops::ControlFlow;

use crate::error::RowError;
use crate::state::{Area, View};

/// A digest of a group's state at a log index. It is the same on all replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateDigest {
    /// The last applied log index.
    pub index: u64,
    /// The epoch of the range.
    pub epoch: u64,
    /// The digest of the range, its rows, and the engine's own data about the group.
    pub digest: u64,
}

/// 64-bit FNV-1a. It finds differences, but it is not safe against an attacker who creates them.
pub(crate) struct Hasher(pub(crate) u64);

impl Hasher {
    pub(crate) const fn new() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }

    fn add(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3);
        }
    }

    pub(crate) fn add_row(&mut self, area: u8, key: &[u8], value: &[u8]) {
        let len = u64::try_from(key.len()).unwrap_or(u64::MAX);
        self.add(&[area]);
        self.add(&len.to_le_bytes());
        self.add(key);
        self.add(value);
    }
}

/// Reads all rows of the group. `None` if it has applied nothing.
pub(crate) fn digest(view: &View) -> Result<Option<StateDigest>, RowError> {
    let Some((applied, extent)) = view.position()? else {
        return Ok(None);
    };
    let mut hasher = Hasher::new();
    let range = &extent.range;
    hasher.add_row(0, range.start(), &extent.epoch.to_le_bytes());
    hasher.add_row(1, range.end().unwrap_or_default(), &[]);
    view.scan_area(Area::Engine, &[], &[], &mut |key, value| {
        if let Some(common) = View::common(key, value) {
            hasher.add_row(2, key, common);
        }
        ControlFlow::Continue(())
    })?;
    view.scan_area(Area::Machine, &[], &[], &mut |key, value| {
        hasher.add_row(3, key, value);
        ControlFlow::Continue(())
    })?;
    view.within(&extent).scan(&[], &[], &mut |key, value| {
        hasher.add_row(4, key, value);
        ControlFlow::Continue(())
    })?;
    Ok(Some(StateDigest {
        index: applied,
        epoch: extent.epoch,
        digest: hasher.0,
    }))
}
