//! Keeps one process running: starts it, reports when it is ready, and restarts it when it ends.
//!
//! ```text
//! start ─> wait until ready ─> event Ready ─> process ends ─> event Ended ─> pause ─> start …
//!             └─> never ready after STARTS_MAX starts ─> event GaveUp
//! ```

use std::io;
use std::process::ExitStatus;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tessera_outage::Pauses;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

use super::child::{Program, RunningProcess, log_tail};
use super::process::{ProcessFile, ProcessRecord, Role, STOP_TIMEOUT};

/// The pause between readiness checks of a starting process.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// How often a process is started that has never been ready. Then `dev` gives up.
const STARTS_MAX: u32 = 5;
/// The pauses before a process that has ended is started again.
const RESTART_PAUSES: Pauses = Pauses::new(Duration::from_millis(100), Duration::from_secs(10));
/// After a run of at least this length, the pauses begin again with the first one.
const LONG_RUN: Duration = Duration::from_secs(5);
/// How long the first start of a process may take until it is ready.
const FIRST_READY_TIMEOUT: Duration = Duration::from_secs(90);
/// How long a process may take to end after the second stop signal.
const STOP_NOW_TIMEOUT: Duration = Duration::from_millis(100);

/// Whether the process must stop. The value only changes to a later variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stop {
    No,
    /// Let the process stop cleanly.
    Gracefully,
    /// Stop quickly, after a second signal.
    AtOnce,
}

/// What the supervisor of one process reports.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// The process is ready.
    Ready { role: Role, pid: u32 },
    /// The process ended by itself. It is restarted after the pause.
    Ended {
        role: Role,
        how: String,
        pause: Duration,
    },
    /// The process never became ready. It is not started again.
    GaveUp {
        role: Role,
        how: String,
        log: String,
    },
}

/// Supervises the process until `stop` changes, or until it gives up.
pub(crate) async fn supervise(
    program: Program,
    processes: Arc<Mutex<ProcessFile>>,
    mut stop: watch::Receiver<Stop>,
    events: mpsc::Sender<Event>,
) -> io::Result<()> {
    let role = program.role;
    let mut pauses = RESTART_PAUSES;
    let (mut was_ready, mut starts) = (false, 0);
    loop {
        starts += 1;
        let started = Instant::now();
        let how = match run_once(&program, &processes, &mut stop, &events, &mut was_ready).await {
            Ok(None) => return Ok(()),
            Ok(Some(how)) => how,
            Err(error) => error.to_string(),
        };
        if !was_ready && starts >= STARTS_MAX {
            let event = Event::GaveUp {
                role,
                how,
                log: log_tail(&program.log),
            };
            return send(&events, event).await;
        }
        if started.elapsed() >= LONG_RUN {
            pauses.reset();
        }
        let pause = pauses.next_pause();
        send(&events, Event::Ended { role, how, pause }).await?;
        tokio::select! {
            () = sleep(pause) => {}
            () = stop_requested(&mut stop) => return Ok(()),
        }
    }
}

/// Starts the process and waits until it ends. Returns why it ended, or `None` if it was stopped.
async fn run_once(
    program: &Program,
    processes: &Mutex<ProcessFile>,
    stop: &mut watch::Receiver<Stop>,
    events: &mpsc::Sender<Event>,
    was_ready: &mut bool,
) -> io::Result<Option<String>> {
    let mut process = program.start()?;
    let pid = process.pid;
    if let Some(record) = ProcessRecord::of(program.role, pid) {
        let mut file = processes.lock().unwrap_or_else(PoisonError::into_inner);
        file.started(record)?;
    }
    let limit = if *was_ready {
        Duration::MAX
    } else {
        FIRST_READY_TIMEOUT
    };
    let readiness = tokio::select! {
        ended = process.ended() => return ended.map(|status| Some(how(status))),
        () = stop_requested(stop) => None,
        ready = tokio::time::timeout(limit, until_ready(program, pid)) => Some(ready),
    };
    match readiness {
        None => return stop_cleanly(&mut process, stop).await,
        Some(Err(_elapsed)) => {
            process.stop(STOP_TIMEOUT).await?;
            return Ok(Some(format!("not ready after {} s", limit.as_secs())));
        }
        Some(Ok(())) => {}
    }
    *was_ready = true;
    send(
        events,
        Event::Ready {
            role: program.role,
            pid,
        },
    )
    .await?;
    tokio::select! {
        ended = process.ended() => ended.map(|status| Some(how(status))),
        () = stop_requested(stop) => stop_cleanly(&mut process, stop).await,
    }
}

async fn until_ready(program: &Program, pid: u32) {
    while !program.is_ready(pid).await {
        sleep(CHECK_INTERVAL).await;
    }
}

async fn stop_cleanly(
    process: &mut RunningProcess,
    stop: &mut watch::Receiver<Stop>,
) -> io::Result<Option<String>> {
    let second_signal = async {
        // If the sender is gone, no second signal can come.
        if stop.wait_for(|stop| *stop >= Stop::AtOnce).await.is_err() {
            std::future::pending::<()>().await;
        }
    };
    tokio::select! {
        ended = process.stop(STOP_TIMEOUT) => return ended.map(|_| None),
        () = second_signal => {}
    }
    process.stop(STOP_NOW_TIMEOUT).await.map(|_| None)
}

/// Returns when the process must stop, or when the sender of `stop` is gone.
async fn stop_requested(stop: &mut watch::Receiver<Stop>) {
    stop.wait_for(|stop| *stop >= Stop::Gracefully)
        .await
        .map(drop)
        .unwrap_or_default();
}

async fn send(events: &mpsc::Sender<Event>, event: Event) -> io::Result<()> {
    events
        .send(event)
        .await
        .map_err(|_| io::Error::other("the receiver of the events is gone"))
}

fn how(status: ExitStatus) -> String {
    match status.code() {
        Some(code) => format!("exited with code {code}"),
        // On Unix, a process without an exit code was ended by a signal.
        None => format!("was ended by a {status}"),
    }
}

#[cfg(test)]
mod tests;
