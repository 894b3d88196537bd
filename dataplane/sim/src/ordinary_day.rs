//! C11: with default settings, each acknowledged message is delivered, unless it has expired, its reader's policy has denied it, or
//! an order has deleted it.
//!
//! Sensors fill a small tenant while all its consumers are away. Then the seed chooses the order of some [mishaps](Mishap). At last
//! the consumers return, and each must get all that it is owed.

mod clients;
mod ledger;

use std::io;
use std::time::Duration;

use futures_util::future::try_join4;
use tessera_mqtt::{ProtocolVersion, Qos};
use tessera_tenancy::integration::{self, Direction};
use tessera_tenancy::{
    Action, ChangeBody, CredentialId, CredentialRecord, Effect, LimitCode, LimitValues, ObjectId,
    Policy, SettingValues, Statement,
};
use tokio::time::{sleep, timeout};

use self::clients::{Consumer, Sensor, secret_of, take_pictures};
use self::ledger::Ledger;
use crate::contract;
use crate::invariants::no_panic;
use crate::journal::{Journal, Record, Violation};
use crate::limits::device::{Failure, Outcome, holds};
use crate::limits::nodes::{Nodes, Tenant};
use crate::outcome::Course;
use crate::rng::Rng;
use crate::service::node::Stop;
use crate::service::plan::Plan;
use crate::service::tenants::{self, SPREAD};
use crate::service::world::World;
use crate::service::{ServiceOutcome, run_with_faults};

/// The name of the rule.
pub const NOTHING_IS_DISCARDED: &str = "C11 nothing is discarded";

/// About a dozen readings fill the queues.
const SESSION_BYTES: u64 = 40_000;
/// About half of the states fit.
const RETAINED_BYTES: u64 = 3_000;
/// Of each sensor.
const READINGS: usize = 30;
/// The permanent nodes.
const MEMBERS: usize = 3;
const FULL_AFTER: Duration = Duration::from_millis(1_500);
const COMMAND_WITHIN: Duration = Duration::from_secs(20);
const DAY_MAX: Duration = Duration::from_secs(300);

/// What happens while the tenant is full.
#[derive(Debug, Clone, Copy)]
enum Mishap {
    LimitIsLowered,
    NodeStops,
    ReadersPolicyIsWrong,
    IntegrationIsAdded,
    IntegrationIsDeleted,
}

/// Runs the whole data plane from a seed: first under faults, and then through an ordinary day. With `is_traced` the outcome has a line
/// for each event. An error if there is no runtime to run it on.
pub fn run_service_seed(seed: u64, course: Course, is_traced: bool) -> io::Result<ServiceOutcome> {
    let mut outcome = run_with_faults(seed, course, is_traced)?;
    if outcome.violation.is_none() {
        let (kept, record) = run(seed, is_traced)?;
        outcome.trace_hash ^= record.hash;
        outcome.lines.extend(record.lines);
        match kept {
            Ok(kept) => outcome.counts.kept = kept,
            Err(violation) => outcome.violation = Some(violation),
        }
    }
    Ok(outcome)
}

/// Returns how many copies were owed, and what has happened.
fn run(seed: u64, is_traced: bool) -> io::Result<(Result<u64, Violation>, Record)> {
    let mut rng = Rng::of_part(seed, 11);
    let mut plan = Plan::plain(seed, MEMBERS as u64);
    plan.is_placed = true;
    // Such a cluster stays at the level of the release before.
    plan.raises_level_after = rng.chance(200).then_some(DAY_MAX);
    if rng.chance(300) {
        plan.topology.add_ephemeral(&mut rng);
        for node in &mut plan.topology.0 {
            node.joins_after = None;
        }
    }
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build()?;
    no_panic::watch();
    let (lived, record, at) = runtime.block_on(async {
        let journal = Journal::new(is_traced);
        let world = World::new(plan, journal.clone());
        world.start();
        let lived = timeout(DAY_MAX, Box::pin(live(&world, rng))).await;
        world.end();
        let lived = lived.unwrap_or_else(|_late| Err("publishers still wait".into()));
        (lived, journal.record(), journal.elapsed())
    });
    drop(runtime);
    let violation = |invariant, detail| Violation {
        invariant,
        detail,
        at,
    };
    // A panic may have caused the other violation.
    let kept = match no_panic::end() {
        Ok(()) => lived.map_err(|failure| violation(NOTHING_IS_DISCARDED, format!("{failure:?}"))),
        Err(detail) => Err(violation(no_panic::NAME, detail)),
    };
    Ok((kept, record))
}

