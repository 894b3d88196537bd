//! A device whose network takes nothing after the CONNACK, so that the end of its connection takes long.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tessera_frontend::{DeviceStream, Frontend};
use tessera_mqtt::ReasonCode;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};

use crate::client::{Device, Hello};
use crate::clock::until_next_check;
use crate::pipe::{PEER, Pipe};

/// Connects such a device, as soon as the front end takes it.
pub(crate) async fn connected(frontend: &Frontend, hello: &Hello) -> Device {
    loop {
        let (device, network) = Pipe::pair();
        let mut device = Device::new(Box::new(device));
        let has_written = false;
        frontend.serve(
            Stalled {
                network,
                has_written,
            },
            PEER,
        );
        match device.hello(hello).await.reason {
            ReasonCode::Success => return device,
            refused => assert_eq!(refused, ReasonCode::ServerUnavailable),
        }
        until_next_check().await;
    }
}

#[derive(Debug)]
struct Stalled {
    network: Pipe,
    has_written: bool,
}

impl AsyncRead for Stalled {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.network).poll_read(cx, into)
    }
}

impl AsyncWrite for Stalled {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.has_written {
            return Poll::Pending;
        }
        let written = ready!(Pin::new(&mut self.network).poll_write(cx, bytes));
        self.has_written = true;
        Poll::Ready(written)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.network).poll_shutdown(cx)
    }
}

impl DeviceStream for Stalled {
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
        self.network.poll_network_ready(cx, interest)
    }
}
