//! Runs the readers of event logs, on the node that leads each tenant's sessions.
//!
//! A commit makes its tenant due. The tenant then gets a turn, which publishes a batch of events to MQTT topics and keeps
//! the log in order. Each other reader takes its batches on its own, so a slow webhook delays nobody. A cursor moves only
//! after its batch is done, so the next leader goes on there. A log that everybody has read costs nothing.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_events::LogEvent;
use tessera_inbox::{LogState, ReaderCursor, SessionError};
use tessera_store_base::NOT_LEADER_PAUSE_MS;
use tessera_tenancy::{EventCursor, ObjectId, TenantId};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, sleep_until};

use super::render::Renderer;
use super::work::Work;
use super::{LogError, log_bounds};
use crate::publish::event_topics;
use crate::state::FrontendState;

/// Events that a reader takes at once.
const BATCH_EVENTS_MAX: u32 = 100;
/// For how long a reader takes parts of a batch before its cursor moves. Each move costs a commit, and the next leader
/// repeats what was taken since the last one.
const CURSOR_LAG_MAX: Duration = Duration::from_secs(2);
/// Tenants whose turns run at the same time. A turn can wait for seconds, if a store or another node does not answer.
const TURNS_AT_ONCE: usize = 64;
/// Tenants that are looked at before other tasks run.
const TENANTS_PER_ROUND: usize = 16;
/// Pause after a store or another node did not answer.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The longest time between two checks for what is due, and for the changes that end a reader's pause.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// Pause before the log of a tenant that the configuration lacks is looked at again.
const UNKNOWN_TENANT_PAUSE_MS: u64 = 60_000;

/// Work for one tenant. The same job never runs twice at a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Job {
    Turn,
    Reader(ObjectId),
}

/// Runs until the front end shuts down.
pub(crate) async fn run(state: Arc<FrontendState>) {
    let turns = Semaphore::new(TURNS_AT_ONCE);
    let (mut due, mut started, mut running) =
        (VecDeque::new(), BTreeSet::new(), FuturesUnordered::new());
    loop {
        let now_ms = state.environment.now_ms();
        if due.is_empty() {
            due.extend(state.inbox.event_log().take_due(now_ms));
        }
        for tenant in due.drain(..due.len().min(TENANTS_PER_ROUND)) {
            for job in jobs_of(&state, tenant, now_ms) {
                if started.insert((tenant, job)) {
                    running.push(run_job(&state, &turns, tenant, job));
                }
            }
        }
        let logs = state.inbox.event_log();
        let wait = logs.next_due().map_or(WAIT_MAX, |due_ms| {
            Duration::from_millis(due_ms.saturating_sub(now_ms)).min(WAIT_MAX)
        });
        tokio::select! {
            biased;
            () = state.shutdown.cancelled() => return,
            Some((tenant, job)) = running.next() => {
                started.remove(&(tenant, job));
                state.inbox.event_log().note_due(tenant, 0);
            }
            () = tokio::task::yield_now(), if !due.is_empty() || wait.is_zero() => {}
            () = state.inbox.event_log().next_due_changed() => {}
            () = sleep(wait) => {}
        }
    }
}

/// The jobs that this node has for the tenant now. It notes when to look again.
fn jobs_of(state: &FrontendState, tenant: TenantId, now_ms: u64) -> Vec<Job> {
    let look_again = |due_ms| {
        state.inbox.event_log().note_due(tenant, due_ms);
        Vec::new()
    };
    let log = match state.inbox.event_log().state(tenant) {
        Ok(Some(log)) => log,
        Err(_) if state.inbox.has(tenant) => return look_again(now_ms + NOT_LEADER_PAUSE_MS),
        Ok(None) | Err(_) => {
            state.unheard_events.forget(tenant);
            return Vec::new();
        }
    };
    let Some(work) = work_of(state, tenant, log) else {
        return look_again(now_ms + UNKNOWN_TENANT_PAUSE_MS);
    };
    let mut jobs: Vec<_> = work.readers_behind().map(Job::Reader).collect();
    // Readers wait for the end of a conversion, because the copy of the log would repeat what they take after the export.
    if !jobs.is_empty()
        && state
            .config
            .tenant(tenant)
            .is_some_and(|record| record.is_converting)
    {
        jobs.clear();
    }
    match work.turn_due_ms() {
        Some(due_ms) if due_ms <= now_ms => jobs.push(Job::Turn),
        Some(due_ms) => state.inbox.event_log().note_due(tenant, due_ms),
        None => {}
    }
    // A follower keeps watching while there is work: it may become the leader.
    match jobs.is_empty() || state.inbox.leads_tenant(tenant) {
        true => jobs,
        false => look_again(now_ms + NOT_LEADER_PAUSE_MS),
    }
}

