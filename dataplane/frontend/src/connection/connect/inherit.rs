//! A new connection takes the [leftovers](crate::tenant::leftovers) of the one that it has taken over.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tessera_inbox::Attached;
use tessera_mqtt::ClientId;
use tessera_tenancy::NodeId;
use tokio::time::Instant;

use super::Connecting;
use crate::connection::Session;
use crate::connection::session::waiting_packets::{Behind, WaitingPackets};
use crate::peers::{Request, Response};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::leftovers::Heir;

/// No further part is asked for after this time, because the CONNACK waits.
const ASK_FOR: Duration = Duration::from_secs(2);

impl Connecting {
    /// Puts them in front of the client's new packets. Call it once the former connection is closed.
    pub(super) async fn inherit(&mut self, session: &mut Session, attached: &Attached) {
        if attached.former.is_some() || attached.former_node.is_some() {
            Box::pin(self.take_leftovers(session, attached.former_node)).await;
        }
        session.tenant.leftovers.withdraw(session.outbox.client());
    }

    async fn take_leftovers(&mut self, session: &mut Session, node: Option<NodeId>) {
        let (tenant, client) = (&session.tenant, session.outbox.client());
        let heir = Heir {
            principal: session.device.identity.principal,
            is_v5: self.link.is_v5(),
        };
        let (mut packets, began) = (WaitingPackets::of(&self.link, tenant), Instant::now());
        let mut has_inherited = false;
        // On the same node they are counted already, and only move.
        while (node.is_none() || (began.elapsed() < ASK_FOR && tenant.has_room_to_read_ahead()))
            && let Some(part) = next_part(&self.state, tenant, client, heir, node).await
        {
            packets.push(BytesMut::from(part));
            // No PUBLISH overtakes another.
            while packets.sort().is_some() {}
            has_inherited = true;
            tokio::task::yield_now().await;
        }
        if has_inherited {
            packets.push(std::mem::take(&mut self.link.unread));
            let behind = session.rate_limit.ensure_behind(|| Behind::new(began));
            behind.packets = Some(packets);
        }
    }
}

async fn next_part(
    state: &FrontendState,
    tenant: &Tenant,
    client: &ClientId,
    heir: Heir,
    node: Option<NodeId>,
) -> Option<Bytes> {
    let Some(node) = node else {
        return tenant.leftovers.take_part(client, heir);
    };
    let request = Request::TakeLeftovers {
        tenant: tenant.id.into(),
        client: client.as_bytes().to_vec(),
        principal: *heir.principal.as_bytes(),
        is_v5: heir.is_v5,
    };
    let response = state.peers.as_ref()?.call(node, &request).await?;
    let Response::Leftovers(part) = response else {
        return None;
    };
    part
}
