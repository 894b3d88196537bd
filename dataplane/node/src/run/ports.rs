//! Opens and closes the ports for devices.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tessera_frontend::Frontend;
use tessera_http::{HttpPort, Publisher};
use tessera_listeners::{Listener, OpenError, TlsFailures};
use tessera_shard::Role;
use tokio_util::task::TaskTracker;
use tracing::info;

use super::tasks::Tasks;
use crate::acceptance::{Acceptance, Verdict};
use crate::cluster::ServingMember;
use crate::copies::Copier;
use crate::options::NodeOptions;

/// How often a node that does not belong looks for devices that were still logging in when it closed its ports.
const DISCONNECT_EVERY: Duration = Duration::from_millis(100);

/// Keeps the ports for devices open while this node may serve. Returns only if one cannot be opened.
pub(super) async fn serve_devices(
    options: &NodeOptions,
    (frontend, publisher): (&Frontend, &Arc<Publisher>),
    (member, copier, acceptance): (Option<&ServingMember>, Option<&Copier>, &Acceptance),
    tls_failures: &Arc<TlsFailures>,
    tasks: &Tasks,
    on_ready: fn(),
) -> Result<Infallible, OpenError> {
    let prepared = async {
        if let Some(member) = member {
            member.until_ready().await;
        }
        if let Some(copier) = copier {
            copier.copy_large_tenants().await;
        }
        acceptance.until(Verdict::opens_ports).await;
    };
    // `systemctl start` must return, because the operator's next command is the one that this node waits for.
    let awaiting_operator = async {
        acceptance.until(Verdict::awaits_operator).await;
        on_ready();
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = prepared => {}
        () = awaiting_operator => {}
    }
    loop {
        let (ports, close) = (TaskTracker::new(), tasks.stopping.child_token());
        for listener in open_ports(options)? {
            info!(on = %listener.on(), "devices may connect");
            let listener = listener.count_in(Arc::clone(tls_failures));
            let takes_messages = listener.takes_http_messages();
            let port = HttpPort::new(
                Arc::clone(publisher),
                takes_messages,
                tasks.tracker.clone(),
                close.clone(),
            );
            tasks.spawn(ports.track_future(port.listen(listener)));
        }
        tasks.opened.cancel();
        info!("serving");
        on_ready();
        acceptance.until(|verdict| !verdict.opens_ports()).await;
        close.cancel();
        ports.close();
        ports.wait().await;
        tokio::select! {
            () = acceptance.until(Verdict::opens_ports) => {}
            () = keep_disconnecting(frontend) => {}
        }
    }
}

/// Runs until it is dropped.
async fn keep_disconnecting(frontend: &Frontend) {
    loop {
        frontend.end_connections();
        tokio::time::sleep(DISCONNECT_EVERY).await;
    }
}

/// All are open before the first one is served.
fn open_ports(options: &NodeOptions) -> Result<Vec<Listener>, OpenError> {
    let takes_devices = options
        .cluster
        .as_ref()
        .is_none_or(|cluster| cluster.roles.contains(&Role::Devices));
    let listeners = options.listeners.iter().filter(|_| takes_devices);
    listeners.cloned().map(Listener::open).collect()
}
