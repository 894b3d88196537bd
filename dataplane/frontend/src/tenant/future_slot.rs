//! A slot for the future of a command, on which tasks can wait before the command is submitted.
//!
//! A channel would wake each of them when the command is submitted, only so that they wait again. Here nothing but the
//! answer wakes them.

use std::future::{poll_fn, ready};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use parking_lot::Mutex;

type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// The end that is filled with the future. If it is dropped without one, the other end resolves to the default value.
pub(crate) struct FutureSlot<T: Default + Send + 'static>(Option<Arc<Mutex<Content<T>>>>);

enum Content<T> {
    /// With the waker of whoever waits already.
    Empty(Option<Waker>),
    Filled(Boxed<T>),
}

impl<T: Default + Send + 'static> FutureSlot<T> {
    /// Also returns the other end, which resolves to the output of the future that fills the slot.
    pub(crate) fn new() -> (Self, impl Future<Output = T> + Send) {
        let content = Arc::new(Mutex::new(Content::Empty(None)));
        let slot = Self(Some(Arc::clone(&content)));
        let output = poll_fn(move |cx| match &mut *content.lock() {
            Content::Empty(waker) => {
                *waker = Some(cx.waker().clone());
                Poll::Pending
            }
            Content::Filled(future) => future.as_mut().poll(cx),
        });
        (slot, output)
    }

    /// If somebody waits already, this polls the future once on their behalf.
    pub(crate) fn fill(mut self, future: Boxed<T>) {
        if let Some(content) = self.0.take() {
            content.lock().fill(future);
        }
    }
}

impl<T: Default + Send + 'static> Drop for FutureSlot<T> {
    fn drop(&mut self) {
        if let Some(content) = self.0.take() {
            content.lock().fill(Box::pin(ready(T::default())));
        }
    }
}

impl<T: Send + 'static> Content<T> {
    fn fill(&mut self, mut future: Boxed<T>) {
        if let Self::Empty(Some(waker)) = self
            && let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(waker))
        {
            future = Box::pin(ready(output));
            waker.wake_by_ref();
        }
        *self = Self::Filled(future);
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::task::Wake;

    use futures_util::FutureExt as _;
    use tokio::sync::oneshot;

    use super::*;

    #[derive(Default)]
    struct Wakes(AtomicUsize);

    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Begins to wait, and then calls `act`. Returns how often the waiter was woken, and what it gets afterwards.
    fn after(act: impl FnOnce(FutureSlot<u8>, &dyn Fn() -> usize)) -> (usize, Poll<u8>) {
        let ((slot, output), wakes) = (FutureSlot::new(), Arc::new(Wakes::default()));
        let (mut output, waker) = (pin!(output), Waker::from(Arc::clone(&wakes)));
        let mut cx = Context::from_waker(&waker);
        assert_eq!(output.as_mut().poll(&mut cx), Poll::Pending);
        let count = || wakes.0.load(Ordering::Relaxed);
        act(slot, &count);
        (count(), output.poll(&mut cx))
    }

    #[test]
    fn a_waiter_is_woken_by_the_answer_and_not_before() {
        let answer_later = |slot: FutureSlot<u8>, wakes: &dyn Fn() -> usize| {
            let (answer, answered) = oneshot::channel();
            slot.fill(Box::pin(answered.map(Result::unwrap)));
            assert_eq!(wakes(), 0);
            answer.send(7).unwrap();
        };
        assert_eq!(after(answer_later), (1, Poll::Ready(7)));
    }

    #[test]
    fn a_waiter_is_woken_at_once_if_the_answer_is_there_or_will_never_come() {
        let answered = after(|slot, _| slot.fill(Box::pin(ready(7))));
        assert_eq!(answered, (1, Poll::Ready(7)));
        assert_eq!(after(|slot, _| drop(slot)), (1, Poll::Ready(0)));
    }
}
