//! The permits for requests that are handled at once: of all callers together, and of one customer.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tessera_api_types::ErrorCode;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::ApiError;

/// Requests that are handled at once. More are refused.
pub(crate) const REQUESTS_MAX: usize = 256;

/// The permits that a request has. A request that only waits gives them back, so that waiting requests do not keep
/// others out.
#[derive(Debug, Clone)]
pub(crate) struct RequestPermits(Arc<Mutex<Held>>);

#[derive(Debug, Default)]
struct Held {
    _of_all: Option<OwnedSemaphorePermit>,
    of_customer: Option<OwnedSemaphorePermit>,
}

impl RequestPermits {
    /// Takes one of the permits of all callers.
    pub(crate) fn try_acquire(of_all: &Arc<Semaphore>) -> Result<Self, ApiError> {
        let held = Held {
            _of_all: Some(free_permit(of_all)?),
            of_customer: None,
        };
        Ok(Self(Arc::new(Mutex::new(held))))
    }

    /// Waits for one of a customer's permits too.
    pub(crate) async fn wait_for(
        &self,
        of_customer: Arc<Semaphore>,
        of_all: &Arc<Semaphore>,
    ) -> Result<(), ApiError> {
        self.release();
        let permit = of_customer.acquire_owned().await;
        let permit = permit.map_err(|_closed| ApiError::unavailable())?;
        *self.lock() = Held {
            _of_all: Some(free_permit(of_all)?),
            of_customer: Some(permit),
        };
        Ok(())
    }

    pub(crate) fn release(&self) {
        *self.lock() = Held::default();
    }

    /// Hands the customer's permit to work that goes on after the route has returned.
    pub(crate) fn take_of_customer(&self) -> Option<OwnedSemaphorePermit> {
        self.lock().of_customer.take()
    }

    fn lock(&self) -> MutexGuard<'_, Held> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn free_permit(of_all: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, ApiError> {
    Arc::clone(of_all).try_acquire_owned().map_err(|_none| {
        let detail = format!("the server is already processing {REQUESTS_MAX} requests");
        ApiError::new(ErrorCode::Overloaded, detail)
    })
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn requests_that_wait_for_their_tenant_leave_room_for_others() {
        let (of_all, of_tenant) = (Arc::new(Semaphore::new(2)), Arc::new(Semaphore::new(1)));
        let first = RequestPermits::try_acquire(&of_all).unwrap();
        let entering = first.wait_for(Arc::clone(&of_tenant), &of_all);
        entering.now_or_never().unwrap().unwrap();
        let second = RequestPermits::try_acquire(&of_all).unwrap();
        assert!(RequestPermits::try_acquire(&of_all).is_err());
        let mut waiting = Box::pin(second.wait_for(of_tenant, &of_all));
        assert!((&mut waiting).now_or_never().is_none());
        let _of_another_tenant = RequestPermits::try_acquire(&of_all).unwrap();
        first.release();
        waiting.now_or_never().unwrap().unwrap();
    }
}
