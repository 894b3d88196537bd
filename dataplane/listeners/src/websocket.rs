//! A device's connection over WebSocket (MQTT 5, 6: "Using WebSocket as a network transport").

mod forwarded;
mod request;

use std::fmt;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, Bytes};
use futures_util::{Sink as _, Stream as _};
use ipnet::IpNet;
use tessera_frontend::{DeviceStream, Peer};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

pub(crate) use self::request::WebSocketError;

/// Bytes of one message of a client. MQTT packets may be spread over messages, and share one.
const MESSAGE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Bytes that are read at once: each connection has a buffer of this size.
const READ_BYTES: usize = 4 * 1024;
/// Bytes of one message of the server.
const FRAME_BYTES_MAX: usize = 64 * 1024;
/// Bytes that may wait for the network: one message, and answers to pings of a client that does not read them. If there
/// is no room, only the last ping is answered.
const OUTPUT_BYTES_MAX: usize = 2 * FRAME_BYTES_MAX;

/// A WebSocket connection after its handshake.
pub(crate) struct WebSocketDevice<S> {
    socket: WebSocketStream<S>,
    /// What was not read yet of the last message.
    unread: Bytes,
    /// The last read found something, so there may be more in memory.
    may_have_input: bool,
    /// Something was written since the last flush.
    has_output: bool,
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
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BYTES)
            .write_buffer_size(0)
            .max_write_buffer_size(OUTPUT_BYTES_MAX)
            .max_message_size(Some(MESSAGE_BYTES_MAX))
            .max_frame_size(Some(MESSAGE_BYTES_MAX));
        let socket = WebSocketStream::from_partially_read(stream, rest, Role::Server, Some(config));
        Ok(Self {
            socket: socket.await,
            unread: Bytes::new(),
            may_have_input: true,
            has_output: false,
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
        self.has_output || self.socket.get_ref().has_buffered_output()
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        self.socket.get_ref().poll_network_ready(cx, interest)
    }
}

impl<S: DeviceStream> WebSocketDevice<S> {
    /// The next bytes of MQTT; none at the end.
    fn poll_message(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Bytes>> {
        loop {
            let message = match ready!(Pin::new(&mut self.socket).poll_next(cx)) {
                Some(Ok(message)) => message,
                Some(Err(error)) => {
                    if let Some(code) = close_code(&error) {
                        self.close_with(code, cx);
                    }
                    return Poll::Ready(Err(into_io(error)));
                }
                None => return Poll::Ready(Ok(Bytes::new())),
            };
            match message {
                Message::Binary(bytes) if bytes.is_empty() => {}
                Message::Binary(bytes) => return Poll::Ready(Ok(bytes)),
                // The library has put the answer in line.
                Message::Ping(_) => self.has_output = true,
                Message::Pong(_) | Message::Frame(_) => {}
                Message::Close(_) => {
                    self.has_output = true;
                    return Poll::Ready(Ok(Bytes::new()));
                }
                Message::Text(_) => {
                    self.close_with(CloseCode::Unsupported, cx);
                    let text = "a WebSocket message of text: MQTT needs binary ones";
                    return Poll::Ready(Err(io::Error::new(io::ErrorKind::InvalidData, text)));
                }
            }
        }
    }

    /// Tells the client why the connection ends, as far as the network takes it now.
    fn close_with(&mut self, code: CloseCode, cx: &mut Context<'_>) {
        let reason = "".into();
        let close = Message::Close(Some(CloseFrame { code, reason }));
        if Pin::new(&mut self.socket).start_send(close).is_ok() {
            // Whoever reads ends the connection now, whatever this returns.
            let _told = Pin::new(&mut self.socket).poll_flush(cx);
        }
    }
}

/// What a client is told that has sent a wrong frame. None: there is nobody to tell.
fn close_code(error: &Error) -> Option<CloseCode> {
    match error {
        Error::Protocol(_) => Some(CloseCode::Protocol),
        Error::Capacity(_) => Some(CloseCode::Size),
        Error::Utf8(_) => Some(CloseCode::Invalid),
        Error::ConnectionClosed
        | Error::AlreadyClosed
        | Error::Io(_)
        | Error::Tls(_)
        | Error::WriteBufferFull(_)
        | Error::AttackAttempt
        | Error::Url(_)
        | Error::Http(_)
        | Error::HttpFormat(_) => None,
    }
}

fn into_io(error: Error) -> io::Error {
    if let Error::Io(error) = error {
        return error;
    }
    io::Error::other(error)
}

impl<S: DeviceStream> AsyncRead for WebSocketDevice<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.unread.is_empty() {
            let message = self.poll_message(cx);
            self.may_have_input = message.is_ready();
            self.unread = ready!(message)?;
        }
        let length = self.unread.len().min(buffer.remaining());
        buffer.put_slice(&self.unread[..length]);
        self.unread.advance(length);
        Poll::Ready(Ok(()))
    }
}

impl<S: DeviceStream> AsyncWrite for WebSocketDevice<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let bytes = &bytes[..bytes.len().min(FRAME_BYTES_MAX)];
        loop {
            ready!(Pin::new(&mut self.socket).poll_ready(cx)).map_err(into_io)?;
            let message = Message::Binary(Bytes::copy_from_slice(bytes));
            self.has_output = true;
            match Pin::new(&mut self.socket).start_send(message) {
                // Answers to pings take the room. It is there once the client has read them.
                Err(Error::WriteBufferFull(_)) => {
                    ready!(Pin::new(&mut self.socket).poll_flush(cx)).map_err(into_io)?;
                }
                sent => {
                    sent.map_err(into_io)?;
                    return Poll::Ready(Ok(bytes.len()));
                }
            }
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.socket).poll_flush(cx)).map_err(into_io)?;
        self.has_output = false;
        Poll::Ready(Ok(()))
    }

    /// Says goodbye as WebSocket does, then closes what is below.
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.socket).poll_close(cx)).map_err(into_io)?;
        Pin::new(self.socket.get_mut()).poll_shutdown(cx)
    }
}
