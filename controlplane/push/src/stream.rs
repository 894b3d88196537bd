//! Writes one node's stream: hello, perhaps a snapshot, then changes and heartbeats until it ends.

use std::time::Duration;

use tessera_tenancy::{
    Change, ChangeBatch, EncodedBody, Frame, FrameKey, FrameUse, HistoryPoint, Incarnation, NodeId,
    Revision, SignedFrame, TimelineId, divide_into_frames,
};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::hub::Hub;
use crate::plan::Start;
use crate::sealing::StreamSealer;
use crate::source::{Head, PushSource, SnapshotSource};

/// How often a stream without changes sends a heartbeat.
pub const HEARTBEAT_EVERY: Duration = Duration::from_secs(1);
/// Lines that wait for a slow node.
pub const LINES_WAITING_MAX: usize = 4;
/// How long a stream waits for a slow node to take a line.
pub const SLOW_NODE_TIMEOUT: Duration = Duration::from_secs(10);
/// Entries that one read of a snapshot asks for.
const PAGE: usize = Frame::CHANGES_MAX;
/// Revisions that one read of changes asks for. It is enough for a whole import.
const REVISIONS_PER_READ: usize = 4 * Frame::CHANGES_MAX;
/// Pages of a snapshot that wait to be sent.
const PAGES_AHEAD: usize = 2;

/// What a node asks for.
#[derive(Debug, Clone)]
pub struct StreamRequest {
    /// Which node.
    pub node: NodeId,
    /// Which start of its process.
    pub incarnation: Incarnation,
    /// The node's random text, which stands in each frame of this stream.
    pub nonce: String,
    /// The database whose changes it gets.
    pub timeline: TimelineId,
    /// What comes first.
    pub start: Start,
}

/// Why a stream ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StreamEnd {
    /// The node closed it.
    Closed,
    /// The node took no line for [`SLOW_NODE_TIMEOUT`].
    SlowNode,
    /// The database does not have the last change that was sent: it was pruned, or the database was
    /// restored, or another server took its place. Asking again gives a snapshot.
    Gap,
    /// A snapshot could not be read to its end.
    SourceFailed,
}

/// What became of reading and sending changes.
enum Sent {
    /// Some were sent.
    Changes,
    /// There are none.
    Nothing,
    /// The database does not answer now.
    NoAnswer,
}

/// Serves one stream until it ends. What is written goes to `lines`, a
/// line feed included.
pub async fn serve_stream<S: PushSource>(
    source: &S,
    hub: &Hub,
    key: FrameKey,
    request: StreamRequest,
    lines: mpsc::Sender<String>,
) -> StreamEnd {
    let head = hub.watch_head();
    let mut stream = Stream {
        source,
        hub,
        sealer: StreamSealer::new(key, request.nonce.clone()),
        request,
        lines,
        last_sent: HistoryPoint::START,
    };
    match stream.run(head).await {
        Ok(never) => match never {},
        Err(end) => end,
    }
}

/// A stream runs until it ends.
enum Never {}

struct Stream<'a, S> {
    source: &'a S,
    hub: &'a Hub,
    sealer: StreamSealer,
    request: StreamRequest,
    lines: mpsc::Sender<String>,
    /// The last change that was sent.
    last_sent: HistoryPoint,
}

