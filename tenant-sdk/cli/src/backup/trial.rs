//! Ends a restore with a login and a stored message, on a node that serves devices.

use anyhow::{Context as _, bail};
use tessera_domain::backup_call::{BackupCall, Trial, TrialLogin};
use tokio::time::{Instant, sleep};

use super::calls::{Calls, PATIENCE, PAUSE};
use super::contents::Summary;
use crate::output::note;

/// Tenants that are tried until one has had both.
const TENANTS_MAX: usize = 5;

/// Begins with the tenants that had the most messages, because some may have expired.
pub(super) async fn try_restored(calls: &Calls, restored: &[Summary]) -> anyhow::Result<()> {
    let mut tenants = Vec::from_iter(restored);
    tenants.sort_by_key(|one| {
        std::cmp::Reverse((one.data.retained_messages, one.data.queued_messages))
    });
    let (mut has_logged_in, mut has_read) = (false, false);
    for tenant in tenants.into_iter().take(TENANTS_MAX) {
        let failed = || {
            format!(
                "the restore is finished, but tenant {} does not work",
                tenant.slug
            )
        };
        let Some(trial) = try_tenant(calls, tenant).await.with_context(failed)? else {
            break;
        };
        if let TrialLogin::Refused(reason) = &trial.login {
            bail!("{}: a node has refused a new login: {reason}", failed());
        }
        has_logged_in |= trial.login == TrialLogin::Accepted;
        has_read |= trial.has_read_message;
        if has_logged_in && has_read {
            break;
        }
    }
    note(match has_logged_in {
        true => "checked: a node has accepted a login",
        false => {
            "not checked: a login, because the tenant is suspended or at its limit of credentials"
        }
    });
    note(match has_read {
        true => "checked: a node has read a stored message",
        false => "not checked: a stored message, because the backup has none that is still valid",
    });
    Ok(())
}

/// A new cluster serves from its next check-in on.
async fn try_tenant(calls: &Calls, tenant: &Summary) -> anyhow::Result<Option<Trial>> {
    let since = Instant::now();
    loop {
        match calls.call_if_known(BackupCall::Try(tenant.id)).await {
            Err(error) if error.status() == Some(503) && since.elapsed() < PATIENCE => {
                sleep(5 * PAUSE).await;
            }
            trial => return Ok(trial?),
        }
    }
}
