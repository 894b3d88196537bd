//! The connections of this node by tenant. They are found here when a credential or tenant changes.
//!
//! Each tenant has its own lock, which is held only for a few entries at a time. So a tenant with many
//! connections does not delay others.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};
use tessera_limits::ConnectionPermit;
use tessera_mqtt::ClientId;
use tessera_tenancy::{CredentialId, CredentialRecord, PrincipalId, TenantId};

use crate::outbox::{ConnectionId, ConnectionKey, EndReason, ListedClient, Outbox};

/// Connections that are handled while a tenant's lock is held.
const CONNECTIONS_PER_LOOK: usize = 256;

/// All connections with an accepted CONNECT.
#[derive(Debug, Default)]
pub(crate) struct ConnectionIndex {
    tenants: RwLock<BTreeMap<TenantId, Arc<Mutex<Connections>>>>,
}

/// The connections of one tenant. Both sets hold only a pointer for each.
#[derive(Debug, Default)]
struct Connections {
    all: BTreeSet<ByKey>,
    /// The latest connection of each client.
    by_client: BTreeSet<ByClient>,
    /// The last connection was removed, and this map with it. A new connection needs a new map.
    is_closed: bool,
}

/// A connection that is found by its principal.
#[derive(Debug)]
struct ByKey(Arc<Outbox>);

impl Borrow<ConnectionKey> for ByKey {
    fn borrow(&self) -> &ConnectionKey {
        self.0.key()
    }
}

impl Ord for ByKey {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.key().cmp(other.0.key())
    }
}

impl PartialOrd for ByKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByKey {
    fn eq(&self, other: &Self) -> bool {
        self.0.key() == other.0.key()
    }
}

impl Eq for ByKey {}

/// A connection that is found by its client identifier.
#[derive(Debug)]
struct ByClient(Arc<Outbox>);

impl Borrow<ListedClient> for ByClient {
    fn borrow(&self) -> &ListedClient {
        self.0.listed_client()
    }
}

impl Ord for ByClient {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.listed_client().cmp(other.0.listed_client())
    }
}

impl PartialOrd for ByClient {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByClient {
    fn eq(&self, other: &Self) -> bool {
        self.0.client() == other.0.client()
    }
}

impl Eq for ByClient {}

/// Connections that stand together.
type Span = (Bound<ConnectionKey>, Bound<ConnectionKey>);

/// All connections of a tenant.
const ALL: Span = (Bound::Unbounded, Bound::Unbounded);

fn span_of(principal: PrincipalId) -> Span {
    let key = |connection| ConnectionKey {
        principal,
        connection: ConnectionId(connection),
    };
    (Bound::Included(key(0)), Bound::Included(key(u64::MAX)))
}

impl ConnectionIndex {
    pub(crate) fn insert(&self, tenant: TenantId, outbox: &Arc<Outbox>) {
        while !self.ensure(tenant).lock().insert(outbox) {}
    }

    pub(crate) fn remove(&self, tenant: TenantId, outbox: &Outbox) {
        let Some(connections) = self.find(tenant) else {
            return;
        };
        if connections.lock().remove(outbox) {
            let mut tenants = self.tenants.write();
            let present = tenants.get(&tenant);
            if present.is_some_and(|present| Arc::ptr_eq(present, &connections)) {
                tenants.remove(&tenant);
            }
        }
    }

    /// The permit of the client's current connection, which counts for the tenant's limit, if `is_own` accepts the
    /// principal of that connection.
    pub(crate) fn permit_of(
        &self,
        tenant: TenantId,
        client: &ClientId,
        is_own: impl FnOnce(PrincipalId) -> bool,
    ) -> Option<ConnectionPermit> {
        let outbox = self.client(tenant, &ListedClient::from(client.clone()))?;
        is_own(outbox.key().principal)
            .then(|| outbox.permit().find())
            .flatten()
    }

    /// How many connections a principal has, counted up to `max`.
    pub(crate) fn count_of(&self, tenant: TenantId, principal: PrincipalId, max: usize) -> usize {
        self.find(tenant).map_or(0, |connections| {
            connections
                .lock()
                .all
                .range(span_of(principal))
                .take(max)
                .count()
        })
    }

    /// How many clients of a tenant are connected.
    pub(crate) fn clients(&self, tenant: TenantId) -> usize {
        let connections = self.find(tenant);
        connections.map_or(0, |connections| connections.lock().by_client.len())
    }

    /// The latest connection of a client.
    pub(crate) fn client(&self, tenant: TenantId, client: &ListedClient) -> Option<Arc<Outbox>> {
        let connections = self.find(tenant)?;
        let connections = connections.lock();
        let ByClient(outbox) = connections.by_client.get(client)?;
        Some(Arc::clone(outbox))
    }

