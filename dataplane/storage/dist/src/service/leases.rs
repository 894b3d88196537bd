//! The leases of node sessions in use: this node renews its own lease with the leaders of the
//! shards. Where it is the leader, it grants leases, and ends sessions whose lease is over.
//! `lease.rs` has the rules.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tessera_shard::{ProposeError, RangeStatus, Scope, Shard, ShardId, Submission};
use tessera_store_base::NodeSession;
use tessera_tenancy::{NodeId, TenantId};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::sessions::end_former_sessions;
use super::{Dist, RouteError, read_reply};
use crate::apply::Routes;
use crate::command::Command;
use crate::lease::{CONTACT, Grants};
use crate::nodes::Sessions;
use crate::own_sessions::OwnSession;

/// How often a node renews its lease. Two renewals in a row may fail before it lapses.
pub const RENEW_EVERY: Duration = Duration::from_millis(250);
/// How often a leader looks for sessions that it has not seen yet.
const OVERDUE_CHECK_EVERY: Duration = Duration::from_millis(500);
/// How often a node looks for changes of its ranges that it is not told of.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// How long a leader waits for the majority of a shard, if the renewals of other shards wait for the same response.
const CONFIRM_TOGETHER_MAX: Duration = Duration::from_millis(600);
/// The same for a renewal that came alone. It takes up to two round trips.
const CONFIRM_MAX: Duration = Duration::from_millis(1_500);

/// A node that is out of contact for this time disconnects its devices. Longer than the leader waits then, and than most
/// elections last.
const CUT_OFF_AFTER: Duration = Duration::from_secs(2);

/// What this node asks for and grants.
#[derive(Debug)]
pub(super) struct Leases {
    began: Instant,
    /// Notified when a lease was renewed.
    renewed: Notify,
    /// Notified when a lease should have another length.
    pub(super) length_outdated: Notify,
    last_round: Mutex<RenewalRound>,
    grants: Mutex<BTreeMap<ShardId, Grants>>,
}

/// The last round of renewals.
#[derive(Debug)]
struct RenewalRound {
    at: Instant,
    /// The leader of each shard.
    leaders: BTreeMap<ShardId, NodeId>,
}

impl Default for Leases {
    fn default() -> Self {
        Self {
            began: Instant::now(),
            renewed: Notify::new(),
            length_outdated: Notify::new(),
            last_round: Mutex::new(RenewalRound {
                at: Instant::now(),
                leaders: BTreeMap::new(),
            }),
            grants: Mutex::default(),
        }
    }
}

/// Asks the leader of a shard to renew a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Renewal {
    /// The shard.
    pub shard: ShardId,
    /// The session of the node that asks.
    pub session: NodeSession,
}

/// The answer to a [`Renewal`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RenewalOutcome {
    /// The lease is renewed.
    Granted {
        /// The version of the shard's key range. If a split has moved a tenant to another shard and the
        /// node has not applied it yet, the node still looks for the tenant in this shard. The other
        /// shard may have ended the session.
        epoch: u64,
    },
    /// The session has ended.
    Ended,
    /// The node that was asked cannot renew it now.
    NotGranted,
}

impl Dist {
    /// Whether this node may act for a tenant, with the routes that it knows. Always `true` if the
    /// node is alone.
    ///
    /// It must also have seen the start of its own session. A SUBACK waits for all nodes whose
    /// session was open then. So a node whose session began later must know all earlier routes.
    #[inline]
    pub fn holds_lease(&self, tenant: TenantId) -> bool {
        self.leases.is_none() || self.has_session_that(tenant, OwnSession::is_leased)
    }

    /// Whether this node admits devices and requests of a tenant. If its lease has lapsed, they wait for the next renewal.
    pub fn is_in_contact(&self, tenant: TenantId) -> bool {
        self.leases.is_none() || self.has_session_that(tenant, OwnSession::is_in_contact)
    }

    fn has_session_that(
        &self,
        tenant: TenantId,
        holds: impl Fn(&OwnSession, Instant) -> bool,
    ) -> bool {
        let own = self.own.get(tenant.as_bytes());
        holds(&own, Instant::now())
            && self.read_sessions(tenant, |all| all.is_live(self.session_of(own))) == Some(true)
    }

