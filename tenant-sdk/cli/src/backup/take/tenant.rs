//! Backs up one tenant of any size, step by step: the data first and the configuration after it. In this order, the backup has the credential of
//! every session and message, unless it was deleted.

use std::time::Duration;

use anyhow::{bail, ensure};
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

use crate::backup::calls::{Calls, TenantFailure, holder, lost_file};
use crate::backup::cluster::NOT_ALLOWED;
use crate::backup::contents::{Entry, StoredFile, Summary, TenantFiles, checksum_of_parts};
use crate::backup::folder::Folder;
use crate::backup::progress::Progress;
use crate::backup::storage::Storage;
use crate::exit::{Code, code_of};
use crate::output::note;

/// Bytes of one part of a tenant's data. An interrupted backup loses at most one part.
const PART_BYTES: usize = 4 << 20;
/// How often a configuration is read if it changes meanwhile so that its pages do not fit together.
const CONFIG_READS_MAX: usize = 3;
/// A node must miss two looks in a row before another replica is used, because that one begins the tenant again.
const LOOK_EVERY: Duration = Duration::from_secs(2);
const TENANT_FILE: &str = "tenant.json";

/// One `tessera backup`.
#[derive(Debug)]
pub(super) struct Taking<'a> {
    pub(super) calls: &'a Calls,
    pub(super) storage: &'a Storage,
    pub(super) backup: BackupId,
    /// Only from this node.
    pub(super) node: Option<NodeId>,
    pub(super) progress: Progress,
    /// Whether the same command would go on where this one stops.
    pub(super) can_continue: bool,
}

/// A tenant whose files are complete.
#[derive(Debug)]
pub(super) struct Taken {
    pub(super) entry: Entry,
    pub(super) summary: Summary,
}

/// `progress.json`: how much of a node's file the backup has.
#[derive(Debug, Serialize, Deserialize)]
struct Download {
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
struct TenantBackup<'a> {
    taking: &'a Taking<'a>,
    tenant: TenantId,
    folder: Folder<'a>,
}

impl Taking<'_> {
    /// `None`: the node that was asked for does not have the tenant, or the tenant was deleted meanwhile.
    pub(super) async fn take(&self, tenant: TenantId) -> anyhow::Result<Option<Taken>> {
        let mut backup = TenantBackup {
            taking: self,
            tenant,
            folder: Folder::plain(self.storage),
        };
        backup.run().await.map_err(|error| {
            // Trying again does not help a key that is refused.
            let context = match code_of(&error) == Code::NotAuthorised {
                true => NOT_ALLOWED.to_owned(),
                false => self.stopped_at(&format!("tenant {tenant}")),
            };
            error.context(context)
        })
    }

    /// Gives a call up if its node stops answering while another one has the tenant. A node with damaged data stops by itself.
    pub(super) async fn unless_gone<T>(
        &self,
        (tenant, node): (TenantId, NodeId),
        call: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        let gone = async {
            let mut missed = 0;
            while missed < 2 {
                tokio::time::sleep(LOOK_EVERY).await;
                let found = self
                    .calls
                    .call::<BackupNodes>(BackupCall::Nodes(tenant))
                    .await;
                let has_other = found.is_ok_and(|found| {
                    holder(&found, Some(node)).is_some_and(|holder| holder != node)
                });
                missed = if has_other { missed + 1 } else { 0 };
            }
        };
        tokio::select! {
            ended = Box::pin(call) => ended,
            () = Box::pin(gone), if self.node.is_none() => bail!(TenantFailure(format!("node {node} has stopped answering"))),
        }
    }

    async fn forward(
        &self,
        to: (TenantId, NodeId),
        request: BackupRequest,
    ) -> anyhow::Result<BackupResponse> {
        self.unless_gone(to, self.calls.forward(to, request)).await
    }

    pub(super) fn stopped_at(&self, what: &str) -> String {
        let advice = if self.can_continue {
            "; the same command continues it"
        } else {
            ""
        };
        format!("the backup has stopped at {what}{advice}")
    }
}

