//! Publishes that come again, and how long their publishers are remembered.

use super::*;
use crate::publisher::{BRIEFLY_KEPT_MS, KEPT_MS};

#[test]
fn a_publish_that_comes_again_changes_nothing_and_a_refused_one_may() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    let origin = |number| {
        Some(Origin {
            publisher: b"p",
            number,
            floor: 0,
            counted_max: None,
        })
    };
    let stored = |replaced| PutOutcome::Stored { replaced };
    let full = RetainBounds {
        messages_max: 0,
        bytes_max: 0,
    };
    let cases = [
        ("1", full, origin(0), PutOutcome::Full),
        ("1", UNBOUNDED, origin(0), stored(false)),
        ("2", UNBOUNDED, None, stored(true)),
        ("1", UNBOUNDED, origin(0), PutOutcome::Known),
        (
            "",
            UNBOUNDED,
            origin(1),
            PutOutcome::Cleared { existed: true },
        ),
        ("3", UNBOUNDED, None, stored(false)),
        ("", UNBOUNDED, origin(1), PutOutcome::Known),
    ];
    for (payload, bounds, origin, expected) in cases {
        let message = message("t", payload, None);
        let outcome = put_from(&mut rows, a, &message, bounds, origin, 0);
        assert_eq!(outcome, expected, "{payload:?} {origin:?}");
    }
    let found = matching(&rows, a, "t", 10, 0);
    assert_eq!(found["t"], "3");
}

#[test]
fn a_publisher_is_forgotten_in_time() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    let origin = |number| {
        Some(Origin {
            publisher: b"p",
            number,
            floor: number,
            counted_max: None,
        })
    };
    let clear = message("t", "", None);
    for (number, time_ms) in [(0, 0), (1, KEPT_MS / 2), (2, 2 * KEPT_MS)] {
        put_from(&mut rows, a, &clear, UNBOUNDED, origin(number), time_ms);
    }
    assert_eq!(rows.0.len(), 2, "the publisher and when it is forgotten");
    assert_eq!(query::first_due(&rows, a).unwrap(), Some(4 * KEPT_MS));
    expire(&mut rows, a, 4 * KEPT_MS - 1);
    assert_eq!(rows.0.len(), 2);
    assert_eq!(expire(&mut rows, a, 4 * KEPT_MS), (0, false));
    assert_eq!(rows.0.len(), 0);
}

/// A publish of a tenant that may have two counted publishers. Returns whether it was applied before.
fn is_known(rows: &mut MemoryRows, publisher: u8, number: u64, time_ms: u64) -> bool {
    let origin = Origin {
        publisher: &[publisher],
        number,
        floor: 0,
        counted_max: Some(2),
    };
    let clear = message("t", "", None);
    put_from(rows, tenant(1), &clear, UNBOUNDED, Some(origin), time_ms) == PutOutcome::Known
}

#[test]
fn publishers_beyond_the_bound_are_remembered_only_for_minutes() {
    let mut rows = MemoryRows::default();
    for publisher in 0..100 {
        assert!(!is_known(&mut rows, publisher, 0, 0));
    }
    expire(&mut rows, tenant(1), BRIEFLY_KEPT_MS);
    assert!((0..100).all(|publisher| is_known(&mut rows, publisher, 0, BRIEFLY_KEPT_MS)));
    expire(&mut rows, tenant(1), KEPT_MS);
    assert_eq!(
        rows.0.len(),
        5,
        "two rows for each counted one, and the count"
    );
    assert!((0..2).all(|publisher| is_known(&mut rows, publisher, 0, KEPT_MS)));
}

#[test]
fn a_counted_publisher_stays_counted_and_leaves_its_room_to_another_one() {
    let mut rows = MemoryRows::default();
    // From below level 4.
    let uncounted = Origin {
        publisher: b"old",
        number: 0,
        floor: 0,
        counted_max: None,
    };
    let clear = message("t", "", None);
    put_from(&mut rows, tenant(1), &clear, UNBOUNDED, Some(uncounted), 0);
    for (publisher, number, time_ms) in [(0, 0, 0), (1, 0, 0), (1, 1, 2 * KEPT_MS - 1)] {
        assert!(!is_known(&mut rows, publisher, number, time_ms));
    }
    expire(&mut rows, tenant(1), 2 * KEPT_MS);
    for publisher in [2, 3] {
        assert!(!is_known(&mut rows, publisher, 0, 2 * KEPT_MS));
    }
    expire(&mut rows, tenant(1), 3 * KEPT_MS);
    let known = [1, 2, 3].map(|publisher| is_known(&mut rows, publisher, 0, 3 * KEPT_MS));
    assert_eq!(known, [true, true, false]);
    expire(&mut rows, tenant(1), 5 * KEPT_MS);
    assert_eq!(rows.0.len(), 0);
}