impl<S: PushSource> Stream<'_, S> {
    async fn run(&mut self, mut head: watch::Receiver<Head>) -> Result<Never, StreamEnd> {
        if let Start::ChangesAfter(after) = self.request.start {
            self.last_sent = after;
        }
        let hello = Frame::Hello {
            timeline: self.request.timeline,
            head: self.newest(),
        };
        self.write(hello).await?;
        if let Start::Snapshot { other_history } = self.request.start {
            self.send_snapshot(other_history).await?;
        }
        loop {
            let now = *head.borrow_and_update();
            let sent = if now.newest == self.last_sent {
                Sent::Nothing
            } else {
                self.send_changes().await?
            };
            match sent {
                Sent::Changes => {}
                Sent::Nothing => self.wait_for_changes(&mut head, false).await?,
                Sent::NoAnswer => self.wait_for_changes(&mut head, true).await?,
            }
        }
    }

    /// Waits for changes, and sends a heartbeat if there are none.
    async fn wait_for_changes(
        &mut self,
        head: &mut watch::Receiver<Head>,
        no_answer: bool,
    ) -> Result<(), StreamEnd> {
        let news = async {
            if no_answer {
                // There are changes already, but the database does not answer: ask it again later.
                std::future::pending().await
            } else {
                head.changed().await
            }
        };
        tokio::select! {
            changed = timeout(HEARTBEAT_EVERY, news) => match changed {
                Ok(_) => Ok(()),
                Err(_) => {
                    let head = self.newest();
                    self.write(Frame::Heartbeat { head }).await
                }
            },
            () = self.lines.closed() => Err(StreamEnd::Closed),
        }
    }

    async fn send_changes(&mut self) -> Result<Sent, StreamEnd> {
        let batches = match self
            .source
            .changes_after(self.last_sent, REVISIONS_PER_READ)
            .await
        {
            Ok(batches) => batches,
            Err(error) => {
                tracing::debug!(%error, node = %self.request.node, "no changes to push now");
                return Ok(Sent::NoAnswer);
            }
        };
        let batches = batches.ok_or(StreamEnd::Gap)?;
        if batches.is_empty() {
            return Ok(Sent::Nothing);
        }
        let mut revision = self.last_sent.revision;
        for change in batches.iter().flat_map(|batch| &batch.changes) {
            if change.revision != revision.next() {
                return Err(StreamEnd::Gap);
            }
            revision = change.revision;
        }
        // A batch is never divided, so that a node's last change is always one that the database has a row of.
        let use_of = |batch: &ChangeBatch| FrameUse::of(batch.changes.iter().map(|one| &one.body));
        for frame in divide_into_frames(batches, use_of) {
            let id = frame.last().map(|batch| batch.id);
            let changes = Vec::from_iter(frame.into_iter().flat_map(|batch| batch.changes));
            self.last_sent = HistoryPoint {
                revision: changes.last().ok_or(StreamEnd::Gap)?.revision,
                change: id,
            };
            let line = self.sealer.seal_changes(changes, id);
            self.send(line).await?;
        }
        Ok(Sent::Changes)
    }

    async fn send_snapshot(&mut self, other_history: bool) -> Result<(), StreamEnd> {
        // A node that waits long for its turn connects again. Its former streams must not pile up meanwhile.
        let snapshot = tokio::select! {
            snapshot = self.source.snapshot() => snapshot.map_err(|error| self.failed(&error))?,
            () = self.lines.closed() => return Err(StreamEnd::Closed),
        };
        let head = snapshot.head();
        if head.timeline != self.request.timeline {
            return Err(StreamEnd::Gap);
        }
        let HistoryPoint { revision, change } = head.newest;
        let begin = Frame::SnapshotBegin {
            revision,
            other_history,
            empty_allowed: head.empty_allowed,
        };
        self.write(begin).await?;
        let (mut pages, _reader) = read_ahead(snapshot);
        loop {
            // A reader that ends without an empty page has panicked. The node must not take what it has for complete.
            let page = pages.recv().await.ok_or(StreamEnd::SourceFailed)?;
            let page = page.map_err(|error| self.failed(&error))?;
            if page.is_empty() {
                break;
            }
            let page = Vec::from_iter(page.iter().map(Change::encode));
            for frame in divide_into_frames(page, |change| FrameUse::of([&change.body])) {
                let line = self.sealer.seal_changes(frame, None);
                self.send(line).await?;
            }
        }
        self.last_sent = head.newest;
        let last = change;
        self.write(Frame::SnapshotEnd { revision, last }).await
    }

    /// The newest revision that is known.
    fn newest(&self) -> Revision {
        self.hub.head().newest.revision.max(self.last_sent.revision)
    }

    fn failed(&self, error: &S::Error) -> StreamEnd {
        tracing::warn!(%error, node = %self.request.node, "a snapshot could not be read");
        StreamEnd::SourceFailed
    }

    async fn write(&mut self, frame: Frame<EncodedBody>) -> Result<(), StreamEnd> {
        let line = self.sealer.seal(frame);
        self.send(line).await
    }

    async fn send(&self, line: SignedFrame) -> Result<(), StreamEnd> {
        let line = [line.as_line(), "\n"].concat();
        match timeout(SLOW_NODE_TIMEOUT, self.lines.send(line)).await {
            Ok(Ok(())) => {
                self.hub
                    .note_streamed(self.request.node, self.request.incarnation);
                Ok(())
            }
            Ok(Err(_)) => Err(StreamEnd::Closed),
            Err(_) => Err(StreamEnd::SlowNode),
        }
    }
}

/// The pages of a snapshot, up to an empty one or an error.
type Pages<E> = mpsc::Receiver<Result<Vec<Change>, E>>;

