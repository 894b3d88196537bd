//! Room of a member of a shared subscription that is taken by messages which are not in its queue yet.

use std::sync::atomic::{Ordering, fence};
use std::sync::{Arc, OnceLock};

/// Room for one message, until this is dropped.
#[derive(Debug, Clone)]
pub struct Reservation {
    _counted: Arc<()>,
}

/// The reservations of one owner. It allocates nothing before the first one, because few owners are members.
#[derive(Debug, Default)]
pub(crate) struct Reservations(OnceLock<Arc<()>>);

impl Reservations {
    pub(crate) fn add(&self) -> Reservation {
        Reservation {
            _counted: Arc::clone(self.0.get_or_init(Arc::default)),
        }
    }

    /// Rows that are read afterwards show the messages whose reservations have ended.
    pub(crate) fn count(&self) -> usize {
        let count = self.0.get().map_or(0, |own| Arc::strong_count(own) - 1);
        fence(Ordering::Acquire);
        count
    }
}