async fn live(world: &World, mut rng: Rng) -> Result<u64, Failure> {
    let nodes = Nodes::serving(world).await?;
    let number = rng.pick(&[contract::Tenant(9), contract::Tenant(9), SPREAD]);
    let (tenant, ledger) = (
        nodes.add_tenant(number, ProtocolVersion::V5)?,
        Ledger::default(),
    );
    let sensor =
        |name, version, rng: &mut Rng| Sensor::new(tenant.speaking(version), name, &ledger, rng);
    let mut old = sensor("old", ProtocolVersion::V311, &mut rng);
    let mut new = sensor("new", ProtocolVersion::V5, &mut rng);
    let mut lock = sensor("lock", ProtocolVersion::V311, &mut rng);
    let mut day = Day {
        tenant,
        ledger: &ledger,
        consumers: Vec::new(),
        rng,
    };
    day.prepare().await?;
    let publishing = async {
        try_join4(
            old.send_readings(READINGS),
            new.send_readings(READINGS),
            lock.send_states(),
            take_pictures(tenant),
        )
        .await?;
        ledger.close();
        Ok::<_, Failure>(())
    };
    tokio::try_join!(publishing, day.operate())?;
    let mut owed = day
        .consumer("dashboard", "state/#")?
        .check_states(&ledger)
        .await?;

    // The last readings may have filled the tenant again.
    day.drain().await;
    // The writer was checked when the message was acknowledged.
    new.send_readings(2).await?;
    tenant.set_policy(only_connect()?)?;
    day.drain().await;
    for consumer in &day.consumers {
        owed += consumer.check(&ledger)?;
    }
    Ok(owed)
}

/// A tenant, and its consumers that have not been deleted.
struct Day<'a> {
    tenant: Tenant<'a>,
    ledger: &'a Ledger,
    consumers: Vec<Consumer<'a>>,
    rng: Rng,
}

impl<'a> Day<'a> {
    async fn prepare(&mut self) -> Outcome {
        self.limit(SESSION_BYTES, RETAINED_BYTES)?;
        for (name, filter) in [
            ("picky", "up/#"),
            ("archive", "up/#"),
            ("member", "$share/g/up/#"),
            ("pump", "down/#"),
        ] {
            let consumer = self.consumer(name, filter)?;
            self.subscribe(consumer).await?;
        }
        self.add_integration("kept", 1).await?;
        self.add_integration("deleted", 2).await
    }

    /// Returns when all sensors have finished.
    async fn operate(&mut self) -> Outcome {
        sleep(FULL_AFTER).await;
        let mut mishaps = vec![
            Mishap::LimitIsLowered,
            Mishap::NodeStops,
            Mishap::ReadersPolicyIsWrong,
            Mishap::IntegrationIsAdded,
            Mishap::IntegrationIsDeleted,
        ];
        while !mishaps.is_empty() {
            let mishap = mishaps.swap_remove(self.rng.index(mishaps.len()));
            self.suffer(mishap).await?;
            let mut operator = Sensor::new(self.tenant, "operator", self.ledger, &mut self.rng);
            let command =
                timeout(COMMAND_WITHIN, operator.send("down/pump", Qos::AtLeastOnce)).await;
            command.map_err(|_late| format!("a command waits after {mishap:?}"))??;
        }
        holds(
            self.ledger.acknowledged("up/", 0).len() < 2 * READINGS,
            "the tenant was never full",
        )?;
        self.limit(SESSION_BYTES, 10 * RETAINED_BYTES)?;
        while !self.ledger.is_closed() {
            self.drain().await;
        }
        Ok(())
    }

