//! Chooses ports. The port of the option comes first, then the port of the last start, then the default port. If
//! that port is in use, the next free one is taken.
//!
//! Each port stays reserved while `dev` runs, so that no other `dev` takes it before a child process listens on it, or
//! while that process restarts.

use anyhow::{Context as _, ensure};
use tessera_ports::{Reservation, is_free};

use super::launch::Ports;
use super::state::{NodePorts, State};
use super::{API_PORT, API_TLS_PORT, DevArgs, MQTT_PORT, MQTTS_PORT, WS_PORT, WSS_PORT, say};

/// How many further ports are tried if the first one is in use.
const TRIES_MAX: u16 = 200;

/// The ports that this `dev` has chosen. They are reserved until this value is dropped.
#[derive(Debug, Default)]
pub(crate) struct ChosenPorts {
    /// A port that an option gives has no reservation here if the process that started `dev` holds it.
    ports: Vec<(u16, Option<Reservation>)>,
}

/// Every port that was tried is in use.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("ports {first} to {last} are all in use")]
struct AllInUse {
    first: u16,
    last: u16,
}

impl ChosenPorts {
    /// Chooses the ports of all processes, and stores them in `state` for the next start.
    pub(crate) fn choose_all(
        &mut self,
        args: &DevArgs,
        state: &mut State,
    ) -> anyhow::Result<Ports> {
        let mqtt = self.choose("MQTT", args.mqtt_port, state.mqtt_port.unwrap_or(MQTT_PORT))?;
        let api = self.choose("the API", args.api_port, state.api_port.unwrap_or(API_PORT))?;
        (state.mqtt_port, state.api_port) = (Some(mqtt), Some(api));
        // Another MQTT port usually means that several installations run on this machine. So the other default ports
        // may be in use.
        let has_defaults = matches!(args.mqtt_port, None | Some(MQTT_PORT));
        let mut choose = |what, requested: Option<u16>, last: &mut Option<u16>, default| {
            let default = has_defaults.then_some(default);
            let port = match requested.or(*last).or(default) {
                Some(usual) => self.choose(what, requested, usual)?,
                None => self.last_or_any(None, mqtt)?,
            };
            anyhow::Ok(*last.insert(port))
        };
        let mqtts = choose(
            "MQTT over TLS",
            args.mqtts_port,
            &mut state.mqtts_port,
            MQTTS_PORT,
        )?;
        let ws = choose("WebSocket", args.ws_port, &mut state.ws_port, WS_PORT)?;
        let wss = choose(
            "WebSocket over TLS",
            args.wss_port,
            &mut state.wss_port,
            WSS_PORT,
        )?;
        let last = &mut state.api_tls_port;
        let api_tls = choose("the API over TLS", args.api_tls_port, last, API_TLS_PORT)?;
        // Users do not need this port, so any free one is taken.
        let admin = self.last_or_any(state.admin_port, mqtt)?;
        state.admin_port = Some(admin);
        self.choose_for_nodes(args.nodes, state, mqtt)?;
        let worker_admin = self.last_or_any(state.worker_admin_port, mqtt)?;
        state.worker_admin_port = Some(worker_admin);
        Ok(Ports {
            mqtt,
            mqtts,
            ws,
            wss,
            api,
            api_tls,
            admin,
            worker_admin,
            cluster: state.cluster_port,
        })
    }

    /// Chooses the ports that nodes need only if there are several.
    fn choose_for_nodes(
        &mut self,
        nodes: Option<u8>,
        state: &mut State,
        mqtt: u16,
    ) -> anyhow::Result<()> {
        let known = state.further_nodes.len();
        let wanted = nodes.map_or(known, |nodes| usize::from(nodes) - 1);
        ensure!(
            wanted >= known,
            "the data folder has {} nodes, and they need each other: give --nodes {0} or more, or another --data-dir",
            known + 1
        );
        if wanted == 0 {
            return Ok(());
        }
        state.cluster_port = Some(self.last_or_any(state.cluster_port, mqtt)?);
        let mut further_nodes = Vec::with_capacity(wanted);
        for index in 0..wanted {
            let last = state.further_nodes.get(index);
            further_nodes.push(NodePorts {
                mqtt: self.last_or_any(last.map(|last| last.mqtt), mqtt)?,
                ws: self.last_or_any(last.map(|last| last.ws).filter(|ws| *ws != 0), mqtt)?,
                admin: self.last_or_any(last.map(|last| last.admin), mqtt)?,
                cluster: self.last_or_any(last.map(|last| last.cluster), mqtt)?,
            });
        }
        state.further_nodes = further_nodes;
        Ok(())
    }

