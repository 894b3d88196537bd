//! The connections of the link, as the network under its relay.

use std::sync::Weak;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_shard::{Lane, TransportError};
use tessera_tenancy::NodeId;
use tokio::sync::oneshot;

use super::{Shared, transport_error};
use crate::calls::{CallError, Request};
use crate::life::Life;
use crate::limits::LaneLimits;
use crate::relay::{Caller, Network};
use crate::wire::Service;

/// The link owns its relay, so the way back is weak.
#[derive(Debug)]
pub(super) struct DirectCalls(pub(super) Weak<Shared>);

impl Network for DirectCalls {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        service: Service,
        body: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        let shared = self.0.upgrade().ok_or(CallError::Disconnected);
        let begun = shared.and_then(|shared| shared.begin(to, lane, Request { service, body }));
        async move {
            let response = match begun {
                Ok(response) => response.await,
                Err(error) => Err(error),
            };
            response.map_err(|error| transport_error(to, error))
        }
        .boxed()
    }

    fn send_one_way(&self, to: NodeId, request: Bytes) -> bool {
        let shared = self.0.upgrade();
        shared.is_some_and(|shared| shared.outgoing(to, Lane::Messages).send_one_way(request))
    }

    fn deliver(
        &self,
        caller: Caller,
        lane: Lane,
        service: Service,
        request: Bytes,
    ) -> BoxFuture<'static, Option<Bytes>> {
        let (done, response) = oneshot::channel();
        if let Some(shared) = self.0.upgrade()
            && shared.check_lives(caller).is_ok()
        {
            // Nobody waits if the relay has given up.
            let done = move |response| drop(done.send(response));
            let within = LaneLimits::of(lane).deadline;
            shared
                .services
                .answer(service, caller.node, request, within, done);
        }
        response.map(|response| response.ok().flatten()).boxed()
    }

    fn lives(&self, to: NodeId) -> (Life, Life) {
        let shared = self.0.upgrade();
        shared.map_or_else(Default::default, |shared| {
            (*shared.life.lock(), shared.lives.get(to))
        })
    }
}
