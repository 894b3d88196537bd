//! MQTT over WebSocket: the bytes travel in binary messages, however they are divided.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, Bytes};
use futures_util::{Sink as _, Stream as _};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::http::HeaderValue;
use tokio_tungstenite::tungstenite::http::header::SEC_WEBSOCKET_PROTOCOL;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error, Message};

use super::server_url::ServerUrl;
use super::stream::Stream;

/// Bytes of one message that the client sends.
const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// A received message is held whole. It may have so many bytes of other packets beside the largest one.
const OTHER_PACKETS_BYTES_MAX: usize = 4 << 20;
const READ_BYTES: usize = 16 << 10;

/// A WebSocket connection after its handshake.
pub(crate) struct WebSocket {
    socket: WebSocketStream<Box<dyn Stream>>,
    /// What was not read yet of the last message.
    unread: Bytes,
}

impl WebSocket {
    pub(crate) async fn connect(
        stream: Box<dyn Stream>,
        server: &ServerUrl,
        packet_bytes_max: u32,
    ) -> io::Result<Self> {
        let mut request = server.to_string().into_client_request().map_err(into_io)?;
        let protocol = HeaderValue::from_static("mqtt");
        request
            .headers_mut()
            .insert(SEC_WEBSOCKET_PROTOCOL, protocol);
        let bytes_max = Some(OTHER_PACKETS_BYTES_MAX.saturating_add(packet_bytes_max as usize));
        let config = WebSocketConfig::default()
            .write_buffer_size(0)
            .read_buffer_size(READ_BYTES)
            .max_message_size(bytes_max)
            .max_frame_size(bytes_max);
        let connecting = tokio_tungstenite::client_async_with_config(request, stream, Some(config));
        let (socket, _) = connecting.await.map_err(into_io)?;
        Ok(Self {
            socket,
            unread: Bytes::new(),
        })
    }

    /// The next bytes of MQTT; none at the end.
    fn poll_message(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Bytes>> {
        loop {
            let message = match ready!(Pin::new(&mut self.socket).poll_next(cx)) {
                Some(message) => message.map_err(into_io)?,
                None => return Poll::Ready(Ok(Bytes::new())),
            };
            match message {
                Message::Binary(bytes) if bytes.is_empty() => {}
                Message::Binary(bytes) => return Poll::Ready(Ok(bytes)),
                // The library answers pings.
                Message::Ping(_) | Message::Pong(_) | Message::Frame(_) => {}
                Message::Close(_) => return Poll::Ready(Ok(Bytes::new())),
                Message::Text(_) => {
                    let text =
                        "the server sent a WebSocket message of text: MQTT needs binary ones";
                    return Poll::Ready(Err(io::Error::new(io::ErrorKind::InvalidData, text)));
                }
            }
        }
    }
}

fn into_io(error: Error) -> io::Error {
    if let Error::Io(error) = error {
        return error;
    }
    io::Error::other(format!("no WebSocket: {error}"))
}

impl AsyncRead for WebSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.unread.is_empty() {
            self.unread = ready!(self.poll_message(cx))?;
        }
        let length = self.unread.len().min(buffer.remaining());
        buffer.put_slice(&self.unread[..length]);
        self.unread.advance(length);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for WebSocket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(Pin::new(&mut self.socket).poll_ready(cx)).map_err(into_io)?;
        let bytes = &bytes[..bytes.len().min(MESSAGE_BYTES_MAX)];
        let message = Message::Binary(Bytes::copy_from_slice(bytes));
        let sent = Pin::new(&mut self.socket).start_send(message);
        Poll::Ready(sent.map(|()| bytes.len()).map_err(into_io))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx).map_err(into_io)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.socket).poll_close(cx)).map_err(into_io)?;
        Pin::new(self.socket.get_mut()).poll_shutdown(cx)
    }
}
