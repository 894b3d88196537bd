//! Reserves TCP ports of this machine for servers that run in child processes.
//!
//! A parent cannot keep a port by listening on it, because its child has to listen there. So the port is open to
//! others until the child has started, and again whenever the child restarts. Two rules protect it:
//! - Ports are chosen below 32768. From there on, Linux by default gives ports to outgoing connections and to
//!   listeners that ask for port 0. Other systems begin higher.
//! - Whoever chooses a port holds a [`Reservation`] for it, and passes over the ports that others have reserved.
//!
//! # Decisions
//! - **A reservation is a socket, not a lock file.** It ends with its process, leaves nothing behind, and has the same
//!   scope as the port: one network namespace, whatever the user and the folder for temporary files.

#![warn(missing_docs)]

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;

use socket2::{Domain, SockAddr, Socket, Type};

/// The ports that tests and load tests give to the servers that they start.
const TEST_PORTS: Range<u16> = 10_000..17_000;
/// The ports that an installation chooses for itself.
const INSTALLATION_PORTS: Range<u16> = 20_000..32_768;
/// [`INSTALLATION_PORTS`] is divided into blocks of this size. `tessera dev` with nine nodes chooses 30 ports.
const BLOCK_LEN: u16 = 32;

/// Keeps other users of this crate, in any process, from choosing a port. It ends when it is dropped.
#[derive(Debug)]
pub struct Reservation {
    port: u16,
    _lock: Socket,
}

impl Reservation {
    /// Reserves this port. Returns `None` if it is reserved already, or if something listens on it.
    pub fn of(port: u16) -> Option<Self> {
        let lock = lock(port).ok()?;
        is_free(port).then_some(Self { port, _lock: lock })
    }

    /// Reserves a further port for the installation that is known by `main_port`.
    ///
    /// The search begins at a block that follows from `main_port`. So installations with neighbouring main ports choose
    /// from different blocks, and one that was stopped finds its ports free when it starts again.
    pub fn for_installation(main_port: u16) -> io::Result<Self> {
        let Range { start, end } = INSTALLATION_PORTS;
        let block = start + main_port % ((end - start) / BLOCK_LEN) * BLOCK_LEN;
        Self::first_of((block..end).chain(start..block))
    }

    /// The port that is reserved.
    pub const fn port(&self) -> u16 {
        self.port
    }

    fn first_of(mut ports: impl Iterator<Item = u16>) -> io::Result<Self> {
        ports
            .find_map(Self::of)
            .ok_or_else(|| io::Error::new(io::ErrorKind::AddrInUse, "no port is free"))
    }
}

/// Returns a port for a server that a test starts. The port stays reserved until this process ends.
pub fn reserve_for_test() -> io::Result<u16> {
    let reservation = Reservation::first_of(TEST_PORTS)?;
    let port = reservation.port();
    std::mem::forget(reservation);
    Ok(port)
}

/// Whether a server could listen on this port of 127.0.0.1 now. Reservations are not considered.
pub fn is_free(port: u16) -> bool {
    // The probe binds and does not listen. On Linux, it then cannot be in the way of a server that starts meanwhile.
    let probe = || {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.set_reuse_address(true)?;
        socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into())
    };
    probe().is_ok()
}

/// Binds a socket to an address that stands for the port. The kernel allows that to one socket at a time.
fn lock(port: u16) -> io::Result<Socket> {
    let address = if cfg!(target_os = "linux") {
        // A name that begins with a zero byte is abstract: it has no file.
        SockAddr::unix(format!("\0tessera-port-{port}"))?
    } else {
        // The UDP port with the same number.
        SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into()
    };
    let socket = Socket::new(address.domain(), Type::DGRAM, None)?;
    socket.bind(&address)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_reserved_port_is_refused_to_others_and_open_to_its_server() {
        let port = reserve_for_test().unwrap();
        assert!(TEST_PORTS.contains(&port));
        assert!(is_free(port));
        assert!(Reservation::of(port).is_none());
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
        assert!(!is_free(port));
        // The server restarts.
        drop(server);
        assert!(Reservation::of(port).is_none());
        TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
    }

    #[test]
    fn a_port_with_a_listener_cannot_be_reserved() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        assert!(Reservation::of(listener.local_addr().unwrap().port()).is_none());
    }

    #[test]
    fn installations_that_choose_at_once_get_different_ports_below_those_of_the_kernel() {
        // The search begins in the last block, so it has to wrap around.
        let choose = || [(); 30].map(|()| Reservation::for_installation(398).unwrap());
        let threads = [(); 4].map(|()| std::thread::spawn(choose));
        let held = threads.map(|thread| thread.join().unwrap());
        let ports: BTreeSet<_> = held.iter().flatten().map(Reservation::port).collect();
        assert_eq!(ports.len(), 120);
        assert!(ports.iter().all(|port| (20_000..32_768).contains(port)));
    }
}
