//! The service that a node calls.

mod backup;
mod browse;
mod erase;
mod expire;
mod partitions;

use std::fmt;
use std::sync::Arc;

use futures_util::TryFutureExt as _;
use tessera_mqtt::{TopicFilter, TopicName};
use tessera_shard::{
    ChangeError, Engine, Freshness, Layout, OpenError, PlacementGroups, Query, ReadError, Rows,
    Shard, ShardId, ShardStatus, StepBudget, Store, StoreKind,
};
use tessera_store_base::fences::{Fences, StampedProposal};
use tessera_store_base::payloads::{Payloads, Upload};
use tessera_store_base::{
    DueTenants, ExpiryRound, PartitionFigures, by_partition, try_each_finished,
};
use tessera_tenancy::{ClusterLevel, PrincipalId, TenantId};

use crate::apply::Machine;
use crate::body::{DAMAGED, decode_value, encode_body, encode_large_body, large_payload_in};
use crate::command::{Command, PUT_PART_PREFIX, Reply};
use crate::error::PutError;
use crate::keys::Row;
use crate::lookup::Lookup;
use crate::message::{
    Current, MatchCursor, Matches, PutOutcome, PutRequest, RetainBounds, RetainedMessage,
    TenantFigures, Version,
};
use crate::path::path_of;
use crate::publisher::{Origin, counted_max};
use crate::search::{PageQuery, Search};

pub use backup::{RetainedPage, RetainedPages, with_times_shifted};

/// A round of expiry. The position in a shard is the next tenant.
type Round = ExpiryRound<[u8; 16]>;

/// What a search reads on the thread of its caller, beyond the first row.
const AT_ONCE_BYTES_MAX: usize = 64 * 1024;

/// The retained messages on this node. Cheap to clone.
#[derive(Clone)]
pub struct Retain {
    store: Store<Machine>,
    fences: Fences,
    figures: PartitionFigures<Machine, TenantFigures>,
    payloads: Arc<Payloads<Machine>>,
    due: Arc<DueTenants>,
    round: Arc<tokio::sync::Mutex<Round>>,
    /// This node has all shards. Otherwise whoever leads a shard expires its messages.
    is_alone: bool,
}

impl Retain {
    /// Opens the store. `ranges` is how many key ranges a new store of a node that is alone begins
    /// with, cut evenly by the first byte of the tenant; on return it leads them all. Several nodes have
    /// the ranges that [`Engine::init_store`] made.
    pub async fn open(engine: &Engine, ranges: usize) -> Result<Self, OpenError> {
        let due = Arc::new(DueTenants::default());
        let store = engine.open_or_join_store(StoreKind::Retain, ranges, maker(engine, &due));
        Ok(Self::new(engine, store.await?, due))
    }

    fn new(engine: &Engine, store: Store<Machine>, due: Arc<DueTenants>) -> Self {
        Self {
            payloads: Arc::new(Payloads::new(engine, store.clone(), PUT_PART_PREFIX)),
            fences: Fences::new(store.clone()),
            figures: PartitionFigures::new(store.clone()),
            store,
            due,
            round: Arc::new(tokio::sync::Mutex::new(Round::with_scan())),
            is_alone: engine.transport().is_none(),
        }
    }

    /// See [`Store::ready_groups`].
    pub fn ready_groups(&self, layout: &Layout) -> PlacementGroups {
        self.store.ready_groups(layout)
    }

    /// Whether this node has a replica of the tenant's retained messages.
    pub fn has(&self, tenant: TenantId) -> bool {
        self.store.has(tenant)
    }

    /// See [`Store::has_no_replicas`].
    pub fn has_no_replicas(&self) -> bool {
        self.store.has_no_replicas()
    }

    /// See [`Store::is_remote`].
    pub fn is_remote(&self) -> bool {
        self.store.is_remote()
    }

    /// Whether [`figures`](Self::figures) come from a copy, which may be old.
    pub fn has_copied_figures(&self, tenant: TenantId) -> bool {
        tenant.is_spread() || !self.store.has_recent_replica(tenant)
    }

