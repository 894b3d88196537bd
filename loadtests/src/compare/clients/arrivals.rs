//! Connects, subscribes and disconnects many clients, and checks that the broker accepted each.

use std::ops::Range;
use std::time::Duration;

use anyhow::{bail, ensure};
use tessera_mqtt::Qos;

use super::connections::{Clients, Connections, Outboxes};
use super::frames::{Frame, Kind};
use super::packets::{self, Session};
use crate::compare::broker::{Endpoint, Login};

/// Clients that wait for an answer at the same time. More could overflow the queue of new connections.
const UNANSWERED_MAX: usize = 50;
/// How long the broker may take to answer.
const ANSWER_MAX: Duration = Duration::from_secs(30);

/// Counts the answers to CONNECT and SUBSCRIBE.
#[derive(Debug, Default)]
struct AckCounter(usize);

impl Clients for AckCounter {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        _out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        match packet.kind() {
            Kind::ConnAck => check_connack(client, packet)?,
            Kind::SubAck => check_suback(client, packet)?,
            Kind::Publish
            | Kind::PubAck
            | Kind::PubRec
            | Kind::PubRel
            | Kind::PubComp
            | Kind::PingResp
            | Kind::Other(_) => {
                bail!("client {client} received {packet:?} too early")
            }
        }
        self.0 += 1;
        Ok(())
    }
}

/// Counts the ends of connections. The length of the range is how many are missing.
#[derive(Debug)]
struct Leaving(Range<usize>);

impl Clients for Leaving {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        _out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        bail!("client {client} received {packet:?} after DISCONNECT")
    }

    fn handle_end(&mut self, _client: usize) -> anyhow::Result<()> {
        self.0.next();
        Ok(())
    }
}

/// Connects `count` clients. Their client identifiers are `role` with a number. Returns their numbers among all clients.
pub(crate) fn connect(
    connections: &mut Connections,
    endpoint: impl Into<Endpoint>,
    session: Session,
    role: &str,
    count: usize,
) -> anyhow::Result<Range<usize>> {
    let mut acks = AckCounter::default();
    let Endpoint { port, login } = endpoint.into();
    let first = connections.len();
    for (sent, hello) in hellos(login.as_ref(), session, role, count).enumerate() {
        connections.open(&port, &hello?)?;
        let enough = (sent + 1).saturating_sub(UNANSWERED_MAX);
        connections.serve_until(&mut acks, ANSWER_MAX, |acks| acks.0 >= enough)?;
    }
    connections.serve_until(&mut acks, ANSWER_MAX, |acks| acks.0 == count)?;
    Ok(first..first + count)
}

/// The CONNECT packets of clients that have the same role.
pub(crate) fn hellos(
    login: Option<&Login>,
    session: Session,
    role: &str,
    count: usize,
) -> impl Iterator<Item = anyhow::Result<Vec<u8>>> {
    (0..count).map(move |number| packets::connect(&format!("{role}-{number}"), session, login))
}

/// Subscribes each client to one filter.
pub(crate) fn subscribe(
    connections: &mut Connections,
    filters: impl IntoIterator<Item = (usize, String)>,
    qos: Qos,
) -> anyhow::Result<()> {
    let mut acks = AckCounter::default();
    let mut sent = 0;
    for (client, filter) in filters {
        let subscribe = packets::subscribe(1, [filter.as_str()], qos)?;
        connections.out.of(client).extend_from_slice(&subscribe);
        sent += 1;
        let enough = sent - UNANSWERED_MAX.min(sent);
        connections.serve_until(&mut acks, ANSWER_MAX, |acks| acks.0 >= enough)?;
    }
    connections.serve_until(&mut acks, ANSWER_MAX, |acks| acks.0 == sent)
}

/// Disconnects these clients, and waits until the broker has closed their connections.
pub(crate) fn disconnect(
    connections: &mut Connections,
    clients: Range<usize>,
) -> anyhow::Result<()> {
    let goodbye = packets::disconnect()?;
    let mut leaving = Leaving(clients.clone());
    for client in clients {
        connections.out.of(client).extend_from_slice(&goodbye);
    }
    connections.serve_until(&mut leaving, ANSWER_MAX, |leaving| leaving.0.is_empty())
}

pub(crate) fn check_connack(client: usize, packet: Frame<'_>) -> anyhow::Result<()> {
    ensure!(
        packet.kind() == Kind::ConnAck && packet.body.get(1) == Some(&0),
        "the CONNECT of client {client} was answered with {packet:?}"
    );
    Ok(())
}

/// Returns an error if a filter was refused. The bytes after the packet identifier are one code for each filter.
pub(crate) fn check_suback(client: usize, packet: Frame<'_>) -> anyhow::Result<()> {
    let is_granted = |codes: &[u8]| !codes.is_empty() && codes.iter().all(|code| *code < 0x80);
    ensure!(
        packet.kind() == Kind::SubAck && packet.body.get(2..).is_some_and(is_granted),
        "a SUBSCRIBE of client {client} was refused"
    );
    Ok(())
}
