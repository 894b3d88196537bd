//! What each command does to the rows of a shard. The result depends only on the command and the
//! rows.

mod erase;
mod watchers;

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use tessera_shard::{
    ApplyContext, KEY_BYTES_MAX, NewNotices, RowError, Rows, RowsMut, Scope, StateMachine,
};
use tessera_store_base::{NodeSession, OwnerEpoch, fences};
use tessera_tenancy::{Incarnation, NodeId, TenantId};

use crate::command::{Command, ROWS_PER_COMMAND_MAX, Refusal, Reply, RouteName};
use crate::keys::{
    DecodeError, FORGOTTEN_KEY, Identity, NodeSessionRow, SESSION_ROUTE_VALUE, node_session_key,
    node_session_value, parse_node_session_value, parse_route_value, parse_session_route_key,
    route_key, route_value, session_route_key, session_routes_start, watcher_key,
};
use crate::nodes::{Generation, NodeSessions, Sessions, forgotten_up_to};
use crate::notice::Notice;
use crate::route::{Receiver, RouteOptions};
use crate::tries::{Change, Memory, Tries};

pub(crate) use watchers::watchers_of;

/// Routes that one [`Command::RemoveEndedRoutes`] removes at most. Each has two rows, so the
/// command touches at most 1,000.
pub(crate) const ENDED_ROUTES_PER_STEP: u32 = 500;

/// The state machine of one shard: its routes, and the tries of the tenants in use.
#[derive(Debug, Default)]
pub(crate) struct Routes {
    tries: Tries,
    nodes: NodeSessions,
}

impl Routes {
    /// `generation` counts the changes of node sessions; `memory` holds the tries.
    pub(crate) fn new((generation, memory): (Arc<Generation>, Arc<Memory>)) -> Self {
        Self {
            tries: Tries::new(memory),
            nodes: NodeSessions::new(generation),
        }
    }

    /// The routes in memory.
    pub(crate) const fn tries(&self) -> &Tries {
        &self.tries
    }

    /// The node sessions in memory.
    pub(crate) const fn nodes(&self) -> &NodeSessions {
        &self.nodes
    }
}

impl StateMachine for Routes {
    fn apply(
        &self,
        cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError> {
        let Some(command) = fences::admit(rows, scope, command)? else {
            return Ok(Bytes::new());
        };
        let reply = match (Command::decode(command), scope) {
            (
                Ok(Command::OpenNodeSession {
                    node,
                    incarnation,
                    number_min,
                    is_remote,
                }),
                Scope::Group,
            ) => self.open_node_session(rows, (node, incarnation), number_min, is_remote)?,
            (Ok(Command::RemoveEndedRoutes { node, limit }), Scope::Group) => {
                self.remove_ended_routes(rows, node, limit)?
            }
            (Ok(Command::EndNodeSession { session, term }), Scope::Group) => {
                self.end_node_session(rows, session, term == cx.term)?
            }
            (Ok(Command::SetLease { session, is_long }), Scope::Group) => {
                self.set_lease(rows, session, is_long)?
            }
            (Ok(Command::EraseTenant), Scope::Tenant(tenant)) => self.erase_tenant(rows, tenant)?,
            (Ok(Command::AddRoutes { routes, owner }), Scope::Tenant(tenant)) => {
                self.add_routes(rows, tenant, routes, owner)?
            }
            (Ok(Command::RemoveRoutes { routes, owner }), Scope::Tenant(tenant)) => {
                self.remove_routes(rows, tenant, routes, owner)?
            }
            (Ok(Command::Watch(by)), Scope::Tenant(tenant)) => watchers::add(rows, tenant, by)?,
            (Ok(Command::Unwatch(by)), Scope::Tenant(tenant)) => {
                watchers::remove(rows, tenant, by)?
            }
            (Ok(_) | Err(DecodeError(_)), _) => Reply::Refused(Refusal::Malformed),
        };
        Ok(reply.encode().into())
    }

    fn committed(&self) {
        self.tries.publish();
        self.nodes.publish();
    }

    fn leave_notices(&self, rows: &dyn Rows, notices: &mut NewNotices) -> Result<(), RowError> {
        if self.nodes.has_unpublished() {
            notices.add_for_all(Notice::of_sessions(&Sessions::stored_in(rows)?));
        }
        self.tries
            .read_unpublished(|changes| watchers::notify(rows, changes, notices))
    }

    fn summary(&self) -> Option<Bytes> {
        Some(self.nodes.read(Notice::of_sessions))
    }

    fn forget_node(&self, rows: &mut dyn RowsMut, node: NodeId) -> Result<bool, RowError> {
        if let Some(NodeSessionRow {
            number, has_ended, ..
        }) = node_session(rows, node)?
        {
            let (_, has_routes) = ended_routes(rows, node, 0)?;
            if !has_ended || has_routes {
                return Ok(false);
            }
            let up_to = forgotten_up_to(rows)?.max(number);
            rows.put_local(&FORGOTTEN_KEY, &up_to.to_be_bytes())?;
            rows.delete_local(&node_session_key(node))?;
            self.nodes.note_forgotten(NodeSession { node, number });
        }
        fences::forget_node(rows, node).map(|()| true)
    }

    fn opened(&self, rows: &dyn Rows) -> Result<(), RowError> {
        self.tries.rebuild(rows)?;
        self.nodes.rebuild(rows)
    }
}

impl Routes {
    fn add_routes(
        &self,
        rows: &mut dyn RowsMut,
        tenant: TenantId,
        routes: Vec<(RouteName, RouteOptions)>,
        owner: OwnerEpoch,
    ) -> Result<Reply, RowError> {
        if let Some(refusal) = refuses(rows, tenant, &routes)? {
            return Ok(Reply::Refused(refusal));
        }
        for (RouteName { identity, receiver }, options) in routes {
            if let Receiver::Transient(session) = &receiver {
                let listed = session_route_key(*session, tenant, identity.as_bytes());
                rows.put_local(&listed, &SESSION_ROUTE_VALUE)?;
            }
            let key = route_key(tenant, identity.as_bytes());
            let (value, present) = (route_value(options, owner), rows.get(&key)?);
            let is_late = present.as_deref().map(|value| is_set_after(value, owner));
            if is_late.transpose()? != Some(true) && present.as_deref() != Some(&value) {
                rows.put(&key, &value)?;
                self.changed(tenant, identity, Some(options));
            }
        }
        Ok(Reply::Done)
    }

