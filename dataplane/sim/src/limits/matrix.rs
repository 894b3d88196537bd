//! Every row of the registry in every situation. Each row has a tenant for each version of MQTT, and all of them go through
//! the situations together.

mod case;

use futures_util::future::join_all;
use tessera_mqtt::ProtocolVersion;
use tessera_tenancy::{LIMITS, LimitKind, SETTINGS};

use self::case::{Case, Row};
use super::Findings;
use super::device::{Failure, Outcome, holds};
use super::nodes::Nodes;
use super::probes;
use crate::service::node::Stop;

const HOUR_MS: u32 = 60 * 60 * 1_000;

/// What the nodes are told of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Told {
    /// So many units. A setting is off below three.
    Units(u64),
    /// One unit, and a row of a newer version.
    WithUnknownRow,
    /// Only a row of a newer version, or a value of it.
    OnlyUnknown,
    Unlimited,
    /// One unit, which is only observed where that can be done.
    Observed,
    Never,
    Suspended,
    Deleted,
}

/// What happens to the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Event {
    Killed,
    ClockSetBack,
    /// They lose power, and their clocks are set forward before they start.
    ClockSetForward,
}

/// What must follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Then {
    /// The use with this number passes.
    Passes(usize),
    /// It is stopped, by a limit of so many units.
    Stopped(usize, u64),
    /// All connections have ended, and no new one is accepted.
    Closed,
}

/// A name, what the nodes are told, what happens to them, and what must follow.
type Situation = (&'static str, Option<Told>, Option<Event>, Then);

#[rustfmt::skip]
const SITUATIONS: [Situation; 17] = [
    ("below",              Some(Told::Units(2)),       None,                         Then::Passes(1)),
    ("at",                 None,                       None,                         Then::Passes(2)),
    ("above",              None,                       None,                         Then::Stopped(3, 2)),
    ("raised",             Some(Told::Units(3)),       None,                         Then::Passes(3)),
    ("lowered",            Some(Told::Units(1)),       None,                         Then::Stopped(4, 1)),
    ("suspended",          Some(Told::Suspended),      None,                         Then::Closed),
    ("resumed",            Some(Told::Units(1)),       None,                         Then::Stopped(4, 1)),
    ("restarted",          None,                       Some(Event::Killed),          Then::Stopped(4, 1)),
    ("clock set back",     None,                       Some(Event::ClockSetBack),    Then::Stopped(4, 1)),
    ("clock set forward",  None,                       Some(Event::ClockSetForward), Then::Stopped(4, 1)),
    ("beside an unknown",  Some(Told::WithUnknownRow), None,                         Then::Stopped(4, 1)),
    ("never told",         Some(Told::Never),          None,                         Then::Passes(4)),
    ("observed",           Some(Told::Observed),       None,                         Then::Passes(4)),
    ("set again",          Some(Told::Units(1)),       None,                         Then::Stopped(4, 1)),
    ("limit deleted",      Some(Told::Unlimited),      None,                         Then::Passes(4)),
    ("unknown",            Some(Told::OnlyUnknown),    None,                         Then::Passes(4)),
    ("tenant deleted",     Some(Told::Deleted),        None,                         Then::Closed),
];

pub(super) async fn check(nodes: &Nodes<'_>, findings: &mut Findings) -> Outcome {
    let mut cases = cases(nodes)?;
    for (name, told, event, then) in SITUATIONS {
        if let Some(told) = told {
            cases.iter_mut().try_for_each(|case| case.tell(told))?;
        }
        if let Some(event) = event {
            happen(nodes, event, &mut cases).await?;
        }
        let before = nodes.usage().await?;
        let outcomes = join_all(cases.iter_mut().map(|case| case.expect(then))).await;
        let after = nodes.usage().await?;
        for (case, outcome) in cases.iter().zip(outcomes) {
            let outcome = outcome.and_then(|()| case.expect_counted(then, &before, &after));
            findings.note(format_args!("{case}, {name}"), outcome);
        }
    }
    let (rows, situations) = (cases.len() / 2, SITUATIONS.len());
    let figure = format!("{rows} rows, {situations} situations, 2 versions of MQTT");
    findings.figures.push(figure);
    Ok(())
}

fn cases<'a>(nodes: &'a Nodes<'a>) -> Result<Vec<Case<'a>>, Failure> {
    let mut cases = Vec::new();
    for version in [ProtocolVersion::V311, ProtocolVersion::V5] {
        for row in &LIMITS {
            let Some(probe) = probes::of_limit(row.code) else {
                holds(
                    matches!(row.kind, LimitKind::Api | LimitKind::History),
                    format_args!("{} has no probe", row.name),
                )?;
                continue;
            };
            cases.push(Case::new(
                nodes.new_tenant(version)?,
                Row::Limit(row.code),
                probe,
            ));
        }
        for row in &SETTINGS {
            if probes::SETTINGS_OF_INTEGRATIONS.contains(&row.name) {
                continue;
            }
            let probe = probes::of_setting(row.name, version);
            let probe = probe.ok_or_else(|| format!("{} has no probe", row.name))?;
            cases.push(Case::new(
                nodes.new_tenant(version)?,
                Row::Setting(row),
                probe,
            ));
        }
    }
    Ok(cases)
}

async fn happen(nodes: &Nodes<'_>, event: Event, cases: &mut [Case<'_>]) -> Outcome {
    let all = nodes.world.nodes.iter();
    let stop = match event {
        Event::ClockSetBack => {
            let back = -i64::from(HOUR_MS);
            all.for_each(|node| node.clock.set_ahead(back));
            return Ok(());
        }
        Event::ClockSetForward => {
            all.for_each(|node| node.clock.set_ahead_at_next_start(HOUR_MS.into()));
            Stop::CutPower
        }
        Event::Killed => Stop::Kill,
    };
    nodes.stop(None, stop);
    nodes.until_recovered().await?;
    cases.iter_mut().for_each(Case::forget_connections);
    Ok(())
}
