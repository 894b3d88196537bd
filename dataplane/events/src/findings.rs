//! Keeps findings about tenants until the control plane takes them.

use std::collections::{HashMap, VecDeque};
use std::mem::{Discriminant, discriminant};
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_tenancy::findings::{Finding, TenantFinding};
use tessera_tenancy::{ObjectId, TenantId};

/// What a finding is about.
type Subject = (TenantId, Discriminant<Finding>, Option<ObjectId>);

/// The findings that are not reported yet: only the last one about each thing. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Findings(Arc<Mutex<Pending>>);

#[derive(Debug, Default)]
struct Pending {
    /// What has waited longest comes first.
    order: VecDeque<Subject>,
    findings: HashMap<Subject, Finding>,
}

impl Findings {
    /// Replaces the finding about the same thing, if one waits.
    pub fn add(&self, tenant: TenantId, finding: Finding) {
        let object = match &finding {
            Finding::Webhook { id, .. } => Some(*id),
            Finding::Storage(_) | Finding::Expired(_) | Finding::Unknown => None,
        };
        let subject = (tenant, discriminant(&finding), object);
        let mut pending = self.0.lock();
        if pending.findings.insert(subject, finding).is_none() {
            pending.order.push_back(subject);
        }
    }

    /// The next ones to report, at most `max`.
    #[must_use]
    pub fn take(&self, max: usize) -> Vec<TenantFinding> {
        let Pending { order, findings } = &mut *self.0.lock();
        let next = order.drain(..max.min(order.len()));
        let found = next.filter_map(|subject| {
            let (tenant, finding) = (subject.0, findings.remove(&subject)?);
            Some(TenantFinding { tenant, finding })
        });
        found.collect()
    }
}