    /// Whether this node can queue more messages of the tenant without the risk that they are refused.
    pub fn accepts_more(&self, tenant: TenantId) -> bool {
        !self.figures.is_renewing(tenant) && self.store.has_room(tenant)
    }

    /// Call it before a message that cannot wait until [`accepts_more`](Self::accepts_more). It takes half a second at most.
    pub async fn renew_outdated_figures(&self, tenant: TenantId) {
        if self.figures.is_renewing(tenant) {
            self.figures.until_recent(tenant).await;
        }
    }

    /// See [`Store::is_failing`].
    #[inline]
    pub fn is_failing(&self, tenant: TenantId) -> bool {
        self.store.is_failing(tenant)
    }

    /// The fences of this store.
    pub const fn fences(&self) -> &Fences {
        &self.fences
    }

    /// The state of this node's replicas, in key order.
    pub fn shards(&self) -> Vec<ShardStatus> {
        self.store.shards().map(|shard| shard.status()).collect()
    }

    /// Splits a shard: the new shard has this tenant and those after it. Only on the node that
    /// leads the tenant's shard.
    pub async fn split_before(&self, tenant: TenantId) -> Result<ShardId, ChangeError> {
        self.shard(tenant).split(tenant.as_bytes()).await
    }

    /// Returns when this node's reads show everything that was committed for the tenant before the call.
    pub async fn catch_up(&self, tenant: TenantId) -> Result<(), ReadError> {
        match tenant.is_spread() {
            // Each read of a partition sees that anyway.
            true => Ok(()),
            false => self.store.until_current(tenant).await,
        }
    }

    /// Sets the message of a topic, or clears the topic if the payload is empty. Messages keep the
    /// order of the calls. When the future resolves, the change is on disk and readers see it.
    pub fn submit_put(
        &self,
        tenant: TenantId,
        request: &PutRequest,
    ) -> impl Future<Output = Result<PutOutcome, PutError>> + Send + use<> {
        let partition = tenant.partition_of(request.message.topic.as_bytes());
        let reply = self.submit_one(partition, request);
        async move {
            match reply.reply().await? {
                Some(Reply::Put(outcome)) => Ok(outcome),
                Some(
                    Reply::Malformed | Reply::PutAll(_) | Reply::Expired { .. } | Reply::Erased(_),
                )
                | None => Err(PutError::UnexpectedReply),
            }
        }
    }

    /// Clears a topic, unless another writer has replaced its message.
    pub async fn clear_written_by(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        writer: PrincipalId,
    ) -> Result<(), PutError> {
        let (partition, path) = (tenant.partition_of(topic.as_bytes()), &path_of(topic));
        // It needs no fence: however late it comes, it removes nothing of another writer.
        let command = Command::ClearWrittenBy { path, writer };
        let reply = self
            .store
            .submit(partition, Vec::new(), (&command).into())
            .await?;
        let is_done = matches!(Reply::decode(&reply), Some(Reply::Put(_)));
        is_done.then_some(()).ok_or(PutError::UnexpectedReply)
    }

