//! mosquitto.

use super::peer::{Launch, Product, Setup};

pub(super) const MOSQUITTO: Product = Product::new(
    "mosquitto",
    Launch::Configured("broker.conf", configuration),
);

/// Without `socket_domain`, the port for WebSocket would be open to other machines.
fn configuration(setup: &Setup) -> String {
    let Setup {
        ports, key_file, ..
    } = setup;
    // If root starts mosquitto, it changes to another user. The kernel would then forget to end it with this process.
    format!(
        "user root\n\
         persistence false\n\
         log_type error\n\
         max_inflight_messages 0\n\
         max_queued_messages 0\n\
         allow_anonymous true\n\
         listener {} {}\n\
         listener {} {}\n\
         certfile {}\n\
         keyfile {}\n\
         listener {} {}\n\
         socket_domain ipv4\n\
         protocol websockets\n",
        ports.tcp.port(),
        ports.tcp.ip(),
        ports.tls.port(),
        ports.tls.ip(),
        ports.ca_file.display(),
        key_file.display(),
        ports.websocket.port(),
        ports.websocket.ip(),
    )
}
