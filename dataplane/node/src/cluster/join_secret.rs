//! Keeps a member's join secret up to date.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use tessera_cluster::{JoinSecret, Link};
use tessera_outage::Outage;
use tokio::time::sleep;
use tracing::warn;

const READ_EVERY: Duration = Duration::from_secs(1);

/// Lets a member admit the nodes that have what this file has at the moment. Runs until it is dropped.
pub(super) async fn keep_reading(file: PathBuf, link: Link) {
    let outage = Outage::default();
    loop {
        let path = file.clone();
        let read = tokio::task::spawn_blocking(move || JoinSecret::read(&path)).await;
        let secret = read.unwrap_or_else(|error| Err(error.into()));
        match &secret {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                if outage.note_failure() {
                    warn!(file = %file.display(), %error, "the join secret cannot be used");
                }
            }
            Ok(_) | Err(_) => {
                if outage.note_success().is_some() {
                    warn!(file = %file.display(), "the problem of the join secret has ended");
                }
            }
        }
        link.set_join_secret(secret.ok());
        sleep(READ_EVERY).await;
    }
}
