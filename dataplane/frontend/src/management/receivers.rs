//! Finds the clients whose subscriptions match a topic, without publishing anything.
//!
//! It searches what a publish searches: the members in this node's memory, and the routes. Then it looks up the session
//! of each client, because a route can outlive its session for a moment, and does not say who is connected.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_dist::{Receiver as RouteReceiver, Route, SessionIncarnation};
use tessera_inbox::{StoredClient, StoredPresence};
use tessera_mqtt::{ClientId, FilterSpec, Qos, TopicName};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::TenantId;
use tessera_tenancy::stored::{NodeReceivers, PAGE_BYTES_MAX, Receiver, count_within};

use super::error::RequestError;
use crate::frontend::Frontend;
use crate::outbox::ListedClient;
use crate::state::FrontendState;
use crate::tenant::local::Member;

/// Matching subscriptions that are examined.
const SUBSCRIPTIONS_MAX: usize = 100_000;
/// Shared subscriptions that are named for one client.
const LISTED_GROUPS_MAX: usize = 16;

/// A subscription that matches.
#[derive(Debug)]
struct Subscription {
    /// The stored session that has it. `None`: it is only in this node's memory.
    incarnation: Option<SessionIncarnation>,
    qos: Qos,
    /// Its filter, if it is shared.
    group: Option<FilterSpec>,
}

/// The matching subscriptions, by client.
#[derive(Debug, Default)]
struct Matches {
    only: Option<ClientId>,
    by_client: BTreeMap<ClientId, Vec<Subscription>>,
    count: usize,
}

/// Turns matches into receivers, in steps.
struct Count {
    state: Arc<FrontendState>,
    tenant: TenantId,
    /// In the order of lists.
    clients: std::vec::IntoIter<(ClientId, Vec<Subscription>)>,
    sessions: Sessions,
    groups: BTreeSet<FilterSpec>,
    found: NodeReceivers,
}

/// Where the stored sessions of the clients are found.
enum Sessions {
    InReplica,
    Queried(BTreeMap<ClientId, StoredClient>),
    /// Other nodes name the clients that have one.
    Ignored,
}

impl Frontend {
    /// The clients whose subscriptions match a topic, or `only` this one. Neither policies nor No Local are considered. It
    /// runs on another thread.
    pub(crate) async fn receivers(
        &self,
        tenant: TenantId,
        topic: &TopicName,
        only: Option<&ClientId>,
    ) -> Result<NodeReceivers, RequestError> {
        if !self.state.lists_stored_data(tenant) && !self.state.tenants.has(tenant) {
            // It could name no client, and would load all routes of the tenant to find that out.
            return Ok(NodeReceivers {
                is_complete: true,
                ..NodeReceivers::default()
            });
        }
        self.state.inbox.catch_up_tenant(tenant).await?;
        let routes = self.state.dist.tenant(tenant).await?;
        let (state, topic, only) = (Arc::clone(&self.state), topic.clone(), only.cloned());
        // In one step: a match cannot go on where another one ended.
        let search = move |_: &mut StepBudget| {
            let mut matches = Matches {
                only: only.clone(),
                ..Matches::default()
            };
            let is_complete = matches.add_members(&state, tenant, &topic).is_continue()
                && routes
                    .snapshot()
                    .try_for_each_match(&topic, &mut |route| matches.add_route(route))
                    .is_continue();
            ControlFlow::Break(Count::new(Arc::clone(&state), tenant, matches, is_complete))
        };
        let walks = self.state.dist.walks();
        let mut count = walks.run(tenant, search).await.ok_or(ReadError::Closed)?;
        if !self.state.lists_stored_data(tenant) {
            count.keep_own_transient().await?;
        } else if self.state.inbox.is_remote() {
            count.query_sessions().await?;
        }
        let counted = walks.run(tenant, move |budget: &mut StepBudget| count.step(budget));
        Ok(counted.await.ok_or(ReadError::Closed)??)
    }
}

impl Matches {
    fn add_members(
        &mut self,
        state: &FrontendState,
        tenant: TenantId,
        topic: &TopicName,
    ) -> ControlFlow<()> {
        let Some(tenant) = state.tenants.known(tenant) else {
            return ControlFlow::Continue(());
        };
        let flow = tenant
            .local
            .try_for_each_match(topic, &mut |member| self.add_member(member));
        state.tenants.release(tenant);
        flow
    }

    fn add_member(&mut self, member: &Member) -> ControlFlow<()> {
        let subscription = Subscription {
            incarnation: None,
            qos: member.options.qos,
            group: member.shared_filter.as_deref().cloned(),
        };
        self.add(member.outbox.client(), subscription)
    }

    fn add_route(&mut self, route: &Route) -> ControlFlow<()> {
        // The other routes lead to nodes, and each of those names its own clients.
        let RouteReceiver::Persistent {
            client,
            incarnation,
        } = &route.receiver
        else {
            return ControlFlow::Continue(());
        };
        let subscription = Subscription {
            incarnation: Some(*incarnation),
            qos: route.options.qos,
            group: route.filter.share.is_some().then(|| route.filter.clone()),
        };
        self.add(client, subscription)
    }