    async fn suffer(&mut self, mishap: Mishap) -> Outcome {
        match mishap {
            Mishap::LimitIsLowered => self.limit(SESSION_BYTES / 2, RETAINED_BYTES / 2),
            Mishap::NodeStops => {
                let how = self.rng.pick(&[Stop::Kill, Stop::CutPower, Stop::Shutdown]);
                self.tenant.nodes.stop(Some(self.rng.index(MEMBERS)), how);
                self.tenant.nodes.until_recovered().await
            }
            Mishap::ReadersPolicyIsWrong => self.deny_for_a_moment().await,
            Mishap::IntegrationIsAdded => self.add_integration("added", 3).await,
            Mishap::IntegrationIsDeleted => {
                self.consumers.retain(|consumer| consumer.name != "deleted");
                let (id, former) = credential("deleted", only_connect()?)?;
                self.tenant.push(&ChangeBody::CredentialRemoved {
                    id,
                    former: Some(former),
                })
            }
        }
    }

    /// The first consumer connects while it may read nothing. It is owed only what comes after the correction.
    async fn deny_for_a_moment(&mut self) -> Outcome {
        self.set_credential("picky", only_connect()?, false)?;
        let (node, ledger) = (self.rng.index(MEMBERS), self.ledger);
        self.consumers
            .first_mut()
            .ok_or("no consumer")?
            .drain(node)
            .await;
        self.set_credential("picky", Policy::AllowAll, false)?;
        self.consumers.first_mut().ok_or("no consumer")?.owed_from = ledger.next_number();
        Ok(())
    }

    async fn drain(&mut self) {
        let (nodes, rng) = (self.tenant.nodes.count(), &mut self.rng);
        let all = self
            .consumers
            .iter_mut()
            .map(|consumer| consumer.drain(rng.index(nodes)));
        futures_util::future::join_all(all).await;
    }

    fn limit(&self, session_bytes: u64, retained_bytes: u64) -> Outcome {
        self.tenant.set(|record| {
            record.settings = SettingValues::default();
            record.limits = LimitValues::UNSET
                .with(LimitCode::SessionBytes, Some(session_bytes))
                .with(LimitCode::RetainedBytes, Some(retained_bytes));
            Ok(())
        })
    }

    /// One with a credential of its own.
    fn consumer(&self, name: &'static str, filter: &str) -> Result<Consumer<'a>, Failure> {
        self.set_credential(name, Policy::AllowAll, false)?;
        Ok(Consumer::new(
            self.tenant,
            name,
            name.to_owned(),
            filter.to_owned(),
        ))
    }

    async fn add_integration(&mut self, name: &'static str, byte: u8) -> Outcome {
        let id = ObjectId::from_bytes([byte; 16]);
        let policy = integration::policy(id, &["up/#".to_owned()], Direction::Out)?;
        self.set_credential(name, policy, true)?;
        let filter = match self.rng.chance(700) {
            true => format!("$share/{}/up/#", integration::share_group(id)),
            false => "up/#".to_owned(),
        };
        let client = integration::consumer_client_id(id, 0);
        self.subscribe(Consumer::new(self.tenant, name, client, filter))
            .await
    }

    async fn subscribe(&mut self, mut consumer: Consumer<'a>) -> Outcome {
        consumer.subscribe(self.rng.index(MEMBERS)).await?;
        consumer.owed_from = self.ledger.next_number();
        self.consumers.push(consumer);
        Ok(())
    }

    fn set_credential(&self, name: &str, policy: Policy, is_integration: bool) -> Outcome {
        let (id, mut record) = credential(name, policy)?;
        record.integration = is_integration;
        self.tenant.push(&ChangeBody::Credential { id, record })
    }
}

fn credential(name: &str, policy: Policy) -> Result<(CredentialId, CredentialRecord), Failure> {
    let mut record = CredentialRecord::new(name.parse()?, policy);
    record
        .secrets
        .push(tenants::stored_secret(&secret_of(name)));
    Ok((CredentialId::new([1; 6], &record.username), record))
}

/// It allows only a topic that nobody uses.
fn only_connect() -> Result<Policy, Failure> {
    let statement = Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish, Action::Subscribe],
        topics: vec!["unused".to_owned()],
    };
    Ok(Policy::Statements(vec![statement].try_into()?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn nothing_is_discarded_on_the_first_days() {
        let days = (0..6).map(|seed| (seed, super::run(seed, false).unwrap().0));
        let wrong = days.filter(|(_, kept)| !kept.as_ref().is_ok_and(|kept| *kept > 150));
        assert_eq!(Vec::from_iter(wrong), []);
    }
}
