//! `tessera tenant spread`: suspends a tenant, restores its data under the id of a spread tenant, and switches to that id.
//!
//! The command keeps no state. Before the switch, the next run makes a new copy. After it, only credentials are left to move.

use std::collections::BTreeSet;

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tessera_api_types::MemberState;
use tessera_domain::backup_call::{BackupCall, BackupNodes, Conversion};
use tessera_sdk::rest::Client;
use tessera_tenancy::backup::{BackupRequest, BackupResponse, ExportedFile};
use tessera_tenancy::{NodeId, TenantId};

use super::calls::{Calls, holder, lost_file};
use super::dedicated::dedicated_tenants;
use crate::output::note;

/// Makes the tenant with this id or slug spread, or finishes what an interrupted command has begun.
pub(crate) async fn make_spread(client: Client, name: &str) -> anyhow::Result<()> {
    let found = client.api().get_tenant(name).await;
    let mut tenant = found
        .with_context(|| format!("reading tenant {name}"))?
        .value
        .id;
    let calls = Calls::new(client);
    let unfinished =
        || format!("tenant {name} stays suspended until the same command has finished");
    if !tenant.is_spread() {
        // What would stop the copy is found before any device is disconnected.
        all_nodes(&calls, tenant).await?;
        ensure!(
            !dedicated_tenants(&calls).await?.contains(&tenant),
            "tenant {name} has dedicated nodes, which a spread tenant cannot use: drain them first"
        );
        let conversion: Conversion = calls.call(BackupCall::BeginConversion(tenant)).await?;
        copy_data(&calls, conversion)
            .await
            .with_context(|| format!("{}, or `tessera tenant resume` cancels it", unfinished()))?;
        calls
            .call::<()>(BackupCall::Switch(conversion))
            .await
            .with_context(unfinished)?;
        note("moving the credentials");
        tenant = conversion.to;
    }
    let step = || calls.call::<bool>(BackupCall::MoveCredentials(tenant));
    while step().await.with_context(unfinished)? {}
    Ok(())
}

/// Fails unless all members respond. One that misses the suspension could acknowledge messages that the copy lacks.
async fn all_nodes(calls: &Calls, tenant: TenantId) -> anyhow::Result<BTreeSet<NodeId>> {
    let responding =
        |found: &BackupNodes| BTreeSet::from_iter(found.nodes.iter().map(|(node, _)| *node));
    let (_, found) = calls.nodes(tenant, |found| holder(found, None)).await?;
    let mut nodes = responding(&found);
    for member in calls.members().await? {
        let node = NodeId(member.node.parse()?);
        if member.state != MemberState::Removed && nodes.insert(node) {
            // It may only be busy, or have just started.
            let waiting = calls.nodes(tenant, |found| responding(found).take(&node));
            waiting.await.with_context(|| {
                format!("node {node} is not responding: start it, or remove it from the cluster")
            })?;
        }
    }
    Ok(nodes)
}

async fn copy_data(
    calls: &Calls,
    Conversion { from, to, backup }: Conversion,
) -> anyhow::Result<()> {
    for node in all_nodes(calls, from).await? {
        calls
            .carry_out((from, node), BackupRequest::Quiesce)
            .await?;
    }
    let (source, _) = calls.nodes(from, |found| holder(found, None)).await?;
    let (target, _) = calls.nodes(to, |found| holder(found, None)).await?;
    let (source, target) = ((from, source), (to, target));
    let export = BackupRequest::ExportForConversion { backup };
    let BackupResponse::Exported(exported) = calls.forward(source, export).await? else {
        bail!(lost_file(source.1));
    };
    note(&format!(
        "copying {} sessions, {} queued messages and {} retained messages",
        exported.sessions, exported.queued_messages, exported.retained_messages
    ));
    copy_file(calls, exported, source, target).await?;
    let file = exported.checksum;
    calls
        .carry_out(source, BackupRequest::Remove { file })
        .await?;
    calls
        .carry_out(target, BackupRequest::Check { file })
        .await?;
    note("loading the partitions");
    calls
        .carry_out(target, BackupRequest::LoadNew { file })
        .await?;
    calls
        .carry_out(target, BackupRequest::Remove { file })
        .await
}

async fn copy_file(
    calls: &Calls,
    exported: ExportedFile,
    source: (TenantId, NodeId),
    target: (TenantId, NodeId),
) -> anyhow::Result<()> {
    let (file, mut offset) = (exported.checksum, 0);
    while offset < exported.bytes {
        let read = BackupRequest::Read { file, offset };
        let BackupResponse::Chunk { base64 } = calls.forward(source, read).await? else {
            bail!(lost_file(source.1));
        };
        let received = calls
            .send(target, file, offset, &BASE64.decode(base64)?)
            .await?;
        ensure!(received > offset, lost_file(target.1));
        offset = received;
    }
    Ok(())
}
