//! Pauses the expiry of a tenant's sessions while its devices cannot connect to keep them.
//!
//! The leader of a shard sends the command as soon as it learns of a change. That command may be lost. So before it ends any
//! session, it also compares the stored [clock](crate::expiry_clock) with its configuration.

use tessera_shard::{RowError, Rows};
use tessera_tenancy::TenantId;

use super::{Inbox, TenantFacts};
use crate::command::Command;
use crate::error::SessionError;
use crate::query::expiry_clock;

/// How often the leader checks whether a lock-out still lasts, for the case that it was not told of its end. Sessions then only
/// expire later, and each check reads the configuration of a tenant that may be suspended for years.
const RECHECK_PAUSE_MS: u64 = 600_000;
/// The same after a change of the clock, which a passing error of the configuration may have caused.
const FIRST_RECHECK_PAUSE_MS: u64 = 10_000;

/// The tenants whose devices cannot connect. See [`Inbox::lock_outs`].
#[derive(Debug, Clone, Copy)]
pub struct LockOuts<'a> {
    pub(super) inbox: &'a Inbox,
}

impl LockOuts<'_> {
    /// A lock-out of the tenant has begun or ended. It does not wait.
    pub fn note_changed(self, tenant: TenantId, is_locked_out: bool) {
        let command = command_for(is_locked_out);
        for partition in tenant.partitions() {
            self.inbox.inner.due.note(partition, 0);
            if self.inbox.leads_tenant(partition) {
                drop(self.inbox.submit(partition, &command));
            }
        }
    }

    /// Pauses or resumes the clock of a tenant or partition, if it differs from the configuration.
    pub(super) async fn reconcile_clock(
        self,
        partition: TenantId,
        facts: &dyn TenantFacts,
        now_ms: u64,
    ) -> Result<(), SessionError> {
        let Some(clock) = self
            .inbox
            .shard(partition)
            .read(|rows| expiry_clock(rows, partition))?
        else {
            return Ok(());
        };
        let is_locked_out = facts.is_locked_out(partition.whole());
        let due = &self.inbox.inner.due;
        if is_locked_out || clock.is_paused() {
            let pause_ms = match is_locked_out == clock.is_paused() {
                true => RECHECK_PAUSE_MS,
                false => FIRST_RECHECK_PAUSE_MS,
            };
            due.note(partition, now_ms.saturating_add(pause_ms));
        }
        if is_locked_out != clock.is_paused() {
            self.inbox
                .propose(partition, command_for(is_locked_out))
                .await?;
        }
        Ok(())
    }
}

/// Whether the leader has yet to pause or resume the clock of a tenant or partition.
pub(super) fn is_clock_outdated(
    rows: &dyn Rows,
    partition: TenantId,
    facts: &dyn TenantFacts,
) -> Result<bool, RowError> {
    let clock = expiry_clock(rows, partition)?;
    Ok(clock.is_some_and(|clock| clock.is_paused() != facts.is_locked_out(partition.whole())))
}

const fn command_for(is_locked_out: bool) -> Command<'static> {
    match is_locked_out {
        true => Command::PauseExpiry,
        false => Command::ResumeExpiry,
    }
}
