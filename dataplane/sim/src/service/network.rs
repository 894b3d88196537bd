//! The connection of one process to all other nodes: the product's relay, on the simulated networks.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, OptionFuture};
use tessera_cluster::{Caller, Network, Relay, Service};
use tessera_shard::{GoneNodes, Lane, Transport, TransportError};
use tessera_tenancy::NodeId;

use crate::net::{RequestHandler, SimNet};
use crate::service::environment::Environment;

/// How one process calls others, and is called.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) relay: Relay,
    lines: Lines,
}

/// The direct calls of one process. Each service has its own network.
#[derive(Debug, Clone)]
struct Lines {
    node: NodeId,
    life: u64,
    services: [(Service, SimNet, Arc<dyn Transport>); 4],
}

/// Answers the calls for a service that the relay accepts.
struct Guarded<H> {
    relay: Relay,
    service: Service,
    handler: H,
}

impl Link {
    /// For the `life`th process of `node`. [`Relay::run`] has to run beside it.
    pub(crate) fn new(env: &Environment, node: NodeId, life: u64) -> Self {
        let services = [
            (Service::Engine, &env.shards),
            (Service::Frontend, &env.peers),
            (Service::Relay, &env.relays),
            (Service::Config, &env.configs),
        ];
        let lines = Lines {
            node,
            life,
            services: services.map(|(service, net)| (service, net.clone(), net.line(node, life))),
        };
        let relay = Relay::new(node, lines.clone());
        relay.set_members(env.plan.topology.0.iter().map(|member| member.id));
        let link = Self { relay, lines };
        link.serve(Service::Relay, link.relay.clone());
        link
    }

    /// Gives the calls for a service to `handler` from now on.
    pub(crate) fn serve(&self, service: Service, handler: impl RequestHandler + 'static) {
        let guarded = Guarded {
            relay: self.relay.clone(),
            service,
            handler,
        };
        if let Some((net, _line)) = self.lines.of(service) {
            net.connect(self.lines.node, self.lines.life, Arc::new(guarded));
        }
    }
}

impl Lines {
    /// `None`: the service is not simulated.
    fn of(&self, wanted: Service) -> Option<(&SimNet, &Arc<dyn Transport>)> {
        let mut services = self.services.iter();
        services.find_map(|(service, net, line)| (*service == wanted).then_some((net, line)))
    }
}

impl Network for Lines {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        service: Service,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        match self.of(service) {
            Some((_net, line)) => line.call(to, lane, request),
            None => std::future::ready(Err(TransportError::Unreachable { to })).boxed(),
        }
    }

    fn send_one_way(&self, to: NodeId, request: Bytes) -> bool {
        self.of(Service::Frontend)
            .is_some_and(|(_net, line)| line.send_one_way(to, request))
    }

    fn gone_nodes(&self) -> Option<GoneNodes> {
        self.of(Service::Engine)?.1.gone_nodes()
    }

    fn deliver(
        &self,
        caller: Caller,
        _lane: Lane,
        service: Service,
        request: Bytes,
    ) -> BoxFuture<'static, Option<Bytes>> {
        let handler = self
            .of(service)
            .and_then(|(net, _line)| net.handler(self.node, self.life));
        let response = handler.and_then(|handler| handler.answer(caller.node, request));
        OptionFuture::from(response).boxed()
    }
}

impl<H: RequestHandler> RequestHandler for Guarded<H> {
    fn answer(&self, from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        if !self.relay.accepts(from, self.service) {
            return None;
        }
        self.handler.answer(from, request)
    }
}

impl RequestHandler for Relay {
    fn answer(&self, from: NodeId, request: Bytes) -> Option<BoxFuture<'static, Bytes>> {
        Some(self.handle(from, request))
    }
}
