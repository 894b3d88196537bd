//! Checks the promise of presence, in runs whose tenants have an event log.
//!
//! At the end of a run the log is compared with what the clients saw. The last seen rows, a stored subscriber and a
//! failing reader must all agree with it.

mod rules;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::{EventQuery, Frontend, LogError};
use tessera_tenancy::EventCursor;
use tokio::time::sleep;

use self::rules::{Logged, check_log, check_reader, check_subscriber};
use crate::contract::Tenant;
use crate::devices::ClientTask;
use crate::devices::presence::{start_watching, stop_watching, visit};
use crate::service::tenants::{self, Refused};
use crate::service::world::World;

/// Invariant: for each client, `connected` and `disconnected` alternate in their real order, and none is missing.
pub(crate) const PRESENCE_IS_TRUE: &str = "presence is true";

/// Pause between two visitors.
const VISIT_EVERY: Duration = Duration::from_millis(900);
/// Pause before a node is asked again.
const RETRY: Duration = Duration::from_millis(100);
const PAGE: usize = 200;

/// The watchers of all tenants, each with the end of the log at its SUBACK. There are none without an event log.
#[derive(Debug, Default)]
pub(crate) struct Watchers(Vec<(Tenant, EventCursor)>);

impl Watchers {
    pub(crate) async fn start(world: &World) -> Result<Self, Refused> {
        let mut watchers = Self::default();
        for tenant in tenants::all(&world.env.plan).filter(|_| world.env.plan.has_event_log) {
            start_watching(world, tenant).await?;
            let end = ask(world, async |frontend| {
                let page = frontend
                    .events(tenants::id(tenant), EventQuery::default())
                    .await?;
                Ok(page.end)
            });
            watchers.0.push((tenant, end.await));
        }
        Ok(watchers)
    }

    /// Sends visitors, while the other clients work.
    pub(crate) async fn send_visitors(&self, world: &Arc<World>, spawn: impl Fn(ClientTask)) {
        let count = world.env.plan.work_for.as_millis() / VISIT_EVERY.as_millis() + 1;
        for number in (0..).take_while(|number| u128::from(*number) < count && !self.0.is_empty()) {
            for (tenant, _) in &self.0 {
                spawn(Box::pin(visit(Arc::clone(world), *tenant, number)));
            }
            sleep(VISIT_EVERY).await;
        }
    }

    /// Checks the promise. All clients must be at rest, and all that was due must have happened.
    pub(crate) async fn check(self, world: &World) -> Result<(), Refused> {
        for (tenant, subscribed) in self.0 {
            let id = tenants::id(tenant);
            let log = ask(world, async |frontend| read_log(frontend, tenant).await).await;
            let log: Vec<_> = log
                .iter()
                .map(|json| Logged::parse(json.as_bytes()))
                .collect::<Result<_, _>>()?;
            let online = ask(world, async |frontend| {
                read_last_seen(frontend, tenant).await
            })
            .await;
            let (env, taken) = (&world.env, world.env.log_reader.taken(id));
            let held = env
                .recorder
                .read(|history| check_log(history, tenant, &log, &online));
            env.journal.check(
                PRESENCE_IS_TRUE,
                held.and_then(|()| check_reader(&log, &taken)),
            );
            let received = stop_watching(world, tenant).await?;
            let received: Vec<_> = received
                .iter()
                .map(|json| Logged::parse(json))
                .collect::<Result<_, _>>()?;
            env.journal.check(
                PRESENCE_IS_TRUE,
                check_subscriber(&log, subscribed, &received),
            );
        }
        Ok(())
    }
}

/// Asks the nodes until one answers. The time of a run is bounded.
async fn ask<T>(world: &World, question: impl AsyncFn(&Frontend) -> Result<T, LogError>) -> T {
    loop {
        for process in world
            .members()
            .into_iter()
            .filter_map(|node| node.process())
        {
            if let Ok(answer) = question(&process.frontend).await {
                return answer;
            }
        }
        sleep(RETRY).await;
    }
}

async fn read_log(frontend: &Frontend, tenant: Tenant) -> Result<Vec<String>, LogError> {
    let (mut log, mut from) = (Vec::new(), Some(EventCursor::START));
    while from.is_some() {
        let query = EventQuery {
            from,
            limit: PAGE,
            ..EventQuery::default()
        };
        let page = frontend.events(tenants::id(tenant), query).await?;
        log.extend(
            page.dropped
                .into_iter()
                .chain(page.events)
                .map(|event| event.json()),
        );
        from = page.has_more.then_some(page.next);
    }
    Ok(log)
}

/// Whether each client that was last seen is online.
async fn read_last_seen(
    frontend: &Frontend,
    tenant: Tenant,
) -> Result<BTreeMap<String, bool>, LogError> {
    let (mut online, mut after) = (BTreeMap::new(), None);
    loop {
        let page = frontend
            .last_seen_page(tenants::id(tenant), after.as_deref(), None, PAGE)
            .await?;
        online.extend(
            page.clients
                .into_iter()
                .map(|seen| (seen.client_id, seen.online)),
        );
        after = page.next;
        if after.is_none() {
            return Ok(online);
        }
    }
}
