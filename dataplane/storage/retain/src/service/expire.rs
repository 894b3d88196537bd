//! Background work: removes messages that have expired.

use tessera_shard::{ReadError, Scope};
use tessera_tenancy::TenantId;

use super::{Retain, Round};
use crate::command::{Command, Reply};
use crate::error::ExpireError;
use crate::message::Expired;
use crate::query::{first_due, full_scan};

impl Retain {
    /// One bounded step of removing messages that have expired. Tenants take turns. Call it again
    /// while [`Expired::more`], then after a pause. `now_ms` says which tenants to try; the group's
    /// own time decides what is removed.
    pub async fn expire(&self, now_ms: u64) -> Result<Expired, ExpireError> {
        let mut round = self.round.lock().await;
        self.scan_step(&mut round).await?;
        if round.is_over() {
            round.push(self.due.take(now_ms));
        }
        let mut expired = Expired::default();
        for _ in 0..round.turns() {
            let Some(tenant) = round.pop() else {
                break;
            };
            if !self.has(tenant) {
                continue;
            }
            if !self.leads(tenant) {
                let first_due = self.shard(tenant).read(|rows| first_due(rows, tenant));
                self.due.note_as_follower(tenant, first_due, now_ms);
                continue;
            }
            match self.expire_tenant(tenant).await {
                Ok((messages, more)) => {
                    expired.messages += messages;
                    round.push(more.then_some(tenant));
                }
                Err(error) => {
                    round.push([tenant]);
                    return Err(error);
                }
            }
        }
        expired.more = !round.is_over();
        Ok(expired)
    }

    fn leads(&self, tenant: TenantId) -> bool {
        self.is_alone || self.shard(tenant).status().is_leader
    }

    /// One turn of a tenant. Returns how many messages it removed, and whether there are more.
    async fn expire_tenant(&self, tenant: TenantId) -> Result<(u64, bool), ExpireError> {
        let shard = self.shard(tenant);
        let reply = shard
            .propose(Scope::Tenant(tenant), &Command::Expire)
            .await?;
        let Some(Reply::Expired { messages, more }) = Reply::decode(&reply) else {
            return Err(ExpireError::UnexpectedReply);
        };
        if !more && let Some(due_ms) = shard.read(|rows| first_due(rows, tenant))? {
            self.due.note(tenant, due_ms);
        }
        Ok((messages, more))
    }

    /// One step of the full scan, if one is running: notes when something of each tenant expires first.
    async fn scan_step(&self, round: &mut Round) -> Result<(), ExpireError> {
        let shards = round.shards_to_scan(&self.store);
        let Some((at, from)) = round.scan().copied() else {
            return Ok(());
        };
        let Some(shard) = shards.get(at) else {
            round.end_scan();
            return Ok(());
        };
        let shard = shard.clone();
        let reading = self
            .store
            .run_blocking(move || shard.read(|rows| full_scan(rows, from)));
        let found = reading.await.ok_or(ReadError::Closed)??;
        for (tenant, due_ms) in found.dues {
            self.due.note(tenant, due_ms);
        }
        round.continue_scan(found.next);
        Ok(())
    }
}
