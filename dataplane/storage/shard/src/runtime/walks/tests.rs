use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use super::*;

fn tenant(number: u8) -> TenantId {
    TenantId::from_bytes([number; 16])
}

/// Walks that do not end before they are told to, and how many steps they took.
#[derive(Clone, Default)]
struct Endless {
    steps: Arc<AtomicUsize>,
    is_over: Arc<AtomicBool>,
}

impl Endless {
    fn spawn(&self, walks: &Walks, tenant: TenantId) -> tokio::task::JoinHandle<Option<()>> {
        let (walks, own) = (walks.clone(), self.clone());
        tokio::spawn(async move {
            let step = move |_: &mut StepBudget| {
                own.steps.fetch_add(1, Ordering::Relaxed);
                if own.is_over.load(Ordering::Relaxed) {
                    return ControlFlow::Break(());
                }
                ControlFlow::Continue(())
            };
            walks.run(tenant, step).await
        })
    }

    fn steps(&self) -> usize {
        self.steps.load(Ordering::Relaxed)
    }
}

/// A walk of so many steps; answers how many the endless ones took from its first to its last.
async fn steps_beside(walks: &Walks, of: TenantId, own_steps: usize, beside: &Endless) -> usize {
    let (beside, mut first, mut done) = (beside.clone(), None, 0);
    let step = move |_: &mut StepBudget| {
        let first = *first.get_or_insert_with(|| beside.steps());
        done += 1;
        if done < own_steps {
            return ControlFlow::Continue(());
        }
        ControlFlow::Break(beside.steps() - first)
    };
    walks.run(of, step).await.unwrap()
}

#[tokio::test]
async fn endless_reads_of_one_tenant_run_one_step_for_each_step_of_another() {
    let walks = Walks::on_threads(Workers::Tasks, 1, Payers::default());
    let endless = Endless::default();
    // There are more walks than permits.
    let running: Vec<_> = (0..WALKS_OF_TENANT_MAX * 3)
        .map(|_| endless.spawn(&walks, tenant(1)))
        .collect();
    while endless.steps() < 1_000 {
        tokio::task::yield_now().await;
    }
    let before = endless.steps();
    assert_eq!(steps_beside(&walks, tenant(2), 5, &endless).await, 4);
    assert!(
        endless.steps() - before <= 8,
        "it waited for its first step"
    );
    endless.is_over.store(true, Ordering::Relaxed);
    for walk in running {
        assert_eq!(walk.await.unwrap(), Some(()));
    }
    assert!(
        walks.0.queue.lock().semaphores.is_empty(),
        "nothing is kept"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn threads_end_when_no_step_is_queued_and_start_again() {
    let walks = Walks::on_threads(Workers::Threads, 2, Payers::default());
    let endless = Endless::default();
    for _ in 0..3 {
        endless.is_over.store(false, Ordering::Relaxed);
        let running: Vec<_> = (1..6).map(|of| endless.spawn(&walks, tenant(of))).collect();
        steps_beside(&walks, tenant(9), 100, &endless).await;
        assert!(walks.0.queue.lock().threads <= 2);
        endless.is_over.store(true, Ordering::Relaxed);
        for walk in running {
            assert_eq!(walk.await.unwrap(), Some(()));
        }
        while walks.0.queue.lock().threads > 0 {
            tokio::task::yield_now().await;
        }
    }
}

#[tokio::test]
async fn a_long_read_ends_if_it_panics_or_its_caller_is_gone() {
    let walks = Walks::on_threads(Workers::Tasks, 1, Payers::default());
    let panicked = walks.run(tenant(1), |_| -> ControlFlow<()> { panic!("made up") });
    assert_eq!(panicked.await, None);
    let endless = Endless::default();
    let running = endless.spawn(&walks, tenant(1));
    while endless.steps() < 3 {
        tokio::task::yield_now().await;
    }
    running.abort();
    assert!(running.await.unwrap_err().is_cancelled());
    while walks.0.queue.lock().threads > 0 {
        tokio::task::yield_now().await;
    }
    assert_eq!(
        walks.run(tenant(1), |_| ControlFlow::Break(7)).await,
        Some(7)
    );
}

#[tokio::test(start_paused = true)]
async fn a_step_is_limited_in_rows_and_time() {
    let mut budget = StepBudget::of_rows(STEP_ROWS_MAX);
    let paid = (0..STEP_ROWS_MAX * 2).filter(|_| budget.take_row());
    assert_eq!(paid.count(), STEP_ROWS_MAX as usize);
    let mut budget = StepBudget::of_rows(STEP_ROWS_MAX);
    tokio::time::advance(STEP_TIME_MAX).await;
    let paid = (0..STEP_ROWS_MAX).filter(|_| budget.take_row());
    assert_eq!(paid.count(), ROWS_PER_CLOCK as usize);
}