    /// The shards with whose leaders this node [is in contact](Self::is_in_contact), in key order.
    pub fn shards_in_contact(&self) -> Vec<RangeStatus> {
        let mut ranges = self.store.ranges();
        ranges.retain(|range| {
            let own = self.own.get(range.keys.start());
            let shows = || self.is_live_in(range, self.session_of(own));
            self.leases.is_none() || (own.is_in_contact(Instant::now()) && shows())
        });
        ranges
    }

    /// Whether this node has had no lease for a tenant for so long that, if the cluster has a leader, other nodes have
    /// ended its session: then a device is better served by them.
    pub fn is_cut_off(&self, tenant: TenantId) -> bool {
        let until = self.own.get(tenant.as_bytes()).contact_until;
        self.leases.is_some() && until.is_none_or(|until| Instant::now() > until + CUT_OFF_AFTER)
    }

    /// The same, but not while the node waits for its first lease.
    pub fn has_lost_lease(&self, tenant: TenantId) -> bool {
        self.own.get(tenant.as_bytes()).contact_until.is_some() && self.is_cut_off(tenant)
    }

    /// Whether this node has no session for a tenant that a renewal could bring back.
    pub fn has_lost_session(&self, tenant: TenantId) -> bool {
        self.own.get(tenant.as_bytes()).contact_until.is_none()
    }

    /// The shards in which this node has no session and can open one. End the connections of their tenants, then call
    /// [`enter_shard`](Self::enter_shard).
    pub fn shards_to_enter(&self) -> Vec<RangeStatus> {
        let mut ranges = self.store.ranges();
        ranges.retain(|range| {
            let is_lost = self.own.get(range.keys.start()).contact_until.is_none();
            // Every SUBACK waits for the nodes that have a session, so a node opens none before its watch has begun.
            is_lost && range.is_ready && range.leader.is_some()
        });
        ranges
    }

    /// Begins a round of renewals. Returns the requests, each with its leader.
    ///
    /// A leader answers a request when its slowest shard has. So a shard that was not renewed in the round before gets a request
    /// of its own, and costs no other one its lease.
    pub fn begin_renewals(&self) -> Vec<(NodeId, Vec<Renewal>)> {
        let Some(leases) = &self.leases else {
            return Vec::new();
        };
        let (at, leaders) = (Instant::now(), self.store.leaders());
        let former =
            std::mem::replace(&mut *leases.last_round.lock(), RenewalRound { at, leaders });
        let (mut together, mut alone) = (BTreeMap::<_, Vec<_>>::new(), Vec::new());
        for status in self.store.ranges() {
            let own = self.own.get(status.keys.start());
            let Some((leader, until)) = status.leader.zip(own.contact_until) else {
                continue;
            };
            let (shard, session) = (status.id, self.session_of(own));
            let renewal = Renewal { shard, session };
            match until + RENEW_EVERY / 2 >= former.at + CONTACT {
                true => together.entry(leader).or_default().push(renewal),
                false => alone.push((leader, vec![renewal])),
            }
        }
        together.into_iter().chain(alone).collect()
    }

    /// Returns when the next round of renewals has to begin: [`RENEW_EVERY`] after the last one, or as
    /// soon as a shard has a new leader.
    pub async fn renewal_due(&self) {
        let Some(leases) = &self.leases else { return };
        let at = leases.last_round.lock().at + RENEW_EVERY;
        // Whatever comes first, it is time.
        let _is_late = timeout_at(at, self.has_new_leader()).await;
    }

    /// Returns when a shard has a leader that was not asked in the last round of renewals.
    async fn has_new_leader(&self) {
        let Some(leases) = &self.leases else { return };
        loop {
            let elected = self.store.next_leader();
            let leaders = self.store.leaders();
            if leaders != leases.last_round.lock().leaders {
                return;
            }
            let _is_late = timeout(LOOK_EVERY, elected).await;
        }
    }

