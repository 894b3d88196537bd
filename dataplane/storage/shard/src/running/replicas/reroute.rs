//! Sends commands whose range moved to the shard that has their key now.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tessera_tenancy::TenantId;

use crate::commands::rerouting::WaitingCommand;
use crate::error::ProposeError;
use crate::machine::Scope;
use crate::proposer::Proposer;
use crate::running::replicas::Replicas;

/// How long a command waits for a shard that has its key.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// How often waiting commands are tried.
const RETRY_INTERVAL: Duration = Duration::from_millis(10);

impl Replicas {
    /// Whether the tenant's next command can be sent to its shard at once: no earlier one waits or may still
    /// be refused.
    pub(crate) fn can_submit(&self, tenant: TenantId) -> bool {
        let (rerouting, version) = (self.rerouting(), self.version());
        if rerouting.has_waiting(tenant) {
            return false;
        }
        if rerouting.settled_version.load(Ordering::Acquire) == version {
            return true;
        }
        if self.has_outdated(None) {
            return !self.has_outdated(Some(tenant));
        }
        rerouting
            .settled_version
            .fetch_max(version, Ordering::AcqRel);
        true
    }

    /// Whether no command waits for its range, and all ranges have room for more of a tenant.
    pub(crate) fn all_have_room(&self, tenant: TenantId) -> bool {
        let proposers = self.proposers();
        let has_room = |proposer: &Arc<Proposer>| proposer.has_room(Scope::Tenant(tenant));
        self.rerouting().is_empty() && !proposers.is_empty() && proposers.iter().all(has_room)
    }

    /// Whether commands are in flight that were sent for a range as it was before a split; only those of
    /// `tenant`, if it is given.
    fn has_outdated(&self, tenant: Option<TenantId>) -> bool {
        let mut proposers = self.proposers().into_iter();
        proposers.any(|proposer| proposer.has_outdated(tenant))
    }

    /// Reroutes waiting commands until the node is fenced.
    pub(crate) async fn reroute(self: Arc<Self>) {
        loop {
            tokio::select! {
                biased;
                () = self.fence().tripped() => return self.rerouting().end(&ProposeError::Fenced),
                () = self.rerouting().added.notified() => {}
            }
            while !self.reroute_all() {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        }
    }

    /// Returns `true` if no command waits any more.
    fn reroute_all(&self) -> bool {
        let rerouting = self.rerouting();
        for tenant in rerouting.tenants() {
            while let Some(command) = rerouting.next(tenant) {
                if let Err(command) = self.reroute_one(tenant, command) {
                    rerouting.put_back(tenant, command);
                    break;
                }
            }
        }
        rerouting.is_empty()
    }

    /// Submits a command to the shard that has its key. Returns the command if no shard has it yet, or if
    /// earlier commands of the tenant must go first.
    fn reroute_one(&self, tenant: TenantId, command: WaitingCommand) -> Result<(), WaitingCommand> {
        if command.since.elapsed() >= WAIT_MAX {
            self.fail_from(tenant, command);
            return Ok(());
        }
        let Some((proposer, epoch)) = self.find_for(tenant, &command) else {
            return Err(command);
        };
        // The order of these two checks matters: a command that is no longer in flight is among the refused
        // ones by then.
        if self.has_outdated(Some(tenant)) || self.rerouting().has_earlier(tenant, &command) {
            return Err(command);
        }
        // After those checks: a command that is no longer waited for has left its note by then.
        if self.rerouting().has_failed(tenant) {
            self.fail_from(tenant, command);
            return Ok(());
        }
        let WaitingCommand {
            responder,
            submission,
            refused_by,
            since,
        } = command;
        let scope = Scope::Tenant(tenant);
        let submitted = proposer.submit_for(epoch, scope, &submission, responder);
        submitted.map_err(|responder| WaitingCommand {
            responder,
            submission,
            refused_by,
            since,
        })
    }

    /// The later commands fail too, so that none of them is applied without this one.
    fn fail_from(&self, tenant: TenantId, command: WaitingCommand) {
        self.rerouting().failing.note(tenant);
        let later = self.rerouting().take_all(tenant);
        for command in std::iter::once(command).chain(later) {
            command.responder.respond(Err(ProposeError::Unavailable));
        }
    }

    /// The proposer whose range has the command's key, and the epoch of that range.
    fn find_for(&self, tenant: TenantId, command: &WaitingCommand) -> Option<(Arc<Proposer>, u64)> {
        let key = [tenant.as_bytes(), command.responder.key_rest()].concat();
        self.proposers().into_iter().find_map(|proposer| {
            let extent = proposer.extent();
            let has_refused = command.refused_by == Some((extent.shard, extent.epoch));
            let is_there = extent.range.contains(&key) && !has_refused;
            is_there.then_some((proposer, extent.epoch))
        })
    }
}
