//! Receives the configuration from the control plane, and acknowledges what was applied.
//!
//! Without the control plane the last good configuration stays in use, and this loop connects again and again,
//! with growing pauses.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use reqwest::StatusCode;
use tessera_config::{Config, Progress, PushRefused, PushStream};
use tessera_tenancy::{ClusterLevel, ConfigReport, Frame, Incarnation, NodeId};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::endpoint::tls_problem;
use super::lost_changes::LostChangesError;
use super::pauses_up_to;
use super::{Attempts, ControlPlane, RequestError, Response, nonce};
use crate::config_gate::ConfigGate;

/// A stream without data for this long has failed: the control plane sends something every second.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// Longest pause between retries.
const RETRY_MAX: Duration = Duration::from_secs(2);
/// Longest wait for a connection to the control plane.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Longest wait for the response to an acknowledgement.
const ACKNOWLEDGE_TIMEOUT: Duration = Duration::from_secs(2);
/// Lines that are read while others are applied.
const LINES_AHEAD: usize = 4;
/// Lines that have waited share one write to the disk, until they have this many bytes. Applying needs many times that in memory.
const BYTES_PER_WRITE: usize = 256 * 1024;

/// A stream runs until it fails.
type StreamFailure = Result<Infallible, PushStreamError>;

/// Why a stream ended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PushStreamError {
    #[error("control plane not reachable: {0}")]
    Request(#[from] RequestError),
    #[error("control plane answered {0}")]
    Status(StatusCode),
    #[error("the stream ended")]
    Ended,
    #[error("another node has brought newer changes than the stream")]
    Overtaken,
    #[error("the stream was silent for {SILENCE_MAX:?}")]
    Silent,
    #[error("a line longer than {} bytes", Frame::LINE_BYTES_MAX)]
    LineTooLong,
    #[error("a line that is not UTF-8")]
    LineNotText,
    #[error("push refused: {0}")]
    Refused(#[from] PushRefused),
    #[error("the database has got back the changes that it had lost")]
    GivenBack,
    #[error("the database has lost changes, and cannot get them back: {0}")]
    NotGivenBack(#[from] LostChangesError),
    #[error("no random bytes: {0}")]
    Random(getrandom::Error),
    #[error("applying was interrupted: {0}")]
    Apply(tokio::task::JoinError),
}

/// Follows the stream of changes, applies them to the configuration, and acknowledges them.
#[derive(Debug)]
pub(crate) struct PushClient {
    control_plane: ControlPlane,
    node: NodeId,
    incarnation: Incarnation,
    level_max: ClusterLevel,
    config: Config,
    /// Acknowledgements sent so far.
    reports: u64,
    problem: PushProblem,
    gate: ConfigGate,
    streams: Attempts,
    acknowledgements: Attempts,
}

/// Why the node refuses what the control plane sends, as a text for operators. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct PushProblem(Arc<watch::Sender<Option<String>>>);

impl PushClient {
    pub(crate) fn new(
        control_plane: &ControlPlane,
        node: NodeId,
        incarnation: Incarnation,
        level_max: ClusterLevel,
        config: Config,
    ) -> Result<Self, reqwest::Error> {
        Ok(Self {
            control_plane: control_plane.with_connect_timeout(CONNECT_TIMEOUT)?,
            node,
            incarnation,
            level_max,
            config,
            reports: 0,
            problem: PushProblem::default(),
            gate: ConfigGate::default(),
            streams: control_plane.attempts("receiving the configuration"),
            acknowledgements: control_plane.attempts("acknowledging the configuration"),
        })
    }

    /// Shows others why a new configuration is refused.
    pub(crate) fn problem(&self) -> PushProblem {
        self.problem.clone()
    }

    /// The control plane that it follows.
    pub(crate) fn control_plane(&self) -> ControlPlane {
        self.control_plane.clone()
    }

    /// The gate that this client opens when it has all that the control plane has.
    pub(crate) fn gate(&self) -> ConfigGate {
        self.gate.clone()
    }

    /// Runs until `shutdown`, or until the configuration's disk fails. Then it cancels `failed`, and the
    /// process must end.
    pub(crate) async fn run(mut self, shutdown: CancellationToken, failed: CancellationToken) {
        let (mut pauses, mut has_given_back) = (pauses_up_to(RETRY_MAX), false);
        loop {
            let before = self.config.history_point();
            let outcome = tokio::select! {
                () = shutdown.cancelled() => return,
                outcome = self.follow(has_given_back) => outcome,
            };
            let Err(error) = outcome;
            // This holds for one stream only, because the database may be restored again.
            has_given_back = matches!(error, PushStreamError::GivenBack);
            if has_given_back || self.config.history_point() != before {
                pauses.reset();
            }
            self.note(&error);
            if matches!(&error, PushStreamError::Refused(refused) if refused.is_fatal()) {
                failed.cancel();
                return;
            }
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = sleep(pauses.next_pause()) => {}
            }
        }
    }

    /// Logs why the stream ended. A problem that an operator must solve is logged as a warning, once.
    fn note(&self, error: &PushStreamError) {
        if let PushStreamError::Request(RequestError::Http(http)) = error
            && let Some(problem) = tls_problem(http)
        {
            return self.warn_once(format!("no TLS with the control plane: {problem}"));
        }
        match error {
            PushStreamError::Refused(refused) => self.warn_once(refused.to_string()),
            PushStreamError::GivenBack => {}
            PushStreamError::NotGivenBack(_) => self.warn_once(error.to_string()),
            PushStreamError::Status(status) if status.is_client_error() => {
                self.warn_once(error.to_string());
            }
            PushStreamError::Request(_)
            | PushStreamError::Overtaken
            | PushStreamError::Status(_)
            | PushStreamError::Ended
            | PushStreamError::Silent
            | PushStreamError::LineTooLong
            | PushStreamError::LineNotText
            | PushStreamError::Random(_)
            | PushStreamError::Apply(_) => self.streams.note_failure(error),
        }
    }

    fn warn_once(&self, problem: String) {
        if self.problem.set(Some(problem.clone())) {
            warn!(node = %self.node, problem, "a new configuration is refused; the last one stays in use");
        }
    }

    /// One stream, from its request to its end.
    async fn follow(&mut self, has_given_back: bool) -> StreamFailure {
        let nonce = nonce().map_err(PushStreamError::Random)?;
        // A control plane that does not answer must not keep this node from asking its peers.
        let asked_at = self.config.history_point();
        let response = self.open(&nonce).await?;
        let turn = self.gate.writer_turn().await;
        if self.config.history_point() != asked_at {
            return Err(PushStreamError::Overtaken);
        }
        let mut stream = PushStream::new(&self.config, self.control_plane.key.clone(), nonce);
        if !has_given_back && !self.config.is_partial() {
            stream.keep_lost_changes();
        }
        let (mut received, mut reader) = spawn_reader(response);
        self.acknowledge().await;
        loop {
            let lines = tokio::select! {
                lines = next_lines(&mut received) => lines,
                () = turn.until_dismissed() => return Err(PushStreamError::Overtaken),
            };
            let Some(lines) = lines else {
                let end = reader.join_next().await.ok_or(PushStreamError::Ended)?;
                return end.map_err(PushStreamError::Apply)?;
            };
            let (back, outcome) = apply_lines(stream, lines).await?;
            stream = back;
            if outcome == Err(PushRefused::LostChanges) {
                drop((received, reader));
                // It keeps its turn, so no peer's configuration replaces what it gives back.
                let count = self.control_plane.give_back(&self.config).await?;
                warn!(node = %self.node, count, "the database had lost changes of logins, and has got them back");
                return Err(PushStreamError::GivenBack);
            }
            let progress = outcome?;
            self.streams.note_success();
            if progress.same_history && self.config.position().1 >= progress.head {
                turn.note_pushed();
            }
            let solved = progress.same_history && self.problem.set(None);
            if solved {
                warn!(node = %self.node, "new configurations are taken again");
            }
            if let Some(revision) = progress.applied {
                info!(node = %self.node, %revision, "configuration applied");
            }
            if solved || progress.applied.is_some() {
                self.acknowledge().await;
            }
        }
    }

    async fn open(&self, nonce: &str) -> Result<Response, PushStreamError> {
        let (timeline, revision) = self.config.position();
        let text = |id: Option<String>| id.unwrap_or_default();
        let path = format!(
            "/internal/v1/push?node={}&incarnation={}&nonce={nonce}&timeline={}&after={revision}&change={}",
            self.node,
            self.incarnation,
            text(timeline.map(|id| id.to_string())),
            text(self.config.history_point().change.map(|id| id.to_string())),
        );
        let request = self.control_plane.get(&path);
        let response = tokio::time::timeout(SILENCE_MAX, request)
            .await
            .map_err(|_elapsed| PushStreamError::Silent)??;
        if response.status() != StatusCode::OK {
            return Err(PushStreamError::Status(response.status()));
        }
        Ok(response)
    }

    /// Tells the control plane what is applied. If an acknowledgement is lost, the next one replaces it.
    async fn acknowledge(&mut self) {
        self.reports += 1;
        let (timeline, revision) = self.config.position();
        let report = ConfigReport {
            node: self.node,
            incarnation: self.incarnation,
            number: Some(self.reports),
            timeline,
            revision,
            change: self.config.history_point().change,
            problem: self.problem.get(),
            level_max: Some(self.level_max),
        };
        let path = "/internal/v1/push/applied";
        let sent = self
            .control_plane
            .post(path, &report, ACKNOWLEDGE_TIMEOUT)
            .await;
        match sent {
            Ok(_response) => self.acknowledgements.note_success(),
            Err(error) => self.acknowledgements.note_failure(&error),
        }
    }
}

impl PushProblem {
    /// The problem at this moment.
    pub(crate) fn get(&self) -> Option<String> {
        self.0.borrow().clone()
    }

    /// Returns whether the problem has changed.
    fn set(&self, problem: Option<String>) -> bool {
        let problem =
            problem.map(|text| text.chars().take(ConfigReport::PROBLEM_LEN_MAX).collect());
        self.0.send_if_modified(|known| {
            let other = *known != problem;
            *known = problem;
            other
        })
    }
}

/// Reads lines in a task, which ends when its set is dropped.
fn spawn_reader(response: Response) -> (mpsc::Receiver<String>, JoinSet<StreamFailure>) {
    let ((lines, received), mut reader) = (mpsc::channel(LINES_AHEAD), JoinSet::new());
    reader.spawn(read_lines(response, lines));
    (received, reader)
}

async fn read_lines(mut response: Response, lines: mpsc::Sender<String>) -> StreamFailure {
    let mut pending = Vec::new();
    loop {
        let chunk = tokio::time::timeout(SILENCE_MAX, response.chunk())
            .await
            .map_err(|_elapsed| PushStreamError::Silent)??
            .ok_or(PushStreamError::Ended)?;
        pending.extend_from_slice(&chunk);
        // Otherwise a long line would be searched again with each of its chunks.
        if !chunk.contains(&b'\n') && pending.len() <= Frame::LINE_BYTES_MAX {
            continue;
        }
        while let Some(line) = take_line(&mut pending)? {
            lines
                .send(line)
                .await
                .map_err(|_closed| PushStreamError::Ended)?;
        }
    }
}

/// The lines for one write: the next one, and some that have arrived already. `None`: the reader has ended.
async fn next_lines(received: &mut mpsc::Receiver<String>) -> Option<Vec<String>> {
    let mut lines = vec![received.recv().await?];
    while lines.iter().map(String::len).sum::<usize>() < BYTES_PER_WRITE
        && lines.len() <= LINES_AHEAD
        && let Ok(line) = received.try_recv()
    {
        lines.push(line);
    }
    Some(lines)
}

/// Applying writes to the disk and waits for it, so it runs on a thread for blocking work.
async fn apply_lines(
    mut stream: PushStream,
    lines: Vec<String>,
) -> Result<(PushStream, Result<Progress, PushRefused>), PushStreamError> {
    tokio::task::spawn_blocking(move || {
        let outcome = stream.handle_lines(lines.iter().map(String::as_str));
        (stream, outcome)
    })
    .await
    .map_err(PushStreamError::Apply)
}

/// The first whole line of `pending`, without its line feed.
fn take_line(pending: &mut Vec<u8>) -> Result<Option<String>, PushStreamError> {
    let Some(end) = pending.iter().position(|byte| *byte == b'\n') else {
        if pending.len() > Frame::LINE_BYTES_MAX {
            return Err(PushStreamError::LineTooLong);
        }
        return Ok(None);
    };
    let rest = pending.split_off(end + 1);
    let mut line = std::mem::replace(pending, rest);
    line.pop();
    String::from_utf8(line)
        .map(Some)
        .map_err(|_not_utf8| PushStreamError::LineNotText)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn lines_that_have_waited_share_a_write_until_it_is_full() {
        let half = BYTES_PER_WRITE / 2;
        let (lines, mut received) = mpsc::channel(16);
        for len in [BYTES_PER_WRITE, half, half, 1, 1, 1, 1, 1, 1] {
            lines.try_send("x".repeat(len)).unwrap();
        }
        drop(lines);
        let mut counts = Vec::new();
        while let Some(lines) = next_lines(&mut received).await {
            counts.push(lines.len());
        }
        assert_eq!(counts, [1, 2, LINES_AHEAD + 1, 1]);
    }

    #[test]
    fn lines_come_out_one_by_one() {
        let mut pending = b"one\ntwo\nthr".to_vec();
        assert_eq!(take_line(&mut pending).unwrap().as_deref(), Some("one"));
        assert_eq!(take_line(&mut pending).unwrap().as_deref(), Some("two"));
        assert_eq!(take_line(&mut pending).unwrap(), None);
        pending.extend_from_slice(b"ee\n");
        assert_eq!(take_line(&mut pending).unwrap().as_deref(), Some("three"));
    }

    #[test]
    fn a_line_without_end_is_bounded() {
        let mut pending = vec![b'x'; Frame::LINE_BYTES_MAX + 1];
        assert!(matches!(
            take_line(&mut pending),
            Err(PushStreamError::LineTooLong)
        ));
    }
}
