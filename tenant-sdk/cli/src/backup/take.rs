//! Makes a backup, or continues one: tenant by tenant, the data first and the configuration after it. In this order, the
//! backup has the credential of every session and message, unless it was deleted.

use anyhow::{Context as _, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_domain::backup::{
    BadConfig, ConfigCheck, CredentialPage, CredentialsAfter, SavedTenant,
};
use tessera_domain::backup_call::{BackupCall, BackupNodes};
use tessera_tenancy::backup::{BackupRequest, BackupResponse, Checksum, Checksummer, ExportedFile};
use tessera_tenancy::{BackupId, NodeId, TenantId};

use super::calls::{Calls, holder, lost_file};
use super::contents::{
    BEGUN_FILE, CHECKSUM_FILE, Entry, FORM, INDEX_FILE, Index, StoredFile, Summary, TenantFiles,
    checksum_line, checksum_of_parts,
};
use super::storage::Storage;
use crate::output::note;

/// Tenants of one backup.
const TENANTS_MAX: usize = 1_000_000;
/// Bytes of one part of a tenant's data. An interrupted backup loses at most one part.
const PART_BYTES: usize = 4 << 20;
/// How often a configuration is read if it changes meanwhile so that its pages do not fit together.
const CONFIG_READS_MAX: usize = 3;

/// What to back up.
#[derive(Debug)]
pub(super) enum Source {
    /// By slug or id.
    Tenant(String),
    /// `None`: all nodes.
    Node(Option<NodeId>),
}

/// `begun.json`
#[derive(Debug, Serialize, Deserialize)]
struct Begun {
    backup: BackupId,
    /// The source, in words.
    of: String,
}

/// `progress.json`: how much of a node's file the backup has.
#[derive(Debug, Serialize, Deserialize)]
struct Progress {
    backup: BackupId,
    node: NodeId,
    file: ExportedFile,
    parts: Vec<StoredFile>,
}

/// The configuration of a tenant, whose pages of credentials are written.
struct Config {
    tenant: SavedTenant,
    credentials: usize,
    pages: Vec<StoredFile>,
}

/// The backup of one tenant.
struct Taking<'a> {
    calls: &'a Calls,
    storage: &'a Storage,
    backup: BackupId,
    tenant: TenantId,
    /// Only from this node.
    node: Option<NodeId>,
}

pub(super) async fn take(
    calls: &Calls,
    storage: &Storage,
    source: &Source,
) -> anyhow::Result<Vec<Summary>> {
    let (tenants, node, of) = find_tenants(calls, source).await?;
    let backup = begin(storage, of).await?;
    let (mut entries, mut summaries) = (Vec::new(), Vec::new());
    for tenant in tenants {
        let taking = Taking {
            calls,
            storage,
            backup,
            tenant,
            node,
        };
        let stopped =
            || format!("the backup has stopped at tenant {tenant}; the same command continues it");
        if let Some((file, summary)) = taking.run().await.with_context(stopped)? {
            let slug = summary.slug.clone();
            entries.push(Entry {
                id: tenant,
                slug,
                file,
            });
            summaries.push(summary);
        }
    }
    if let (Source::Tenant(name), []) = (source, &entries[..]) {
        bail!("tenant {name} was deleted meanwhile");
    }
    finish(storage, backup, entries).await?;
    note(&format!(
        "the backup {backup} in {} is finished",
        storage.place
    ));
    Ok(summaries)
}

/// The tenants, the node that they must be read from, and the source in words.
async fn find_tenants(
    calls: &Calls,
    source: &Source,
) -> anyhow::Result<(Vec<TenantId>, Option<NodeId>, String)> {
    match source {
        Source::Tenant(name) => {
            let found = calls.client.tenant(name).get().await;
            let id = found
                .with_context(|| format!("finding tenant {name}"))?
                .value
                .id;
            Ok((vec![id], None, format!("tenant {id}")))
        }
        Source::Node(node) => {
            if let Some(node) = node {
                expect_live(calls, *node).await?;
            }
            let found = calls.client.tenants().collect(TENANTS_MAX + 1).await;
            let found = found.context("listing the tenants")?;
            ensure!(
                found.len() <= TENANTS_MAX,
                "a backup has at most {TENANTS_MAX} tenants"
            );
            let of = node.map_or_else(|| "all nodes".to_owned(), |node| format!("node {node}"));
            Ok((found.iter().map(|tenant| tenant.id).collect(), *node, of))
        }
    }
}