    fn remove_routes(
        &self,
        rows: &mut dyn RowsMut,
        tenant: TenantId,
        routes: Vec<RouteName>,
        owner: OwnerEpoch,
    ) -> Result<Reply, RowError> {
        if !is_one_step(routes.iter()) {
            return Ok(Reply::Refused(Refusal::Malformed));
        }
        for RouteName { identity, receiver } in routes {
            let key = route_key(tenant, identity.as_bytes());
            if key.len() > KEY_BYTES_MAX {
                continue;
            }
            if let Receiver::Transient(session) = receiver {
                rows.delete_local(&session_route_key(session, tenant, identity.as_bytes()))?;
            }
            if owner != OwnerEpoch::LAST
                && let Some(present) = rows.get(&key)?
                && is_set_after(&present, owner)?
            {
                continue;
            }
            if rows.delete(&key)? {
                self.changed(tenant, identity, None);
            }
        }
        Ok(Reply::Done)
    }

    fn remove_ended_routes(
        &self,
        rows: &mut dyn RowsMut,
        node: NodeId,
        limit: u32,
    ) -> Result<Reply, RowError> {
        let limit = limit.min(ENDED_ROUTES_PER_STEP);
        let (ended, more) = ended_routes(rows, node, limit)?;
        let mut routes = 0;
        for listed in ended {
            let (session, tenant, identity) = parse_session_route_key(&listed).map_err(damaged)?;
            match identity {
                [] => drop(rows.delete_local(&watcher_key(tenant, session))?),
                identity => self.remove_listed_route(rows, tenant, identity)?,
            }
            rows.delete_local(&listed)?;
            routes += 1;
        }
        Ok(Reply::Removed { routes, more })
    }

    fn remove_listed_route(
        &self,
        rows: &mut dyn RowsMut,
        tenant: TenantId,
        identity: &[u8],
    ) -> Result<(), RowError> {
        let (identity, _) = Identity::parse(identity).map_err(damaged)?;
        let key = route_key(tenant, identity.as_bytes());
        // After a split, the routes of some listed keys are in another shard.
        if rows.covers(&key) && rows.delete(&key)? {
            self.changed(tenant, identity, None);
        }
        Ok(())
    }

    fn open_node_session(
        &self,
        rows: &mut dyn RowsMut,
        (node, incarnation): (NodeId, Incarnation),
        number_min: u64,
        is_remote: bool,
    ) -> Result<Reply, RowError> {
        let last = node_session(rows, node)?;
        if last.is_some_and(|row| incarnation < row.incarnation) {
            return Ok(Reply::Refused(Refusal::Superseded));
        }
        let number = match last {
            Some(row) => row.number,
            None => forgotten_up_to(rows)?,
        };
        let is_open = last.is_some_and(|row| row.incarnation == incarnation && !row.has_ended);
        if is_open && number >= number_min.max(1) {
            return Ok(Reply::Opened { number });
        }
        let row = NodeSessionRow {
            incarnation,
            number: number.saturating_add(1).max(number_min),
            has_ended: false,
            is_remote,
            has_long_lease: false,
        };
        self.set_node_session(rows, node, row)?;
        Ok(Reply::Opened { number: row.number })
    }

