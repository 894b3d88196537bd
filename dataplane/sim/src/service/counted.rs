//! Messages that both the nodes and their publisher count, to compare the figures.

use crate::contract::{Counted, Event, Figure, Moment, Tenant};
use crate::devices;
use crate::service::tenants::{self, Refused};
use crate::service::world::World;

/// How many such messages each tenant gets.
const COUNTED: usize = 12;

/// The counters of the nodes, for each tenant.
#[derive(Debug)]
pub(crate) struct Reading {
    at: Moment,
    counts: Vec<(Tenant, Figure, u64)>,
}

impl Reading {
    /// Reads the counters.
    pub(crate) fn take(world: &World) -> Self {
        let figures = |tenant| {
            let (received, delivered) = world.counted(tenant);
            [
                (tenant, Figure::Publishes, received),
                (tenant, Figure::Deliveries, delivered),
            ]
        };
        Self {
            at: world.env.recorder.next_moment(),
            counts: tenants::all(&world.env.plan).flat_map(figures).collect(),
        }
    }

    /// Records how much the counters grew between this reading and a later one.
    pub(crate) fn tell_until(&self, world: &World, later: &Self) {
        for (before, after) in self.counts.iter().zip(&later.counts) {
            let (tenant, what, count) = *after;
            world.env.recorder.event(Event::Counted(Counted {
                tenant,
                what,
                since: self.at,
                count: count.saturating_sub(before.2),
                tolerance: 0,
            }));
        }
    }
}

/// Publishes the messages. There are no faults any more.
pub(crate) async fn publish(world: &World, tenant: Tenant) -> Result<(), Refused> {
    if devices::publish_many(world, tenant, COUNTED).await? {
        return Ok(());
    }
    Err(Refused(format!("tenant {} is not served", tenant.0)))
}
