//! What all HTTP ports of a node share: the inner connections, and the bounds of each tenant.

use std::collections::HashMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_frontend::{Frontend, HttpCaller, Peer};
use tessera_mqtt::{Message, Qos};
use tessera_store_base::MemoryBudgets;
use tessera_tenancy::message::RetainedWrite;
use tessera_tenancy::{MessageError, MessageErrorCode, PublishRequest, PublishResult, TenantId};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::client::{Client, Login};
use crate::pool::Pool;
use crate::topic_lock::TopicQueues;
use crate::{exactly_once, message, refusal};

/// Requests to `/v1/requests` that one tenant may have on a node at once.
pub(crate) const REQUESTS_MAX: usize = 1_000;
/// The same for the routes that publish.
const PUBLISHES_MAX: usize = 1_000;
/// Bytes of the larger bodies and responses of one tenant that are in memory at once.
const MEMORY_BYTES_MAX: u32 = 32 << 20;
/// Work on more bytes would delay other connections, so it leaves the threads that serve sockets.
const INLINE_BYTES_MAX: usize = 128 << 10;
/// Threads that do such work at once.
const LARGE_WORK_MAX: usize = 2;
/// How long a publish for the control plane may take. The control plane waits a little longer.
const API_WAIT_MAX: Duration = Duration::from_secs(8);

/// Publishes on inner connections, for the HTTP ports and for the control plane. A node has one.
#[derive(Debug)]
pub struct Publisher {
    pub(crate) pool: Arc<Pool>,
    pub(crate) memory: MemoryBudgets,
    pub(crate) topic_queues: TopicQueues,
    in_progress: InProgress,
    large_work: Arc<Semaphore>,
}

/// How many requests each tenant has.
type InProgress = Arc<Mutex<HashMap<(TenantId, Kind), usize>>>;

/// HTTP requests that are counted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    Publish,
    Request,
}

/// Counts an HTTP request for its tenant until it is dropped.
#[derive(Debug)]
pub(crate) struct RequestPermit {
    in_progress: InProgress,
    key: (TenantId, Kind),
}

impl Publisher {
    /// One whose connections this front end serves.
    pub fn new(frontend: Frontend) -> Self {
        Self {
            pool: Arc::new(Pool::new(frontend)),
            memory: MemoryBudgets::new(MEMORY_BYTES_MAX),
            topic_queues: TopicQueues::default(),
            in_progress: Arc::default(),
            large_work: Arc::new(Semaphore::new(LARGE_WORK_MAX)),
        }
    }

    /// Publishes for a caller of the REST API, with all rights in the tenant. An error: no message was sent.
    pub async fn publish_for_api(
        &self,
        tenant: TenantId,
        request: PublishRequest,
    ) -> Result<Vec<PublishResult>, MessageError> {
        let (deadline, key) = (
            Instant::now() + API_WAIT_MAX,
            request.idempotency_key.as_deref(),
        );
        let messages = message::check_batch(request.messages, key.is_some())?;
        let client = self.api_client(tenant, deadline).await?;
        self.publish((tenant.as_bytes(), client), messages, key, deadline)
            .await
    }

    /// The same for a retained message that depends on the former one.
    pub async fn write_retained_for_api(
        &self,
        tenant: TenantId,
        write: RetainedWrite,
    ) -> PublishResult {
        let deadline = Instant::now() + API_WAIT_MAX;
        let client = self.api_client(tenant, deadline).await?;
        Box::pin(self.write_retained(&client, write, deadline)).await
    }

    pub(crate) async fn api_client(
        &self,
        tenant: TenantId,
        deadline: Instant,
    ) -> Result<Arc<Client>, MessageError> {
        let login = || {
            let mut peer = Peer::from(SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)));
            peer.details.get_or_insert_default().http = Some(HttpCaller::Api(tenant));
            Ok(Login {
                username: None,
                password: None,
                peer,
            })
        };
        // The keys of other logins are longer.
        let client = self.pool.client(tenant.as_bytes(), login, deadline).await;
        client.map_err(
            |error| match error.code == MessageErrorCode::Unauthenticated {
                true => refusal::not_sent("the node does not know the tenant yet"),
                false => error,
            },
        )
    }

    /// Publishes checked messages for the login of a shared connection.
    pub(crate) async fn publish(
        &self,
        (pool_key, client): (&[u8], Arc<Client>),
        messages: Vec<Message>,
        idempotency_key: Option<&str>,
        deadline: Instant,
    ) -> Result<Vec<PublishResult>, MessageError> {
        // Otherwise the messages are refused, and that needs no session.
        let has_qos2 = |_: &&str| {
            client
                .accepted_now()
                .is_some_and(|accepted| accepted.connack.maximum_qos == Qos::ExactlyOnce)
        };
        let Some(key) = idempotency_key.filter(has_qos2) else {
            return client.publish(messages, deadline).await;
        };
        Box::pin(exactly_once::publish(
            &self.pool,
            (pool_key, client),
            (key, &messages),
            deadline,
        ))
        .await
    }

    /// Counts a request, unless its tenant has too many.
    pub(crate) fn permit(
        &self,
        tenant: TenantId,
        kind: Kind,
    ) -> Result<RequestPermit, MessageError> {
        let (max, what) = match kind {
            Kind::Publish => (PUBLISHES_MAX, "publish"),
            Kind::Request => (REQUESTS_MAX, "wait for a response"),
        };
        let key = (tenant, kind);
        let mut in_progress = self.in_progress.lock();
        let count = in_progress.entry(key).or_default();
        if *count >= max {
            let detail = format!("{max} requests of the tenant {what} on this node already");
            return Err(MessageError::new(MessageErrorCode::RateLimited, detail));
        }
        *count += 1;
        Ok(RequestPermit {
            in_progress: Arc::clone(&self.in_progress),
            key,
        })
    }

    /// Does work whose time grows with `bytes`.
    pub(crate) async fn compute<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> Result<T, MessageError> + Send + 'static,
    ) -> Result<T, MessageError> {
        if bytes <= INLINE_BYTES_MAX {
            return work();
        }
        let permit = Arc::clone(&self.large_work).acquire_owned().await;
        let working = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            work()
        });
        working
            .await
            .unwrap_or_else(|_| Err(refusal::not_sent("the node is stopping")))
    }
}

impl Drop for RequestPermit {
    fn drop(&mut self) {
        let mut in_progress = self.in_progress.lock();
        if let Some(count @ 2..) = in_progress.remove(&self.key) {
            in_progress.insert(self.key, count - 1);
        }
    }
}
