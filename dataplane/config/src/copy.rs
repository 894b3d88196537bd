//! What a whole configuration sends to a partial one, and which tenants a partial one has.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};

use serde::{Deserialize, Serialize};
use tessera_tenancy::{Change, ChangeBody, TenantId};

use crate::disk::DiskError;
use crate::history::AppliedPoint;
use crate::refused::PushRefused;

/// The tenants that some names find in a whole configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resolved {
    /// They were looked up at this point or later.
    pub(crate) as_of: AppliedPoint,
    pub(crate) tenants: BTreeSet<TenantId>,
}

/// A part of one tenant's configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyPage {
    pub(crate) tenant: TenantId,
    /// The tenant was exactly like this at this point.
    pub(crate) as_of: AppliedPoint,
    pub(crate) start: CopyCursor,
    pub(crate) bodies: Vec<ChangeBody>,
    /// `None`: this is the last page.
    pub(crate) next: Option<CopyCursor>,
}

/// Where a page begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyCursor {
    pub(crate) section: Section,
    pub(crate) id: [u8; 16],
}

impl CopyCursor {
    /// The first page also has the tenant's record.
    pub(crate) const FIRST: Self = Self::start_of(Section::Objects);

    pub(crate) const fn start_of(section: Section) -> Self {
        Self {
            section,
            id: [0; 16],
        }
    }
}

/// The kinds of rows in a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Section {
    Objects,
    FormerCredentials,
    Credentials,
}

impl Section {
    pub(crate) const fn next(self) -> Option<Self> {
        match self {
            Self::Objects => Some(Self::FormerCredentials),
            // In this order, because a restore may have brought a deleted credential back.
            Self::FormerCredentials => Some(Self::Credentials),
            Self::Credentials => None,
        }
    }
}

/// Why a step of a copy has failed. It may succeed later, or with another node.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// The node has nothing to copy from.
    #[error("the node has no configuration")]
    NoConfiguration,
    /// The nodes share no recent point, or one of them has changed the tenant since.
    #[error("the configurations of the two nodes may differ")]
    MayDiffer,
    /// This node has caught up in another way.
    #[error("the other node's configuration is not newer")]
    NotNewer,
    /// The partial configuration cannot take the page now.
    #[error("the tenant's rows are being replaced or removed")]
    Interrupted,
    /// The disk cannot be read.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// The page is invalid, or cannot be written.
    #[error(transparent)]
    Refused(#[from] PushRefused),
}

/// Which tenants a configuration has.
#[derive(Debug)]
pub(crate) enum Coverage {
    Whole,
    Partial(HashMap<TenantId, TenantCopy>),
}

/// One tenant of a partial configuration. It has no rows if the tenant does not exist.
#[derive(Debug)]
pub(crate) struct TenantCopy {
    /// `None`: the copy is complete.
    next: Option<CopyCursor>,
    /// Whether it was used since the last sweep began.
    is_used: bool,
}

impl Coverage {
    /// The changes that are applied. Those of a tenant are from its first page on, so that no page gets out of date. All
    /// deletions are, because the control plane waits until every node has reported the erasure.
    pub(crate) fn filter<'a>(&self, changes: &'a [Change]) -> Cow<'a, [Change]> {
        let Self::Partial(copies) = self else {
            return Cow::Borrowed(changes);
        };
        let is_applied = |change: &&Change| {
            copies.contains_key(&change.tenant) || matches!(change.body, ChangeBody::TenantRemoved)
        };
        changes.iter().filter(is_applied).cloned().collect()
    }

    /// Where the first missing page of the tenant begins. Lookups see a tenant only if none is missing.
    pub(crate) fn missing_page(&self, tenant: TenantId) -> Option<CopyCursor> {
        match self {
            Self::Whole => None,
            Self::Partial(copies) => copies
                .get(&tenant)
                .map_or(Some(CopyCursor::FIRST), |copy| copy.next),
        }
    }

    pub(crate) fn note_page(&mut self, tenant: TenantId, next: Option<CopyCursor>) {
        if let Self::Partial(copies) = self {
            copies.insert(
                tenant,
                TenantCopy {
                    next,
                    is_used: true,
                },
            );
        }
    }

    pub(crate) fn note_use(&mut self, tenant: TenantId) {
        if let Self::Partial(copies) = self
            && let Some(copy) = copies.get_mut(&tenant)
        {
            copy.is_used = true;
        }
    }

    /// Begins a sweep, and returns the tenants that were not used since the one before.
    pub(crate) fn begin_sweep(&mut self) -> Vec<TenantId> {
        let Self::Partial(copies) = self else {
            return Vec::new();
        };
        let mut unused = Vec::new();
        for (tenant, copy) in copies {
            if !std::mem::take(&mut copy.is_used) {
                unused.push(*tenant);
            }
        }
        unused
    }

    /// Returns `false` if the tenant was used since the sweep began.
    pub(crate) fn remove_if_unused(&mut self, tenant: TenantId) -> bool {
        let Self::Partial(copies) = self else {
            return false;
        };
        copies.get(&tenant).is_some_and(|copy| !copy.is_used) && copies.remove(&tenant).is_some()
    }
}
