//! Who answers the calls of other nodes.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use tessera_tenancy::NodeId;
use tokio::runtime::Handle;

use crate::wire::Service;

/// Answers a request of the named node.
pub type Handler = Arc<dyn Fn(NodeId, Bytes) -> BoxFuture<'static, Bytes> + Send + Sync>;

/// The services that have started.
#[derive(Debug, Default)]
pub(crate) struct Services {
    engine: ArcSwapOption<Started>,
    frontend: ArcSwapOption<Started>,
    members: ArcSwapOption<Started>,
    operators: ArcSwapOption<Started>,
    relay: ArcSwapOption<Started>,
    config: ArcSwapOption<Started>,
}

/// Chooses the runtime on which a request is answered.
#[derive(Debug, Clone)]
pub struct Runtimes {
    /// For most requests.
    pub usual: Handle,
    /// For the requests that must not wait behind the work there.
    pub urgent: Handle,
    /// Tells them apart.
    pub is_urgent: fn(&[u8]) -> bool,
}

impl From<Handle> for Runtimes {
    fn from(runtime: Handle) -> Self {
        Self {
            usual: runtime.clone(),
            urgent: runtime,
            is_urgent: |_request| false,
        }
    }
}

impl Runtimes {
    fn of(&self, request: &[u8]) -> &Handle {
        match (self.is_urgent)(request) {
            true => &self.urgent,
            false => &self.usual,
        }
    }
}

struct Started {
    runtimes: Runtimes,
    handler: Handler,
}

impl fmt::Debug for Started {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Started")
    }
}

impl Services {
    const fn slot(&self, service: Service) -> &ArcSwapOption<Started> {
        match service {
            Service::Engine => &self.engine,
            Service::Frontend => &self.frontend,
            Service::Members => &self.members,
            Service::Operators => &self.operators,
            Service::Relay => &self.relay,
            Service::Config => &self.config,
        }
    }

    pub(crate) fn start(&self, service: Service, runtimes: Runtimes, handler: Handler) {
        let started = Started { runtimes, handler };
        self.slot(service).store(Some(Arc::new(started)));
    }

    /// Answers a request in a task of its own. `done` gets the answer, or `None`; it is dropped if the
    /// service panics or its runtime ends.
    pub(crate) fn answer(
        &self,
        service: Service,
        from: NodeId,
        request: Bytes,
        within: Duration,
        done: impl FnOnce(Option<Bytes>) + Send + 'static,
    ) {
        let started = self.slot(service).load();
        let Some(started) = &*started else {
            return done(None);
        };
        let handler = Arc::clone(&started.handler);
        started.runtimes.of(&request).spawn(async move {
            let answer = handler(from, request);
            let answer = match service {
                // The engine allows it, and would otherwise wait without end for a lost quorum.
                Service::Engine => tokio::time::timeout(within, answer).await.ok(),
                // A batch of messages that is dropped half way would be delivered twice.
                Service::Frontend
                | Service::Members
                | Service::Operators
                | Service::Relay
                | Service::Config => Some(answer.await),
            };
            done(answer);
        });
    }
}
