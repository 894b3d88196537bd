//! What one tenant has besides its credentials, as lookups return it, and the cache of it.

use std::collections::BTreeMap;
use std::sync::Arc;

use moka::sync::Cache;
use tessera_tenancy::object::BanIndex;
use tessera_tenancy::{ObjectId, Statements, TenantId, TenantObject};

use crate::rows;

/// The objects of one tenant at one moment.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct TenantObjects {
    pub(crate) by_id: BTreeMap<ObjectId, TenantObject>,
    bans: BanIndex,
}

impl TenantObjects {
    pub(crate) fn new(by_id: BTreeMap<ObjectId, TenantObject>) -> Self {
        let bans = by_id.values().filter_map(|object| {
            let TenantObject::Ban(ban) = object else {
                return None;
            };
            Some(ban)
        });
        Self {
            bans: BanIndex::new(bans),
            by_id,
        }
    }

    /// Its bans.
    pub const fn bans(&self) -> &BanIndex {
        &self.bans
    }

    /// One of them.
    pub fn get(&self, id: ObjectId) -> Option<&TenantObject> {
        self.by_id.get(&id)
    }

    /// Each of them, by id.
    pub fn iter(&self) -> impl Iterator<Item = (ObjectId, &TenantObject)> {
        self.by_id.iter().map(|(id, object)| (*id, object))
    }

    /// What a shared policy says.
    pub fn policy(&self, id: ObjectId) -> Option<Statements> {
        match self.get(id)? {
            TenantObject::Policy(policy) => Some(policy.statements.clone()),
            TenantObject::TokenIssuer(_)
            | TenantObject::CertificateAuthority(_)
            | TenantObject::LoginWebhook(_)
            | TenantObject::EventWebhook(_)
            | TenantObject::Ban(_)
            | TenantObject::CustomDomain(_) => None,
        }
    }
}

/// Objects that were looked up lately, with the epoch in which they were read.
pub(crate) type ObjectsCache = Cache<TenantId, (u64, Arc<TenantObjects>)>;

/// A cache of at most `bytes_max` bytes of JSON.
pub(crate) fn cache(bytes_max: u64) -> ObjectsCache {
    Cache::builder()
        .max_capacity(bytes_max)
        .weigher(|_, (_, objects): &(u64, Arc<TenantObjects>)| {
            let len = |object| rows::encode_object(object).len();
            let bytes: usize = objects.by_id.values().map(len).sum();
            u32::try_from(bytes + ENTRY_BYTES).unwrap_or(u32::MAX)
        })
        .build()
}

/// What an entry takes without its objects.
const ENTRY_BYTES: usize = 200;
