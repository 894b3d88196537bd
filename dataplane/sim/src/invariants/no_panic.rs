//! No task panics. Only redb may, on a damaged file, if the node reports that as damage.

use std::cell::Cell;
use std::panic;
use std::sync::Once;

pub(crate) const NAME: &str = "no panic";

thread_local! {
    static PANICS: Cell<u64> = const { Cell::new(0) };
    static PANICS_OF_REDB: Cell<u64> = const { Cell::new(0) };
    static IS_WATCHED: Cell<bool> = const { Cell::new(false) };
}

/// Counts panics of this thread from now on, and does not print them.
pub(crate) fn watch() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            PANICS.set(PANICS.get() + 1);
            if !IS_WATCHED.get() {
                before(info);
            } else if let Some(place) = info.location() {
                PANICS_OF_REDB
                    .set(PANICS_OF_REDB.get() + u64::from(place.file().contains("/redb")));
                LAST.with_borrow_mut(|last| *last = format!("{place}: {info}"));
            }
        }));
    });
    IS_WATCHED.set(true);
    PANICS.set(0);
    PANICS_OF_REDB.set(0);
}

/// A node with damaged data has reported it.
pub(crate) fn excuse_redb() {
    PANICS.set(PANICS.get().saturating_sub(PANICS_OF_REDB.take()));
}

thread_local! {
    static LAST: std::cell::RefCell<String> = const { std::cell::RefCell::new(String::new()) };
}

/// Stops counting. The error says how many panics there were, and the text of the last one.
pub(crate) fn end() -> Result<(), String> {
    IS_WATCHED.set(false);
    check(PANICS.replace(0), &LAST.take())
}

fn check(panics: u64, last: &str) -> Result<(), String> {
    if panics == 0 {
        return Ok(());
    }
    Err(format!("{panics} panics, the last: {last}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_that_was_caught_is_noticed() {
        watch();
        drop(panic::catch_unwind(|| panic!("a test")));
        let held = end();
        assert!(held.unwrap_err().contains("a test"));
    }
}