/// `None`: the configuration does not have the tenant.
fn work_of(state: &FrontendState, tenant: TenantId, mut log: LogState) -> Option<Work> {
    let store_due_ms = state.unheard_events.skip(tenant, &mut log);
    let bounds = log_bounds(&*state.limits.peek(tenant.whole())?);
    if tenant.is_partition() {
        // Its log has bounds of its own, and only the log of its tenant reads it.
        let (bounds, readers) = (bounds.map(|_| log.bounds), Default::default());
        return Some(Work {
            log,
            bounds,
            readers,
            store_due_ms,
        });
    }
    let readers = state.events.log_readers();
    let readers = readers.map(|all| all.readers(tenant)).unwrap_or_default();
    Some(Work {
        log,
        bounds,
        readers,
        store_due_ms,
    })
}

/// The same with all that was committed, if this node still leads. So it does not repeat what a former leader has done.
async fn current_work(state: &FrontendState, tenant: TenantId) -> Result<Option<Work>, LogError> {
    let log = state.inbox.event_log().current_state(tenant).await?;
    let log = log.filter(|_| state.inbox.leads_tenant(tenant));
    Ok(log.and_then(|log| work_of(state, tenant, log)))
}

async fn run_job(
    state: &Arc<FrontendState>,
    turns: &Semaphore,
    tenant: TenantId,
    job: Job,
) -> (TenantId, Job) {
    let outcome = match job {
        Job::Turn => {
            // Tenants get the permits in the order in which they ask.
            let _permit = turns.acquire().await;
            Box::pin(turn(state, tenant)).await
        }
        Job::Reader(reader) => Box::pin(feed(state, tenant, reader)).await,
    };
    if let Err(error) = outcome {
        tracing::debug!(%tenant, %error, ?job, "work on an event log is repeated");
        sleep(RETRY_PAUSE).await;
    }
    (tenant, job)
}

async fn turn(state: &Arc<FrontendState>, tenant: TenantId) -> Result<(), LogError> {
    let Some(mut work) = current_work(state, tenant).await? else {
        return Ok(());
    };
    let (inbox, now_ms) = (&state.inbox, state.environment.now_ms());
    let is_due = |due_ms: Option<u64>| due_ms.is_some_and(|due_ms| due_ms <= now_ms);
    if is_due(work.close_due_ms()) {
        return Ok(inbox.event_log().close(tenant).await?);
    }
    if is_due(work.trim_due_ms()) {
        let bounds = work.bounds.unwrap_or(work.log.bounds);
        inbox.event_log().trim(tenant, bounds).await?;
    }
    if !work.is_read() {
        return Ok(());
    }
    if tenant.is_partition() {
        return forward(state, tenant, work.log.published).await;
    }
    let (events, next) = next_batch(state, tenant, work.log.published)?;
    // Listed after the events were read. So a reader that is older than one of them begins before it.
    if let Some(all) = state.events.log_readers() {
        work.readers = all.readers(tenant);
    }
    if let Some((reader, from, to)) = work.cursor_change() {
        return move_cursor(state, tenant, reader, (from, to)).await;
    }
    let is_heard = event_topics::publish(state, tenant, events).await;
    let is_heard = is_heard.map_err(|error| LogError::Unavailable(error.to_string()))?;
    if is_heard || is_due(work.store_due_ms) {
        inbox.event_log().note_published(tenant, next).await?;
    } else if next != work.log.published {
        state.unheard_events.note(tenant, next, now_ms);
    }
    Ok(())
}

