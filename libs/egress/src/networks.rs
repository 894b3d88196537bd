//! The private networks that the operator has opened for requests.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use ipnet::IpNet;

/// The addresses of `localhost`.
const LOCALHOST: [IpAddr; 2] = [
    IpAddr::V4(Ipv4Addr::LOCALHOST),
    IpAddr::V6(Ipv6Addr::LOCALHOST),
];

/// Networks that requests may go to although they are not public, on any port. The default has none. Cheap to clone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowedNetworks(Arc<[IpNet]>);

impl AllowedNetworks {
    /// Whether the address is in one of the networks.
    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        self.0.iter().any(|network| network.contains(&address))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether one of the networks has addresses of other machines.
    pub(crate) fn has_remote_addresses(&self) -> bool {
        let is_loopback =
            |network: &IpNet| network.network().is_loopback() && network.broadcast().is_loopback();
        !self.0.iter().all(is_loopback)
    }

    /// The allowed addresses of `localhost`.
    pub(crate) fn localhost(&self) -> Vec<IpAddr> {
        let addresses = LOCALHOST.into_iter();
        addresses
            .filter(|address| self.contains(*address))
            .collect()
    }
}

impl FromIterator<IpNet> for AllowedNetworks {
    fn from_iter<I: IntoIterator<Item = IpNet>>(networks: I) -> Self {
        Self(networks.into_iter().collect())
    }
}

#[cfg(test)]
pub(crate) fn allowing(networks: &[&str]) -> AllowedNetworks {
    let networks = networks.iter();
    networks.map(|network| network.parse().unwrap()).collect()
}
