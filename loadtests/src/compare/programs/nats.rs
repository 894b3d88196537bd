//! nats-server, with its port for MQTT.

use super::peer::{Launch, Product, Setup};
use crate::compare::broker::Transport;
use crate::compare::rows::Row;

pub(super) const NATS: Product = Product {
    cannot,
    ..Product::new(
        "nats-server",
        Launch::Configured("broker.conf", |setup| configuration(setup, "")),
    )
};

pub(super) const NATS_DURABLE: Product = Product {
    name: "nats-server, synced",
    launch: Launch::Configured("broker.conf", |setup| {
        configuration(setup, ", sync_interval: always")
    }),
    ..NATS
};

/// Its MQTT port needs `jetstream`, which writes sessions and messages to disk. The port is either encrypted or not.
fn configuration(setup: &Setup, store_options: &str) -> String {
    let Setup {
        ports, key_file, ..
    } = setup;
    let (mqtt, tls) = match setup.transport {
        Transport::Tcp | Transport::WebSocket => (ports.tcp, String::new()),
        Transport::Tls => {
            let (certificate, key) = (ports.ca_file.display(), key_file.display());
            let tls = format!("tls {{ cert_file: \"{certificate}\", key_file: \"{key}\" }}\n");
            (ports.tls, tls)
        }
    };
    format!(
        "server_name: compare\n\
         listen: \"{}\"\n\
         jetstream {{ store_dir: \"{}\"{store_options} }}\n\
         mqtt {{\n\
         listen: \"{mqtt}\"\n\
         max_ack_pending: 65535\n\
         js_api_timeout: \"30s\"\n\
         {tls}}}\n\
         websocket {{ listen: \"{}\", no_tls: true }}\n",
        setup.spare_port,
        setup.data.display(),
        ports.websocket,
    )
}

fn cannot(row: Row) -> Option<&'static str> {
    matches!(
        row,
        Row::Shared | Row::SharedBursts | Row::Fleet | Row::SuiteFanIn
    )
    .then_some("it has no shared subscriptions for MQTT")
}
