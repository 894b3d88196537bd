//! Moves frames between a stream and one end of a lane.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, ReadBuf};

use crate::calls::CloseReason;
use crate::served::CutOff;
use crate::wire::{Frame, FrameError, FrameReader, Hello, HelloError, WriteQueue};

/// Why a connection has ended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectionError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("the other node has closed the connection")]
    Closed,
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Hello(#[from] HelloError),
    #[error(transparent)]
    ClosedHere(#[from] CloseReason),
    #[error("the caller is cut off: {0}")]
    CutOff(#[from] CutOff),
    #[error("no connection within {0:?}")]
    TooSlow(std::time::Duration),
    #[error("the address of the node is not known")]
    NoAddress,
    #[error("a guest has got its answer")]
    Guest,
    #[error("the certificate does not belong to the node that the other end says it is")]
    OtherNode,
}

/// One end of a lane.
pub(crate) trait LaneEnd {
    fn handle_frame(&self, frame: Frame) -> Result<(), ConnectionError>;

    /// Moves the frames that are ready into `out`, which is empty. If there are none, the end wakes
    /// the task when there are some, or when the connection must be closed.
    fn poll_output(&self, cx: &Context<'_>, out: &mut WriteQueue) -> Result<(), ConnectionError>;
}

/// Counts the frames that a node has sent to others. All clones show the same number.
#[derive(Debug, Clone, Default)]
pub struct FrameCounter(Arc<AtomicU64>);

impl FrameCounter {
    /// The number since the link was started.
    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    fn count(&self, out: &mut WriteQueue) {
        self.0.fetch_add(out.take_frame_count(), Ordering::Relaxed);
    }
}

/// A stream of frames.
#[derive(Debug)]
pub(crate) struct Pump<S> {
    stream: S,
    reader: FrameReader,
    out: WriteQueue,
    sent: FrameCounter,
    must_flush: bool,
    /// Whether other tasks had their turn since this one was woken.
    has_yielded: bool,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Pump<S> {
    pub(crate) fn new(stream: S, body_bytes_max: usize, sent: FrameCounter) -> Self {
        Self {
            stream,
            reader: FrameReader::new(body_bytes_max),
            out: WriteQueue::default(),
            sent,
            must_flush: false,
            has_yielded: false,
        }
    }

    pub(crate) const fn stream(&self) -> &S {
        &self.stream
    }

    /// Changes the length of the longest request or answer.
    pub(crate) const fn allow(&mut self, body_bytes_max: usize) {
        self.reader.allow(body_bytes_max);
    }

    pub(crate) async fn write_hello(&mut self, hello: &Hello) -> Result<(), ConnectionError> {
        self.out.push(Frame::Hello(hello.encode()));
        self.sent.count(&mut self.out);
        while !self.out.is_empty() {
            let count = self.stream.write(self.out.chunk()).await?;
            self.out.advance(count);
        }
        Ok(self.stream.flush().await?)
    }

    pub(crate) async fn read_hello(&mut self) -> Result<Hello, ConnectionError> {
        loop {
            match self.reader.next_frame()? {
                Some(Frame::Hello(hello)) => return Ok(Hello::decode(&hello)?),
                Some(_other) => return Err(HelloError::Malformed.into()),
                None => {}
            }
            match self.stream.read(self.reader.space()).await? {
                0 => return Err(ConnectionError::Closed),
                count => self.reader.filled(count),
            }
        }
    }

    /// Returns when the connection must be closed.
    pub(crate) async fn run(mut self, end: &impl LaneEnd) -> ConnectionError {
        let ended = poll_fn(|cx| self.poll(cx, end)).await;
        let Err(error) = ended;
        // What the other end does with it is not our concern.
        drop(self.stream.shutdown().await);
        error
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
        end: &impl LaneEnd,
    ) -> Poll<Result<Infallible, ConnectionError>> {
        // Whoever wakes this task often has others behind it that will call, too. If they come first,
        // one write takes all their frames.
        self.has_yielded = !self.has_yielded;
        if self.has_yielded {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        loop {
            let has_written = self.write(cx, end)?;
            let has_read = self.read(cx, end)?;
            if !has_written && !has_read {
                return Poll::Pending;
            }
        }
    }

    /// Writes until nothing is left, or the stream takes no more. Returns whether it took anything.
    fn write(&mut self, cx: &mut Context<'_>, end: &impl LaneEnd) -> Result<bool, ConnectionError> {
        let mut has_written = false;
        loop {
            if self.out.is_empty() {
                end.poll_output(cx, &mut self.out)?;
            }
            if self.out.is_empty() {
                break;
            }
            self.sent.count(&mut self.out);
            match Pin::new(&mut self.stream).poll_write(cx, self.out.chunk())? {
                Poll::Ready(count) => self.out.advance(count),
                Poll::Pending => return Ok(has_written),
            }
            (has_written, self.must_flush) = (true, true);
        }
        if self.must_flush && Pin::new(&mut self.stream).poll_flush(cx)?.is_ready() {
            self.must_flush = false;
        }
        Ok(has_written)
    }

    /// Reads once. Returns whether there was anything.
    fn read(&mut self, cx: &mut Context<'_>, end: &impl LaneEnd) -> Result<bool, ConnectionError> {
        let Poll::Ready(count) = self.poll_read(cx)? else {
            return Ok(false);
        };
        if count == 0 {
            return Err(ConnectionError::Closed);
        }
        self.reader.filled(count);
        while let Some(frame) = self.reader.next_frame()? {
            end.handle_frame(frame)?;
        }
        Ok(true)
    }

    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<usize>> {
        let mut space = ReadBuf::new(self.reader.space());
        ready!(Pin::new(&mut self.stream).poll_read(cx, &mut space))?;
        Poll::Ready(Ok(space.filled().len()))
    }
}