/// Reads the next pages while earlier ones are signed and sent, because a new node waits for all of them. The reader ends
/// when its set is dropped.
fn read_ahead<S: SnapshotSource>(mut snapshot: S) -> (Pages<S::Error>, JoinSet<()>) {
    let ((sender, pages), mut reader) = (mpsc::channel(PAGES_AHEAD), JoinSet::new());
    reader.spawn(async move {
        loop {
            let page = snapshot.next_page(PAGE).await;
            let has_more = page.as_ref().is_ok_and(|page| !page.is_empty());
            if sender.send(page).await.is_err() || !has_more {
                return;
            }
        }
    });
    (pages, reader)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{LINE, Memory, changes, head, point};
    use tessera_tenancy::PushEnvelope;
    use tokio::task::JoinHandle;

    const KEY: [u8; 32] = [3; 32];
    const ALL: Start = Start::Snapshot {
        other_history: false,
    };

    struct Rig {
        memory: Memory,
        hub: Hub,
        lines: mpsc::Receiver<String>,
        task: JoinHandle<StreamEnd>,
    }

    impl Rig {
        /// A database with these changes, of which the last one is the head.
        fn new(revisions: &[u64], start: Start) -> Self {
            let memory = Memory::new(revisions);
            let hub = Hub::new(head(revisions.last().copied().unwrap_or_default()));
            let (sender, lines) = mpsc::channel(LINES_WAITING_MAX);
            let request = StreamRequest {
                node: NodeId(7),
                incarnation: Incarnation(1),
                nonce: "n".into(),
                timeline: LINE,
                start,
            };
            let (source, shared) = (memory.clone(), hub.clone());
            let task = tokio::spawn(async move {
                let key = FrameKey::from_bytes(KEY);
                serve_stream(&source, &shared, key, request, sender).await
            });
            Self {
                memory,
                hub,
                lines,
                task,
            }
        }

        async fn frame(&mut self) -> Frame {
            let line = self.lines.recv().await.unwrap();
            let envelope: PushEnvelope = FrameKey::from_bytes(KEY)
                .open(line.strip_suffix('\n').unwrap())
                .unwrap();
            envelope.frame
        }
    }

    fn sent(revisions: &[u64]) -> Frame {
        Frame::Changes {
            changes: changes(revisions),
            last: point(*revisions.last().unwrap()).change,
        }
    }

    #[tokio::test]
    async fn a_snapshot_is_followed_by_what_changed_since() {
        let mut rig = Rig::new(&[1, 2], ALL);
        let revision = Revision(2);
        for expected in [
            Frame::Hello {
                timeline: LINE,
                head: revision,
            },
            Frame::SnapshotBegin {
                revision,
                other_history: false,
                empty_allowed: false,
            },
            Frame::Changes {
                changes: changes(&[1, 2]),
                last: None,
            },
            Frame::SnapshotEnd {
                revision,
                last: point(2).change,
            },
        ] {
            assert_eq!(rig.frame().await, expected);
        }
        rig.memory.keep(&[1, 2, 3]);
        rig.hub.note_commit(point(3));
        assert_eq!(rig.frame().await, sent(&[3]));
        let nodes = rig.hub.nodes();
        assert_eq!(nodes[0].node, NodeId(7), "it takes lines, so it lives");
    }

    #[tokio::test]
    async fn a_gap_ends_the_stream() {
        let mut rig = Rig::new(&[1, 2, 4], Start::ChangesAfter(point(2)));
        assert!(matches!(rig.frame().await, Frame::Hello { .. }));
        assert_eq!(rig.task.await.unwrap(), StreamEnd::Gap);
    }

    #[tokio::test]
    async fn a_silent_source_leaves_the_heart_beating() {
        let mut rig = Rig::new(&[2], Start::ChangesAfter(point(2)));
        assert!(matches!(rig.frame().await, Frame::Hello { .. }));
        rig.memory.hush();
        rig.hub.note_commit(point(3));
        assert_eq!(rig.frame().await, Frame::Heartbeat { head: Revision(3) });
        rig.memory.keep(&[2, 3]);
        // The stream may have asked once more just before the source answered again.
        let mut frame = rig.frame().await;
        if matches!(frame, Frame::Heartbeat { .. }) {
            frame = rig.frame().await;
        }
        assert_eq!(frame, sent(&[3]));
    }

    #[tokio::test]
    async fn a_database_that_lost_what_was_told_ends_the_stream() {
        for (now, newest) in [(&[1][..], point(1)), (&[1, 2, 3], point(3))] {
            let mut rig = Rig::new(&[1, 2], Start::ChangesAfter(point(2)));
            assert!(matches!(rig.frame().await, Frame::Hello { .. }));
            // The same revisions, but other changes.
            rig.memory.keep_others(now);
            let mut read = head(0);
            read.newest = newest;
            rig.hub.update_head(&rig.hub.head(), read);
            assert_eq!(rig.task.await.unwrap(), StreamEnd::Gap);
        }
    }

    #[tokio::test]
    async fn a_head_that_is_read_late_disturbs_nobody() {
        let mut rig = Rig::new(&[1, 2, 3], Start::ChangesAfter(point(1)));
        assert!(matches!(rig.frame().await, Frame::Hello { .. }));
        assert_eq!(rig.frame().await, sent(&[2, 3]));
        rig.hub.update_head(&rig.hub.head(), head(2));
        assert_eq!(rig.frame().await, Frame::Heartbeat { head: Revision(3) });
    }

    #[tokio::test]
    async fn a_closed_connection_ends_the_stream() {
        let rig = Rig::new(&[2], Start::ChangesAfter(point(2)));
        drop(rig.lines);
        assert_eq!(rig.task.await.unwrap(), StreamEnd::Closed);
    }
}
