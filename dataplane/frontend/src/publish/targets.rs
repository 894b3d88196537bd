//! Finds the receivers of a topic's messages from one publisher, and caches them.
//!
//! A connection matches a topic once, and reuses the result while nothing has changed (protocols/load.md, Work per message).
//! Its [`TargetCache`] notices a change by the generations of the tenant's routes, local members and node sessions, and by
//! the strategy for shared subscriptions. All of these are read before the match.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_dist::{NodeSession, Receiver, Route, SessionIncarnation};
use tessera_login::Identity;
use tessera_mqtt::{ClientId, FilterSpec, Qos, SubscriptionId, SubscriptionIds, TopicName};
use tessera_session::LoanTerms;
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{DeviceUsername, PrincipalId, SharedSubscriptionStrategy};

use crate::outbox::{ConnectionId, Outbox};
use crate::peers::Publisher;
use crate::state::stamps::PublisherNames;
use crate::tenant::local::Member;
use crate::tenant::{Spread, Tenant};

/// The most subscriptions that are matched on a thread that serves sockets. A larger match runs on another thread.
pub(crate) const MATCHES_MAX: usize = 1_024;
/// The most bytes of filters that are compared there.
const COMPARED_BYTES_MAX: usize = 16 * 1024;

/// What the subscriptions of one receiver add up to: the highest QoS, every identifier, RETAIN kept
/// if any asks for it (MQTT-3.3.4-2, -3).
#[derive(Debug, Clone, Default)]
pub(crate) struct Terms {
    pub(crate) qos: Qos,
    pub(crate) retain_as_published: bool,
    pub(crate) subscription_ids: SubscriptionIds,
}

impl Terms {
    fn add(
        &mut self,
        qos: Qos,
        retain_as_published: bool,
        subscription_id: Option<SubscriptionId>,
    ) {
        self.qos = self.qos.max(qos);
        self.retain_as_published |= retain_as_published;
        self.subscription_ids.extend(subscription_id);
    }
}

/// A transient session of this node.
#[derive(Debug, Clone)]
pub(crate) struct LocalTarget {
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) terms: Terms,
    /// Of a shared subscription: what it does not acknowledge is returned.
    pub(crate) loan: Option<Arc<LoanTerms>>,
}

/// A persistent session.
#[derive(Debug, Clone)]
pub(crate) struct InboxTarget {
    pub(crate) client: ClientId,
    pub(crate) incarnation: SessionIncarnation,
    pub(crate) terms: Terms,
    /// A member of a shared subscription that its policy denies.
    pub(crate) is_paused: bool,
}

/// Who receives a topic's messages.
#[derive(Debug, Default)]
pub(crate) struct Targets {
    pub(crate) local: Vec<LocalTarget>,
    pub(crate) inboxes: Vec<InboxTarget>,
    /// Other nodes with transient sessions.
    pub(crate) nodes: Vec<NodeSession>,
    /// One member of each receives a message.
    pub(crate) groups: Vec<Group>,
    /// Whose turn the messages take on the way to other nodes.
    pub(crate) publisher: Publisher,
    /// Set if an integration is among the receivers.
    pub(crate) stamped_as: Option<Box<PublisherNames>>,
}

/// The members of a shared subscription.
#[derive(Debug, Clone)]
pub(crate) struct Group {
    pub(crate) filter: FilterSpec,
    /// Those with an inbox.
    pub(crate) stored: Vec<InboxTarget>,
    /// Those in this node's memory. They get nothing while the group has stored members, because their messages would
    /// be lost with this process. They are asked to become stored members too.
    pub(crate) local: Vec<LocalTarget>,
    pub(crate) spread: Spread,
}

/// Who publishes: its own No Local subscriptions do not match (MQTT-3.8.3-3), not even its own will.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Origin<'a> {
    pub(crate) client: &'a ClientId,
    pub(crate) principal: PrincipalId,
    /// `None`: no connected device publishes.
    pub(crate) username: Option<&'a DeviceUsername>,
}

impl<'a> Origin<'a> {
    /// The client of a connection.
    #[inline]
    pub(crate) const fn of(client: &'a ClientId, identity: &'a Identity) -> Self {
        Self {
            client,
            principal: identity.principal,
            username: Some(&identity.username),
        }
    }

    fn names(self) -> PublisherNames {
        match self.username.is_some() && self.principal != PrincipalId::API {
            true => PublisherNames::new(self.username, self.client),
            false => PublisherNames::default(),
        }
    }
}

