//! The broker `flashmq`.

use std::net::SocketAddrV4;

use super::peer::{Launch, Product, Setup};

pub(super) const FLASHMQ: Product =
    Product::new("flashmq", Launch::Configured("broker.conf", configuration));

/// Without `storage_dir` it stores nothing. Without `inet_protocol`, its ports would be open to other machines over IPv6.
fn configuration(setup: &Setup) -> String {
    let Setup {
        ports, key_file, ..
    } = setup;
    let listener = |address: SocketAddrV4, protocol: &str, more: &str| {
        format!(
            "listen {{\n\
             protocol {protocol}\n\
             inet_protocol ip4\n\
             inet4_bind_address {}\n\
             port {}\n\
             {more}}}\n",
            address.ip(),
            address.port(),
        )
    };
    let (certificate, key) = (ports.ca_file.display(), key_file.display());
    let tls = format!("fullchain {certificate}\nprivkey {key}\n");
    format!(
        "log_level warning\n\
         allow_anonymous true\n\
         max_qos_msg_pending_per_client 65535\n\
         max_qos_bytes_pending_per_client 2147483647\n\
         client_max_write_buffer_size 1073741824\n\
         {}{}{}",
        listener(ports.tcp, "mqtt", ""),
        listener(ports.tls, "mqtt", &tls),
        listener(ports.websocket, "websockets", ""),
    )
}
