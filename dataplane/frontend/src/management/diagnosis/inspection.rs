//! Collects what this node knows about whether a client gets the messages of a topic. It changes nothing and sends nothing.

use std::cmp::Reverse;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use tessera_config::MessageWriter;
use tessera_dist::Route;
use tessera_inbox::SubscriptionState;
use tessera_mqtt::{ClientId, FilterSpec, SubscriptionOptions, TopicName};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::diagnosis::{
    ClientRights, FirstQueued, InspectedClient, Inspection, LastConnection, MatchingSubscription,
    Sharing,
};
use tessera_tenancy::{
    ClientState, CredentialId, DeviceUsername, Policy, TenantId, VariableSource, VariableValues,
};
use tokio::time::{Instant, timeout};

use super::nearest::Distance;
use crate::connected::mailboxes::MailboxRequest;
use crate::diagnostics::records::{milliseconds, shortened};
use crate::frontend::Frontend;
use crate::outbox::{ListedClient, Outbox};

/// Stored subscriptions that are read at once.
const PAGE_SUBSCRIPTIONS: usize = 500;
/// Stored subscriptions of one client that are examined.
const SUBSCRIPTIONS_MAX: usize = 10_000;
/// Matching subscriptions in the response.
const MATCHING_MAX: usize = 8;
/// Receivers of a topic among which the members of a group are counted.
const RECEIVERS_MAX: u32 = 1_024;
/// How long to wait for a connection's task, or for the leader of a shard. After that, the fact counts as not known.
const WAIT_MAX: Duration = Duration::from_secs(2);

/// One that is in the memory of this node has no options here: they are looked up if it matches.
type Subscription = (FilterSpec, Option<SubscriptionOptions>);

/// The subscriptions of a client, compared with a topic.
#[derive(Debug, Default)]
struct Comparison {
    matching: Vec<Subscription>,
    nearest: Option<(Distance, FilterSpec)>,
}

impl Frontend {
    pub(super) async fn inspect(
        &self,
        tenant: TenantId,
        client: ClientId,
        topic: &str,
    ) -> Result<Inspection, ReadError> {
        let state = &self.state;
        let mut inspection = self.history(tenant, &client);
        let is_serving = self.is_up_to_date(tenant, &client).await;
        let Some(topic) = TopicName::try_from(topic).ok().filter(|_| is_serving) else {
            return Ok(inspection);
        };
        inspection.is_serving = true;
        inspection.is_retained = self.is_retained(tenant, &topic).await?;
        let outbox = state
            .connections
            .client(tenant, &ListedClient::from(client.clone()));
        if outbox.is_none() {
            inspection.last_connection = self.last_connection(tenant, &client).await;
        }
        if let Some(listed) = self.client(tenant, client.clone()).await?.clients.pop() {
            let inspected = self.inspect_client(tenant, (&client, outbox.as_ref()), listed, &topic);
            inspection.client = Some(inspected.await?);
        }
        if inspection
            .client
            .as_ref()
            .is_some_and(|of| of.queued_bytes > 0)
        {
            inspection.first_queued = self.first_queued(tenant, &client).await;
        }
        Ok(inspection)
    }

    /// What this node remembers of drops and broken connections.
    fn history(&self, tenant: TenantId, client: &ClientId) -> Inspection {
        let Some(counts) = self.state.counts.get(tenant) else {
            return Inspection::default();
        };
        let (now_ms, date_ms) = (
            milliseconds(self.state.clock.now()),
            self.state.environment.date_ms(),
        );
        let date_of = |at_ms| date_ms.saturating_sub(now_ms.saturating_sub(at_ms));
        let (mut drops, clients) = (
            counts.diagnostics.recent_drops(date_ms),
            &counts.diagnostics.clients,
        );
        if let Some(last) = counts.diagnostics.records.last_drop(client, date_of)
            && !drops
                .iter()
                .any(|of| of.client_id == last.client_id && of.reason == last.reason)
        {
            drops.insert(drops.partition_point(|of| of.at_ms <= last.at_ms), last);
        }
        Inspection {
            drops,
            broken_connections: clients.broken_connections(client, date_of),
            ..Inspection::default()
        }
    }

    /// `None` also if the queue cannot be read now.
    async fn first_queued(&self, tenant: TenantId, client: &ClientId) -> Option<FirstQueued> {
        let (inbox, now_ms) = (&self.state.inbox, self.state.environment.now_ms());
        let page = timeout(
            WAIT_MAX,
            inbox.queues().browse(tenant, client, (0, 1), now_ms),
        )
        .await;
        let (queued, payload) = page.ok()?.ok()??.messages.into_iter().next()?;
        Some(FirstQueued {
            sequence: queued.sequence,
            topic: shortened(queued.message.topic.as_str()),
            payload_bytes: payload.payload_len as u64,
        })
    }

