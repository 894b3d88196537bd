//! Tells the files of backups from those of conversions.

/// Why a file is written or loaded.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It replaces newer data.
    Restore,
    /// It has the newest data, for a new id. Nothing is erased, so a late request cannot harm the tenant that has got the id.
    Conversion,
}