    /// Takes the port that an option has `requested`, or else the `usual` one. If that port is in use, takes the next
    /// free one and tells the user.
    fn choose(&mut self, what: &str, requested: Option<u16>, usual: u16) -> Result<u16, AllInUse> {
        // A reservation does not refuse a requested port: a test reserves the ports that it gives to `dev`.
        if let Some(port) = requested.filter(|port| !self.has(*port) && is_free(*port)) {
            self.ports.push((port, Reservation::of(port)));
            return Ok(port);
        }
        let first = requested.unwrap_or(usual);
        let last = first.saturating_add(TRIES_MAX);
        let reservation = (first..=last).find_map(|port| self.reserve(port));
        let port = self.keep(reservation.ok_or(AllInUse { first, last })?);
        if port != first {
            say(&format!(
                "port {first} is in use: {what} is on port {port} instead"
            ));
        }
        Ok(port)
    }

    /// Takes the port of the last start if it is free, or else any port. `mqtt` is the installation's first MQTT port.
    fn last_or_any(&mut self, last: Option<u16>, mqtt: u16) -> anyhow::Result<u16> {
        let reservation = match last.and_then(|port| self.reserve(port)) {
            Some(reservation) => reservation,
            None => Reservation::for_installation(mqtt).context("finding a free port")?,
        };
        Ok(self.keep(reservation))
    }

    fn reserve(&self, port: u16) -> Option<Reservation> {
        Reservation::of(port).filter(|_| !self.has(port))
    }

    fn keep(&mut self, reservation: Reservation) -> u16 {
        let port = reservation.port();
        self.ports.push((port, Some(reservation)));
        port
    }

    fn has(&self, port: u16) -> bool {
        self.ports.iter().any(|(chosen, _)| *chosen == port)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::{Ipv4Addr, TcpListener};

    use clap::{Args as _, Command, FromArgMatches as _};
    use tessera_ports::reserve_for_test;

    use super::*;

    /// The options of a `dev` with three nodes and these two ports.
    fn args(mqtt: u16, api: u16) -> DevArgs {
        let line = format!("dev --nodes 3 --mqtt-port {mqtt} --api-port {api}");
        let matches = DevArgs::augment_args(Command::new("dev")).get_matches_from(line.split(' '));
        DevArgs::from_arg_matches(&matches).unwrap()
    }

    fn numbers(chosen: &ChosenPorts) -> BTreeSet<u16> {
        chosen.ports.iter().map(|(port, _)| *port).collect()
    }

    #[test]
    fn the_option_comes_first_then_the_last_start_then_the_default() {
        let [mqtt, last] = [(); 2].map(|()| reserve_for_test().unwrap());
        let choose = |last| {
            let mut state = State {
                mqtt_port: last,
                api_port: last,
                ..State::default()
            };
            let args = DevArgs {
                api_port: None,
                ..args(mqtt, mqtt)
            };
            let ports = ChosenPorts::default()
                .choose_all(&args, &mut state)
                .unwrap();
            assert_eq!(
                (state.mqtt_port, state.api_port),
                (Some(ports.mqtt), Some(ports.api))
            );
            ports
        };
        // This test has reserved both ports. That refuses only the one that no option gives.
        let ports = choose(Some(last));
        assert_eq!(ports.mqtt, mqtt);
        assert!((last + 1..=last + TRIES_MAX).contains(&ports.api));
        assert!((API_PORT..=API_PORT + TRIES_MAX).contains(&choose(None).api));
    }

    #[test]
    fn a_second_dev_takes_no_port_of_the_first_although_nothing_listens_there() {
        let [mqtt, api, other_mqtt, other_api] = [(); 4].map(|()| reserve_for_test().unwrap());
        let (mut first, mut second) = (ChosenPorts::default(), ChosenPorts::default());
        let mut state = State::default();
        first.choose_all(&args(mqtt, api), &mut state).unwrap();
        // The second one has a copy of the data folder, so it prefers the same ports.
        second
            .choose_all(&args(other_mqtt, other_api), &mut state)
            .unwrap();
        let (first, second) = (numbers(&first), numbers(&second));
        assert_eq!((first.len(), second.len()), (17, 17));
        assert!(first.is_disjoint(&second), "{first:?} {second:?}");
        assert!(first.iter().all(|port| *port < 32_768), "{first:?}");
    }

    #[test]
    fn the_next_free_port_is_taken_if_a_port_is_in_use() {
        let [busy, twice] = [(); 2].map(|()| reserve_for_test().unwrap());
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, busy)).unwrap();
        let mut chosen = ChosenPorts::default();
        let instead = chosen.choose("MQTT", Some(busy), MQTT_PORT).unwrap();
        assert!(instead > busy && instead != twice, "{instead}");
        assert_eq!(chosen.choose("MQTT", Some(twice), MQTT_PORT), Ok(twice));
        assert!(chosen.choose("MQTT", Some(twice), MQTT_PORT).unwrap() > twice);
    }

    #[test]
    fn the_search_ends_at_the_last_port() {
        let mut chosen = ChosenPorts {
            ports: vec![(65_535, None)],
        };
        let all_in_use = AllInUse {
            first: 65_535,
            last: 65_535,
        };
        assert_eq!(chosen.choose("MQTT", None, 65_535), Err(all_in_use));
    }
}
