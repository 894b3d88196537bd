//! Which nodes without a replica keep a tenant's routes in memory. Only they get its changes, and only for them a SUBACK waits.
//!
//! The rows are local, so backups, counts and the removal of a tenant do not see them. They end with their node session.

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_shard::{NewNotices, RowError, Rows, RowsMut};
use tessera_store_base::NodeSession;
use tessera_tenancy::{NodeId, TenantId};

use super::{damaged, node_session};
use crate::command::{Follower, Refusal, Reply};
use crate::keys::{
    SESSION_ROUTE_VALUE, follower_key, followers_span, parse_follower_key, session_route_key,
};
use crate::notice::Notice;
use crate::tries::Change;

pub(super) fn add(
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    follower: Follower,
) -> Result<Reply, RowError> {
    let Some(session) = live_session(rows, follower.node)? else {
        return Ok(Reply::Refused(Refusal::SessionEnded));
    };
    let key = follower_key(tenant, session);
    if !has_larger_token(rows, &key, follower)? {
        rows.put_local(&key, &follower.token.to_be_bytes())?;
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
    follower: Follower,
) -> Result<Reply, RowError> {
    if let Some(session) = live_session(rows, follower.node)? {
        let key = follower_key(tenant, session);
        if !has_larger_token(rows, &key, follower)? {
            rows.delete_local(&key)?;
            rows.delete_local(&session_route_key(session, tenant, &[]))?;
        }
    }
    Ok(Reply::Done)
}

/// The node sessions that follow a tenant. Some may have just ended.
pub(crate) fn followers_of(
    rows: &dyn Rows,
    tenant: TenantId,
) -> Result<Vec<NodeSession>, RowError> {
    let ((from, until), mut followers) = (followers_span(tenant), Vec::new());
    rows.scan_local(&from, &until, &mut |key, _token| {
        followers.push(parse_follower_key(key).map_err(damaged));
        ControlFlow::Continue(())
    })?;
    followers.into_iter().collect()
}

/// Leaves a notice of each change for the followers of its tenant.
pub(super) fn notify(
    rows: &dyn Rows,
    changes: &[Change],
    notices: &mut NewNotices,
) -> Result<(), RowError> {
    for changes in changes.chunk_by(|a, b| a.tenant == b.tenant) {
        let followers = followers_of(rows, changes[0].tenant)?;
        if followers.is_empty() {
            continue;
        }
        let nodes: Arc<[NodeId]> = followers.iter().map(|session| session.node).collect();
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

fn has_larger_token(rows: &dyn RowsMut, key: &[u8], follower: Follower) -> Result<bool, RowError> {
    // Big-endian numbers compare like their bytes.
    let token = follower.token.to_be_bytes();
    Ok(rows
        .get_local(key)?
        .is_some_and(|stored| stored[..] > token[..]))
}
