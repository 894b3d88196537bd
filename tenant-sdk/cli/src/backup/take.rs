//! Makes a backup, or continues one: finds the tenants, gathers the small ones into packs, and writes the index last.

mod small;
mod tenant;

use std::collections::BTreeMap;

use anyhow::{Context as _, bail, ensure};
use futures_util::{StreamExt as _, stream};
use serde::{Deserialize, Serialize};
use tessera_api_types::ConfigStatus;
use tessera_domain::backup_call::{BackupCall, SMALL_TENANTS_MAX};
use tessera_tenancy::{BackupId, NodeId, TenantId};

use super::calls::{Calls, TenantFailure};
use super::cluster::{Origin, origin_of_backup};
use super::contents::{
    BEGUN_FILE, CHECKSUM_FILE, INDEX_FILE, Index, Summary, checksum_line, note_missing_keys,
};
use super::database::Database;
use super::dedicated::dedicated_tenants;
use super::folder::{Folder, Pack, TENANTS_PER_PACK};
use super::keys::KeyFiles;
use super::progress::Progress;
use super::storage::Storage;
use crate::output::note;

use tenant::{Taken, Taking, finished_in};

/// Tenants of one backup.
pub(super) const TENANTS_MAX: usize = 1_000_000;
/// Calls about small tenants that are under way at once, so that the nodes, the control plane and its database all have work.
const SMALL_CALLS_MAX: usize = 3;
/// All those calls together must leave others some of the control plane's open requests to nodes.
const TENANTS_PER_CALL: usize = SMALL_TENANTS_MAX / 2;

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
pub(super) struct Begun {
    backup: BackupId,
    /// `None`: it is from 0.5.0 or older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<Origin>,
    /// The source, in words.
    of: String,
    /// The public keys to which it is encrypted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    recipients: Vec<String>,
}

/// A finished backup.
#[derive(Debug)]
pub(super) struct Outcome {
    index: Index,
    summaries: Vec<Summary>,
}

/// What only a backup of the whole installation has.
pub(super) struct Installation<'a> {
    pub(super) database: &'a Database,
    /// The newest change when the backup began, which the dump must have.
    pub(super) head: ConfigStatus,
    pub(super) keys: Option<KeyFiles>,
}

/// The finished tenants. They are taken in the order of their ids, so those of a pack follow each other.
type Finished = BTreeMap<TenantId, Taken>;

/// The database is dumped after the tenants, so that it knows every tenant and device that their data names.
pub(super) async fn take(
    calls: &Calls,
    storage: &Storage,
    (source, origin): (&Source, Option<Origin>),
    installation: Option<Installation<'_>>,
) -> anyhow::Result<Outcome> {
    let (mut tenants, node, of) = find_tenants(calls, source).await?;
    tenants.sort_unstable();
    let taking = Taking {
        calls,
        storage,
        backup: begin(storage, of, origin).await?,
        node,
        progress: Progress::new("backed up", tenants.len()),
        can_continue: installation.is_none() && storage.encryption.recipients().is_empty(),
    };
    let taken = async {
        let packed = match source {
            Source::Tenant(_) => Finished::new(),
            Source::Node(_) => pack_small_tenants(&taking, &tenants).await?,
        };
        add_other_tenants(&taking, &tenants, packed).await
    };
    let (taken, left_out) = taking.progress.show_during(taken).await?;
    let taken = taken.into_values();
    let (entries, summaries): (Vec<_>, Vec<_>) = taken.map(|one| (one.entry, one.summary)).unzip();
    if let (Source::Tenant(name), []) = (source, &entries[..]) {
        bail!("tenant {name} was deleted meanwhile");
    }
    let mut index = Index {
        left_out,
        // They only serve a warning, which is not worth a failed backup.
        dedicated: dedicated_tenants(calls).await.unwrap_or_default(),
        ..Index::new(taking.backup, entries)
    };
    index
        .dedicated
        .retain(|id| tenants.binary_search(id).is_ok());
    if let Some(Installation {
        database,
        head,
        keys,
    }) = installation
    {
        database
            .expect_history(&head.timeline, head.revision)
            .await?;
        if let Some(keys) = keys {
            let used = match tenants.first() {
                Some(tenant) => calls.nodes(*tenant, |_| Some(())).await?.1.server_keys,
                None => Vec::new(),
            };
            match keys.include(&used) {
                true => index.keys = keys.write(storage).await?,
                false => {
                    note("warning: the server.key in --keys-dir is not that of the control plane");
                }
            }
        }
        index.database = database.dump(&mut Folder::plain(storage)).await?;
        index.database_additions = database.additions().await?;
    }
    ensure!(
        origin_of_backup(calls).await? == origin,
        "another cluster or database has taken over during the backup"
    );
    finish(storage, &index).await?;
    Ok(Outcome { index, summaries })
}

impl Outcome {
    pub(super) const fn is_complete(&self) -> bool {
        self.index.left_out.is_empty()
    }

    /// Tells the operator and the control plane of a complete backup. Any other is an error.
    pub(super) async fn announce(
        self,
        calls: &Calls,
        storage: &Storage,
        source: &Source,
    ) -> anyhow::Result<Vec<Summary>> {
        if let Some(lack) = self.index.lack() {
            bail!("the backup in {} is finished, but {lack}", storage.place);
        }
        note(&format!(
            "the backup {} in {} is finished",
            self.index.backup, storage.place
        ));
        if self.index.keys.is_empty() {
            note_missing_keys();
        }
        if matches!(source, Source::Node(None)) {
            report(calls, &self.summaries).await;
        }
        Ok(self.summaries)
    }
}

