//! Which nodes without a replica keep a tenant's routes in memory. Only they get its changes, and only for them a SUBACK waits.
//!
//! The rows are local, so backups, counts and the removal of a tenant do not see them. They end with their node session.

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_shard::{NewNotices, RowError, Rows, RowsMut};
use tessera_store_base::NodeSession;
use tessera_tenancy::{NodeId, TenantId};

use super::{damaged, node_session};
use crate::command::{Refusal, Reply, TenantWatcher};
use crate::keys::{
    SESSION_ROUTE_VALUE, parse_watcher_key, session_route_key, watcher_key, watchers_span,
};
use crate::notice::Notice;
use crate::tries::Change;

pub(super) fn add(
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    watcher: TenantWatcher,
) -> Result<Reply, RowError> {
    let Some(session) = live_session(rows, watcher.node)? else {
        return Ok(Reply::Refused(Refusal::SessionEnded));
    };
    let key = watcher_key(tenant, session);
    if !has_larger_token(rows, &key, watcher)? {
        rows.put_local(&key, &watcher.token.to_be_bytes())?;
        rows.put_local(
            &session_route_key(session, tenant, &[]),
            &SESSION_ROUTE_VALUE,
        )?;
    }
    Ok(Reply::Done)
}

pub(super) fn remove(
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    watcher: TenantWatcher,
) -> Result<Reply, RowError> {
    if let Some(session) = live_session(rows, watcher.node)? {
        let key = watcher_key(tenant, session);
        if !has_larger_token(rows, &key, watcher)? {
            rows.delete_local(&key)?;
            rows.delete_local(&session_route_key(session, tenant, &[]))?;
        }
    }
    Ok(Reply::Done)
}

/// The node sessions that watch a tenant. Some may have just ended.
pub(crate) fn watchers_of(rows: &dyn Rows, tenant: TenantId) -> Result<Vec<NodeSession>, RowError> {
    let ((from, until), mut watchers) = (watchers_span(tenant), Vec::new());
    rows.scan_local(&from, &until, &mut |key, _token| {
        watchers.push(parse_watcher_key(key).map_err(damaged));
        ControlFlow::Continue(())
    })?;
    watchers.into_iter().collect()
}

/// Leaves a notice of each change for the watchers of its tenant.
pub(super) fn notify(
    rows: &dyn Rows,
    changes: &[Change],
    notices: &mut NewNotices,
) -> Result<(), RowError> {
    for changes in changes.chunk_by(|a, b| a.tenant == b.tenant) {
        let watchers = watchers_of(rows, changes[0].tenant)?;
        if watchers.is_empty() {
            continue;
        }
        let nodes: Arc<[NodeId]> = watchers.iter().map(|session| session.node).collect();
        for change in changes {
            notices.add_for_each(&nodes, Notice::of_route(change));
        }
    }
    Ok(())
}

fn live_session(rows: &dyn RowsMut, node: NodeId) -> Result<Option<NodeSession>, RowError> {
    let row = node_session(rows, node)?.filter(|row| !row.has_ended);
    Ok(row.map(|row| NodeSession {
        node,
        number: row.number,
    }))
}

fn has_larger_token(
    rows: &dyn RowsMut,
    key: &[u8],
    watcher: TenantWatcher,
) -> Result<bool, RowError> {
    // Big-endian numbers compare like their bytes.
    let token = watcher.token.to_be_bytes();
    Ok(rows
        .get_local(key)?
        .is_some_and(|stored| stored[..] > token[..]))
}