    /// Sets the messages of several topics, for requests that
    /// [can share a command](PutRequest::can_share_a_command); at most [`PUTS_MAX`]. A single request may be of any kind.
    /// Returns an outcome for each, in order, or the first error of any partition as soon as it is known.
    pub fn submit_puts(
        &self,
        tenant: TenantId,
        requests: &[PutRequest],
    ) -> impl Future<Output = Result<Vec<PutOutcome>, PutError>> + Send + use<> {
        let partition_at = |at: usize| tenant.partition_of(requests[at].message.topic.as_bytes());
        let submit = |(partition, positions): (TenantId, Vec<usize>)| {
            let submitted = match positions[..] {
                [at] => self.submit_one(partition, &requests[at]),
                _ => Submitted {
                    proposal: self.submit_all(
                        partition,
                        &Vec::from_iter(positions.iter().map(|at| &requests[*at])),
                    ),
                    upload: None,
                },
            };
            submitted.reply().map_ok(|reply| (reply, positions))
        };
        // A command has one pair of bounds.
        let by_bounds = |(partition, positions): (TenantId, Vec<usize>)| {
            let runs = positions
                .chunk_by(|a, b| requests[*a].enforced_bounds() == requests[*b].enforced_bounds());
            Vec::from_iter(runs.map(|run| (partition, run.to_vec())))
        };
        let submitted: Vec<_> = by_partition(tenant, requests.len(), partition_at)
            .flat_map(by_bounds)
            .map(submit)
            .collect();
        let mut outcomes = vec![PutOutcome::Known; requests.len()];
        async move {
            try_each_finished(submitted, |answered| {
                let (reply, positions) = answered?;
                let some = match reply {
                    Some(Reply::Put(outcome)) => vec![outcome],
                    Some(Reply::PutAll(some)) if some.len() == positions.len() => some,
                    Some(_) | None => return Err(PutError::UnexpectedReply),
                };
                positions
                    .into_iter()
                    .zip(some)
                    .for_each(|(at, outcome)| outcomes[at] = outcome);
                Ok(())
            })
            .await?;
            Ok(outcomes)
        }
    }

    fn submit_one(&self, tenant: TenantId, request: &PutRequest) -> Submitted {
        let path = path_of(&request.message.topic);
        let publisher = request.origin.as_ref().map(|origin| {
            let client = origin.client.as_bytes();
            Origin::publisher_of(client, origin.incarnation)
        });
        let origin = request.origin.as_ref().zip(publisher.as_deref());
        let origin = origin.map(|(origin, publisher)| Origin {
            publisher,
            number: origin.number,
            floor: origin.floor,
            counted_max: Some(counted_max(tenant, request.bounds.messages_max)),
        });
        let PutRequest {
            message,
            writer,
            waited,
            ..
        } = request;
        let upload = message
            .is_large()
            .then(|| self.payloads.upload(tenant, &message.payload));
        let body;
        let command = if request.message.payload.is_empty() {
            Command::Clear {
                path: &path,
                origin,
            }
        } else {
            body = match &upload {
                None => encode_body(message, *writer, *waited),
                Some(upload) => encode_large_body(message, upload.reference(), *writer, *waited),
            };
            Command::Put {
                path: &path,
                bounds: self.bounds_in(tenant, request.enforced_bounds()),
                body: &body,
                origin,
            }
        };
        let proposal = self.submit(tenant, command, &[request]);
        Submitted { proposal, upload }
    }

    fn submit_all(&self, tenant: TenantId, requests: &[&PutRequest]) -> StampedProposal {
        let encoded = requests.iter().map(|request| {
            let body = encode_body(&request.message, request.writer, request.waited);
            (path_of(&request.message.topic), body)
        });
        let encoded: Vec<_> = encoded.collect();
        let messages = encoded.iter().map(|(path, body)| (&path[..], &body[..]));
        let command = Command::PutAll {
            bounds: requests
                .first()
                .map_or_else(RetainBounds::default, |first| {
                    self.bounds_in(tenant, first.enforced_bounds())
                }),
            messages: messages.collect(),
        };
        self.submit(tenant, command, requests)
    }

    /// A partition may use all that the others had left free a moment ago.
    fn bounds_in(&self, partition: TenantId, bounds: RetainBounds) -> RetainBounds {
        match partition.is_partition() {
            true => bounds.without(self.figures.own_and_others(partition).1),
            false => bounds,
        }
    }