    /// Whether this node has the tenant's data or the client's connection, and shows all that was committed for its sessions.
    async fn is_up_to_date(&self, tenant: TenantId, client: &ClientId) -> bool {
        let (state, client) = (&self.state, ListedClient::from(client.clone()));
        let is_connected = state.connections.client(tenant, &client).is_some();
        (state.lists_stored_data(tenant) || is_connected)
            && state.dist.is_in_contact(tenant)
            && timeout(WAIT_MAX, state.inbox.catch_up_tenant(tenant))
                .await
                .is_ok_and(|done| done.is_ok())
    }

    /// Whether a new subscriber would get a retained message of this topic.
    async fn is_retained(&self, tenant: TenantId, topic: &TopicName) -> Result<bool, ReadError> {
        let (state, now_ms) = (&self.state, self.state.environment.now_ms());
        let writer = state.retain.writer_of(tenant, topic, now_ms).await?;
        let mut rights = state.publisher_rights.of(tenant);
        Ok(writer.is_some_and(|writer| rights.may_deliver_retained(writer, topic) == Ok(true)))
    }

    /// `None` also if the event log is off or cannot be read now.
    async fn last_connection(&self, tenant: TenantId, client: &ClientId) -> Option<LastConnection> {
        let seen = timeout(WAIT_MAX, self.last_seen(tenant, client.as_str())).await;
        let seen = seen.ok()?.ok()?.filter(|seen| !seen.online)?;
        Some(LastConnection {
            ended_ms: seen.since_ms,
            username: Some(seen.username),
            address: Some(seen.address),
            cause: seen.last_end?.cause,
        })
    }

    async fn inspect_client(
        &self,
        tenant: TenantId,
        (client, outbox): (&ClientId, Option<&Arc<Outbox>>),
        state: ClientState,
        topic: &TopicName,
    ) -> Result<InspectedClient, ReadError> {
        let (mut subscriptions, mut is_complete) = self.stored_filters(tenant, client).await?;
        // A persistent session has stored all of its subscriptions.
        if let Some(outbox) = outbox.filter(|_| state.session_expiry_seconds == 0) {
            let reply = self.state.mailboxes.post(outbox, MailboxRequest::Filters);
            let filters = reply.until(Instant::now() + WAIT_MAX).await;
            is_complete &= filters.is_some();
            subscriptions.extend(filters.into_iter().flatten().map(|filter| (filter, None)));
        }
        let compared = self.compare(tenant, subscriptions, topic).await?;
        let (is_window_full, is_outbox_full) = outbox.map_or((false, false), |outbox| {
            outbox.inspect(|outbound, bytes| {
                let bytes_max = outbound.bounds().buffer_bytes_max;
                (outbound.window_room() == 0, bytes >= bytes_max)
            })
        });
        Ok(InspectedClient {
            state,
            rights: match outbox {
                Some(outbox) => self.rights_of_connection(outbox),
                None => self.rights_of_session(tenant, client).await?,
            },
            matching: self
                .describe(tenant, outbox, compared.matching, topic)
                .await,
            nearest: compared
                .nearest
                .map(|(_, filter)| shortened(&filter.to_string())),
            is_complete,
            queued_bytes: self.state.inbox.queues().bytes(tenant, client).await?,
            is_window_full,
            is_outbox_full,
        })
    }

