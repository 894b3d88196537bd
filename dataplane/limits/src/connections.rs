//! Connections, counted exactly.

use parking_lot::Mutex;

/// How many connections a tenant has. The lock also guards the change of the terms that grants are
/// decided on.
#[derive(Debug, Default)]
pub(crate) struct Connections {
    used: Mutex<Used>,
}

/// Whom a connection serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConnectionKind {
    Device,
    /// HTTP requests. Such a connection needs a free place, but keeps no device out.
    Http,
    /// An integration. It needs no place, and is not counted.
    Integration,
}

#[derive(Debug, Default)]
struct Used {
    all: u64,
    devices: u64,
}

impl Connections {
    /// Counts one more if `decide` lets it, given how many count against one of this kind.
    pub(crate) fn grant<E>(
        &self,
        kind: ConnectionKind,
        decide: impl FnOnce(u64) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut used = self.used.lock();
        decide(match kind {
            ConnectionKind::Device => used.devices,
            ConnectionKind::Http => used.all,
            ConnectionKind::Integration => return Ok(()),
        })?;
        used.all += 1;
        used.devices += u64::from(kind == ConnectionKind::Device);
        Ok(())
    }

    /// Runs `change` while nothing is granted.
    pub(crate) fn exclusively(&self, change: impl FnOnce()) {
        let _used = self.used.lock();
        change();
    }

    pub(crate) fn used(&self) -> u64 {
        self.used.lock().all
    }

    pub(crate) fn give_back(&self, kind: ConnectionKind) {
        if kind == ConnectionKind::Integration {
            return;
        }
        let mut used = self.used.lock();
        debug_assert!(used.all > 0, "a permit is given back once");
        used.all = used.all.saturating_sub(1);
        used.devices = used
            .devices
            .saturating_sub(u64::from(kind == ConnectionKind::Device));
    }
}