impl Taken {
    /// Writes the file that names all others of the tenant.
    pub(super) async fn write(
        files: &TenantFiles,
        folder: &mut Folder<'_>,
    ) -> anyhow::Result<Self> {
        let name = format!("{}/{TENANT_FILE}", files.tenant.id);
        let file = StoredFile::write(folder, name, serde_json::to_vec_pretty(files)?).await?;
        Ok(Self::new(files, file))
    }

    fn new(files: &TenantFiles, file: StoredFile) -> Self {
        let summary = files.summary();
        let entry = Entry {
            id: summary.id,
            slug: summary.slug.clone(),
            file,
            line: None,
        };
        Self { entry, summary }
    }
}

impl TenantBackup<'_> {
    async fn run(&mut self) -> anyhow::Result<Option<Taken>> {
        let Taking { calls, backup, .. } = self.taking;
        if let Some(finished) = finished_in(&self.folder, *backup, self.tenant).await? {
            return Ok(Some(finished));
        }
        let former = read_own::<Download>(&self.folder, &self.download_file()).await?;
        let former = former.filter(|download| download.backup == *backup);
        let former_node = former.as_ref().map(|download| download.node);
        let choose = |nodes: &BackupNodes| self.choose(nodes, former_node);
        let (Some(node), nodes) = calls.nodes(self.tenant, choose).await? else {
            return Ok(None);
        };
        let mut copied = self.copy_data(node, former).await;
        let others = nodes
            .nodes
            .iter()
            .filter(|(id, other)| *id != node && other.has_tenant);
        for (other, _) in others.filter(|_| self.taking.node.is_none()) {
            let Err(error) = &copied else { break };
            if !error.is::<TenantFailure>() && !error.is::<tessera_sdk::rest::Error>() {
                break;
            }
            note(&format!(
                "warning: tenant {} is read from node {other} instead: {error:#}",
                self.tenant
            ));
            copied = self.copy_data(*other, None).await;
        }
        let data = copied?;
        let node = data.node;
        let remove = BackupRequest::Remove {
            file: data.file.checksum,
        };
        let taken = match self.copy_config().await? {
            Some(config) => Some(self.write_files(config, nodes.server_keys, data).await?),
            None => None,
        };
        calls.carry_out((self.tenant, node), remove).await?;
        Ok(taken)
    }

    async fn write_files(
        &mut self,
        config: Config,
        server_keys: Vec<Checksum>,
        data: Download,
    ) -> anyhow::Result<Taken> {
        let files = TenantFiles {
            backup: self.taking.backup,
            tenant: config.tenant,
            server_keys,
            credentials: config.credentials,
            credential_pages: config.pages,
            data: data.file,
            data_parts: data.parts,
        };
        Taken::write(&files, &mut self.folder).await
    }

    /// The node to read from. Outer `None`: it has not answered. Inner `None`: it does not have the tenant.
    fn choose(&self, nodes: &BackupNodes, former: Option<NodeId>) -> Option<Option<NodeId>> {
        let Some(wanted) = self.taking.node else {
            return holder(nodes, former).map(Some);
        };
        let (_, node) = nodes.nodes.iter().find(|(id, _)| *id == wanted)?;
        Some(node.has_tenant.then_some(wanted))
    }

    /// Continues with the file of an interrupted command if the node still has it. Otherwise the node makes a new one.
    async fn copy_data(
        &mut self,
        node: NodeId,
        former: Option<Download>,
    ) -> anyhow::Result<Download> {
        if let Some(mut download) = former.filter(|download| download.node == node)
            && let Ok(so_far) = checksum_of_parts(&self.folder, &download.parts).await
            && self.download(&mut download, so_far).await?
        {
            return Ok(download);
        }
        let export = BackupRequest::Export {
            backup: self.taking.backup,
        };
        let BackupResponse::Exported(file) =
            self.taking.forward((self.tenant, node), export).await?
        else {
            bail!(lost_file(node));
        };
        let mut download = Download {
            backup: self.taking.backup,
            node,
            file,
            parts: Vec::new(),
        };
        let is_whole = self.download(&mut download, Checksummer::default()).await?;
        ensure!(is_whole, lost_file(node));
        Ok(download)
    }

    /// Copies the parts that are missing. `false`: the node does not have the file as it has written it.
    async fn download(
        &mut self,
        download: &mut Download,
        mut so_far: Checksummer,
    ) -> anyhow::Result<bool> {
        loop {
            let offset: u64 = download.parts.iter().map(|part| part.bytes).sum();
            if offset >= download.file.bytes {
                return Ok(so_far.checksum() == download.file.checksum);
            }
            if self.taking.can_continue {
                let json = serde_json::to_vec(download)?;
                self.folder.write(&self.download_file(), json).await?;
            }
            let Some(part) = self.download_part(download, offset).await? else {
                return Ok(false);
            };
            so_far.add(&part);
            let name = data_file(self.tenant, download.parts.len());
            download
                .parts
                .push(StoredFile::write(&mut self.folder, name, part).await?);
        }
    }

    async fn download_part(
        &self,
        download: &Download,
        from: u64,
    ) -> anyhow::Result<Option<Vec<u8>>> {
        let (mut part, file) = (Vec::new(), download.file.checksum);
        loop {
            let offset = from + part.len() as u64;
            if part.len() >= PART_BYTES || offset >= download.file.bytes {
                return Ok(Some(part));
            }
            let read = BackupRequest::Read { file, offset };
            let answer = self
                .taking
                .forward((self.tenant, download.node), read)
                .await?;
            let BackupResponse::Chunk { base64 } = answer else {
                return Ok(None);
            };
            if base64.is_empty() {
                return Ok(None);
            }
            let before = part.len();
            BASE64.decode_vec(base64, &mut part)?;
            self.taking.progress.add_bytes((part.len() - before) as u64);
        }
    }

    /// `None`: the tenant was deleted.
    async fn copy_config(&mut self) -> anyhow::Result<Option<Config>> {
        for _ in 1..CONFIG_READS_MAX {
            match self.copy_config_once().await {
                Err(error) if error.is::<BadConfig>() => {}
                outcome => return outcome,
            }
        }
        self.copy_config_once().await
    }

    async fn copy_config_once(&mut self) -> anyhow::Result<Option<Config>> {
        let (mut check, mut pages, mut credentials) = (ConfigCheck::default(), Vec::new(), 0);
        let mut next = Some(CredentialsAfter::Live(None));
        while let Some(after) = next {
            let read = BackupCall::ReadCredentials(self.tenant, after);
            let page: CredentialPage = self.taking.calls.call(read).await?;
            check.add(&page)?;
            credentials += page.live().len();
            next = page.next();
            if page.count() > 0 {
                let name = credentials_file(self.tenant, pages.len());
                pages.push(
                    StoredFile::write(&mut self.folder, name, serde_json::to_vec(&page)?).await?,
                );
            }
        }
        let Some(tenant) = self
            .taking
            .calls
            .call(BackupCall::ReadTenant(self.tenant))
            .await?
        else {
            return Ok(None);
        };
        check.finish(&tenant)?;
        Ok(Some(Config {
            tenant,
            credentials,
            pages,
        }))
    }

    fn download_file(&self) -> String {
        format!("{}/progress.json", self.tenant)
    }
}

pub(super) fn data_file(tenant: TenantId, part: usize) -> String {
    format!("{tenant}/data-{part:06}")
}

pub(super) fn credentials_file(tenant: TenantId, page: usize) -> String {
    format!("{tenant}/credentials-{page:06}.json")
}

/// What an interrupted command has written of a tenant, if that is whole.
pub(super) async fn finished_in(
    folder: &Folder<'_>,
    backup: BackupId,
    tenant: TenantId,
) -> anyhow::Result<Option<Taken>> {
    let name = format!("{tenant}/{TENANT_FILE}");
    let json = folder.read(&name).await?.unwrap_or_default();
    let Ok(files) = serde_json::from_slice::<TenantFiles>(&json) else {
        return Ok(None);
    };
    let is_whole = files.backup == backup && files.check(folder).await.is_ok();
    Ok(is_whole.then(|| Taken::new(&files, StoredFile::of(name, &json))))
}

/// A note that an earlier run has left. One that cannot be read counts as missing: its work is done again.
async fn read_own<T: DeserializeOwned>(
    folder: &Folder<'_>,
    name: &str,
) -> anyhow::Result<Option<T>> {
    let json = folder.read(name).await?;
    Ok(json.and_then(|json| serde_json::from_slice(&json).ok()))
}
