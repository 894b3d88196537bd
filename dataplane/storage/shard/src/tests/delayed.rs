//! A transport that delays the requests that a test chooses.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_tenancy::NodeId;

use crate::wire::Request;
use crate::{Lane, Transport, TransportError};

/// Longer than any caller waits.
pub(super) const LOST: Duration = Duration::from_hours(1);

/// How long a request from the first node to the second one takes to arrive.
pub(super) type Delay = Arc<dyn Fn(u64, u64, &Request) -> Duration + Send + Sync>;

pub(super) fn delayed(
    from: u64,
    inner: Arc<dyn Transport>,
    delay: Option<Delay>,
) -> Arc<dyn Transport> {
    match delay {
        Some(delay) => Arc::new(Delayed { from, inner, delay }),
        None => inner,
    }
}

struct Delayed {
    from: u64,
    inner: Arc<dyn Transport>,
    delay: Delay,
}

impl fmt::Debug for Delayed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Delayed")
    }
}

impl Transport for Delayed {
    fn call(
        &self,
        to: NodeId,
        lane: Lane,
        request: Bytes,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        let (_, decoded) = Request::decode(&request).unwrap();
        let delay = (self.delay)(self.from, to.0, &decoded);
        let call = self.inner.call(to, lane, request);
        async move {
            if !delay.is_zero() {
                tokio::time::sleep(delay).await;
            }
            call.await
        }
        .boxed()
    }
}
