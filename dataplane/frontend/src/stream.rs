//! The connection to a device, whatever protocol carries its bytes.

pub(crate) mod http_login;

use std::fmt;
use std::future::{Future, poll_fn};
use std::io;
use std::task::{Context, Poll};

use futures_util::FutureExt as _;
use tokio::io::{AsyncRead, AsyncWrite, Interest, Ready};
use tokio::net::TcpStream;

use http_login::HttpLogin;

/// A connection to a device. It can be waited for without a read buffer.
///
/// A stream may keep bytes in memory of its own, in both directions. TLS does, because it reads and writes
/// whole records. The network does not tell of such bytes, so the stream has to.
///
/// A poll that is given up must not lose bytes.
pub trait DeviceStream:
    AsyncRead + AsyncWrite + fmt::Debug + Send + Sync + Unpin + 'static
{
    /// Whether the next read returns bytes that the stream has in memory already. After a read that
    /// returned `Pending` this is `false` until the network has more.
    fn has_buffered_input(&self) -> bool;

    /// Whether the stream has bytes in memory that leave only with a flush: what was written to it, or
    /// answers of its own protocol.
    fn has_buffered_output(&self) -> bool;

    /// Ready when the network can do one of the things that are asked for, whatever the stream has in
    /// memory. Until then, the task that polled last is woken. This is no future, because the task of
    /// each idle connection would have to keep it.
    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>>;

    /// Ready when one of the things that are asked for can be done. A read may still return `Pending`
    /// then.
    fn poll_ready(&self, cx: &mut Context<'_>, interest: Interest) -> Poll<io::Result<Ready>> {
        if interest.is_readable() && self.has_buffered_input() {
            return Poll::Ready(Ok(Ready::READABLE));
        }
        self.poll_network_ready(cx, interest)
    }

    /// Whether dropping it tells the device all that a shutdown would. TLS and WebSocket have last words of their own.
    fn is_closed_by_drop(&self) -> bool {
        false
    }

    /// Tells the stream of an inner connection who has logged in, before CONNACK is written.
    fn note_login(&self, _login: HttpLogin) {}
}

impl dyn DeviceStream {
    /// Waits for [`poll_ready`](DeviceStream::poll_ready). Cancel safe.
    pub(crate) fn ready(
        &self,
        interest: Interest,
    ) -> impl Future<Output = io::Result<Ready>> + Send {
        poll_fn(move |cx| self.poll_ready(cx, interest))
    }
}

impl DeviceStream for TcpStream {
    fn is_closed_by_drop(&self) -> bool {
        true
    }

    fn has_buffered_input(&self) -> bool {
        false
    }

    fn has_buffered_output(&self) -> bool {
        false
    }

    fn poll_network_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let is_ready = (interest.is_readable() && self.poll_read_ready(cx).is_ready())
            || (interest.is_writable() && self.poll_write_ready(cx).is_ready());
        if !is_ready {
            return Poll::Pending;
        }
        // Says also whether the device has closed the connection.
        let ready = Self::ready(self, interest).now_or_never();
        Poll::Ready(ready.unwrap_or(Ok(Ready::EMPTY)))
    }
}