    /// Submits the command for these requests. If one of their messages expires, it says when it was sent.
    fn submit(
        &self,
        tenant: TenantId,
        command: Command<'_>,
        requests: &[&PutRequest],
    ) -> StampedProposal {
        let expiring = requests.iter().filter(|request| {
            request.message.expiry_seconds.is_some() && !request.message.payload.is_empty()
        });
        let command = match expiring.filter_map(|request| request.sent_at_ms).min() {
            Some(sent_at_ms) => {
                let put = Box::new(command);
                Command::Timed { sent_at_ms, put }
            }
            None => command,
        };
        let is_put = !matches!(command, Command::Clear { .. });
        let command = match requests.first() {
            Some(first)
                if is_put && self.store.level().allows(ClusterLevel::KEEPS_ACKNOWLEDGED) =>
            {
                Command::Replacing {
                    tolerance: first.bounds.tolerance(),
                    put: Box::new(command),
                }
            }
            Some(_) | None => command,
        };
        let command = match requests.first().and_then(|first| first.if_version) {
            Some(version) => Command::IfVersion {
                version,
                write: Box::new(command),
            },
            None => command,
        };
        self.fences.submit(tenant, (&command).into())
    }

    /// One page of the messages that a filter matches: at most `limit`, and at most 4 `MiB`, but at
    /// least one. Continue with `after` = [`Matches::next`]. Topics that cannot match are skipped
    /// without being read. It runs on another thread, in turns with other tenants.
    pub async fn matching(
        &self,
        tenant: TenantId,
        filter: &TopicFilter,
        after: Option<MatchCursor>,
        limit: usize,
        now_ms: u64,
    ) -> Result<Matches, ReadError> {
        loop {
            let query = PageQuery {
                filter: filter.clone(),
                after: after.clone(),
                limit,
                now_ms,
            };
            let mut page = self.search(tenant, query).await?;
            let (Some(payload), Some(last)) = (page.unloaded.take(), page.messages.last_mut())
            else {
                return Ok(page);
            };
            // Otherwise the topic got another message while this one waited for memory.
            let partition = tenant.partition_of(last.message.topic.as_bytes());
            if let Some(payload) = self.payloads.load(partition, payload).await? {
                last.message.payload = payload;
                return Ok(page);
            }
        }
    }

    async fn search(&self, tenant: TenantId, query: PageQuery) -> Result<Matches, ReadError> {
        if tenant.is_spread() {
            return self.search_partitions(tenant, &query).await;
        }
        if self.store.is_remote() {
            let encoded = Lookup::Matches(query.clone()).encode();
            let rows = self.store.extract(tenant, Freshness::Seen, encoded).await?;
            return Ok(query.run(&rows, tenant)?);
        }
        let mut search = Search::new(
            tenant,
            &query.filter,
            query.after,
            query.limit,
            query.now_ms,
        );
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| search.step(rows, budget);
        self.store.walk(tenant, step).await
    }

    /// Who has published the message of a topic. `None`: it has none.
    pub async fn writer_of(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        now_ms: u64,
    ) -> Result<Option<PrincipalId>, ReadError> {
        let writer = |retained: RetainedMessage, _: &[u8]| retained.writer;
        self.read_topic(tenant, topic, (Freshness::Seen, now_ms), writer)
            .await
    }

    /// Whether all nodes know [`PutRequest::if_version`].
    pub fn has_conditional_writes(&self) -> bool {
        self.store
            .level()
            .allows(ClusterLevel::CONDITIONAL_RETAINED)
    }

    /// What a topic has, after all that was committed before the call.
    pub async fn current(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        now_ms: u64,
    ) -> Result<Current, ReadError> {
        let current = |mut retained: RetainedMessage, value: &[u8]| {
            let version = Version::of(&retained);
            if large_payload_in(value).is_some() {
                retained.message.payload.clear();
            }
            (version, Some(retained))
        };
        let found = self.read_topic(tenant, topic, (Freshness::Committed, now_ms), current);
        let (version, message) = found.await?.unwrap_or((Version::NONE, None));
        Ok(Current { version, message })
    }

