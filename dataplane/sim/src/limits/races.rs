//! Many clients race for the last place of a total, also while nodes die. Afterwards the clients count what there is.

use std::cell::RefCell;
use std::time::Duration;

use futures_util::future::{join, join_all, try_join_all};
use tessera_mqtt::{
    MqttString, Packet, PacketId, ProtocolVersion, Qos, ReasonCode, Unsubscribe, UnsubscribeFilter,
};
use tessera_tenancy::LimitCode;
use tokio::time::sleep;

use super::Findings;
use super::device::{ARRIVAL, Device, Failure, Outcome, Stop, holds, retained};
use super::nodes::{Nodes, Tenant};
use crate::rng::Rng;
use crate::service::node;

const RACERS: usize = 64;
/// Racers start, and nodes die, within so many milliseconds: about the time of a commit.
const SPREAD_MS: u64 = 8;

/// What clients race for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Total {
    Connections,
    Sessions,
    Subscriptions,
    Retained,
}

/// The races for one total.
#[derive(Debug)]
struct Race<'a> {
    tenant: Tenant<'a>,
    total: Total,
    /// What the tenant has before a round. Its limit is one more.
    has: u64,
    /// The winners of races for a connection.
    connected: RefCell<Vec<Device>>,
}

pub(super) async fn check(nodes: &Nodes<'_>, rounds: u32, findings: &mut Findings) -> Outcome {
    let mut rng = Rng::of_part(nodes.world.env.plan.seed, 5);
    let mut races = Vec::new();
    for total in [
        Total::Connections,
        Total::Sessions,
        Total::Subscriptions,
        Total::Retained,
    ] {
        races.push(Race {
            tenant: nodes.new_tenant(ProtocolVersion::V5)?,
            total,
            has: 0,
            connected: RefCell::default(),
        });
    }
    let mut told = 0;
    for round in 0..rounds {
        let winners = run_round(nodes, &races, round, &mut rng).await?;
        let usage = nodes.usage().await?;
        for (race, winners) in races.iter_mut().zip(winners) {
            let figure = race.tenant.used(&usage, race.total.code());
            let counted = race.count(round, winners, figure).await;
            findings.note(format_args!("{:?}, round {round}", race.total), counted);
            told += winners;
        }
    }
    findings.figures.push(format!(
        "{} races of {RACERS} clients, three of four with a fault: {told} winners",
        rounds as usize * races.len()
    ));
    Ok(())
}

