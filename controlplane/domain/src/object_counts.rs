//! How many objects a tenant may have. Each type has reserved room, so that no type can shut out another.

use std::collections::BTreeMap;

use tessera_tenancy::{ObjectType, TenantObject};

/// How many objects of each type a tenant has.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ObjectCounts(pub BTreeMap<ObjectType, usize>);

impl ObjectCounts {
    /// The counts with one more object of this type.
    #[must_use]
    pub fn with(mut self, object_type: ObjectType) -> Self {
        *self.0.entry(object_type).or_default() += 1;
        self
    }

    /// The counts with one object of this type less.
    #[must_use]
    pub fn without(mut self, object_type: ObjectType) -> Self {
        let count = self.0.entry(object_type).or_default();
        *count = count.saturating_sub(1);
        self
    }

    /// Whether a tenant may have these objects.
    pub fn are_allowed(&self) -> bool {
        let shared = |count: &usize| count.saturating_sub(TenantObject::RESERVED_PER_TYPE);
        self.0.values().map(shared).sum::<usize>() <= TenantObject::SHARED_MAX
    }
}
