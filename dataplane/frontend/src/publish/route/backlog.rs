//! What differs for messages to the backlog of an integration (protocols/messages.md, Integrations).
//!
//! A message of QoS 0 takes the same way to the inbox as its publisher's other messages, and so keeps its order among them. But the
//! publisher never waits for it, and may be gone before it is stored. What is not stored is counted.

use std::sync::Arc;

use futures_util::FutureExt as _;
use tessera_inbox::{InsertOutcome, InsertRequest, Target};
use tessera_mqtt::{Qos, TopicName};
use tessera_tenancy::IntegrationQos0;
use tessera_tenancy::integration::owner_of;

use crate::metrics::DropReason;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// Whether messages of QoS 0 wait in the tenant's backlogs.
pub(super) fn queues_qos0(tenant: &Tenant) -> bool {
    tenant.limits.settings().integration_qos0 == IntegrationQos0::Queue
}

/// Whether nobody waits until the message is stored. A will has an origin, and is awaited at every QoS.
pub(super) fn is_unawaited(request: &InsertRequest) -> bool {
    request.message.qos == Qos::AtMostOnce && request.origin.is_none()
}

/// Runs `storing` to its end, also if nobody waits for it. Returns its outcome for those who do.
pub(super) fn drive<T: Clone + Send + Sync + 'static>(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    storing: impl Future<Output = T> + Send + 'static,
) -> impl Future<Output = T> + Send + 'static {
    let storing = storing.shared();
    let (task_state, tenant, driven) = (Arc::clone(state), Arc::clone(tenant), storing.clone());
    let task = async move {
        driven.await;
        task_state.tenants.release(tenant);
    };
    state.tasks.spawn_on(task, &state.runtime);
    storing
}

/// Counts a message of QoS 0 that the inbox has not taken for these backlogs.
#[cold]
pub(super) fn count_not_stored(tenant: &Tenant, topic: &TopicName, targets: &[Target]) {
    for Target { client, .. } in targets {
        let counts = &tenant.counts;
        counts.add_dropped_of_integration(DropReason::NotStored, 1, client, Some(topic));
    }
}

/// Counts a message whose route has led to an ended session of an integration, unless another of its sessions has got it.
#[cold]
pub(super) fn count_for_ended_sessions(
    tenant: &Tenant,
    request: &InsertRequest,
    outcomes: &[InsertOutcome],
) {
    let integration_of = |target: &Target| owner_of(target.client.as_bytes());
    let copies = request.targets.iter().zip(outcomes);
    let (ended, mut accounted): (Vec<_>, Vec<_>) = copies
        .filter(|(target, _)| integration_of(target).is_some())
        .partition(|(_, outcome)| **outcome == InsertOutcome::NoSubscription);
    for copy @ (target, _) in ended {
        let is_same = |(other, _): &(&Target, _)| integration_of(other) == integration_of(target);
        if !accounted.iter().any(is_same) {
            accounted.push(copy);
            let (counts, topic) = (&tenant.counts, Some(&request.message.topic));
            counts.add_dropped_of_integration(DropReason::SessionEnded, 1, &target.client, topic);
        }
    }
}
