//! Creates the entries of a file of credentials, or tells in a dry run what would become of them.

use std::collections::HashSet;
use std::num::NonZero;
use std::thread;

use anyhow::{Context as _, anyhow, ensure};
use tessera_api_types::{CredentialImport, ImportedCredential};
use tessera_domain::login::IMPORT_MAX;
use tessera_sdk::rest::{Client, Wait};
use tessera_tenancy::TenantObject;

use super::credential_file::{CredentialFile, Entry, Refusal};
use super::found::Location;
use super::upload::salted_hash;
use crate::output::{Format, Table, note, print};

/// Passwords that are hashed at the same time. Each takes 19 MiB.
const HASHING_THREADS_MAX: usize = 16;

/// Returns how many entries were created, and adds the others to the file's refusals.
pub(super) async fn create(
    client: &Client,
    tenant: &str,
    file: &mut CredentialFile,
    wait: Wait,
) -> anyhow::Result<u64> {
    let (mut created, count) = (0, file.entries.len());
    let mut batches = file.entries.chunks(IMPORT_MAX).peekable();
    while let Some(batch) = batches.next() {
        let import = CredentialImport {
            credentials: with_hashes(batch)?,
        };
        // Only the last batch is waited for: nodes apply changes in their order.
        let is_last = batches.peek().is_none();
        let done = client
            .api()
            .import_credentials(tenant, &import)
            .wait(if is_last { wait } else { Wait::Committed })
            .await;
        let done = done
            .with_context(|| format!("importing credentials; {created} of {count} are created"))?;
        created += done.created;
        for (entry, result) in batch.iter().zip(&done.results) {
            file.refusals.extend(
                result
                    .errors
                    .iter()
                    .map(|error| entry.refusal(&error.pointer, &error.detail)),
            );
        }
        if !is_last {
            note(&format!("{created} of {count} …"));
        }
    }
    Ok(created)
}

/// The same as a dry run, which only reads.
pub(super) async fn check(
    client: &Client,
    tenant: &str,
    file: &mut CredentialFile,
) -> anyhow::Result<usize> {
    let mut taken = HashSet::new();
    let mut listing = client.api().list_credentials(tenant);
    while let Some(credential) = listing.next().await.context("listing credentials")? {
        taken.insert(credential.username.to_string());
    }
    let existing = taken.len();
    let policies = client
        .api()
        .list_policies(tenant)
        .collect(TenantObject::COUNT_MAX)
        .await
        .context("listing policies")?;
    let is_unknown = |name: &str| {
        policies
            .iter()
            .all(|policy| policy.info.name.as_str() != name)
    };
    for entry in &file.entries {
        let refusal = if let Err(wrong) = entry.check() {
            entry.refusal(&wrong.pointer, &wrong.detail)
        } else if entry
            .credential
            .policy_name
            .as_deref()
            .is_some_and(is_unknown)
        {
            entry.refusal("/policy_name", "the tenant has no policy of this name")
        } else if !entry.names_rights() && !policies.is_empty() {
            entry.refusal_without_rights()
        } else if taken.insert(entry.credential.username.clone()) {
            continue;
        } else {
            entry.refusal("/username", "is taken by another credential of the tenant")
        };
        file.refusals.push(refusal);
    }
    let new = taken.len() - existing;
    check_quota(client, tenant, existing, new).await?;
    Ok(new)
}

/// It is an error if an entry was refused. Programs rely on the JSON: pairs of a user name and a reason.
pub(super) fn print_result(
    outcome: anyhow::Result<String>,
    mut refusals: Vec<Refusal>,
    format: Format,
) -> anyhow::Result<()> {
    if refusals.is_empty() && outcome.is_err() {
        return outcome.map(drop);
    }
    refusals.sort_by_key(|refusal| refusal.location);
    let count = refusals
        .chunk_by(|one, next| one.location == next.location)
        .count();
    let pairs = refusals.into_iter().map(
        |Refusal {
             location,
             username,
             why,
         }| match location {
            Location::Line(_) => [username, format!("{location}: {why}")],
            Location::Entry(_) | Location::WholeFile => [username, why],
        },
    );
    let pairs: Vec<_> = pairs.collect();
    // A closed pipe is no error, and must not hide the refusals.
    let printed = print(format, &pairs, || {
        let mut table = Table::new(&["refused", "why"]);
        for pair in &pairs {
            table.row(pair.clone());
        }
        table
    });
    note(&format!("{}, refused: {count}", outcome?));
    ensure!(count == 0, "the entries listed above were rejected");
    printed
}

async fn check_quota(
    client: &Client,
    tenant: &str,
    existing: usize,
    new: usize,
) -> anyhow::Result<()> {
    let quotas = match client.api().get_quotas(tenant).await {
        Err(error) if error.status() == Some(403) => {
            note("the quota `credentials` is not checked, because this key may not read quotas");
            return Ok(());
        }
        quotas => quotas.context("reading quotas")?.value.data,
    };
    let quota = quotas.iter().find(|quota| quota.name == "credentials");
    let limit = quota.and_then(|quota| quota.limit).unwrap_or(u64::MAX);
    ensure!(
        new == 0 || (existing + new) as u64 <= limit,
        "the quota `credentials` is {limit}: the tenant has {existing}, and the file would add {new}"
    );
    Ok(())
}

/// Hashing is slow by design, so all cores share it.
fn with_hashes(entries: &[Entry]) -> anyhow::Result<Vec<ImportedCredential>> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let shares = entries.chunks(
        entries
            .len()
            .div_ceil(cores.min(HASHING_THREADS_MAX))
            .max(1),
    );
    thread::scope(|scope| {
        let hashing: Vec<_> = shares
            .map(|share| {
                scope.spawn(move || {
                    share
                        .iter()
                        .map(with_hash)
                        .collect::<anyhow::Result<Vec<_>>>()
                })
            })
            .collect();
        let mut credentials = Vec::with_capacity(entries.len());
        for share in hashing {
            credentials.extend(
                share
                    .join()
                    .map_err(|_panic| anyhow!("hashing a password has failed"))??,
            );
        }
        Ok(credentials)
    })
}

fn with_hash(entry: &Entry) -> anyhow::Result<ImportedCredential> {
    let mut credential = entry.credential.clone();
    if let Some(password) = &entry.password {
        credential.password_hash = Some(salted_hash(password.expose())?);
    }
    Ok(credential)
}