impl InboxTarget {
    pub(crate) fn is_integration(&self) -> bool {
        owner_of(self.client.as_bytes()).is_some()
    }
}

impl Targets {
    /// Matches a topic against the tenant's routes, on another thread if many match. `None`: the front end is shutting down.
    pub(crate) async fn find(
        tenant: &Arc<Tenant>,
        topic: &TopicName,
        origin: Origin<'_>,
    ) -> Option<Self> {
        match Self::resolve(tenant, topic, origin, MATCHES_MAX) {
            Some(targets) => Some(targets),
            None => Self::search(tenant, topic, origin, identity).await,
        }
    }

    /// Matches any number of subscriptions and then calls `then`, both on a thread that serves no sockets. `None`: the front
    /// end is shutting down.
    pub(crate) async fn search<T: Send + 'static>(
        tenant: &Arc<Tenant>,
        topic: &TopicName,
        origin: Origin<'_>,
        then: impl FnOnce(Self) -> T + Send + 'static,
    ) -> Option<T> {
        let (principal, username) = (origin.principal, origin.username.cloned());
        let (topic, client) = (topic.clone(), origin.client.clone());
        let search = move |tenant: &Tenant| {
            let origin = Origin {
                client: &client,
                principal,
                username: username.as_ref(),
            };
            Self::resolve(tenant, &topic, origin, usize::MAX).map(then)
        };
        tenant.run_long(search).await?
    }

    /// Matches a topic on this thread. `None`: more than `matches_max` subscriptions match, or the search is long.
    pub(crate) fn resolve(
        tenant: &Tenant,
        topic: &TopicName,
        origin: Origin<'_>,
        matches_max: usize,
    ) -> Option<Self> {
        let mut collector = Collector {
            tenant,
            origin: Some(origin),
            publisher: Some(origin.client),
            matches_left: matches_max,
            found: Found::default(),
        };
        collector
            .collect(topic)
            .is_continue()
            .then(|| collector.found.into_targets(tenant, origin))
    }

    /// How many receivers and groups there are.
    pub(crate) const fn len(&self) -> usize {
        self.local.len() + self.inboxes.len() + self.nodes.len() + self.groups.len()
    }

    /// Whether anybody receives.
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The transient sessions of this node that receive a message from another node. `publisher` is given if that
    /// client may have connected to this node meanwhile, so that its No Local subscriptions do not match. `None`: more than
    /// `matches_max` subscriptions match, or the search is long.
    pub(crate) fn of_members(
        tenant: &Tenant,
        topic: &TopicName,
        publisher: Option<&ClientId>,
        matches_max: usize,
    ) -> Option<Vec<LocalTarget>> {
        let mut collector = Collector {
            tenant,
            origin: None,
            publisher,
            matches_left: matches_max,
            found: Found::default(),
        };
        let bytes_max = collector.compared_bytes_max();
        tenant
            .local
            .try_for_each_match_within(topic, bytes_max, &mut |member| collector.add_member(member))
            .is_continue()
            .then(|| collector.found.local.into_values().collect())
    }
}

/// In the order of their names: two runs of a simulation must go the same way.
#[derive(Default)]
struct Found {
    local: BTreeMap<ConnectionId, LocalTarget>,
    inboxes: BTreeMap<(ClientId, SessionIncarnation), InboxTarget>,
    nodes: BTreeSet<NodeSession>,
    groups: BTreeMap<FilterSpec, (Vec<InboxTarget>, Vec<LocalTarget>)>,
    has_integration: bool,
}

impl Found {
    fn into_targets(self, tenant: &Tenant, origin: Origin<'_>) -> Targets {
        let groups = self.groups.into_iter();
        let mut targets = Targets {
            stamped_as: None,
            publisher: Publisher::of(origin.client),
            local: self.local.into_values().collect(),
            inboxes: self.inboxes.into_values().collect(),
            nodes: self.nodes.into_iter().collect(),
            groups: groups
                .map(|(filter, members)| Group::new(tenant, filter, members, origin))
                .collect(),
        };
        if self.has_integration {
            targets.stamped_as = Some(Box::new(origin.names()));
            // An integration gets one copy, however many of its filters match. The groups are sorted by their names.
            targets.groups.dedup_by(|next, first| {
                first.is_integration() && next.filter.share == first.filter.share
            });
        }
        targets
    }
}

impl Group {
    fn is_integration(&self) -> bool {
        self.stored.first().is_some_and(InboxTarget::is_integration)
    }

