//! The numbers of the database's migrations.

use crate::repository::files;

#[test]
fn migrations_are_numbered_without_gaps() {
    let names: Vec<&str> = files(".sql")
        .filter_map(|path| path.strip_prefix("migrations/"))
        .collect();
    assert!(!names.is_empty(), "no migration");
    for (number, name) in (1..).zip(names) {
        let prefix = format!("{number:04}_");
        assert!(name.starts_with(&prefix), "{name} is not number {number}");
    }
}
