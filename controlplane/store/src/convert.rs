//! Between the types of the product and those of Postgres.

use tessera_tenancy::{ChangeId, Revision, TenantId, TimelineId};

use crate::error::StoreError;

/// The 16 bytes of an id.
pub(crate) fn id_bytes(bytes: &[u8]) -> Result<[u8; 16], StoreError> {
    bytes.try_into().map_err(|_| StoreError::Corrupt("id"))
}

/// The ids of tenants, as a parameter of a statement.
pub(crate) fn id_column(tenants: &[TenantId]) -> Vec<Vec<u8>> {
    tenants.iter().map(|id| id.as_bytes().to_vec()).collect()
}

/// The ids of tenants that a statement has returned.
pub(crate) fn tenant_ids(column: &[Vec<u8>]) -> Result<Vec<TenantId>, StoreError> {
    let id = |bytes: &Vec<u8>| id_bytes(bytes).map(TenantId::from_bytes);
    column.iter().map(id).collect()
}

/// The 32 bytes of a digest.
pub(crate) fn digest_bytes(bytes: &[u8]) -> Result<[u8; 32], StoreError> {
    bytes.try_into().map_err(|_| StoreError::Corrupt("digest"))
}

/// A timeline.
pub(crate) fn timeline(bytes: &[u8]) -> Result<TimelineId, StoreError> {
    id_bytes(bytes).map(TimelineId::from_bytes)
}

/// The id of a change.
pub(crate) fn change_id(bytes: &[u8]) -> Result<ChangeId, StoreError> {
    id_bytes(bytes).map(ChangeId::from_bytes)
}

/// A number that is never negative.
pub(crate) fn unsigned(number: i64) -> Result<u64, StoreError> {
    u64::try_from(number).map_err(|_| StoreError::Corrupt("number"))
}

/// A number for a `bigint`. Revisions, limits and incarnations stay below 2^63.
pub(crate) fn signed(number: u64) -> Result<i64, StoreError> {
    i64::try_from(number).map_err(|_| StoreError::Corrupt("number over 2^63"))
}

/// A revision.
pub(crate) fn revision(number: i64) -> Result<Revision, StoreError> {
    unsigned(number).map(Revision)
}

/// A text that was well formed when it was written.
pub(crate) fn parsed<T: std::str::FromStr>(
    text: &str,
    what: &'static str,
) -> Result<T, StoreError> {
    text.parse().map_err(|_| StoreError::Corrupt(what))
}

/// JSON that was well formed when it was written.
pub(crate) fn from_json<T: serde::de::DeserializeOwned>(
    value: serde_json::Value,
    what: &'static str,
) -> Result<T, StoreError> {
    serde_json::from_value(value).map_err(|_| StoreError::Corrupt(what))
}

/// JSON of types whose serialising cannot fail: no map of theirs has keys that are not text.
pub(crate) fn to_json<T: serde::Serialize>(value: &T) -> Result<serde_json::Value, StoreError> {
    serde_json::to_value(value).map_err(|_| StoreError::Corrupt("value without a JSON form"))
}

/// The same as text. For many rows at once, that costs less than a tree of values.
pub(crate) fn to_json_text<T: serde::Serialize>(value: &T) -> Result<String, StoreError> {
    serde_json::to_string(value).map_err(|_| StoreError::Corrupt("value without a JSON form"))
}