    /// Renews leases in the shards that this node leads. The answers are in the order of the renewals.
    pub async fn grant_renewals(&self, renewals: &[Renewal]) -> Vec<RenewalOutcome> {
        // A shard without a majority must not cost the others their leases.
        let deadline = Instant::now()
            + match renewals {
                [_] => CONFIRM_MAX,
                _ => CONFIRM_TOGETHER_MAX,
            };
        let granting = renewals.iter().map(async |renewal| {
            let outcome = timeout_at(deadline, self.grant(*renewal)).await;
            outcome.ok().flatten().unwrap_or(RenewalOutcome::NotGranted)
        });
        join_all(granting).await
    }

    /// A majority must confirm that this node is still the leader.
    async fn grant(&self, Renewal { shard, session }: Renewal) -> Option<RenewalOutcome> {
        let (leases, shard) = (self.leases.as_ref()?, self.shard_with_id(shard)?);
        let term = term_led(&shard)?;
        shard.read_linearizable(|_rows| Ok(())).await.ok()?;
        if !shard.machine().nodes().read(|all| all.is_live(session)) {
            return Some(RenewalOutcome::Ended);
        }
        let (now, epoch) = (leases.began.elapsed(), shard.status().epoch);
        let mut grants = leases.grants.lock();
        let grants = grants.entry(shard.id()).or_default();
        let is_granted = term_led(&shard) == Some(term) && grants.grant(session, term, now);
        is_granted.then_some(RenewalOutcome::Granted { epoch })
    }

    /// A renewal that was sent at this time has ended. Returns whether the lease had lapsed since the one before it.
    pub fn note_renewal(&self, renewal: Renewal, outcome: RenewalOutcome, sent: Instant) -> bool {
        let (Some(leases), Some(status)) = (&self.leases, self.store.range(renewal.shard)) else {
            return false;
        };
        let is_granted =
            matches!(outcome, RenewalOutcome::Granted { epoch } if status.epoch >= epoch);
        let (mut has_lapsed, mut wants_change) = (false, false);
        self.own.change(&status.keys, |own| {
            if own.number == renewal.session.number {
                if outcome == RenewalOutcome::Ended {
                    own.contact_until = None;
                }
                has_lapsed |= own.note_renewal(is_granted.then_some(sent), Instant::now());
                wants_change |= own.wanted_change().is_some();
            }
        });
        if wants_change {
            leases.length_outdated.notify_one();
        }
        leases.renewed.notify_waiters();
        has_lapsed
    }

    /// Waits until a leader has renewed the lease. Returns at once if this node is alone.
    pub async fn renewed(&self) {
        if let Some(leases) = &self.leases {
            leases.renewed.notified().await;
        }
    }

    /// Waits until this node [holds its lease](Self::holds_lease) for a tenant. `false`: it has lost
    /// [contact](Self::is_in_contact) instead, and so ends the tenant's connections.
    pub async fn until_leased(&self, tenant: TenantId) -> bool {
        while !self.holds_lease(tenant) {
            if !self.is_in_contact(tenant) {
                return false;
            }
            // Nothing tells of the end of contact.
            let _is_late = timeout(RENEW_EVERY, self.renewed()).await;
        }
        true
    }

