//! `loadtests/isolation` finds no way from one tenant to another.

use std::path::Path;

use tokio::process::Command;

use crate::dev::{Sandbox, text};

#[tokio::test]
async fn no_attempt_leads_from_one_tenant_to_another() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../loadtests/isolation");
    let run = async |more: &[&str]| {
        let mut command = Command::new("python3");
        command.arg("-B").arg(&program);
        command.arg(sandbox.path("ready.json")).args(more);
        let output = command.kill_on_drop(true).output().await.unwrap();
        let (printed, errors) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{printed}{errors}");
    };
    // The second run shows that the program would notice.
    tokio::join!(run(&[]), run(&["--self-test"]));
    dev.stop().await;
}
