//! Restores tenants from a backup whose files are checked.

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tessera_domain::backup::{CredentialPage, SavedTenant};
use tessera_domain::backup_call::{
    Attempt, BackupCall, BackupNodes, QueueCursor, Restore, RestoreScope, RestoreTarget,
    SMALL_TENANTS_MAX, SmallData, SmallRestore,
};
use tessera_tenancy::backup::{BackupRequest, CHUNK_BYTES_MAX};
use tessera_tenancy::{NodeId, TenantId, TenantSlug};

use super::calls::{Calls, holder, lost_file};
use super::contents::{Backup, Entry, Reader, Summary, TenantFiles};
use super::dedicated::warn_of_lost_nodes;
use super::folder::Folder;
use super::keys;
use super::progress::Progress;
use super::trial::try_restored;
use crate::output::note;

/// What a command restores.
#[derive(Debug)]
pub(super) struct RestoreOptions {
    pub(super) scope: RestoreScope,
    /// Refuse if the installation does not accept all server keys of the backup.
    pub(super) needs_server_keys: bool,
    /// Restores a copy with this slug, and leaves the tenant itself alone.
    pub(super) copy: Option<TenantSlug>,
    pub(super) without_queues: bool,
}

/// One `tessera restore`.
#[derive(Debug)]
struct Restoring<'a> {
    calls: &'a Calls,
    backup: &'a Backup,
    options: RestoreOptions,
    progress: Progress,
}

pub(super) async fn restore(
    calls: &Calls,
    backup: &Backup,
    tenants: &[Entry],
    options: RestoreOptions,
) -> anyhow::Result<Vec<Summary>> {
    let end = BackupCall::End(backup.index.backup, options.scope);
    let restoring = Restoring {
        calls,
        backup,
        options,
        progress: Progress::new("restored", tenants.len()),
    };
    let restored = restoring
        .progress
        .show_during(Box::pin(restoring.restore_all(tenants)))
        .await?;
    ensure!(
        !restored.is_empty(),
        "this installation has none of these tenants; nothing was changed"
    );
    calls.call::<()>(end).await?;
    warn_of_lost_nodes(calls, &backup.index.dedicated, &restored).await;
    try_restored(calls, &restored).await?;
    Ok(restored)
}