    fn new(
        tenant: &Tenant,
        filter: FilterSpec,
        (stored, local): (Vec<InboxTarget>, Vec<LocalTarget>),
        origin: Origin<'_>,
    ) -> Self {
        if !stored.is_empty() {
            for target in &local {
                target.outbox.ask_to_join();
            }
        }
        let spread = tenant.spread_of(&filter);
        let mut group = Self {
            filter,
            stored,
            local,
            spread,
        };
        if spread == Spread::ByPublisher {
            group.spread_by_publisher(origin.client);
        }
        group
    }

    /// Puts the members into the order in which this publisher prefers them. It is the same on every node.
    pub(crate) fn spread_by_publisher(&mut self, publisher: &ClientId) {
        self.spread = Spread::ByPublisher;
        let weight = |target: &InboxTarget| preference(publisher, target.client.as_bytes());
        self.stored
            .sort_by_cached_key(|target| Reverse(weight(target)));
        let weight = |target: &LocalTarget| preference(publisher, target.outbox.id());
        self.local
            .sort_by_cached_key(|target| Reverse(weight(target)));
    }
}

/// The weight that a publisher gives to a member: the same for the same two.
fn preference(publisher: &ClientId, member: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    publisher.as_bytes().hash(&mut hasher);
    member.hash(&mut hasher);
    hasher.finish()
}

struct Collector<'a> {
    tenant: &'a Tenant,
    /// `None`: somebody of another node.
    origin: Option<Origin<'a>>,
    /// Whose No Local subscriptions do not match.
    publisher: Option<&'a ClientId>,
    /// Subscriptions that may still match.
    matches_left: usize,
    found: Found,
}

impl Collector<'_> {
    /// Breaks if too many subscriptions match, or almost do.
    fn collect(&mut self, topic: &TopicName) -> ControlFlow<()> {
        let (local, routes) = (&self.tenant.local, self.tenant.routes.snapshot());
        let bytes_max = self.compared_bytes_max();
        local.try_for_each_match_within(topic, bytes_max, &mut |member| self.add_member(member))?;
        routes.try_for_each_match_within(topic, bytes_max, &mut |route| self.add_route(route))
    }

    /// A match whose results are bounded is bounded in its search too. Call it before the first result.
    const fn compared_bytes_max(&self) -> usize {
        match self.matches_left {
            usize::MAX => usize::MAX,
            _ => COMPARED_BYTES_MAX,
        }
    }

    fn count_match(&mut self) -> ControlFlow<()> {
        match self.matches_left.checked_sub(1) {
            Some(left) => self.matches_left = left,
            None => return ControlFlow::Break(()),
        }
        ControlFlow::Continue(())
    }

    fn add_route(&mut self, route: &Route) -> ControlFlow<()> {
        match &route.receiver {
            // This node's own clients were found in its memory.
            Receiver::Transient(session) if self.tenant.is_own(*session) => {
                return ControlFlow::Continue(());
            }
            Receiver::Transient(session) => self.add_node(route, *session),
            Receiver::Persistent {
                client,
                incarnation,
            } => self.add_inbox(route, client, *incarnation),
        }
        self.count_match()
    }

    fn add_member(&mut self, member: &Member) -> ControlFlow<()> {
        self.count_match()?;
        if member.options.no_local && self.publisher == Some(member.outbox.client()) {
            return ControlFlow::Continue(());
        }
        let found = &mut self.found;
        if let Some(filter) = &member.shared_filter {
            // Among several nodes all members of shared subscriptions are stored.
            if let Some(origin) = self.origin {
                let target = shared_target(member, filter, origin.principal);
                let (_, local) = found.groups.entry(FilterSpec::clone(filter)).or_default();
                local.push(target);
            }
            return ControlFlow::Continue(());
        }
        let options = &member.options;
        found
            .local
            .entry(member.outbox.id())
            .or_insert_with(|| local_target(member))
            .terms
            .add(
                options.qos,
                options.retain_as_published,
                member.subscription_id,
            );
        ControlFlow::Continue(())
    }

    /// The front end of another node knows whom of its own the message is for. Among several nodes all
    /// members of shared subscriptions are stored.
    fn add_node(&mut self, route: &Route, session: NodeSession) {
        if route.filter.share.is_none() && self.tenant.is_live(session) {
            self.found.nodes.insert(session);
        }
    }

    fn add_inbox(&mut self, route: &Route, client: &ClientId, incarnation: SessionIncarnation) {
        let options = &route.options;
        let is_paused = route.is_paused();
        if options.no_local && !is_paused && self.publisher == Some(client) {
            return;
        }
        let empty = InboxTarget {
            client: client.clone(),
            incarnation,
            terms: Terms::default(),
            is_paused,
        };
        self.found.has_integration |= empty.is_integration();
        if route.filter.share.is_some() {
            let mut target = empty;
            target.terms.add(
                options.qos,
                options.retain_as_published,
                options.subscription_id,
            );
            let (stored, _) = self.found.groups.entry(route.filter.clone()).or_default();
            stored.push(target);
            return;
        }
        // The route of an ended session may still exist beside that of the client's next session. Both get the message,
        // and the inbox reports which one has ended.
        self.found
            .inboxes
            .entry((client.clone(), incarnation))
            .or_insert(empty)
            .terms
            .add(
                options.qos,
                options.retain_as_published,
                options.subscription_id,
            );
    }
}

