//! Limits the CPU time and the memory that the passwords of users may take. Strangers can cause this work, so it shares
//! no permit with the passwords of devices.

use std::sync::Arc;

use tessera_api_types::ErrorCode;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::Instant;

use crate::error::ApiError;

/// There is one thread for this many cores, and at least one.
const CORES_PER_THREAD: usize = 4;
/// Passwords that wait for one thread. It is more than one network address may try at once.
const WAITING_PER_THREAD: usize = 64;

/// The threads that hash the passwords of users.
#[derive(Debug)]
pub(crate) struct PasswordHashing {
    threads: Arc<Semaphore>,
    queue: Semaphore,
}

impl PasswordHashing {
    pub(crate) fn new(cores: usize) -> Self {
        let threads = (cores / CORES_PER_THREAD).max(1);
        Self {
            threads: Arc::new(Semaphore::new(threads)),
            queue: Semaphore::new(threads * WAITING_PER_THREAD),
        }
    }

    /// Runs `work` on a thread that serves no sockets. That thread then rests for as long as it has worked.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let waiting = self.queue.try_acquire().map_err(|_full| {
            ApiError::new(
                ErrorCode::Overloaded,
                "too many passwords are waiting to be checked",
            )
        })?;
        let thread = Arc::clone(&self.threads).acquire_owned().await;
        let thread = thread.map_err(|_closed| ApiError::unavailable())?;
        drop(waiting);
        let (done, result) = oneshot::channel();
        // In a task of its own, so that a caller who goes away does not free the thread early.
        tokio::spawn(async move {
            let began = Instant::now();
            drop(done.send(tokio::task::spawn_blocking(work).await));
            tokio::time::sleep(began.elapsed()).await;
            drop(thread);
        });
        // The panic hook has logged a failure.
        result
            .await
            .ok()
            .and_then(Result::ok)
            .ok_or_else(ApiError::internal)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn passwords_wait_for_a_thread_in_a_bounded_queue() {
        let hashing = PasswordHashing::new(2);
        let (finish, finished) = std::sync::mpsc::channel::<()>();
        let abandoned = hashing.run(move || finished.recv());
        assert!(abandoned.now_or_never().is_none());
        let mut waiting: Vec<_> = (0..WAITING_PER_THREAD)
            .map(|number| Box::pin(hashing.run(move || number)))
            .collect();
        for password in &mut waiting {
            assert!(
                tokio::task::unconstrained(password)
                    .now_or_never()
                    .is_none()
            );
        }
        let refused = hashing.run(|| ()).await.unwrap_err();
        assert_eq!(refused.refusal().code, ErrorCode::Overloaded);
        finish.send(()).unwrap();
        assert_eq!(waiting.remove(0).await.unwrap(), 0);
    }
}