/// Returns how many clients of each race were told that they have won.
async fn run_round(
    nodes: &Nodes<'_>,
    races: &[Race<'_>],
    round: u32,
    rng: &mut Rng,
) -> Result<Vec<u64>, Failure> {
    let one = Some(rng.index(nodes.count()));
    let fault = match round % 4 {
        0 => None,
        1 => Some((one, node::Stop::Kill)),
        2 => Some((one, node::Stop::CutPower)),
        _ => Some((None, node::Stop::CutPower)),
    };
    let starts: Vec<_> = (0..RACERS).map(|_| rng.millis(0, SPREAD_MS)).collect();
    let racers = try_join_all(races.iter().map(Race::prepare)).await?;
    let racing = races.iter().zip(racers);
    let racing = racing.map(|(race, racers)| race.run(round, racers, &starts, fault.is_some()));
    let dying = async {
        sleep(rng.millis(0, SPREAD_MS)).await;
        if let Some((only, how)) = fault {
            nodes.stop(only, how);
        }
    };
    let (winners, ()) = join(try_join_all(racing), dying).await;
    nodes.until_recovered().await?;
    winners
}

impl Total {
    const fn code(self) -> LimitCode {
        match self {
            Self::Connections => LimitCode::Connections,
            Self::Sessions => LimitCode::Sessions,
            Self::Subscriptions => LimitCode::Subscriptions,
            Self::Retained => LimitCode::RetainedMessages,
        }
    }
}

impl Race<'_> {
    /// Leaves one place, and connects the racers unless that is the race.
    async fn prepare(&self) -> Result<Vec<Option<Device>>, Failure> {
        self.tenant.limit(self.total.code(), self.has + 1)?;
        let connect = async |racer: usize| match self.total {
            Total::Connections | Total::Sessions => Ok(None),
            Total::Subscriptions => self
                .tenant
                .stored(racer, &racer.to_string())
                .await
                .map(Some),
            Total::Retained => self
                .tenant
                .connect(racer, &racer.to_string())
                .await
                .map(Some),
        };
        try_join_all((0..RACERS).map(connect)).await
    }

    /// Returns the number of winners.
    async fn run(
        &self,
        round: u32,
        racers: Vec<Option<Device>>,
        starts: &[Duration],
        has_fault: bool,
    ) -> Result<u64, Failure> {
        let racing = racers.into_iter().enumerate().map(async |(racer, device)| {
            sleep(starts[racer]).await;
            self.try_to_win(round, racer, device).await
        });
        let mut winners = 0;
        for outcome in join_all(racing).await {
            match outcome {
                Ok(is_within) => {
                    holds(is_within, "more connections are open than the limit allows")?;
                    winners += 1;
                }
                Err(failure) if has_fault || self.is_refusal(&failure) => {}
                Err(failure) => return Err(failure),
            }
        }
        holds(
            has_fault || winners == 1,
            format_args!("{:?}: {winners} winners", self.total),
        )?;
        Ok(winners)
    }

    /// `false`: it has won, but there are too many connections now.
    async fn try_to_win(
        &self,
        round: u32,
        racer: usize,
        device: Option<Device>,
    ) -> Result<bool, Failure> {
        let name = format!("{round}/{racer}");
        match (self.total, device) {
            (Total::Subscriptions, Some(mut device)) => {
                device.subscribe("t", Qos::AtLeastOnce).await?;
            }
            (Total::Retained, Some(mut device)) => device.publish(retained(&name, 1)?).await?,
            (Total::Connections, _) => {
                let device = self.tenant.connect(racer, &name).await?;
                self.connected.borrow_mut().push(device);
            }
            _ => drop(self.tenant.stored(racer, &name).await?),
        }
        Ok(self.open_connections() <= self.has + 1)
    }

    fn is_refusal(&self, failure: &Failure) -> bool {
        let name = Some(self.total.code().name());
        matches!(failure, Failure::Stopped(Stop::Refused(told)) if told.properties.get("limit") == name)
    }

    fn open_connections(&self) -> u64 {
        let mut connected = self.connected.borrow_mut();
        connected.retain_mut(Device::is_open);
        connected.len() as u64
    }

    /// Compares what clients find with the limit, with the winners, and with the `figure` that the nodes report.
    async fn count(&mut self, round: u32, winners: u64, figure: u64) -> Outcome {
        let (had, found) = (self.has, self.find(round).await?);
        // Counting has removed the subscriptions.
        self.has = if self.total == Total::Subscriptions {
            0
        } else {
            found
        };
        let is_kept = self.total == Total::Connections || found >= had + winners;
        holds(
            found <= had + 1 && is_kept && figure == found,
            format_args!("{had} before, {winners} winners, {found} found, {figure} reported"),
        )
    }

    async fn find(&self, round: u32) -> Result<u64, Failure> {
        // From here on only those who have a place pass.
        self.tenant.limit(self.total.code(), 0)?;
        let found = match self.total {
            Total::Connections => return Ok(self.open_connections()),
            Total::Retained => {
                let mut reader = self.tenant.subscriber(0, "reader", "#").await?;
                return reader.messages_after(ARRIVAL).await;
            }
            Total::Sessions => {
                try_join_all((0..RACERS).map(|racer| self.has_session(round, racer))).await?
            }
            Total::Subscriptions => {
                try_join_all((0..RACERS).map(|racer| self.had_subscription(racer))).await?
            }
        };
        Ok(self.has + found.into_iter().map(u64::from).sum::<u64>())
    }

    async fn has_session(&self, round: u32, racer: usize) -> Result<bool, Failure> {
        match self.tenant.stored(racer, &format!("{round}/{racer}")).await {
            Err(failure) if self.is_refusal(&failure) => Ok(false),
            connected => connected.map(|_| true),
        }
    }

    async fn had_subscription(&self, racer: usize) -> Result<bool, Failure> {
        let mut device = self.tenant.stored(racer, &racer.to_string()).await?;
        let filters = vec![UnsubscribeFilter::new(MqttString::try_from("t")?)];
        let answer = device.ask(Packet::Unsubscribe(Unsubscribe::new(
            PacketId::MIN,
            filters,
        )));
        Ok(matches!(answer.await?, Packet::UnsubAck(ack) if ack.codes == [ReasonCode::Success]))
    }
}