async fn pack_small_tenants(taking: &Taking<'_>, tenants: &[TenantId]) -> anyhow::Result<Finished> {
    let (mut finished, mut packs) = packed_before(taking).await?;
    finished.retain(|id, _| tenants.binary_search(id).is_ok());
    taking.progress.add_tenants(finished.len());
    let missing = tenants.iter().filter(|id| !finished.contains_key(id));
    let missing: Vec<TenantId> = missing.copied().collect();
    for of_pack in missing.chunks(TENANTS_PER_PACK) {
        let mut pack = Pack::new(Pack::name_of(packs));
        let calls_at_once = of_pack
            .chunks(TENANTS_PER_CALL)
            .map(|of_call| taking.read_small(of_call));
        let mut responses = stream::iter(calls_at_once).buffered(SMALL_CALLS_MAX);
        while let Some(read) = responses.next().await {
            let taken = taking.pack_small(read, &mut pack).await?;
            taking.progress.add_tenants(taken.len());
            finished.extend(taken.into_iter().map(|one| (one.entry.id, one)));
        }
        let written = pack.write(taking.storage).await;
        packs += usize::from(written.with_context(|| taking.stopped_at("a pack"))?);
    }
    Ok(finished)
}

/// Also returns the tenants that no node could give. If that is all of them, the backup stays unfinished and can be continued.
async fn add_other_tenants(
    taking: &Taking<'_>,
    tenants: &[TenantId],
    mut finished: Finished,
) -> anyhow::Result<(Finished, Vec<TenantId>)> {
    let mut left_out = Vec::new();
    for id in tenants {
        if finished.contains_key(id) {
            continue;
        }
        match taking.take(*id).await {
            Ok(taken) => finished.extend(taken.map(|taken| (*id, taken))),
            Err(error) if error.is::<TenantFailure>() && left_out.len() + 1 < tenants.len() => {
                note(&format!(
                    "warning: tenant {id} is left out: {}",
                    error.root_cause()
                ));
                left_out.push(*id);
            }
            Err(error) => return Err(error),
        }
        taking.progress.add_tenants(1);
    }
    Ok((finished, left_out))
}

/// The tenants that an interrupted command has packed whole, and the number of its packs.
async fn packed_before(taking: &Taking<'_>) -> anyhow::Result<(Finished, usize)> {
    let (storage, mut finished, mut packs) = (taking.storage, Finished::new(), 0);
    while let Some(pack) = Pack::read(storage, Pack::name_of(packs)).await? {
        for line in pack.lines() {
            if let Ok(folder) = pack.folder(storage, &line)
                && let Some(id) = folder.packed_tenant()
                && let Some(mut taken) = finished_in(&folder, taking.backup, id).await?
            {
                taken.entry.line = Some(line);
                finished.insert(id, taken);
            }
        }
        packs += 1;
    }
    Ok((finished, packs))
}

/// Tells the control plane how old the backup's oldest data is, for its metric. The backup is finished even if this fails.
async fn report(calls: &Calls, tenants: &[Summary]) {
    let oldest_ms = tenants.iter().map(|tenant| tenant.data.taken_at_ms).min();
    if let Err(error) = calls.call::<()>(BackupCall::Taken { oldest_ms }).await {
        note(&format!(
            "warning: the metric tessera_backup_age_seconds does not show this backup: {error}"
        ));
    }
}

/// The tenants, the node that they must be read from, and the source in words.
async fn find_tenants(
    calls: &Calls,
    source: &Source,
) -> anyhow::Result<(Vec<TenantId>, Option<NodeId>, String)> {
    match source {
        Source::Tenant(name) => {
            let found = calls.client.api().get_tenant(name).await;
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
            let found = calls
                .client
                .api()
                .list_tenants()
                .collect(TENANTS_MAX + 1)
                .await;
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
        .api()
        .list_nodes()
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
async fn begin(storage: &Storage, of: String, origin: Option<Origin>) -> anyhow::Result<BackupId> {
    let place = &storage.place;
    if storage.read_stored(CHECKSUM_FILE).await?.is_some() {
        bail!("{place} has a finished backup, which is never overwritten: choose another location");
    }
    let recipients = storage.encryption.recipients().to_vec();
    let begun = storage.read_stored(BEGUN_FILE).await?.unwrap_or_default();
    if let Ok(begun) = serde_json::from_slice::<Begun>(&begun) {
        // Its files would stay there, in plain text or for other keys.
        ensure!(
            begun.recipients == recipients,
            "{place} has an unfinished backup with other recipients: choose another location"
        );
        ensure!(
            begun.of == of,
            "{place} has an unfinished backup of {}: choose another location",
            begun.of
        );
        ensure!(
            begun.origin.is_none_or(|former| Some(former) == origin),
            "{place} has an unfinished backup of another cluster: choose another location"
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
    let begun = serde_json::to_vec(&Begun {
        backup,
        origin,
        of,
        recipients,
    })?;
    storage.write_stored(BEGUN_FILE, begun).await?;
    Ok(backup)
}

async fn finish(storage: &Storage, index: &Index) -> anyhow::Result<()> {
    let name = storage.encryption.stored_name(INDEX_FILE);
    let index = storage
        .encryption
        .encrypt(serde_json::to_vec(index)?)
        .await?;
    let line = checksum_line(&name, &index);
    storage.write_stored(&name, index).await?;
    storage.write_stored(CHECKSUM_FILE, line).await
}
