//! Restores tenants from a backup, one after the other. All their files are checked before the first one is changed.

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tessera_domain::backup_call::{
    Attempt, BackupCall, BackupNodes, Restore, RestoreScope, RestoreTarget,
};
use tessera_tenancy::backup::{BackupRequest, BackupResponse, CHUNK_BYTES_MAX, Checksum};
use tessera_tenancy::{NodeId, TenantId};

use super::calls::{Calls, holder, lost_file};
use super::contents::{Backup, Entry, Summary, TenantFiles};
use crate::output::note;

/// One `tessera restore`.
#[derive(Debug)]
pub(super) struct Restoring {
    pub(super) calls: Calls,
    pub(super) backup: Backup,
    pub(super) scope: RestoreScope,
    /// Refuse if the installation does not accept the server keys of the backup.
    pub(super) needs_server_keys: bool,
}

impl Restoring {
    pub(super) async fn run(&self, tenants: &[Entry]) -> anyhow::Result<Vec<Summary>> {
        let mut checked = Vec::new();
        for entry in tenants {
            checked.push(self.backup.check(entry).await?);
        }
        let mut restored = Vec::new();
        for (entry, summary) in tenants.iter().zip(checked) {
            let slug = &entry.slug;
            let id = self.restore(entry).await;
            match id.with_context(|| format!("restoring tenant {slug}"))? {
                Some(id) => restored.push(Summary { id, ..summary }),
                None => note(&format!(
                    "tenant {slug} is left out: it is not in this installation. `tessera restore tenant {slug}` creates it"
                )),
            }
        }
        ensure!(
            !restored.is_empty(),
            "this installation has none of these tenants; nothing was changed"
        );
        let end = BackupCall::End(self.backup.index.backup, self.scope);
        self.calls.call::<()>(end).await?;
        Ok(restored)
    }

    /// Returns the id that the tenant has here. `None`: it is not here.
    async fn restore(&self, entry: &Entry) -> anyhow::Result<Option<TenantId>> {
        let files: TenantFiles = entry.file.read_json(&self.backup.storage).await?;
        let wanted = Box::new(Restore {
            backup: self.backup.index.backup,
            scope: self.scope,
            tenant: files.tenant.clone(),
        });
        let (tenant, former_node) = match self.calls.call(BackupCall::Plan(wanted.clone())).await? {
            RestoreTarget::Missing => return Ok(None),
            RestoreTarget::New(tenant) => (tenant, None),
            RestoreTarget::Begun(tenant, node) => (tenant, Some(node)),
            RestoreTarget::Finished(tenant) => {
                note(&format!(
                    "tenant {} was restored before the interruption",
                    entry.slug
                ));
                return Ok(Some(tenant));
            }
        };
        let choose = |nodes: &BackupNodes| holder(nodes, former_node);
        let (node, nodes) = self.calls.nodes(tenant, choose).await?;
        if self.needs_server_keys {
            check_server_keys(&files.server_keys, &nodes)?;
        }
        let (through, file) = ((tenant, node), files.data.checksum);
        self.upload(through, &files).await?;
        self.calls
            .carry_out(through, BackupRequest::Check { file })
            .await?;
        let attempt = self.calls.call(BackupCall::Begin(wanted, node)).await?;
        let replaced = self.replace(attempt, node, files).await;
        replaced.context("it stays suspended until the same command has finished")?;
        self.calls
            .carry_out(through, BackupRequest::Remove { file })
            .await?;
        Ok(Some(tenant))
    }

    /// Sends the node what it does not have yet of the tenant's data.
    async fn upload(&self, through: (TenantId, NodeId), files: &TenantFiles) -> anyhow::Result<()> {
        let file = files.data.checksum;
        let (mut received, mut offset) = (self.send(through, file, 0, &[]).await?, 0);
        for part in &files.data_parts {
            if offset + part.bytes <= received {
                offset += part.bytes;
                continue;
            }
            for chunk in part
                .read(&self.backup.storage)
                .await?
                .chunks(CHUNK_BYTES_MAX)
            {
                received = self.send(through, file, offset, chunk).await?;
                offset += chunk.len() as u64;
                ensure!(received >= offset, lost_file(through.1));
            }
        }
        Ok(())
    }

    /// Returns how many bytes of the file the node has.
    async fn send(
        &self,
        through: (TenantId, NodeId),
        file: Checksum,
        offset: u64,
        chunk: &[u8],
    ) -> anyhow::Result<u64> {
        let base64 = BASE64.encode(chunk);
        let write = BackupRequest::Write {
            file,
            offset,
            base64,
        };
        let BackupResponse::Received { bytes } = self.calls.forward(through, write).await? else {
            bail!(lost_file(through.1));
        };
        Ok(bytes)
    }

    /// All steps for which the tenant is suspended.
    async fn replace(
        &self,
        attempt: Attempt,
        node: NodeId,
        files: TenantFiles,
    ) -> anyhow::Result<()> {
        let calls = &self.calls;
        if self.scope == RestoreScope::Tenant {
            while calls.call(BackupCall::Clear(attempt)).await? {}
            let tenant = Box::new(files.tenant);
            calls
                .call::<()>(BackupCall::SetTenant(attempt, tenant))
                .await?;
            for file in &files.credential_pages {
                let page = file.read_json(&self.backup.storage).await?;
                calls
                    .call::<()>(BackupCall::AddCredentials(attempt, page))
                    .await?;
            }
        }
        let load = BackupRequest::Load {
            file: files.data.checksum,
            attempt: attempt.id,
        };
        calls.carry_out((attempt.tenant, node), load).await?;
        Ok(calls.call(BackupCall::Finish(attempt)).await?)
    }
}

/// A secret is stored as a digest under a server key. Without that key, its device cannot log in.
fn check_server_keys(needed: &[Checksum], found: &BackupNodes) -> anyhow::Result<()> {
    let lacks = |accepted: &[Checksum]| needed.iter().any(|key| !accepted.contains(key));
    let control = lacks(&found.server_keys).then(|| "the control plane".to_owned());
    let nodes = found
        .nodes
        .iter()
        .filter(|(_, node)| lacks(&node.server_keys));
    let nodes = nodes.map(|(id, _)| format!("node {id}"));
    let lacking: Vec<String> = control.into_iter().chain(nodes).collect();
    ensure!(
        lacking.is_empty(),
        "the backup's secrets need a server key that is missing on {}; nothing was changed. Add the lines of the old \
         installation's server.key to the end of server.key on the control plane and all nodes, and restart them. Or give \
         --ignore-server-key, and make new secrets",
        lacking.join(", ")
    );
    if found.nodes_missing > 0 {
        note("warning: some nodes have not answered, so their server keys are not checked");
    }
    Ok(())
}
