//! A file of the operator gives a tenant limits, beside the control plane.

use std::fs;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, arguments_of, until};
use crate::standalone::start_node;

#[tokio::test]
async fn a_limit_from_the_operators_file_holds_until_the_file_changes() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    let mut arguments = arguments_of(dev.node_pid());
    dev.stop().await;

    let (limits, config) = (sandbox.path("tenants.json"), sandbox.path("node.toml"));
    let (slug, _) = login.username.split_once('.').unwrap();
    let one = format!(r#"{{"{slug}":{{"limits":{{"connections":1}}}}}}"#);
    fs::write(&limits, one).unwrap();
    let source = format!("tenant-settings = {{ from = \"file\", file = {limits:?} }}");
    fs::write(&config, source).unwrap();
    arguments.push(format!("--config={}", config.display()));
    let _node = start_node(&arguments, &sandbox.path("node.log"), login.port).await;
    let _first = v311::Client::connect(&login, "first", true).await;
    let is_refused = || v311::Client::refused(&login, "second");
    until("the limit holds", is_refused).await;
    fs::write(&limits, "{}").unwrap();
    until("the limit is gone", || async { !is_refused().await }).await;
}
