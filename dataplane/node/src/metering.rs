//! Reports what tenants have used, so that it is counted once although nodes and control planes are killed.
//!
//! ```text
//! MeterReader ─> open batch, on disk ─> closed batches, on disk ─> numbered reports, one at a time ─> file removed
//! ```
//! `batch` numbers the reports, and `backlog` keeps them on disk.

mod backlog;
mod batch;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_frontend::MeterReader;
use tessera_outage::Outage;
use tessera_shard::{Clock, DiskState};
use tessera_tenancy::{MeterReport, MeterSourceId};
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::warn;

pub(crate) use self::backlog::BacklogFigures;
use self::backlog::{Backlog, day_of};
use crate::control_plane::{MeterReportSender, ReportError};

/// The name of the backlog in the data folder.
pub(crate) const FOLDER: &str = "usage";
/// The longest time between two readings. It leaves time to write one, so that a kill loses less than ten seconds.
const READ_EVERY_MS_MAX: u64 = 7_500;
/// How long a node that stops tries to report its last usage. It may never start again.
const LAST_REPORTS_MAX: Duration = Duration::from_secs(2);

/// The meters of a node, with the usage that it has not reported yet.
pub(crate) struct Metering {
    /// Both are locked only on threads that may block.
    reader: Arc<Mutex<MeterReader>>,
    backlog: Arc<Mutex<Backlog>>,
    figures: Arc<BacklogFigures>,
    date: Clock,
    disk: watch::Receiver<DiskState>,
}

impl Metering {
    pub(crate) fn open(
        data_dir: &Path,
        reader: MeterReader,
        date: Clock,
        disk: watch::Receiver<DiskState>,
    ) -> io::Result<Self> {
        let mut source = [0; 16];
        getrandom::fill(&mut source).map_err(|error| io::Error::other(error.to_string()))?;
        let backlog = Backlog::open(data_dir.join(FOLDER), MeterSourceId::from_bytes(source))?;
        Ok(Self {
            reader: Arc::new(Mutex::new(reader)),
            figures: backlog.figures(),
            backlog: Arc::new(Mutex::new(backlog)),
            date,
            disk,
        })
    }

    pub(crate) fn figures(&self) -> Arc<BacklogFigures> {
        Arc::clone(&self.figures)
    }

    /// Reports once in each `interval`. After `stop` it reads the meters and reports a last time.
    pub(crate) async fn run(
        self,
        sender: MeterReportSender,
        interval: Duration,
        stop: CancellationToken,
    ) {
        let (report_due, due) = mpsc::channel(1);
        let reading = async {
            self.keep_reading(Schedule::of(interval), report_due, &stop)
                .await;
            sleep(LAST_REPORTS_MAX).await;
        };
        tokio::select! {
            () = reading => {}
            () = self.keep_reporting(&sender, due, &stop) => {}
        }
    }

    /// Reading goes on while the control plane does not answer. `report_due` is dropped after the last reading.
    async fn keep_reading(
        &self,
        schedule: Schedule,
        report_due: mpsc::Sender<()>,
        stop: &CancellationToken,
    ) {
        let (outage, mut read_at_ms) = (Outage::default(), (self.date)());
        for reading in 0_u64.. {
            if reading.is_multiple_of(schedule.readings_per_report) {
                // If the channel is full, a report is due already.
                report_due.try_send(()).unwrap_or_default();
            }
            let pause = sleep(schedule.pause_at((self.date)()));
            stop.run_until_cancelled(pause).await;
            let is_last = stop.is_cancelled();
            let since_ms = std::mem::replace(&mut read_at_ms, (self.date)());
            match self.read(MeterReport::window_of(since_ms / 1_000)).await {
                Ok(()) if outage.note_success().is_some() => warn!("usage is saved again"),
                Err(error) if outage.note_failure() => warn!(%error, "usage cannot be saved"),
                Ok(()) | Err(_) => {}
            }
            if is_last {
                return;
            }
        }
    }

    async fn read(&self, start: u64) -> io::Result<()> {
        let reader = Arc::clone(&self.reader);
        let has_room = *self.disk.borrow() != DiskState::Full;
        self.with_backlog(move |backlog| {
            let usage = reader.lock().read(day_of(start));
            backlog.add(start, usage, has_room)
        })
        .await?
    }

    async fn keep_reporting(
        &self,
        sender: &MeterReportSender,
        mut due: mpsc::Receiver<()>,
        stop: &CancellationToken,
    ) {
        let outage = Outage::default();
        loop {
            let is_last = due.recv().await.is_none();
            match self.report_all(sender, stop).await {
                Ok(()) if outage.note_success().is_some() => warn!("saved usage is read again"),
                Err(error) if outage.note_failure() => warn!(%error, "saved usage cannot be read"),
                Ok(()) | Err(_) => {}
            }
            if is_last {
                return;
            }
        }
    }

    /// Closes the open batch, and sends all closed ones in their order.
    async fn report_all(
        &self,
        sender: &MeterReportSender,
        stop: &CancellationToken,
    ) -> io::Result<()> {
        self.with_backlog(Backlog::close).await?;
        while let Some((position, reports)) = self.with_backlog(Backlog::oldest).await?? {
            let mut is_refused = false;
            for report in reports {
                match sender.send(report, &self.date, stop).await {
                    Ok(()) => {}
                    Err(ReportError::Refused) => is_refused = true,
                    Err(ReportError::Stopping) => return Ok(()),
                }
            }
            self.with_backlog(move |backlog| match is_refused {
                true => backlog.lose(position, "the control plane refuses a report of it"),
                false => backlog.remove(position),
            })
            .await?;
        }
        Ok(())
    }

    async fn with_backlog<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Backlog) -> T + Send + 'static,
    ) -> io::Result<T> {
        let backlog = Arc::clone(&self.backlog);
        let done = tokio::task::spawn_blocking(move || work(&mut backlog.lock()));
        done.await.map_err(io::Error::other)
    }
}

/// When the meters are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Schedule {
    read_every_ms: u64,
    readings_per_report: u64,
}

impl Schedule {
    fn of(report_interval: Duration) -> Self {
        let interval_ms = report_interval.as_secs().max(1).saturating_mul(1_000);
        let readings_per_report = interval_ms.div_ceil(READ_EVERY_MS_MAX);
        Self {
            read_every_ms: interval_ms / readings_per_report,
            readings_per_report,
        }
    }

    /// The time until the next reading. Readings follow the date, so that one falls on the end of each window.
    const fn pause_at(self, date_ms: u64) -> Duration {
        Duration::from_millis(self.read_every_ms - date_ms % self.read_every_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readings_are_less_than_ten_seconds_apart_and_fall_on_the_end_of_a_window() {
        for seconds in 1..=60 {
            let schedule = Schedule::of(Duration::from_secs(seconds));
            assert!(schedule.pause_at(0) <= Duration::from_millis(READ_EVERY_MS_MAX));
        }
        let usual = Schedule::of(Duration::from_secs(60));
        assert_eq!(usual.readings_per_report, 8);
        let before_the_end = MeterReport::WINDOW_SECONDS * 1_000 - 20;
        assert_eq!(usual.pause_at(before_the_end), Duration::from_millis(20));
    }
}
