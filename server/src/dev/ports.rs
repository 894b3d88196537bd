//! Chooses ports. The port of the option comes first, then the port of the last start, then the default port. If
//! that port is in use, the next free one is taken.

use std::io;
use std::net::{Ipv4Addr, TcpListener};

use anyhow::{Context as _, ensure};

use super::launch::Ports;
use super::state::{NodePorts, State};
use super::{API_PORT, API_TLS_PORT, DevArgs, MQTT_PORT, MQTTS_PORT, WS_PORT, WSS_PORT, say};

/// How many further ports are tried if the first one is in use.
const TRIES_MAX: u16 = 200;

/// The candidates for a port, in this order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidates {
    /// The port that an option gives.
    pub(crate) requested: Option<u16>,
    /// The port of the last start.
    pub(crate) last: Option<u16>,
    /// The port if there is no other.
    pub(crate) default: u16,
}

/// A port to listen on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Chosen {
    pub(crate) port: u16,
    /// The port that was preferred, if it is in use.
    pub(crate) instead_of: Option<u16>,
}

/// Every port that was tried is in use.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("ports {first} to {last} are all in use")]
pub(crate) struct AllInUse {
    first: u16,
    last: u16,
}

impl Candidates {
    /// Returns the first free port, beginning with the preferred one. Skips the ports in `taken`.
    pub(crate) fn choose(
        self,
        taken: &[u16],
        is_free: impl Fn(u16) -> bool,
    ) -> Result<Chosen, AllInUse> {
        let first = self.requested.or(self.last).unwrap_or(self.default);
        let last = first.saturating_add(TRIES_MAX);
        let port = (first..=last)
            .find(|port| !taken.contains(port) && is_free(*port))
            .ok_or(AllInUse { first, last })?;
        Ok(Chosen {
            port,
            instead_of: (port != first).then_some(first),
        })
    }
}

/// Whether this process can listen on the port now.
pub(crate) fn is_free(port: u16) -> bool {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()
}

/// Returns any free port.
pub(crate) fn any_free() -> io::Result<u16> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?
        .local_addr()?
        .port())
}

/// Returns four different free ports.
pub(crate) fn any_free_ones() -> io::Result<[u16; 4]> {
    let open = || TcpListener::bind((Ipv4Addr::LOCALHOST, 0));
    let held = [open()?, open()?, open()?, open()?];
    let [first, second, third, fourth] = held.each_ref().map(TcpListener::local_addr);
    Ok([first?.port(), second?.port(), third?.port(), fourth?.port()])
}

/// Chooses the ports of all processes, and stores them in `state` for the next start.
pub(crate) fn choose_all(args: &DevArgs, state: &mut State) -> anyhow::Result<Ports> {
    // Another MQTT port usually means that several installations run on this machine. So the other default ports
    // may be in use.
    let [mqtts, ws, wss, api_tls] = match args.mqtt_port {
        None | Some(MQTT_PORT) => [MQTTS_PORT, WS_PORT, WSS_PORT, API_TLS_PORT],
        Some(_) => any_free_ones().context("finding free ports")?,
    };
    let mut taken = Vec::new();
    let mut choose = |what: &str, requested, last: &mut Option<u16>, default| {
        let candidates = Candidates {
            requested,
            last: *last,
            default,
        };
        let chosen = candidates.choose(&taken, is_free)?;
        if let Some(busy) = chosen.instead_of {
            let port = chosen.port;
            say(&format!(
                "port {busy} is in use: {what} is on port {port} instead"
            ));
        }
        taken.push(chosen.port);
        *last = Some(chosen.port);
        anyhow::Ok(chosen.port)
    };
    let mqtt = choose("MQTT", args.mqtt_port, &mut state.mqtt_port, MQTT_PORT)?;
    let api = choose("the API", args.api_port, &mut state.api_port, API_PORT)?;
    let mqtts = choose(
        "MQTT over TLS",
        args.mqtts_port,
        &mut state.mqtts_port,
        mqtts,
    )?;
    let ws = choose("WebSocket", args.ws_port, &mut state.ws_port, ws)?;
    let wss = choose(
        "WebSocket over TLS",
        args.wss_port,
        &mut state.wss_port,
        wss,
    )?;
    let last = &mut state.api_tls_port;
    let api_tls = choose("the API over TLS", args.api_tls_port, last, api_tls)?;
    // Users do not need this port, so any free one is taken. Two installations that start at once then do not
    // choose the same one.
    let admin = still_free(state.admin_port)?;
    state.admin_port = Some(admin);
    choose_for_nodes(args.nodes, state)?;
    Ok(Ports {
        mqtt,
        mqtts,
        ws,
        wss,
        api,
        api_tls,
        admin,
        cluster: state.cluster_port,
    })
}

/// The port of the last start, or another one if that is in use.
fn still_free(last: Option<u16>) -> anyhow::Result<u16> {
    match last.filter(|port| is_free(*port)) {
        Some(port) => Ok(port),
        None => any_free().context("finding a free port"),
    }
}

/// Chooses the ports that nodes need only if there are several.
fn choose_for_nodes(nodes: Option<u8>, state: &mut State) -> anyhow::Result<()> {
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
    state.cluster_port = Some(still_free(state.cluster_port)?);
    for ports in &mut state.further_nodes {
        *ports = NodePorts {
            mqtt: still_free(Some(ports.mqtt))?,
            admin: still_free(Some(ports.admin))?,
            cluster: still_free(Some(ports.cluster))?,
        };
    }
    for _new in known..wanted {
        let [mqtt, admin, cluster, _] = any_free_ones().context("finding free ports")?;
        state.further_nodes.push(NodePorts {
            mqtt,
            admin,
            cluster,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const CANDIDATES: Candidates = Candidates {
        requested: None,
        last: None,
        default: 1883,
    };

    #[test]
    fn the_option_comes_first_then_the_last_start_then_the_default() {
        let chosen = |candidates: Candidates| candidates.choose(&[], |_| true).unwrap();
        assert_eq!(
            chosen(CANDIDATES),
            Chosen {
                port: 1883,
                instead_of: None
            }
        );
        let last = Candidates {
            last: Some(1890),
            ..CANDIDATES
        };
        assert_eq!(chosen(last).port, 1890);
        assert_eq!(
            chosen(Candidates {
                requested: Some(2000),
                ..last
            })
            .port,
            2000
        );
    }

    #[test]
    fn the_next_free_port_is_taken_if_a_port_is_in_use() {
        let chosen = CANDIDATES.choose(&[1885], |port| port > 1884);
        assert_eq!(
            chosen,
            Ok(Chosen {
                port: 1886,
                instead_of: Some(1883)
            })
        );
        let candidates = Candidates {
            requested: Some(65_535),
            ..CANDIDATES
        };
        let busy = candidates.choose(&[], |_| false);
        assert_eq!(
            busy,
            Err(AllInUse {
                first: 65_535,
                last: 65_535
            })
        );
    }

    #[test]
    fn a_port_with_a_listener_is_not_free() {
        let held = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        assert!(!is_free(held.local_addr().unwrap().port()));
        assert!(is_free(any_free().unwrap()));
    }
}