async fn expect_live(calls: &Calls, node: NodeId) -> anyhow::Result<()> {
    let known = calls
        .client
        .nodes()
        .collect(usize::MAX)
        .await
        .context("listing the nodes")?;
    let is_live = known
        .iter()
        .any(|known| known.live && known.id == node.to_string());
    ensure!(
        is_live,
        "no live node has the id {node}: `tessera platform nodes` lists them"
    );
    Ok(())
}

/// The id of a new backup, or of the one that is continued.
async fn begin(storage: &Storage, of: String) -> anyhow::Result<BackupId> {
    let place = &storage.place;
    if storage.read(CHECKSUM_FILE).await?.is_some() {
        bail!("{place} has a finished backup, which is never overwritten: name another place");
    }
    if let Some(begun) = read_own::<Begun>(storage, BEGUN_FILE).await? {
        ensure!(
            begun.of == of,
            "{place} has an unfinished backup of {}: name another place",
            begun.of
        );
        note(&format!(
            "continuing the backup {} in {place}",
            begun.backup
        ));
        return Ok(begun.backup);
    }
    let mut random = [0; 16];
    getrandom::fill(&mut random).map_err(|error| anyhow::anyhow!("no random bytes: {error}"))?;
    let backup = BackupId::from_bytes(random);
    storage
        .write(BEGUN_FILE, serde_json::to_vec(&Begun { backup, of })?)
        .await?;
    Ok(backup)
}

async fn finish(storage: &Storage, backup: BackupId, tenants: Vec<Entry>) -> anyhow::Result<()> {
    let index = serde_json::to_vec_pretty(&Index {
        form: FORM,
        backup,
        version: crate::VERSION.to_owned(),
        tenants,
    })?;
    let line = checksum_line(&index);
    storage.write(INDEX_FILE, index).await?;
    storage.write(CHECKSUM_FILE, line).await
}