    /// Ends the sessions of this node, so that nobody waits until its leases are over. For a node that stops.
    pub async fn end_own_sessions(&self) -> Result<(), RouteError> {
        let open = self.own.lose_all();
        // The new shard of a split inherits the session, and is known here only a moment later.
        loop {
            let ending = self.store.ranges().into_iter().map(async |range| {
                self.end_own_session(&range).await?;
                open.lose(&range.keys);
                Ok(())
            });
            for ended in join_all(ending).await {
                match ended {
                    Ok(()) | Err(RouteError::Propose(ProposeError::RangeMoved { .. })) => {}
                    Err(error) => return Err(error),
                }
            }
            if open.are_all_lost() {
                return Ok(());
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn end_own_session(&self, range: &RangeStatus) -> Result<(), RouteError> {
        let session = self.session_of(self.own.get(range.keys.start()));
        // The command has no effect if another leader was elected meanwhile.
        loop {
            let term = self
                .store
                .range(range.id)
                .map_or(range.term, |now| now.term);
            self.submit_to_group(range, &Command::EndNodeSession { session, term })
                .await?;
            let is_current = self.store.catch_up_in(range).await.is_ok();
            if is_current && !self.is_live_in(range, session) {
                let submit = |command| self.store.submit_to_group(range, command);
                return end_former_sessions(self.node, submit).await;
            }
        }
    }

    /// A node is [reported as gone](tessera_shard::GoneNodes). Its present sessions end as soon as their leases are over.
    pub fn note_gone(&self, node: NodeId) {
        let Some(leases) = &self.leases else {
            return;
        };
        for shard in self.store.shards() {
            let live = shard.machine().nodes().read(Sessions::live);
            if let Some(session) = live.into_iter().find(|session| session.node == node) {
                let mut grants = leases.grants.lock();
                let grants = grants.entry(shard.id()).or_default();
                grants.note_gone(session, leases.began.elapsed());
            }
        }
    }

    /// Returns when [`end_overdue`](Self::end_overdue) has to be called again: at the latest when a lease is over, or a shard has
    /// a new leader.
    pub async fn overdue_check_due(&self) {
        let elected = self.store.next_leader_of_replica();
        let mut due = Instant::now() + OVERDUE_CHECK_EVERY;
        if let Some(leases) = &self.leases {
            for shard in self.store.shards() {
                let term = term_led(&shard);
                let mut grants = leases.grants.lock();
                let next = grants.entry(shard.id()).or_default().next_due(term);
                due = next.map_or(due, |next| due.min(leases.began + next));
            }
        }
        let _is_late = timeout_at(due, elected).await;
    }

    /// Where this node is the leader: ends the sessions whose lease is over, and removes their
    /// routes. Returns whether there were any. Call it when it is [due](Self::overdue_check_due).
    pub async fn end_overdue(&self) -> Result<bool, RouteError> {
        // All terms are noted before any command is awaited: until then, a new leader grants nothing and counts no time.
        let shards = self.store.shards();
        let found: Vec<_> = shards
            .filter_map(|shard| self.find_overdue(shard))
            .collect();
        let has_any = found.iter().any(|overdue| !overdue.sessions.is_empty());
        let ended = join_all(found.into_iter().map(|overdue| self.end_sessions(overdue))).await;
        ended.into_iter().try_for_each(|ended| ended)?;
        Ok(has_any)
    }

    /// Notes the term of a shard. `None`: this node does not lead it.
    fn find_overdue(&self, shard: Shard<Routes>) -> Option<Overdue> {
        let leases = self.leases.as_ref()?;
        let (term, now) = (term_led(&shard), leases.began.elapsed());
        let mut grants = leases.grants.lock();
        let grants = grants.entry(shard.id()).or_default();
        let (is_new_term, term) = (grants.note_led(term), term?);
        // Until it has applied an entry of its own term, it may not know that a lease has become long.
        let is_current = shard.status().applied.is_some_and(|at| at.term == term);
        let sessions = shard.machine().nodes().read(|all| {
            grants.spare_long_leases(|one| !is_current || all.has_long_lease(one.node), now);
            grants.overdue(&all.live(), now)
        });
        Some(Overdue {
            shard,
            term,
            is_new_term,
            sessions,
        })
    }

    async fn end_sessions(&self, overdue: Overdue) -> Result<(), RouteError> {
        let Overdue { shard, term, .. } = overdue;
        // Not through the gateway, which hears of a split a moment later.
        let submit = |command| shard.submit(Scope::Group, command);
        if overdue.is_new_term {
            // The leader before may have ended sessions without removing all their routes.
            for node in shard.machine().nodes().read(Sessions::known) {
                end_former_sessions(node, submit).await?;
            }
        }
        for session in overdue.sessions {
            tracing::info!(node = %session.node, number = session.number, shard = %shard.id(),
                "node session ended: its lease is over");
            let command = Command::EndNodeSession { session, term };
            read_reply(&submit(Submission::from(&command))?.await?)?;
            end_former_sessions(session.node, submit).await?;
        }
        Ok(())
    }
}

/// The sessions that the leader of a shard has to end.
struct Overdue {
    shard: Shard<Routes>,
    term: u64,
    /// This node has become the leader since it last looked.
    is_new_term: bool,
    sessions: Vec<NodeSession>,
}

/// The term in which this node leads a shard, as far as it knows.
fn term_led(shard: &Shard<Routes>) -> Option<u64> {
    let status = shard.status();
    status.is_leader.then_some(status.term)
}
