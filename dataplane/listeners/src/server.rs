//! Who serves the devices that arrive.

use tessera_frontend::{DeviceStream, Frontend, Peer};

use crate::http::{HttpConnection, HttpPeer};
use crate::websocket::{self, WebSocketDevice};

/// Gets each connection that has come as far as MQTT or HTTP.
pub trait DeviceServer: Clone + Send + Sync + 'static {
    /// Serves a device. Returns at once.
    fn serve(&self, stream: impl DeviceStream, peer: Peer);

    /// Takes a connection with HTTP requests. Until it returns, the connection counts among those that are on their way to
    /// MQTT.
    fn serve_http(&self, connection: HttpConnection) -> impl Future<Output = ()> + Send {
        self.serve_websocket(connection)
    }

    /// Accepts a WebSocket on such a connection, and serves its device. Every other request is refused.
    fn serve_websocket(&self, connection: HttpConnection) -> impl Future<Output = ()> + Send {
        async move {
            let HttpPeer { mut peer, proxies } = connection.peer;
            let accepting = WebSocketDevice::accept(connection.stream, &mut peer, &proxies);
            match tokio::time::timeout(websocket::HANDSHAKE_MAX, accepting).await {
                Ok(Ok(device)) => self.serve(device, peer),
                Ok(Err(error)) => tracing::debug!(%peer, %error, "no WebSocket is accepted"),
                Err(_elapsed) => tracing::debug!(%peer, "the WebSocket handshake took too long"),
            }
        }
    }
}

impl DeviceServer for Frontend {
    fn serve(&self, stream: impl DeviceStream, peer: Peer) {
        Self::serve(self, stream, peer);
    }
}