impl Restoring<'_> {
    async fn restore_all(&self, tenants: &[Entry]) -> anyhow::Result<Vec<Summary>> {
        let is_small =
            |entry: &&Entry| entry.line.is_some() && self.options.scope == RestoreScope::Node;
        let (small, others): (Vec<&Entry>, Vec<&Entry>) = tenants.iter().partition(is_small);
        let mut restored = self.restore_small(&small).await?;
        let mut reader = self.backup.reader();
        for entry in others {
            restored.extend(self.restore_tenant(entry, &mut reader).await?);
            self.progress.add_tenants(1);
        }
        Ok(restored)
    }

    /// A tenant that its call does not finish may be suspended, so it goes through the single steps at once.
    async fn restore_small(&self, tenants: &[&Entry]) -> anyhow::Result<Vec<Summary>> {
        let (mut reader, mut restored) = (self.backup.reader(), Vec::new());
        for of_call in tenants.chunks(SMALL_TENANTS_MAX) {
            let (mut data, mut summaries) = (Vec::new(), Vec::new());
            for entry in of_call {
                let (files, folder) = reader.open(entry).await?;
                data.push(small_data(&files, &folder).await?);
                summaries.push(files.summary());
            }
            let finished = self.send_small(data).await.unwrap_or_default();
            for (entry, summary) in of_call.iter().zip(summaries) {
                if finished.contains(&entry.id) {
                    self.progress.add_bytes(summary.data.bytes);
                    restored.push(summary);
                } else {
                    restored.extend(self.restore_tenant(entry, &mut reader).await?);
                }
                self.progress.add_tenants(1);
            }
        }
        Ok(restored)
    }

    /// The tenants that are finished. `None`: it has failed. The single steps wait out a brief failure, and explain any other.
    async fn send_small(&self, tenants: Vec<SmallData>) -> Option<Vec<TenantId>> {
        let ids: Vec<TenantId> = tenants.iter().map(|data| data.tenant).collect();
        let (node, _) = self.calls.node_for_small(&ids, None).await?;
        let backup = self.backup.index.backup;
        let wanted = SmallRestore {
            backup,
            node,
            tenants,
            without_queues: self.options.without_queues,
        };
        self.calls.call(BackupCall::RestoreSmall(wanted)).await.ok()
    }

    /// `None`: the tenant is not in this installation.
    async fn restore_tenant(
        &self,
        entry: &Entry,
        reader: &mut Reader<'_>,
    ) -> anyhow::Result<Option<Summary>> {
        let (mut files, folder) = reader.open(entry).await?;
        if let Some(slug) = &self.options.copy {
            files.tenant = files.tenant.into_copy(slug.clone());
            files.credentials = 0;
        }
        let slug = &files.tenant.slug;
        let id = self.restore_files(&files, &folder).await;
        let Some(id) = id.with_context(|| format!("restoring tenant {slug}"))? else {
            note(&format!(
                "tenant {slug} is left out: it is not in this installation. `tessera restore tenant {slug}` creates it"
            ));
            return Ok(None);
        };
        Ok(Some(Summary {
            id,
            ..files.summary()
        }))
    }

    /// Returns the id that the tenant has here. `None`: it is not here.
    async fn restore_files(
        &self,
        files: &TenantFiles,
        folder: &Folder<'_>,
    ) -> anyhow::Result<Option<TenantId>> {
        let wanted = Box::new(Restore {
            backup: self.backup.index.backup,
            scope: self.options.scope,
            tenant: files.tenant.clone(),
        });
        let (tenant, former_node) = match self.calls.call(BackupCall::Plan(wanted.clone())).await? {
            RestoreTarget::Missing => return Ok(None),
            RestoreTarget::New(tenant) => (tenant, None),
            RestoreTarget::Begun(tenant, node) => (tenant, Some(node)),
            RestoreTarget::Finished(tenant) => {
                note(&format!(
                    "tenant {} was restored before the interruption",
                    files.tenant.slug
                ));
                return Ok(Some(tenant));
            }
        };
        let choose = |nodes: &BackupNodes| holder(nodes, former_node);
        let (node, nodes) = self.calls.nodes(tenant, choose).await?;
        if self.options.needs_server_keys {
            keys::check_all(&files.server_keys, &nodes)?;
        }
        let (through, file) = ((tenant, node), files.data.checksum);
        self.upload(through, files, folder).await?;
        self.calls
            .carry_out(through, BackupRequest::Check { file })
            .await?;
        let attempt = self.calls.call(BackupCall::Begin(wanted, node)).await?;
        let replaced = self.replace(attempt, node, files, folder).await;
        replaced.context("it stays suspended until the same command has finished")?;
        self.calls
            .carry_out(through, BackupRequest::Remove { file })
            .await?;
        Ok(Some(tenant))
    }

    /// Sends the node what it does not have yet of the tenant's data.
    async fn upload(
        &self,
        through: (TenantId, NodeId),
        files: &TenantFiles,
        folder: &Folder<'_>,
    ) -> anyhow::Result<()> {
        let file = files.data.checksum;
        let (mut received, mut offset) = (self.calls.send(through, file, 0, &[]).await?, 0);
        for part in &files.data_parts {
            if offset + part.bytes <= received {
                offset += part.bytes;
                continue;
            }
            for chunk in part.read(folder).await?.chunks(CHUNK_BYTES_MAX) {
                received = self.calls.send(through, file, offset, chunk).await?;
                offset += chunk.len() as u64;
                self.progress.add_bytes(chunk.len() as u64);
                ensure!(received >= offset, lost_file(through.1));
            }
        }
        Ok(())
    }

    /// All steps for which the tenant is suspended.
    async fn replace(
        &self,
        attempt: Attempt,
        node: NodeId,
        files: &TenantFiles,
        folder: &Folder<'_>,
    ) -> anyhow::Result<()> {
        let calls = self.calls;
        if self.options.scope == RestoreScope::Tenant {
            while calls.call(BackupCall::Clear(attempt)).await? {}
            let tenant = Box::new(files.tenant.clone());
            calls
                .call::<()>(BackupCall::SetTenant(attempt, tenant))
                .await?;
            for file in &files.credential_pages {
                let page = self.page_for(&files.tenant, file.read_json(folder).await?);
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
        let mut next = self.options.without_queues.then(QueueCursor::default);
        while let Some(from) = next {
            next = calls
                .call(BackupCall::EmptyQueues(attempt, node, from))
                .await?;
        }
        Ok(calls.call(BackupCall::Finish(attempt)).await?)
    }

    fn page_for(&self, tenant: &SavedTenant, page: CredentialPage) -> CredentialPage {
        match self.options.copy {
            Some(_) => page.into_deleted(tenant),
            None => page,
        }
    }
}

async fn small_data(files: &TenantFiles, folder: &Folder<'_>) -> anyhow::Result<SmallData> {
    let mut bytes = Vec::new();
    for part in &files.data_parts {
        bytes.extend(part.read(folder).await?);
    }
    Ok(SmallData {
        tenant: files.tenant.id,
        file: files.data.checksum,
        base64: BASE64.encode(bytes),
    })
}
