//! The settings of a tenant. They change while devices are connected.

mod overflow;
mod sharing;

use tessera_tenancy::{LimitCode, QueueOverflow, SharedSubscriptionStrategy, TenantSettings};
use tessera_test_support::push::impatient_settings;

use crate::harness::{Harness, free_but, set_tenant_with};

/// Gives the tenant these settings and a high publish rate.
fn set(harness: &Harness, tenant: u8, settings: TenantSettings) {
    let limits = free_but(LimitCode::PublishesPerSecond, 1_000_000);
    harness.change(set_tenant_with(tenant, limits, settings));
}

fn overflowing(queue_overflow: QueueOverflow) -> TenantSettings {
    TenantSettings {
        queue_overflow,
        ..impatient_settings()
    }
}

fn shared(shared_subscription_strategy: SharedSubscriptionStrategy) -> TenantSettings {
    TenantSettings {
        shared_subscription_strategy,
        ..impatient_settings()
    }
}