    /// The first subscriptions of a stored session, and whether these are all.
    async fn stored_filters(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<(Vec<Subscription>, bool), ReadError> {
        let (mut found, mut after) = (Vec::new(), None::<String>);
        for _ in 0..SUBSCRIPTIONS_MAX / PAGE_SUBSCRIPTIONS {
            let inbox = &self.state.inbox;
            let clients = inbox.clients();
            let page = clients.subscriptions(tenant, client, after.as_deref(), PAGE_SUBSCRIPTIONS);
            let page = page.await?.unwrap_or_default();
            let Some(last) = page.last() else {
                return Ok((found, true));
            };
            after = Some(last.filter.to_string());
            let kept = page
                .into_iter()
                .filter(|of| of.state != SubscriptionState::Leaving);
            found.extend(kept.map(|stored| (stored.filter, Some(stored.options))));
        }
        Ok((found, false))
    }

    /// Compares on a thread that serves no sockets.
    async fn compare(
        &self,
        tenant: TenantId,
        mut subscriptions: Vec<Subscription>,
        topic: &TopicName,
    ) -> Result<Comparison, ReadError> {
        let (topic, mut compared) = (topic.clone(), Comparison::default());
        let step = move |budget: &mut StepBudget| {
            while budget.take_row() {
                let Some((spec, options)) = subscriptions.pop() else {
                    return ControlFlow::Break(std::mem::take(&mut compared));
                };
                if spec.filter.matches(&topic) {
                    compared.matching.push((spec, options));
                    continue;
                }
                let distance = Distance::between(spec.filter.as_str(), topic.as_str());
                if compared
                    .nearest
                    .as_ref()
                    .is_none_or(|(best, _)| distance <= *best)
                {
                    compared.nearest = Some((distance, spec));
                }
            }
            ControlFlow::Continue(())
        };
        let compared = self.state.dist.walks().run(tenant, step).await;
        compared.ok_or(ReadError::Closed)
    }

    /// The matching subscriptions that decide: those that are not shared first, then by falling QoS.
    async fn describe(
        &self,
        tenant: TenantId,
        outbox: Option<&Arc<Outbox>>,
        matching: Vec<Subscription>,
        topic: &TopicName,
    ) -> Vec<MatchingSubscription> {
        let routes = self.state.dist.tenant(tenant).await.ok();
        let memory = self.state.tenants.known(tenant);
        let transient = |spec: &FilterSpec| {
            let member = memory.as_ref()?.local.member(spec, outbox?.id())?;
            Some(member.options)
        };
        let with_options = |(spec, stored): Subscription| {
            let options = stored.or_else(|| transient(&spec))?;
            Some((spec, options))
        };
        let mut matching: Vec<_> = matching.into_iter().filter_map(with_options).collect();
        matching.sort_by_key(|(spec, options)| (spec.is_shared(), Reverse(options.qos)));
        matching.truncate(MATCHING_MAX);
        let members_of = |group: &FilterSpec| {
            let mut members = MemberCount::default();
            let stored = routes.as_ref()?.snapshot();
            let mut visit = |route: &Route| members.visit(route.filter == *group);
            stored
                .try_for_each_match(topic, &mut visit)
                .continue_value()?;
            if let Some(memory) = &memory {
                let local = memory.local.try_for_each_match(topic, &mut |member| {
                    members.visit(member.shared_filter.as_deref() == Some(group))
                });
                local.continue_value()?;
            }
            Some(members.found)
        };
        let describe = |(spec, options): &(FilterSpec, SubscriptionOptions)| MatchingSubscription {
            filter: shortened(&spec.to_string()),
            qos: options.qos.as_u8(),
            no_local: options.no_local,
            sharing: match spec.is_shared() {
                true => members_of(spec).map_or(Sharing::Uncounted, Sharing::Members),
                false => Sharing::Own,
            },
        };
        let described = matching.iter().map(describe).collect();
        if let Some(memory) = memory {
            self.state.tenants.release(memory);
        }
        described
    }

    /// `None`: its login was removed, so the connection is about to end.
    fn rights_of_connection(&self, outbox: &Outbox) -> Option<ClientRights> {
        let identity = outbox.identity();
        let login = &self.state.login;
        login.current_policy(&identity).ok()?;
        login.with_variables(&identity, |policy, values| ClientRights {
            token_policy: identity.token.as_ref().map(|token| {
                let statements = token.statements.clone();
                statements.map_or(Policy::AllowAll, Policy::Statements)
            }),
            ..rights(&identity.username, policy, values)
        })
    }

    /// `None`: the session does not belong to a credential that exists.
    async fn rights_of_session(
        &self,
        tenant: TenantId,
        client: &ClientId,
    ) -> Result<Option<ClientRights>, ReadError> {
        let clients = self.state.inbox.clients();
        let stored = clients.query(tenant, std::slice::from_ref(client));
        let Some(session) = stored.await?.pop() else {
            return Ok(None);
        };
        let config = &self.state.config;
        let credential = CredentialId::from_bytes(*session.principal.as_bytes());
        let Some(MessageWriter::Present(record)) = config.message_writer(tenant, credential) else {
            return Ok(None);
        };
        let policy = record
            .policy
            .resolved(|id| config.objects(tenant).policy(id));
        let values = VariableValues::of_labels(&record.labels);
        Ok(Some(rights(&record.username, policy, values)))
    }
}

/// Those of a device without a token.
fn rights(username: &DeviceUsername, policy: Policy, values: VariableValues<'_>) -> ClientRights {
    ClientRights {
        username: username.clone(),
        labels: values.used_by(&policy, VariableSource::Label),
        claims: values.used_by(&policy, VariableSource::Claim),
        policy,
        token_policy: None,
    }
}

/// Counts the members of one group among the receivers of a topic.
#[derive(Debug, Default)]
struct MemberCount {
    visited: u32,
    found: u32,
}

impl MemberCount {
    /// Breaks if the topic has too many receivers.
    fn visit(&mut self, is_member: bool) -> ControlFlow<()> {
        self.visited += 1;
        self.found += u32::from(is_member);
        match self.visited > RECEIVERS_MAX {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    }
}
