//! The brokers that a shell script sets up.

use super::peer::{Launch, Product};

const ONLY_CLUSTERS: &str = "it is only set up for the rows of --clusters";

pub(super) const RABBITMQ: Product = Product {
    name: "RabbitMQ",
    cannot: |_row| Some(ONLY_CLUSTERS),
    forms_clusters: true,
    ..Product::new(
        "rabbitmq-server",
        Launch::Script(include_str!("rabbitmq.sh")),
    )
};

pub(super) const ARTEMIS: Product = Product {
    name: "Artemis",
    cannot: |_row| Some(ONLY_CLUSTERS),
    needs_warm_up: true,
    ..Product::new("artemis", Launch::Script(include_str!("artemis.sh")))
};
