//! The streams between nodes that carry forwarded connections, and what faults do to them.
//!
//! | fault | its streams |
//! |---|---|
//! | A process ends | are closed |
//! | A machine loses its power | are silent for ever, also after its next start |
//! | A cut, in either direction | are silent, and are reset when the cut ends |

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::NodeId;
use tokio::sync::mpsc;

use crate::devices::Recorder;
use crate::service::pipe::{self, CutHandle, ForwardingEnd, ServerEnd};

/// Bytes that may be on their way in each direction.
const STREAM_BYTES: usize = 4_000;
/// Streams that wait to be taken. More are refused.
const WAITING_MAX: usize = 1_024;
/// Both nodes must have given up a silent stream after this time.
pub(crate) const SILENCE_NOTICED_WITHIN: Duration = Duration::from_secs(5);

/// A new stream, and the node that has opened it.
type Arrival = (NodeId, ServerEnd);

/// All streams of a run.
#[derive(Debug)]
pub(crate) struct Streams {
    recorder: Recorder,
    listeners: Mutex<BTreeMap<NodeId, mpsc::Sender<Arrival>>>,
    open: Mutex<Vec<Stream>>,
}

#[derive(Debug)]
struct Stream {
    nodes: [NodeId; 2],
    handle: CutHandle,
}

impl Stream {
    /// Whether it is in use, and has an end at each of these nodes.
    fn ends_at(&self, nodes: &[NodeId]) -> bool {
        !self.handle.is_gone() && nodes.iter().all(|node| self.nodes.contains(node))
    }
}

impl Streams {
    pub(crate) fn new(recorder: Recorder) -> Self {
        Self {
            recorder,
            listeners: Mutex::default(),
            open: Mutex::default(),
        }
    }

    /// The streams that are opened to the present process of a node.
    pub(crate) fn listen(&self, node: NodeId) -> mpsc::Receiver<Arrival> {
        let (sender, arrivals) = mpsc::channel(WAITING_MAX);
        self.listeners.lock().insert(node, sender);
        arrivals
    }

    pub(crate) fn open(&self, from: NodeId, to: NodeId) -> io::Result<ForwardingEnd> {
        let (end, server) = pipe::connect(STREAM_BYTES);
        let (nodes, handle) = ([from, to], server.cut_handle());
        let listener = self.listeners.lock().get(&to).cloned();
        let sent = listener.and_then(|listener| listener.try_send((from, server)).ok());
        sent.ok_or(io::ErrorKind::ConnectionRefused)?;
        let mut open = self.open.lock();
        open.retain(|stream| !stream.handle.is_gone());
        open.push(Stream { nodes, handle });
        let recorder = self.recorder.clone();
        Ok(ForwardingEnd { end, recorder })
    }

    /// The process of a node has ended.
    pub(crate) fn disconnect(&self, node: NodeId) {
        self.listeners.lock().remove(&node);
        let open = self.open.lock();
        for stream in open.iter().filter(|stream| stream.ends_at(&[node])) {
            stream.handle.cut();
        }
    }

    pub(crate) fn cut_power(&self, node: NodeId) {
        self.silence(&[node]);
        self.open.lock().retain(|stream| !stream.ends_at(&[node]));
    }

    /// Silences the streams of one node, or those between two.
    pub(crate) fn silence(&self, nodes: &[NodeId]) {
        let open = self.open.lock();
        let affected = Vec::from_iter(open.iter().filter(|stream| stream.ends_at(nodes)));
        if !affected.is_empty() {
            // Until then, a device and its serving node may disagree on whether their connection has ended.
            self.recorder.cut_off_for(SILENCE_NOTICED_WITHIN);
        }
        affected.iter().for_each(|stream| stream.handle.silence());
    }

    /// The last cut between two nodes has ended.
    pub(crate) fn reset(&self, a: NodeId, b: NodeId) {
        let mut open = self.open.lock();
        for stream in open.extract_if(.., |stream| stream.ends_at(&[a, b])) {
            self.recorder.stream_breaks();
            stream.handle.reset();
        }
    }
}
