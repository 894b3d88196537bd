//! Notices that other nodes cannot reach this one at the address that it advertises.
//!
//! A call of any member proves the address right. Without one, it is wrong if this node reaches members, because they would call
//! back. A node that reaches nobody calls itself.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_outage::Outage;
use tokio::time::{sleep, timeout};

use super::{Shared, dial};
use crate::limits::CONNECT_MAX;
use crate::pump::ConnectionError;

/// Pause between two checks.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Members need a moment to learn a new address, and a name may not resolve at once.
const TOLERATED: Duration = Duration::from_secs(5);

/// What is known about the advertised address.
#[derive(Debug, Default)]
pub(super) struct OwnAddress {
    /// Open connections that this node has dialed.
    pub(super) dialed: AtomicUsize,
    /// For operators.
    pub(super) problem: Mutex<Option<String>>,
}

/// Runs until it is dropped.
pub(super) async fn keep_checking(shared: Arc<Shared>, address: String) {
    let (outage, mut was_reached) = (Outage::after(TOLERATED), false);
    loop {
        sleep(CHECK_EVERY).await;
        let is_called = !shared.incoming.lock().is_empty();
        let outcome = if is_called {
            Ok(())
        } else if shared.own_address.dialed.load(Ordering::Relaxed) > 0 {
            Err("this node reaches other members, but none calls it there".to_owned())
        } else if was_reached {
            Ok(())
        } else {
            call_self(&shared, &address).await
        };
        was_reached |= outcome.is_ok();
        match outcome {
            Ok(()) if outage.note_success().is_some() => {
                *shared.own_address.problem.lock() = None;
                tracing::warn!(%address, "the advertised address seems right again");
            }
            Err(why) if outage.note_failure() => {
                let problem = format!(
                    "--cluster-advertise {address} seems wrong, or a firewall blocks it: {why}"
                );
                tracing::warn!("{problem}");
                *shared.own_address.problem.lock() = Some(problem);
            }
            Ok(()) | Err(_) => {}
        }
    }
}

async fn call_self(shared: &Shared, address: &str) -> Result<(), String> {
    if (address.parse::<SocketAddr>()).is_ok_and(|address| address.ip().is_unspecified()) {
        return Err("it names no machine".to_owned());
    }
    let shaken = timeout(CONNECT_MAX, dial::shake_hands(shared, shared.node, address)).await;
    match shaken.unwrap_or(Err(ConnectionError::TooSlow(CONNECT_MAX))) {
        Ok(_stream) => Ok(()),
        Err(error) => Err(format!("this node does not reach itself there ({error})")),
    }
}