    fn end_node_session(
        &self,
        rows: &mut dyn RowsMut,
        session: NodeSession,
        is_of_term: bool,
    ) -> Result<Reply, RowError> {
        let present = node_session(rows, session.node)?;
        let is_present = |row: &NodeSessionRow| row.number == session.number && !row.has_ended;
        if is_of_term && let Some(row) = present.filter(is_present) {
            let ended = NodeSessionRow {
                has_ended: true,
                ..row
            };
            self.set_node_session(rows, session.node, ended)?;
        }
        Ok(Reply::Done)
    }

    fn set_lease(
        &self,
        rows: &mut dyn RowsMut,
        session: NodeSession,
        is_long: bool,
    ) -> Result<Reply, RowError> {
        let present = node_session(rows, session.node)?;
        let Some(mut row) = present.filter(|row| row.number == session.number && !row.has_ended)
        else {
            return Ok(Reply::Refused(Refusal::SessionEnded));
        };
        row.has_long_lease = is_long;
        self.set_node_session(rows, session.node, row)?;
        Ok(Reply::Done)
    }

    fn set_node_session(
        &self,
        rows: &mut dyn RowsMut,
        node: NodeId,
        row: NodeSessionRow,
    ) -> Result<(), RowError> {
        rows.put_local(&node_session_key(node), &node_session_value(row))?;
        self.nodes.note(node, row);
        Ok(())
    }

    fn changed(&self, tenant: TenantId, identity: Identity, options: Option<RouteOptions>) {
        self.tries.note(Change {
            tenant,
            identity,
            options,
        });
    }
}

/// The keys that list the first `limit` routes of a node's ended sessions, and whether there are
/// more.
fn ended_routes(
    rows: &dyn RowsMut,
    node: NodeId,
    limit: u32,
) -> Result<(Vec<Vec<u8>>, bool), RowError> {
    let Some(row) = node_session(rows, node)? else {
        return Ok((Vec::new(), false));
    };
    let number = row.number.saturating_add(u64::from(row.has_ended));
    let from = session_routes_start(NodeSession { node, number: 0 });
    let until = session_routes_start(NodeSession { node, number });
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let (mut ended, mut more) = (Vec::new(), false);
    rows.scan_local(&from, &until, &mut |key, _| {
        more = ended.len() == limit;
        if more {
            return ControlFlow::Break(());
        }
        ended.push(key.to_vec());
        ControlFlow::Continue(())
    })?;
    Ok((ended, more))
}

/// Why these routes cannot be added. `None`: they can.
fn refuses(
    rows: &dyn RowsMut,
    tenant: TenantId,
    routes: &[(RouteName, RouteOptions)],
) -> Result<Option<Refusal>, RowError> {
    if !is_one_step(routes.iter().map(|(route, _)| route)) {
        return Ok(Some(Refusal::Malformed));
    }
    let mut checked = None;
    for (RouteName { identity, receiver }, _) in routes {
        if route_key(tenant, identity.as_bytes()).len() > KEY_BYTES_MAX {
            return Ok(Some(Refusal::TooLong));
        }
        let Receiver::Transient(session) = receiver else {
            continue;
        };
        if checked.replace(*session) == Some(*session) {
            continue;
        }
        let present = node_session(rows, session.node)?;
        if !present.is_some_and(|row| row.number == session.number && !row.has_ended) {
            return Ok(Some(Refusal::SessionEnded));
        }
    }
    Ok(None)
}

fn is_one_step<'r>(routes: impl Iterator<Item = &'r RouteName>) -> bool {
    routes.map(RouteName::rows).sum::<usize>() <= ROWS_PER_COMMAND_MAX
}

/// Whether a later owner of the session has set this route.
fn is_set_after(value: &[u8], owner: OwnerEpoch) -> Result<bool, RowError> {
    let (_options, present) = parse_route_value(value).map_err(damaged)?;
    Ok(present > owner)
}

fn node_session(rows: &dyn RowsMut, node: NodeId) -> Result<Option<NodeSessionRow>, RowError> {
    rows.get_local(&node_session_key(node))?
        .map(|value| parse_node_session_value(&value).map_err(damaged))
        .transpose()
}

fn damaged(DecodeError(what): DecodeError) -> RowError {
    RowError::undecodable(what)
}

#[cfg(test)]
mod tests;
