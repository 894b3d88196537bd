//! Sends reports to the control plane.
//!
//! ```text
//! Reporter::deliver ─> queue of WAITING_MAX ─> numbered batch ─> POST /internal/v1/reports, until accepted
//! ```
//! The queue is only in memory. A caller that must not lose a report keeps it on disk until
//! [`Reporter::deliver`] returns, and reports it again after a restart.

use std::time::Duration;

use reqwest::StatusCode;
use tessera_tenancy::{Incarnation, NodeId, NumberedReport, Report, ReportBatch};
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::error;

use super::pauses_up_to;
use super::{Attempts, ControlPlane};
use crate::acceptance::{Acceptance, Verdict};

/// Reports that wait for the control plane. Callers with more wait for room.
const WAITING_MAX: usize = 256;
/// Longest wait for one response.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest pause between retries.
pub(super) const RETRY_MAX: Duration = Duration::from_secs(5);

/// Why a report was not delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReportError {
    #[error("the control plane refuses the report")]
    Refused,
    #[error("the node is stopping")]
    Stopping,
}

/// A response after which the reports are sent again.
#[derive(Debug, thiserror::Error)]
#[error("the control plane answers {0}")]
pub(super) struct NotTaken(pub(super) StatusCode);

/// Accepts reports, to be sent. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Reporter(mpsc::Sender<QueuedReport>);

/// Sends the reports that wait.
#[derive(Debug)]
pub(crate) struct ReportSender {
    control_plane: ControlPlane,
    acceptance: Acceptance,
    attempts: Attempts,
    node: NodeId,
    incarnation: Incarnation,
    waiting: mpsc::Receiver<QueuedReport>,
    /// The number of the last report.
    number: u64,
}

#[derive(Debug)]
struct QueuedReport {
    report: Report,
    outcome: oneshot::Sender<Result<(), ReportError>>,
}

impl Reporter {
    /// Waits until the control plane has accepted the report, however long that takes.
    pub(crate) async fn deliver(&self, report: Report) -> Result<(), ReportError> {
        let (outcome, delivered) = oneshot::channel();
        let sent = self.0.send(QueuedReport { report, outcome }).await;
        sent.map_err(|_closed| ReportError::Stopping)?;
        delivered.await.unwrap_or(Err(ReportError::Stopping))
    }
}

impl ReportSender {
    pub(crate) fn new(
        control_plane: ControlPlane,
        acceptance: Acceptance,
        node: NodeId,
        incarnation: Incarnation,
    ) -> (Reporter, Self) {
        let (sender, waiting) = mpsc::channel(WAITING_MAX);
        let this = Self {
            attempts: control_plane.attempts("sending reports"),
            control_plane,
            acceptance,
            node,
            incarnation,
            waiting,
            number: 0,
        };
        (Reporter(sender), this)
    }

    /// Sends what is reported until `shutdown`.
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        shutdown.run_until_cancelled(self.send_all()).await;
    }

    async fn send_all(&mut self) {
        let mut waiting = Vec::new();
        while self
            .waiting
            .recv_many(&mut waiting, ReportBatch::REPORTS_MAX)
            .await
            > 0
        {
            let (reports, callers): (Vec<_>, Vec<_>) = waiting
                .drain(..)
                .map(|QueuedReport { report, outcome }| (report, outcome))
                .unzip();
            let batch = self.numbered(reports);
            let outcome = self.send(&batch).await;
            for caller in callers {
                // The caller may have stopped waiting.
                let _gone = caller.send(outcome);
            }
        }
    }

    fn numbered(&mut self, reports: Vec<Report>) -> ReportBatch {
        let reports = reports.into_iter().map(|report| {
            self.number += 1;
            NumberedReport {
                number: self.number,
                report,
            }
        });
        ReportBatch {
            reports: reports.collect(),
            node: self.node,
            incarnation: self.incarnation,
        }
    }

    /// Sends one batch until it is accepted. The control plane counts it once, however often it arrives.
    async fn send(&self, batch: &ReportBatch) -> Result<(), ReportError> {
        let mut pauses = pauses_up_to(RETRY_MAX);
        loop {
            // The usage that another cluster measures would replace the true one.
            self.acceptance.until(Verdict::is_member).await;
            let sent = self
                .control_plane
                .post("/internal/v1/reports", batch, RESPONSE_TIMEOUT);
            match sent.await.map(|response| response.status()) {
                Ok(status) if status.is_success() => {
                    self.attempts.note_success();
                    return Ok(());
                }
                Ok(status) if is_refusal(status) => {
                    error!(node = %self.node, %status, "the control plane refuses reports of this node");
                    return Err(ReportError::Refused);
                }
                Ok(status) => self.attempts.note_failure(&NotTaken(status)),
                Err(error) => self.attempts.note_failure(&error),
            }
            sleep(pauses.next_pause()).await;
        }
    }
}

/// Whether the same batch would be refused again. Other errors can pass: a control plane that does not accept
/// the signature gets the right key.
fn is_refusal(status: StatusCode) -> bool {
    matches!(
        status,
        StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE | StatusCode::UNPROCESSABLE_ENTITY
    )
}

#[cfg(test)]
mod tests;
#[cfg(test)]
pub(crate) use tests::channel;