    /// The latest connections of the next clients after `after`, in the order of their identifiers. Empty: there are no
    /// more.
    pub(crate) fn clients_after(
        &self,
        tenant: TenantId,
        after: Option<&ListedClient>,
    ) -> Vec<Arc<Outbox>> {
        let Some(connections) = self.find(tenant) else {
            return Vec::new();
        };
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let connections = connections.lock();
        let span = (from, Bound::Unbounded);
        let next = connections.by_client.range::<ListedClient, _>(span);
        let outboxes = next.map(|ByClient(outbox)| Arc::clone(outbox));
        outboxes.take(CONNECTIONS_PER_LOOK).collect()
    }

    /// Ends every connection of a tenant.
    pub(crate) fn end_tenant(&self, tenant: TenantId, reason: EndReason) {
        self.for_each(tenant, ALL, |outbox| outbox.end(reason));
    }

    /// Ends the connections of a tenant that meet a condition.
    pub(crate) fn end_if(
        &self,
        tenant: TenantId,
        reason: EndReason,
        is_meant: impl Fn(&Outbox) -> bool,
    ) {
        self.for_each(tenant, ALL, |outbox| {
            if is_meant(outbox) {
                outbox.end(reason);
            }
        });
    }

    /// Ends the connections of a deleted credential.
    pub(crate) fn end_credential(&self, tenant: TenantId, credential: CredentialId) {
        self.for_each(tenant, span_of(credential.into()), |outbox| {
            outbox.end(EndReason::CredentialRevoked);
        });
    }

    /// Ends the connections that used a secret, password or certificate which the credential no longer has.
    pub(crate) fn end_old_secrets(
        &self,
        tenant: TenantId,
        credential: CredentialId,
        record: &CredentialRecord,
    ) {
        self.for_each(tenant, span_of(credential.into()), |outbox| {
            if !outbox.identity().proof.is_accepted_by(record) {
                outbox.end(EndReason::CredentialRevoked);
            }
        });
    }

    /// Has the connections of a principal check what they may do now.
    pub(crate) fn rights_changed(&self, tenant: TenantId, principal: PrincipalId) {
        self.for_each(tenant, span_of(principal), Outbox::credential_changed);
    }

    /// Has all connections of a tenant check their policies: a shared one may have changed.
    pub(crate) fn objects_changed(&self, tenant: TenantId) {
        self.for_each(tenant, ALL, Outbox::credential_changed);
    }

    /// Ends all connections.
    pub(crate) fn end_all(&self, reason: EndReason) {
        for tenant in self.tenants() {
            self.end_tenant(tenant, reason);
        }
    }

    /// Ends one of `parts` equal parts of a tenant's connections.
    pub(crate) fn end_part(&self, tenant: TenantId, part: u64, parts: u64, reason: EndReason) {
        self.end_if(tenant, reason, |outbox| outbox.id().0 % parts == part);
    }

    /// The tenants with connections.
    fn tenants(&self) -> Vec<TenantId> {
        self.tenants.read().keys().copied().collect()
    }

    fn find(&self, tenant: TenantId) -> Option<Arc<Mutex<Connections>>> {
        self.tenants.read().get(&tenant).cloned()
    }

    fn ensure(&self, tenant: TenantId) -> Arc<Mutex<Connections>> {
        if let Some(connections) = self.find(tenant).filter(|found| !found.lock().is_closed) {
            return connections;
        }
        let mut tenants = self.tenants.write();
        let connections = tenants.entry(tenant).or_default();
        if connections.lock().is_closed {
            *connections = Arc::default();
        }
        Arc::clone(connections)
    }

    /// Calls `act` for some of a tenant's connections, without a lock.
    fn for_each(&self, tenant: TenantId, (mut from, to): Span, act: impl Fn(&Outbox)) {
        let Some(connections) = self.find(tenant) else {
            return;
        };
        loop {
            let some = connections.lock().first_in((from, to));
            let Some(last) = some.last() else {
                return;
            };
            from = Bound::Excluded(*last.key());
            some.iter().for_each(|outbox| act(outbox));
        }
    }
}

impl Connections {
    /// `false`: this map is closed.
    fn insert(&mut self, outbox: &Arc<Outbox>) -> bool {
        if self.is_closed {
            return false;
        }
        self.by_client.replace(ByClient(Arc::clone(outbox)));
        self.all.insert(ByKey(Arc::clone(outbox)));
        true
    }

    /// `true`: it was the last one.
    fn remove(&mut self, outbox: &Outbox) -> bool {
        if !self.all.remove(outbox.key()) {
            return false;
        }
        let client = outbox.listed_client();
        let latest = self.by_client.get(client);
        if latest.is_some_and(|ByClient(latest)| latest.key() == outbox.key()) {
            self.by_client.remove(client);
        }
        self.is_closed = self.all.is_empty();
        self.is_closed
    }

    fn first_in(&self, span: Span) -> Vec<Arc<Outbox>> {
        let found = self.all.range(span).take(CONNECTIONS_PER_LOOK);
        found.map(|ByKey(outbox)| Arc::clone(outbox)).collect()
    }
}
