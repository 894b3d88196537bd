//! Finds wrong options before a new node joins. It opens most ports only when it has votes, which it would keep if it then failed.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use tessera_cluster::MemberFolder;
use tessera_listeners::{Listener, ListenerOptions, OpenError};
use tessera_shard::Role;
use tokio::net::TcpSocket;

use crate::error::NodeError;
use crate::identity::control_plane;
use crate::options::NodeOptions;

/// Does nothing for a node that is a member already, or is alone.
pub(super) fn check_options(options: &NodeOptions) -> Result<(), NodeError> {
    let is_new = !MemberFolder::new(&options.data_dir).members().exists();
    let Some(cluster) = options
        .cluster
        .as_ref()
        .filter(|cluster| is_new && cluster.join.is_some())
    else {
        return Ok(());
    };
    control_plane(options)?;
    options.egress.client()?;
    for address in [cluster.listen, options.admin_listen] {
        check_address(address).map_err(|source| NodeError::Listen { address, source })?;
    }
    if cluster.roles.contains(&Role::Devices) {
        options.listeners.iter().try_for_each(check_listener)?;
    }
    Ok(())
}

fn check_listener(listener: &ListenerOptions) -> Result<(), OpenError> {
    // The certificates are tried on another port. After a failure, the real one gives the message that names it.
    let mut elsewhere = listener.clone();
    elsewhere.on.address = (Ipv4Addr::LOCALHOST, 0).into();
    if check_address(listener.on.address).is_err() || Listener::open(elsewhere).is_err() {
        Listener::open(listener.clone())?;
    }
    Ok(())
}

/// Binds without listening, so that no health check takes the node for started.
fn check_address(address: SocketAddr) -> io::Result<()> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)
}
