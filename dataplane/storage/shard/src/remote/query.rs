//! Gets copies of rows from this node's replica of their range, or from its leader.

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tessera_tenancy::TenantId;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::{RemoteStore, UsedRange};
use crate::error::ReadError;
use crate::machine::extract::{Extract, Freshness, Query};
use crate::network::remote_range::RemoteRange;
use crate::wire::{Extracted, RemoteRequest};

/// For how long a query is repeated: longer than an election.
const REPEATED_FOR: Duration = Duration::from_secs(5);
/// How long one call may take. With a confirmation of the leader, that is up to three round trips.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);
/// Pause before it is repeated.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

impl RemoteStore {
    /// The query runs in a task of its own. So it frees its permit also while the caller does not poll this future, and
    /// waits for another query meanwhile.
    pub(crate) async fn query(
        self: &Arc<Self>,
        tenant: TenantId,
        freshness: Freshness,
        query: Query,
    ) -> Result<Extract, ReadError> {
        let (store, mut task) = (Arc::clone(self), JoinSet::new());
        task.spawn(async move { store.query_with_permit(tenant, freshness, query).await });
        let ended = task.join_next().await.and_then(Result::ok);
        ended.ok_or(ReadError::Closed)?
    }

    async fn query_with_permit(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        query: Query,
    ) -> Result<Extract, ReadError> {
        let permits = self.query_permits.of_tenant(tenant.whole());
        let _permit = permits.acquire().await;
        let request = |at_least| RemoteRequest::Query {
            tenant: *tenant.as_bytes(),
            at_least,
            query: query.clone(),
        };
        let bytes_of = |answer: &Extracted| answer.extract.bytes();
        let (Extracted { extract, index }, range) = self
            .call_range(tenant, freshness, request, bytes_of)
            .await?;
        range.note_seen(index);
        Ok(extract)
    }

    /// Repeats a request until the tenant's range answers. `request` gets the log index that the rows must show.
    pub(super) async fn call_range<T: DeserializeOwned>(
        &self,
        tenant: TenantId,
        freshness: Freshness,
        request: impl Fn(Option<u64>) -> RemoteRequest,
        bytes_of: fn(&T) -> usize,
    ) -> Result<(T, Arc<RemoteRange>), ReadError> {
        let deadline = Instant::now() + REPEATED_FOR;
        while Instant::now() < deadline {
            if self.is_closed() {
                return Err(ReadError::Closed);
            }
            if let Some((UsedRange { range, .. }, _)) = self.find(tenant) {
                let at_least = (freshness == Freshness::Seen).then(|| range.seen());
                let own = &self.own_replicas;
                if at_least.is_some_and(|seen| own.has_applied(&range, seen))
                    && let Some(answer) = own.call(&range, request(at_least), ANSWER_WAIT_MAX).await
                {
                    return Ok((answer, range));
                }
                let payer = self.setup.payers.of(tenant.whole());
                let answers = self.query_permits.answers_for(payer, range.leader());
                let _reserved = answers.reserve().await;
                if let Some(answer) = range.call_leader(request(at_least), ANSWER_WAIT_MAX).await {
                    answers.note_answer(bytes_of(&answer));
                    return Ok((answer, range));
                }
            }
            sleep(RETRY_PAUSE).await;
        }
        Err(ReadError::NotLeader { leader: None })
    }
}