impl Taking<'_> {
    /// `None`: the node that was asked for does not have the tenant, or the tenant was deleted meanwhile.
    async fn run(&self) -> anyhow::Result<Option<(StoredFile, Summary)>> {
        if let Some(finished) = self.finished_before().await? {
            return Ok(Some(finished));
        }
        let progress = read_own::<Progress>(self.storage, &self.name("progress.json")).await?;
        let progress = progress.filter(|progress| progress.backup == self.backup);
        let former_node = progress.as_ref().map(|progress| progress.node);
        let choose = |nodes: &BackupNodes| self.choose(nodes, former_node);
        let (Some(node), nodes) = self.calls.nodes(self.tenant, choose).await? else {
            return Ok(None);
        };
        let data = self.copy_data(node, progress).await?;
        let remove = BackupRequest::Remove {
            file: data.file.checksum,
        };
        let written = match self.copy_config().await? {
            Some(config) => Some(self.write_files(config, nodes.server_keys, data).await?),
            None => None,
        };
        self.calls.carry_out((self.tenant, node), remove).await?;
        Ok(written)
    }

    async fn write_files(
        &self,
        config: Config,
        server_keys: Vec<Checksum>,
        data: Progress,
    ) -> anyhow::Result<(StoredFile, Summary)> {
        let files = TenantFiles {
            backup: self.backup,
            tenant: config.tenant,
            server_keys,
            credentials: config.credentials,
            credential_pages: config.pages,
            data: data.file,
            data_parts: data.parts,
        };
        let json = serde_json::to_vec_pretty(&files)?;
        let file = StoredFile::write(self.storage, self.name("tenant.json"), json).await?;
        Ok((file, files.summary()))
    }

    /// What an interrupted command has written of the tenant, if that is whole.
    async fn finished_before(&self) -> anyhow::Result<Option<(StoredFile, Summary)>> {
        let name = self.name("tenant.json");
        let json = self.storage.read(&name).await?.unwrap_or_default();
        let Ok(files) = serde_json::from_slice::<TenantFiles>(&json) else {
            return Ok(None);
        };
        let is_whole = files.backup == self.backup && files.check(self.storage).await.is_ok();
        Ok(is_whole.then(|| (StoredFile::of(name, &json), files.summary())))
    }

    /// The node to read from. Outer `None`: it has not answered. Inner `None`: it does not have the tenant.
    fn choose(&self, nodes: &BackupNodes, former: Option<NodeId>) -> Option<Option<NodeId>> {
        let Some(wanted) = self.node else {
            return holder(nodes, former).map(Some);
        };
        let (_, node) = nodes.nodes.iter().find(|(id, _)| *id == wanted)?;
        Some(node.has_tenant.then_some(wanted))
    }

    /// Continues with the file of an interrupted command if the node still has it. Otherwise the node makes a new one.
    async fn copy_data(&self, node: NodeId, former: Option<Progress>) -> anyhow::Result<Progress> {
        if let Some(mut progress) = former.filter(|progress| progress.node == node)
            && let Ok(so_far) = checksum_of_parts(self.storage, &progress.parts).await
            && self.download(&mut progress, so_far).await?
        {
            return Ok(progress);
        }
        let export = BackupRequest::Export {
            backup: self.backup,
        };
        let BackupResponse::Exported(file) =
            self.calls.forward((self.tenant, node), export).await?
        else {
            bail!(lost_file(node));
        };
        let mut progress = Progress {
            backup: self.backup,
            node,
            file,
            parts: Vec::new(),
        };
        let is_whole = self.download(&mut progress, Checksummer::default()).await?;
        ensure!(is_whole, lost_file(node));
        Ok(progress)
    }

    /// Copies the parts that are missing. `false`: the node does not have the file as it has written it.
    async fn download(
        &self,
        progress: &mut Progress,
        mut so_far: Checksummer,
    ) -> anyhow::Result<bool> {
        loop {
            let offset: u64 = progress.parts.iter().map(|part| part.bytes).sum();
            if offset >= progress.file.bytes {
                return Ok(so_far.checksum() == progress.file.checksum);
            }
            let json = serde_json::to_vec(progress)?;
            self.storage
                .write(&self.name("progress.json"), json)
                .await?;
            let Some(part) = self.download_part(progress, offset).await? else {
                return Ok(false);
            };
            so_far.add(&part);
            let name = self.name(&format!("data-{:06}", progress.parts.len()));
            progress
                .parts
                .push(StoredFile::write(self.storage, name, part).await?);
        }
    }

    async fn download_part(
        &self,
        progress: &Progress,
        from: u64,
    ) -> anyhow::Result<Option<Vec<u8>>> {
        let (mut part, file) = (Vec::new(), progress.file.checksum);
        loop {
            let offset = from + part.len() as u64;
            if part.len() >= PART_BYTES || offset >= progress.file.bytes {
                return Ok(Some(part));
            }
            let read = BackupRequest::Read { file, offset };
            let answer = self
                .calls
                .forward((self.tenant, progress.node), read)
                .await?;
            let BackupResponse::Chunk { base64 } = answer else {
                return Ok(None);
            };
            if base64.is_empty() {
                return Ok(None);
            }
            BASE64.decode_vec(base64, &mut part)?;
        }
    }

    /// `None`: the tenant was deleted.
    async fn copy_config(&self) -> anyhow::Result<Option<Config>> {
        for _ in 1..CONFIG_READS_MAX {
            match self.copy_config_once().await {
                Err(error) if error.is::<BadConfig>() => {}
                outcome => return outcome,
            }
        }
        self.copy_config_once().await
    }

    async fn copy_config_once(&self) -> anyhow::Result<Option<Config>> {
        let (mut check, mut pages, mut credentials) = (ConfigCheck::default(), Vec::new(), 0);
        let mut next = Some(CredentialsAfter::Live(None));
        while let Some(after) = next {
            let read = BackupCall::ReadCredentials(self.tenant, after);
            let page: CredentialPage = self.calls.call(read).await?;
            check.add(&page)?;
            credentials += page.live().len();
            next = page.next();
            if page.count() > 0 {
                let name = self.name(&format!("credentials-{:06}.json", pages.len()));
                pages
                    .push(StoredFile::write(self.storage, name, serde_json::to_vec(&page)?).await?);
            }
        }
        let Some(tenant) = self.calls.call(BackupCall::ReadTenant(self.tenant)).await? else {
            return Ok(None);
        };
        check.finish(&tenant)?;
        Ok(Some(Config {
            tenant,
            credentials,
            pages,
        }))
    }

    fn name(&self, file: &str) -> String {
        format!("{}/{file}", self.tenant)
    }
}

/// A note that an earlier run has left. One that cannot be read counts as missing: its work is done again.
async fn read_own<T: DeserializeOwned>(storage: &Storage, name: &str) -> anyhow::Result<Option<T>> {
    let json = storage.read(name).await?;
    Ok(json.and_then(|json| serde_json::from_slice(&json).ok()))
}
