//! The inner connections that requests share. Only the first request of a login pays for checking its secret.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_frontend::Frontend;
use tessera_mqtt::{ClientId, Packet};
use tessera_tenancy::MessageError;
use tokio::time::Instant;

use crate::client::{Client, Login, client_id, random};

/// Connections of one login.
const CONNECTIONS_MAX: usize = 4;
/// A connection that no request has used for this long is closed.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// A login gets a further connection at most this often, because the tenant's limits may refuse it each time.
const GROW_EVERY: Duration = Duration::from_millis(250);
/// How often a connection is looked after. The shortest keep alive that a tenant can demand is a second.
const TEND_EVERY: Duration = Duration::from_millis(500);

/// The shared connections of a node. The tenants' limits on connections bound them.
pub(crate) struct Pool {
    pub(crate) frontend: Frontend,
    /// The key has all that a login depends on, also its secret.
    groups: Mutex<HashMap<Arc<[u8]>, Group>>,
}

/// The connections of one login. There is at least one.
struct Group {
    key: Arc<[u8]>,
    /// Each with the time at which a request last took it.
    clients: Vec<(Arc<Client>, Instant)>,
    grown_at: Instant,
}

impl Pool {
    pub(crate) fn new(frontend: Frontend) -> Self {
        Self {
            frontend,
            groups: Mutex::default(),
        }
    }

    /// An accepted connection with the present rights of a login. `login` is called only if `key` has none.
    pub(crate) async fn client(
        self: &Arc<Self>,
        key: &[u8],
        login: impl FnOnce() -> Result<Login, MessageError>,
        deadline: Instant,
    ) -> Result<Arc<Client>, MessageError> {
        let client = self.choose(key, || Ok((Arc::new(login()?), None)))?;
        if client.accepted(deadline).await?.login.is_current() {
            return Ok(client);
        }
        self.remove(key, &client);
        // With the same identifier it takes the place of the former one, also if the tenant is at its limit of connections.
        let id = (Arc::strong_count(&client) == 1).then(|| client.id.clone());
        let login = Arc::clone(&client.login);
        drop(client);
        let client = self.choose(key, || Ok((login, id)))?;
        client.accepted(deadline).await?;
        Ok(client)
    }

    /// No further request gets this connection, or another one of its login that is open now. They close when their last
    /// requests end.
    pub(crate) fn remove(&self, key: &[u8], client: &Arc<Client>) {
        let mut groups = self.groups.lock();
        if groups
            .get(key)
            .is_some_and(|group| group.position(client).is_some())
        {
            groups.remove(key);
        }
    }

    /// A connection of the login, which may still wait for its CONNACK.
    fn choose(
        self: &Arc<Self>,
        key: &[u8],
        first: impl FnOnce() -> Result<(Arc<Login>, Option<ClientId>), MessageError>,
    ) -> Result<Arc<Client>, MessageError> {
        let (now, mut groups) = (Instant::now(), self.groups.lock());
        if let Some(group) = groups.get_mut(key)
            && let Some((client, has_room)) = group.take(now)
        {
            let may_grow =
                group.clients.len() < CONNECTIONS_MAX && now >= group.grown_at + GROW_EVERY;
            // The request does not wait for it: it may be refused.
            if !has_room && may_grow && client.accepted_now().is_some() {
                let further = self.open(&group.key, Arc::clone(&client.login), None)?;
                group.clients.push((further, now));
                group.grown_at = now;
            }
            return Ok(client);
        }
        let ((login, id), key) = (first()?, Arc::<[u8]>::from(key));
        let client = self.open(&key, login, id)?;
        let group = Group {
            key: Arc::clone(&key),
            clients: vec![(Arc::clone(&client), now)],
            grown_at: now,
        };
        groups.insert(key, group);
        Ok(client)
    }

    fn open(
        self: &Arc<Self>,
        key: &Arc<[u8]>,
        login: Arc<Login>,
        id: Option<ClientId>,
    ) -> Result<Arc<Client>, MessageError> {
        let id = id.map_or_else(|| client_id(&random()?), Ok)?;
        let client = Arc::new(Client::open(&self.frontend, id, login, 0));
        tokio::spawn(Arc::clone(self).tend(Arc::clone(key), Arc::downgrade(&client)));
        Ok(client)
    }

    /// Keeps a connection alive while it is used, and removes it when it is idle or has ended.
    async fn tend(self: Arc<Self>, key: Arc<[u8]>, client: Weak<Client>) {
        for round in 0_u32.. {
            tokio::time::sleep(TEND_EVERY).await;
            let Some(client) = client.upgrade() else {
                return;
            };
            self.remove_if_unused(&key, &client);
            let keep_alive = client
                .accepted_now()
                .and_then(|accepted| accepted.connack.server_keep_alive_seconds);
            // After half of the keep alive.
            if keep_alive.is_some_and(|seconds| round.checked_rem(seconds.into()) == Some(0)) {
                client.with(|protocol| protocol.send(Packet::PingReq));
            }
        }
    }

    fn remove_if_unused(&self, key: &[u8], client: &Arc<Client>) {
        let mut groups = self.groups.lock();
        let Some(group) = groups.get_mut(key) else {
            return;
        };
        // The group and the caller have it, so no request has.
        let is_free = Arc::strong_count(client) <= 2;
        let is_unused = |at: &usize| {
            client.has_ended() || (is_free && group.clients[*at].1.elapsed() >= IDLE_MAX)
        };
        if let Some(at) = group.position(client).filter(is_unused) {
            group.clients.remove(at);
        }
        if group.clients.is_empty() {
            groups.remove(key);
        }
    }
}

impl Group {
    /// The first connection with room, so that requests one after the other keep their order. Otherwise the accepted one with
    /// the fewest messages. `None`: all have ended.
    fn take(&mut self, now: Instant) -> Option<(Arc<Client>, bool)> {
        let open = self.clients.iter_mut().filter_map(|(client, used_at)| {
            let load = client.with(|protocol| {
                let backlog = (!protocol.has_room()).then(|| protocol.backlog());
                (!protocol.is_closed()).then_some(backlog)
            })?;
            Some(((client.accepted_now().is_none(), load), client, used_at))
        });
        let ((_, backlog), client, used_at) = open.min_by_key(|(order, ..)| *order)?;
        *used_at = now;
        Some((Arc::clone(client), backlog.is_none()))
    }

    fn position(&self, client: &Arc<Client>) -> Option<usize> {
        self.clients
            .iter()
            .position(|(own, _)| Arc::ptr_eq(own, client))
    }
}

impl fmt::Debug for Pool {
    /// Prints no key, because keys have secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}