    fn add(&mut self, client: &ClientId, subscription: Subscription) -> ControlFlow<()> {
        if self.count == SUBSCRIPTIONS_MAX {
            return ControlFlow::Break(());
        }
        if self.only.as_ref().is_none_or(|only| only == client) {
            self.count += 1;
            self.by_client
                .entry(client.clone())
                .or_default()
                .push(subscription);
        }
        ControlFlow::Continue(())
    }
}

impl Count {
    fn new(
        state: Arc<FrontendState>,
        tenant: TenantId,
        matches: Matches,
        is_complete: bool,
    ) -> Self {
        let mut clients: Vec<_> = matches.by_client.into_iter().collect();
        clients.sort_by_key(|(client, _)| client.as_bytes().len());
        Self {
            state,
            tenant,
            clients: clients.into_iter(),
            sessions: Sessions::InReplica,
            groups: BTreeSet::new(),
            found: NodeReceivers {
                is_complete,
                ..NodeReceivers::default()
            },
        }
    }

    /// A node without replicas names only its own transient sessions. The others name all persistent ones.
    async fn keep_own_transient(&mut self) -> Result<(), ReadError> {
        let (state, tenant) = (&self.state, self.tenant);
        let mut clients: Vec<_> = self.clients.by_ref().collect();
        clients.retain(|(client, _)| {
            let client = ListedClient::from(client.clone());
            state.connections.client(tenant, &client).is_some()
        });
        let own: Vec<_> = clients.iter().map(|(client, _)| client.clone()).collect();
        let stored = state.inbox.clients().query(tenant, &own).await?.into_iter();
        let persistent = stored.filter(|stored| stored.expiry_seconds > 0);
        let persistent: BTreeSet<_> = persistent.map(|stored| stored.client).collect();
        clients.retain(|(client, _)| !persistent.contains(client));
        (self.clients, self.sessions) = (clients.into_iter(), Sessions::Ignored);
        Ok(())
    }

    async fn query_sessions(&mut self) -> Result<(), ReadError> {
        let clients = Vec::from_iter(
            self.clients
                .as_slice()
                .iter()
                .map(|(client, _)| client.clone()),
        );
        let sessions = self.state.inbox.clients();
        let stored = sessions.query(self.tenant, &clients).await?.into_iter();
        self.sessions = Sessions::Queried(stored.map(|one| (one.client.clone(), one)).collect());
        Ok(())
    }

    fn step(&mut self, budget: &mut StepBudget) -> ControlFlow<Result<NodeReceivers, ReadError>> {
        while budget.take_row() {
            let Some((client, subscriptions)) = self.clients.next() else {
                return ControlFlow::Break(Ok(self.finish()));
            };
            if let Err(error) = self.add(client, subscriptions) {
                return ControlFlow::Break(Err(error));
            }
        }
        ControlFlow::Continue(())
    }

    fn add(
        &mut self,
        client: ClientId,
        mut subscriptions: Vec<Subscription>,
    ) -> Result<(), ReadError> {
        let has_routes = subscriptions.iter().any(|one| one.incarnation.is_some());
        let stored = match &mut self.sessions {
            Sessions::InReplica if has_routes => {
                self.state.inbox.clients().get(self.tenant, &client)?
            }
            Sessions::Queried(sessions) if has_routes => sessions.remove(&client),
            Sessions::InReplica | Sessions::Queried(_) | Sessions::Ignored => None,
        };
        if !matches!(self.sessions, Sessions::Ignored) {
            let current = stored.as_ref().map(|stored| stored.incarnation);
            subscriptions.retain(|one| one.incarnation.is_none() || one.incarnation == current);
        }
        let Some(qos) = subscriptions.iter().map(|one| one.qos).max() else {
            return Ok(());
        };
        let direct = subscriptions.iter().any(|one| one.group.is_none());
        let groups: BTreeSet<_> = subscriptions
            .into_iter()
            .filter_map(|one| one.group)
            .collect();
        let listed = groups.iter().take(LISTED_GROUPS_MAX);
        let mut receiver = Receiver {
            client_id: client.as_str().to_owned(),
            online: true,
            qos: qos.as_u8(),
            direct,
            groups: listed.map(ToString::to_string).collect(),
        };
        self.groups.extend(groups);
        // A transient session is stored too if it has joined a shared subscription. Only its own node names it.
        if let Some(stored) = stored.filter(|stored| stored.expiry_seconds > 0) {
            receiver.online = matches!(stored.presence, StoredPresence::Online(_));
            self.found.persistent.push(receiver);
        } else if self
            .state
            .connections
            .client(self.tenant, &ListedClient::from(client))
            .is_some()
        {
            self.found.transient.push(receiver);
        }
        Ok(())
    }

    fn finish(&mut self) -> NodeReceivers {
        let mut found = std::mem::take(&mut self.found);
        found.groups = self.groups.len() as u64;
        for list in [&mut found.persistent.first, &mut found.transient.first] {
            list.truncate(count_within(list, PAGE_BYTES_MAX / 2));
        }
        found
    }
}
