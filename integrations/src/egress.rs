//! The only ways from the worker to the addresses that customers entered.

pub(crate) mod pace;
pub(crate) mod tls;

use std::sync::Arc;

use tessera_egress::{
    AllowedNetworks, AuthoritiesError, BACKGROUND_REQUEST_TIME_MAX, Connector, HttpsClient,
    OutboundProxy, ProxyTarget, Resolver, SystemResolver,
};

use self::pace::Pace;

/// Reaches the public internet and the networks that the operator allows. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Egress {
    pub(crate) https: Arc<HttpsClient>,
    pub(crate) connector: Arc<Connector>,
    pub(crate) pace: Arc<Pace>,
}

impl Egress {
    /// It trusts `authorities` (DER) besides those of the system.
    pub(crate) fn new(
        networks: AllowedNetworks,
        authorities: &[Vec<u8>],
        proxy: Option<OutboundProxy>,
    ) -> Result<Self, AuthoritiesError> {
        Self::with_resolver(
            Arc::new(SystemResolver::default()),
            networks,
            authorities,
            proxy,
        )
    }

    pub(crate) fn with_resolver(
        resolver: Arc<dyn Resolver>,
        networks: AllowedNetworks,
        authorities: &[Vec<u8>],
        proxy: Option<OutboundProxy>,
    ) -> Result<Self, AuthoritiesError> {
        let mut https =
            HttpsClient::allowing(Arc::clone(&resolver), networks.clone(), authorities)?;
        if let Some(proxy) = proxy.clone() {
            https = https.through(proxy, ProxyTarget::CheckedAddress, authorities);
        }
        Ok(Self {
            https: Arc::new(https.with_time(BACKGROUND_REQUEST_TIME_MAX)),
            connector: Arc::new(Connector::new(resolver, networks, authorities, proxy)),
            pace: Arc::default(),
        })
    }
}
