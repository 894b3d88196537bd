//! Reads and writes the rows of one tenant by their kind.

use std::cell::RefCell;

use bytes::Bytes;
use tessera_shard::{RowError, RowsMut};
use tessera_store_base::Writer;
use tessera_tenancy::TenantId;

use crate::keys::{KEY_LEN, Row};

/// The rows of the tenant whose command is being applied.
pub(super) struct TenantRows<'a> {
    pub(super) by_key: &'a mut dyn RowsMut,
    pub(super) tenant: TenantId,
    /// A command needs several keys for each message, so they all use this buffer.
    key: RefCell<Writer>,
}

impl<'a> TenantRows<'a> {
    pub(super) fn new(by_key: &'a mut dyn RowsMut, tenant: TenantId) -> Self {
        let key = RefCell::new(Writer::with_capacity(KEY_LEN));
        Self {
            by_key,
            tenant,
            key,
        }
    }

    pub(super) fn get(&self, row: Row<'_>) -> Result<Option<Bytes>, RowError> {
        let mut buffer = self.key.borrow_mut();
        let key = row.write_key(self.tenant, buffer.clear());
        self.by_key.get(key.as_bytes())
    }

    pub(super) fn put(&mut self, row: Row<'_>, value: &[u8]) -> Result<(), RowError> {
        let key = row.write_key(self.tenant, self.key.get_mut().clear());
        self.by_key.put(key.as_bytes(), value)
    }

    pub(super) fn delete(&mut self, row: Row<'_>) -> Result<(), RowError> {
        let key = row.write_key(self.tenant, self.key.get_mut().clear());
        self.by_key.delete(key.as_bytes()).map(|_existed| ())
    }
}
