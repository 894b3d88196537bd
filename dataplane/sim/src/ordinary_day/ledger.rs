//! What was published on an ordinary day, and what was acknowledged.

use std::cell::{Cell, RefCell};

/// Each message has a number, which its payload begins with.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    next_number: Cell<u64>,
    /// Those that do not expire, with their topics, in the order of their acknowledgements.
    acknowledged: RefCell<Vec<(u64, String)>>,
    is_closed: Cell<bool>,
}

impl Ledger {
    /// No message with this or a higher number has been sent.
    pub(super) const fn next_number(&self) -> u64 {
        self.next_number.get()
    }

    pub(super) fn take_number(&self) -> u64 {
        self.next_number.replace(self.next_number() + 1)
    }

    pub(super) fn note_acknowledged(&self, number: u64, topic: &str) {
        self.acknowledged
            .borrow_mut()
            .push((number, topic.to_owned()));
    }

    /// The acknowledged messages from this number on whose topics begin so.
    pub(super) fn acknowledged(&self, prefix: &str, from: u64) -> Vec<(u64, String)> {
        let mut all = self.acknowledged.borrow().clone();
        all.retain(|(number, topic)| *number >= from && topic.starts_with(prefix));
        all
    }

    /// All sensors have finished.
    pub(super) fn close(&self) {
        self.is_closed.set(true);
    }

    pub(super) const fn is_closed(&self) -> bool {
        self.is_closed.get()
    }
}
