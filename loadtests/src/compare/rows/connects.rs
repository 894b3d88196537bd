//! Clients that connect, disconnect as soon as they are accepted, and connect again.

use std::time::Duration;

use anyhow::ensure;

use super::workload::{self, Workload};
use crate::compare::broker::{Broker, Port};
use crate::compare::clients::arrivals::{check_connack, hellos};
use crate::compare::clients::connections::{Clients, Connections, Outboxes};
use crate::compare::clients::frames::Frame;
use crate::compare::clients::packets::{self, Session};
use crate::compare::figure::Figure;

/// Clients that do this at the same time.
const CLIENTS: usize = 50;

pub(crate) fn run(broker: &Broker, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut connections = Connections::new()?;
    let mut visitors = Visitors::new(broker)?;
    for hello in &visitors.hellos {
        connections.open(&broker.port, hello)?;
    }
    let name = "Connections, opened and closed";
    let figure = workload::measure(name, broker, &mut connections, &mut visitors, time)?;
    Ok(vec![figure])
}

#[derive(Debug)]
struct Visitors {
    broker: Port,
    /// CONNECT of each client.
    hellos: Vec<Vec<u8>>,
    goodbye: Vec<u8>,
    accepted: Vec<bool>,
    /// Clients whose connection has ended.
    gone: Vec<usize>,
    ended: u64,
}

impl Visitors {
    fn new(broker: &Broker) -> anyhow::Result<Self> {
        let hellos = hellos(broker.login.as_ref(), Session::Clean, "visitor", CLIENTS);
        Ok(Self {
            broker: broker.port.clone(),
            hellos: hellos.collect::<anyhow::Result<_>>()?,
            goodbye: packets::disconnect()?,
            accepted: vec![false; CLIENTS],
            gone: Vec::new(),
            ended: 0,
        })
    }
}

impl Workload for Visitors {
    fn done(&self) -> u64 {
        self.ended
    }

    /// Nobody connects again, because that happens only before the end of a measurement.
    fn stop(&mut self) {}

    fn is_finished(&self) -> bool {
        self.gone.len() == CLIENTS
    }

    fn reconnect(&mut self, connections: &mut Connections) -> anyhow::Result<()> {
        for client in self.gone.drain(..) {
            connections.open_again(client, &self.broker, &self.hellos[client])?;
        }
        Ok(())
    }
}

impl Clients for Visitors {
    fn handle_packet(
        &mut self,
        client: usize,
        packet: Frame<'_>,
        out: &mut Outboxes,
    ) -> anyhow::Result<()> {
        check_connack(client, packet)?;
        self.accepted[client] = true;
        out.of(client).extend_from_slice(&self.goodbye);
        Ok(())
    }

    fn handle_end(&mut self, client: usize) -> anyhow::Result<()> {
        ensure!(
            std::mem::take(&mut self.accepted[client]),
            "the broker closed the connection of client {client} without CONNACK"
        );
        self.ended += 1;
        self.gone.push(client);
        Ok(())
    }
}