fn local_target(member: &Member) -> LocalTarget {
    LocalTarget {
        outbox: Arc::clone(&member.outbox),
        terms: Terms::default(),
        loan: None,
    }
}

fn shared_target(member: &Member, filter: &FilterSpec, writer: PrincipalId) -> LocalTarget {
    LocalTarget {
        outbox: Arc::clone(&member.outbox),
        terms: terms_of(member),
        loan: Some(Arc::new(LoanTerms {
            filter: filter.clone(),
            writer,
        })),
    }
}

fn terms_of(member: &Member) -> Terms {
    let mut terms = Terms::default();
    let options = &member.options;
    terms.add(
        options.qos,
        options.retain_as_published,
        member.subscription_id,
    );
    terms
}

/// Caches the targets of the topic that a connection published to last.
#[derive(Debug, Default)]
pub(crate) struct TargetCache {
    /// Boxed: many connections never publish.
    entry: Option<Box<Entry>>,
}

#[derive(Debug)]
struct Entry {
    topic: TopicName,
    generations: Generations,
    /// The tenant's strategy for shared subscriptions at the time of the match. It matters only if there are groups.
    strategy: SharedSubscriptionStrategy,
    targets: Arc<Targets>,
}

/// The generations of everything that the targets of a topic depend on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Generations {
    routes: u64,
    local: u64,
    sessions: u64,
}

impl Generations {
    fn of(tenant: &Tenant) -> Self {
        Self {
            routes: tenant.routes.generation(),
            local: tenant.local.generation(),
            sessions: tenant.sessions_generation(),
        }
    }
}

impl TargetCache {
    /// The targets of `topic`, matched anew only if the topic or a generation changed. Returns `None` if there are too
    /// many to match on this thread: then call [`search`](Self::search).
    pub(crate) fn targets(
        &mut self,
        tenant: &Tenant,
        topic: &TopicName,
        origin: Origin<'_>,
    ) -> Option<Arc<Targets>> {
        let generations = Generations::of(tenant);
        if let Some(entry) = &self.entry
            && entry.generations == generations
            && entry.topic == *topic
            && (entry.targets.groups.is_empty() || entry.strategy == tenant.strategy())
        {
            return Some(Arc::clone(&entry.targets));
        }
        let strategy = tenant.strategy();
        let targets = Targets::resolve(tenant, topic, origin, MATCHES_MAX)?;
        Some(self.remember(topic, generations, strategy, targets))
    }

    /// The targets of `topic`, however many, matched off this thread. `None`: the front end is shutting down.
    pub(crate) async fn search(
        &mut self,
        tenant: &Arc<Tenant>,
        topic: &TopicName,
        origin: Origin<'_>,
    ) -> Option<Arc<Targets>> {
        let (generations, strategy) = (Generations::of(tenant), tenant.strategy());
        let targets = Targets::search(tenant, topic, origin, identity).await?;
        Some(self.remember(topic, generations, strategy, targets))
    }

    fn remember(
        &mut self,
        topic: &TopicName,
        generations: Generations,
        strategy: SharedSubscriptionStrategy,
        targets: Targets,
    ) -> Arc<Targets> {
        let targets = Arc::new(targets);
        // The topic is copied: a slice of it would keep a whole read buffer alive.
        let topic = TopicName::try_from(topic.as_str()).unwrap_or_else(|_| topic.clone());
        let entry = Entry {
            topic,
            generations,
            strategy,
            targets: Arc::clone(&targets),
        };
        match &mut self.entry {
            Some(known) => **known = entry,
            None => self.entry = Some(Box::new(entry)),
        }
        targets
    }
}
