//! Takes over what the node's provider of settings says.

use std::sync::Arc;

use tessera_tenancy::TenantId;

use crate::config::Config;
use crate::disk::DiskError;
use crate::memory::TenantUpdate;
use crate::provided::ProvidedValues;
use crate::refused::PushRefused;
use crate::{keys, tenant_rows};

impl Config {
    /// Takes over what the node's provider of settings says of tenants, each with all of its values. In force and
    /// durable when it returns. Returns for how many tenants something has changed. Blocks for the disk.
    ///
    /// # Errors
    /// It could not be written. What was in force stays.
    pub fn provide(&self, provided: Vec<(TenantId, ProvidedValues)>) -> Result<usize, PushRefused> {
        let mut writer = self.writer()?;
        let bank = self.memory().read().view().bank;
        let read = |tenant| tenant_rows::read(self.disk(), bank, tenant);
        let (mut changed, mut writes) = (Vec::new(), Vec::new());
        for (tenant, mut values) in provided {
            writer
                .unknown_names
                .warn_of_provided(&values.take_ignored());
            let is_news = self.is_news(tenant, &values);
            if is_news.map_err(|error| writer.fail(error))? {
                writes.push((keys::provided(tenant), values.row()));
                changed.push((tenant, read(tenant).map_err(|error| writer.fail(error))?));
            }
        }
        if changed.is_empty() {
            return Ok(0);
        }
        self.write(&mut writer, writes)?;
        let count = changed.len();
        for (tenant, former) in changed {
            if let Some(record) = read(tenant).map_err(|error| writer.fail(error))? {
                self.memory().write().set(tenant, Arc::clone(&record));
                writer.notify_update(tenant, &TenantUpdate { former, record });
            }
        }
        Ok(count)
    }

    /// Only pushed values hold from now on: the node has no other provider any more. Blocks for the disk.
    ///
    /// # Errors
    /// It could not be written.
    pub fn provide_nothing(&self) -> Result<usize, PushRefused> {
        let tenants = tenant_rows::ids_under(self.disk(), &keys::all_provided(), None, usize::MAX)?;
        let nothing = |tenant| (tenant, ProvidedValues::default());
        self.provide(tenants.into_iter().map(nothing).collect())
    }

    fn is_news(&self, tenant: TenantId, values: &ProvidedValues) -> Result<bool, DiskError> {
        Ok(match self.disk().get(&keys::provided(tenant))? {
            stored @ Some(_) => stored != values.row(),
            // Of a tenant that was deleted meanwhile, nothing is kept.
            None => !values.is_empty() && self.has_tenant(tenant)?,
        })
    }
}