    /// `of` gets the topic's message, and its stored value.
    async fn read_topic<T>(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        (freshness, now_ms): (Freshness, u64),
        of: fn(RetainedMessage, &[u8]) -> T,
    ) -> Result<Option<T>, ReadError> {
        let (tenant, path) = (tenant.partition_of(topic.as_bytes()), path_of(topic));
        let key = Row::Message { path: &path }.key(tenant);
        let read = |rows: &dyn Rows| {
            let Some(value) = rows.get(&key)? else {
                return Ok(None);
            };
            let message = decode_value(topic.clone(), &value, now_ms).ok_or(DAMAGED)?;
            Ok(message.map(|message| of(message, &value)))
        };
        let query = || Query::key(key.clone());
        self.store.query(tenant, freshness, query, read).await
    }

    /// The bytes of the topic, properties and payload of a topic's message. `None`: it has none.
    pub async fn bytes_of(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        now_ms: u64,
    ) -> Result<Option<usize>, ReadError> {
        let bytes = |retained: RetainedMessage, value: &[u8]| match large_payload_in(value) {
            Some(large) => {
                retained.message.body_bytes() - retained.message.payload.len() + large.bytes()
            }
            None => retained.message.body_bytes(),
        };
        self.read_topic(tenant, topic, (Freshness::Seen, now_ms), bytes)
            .await
    }

    /// The same page as [`matching`](Self::matching), if one step is enough to find it and it has no large message; otherwise `None`. It runs on the caller's
    /// thread.
    pub fn matching_at_once(
        &self,
        tenant: TenantId,
        filter: &TopicFilter,
        limit: usize,
        now_ms: u64,
        budget: &mut StepBudget,
    ) -> Result<Option<Matches>, ReadError> {
        if tenant.is_spread() {
            return Ok(None);
        }
        let mut search = Search::new(tenant, filter, None, limit, now_ms);
        search.read_at_most(AT_ONCE_BYTES_MAX);
        let step = self.store.read(tenant, |rows| search.step(rows, budget))?;
        Ok(step.break_value().filter(|page| page.unloaded.is_none()))
    }

    /// Whether [`matching_at_once`](Self::matching_at_once) would find nothing, whatever the filter. It reads one row.
    pub fn is_empty_at_once(&self, tenant: TenantId) -> bool {
        let read = || {
            self.store
                .read(tenant, |rows| crate::query::figures(rows, tenant))
        };
        !tenant.is_spread() && read().is_ok_and(|figures| figures.messages == 0)
    }

    /// What the tenant has in this store, as far as this node knows. Without a replica, they are a recent copy.
    pub fn figures(&self, tenant: TenantId) -> Result<TenantFigures, ReadError> {
        self.figures.total(tenant)
    }

    /// Makes the next [`figures`](Self::figures) show at least what this node has stored.
    pub async fn refresh_figures(&self, tenant: TenantId) {
        self.figures.refresh(tenant).await;
    }

    /// Bytes of the tenant's messages in this node's replicas.
    pub fn bytes_in_replicas(&self, tenant: TenantId) -> u64 {
        self.figures.in_replicas(tenant).bytes
    }

    /// All keys of a tenant or a partition are in one shard: shards are split between these.
    fn shard(&self, tenant: TenantId) -> Shard<Machine> {
        self.store.shard_for(tenant, &[])
    }
}

/// A command that was submitted, behind the parts of its large payload.
struct Submitted {
    proposal: StampedProposal,
    upload: Option<Upload>,
}

impl Submitted {
    async fn reply(self) -> Result<Option<Reply>, PutError> {
        if let Some(upload) = &self.upload {
            upload.stored().await?;
        }
        match Reply::decode(&self.proposal.await?) {
            Some(Reply::Malformed) if self.upload.is_some() => Err(PutError::PayloadRemoved),
            reply => Ok(reply),
        }
    }
}

fn maker(
    engine: &Engine,
    due: &Arc<DueTenants>,
) -> impl Fn(ShardId) -> Machine + Send + Sync + use<> {
    let (due, asserts_invariants) = (Arc::clone(due), engine.asserts_invariants());
    move |_shard| Machine::new(Arc::clone(&due), asserts_invariants)
}

impl fmt::Debug for Retain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Retain").finish_non_exhaustive()
    }
}
