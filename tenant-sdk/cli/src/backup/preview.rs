//! Says what a restore brings back, drops and revives, before it writes.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, ensure};
use serde_json::json;
use tessera_domain::backup::{CredentialPage, CredentialsAfter, SavedTenant};
use tessera_domain::backup_call::BackupCall;
use tessera_tenancy::backup::Checksum;
use tessera_tenancy::{CredentialRecord, TenantId};

use super::calls::Calls;
use super::contents::{Backup, Entry, Summary};
use super::take::TENANTS_MAX;
use crate::output::note;
use crate::units::{count_text, time_text};

/// Names in one line. Further ones are counted.
const NAMES_MAX: usize = 50;

/// Everything of a tenant that lets somebody in or limits them: its name in words, and a checksum of what it says.
#[derive(Debug, Default)]
struct Logins(BTreeMap<String, Checksum>);

pub(super) fn note_data(tenants: &[Summary], without_queues: bool) {
    let sum = |of: fn(&Summary) -> u64| count_text(tenants.iter().map(of).sum());
    let oldest = tenants.iter().map(Summary::taken_at).min();
    let queued = match without_queues {
        true => "the backlogs of integrations and shared subscriptions".to_owned(),
        false => format!(
            "{} queued messages, also those that were delivered since",
            sum(|one| one.data.queued_messages)
        ),
    };
    note(&format!(
        "brings back, as of {} UTC: {} sessions, {} retained messages, and {queued}",
        oldest.map(time_text).unwrap_or_default(),
        sum(|one| one.data.sessions),
        sum(|one| one.data.retained_messages),
    ));
    let slugs = BTreeSet::from_iter(tenants.iter().map(|one| one.slug.as_str())).into_iter();
    note_names(
        "drops: all sessions and messages that are stored now, of",
        slugs,
    );
}

/// For `restore node`. Returns those of the backup's tenants that this installation has.
pub(super) async fn note_tenants(
    calls: &Calls,
    mut saved: Vec<Summary>,
) -> anyhow::Result<Vec<Summary>> {
    let present = calls.client.api().list_tenants().collect(TENANTS_MAX).await;
    let present = present.context("listing the tenants")?;
    // A tenant that was restored or has become spread has another id.
    let mut others = BTreeSet::from_iter(present.iter().map(|tenant| tenant.slug.as_str()));
    let missing = Vec::from_iter(saved.extract_if(.., |one| !others.remove(one.slug.as_str())));
    ensure!(
        !saved.is_empty(),
        "this installation has none of these tenants; nothing was changed"
    );
    note_names(
        "leaves out, because the database lacks them",
        missing.iter().map(|one| one.slug.as_str()),
    );
    note_names("has no data for", others.into_iter());
    Ok(saved)
}

pub(super) fn note_kept_logins() {
    note(
        "revives: nothing. Credentials, API keys, policies, settings and integrations stay as they are now",
    );
}

/// For a restore of the configuration. `present` is the id of the tenant, if it exists and is whole.
pub(super) async fn note_logins(
    calls: &Calls,
    backup: &Backup,
    entry: &Entry,
    present: Option<TenantId>,
) -> anyhow::Result<()> {
    let saved = Logins::of_backup(backup, entry).await?;
    let present = match present {
        Some(id) => Logins::of_tenant(calls, id).await?,
        None => Logins::default(),
    };
    let differs = |name: &&str| {
        present
            .0
            .get(*name)
            .is_some_and(|now| Some(now) != saved.0.get(*name))
    };
    if saved.names().all(|name| present.0.contains_key(name)) {
        note("revives: nothing that was deleted");
    }
    note_names(
        "revives, whether revoked or not",
        saved.names().filter(|name| !present.0.contains_key(*name)),
    );
    note_names(
        "gives their former secrets and rights to",
        saved.names().filter(differs),
    );
    note_names(
        "deletes",
        present.names().filter(|name| !saved.0.contains_key(*name)),
    );
    Ok(())
}

pub(super) fn note_database() {
    note(
        "brings back: tenants, logins, users, usage, invoices and the audit log, as of the backup",
    );
    note(
        "drops: the tenants, users, usage and invoices since then. Their invoice numbers are given out again",
    );
    note(
        "revives: users, and their sessions and passwords. Nodes that have kept their data repeat the later changes of \
         credentials, policies, issuers and bans, and the deletions of API keys and tenants. Without such a node, those are undone too",
    );
}

fn note_names<'a>(what: &str, mut names: impl Iterator<Item = &'a str>) {
    let first = Vec::from_iter(names.by_ref().take(NAMES_MAX)).join(", ");
    match names.count() {
        0 if first.is_empty() => {}
        0 => note(&format!("{what}: {first}")),
        more => note(&format!("{what}: {first}, and {more} more")),
    }
}

impl Logins {
    async fn of_backup(backup: &Backup, entry: &Entry) -> anyhow::Result<Self> {
        let (mut reader, mut logins) = (backup.reader(), Self::default());
        let (files, folder) = reader.open(entry).await?;
        logins.add_tenant(&files.tenant)?;
        for file in &files.credential_pages {
            logins.add_page(&file.read_json(&folder).await?)?;
        }
        Ok(logins)
    }

    async fn of_tenant(calls: &Calls, id: TenantId) -> anyhow::Result<Self> {
        let (mut logins, mut next) = (Self::default(), Some(CredentialsAfter::Live(None)));
        if let Some(tenant) = calls
            .call::<Option<SavedTenant>>(BackupCall::ReadTenant(id))
            .await?
        {
            logins.add_tenant(&tenant)?;
        }
        while let Some(after @ CredentialsAfter::Live(_)) = next {
            let page: CredentialPage = calls.call(BackupCall::ReadCredentials(id, after)).await?;
            logins.add_page(&page)?;
            next = page.next();
        }
        Ok(logins)
    }

    /// Sealed secrets differ each time that they are read, so an object with one counts as changed.
    fn add_tenant(&mut self, tenant: &SavedTenant) -> serde_json::Result<()> {
        for key in &tenant.api_keys {
            self.add(
                format!("API key {} (tsk_{})", key.name, key.key_id.as_str()),
                &key.id,
            )?;
        }
        let plain = tenant.objects.values().map(|object| json!(object));
        for object in plain.chain(tenant.sealed_objects.values().cloned()) {
            let [kind, name] =
                ["type", "name"].map(|member| object[member].as_str().unwrap_or_default());
            self.add(format!("{} {name}", kind.replace('_', " ")), &object)?;
        }
        Ok(())
    }

    fn add_page(&mut self, page: &CredentialPage) -> serde_json::Result<()> {
        for one in page.live() {
            let CredentialRecord { username, .. } = &one.record;
            match &one.integration {
                Some(saved) => self.add(
                    format!("integration {}", saved.definition.name),
                    &saved.definition,
                )?,
                None => self.add(
                    format!("credential {username}"),
                    &(&one.record, &one.labels),
                )?,
            }
        }
        Ok(())
    }

    fn add(&mut self, name: String, content: &impl serde::Serialize) -> serde_json::Result<()> {
        self.0
            .insert(name, Checksum::of(&serde_json::to_vec(content)?));
        Ok(())
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }
}