/// Moves events from the log of a partition to that of its tenant.
async fn forward(
    state: &FrontendState,
    partition: TenantId,
    published: EventCursor,
) -> Result<(), LogError> {
    let limits = state.limits.peek(partition.whole());
    let bounds = limits
        .and_then(|limits| log_bounds(&limits))
        .ok_or(LogError::Off)?;
    let logs = state.inbox.event_log();
    Ok(logs.forward(partition, published, bounds).await?)
}

/// Offers a reader its next batch until it takes all or a part of it, and moves its cursor.
async fn feed(state: &FrontendState, tenant: TenantId, reader: ObjectId) -> Result<(), LogError> {
    let work = current_work(state, tenant).await?;
    let cursor = work.and_then(|work| cursor_in(&work, reader));
    let (Some(cursor), Some(readers)) = (cursor, state.events.log_readers()) else {
        return Ok(());
    };
    let (events, end) = next_batch(state, tenant, cursor.position)?;
    let (mut taken, move_at) = (0, Instant::now() + CURSOR_LAG_MAX);
    while taken < events.len() && (taken == 0 || Instant::now() < move_at) {
        let rest = &events[taken..];
        // Asked before each attempt, because the reader may have been changed.
        let count = readers
            .batch_end(tenant, reader, rest)
            .map_or(rest.len(), |last| last + 1);
        match readers
            .deliver(tenant, reader, rest[..count].to_vec())
            .await
        {
            Ok(()) => taken += count,
            // The cursor moves up to the event that fails, and the next job repeats that.
            Err(_) if taken > 0 => break,
            Err(pause) => {
                if !pause_reader(state, tenant, (reader, cursor), pause).await {
                    readers.end_pause(tenant, reader);
                    return Ok(());
                }
            }
        }
    }
    let last_of_part = events[..taken].last().filter(|_| taken < events.len());
    let next = last_of_part.map_or(end, |last| last.cursor);
    move_cursor(state, tenant, reader, (cursor.position, next)).await
}

/// Waits until the pause is over or the reader's configuration changes. `false`: its batch is not wanted from this node
/// any more.
async fn pause_reader(
    state: &FrontendState,
    tenant: TenantId,
    (reader, cursor): (ObjectId, ReaderCursor),
    pause: Duration,
) -> bool {
    let object = || state.config.objects(tenant).get(reader).cloned();
    let (before, until) = (object(), Instant::now() + pause);
    loop {
        sleep_until(until.min(Instant::now() + WAIT_MAX)).await;
        let log = state.inbox.event_log().state(tenant).ok().flatten();
        let work = log.and_then(|log| work_of(state, tenant, log));
        if work.and_then(|work| cursor_in(&work, reader)) != Some(cursor)
            || !state.inbox.leads_tenant(tenant)
        {
            return false;
        }
        if Instant::now() >= until || object() != before {
            return true;
        }
    }
}

/// The cursor of a reader, if the log is read and the reader is still there.
fn cursor_in(work: &Work, reader: ObjectId) -> Option<ReaderCursor> {
    let cursor = work.log.readers.get(&reader).copied();
    cursor.filter(|_| work.is_read() && work.readers.contains(&reader))
}

/// The events after a cursor, and the cursor after them.
fn next_batch(
    state: &FrontendState,
    tenant: TenantId,
    after: EventCursor,
) -> Result<(Vec<LogEvent>, EventCursor), LogError> {
    let logs = state.inbox.event_log();
    let found = logs.next_events(tenant, after, BATCH_EVENTS_MAX)?;
    let renderer = Renderer::new(tenant, &state.environment);
    let dropped = found.gone.map(|gone| renderer.dropped(gone));
    let events = found
        .events
        .into_iter()
        .filter_map(|event| renderer.event(event));
    Ok((dropped.into_iter().chain(events).collect(), found.next))
}

async fn move_cursor(
    state: &FrontendState,
    tenant: TenantId,
    reader: ObjectId,
    (from, to): (EventCursor, EventCursor),
) -> Result<(), LogError> {
    match state
        .inbox
        .event_log()
        .set_cursor(tenant, reader, Some(from), to)
        .await
    {
        // Stale: somebody has set the cursor meanwhile, and that counts.
        Ok(()) | Err(SessionError::Stale) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
