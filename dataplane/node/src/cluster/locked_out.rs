//! Notices that the cluster has replaced its key without this node. No member can say so, because no connection succeeds.
//!
//! Anybody can show a certificate of another key. So this is only reason to end a node that cannot serve anyway, and it leaves
//! no mark on the disk.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::json;
use tessera_cluster::{
    JoinError, JoinToken, Link, MemberStatus, Membership, OperateError, operate,
};
use tessera_tenancy::ClusterRequest;
use tokio::time::sleep;

use super::requests::MemberRequest;
use super::rules::present;

const ASK_EVERY: Duration = Duration::from_secs(2);
const TOKEN_LASTS: Duration = Duration::from_mins(1);

/// Which key is used at a member's address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Key {
    Same,
    Other,
    Unknown,
}

/// Returns when this node `cannot_serve`, and most members that answer have another key.
pub(super) async fn until_locked_out(
    link: &Link,
    membership: &Membership,
    cannot_serve: impl Fn() -> bool + Send,
) {
    loop {
        sleep(ASK_EVERY).await;
        if cannot_serve() && is_locked_out(&keys_of_others(link, membership).await) {
            return;
        }
    }
}

fn is_locked_out(keys: &[Key]) -> bool {
    let count = |wanted: Key| keys.iter().filter(|key| **key == wanted).count();
    count(Key::Other) > count(Key::Same)
}

async fn keys_of_others(link: &Link, membership: &Membership) -> Vec<Key> {
    let Ok(token) = JoinToken::new(link.keys().used(), TOKEN_LASTS) else {
        return Vec::new();
    };
    let members = membership.members().borrow().clone();
    let others =
        present(&members).filter(|one| one.node != link.node() && !one.member.is_ephemeral());
    let asking = Vec::from_iter(others.map(|one| key_of(one, &token)));
    join_all(asking).await
}

async fn key_of(status: &MemberStatus, token: &JoinToken) -> Key {
    if status.is_reachable {
        return Key::Same;
    }
    let address = std::slice::from_ref(&status.member.record.address);
    let request = json!(MemberRequest::Operator(ClusterRequest::Greet)).to_string();
    match operate(address, token, request.as_bytes()).await {
        Ok(_) => Key::Same,
        Err(OperateError::Refused(JoinError::OtherCluster(_))) => Key::Other,
        Err(_) => Key::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::Key::{Other, Same, Unknown};
    use super::is_locked_out;

    #[test]
    fn neither_silence_nor_a_single_stranger_beside_a_member_locks_a_node_out() {
        assert!(!is_locked_out(&[Unknown, Unknown]));
        assert!(!is_locked_out(&[Same, Other]));
        assert!(is_locked_out(&[Other, Unknown]));
        assert!(is_locked_out(&[Other, Other, Same]));
    }
}
