//! Runs the engine's writers: as threads, or in a simulation as tasks of one runtime.
//!
//! A writer implements [`Work`] and is called with everything that was queued. Only this file
//! decides who calls it and how it waits.

use std::io;
use std::thread;

use parking_lot::{Condvar, Mutex};
use std::sync::Arc;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::disk::Storage;

/// How the engine's writers (one for the log and two for each state file) and blocking reads run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Workers {
    /// Each writer has its own thread. Blocking reads run on the runtime's threads for blocking
    /// work.
    #[default]
    Threads,
    /// Writers are tasks of the runtime in which the engine is opened, and blocking reads run
    /// directly. On a runtime with one thread, everything happens in an order that a seed can
    /// repeat. Only for simulations.
    Tasks,
}

impl Workers {
    /// Runs work that blocks for file I/O. Returns `None` if it panicked.
    pub(crate) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        match self {
            Self::Threads => tokio::task::spawn_blocking(work).await.ok(),
            Self::Tasks => Some(work()),
        }
    }
}

/// A writer. It is never called twice at the same time.
pub(crate) trait Work: Send + 'static {
    type Item: Send + 'static;
    /// The result, which is reported when the disk has finished.
    type Done: Send;

    /// When to call the writer even if nothing is queued.
    fn due_at(&self) -> Option<Instant>;

    /// Handles everything that was queued, in order. Blocks for file I/O.
    fn work(&mut self, items: Vec<Self::Item>) -> Self::Done;

    /// Reports the result to those who wait for it.
    fn finish(&mut self, done: Self::Done);

    /// Called last, after the queue was closed.
    fn end(&mut self) {}
}

/// The queue of a writer. Cheap to clone. Its users limit what they add.
pub(crate) struct WorkQueue<T>(Arc<Shared<T>>);

struct Shared<T> {
    queue: Mutex<Queue<T>>,
    wake: Wake,
}

struct Queue<T> {
    items: Vec<T>,
    is_urgent: bool,
    is_closed: bool,
}

enum Wake {
    Thread(Condvar),
    Task(Notify),
}

/// What the writer has to do next.
enum NextWork<T> {
    Items(Vec<T>),
    Nothing,
    End,
}

impl<T> Clone for WorkQueue<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T: Send + 'static> WorkQueue<T> {
    pub(crate) fn new(workers: Workers) -> Self {
        let wake = match workers {
            Workers::Threads => Wake::Thread(Condvar::new()),
            Workers::Tasks => Wake::Task(Notify::new()),
        };
        let queue = Queue {
            items: Vec::new(),
            is_urgent: false,
            is_closed: false,
        };
        Self(Arc::new(Shared {
            queue: Mutex::new(queue),
            wake,
        }))
    }

    /// Queues an item. Wakes the writer only if the item is urgent. Returns the item if the queue
    /// is closed.
    pub(crate) fn push(&self, item: T, is_urgent: bool) -> Result<(), T> {
        let mut queue = self.0.queue.lock();
        if queue.is_closed {
            return Err(item);
        }
        queue.items.push(item);
        if is_urgent && !queue.is_urgent {
            queue.is_urgent = true;
            drop(queue);
            self.0.wake();
        }
        Ok(())
    }

    /// Accepts nothing more. The writer handles what is queued and ends.
    pub(crate) fn begin_close(&self) {
        self.0.queue.lock().is_closed = true;
        self.0.wake();
    }

    /// Starts the writer.
    pub(crate) fn start(
        &self,
        name: &str,
        storage: &Storage,
        mut work: impl Work<Item = T>,
    ) -> io::Result<Worker> {
        let shared = Arc::clone(&self.0);
        let running = match &self.0.wake {
            Wake::Thread(_) => Running::Thread(
                thread::Builder::new()
                    .name(name.to_owned())
                    .spawn(move || shared.run_thread(&mut work))?,
            ),
            Wake::Task(_) => {
                let storage = storage.clone();
                Running::Task(tokio::spawn(async move {
                    shared.run_task(work, storage).await;
                }))
            }
        };
        Ok(Worker(Mutex::new(Some(running))))
    }
}

impl<T> Shared<T> {
    fn wake(&self) {
        match &self.wake {
            Wake::Thread(condvar) => {
                condvar.notify_one();
            }
            Wake::Task(notify) => notify.notify_one(),
        }
    }

    fn run_thread(&self, work: &mut impl Work<Item = T>) {
        while let Some(items) = self.next_blocking(work.due_at()) {
            let done = work.work(items);
            work.finish(done);
        }
        work.end();
    }

    /// Waits until something urgent is queued or the writer is due. Returns everything that is
    /// queued, or `None` when the queue is closed and empty.
    fn next_blocking(&self, due_at: Option<Instant>) -> Option<Vec<T>> {
        let Wake::Thread(condvar) = &self.wake else {
            return None;
        };
        let mut queue = self.queue.lock();
        loop {
            match queue.take(due_at) {
                NextWork::Items(items) => return Some(items),
                NextWork::End => return None,
                NextWork::Nothing => match due_at {
                    None => condvar.wait(&mut queue),
                    Some(due_at) => {
                        condvar.wait_until(&mut queue, due_at.into_std());
                    }
                },
            }
        }
    }

    async fn run_task(&self, mut work: impl Work<Item = T>, storage: Storage) {
        while let Some(items) = self.next(work.due_at()).await {
            let done = work.work(items);
            // Yield at least once, so that a simulated crash can happen after the write and before
            // the report.
            tokio::task::yield_now().await;
            let latency = storage.latency();
            if !latency.is_zero() {
                tokio::time::sleep(latency).await;
            }
            work.finish(done);
        }
        work.end();
    }

    async fn next(&self, due_at: Option<Instant>) -> Option<Vec<T>> {
        let Wake::Task(notify) = &self.wake else {
            return None;
        };
        loop {
            let found = self.queue.lock().take(due_at);
            match found {
                NextWork::Items(items) => return Some(items),
                NextWork::End => return None,
                NextWork::Nothing => match due_at {
                    None => notify.notified().await,
                    Some(due_at) => {
                        // Whether it was notified or the time has come, check the queue again.
                        let _woken = tokio::time::timeout_at(due_at, notify.notified()).await;
                    }
                },
            }
        }
    }
}

impl<T> Queue<T> {
    fn take(&mut self, due_at: Option<Instant>) -> NextWork<T> {
        let is_due = || due_at.is_some_and(|due_at| due_at <= Instant::now());
        if self.is_urgent || (!self.is_closed && is_due()) {
            self.is_urgent = false;
            return NextWork::Items(std::mem::take(&mut self.items));
        }
        if !self.is_closed {
            return NextWork::Nothing;
        }
        if self.items.is_empty() {
            return NextWork::End;
        }
        NextWork::Items(std::mem::take(&mut self.items))
    }
}

/// A running writer.
pub(crate) struct Worker(Mutex<Option<Running>>);

enum Running {
    Thread(thread::JoinHandle<()>),
    Task(tokio::task::JoinHandle<()>),
}

impl Worker {
    /// Returns when the writer has ended, after its queue was closed. Fails if it panicked.
    pub(crate) async fn join(&self) -> Result<(), &'static str> {
        let running = self.0.lock().take();
        let ended = match running {
            None => true,
            Some(Running::Thread(thread)) => {
                let joined = tokio::task::spawn_blocking(move || thread.join().is_ok()).await;
                joined.unwrap_or(false)
            }
            Some(Running::Task(task)) => task.await.is_ok(),
        };
        ended.then_some(()).ok_or("the worker panicked")
    }
}
