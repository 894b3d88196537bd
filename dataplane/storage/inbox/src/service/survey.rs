//! Surveys all queues of a tenant. The reads take turns with other tenants, on another thread.

use std::collections::BTreeMap;

use tessera_shard::{Freshness, Query, ReadError, Rows};
use tessera_tenancy::{ObjectId, TenantId};

use super::Inbox;
use crate::integration::StoredIntegration;
use crate::keys::{Row, clients_after, integrations_after};
use crate::lookup::Lookup;
use crate::query;
use crate::survey::{EndingBefore, IntegrationVisitor, QueueSurvey, SessionVisitor, SpanWalk};

impl Inbox {
    /// Reads each session and shared subscription of a tenant, so it takes long if there are many.
    pub async fn survey_queues(
        &self,
        tenant: TenantId,
        ending: Option<EndingBefore>,
    ) -> Result<QueueSurvey, ReadError> {
        let (store, mut survey) = (&self.inner.store, QueueSurvey::default());
        for partition in tenant.partitions() {
            let key = || Query::key(Row::Tenant.key(partition));
            let clock = self.query(partition, key, |rows| query::expiry_clock(rows, partition));
            let walk = SpanWalk {
                rest: clients_after(partition, None, u16::MAX),
                visitor: SessionVisitor {
                    clock: clock.await?.unwrap_or_default(),
                    ending,
                    survey,
                },
            };
            let walking = store.read_in_steps(partition, Freshness::Seen, walk);
            survey = walking.await?.survey;
        }
        Ok(survey)
    }

    /// What each integration of a tenant has stored, as far as this node knows.
    pub async fn survey_integrations(
        &self,
        tenant: TenantId,
    ) -> Result<BTreeMap<ObjectId, StoredIntegration>, ReadError> {
        let (store, mut all) = (&self.inner.store, BTreeMap::new());
        for partition in tenant.partitions() {
            let walk = SpanWalk {
                rest: integrations_after(partition, None),
                visitor: IntegrationVisitor::default(),
            };
            let walking = store.read_in_steps(partition, Freshness::Seen, walk);
            for id in walking.await?.0 {
                let lookup = || Lookup::Integration(id).encode();
                let read = |rows: &dyn Rows| StoredIntegration::read(rows, partition, id);
                let part = self.query(partition, lookup, read).await?;
                let others: StoredIntegration = all.remove(&id).unwrap_or_default();
                all.insert(id, others.merged(part));
                tokio::task::yield_now().await;
            }
        }
        Ok(all)
    }
}
