//! A device's connection over WebSocket (MQTT 5, 6: "Using WebSocket as a network transport").

pub(crate) mod forwarded;
mod frames;
mod request;

use std::fmt;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf as _, BufMut as _, BytesMut};
use ipnet::IpNet;
use tessera_frontend::{DeviceStream, Peer};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Control, Data, OpCode};
use tokio_util::io::{poll_read_buf, poll_write_buf};

use self::frames::{FrameReader, Input};
pub(crate) use self::request::WebSocketError;

/// How long the handshake may take.
pub(crate) const HANDSHAKE_MAX: Duration = Duration::from_secs(10);
/// Bytes that are read at once.
const READ_BYTES: usize = 16 * 1024;
/// Bytes of one message of the server.
const FRAME_BYTES_MAX: usize = 64 * 1024;

/// A WebSocket connection after its handshake. While it is idle, it has no buffers.
pub(crate) struct WebSocketDevice<S> {
    stream: S,
    frames: FrameReader,
    /// Bytes of the client that `frames` has not read.
    unread: BytesMut,
    /// Frames that the network has not taken.
    unwritten: BytesMut,
    /// The answer to the last ping, until `unwritten` is empty. So answers that the client does not read do not pile up.
    pong: Option<Box<[u8]>>,
    /// A wrong frame has followed bytes that the last read returned. The next read fails.
    fault: Option<CloseCode>,
    /// The last read found something, so there may be more in memory.
    may_have_input: bool,
    /// A close frame was written: nothing may follow it, and nothing more is read.
    is_closed: bool,
}

impl<S: DeviceStream> WebSocketDevice<S> {
    /// Answers the client's request. Not cancel safe: the connection is to be dropped then.
    ///
    /// Unless `proxies` is empty, the connection is from one of them, and the request must name the device's address.
    pub(crate) async fn accept(
        mut stream: S,
        peer: &mut Peer,
        proxies: &[IpNet],
    ) -> Result<Self, WebSocketError> {
        let rest = request::answer(&mut stream, peer, proxies).await?;
        Ok(Self {
            stream,
            frames: FrameReader::default(),
            unread: BytesMut::from(&rest[..]),
            unwritten: BytesMut::new(),
            pong: None,
            fault: None,
            may_have_input: true,
            is_closed: false,
        })
    }
}

impl<S> fmt::Debug for WebSocketDevice<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebSocketDevice").finish_non_exhaustive()
    }
}

impl<S: DeviceStream> DeviceStream for WebSocketDevice<S> {
    fn has_buffered_input(&self) -> bool {
        self.may_have_input
    }

    fn has_buffered_output(&self) -> bool {
        !self.unwritten.is_empty() || self.pong.is_some() || self.stream.has_buffered_output()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        self.stream.poll_network_ready(cx, interest)
    }
}

impl<S: DeviceStream> WebSocketDevice<S> {
    /// Fills `buffer` with bytes of MQTT, as far as there are some. It stays empty at the end of the connection.
    fn poll_data(
        &mut self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let room = buffer.remaining();
        while !self.is_closed && buffer.remaining() > 0 {
            match self.fault.map_or_else(|| self.read_frames(buffer), Err) {
                Ok(true) => {}
                Ok(false) if buffer.remaining() < room => break,
                Ok(false) if ready!(self.poll_fill(cx))? == 0 => break,
                Ok(false) => {}
                // A read that fails returns no bytes, and those before the wrong frame must not be lost.
                Err(code) if buffer.remaining() < room => {
                    self.fault = Some(code);
                    break;
                }
                Err(code) => {
                    self.close_with(Some(code));
                    // Whoever reads ends the connection now, so the client is told as far as the network takes it.
                    let _told = Pin::new(&mut *self).poll_flush(cx);
                    let text = format!("a wrong WebSocket frame, closed with {code}");
                    return Poll::Ready(Err(io::Error::new(io::ErrorKind::InvalidData, text)));
                }
            }
        }
        Poll::Ready(Ok(()))
    }

    /// Handles the next bytes of `unread`. `false`: more are needed.
    fn read_frames(&mut self, buffer: &mut ReadBuf<'_>) -> Result<bool, CloseCode> {
        let Some((len, input)) = self.frames.read(&mut self.unread, buffer.remaining())? else {
            return Ok(false);
        };
        match input {
            Input::Data(bytes) => buffer.put_slice(bytes),
            Input::Ping(content) => self.pong = Some(content.into()),
            Input::Close(code) => self.close_with(code),
            Input::Skipped => {}
        }
        self.unread.advance(len);
        Ok(true)
    }

    /// Reads from the network into `unread`.
    fn poll_fill(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<usize>> {
        self.unread.reserve(READ_BYTES);
        poll_read_buf(Pin::new(&mut self.stream), cx, &mut self.unread)
    }

    fn close_with(&mut self, code: Option<CloseCode>) {
        if !std::mem::replace(&mut self.is_closed, true) {
            self.pong = None;
            let code = code.map(|code| u16::from(code).to_be_bytes());
            self.add_frame(
                OpCode::Control(Control::Close),
                code.as_ref().map_or(&[], |code| code),
            );
        }
    }

    fn add_frame(&mut self, opcode: OpCode, content: &[u8]) {
        let (header, len) = (
            FrameHeader {
                opcode,
                ..FrameHeader::default()
            },
            content.len() as u64,
        );
        self.unwritten.reserve(header.len(len) + content.len());
        // Writing to memory does not fail.
        header
            .format(len, &mut (&mut self.unwritten).writer())
            .unwrap_or_default();
        self.unwritten.extend_from_slice(content);
    }

    /// Gives the network all frames that wait.
    fn poll_write_frames(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            while !self.unwritten.is_empty() {
                if ready!(poll_write_buf(
                    Pin::new(&mut self.stream),
                    cx,
                    &mut self.unwritten
                ))? == 0
                {
                    return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
                }
            }
            self.unwritten = BytesMut::new();
            let Some(content) = self.pong.take() else {
                return Poll::Ready(Ok(()));
            };
            self.add_frame(OpCode::Control(Control::Pong), &content);
        }
    }
}

impl<S: DeviceStream> AsyncRead for WebSocketDevice<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = self.poll_data(cx, buffer);
        self.may_have_input = read.is_ready();
        if read.is_pending() && self.unread.is_empty() {
            self.unread = BytesMut::new();
        }
        read
    }
}

impl<S: DeviceStream> AsyncWrite for WebSocketDevice<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_write_frames(cx))?;
        if self.is_closed {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        let bytes = &bytes[..bytes.len().min(FRAME_BYTES_MAX)];
        self.add_frame(OpCode::Data(Data::Binary), bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_write_frames(cx))?;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    /// Says goodbye as WebSocket does, then closes what is below.
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.close_with(None);
        ready!(self.poll_write_frames(cx))?;
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
