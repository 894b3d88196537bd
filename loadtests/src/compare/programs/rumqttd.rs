//! rumqttd.

use super::peer::{Launch, Product, Setup};
use crate::compare::rows::Row;

pub(super) const RUMQTTD: Product = Product {
    cannot,
    ..Product::new("rumqttd", Launch::Configured("broker.toml", configuration))
};

fn configuration(setup: &Setup) -> String {
    let Setup {
        ports, key_file, ..
    } = setup;
    let server = |table: &str, address| {
        format!(
            "[{table}]\n\
             name = \"{table}\"\n\
             listen = \"{address}\"\n\
             next_connection_delay_ms = 0\n\
             [{table}.connections]\n\
             connection_timeout_ms = 60000\n\
             max_payload_size = 65536\n\
             max_inflight_count = 65535\n"
        )
    };
    format!(
        "id = 0\n\
         [router]\n\
         id = 0\n\
         max_connections = 20000\n\
         max_outgoing_packet_count = 200\n\
         max_segment_size = 104857600\n\
         max_segment_count = 10\n\
         {}{}{}\
         [v4.tls.tls]\n\
         certpath = \"{}\"\n\
         keypath = \"{}\"\n",
        server("v4.tcp", ports.tcp),
        server("ws.websocket", ports.websocket),
        server("v4.tls", ports.tls),
        ports.ca_file.display(),
        key_file.display(),
    )
}

fn cannot(row: Row) -> Option<&'static str> {
    if row == Row::Retain {
        Some("it sends at most 100 retained messages for a subscription at QoS 1")
    } else if row == Row::TlsResumed {
        Some("it does not resume TLS sessions")
    } else {
        None
    }
}
