//! Whose invoice or spend limit it is.

use std::fmt;

use tessera_tenancy::{OrganizationId, TenantId};

use crate::convert::id_bytes;
use crate::error::StoreError;

/// No id sorts after it.
const LAST_ID: [u8; 16] = [u8::MAX; 16];

/// An organization, or a tenant under one owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BillingSubject {
    /// An organization with all its tenants.
    Organization(OrganizationId),
    /// A tenant, as far as it has belonged to this organization or to none.
    Tenant(TenantId, Option<OrganizationId>),
}

/// Which tenants' invoices to read, in the order of payer and tenant. Both ends are included.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvoiceRange {
    pub(super) first_payer: Vec<u8>,
    pub(super) first_tenant: Vec<u8>,
    pub(super) last_payer: [u8; 16],
    pub(super) last_tenant: [u8; 16],
}

impl BillingSubject {
    /// The subject that [`Display`](fmt::Display) has written, as for a cursor.
    pub fn parse(text: &str) -> Option<Self> {
        let (organization, tenant) = text.split_once('/')?;
        Self::of(tenant.parse().ok(), organization.parse().ok())
    }

    /// The tenant, if it is one.
    pub const fn tenant(self) -> Option<TenantId> {
        match self {
            Self::Organization(_) => None,
            Self::Tenant(tenant, _) => Some(tenant),
        }
    }

    /// The organization, or that of the tenant.
    pub const fn organization(self) -> Option<OrganizationId> {
        match self {
            Self::Organization(organization) => Some(organization),
            Self::Tenant(_, organization) => organization,
        }
    }

    /// Who pays for it: its organization, or else the tenant itself.
    #[must_use]
    pub fn payer(self) -> Self {
        self.organization().map_or(self, Self::Organization)
    }

    pub(super) fn id(self) -> [u8; 16] {
        match self {
            Self::Organization(organization) => *organization.as_bytes(),
            Self::Tenant(tenant, _) => *tenant.as_bytes(),
        }
    }

    /// The column `tenant_id`.
    pub(super) fn tenant_id(self) -> Option<Vec<u8>> {
        self.tenant().map(|id| id.as_bytes().to_vec())
    }

    /// The column `organization_id`.
    pub(super) fn organization_id(self) -> Option<Vec<u8>> {
        self.organization().map(|id| id.as_bytes().to_vec())
    }

    pub(super) fn from_columns(
        tenant_id: Option<&[u8]>,
        organization_id: Option<&[u8]>,
    ) -> Result<Self, StoreError> {
        let tenant = tenant_id.map(id_bytes).transpose()?;
        let organization = organization_id.map(id_bytes).transpose()?;
        let subject = Self::of(
            tenant.map(TenantId::from_bytes),
            organization.map(OrganizationId::from_bytes),
        );
        subject.ok_or(StoreError::Corrupt("subject of an invoice or limit"))
    }

    fn of(tenant: Option<TenantId>, organization: Option<OrganizationId>) -> Option<Self> {
        match tenant {
            Some(tenant) => Some(Self::Tenant(tenant, organization)),
            None => organization.map(Self::Organization),
        }
    }
}

impl fmt::Display for BillingSubject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Organization(organization) => write!(f, "{organization}/"),
            Self::Tenant(tenant, None) => write!(f, "/{tenant}"),
            Self::Tenant(tenant, Some(organization)) => write!(f, "{organization}/{tenant}"),
        }
    }
}

impl InvoiceRange {
    /// The whole installation.
    pub const ALL: Self = Self {
        first_payer: Vec::new(),
        first_tenant: Vec::new(),
        last_payer: LAST_ID,
        last_tenant: LAST_ID,
    };

    /// The tenant, or all tenants of the organization.
    pub fn of(subject: BillingSubject) -> Self {
        Self {
            first_payer: subject.payer().id().to_vec(),
            first_tenant: subject.tenant_id().unwrap_or_default(),
            last_payer: subject.payer().id(),
            last_tenant: subject.tenant().map_or(LAST_ID, |id| *id.as_bytes()),
        }
    }

    /// The tenant, if it is the range of a single one.
    pub(super) fn only_tenant(&self) -> Result<Option<BillingSubject>, StoreError> {
        if self.first_payer != self.last_payer || self.first_tenant != self.last_tenant {
            return Ok(None);
        }
        let (payer, tenant) = (self.last_payer.as_slice(), self.last_tenant.as_slice());
        BillingSubject::from_columns(Some(tenant), (payer != tenant).then_some(payer)).map(Some)
    }

    /// Whether it has all tenants of its first payer. A tenant without an organization is its own payer.
    pub(super) fn begins_with_payer(&self) -> bool {
        self.first_tenant.is_empty() || self.first_tenant == self.first_payer
    }

    /// Its part after this subject, which lies in it.
    #[must_use]
    pub fn after(&self, subject: BillingSubject) -> Self {
        let last_tenant = Self::of(subject).last_tenant;
        Self {
            first_payer: subject.payer().id().to_vec(),
            // One more byte sorts after the id, and before every later one.
            first_tenant: [last_tenant.as_slice(), &[0]].concat(),
            ..*self
        }
    }
}
