use std::path::PathBuf;
use std::sync::Arc;

use tempfile::TempDir;
use tessera_cluster::{
    ClusterKey, Life, Link, MemberChange, MemberFolder, MemberStatus, MembersError, Membership,
    Standing,
};
use tessera_tenancy::{Incarnation, NodeId};
use tokio::net::TcpSocket;

use crate::nodes::{listening, options};

struct Hosts {
    key: Arc<ClusterKey>,
    folder: TempDir,
}

/// A running process.
struct Host {
    link: Link,
    address: String,
    membership: Membership,
}

impl Hosts {
    fn new() -> Self {
        Self {
            key: Arc::new(ClusterKey::generate().unwrap()),
            folder: tempfile::tempdir().unwrap(),
        }
    }

    fn folder_of(&self, node: u64) -> MemberFolder {
        let data_dir = self.folder.path().join(node.to_string());
        std::fs::create_dir_all(&data_dir).unwrap();
        MemberFolder::new(&data_dir)
    }

    fn file(&self, node: u64) -> PathBuf {
        self.folder_of(node).members().to_owned()
    }

    async fn try_start(&self, node: u64, incarnation: u64) -> Result<Host, MembersError> {
        self.start_with_info(node, incarnation, "").await
    }

    async fn start_with_info(
        &self,
        node: u64,
        incarnation: u64,
        info: &str,
    ) -> Result<Host, MembersError> {
        let mut options = options(node, &self.key);
        options.life = Life::new(Incarnation(incarnation), rand::random());
        let (link, address) = listening(options).await;
        let membership =
            Membership::start(&link, self.file(node), &address.to_string(), info.into())?;
        Ok(Host {
            link,
            address: address.to_string(),
            membership,
        })
    }

    async fn start(&self, node: u64, incarnation: u64) -> Host {
        self.try_start(node, incarnation).await.unwrap()
    }

    /// Gives a new node the list of another one, as if it had joined.
    fn join(&self, node: u64, member: u64) {
        std::fs::copy(self.file(member), self.file(node)).unwrap();
    }
}

impl Host {
    /// Waits until the list is as wanted.
    async fn sees(&self, mut wanted: impl FnMut(&[MemberStatus]) -> bool) {
        let mut members = self.membership.members();
        members.wait_for(|members| wanted(members)).await.unwrap();
    }

    async fn is_outdated(&self) {
        let mut outdated = self.membership.outdated();
        outdated.wait_for(Option::is_some).await.unwrap();
    }

    async fn reaches(&self, nodes: &[u64]) {
        self.sees(|members| {
            let reachable = members.iter().filter(|member| member.is_reachable);
            reachable
                .map(|member| member.node.0)
                .eq(nodes.iter().copied())
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_find_each_other_notice_a_death_and_take_a_new_address_over() {
    let hosts = Hosts::new();
    let first = hosts.start(1, 1).await;
    hosts.join(2, 1);
    hosts.join(3, 1);
    let (second, third) = (hosts.start(2, 1).await, hosts.start(3, 1).await);
    for host in [&first, &second, &third] {
        host.reaches(&[1, 2, 3]).await;
    }
    third.link.shutdown().await;
    first.reaches(&[1, 2]).await;
    // It comes back elsewhere. The others learn the address from it.
    let third = hosts.start(3, 2).await;
    for host in [&first, &second, &third] {
        host.reaches(&[1, 2, 3]).await;
    }
    second.membership.set_info(b"new".to_vec());
    first
        .sees(|members| members[1].member.record.info == b"new")
        .await;
    assert!(second.membership.change(NodeId(3), MemberChange::Remove));
    let is_removed = |members: &[MemberStatus]| members[2].member.standing == Standing::Removed;
    first.sees(is_removed).await;
    third.is_outdated().await;
    for host in [first, second, third] {
        host.link.shutdown().await;
    }
}

#[tokio::test]
async fn members_that_all_have_new_addresses_find_each_other_through_one_hint() {
    let hosts = Hosts::new();
    // Each gets the list of the one before it.
    let former_ports = [(); 3].map(|()| TcpSocket::new_v4().unwrap());
    for (node, former) in (1..).zip(&former_ports) {
        if node > 1 {
            hosts.join(node, node - 1);
        }
        // Nobody listens at this port, and nobody else can take it.
        former.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = former.local_addr().unwrap().to_string();
        let link = Link::start(options(node, &hosts.key)).unwrap();
        Membership::start(&link, hosts.file(node), &address, Vec::new()).unwrap();
        link.shutdown().await;
    }
    let moved = [
        hosts.start(1, 2).await,
        hosts.start(2, 2).await,
        hosts.start(3, 2).await,
    ];
    for host in &moved {
        host.membership
            .follow_hints(std::slice::from_ref(&moved[0].address));
    }
    for host in &moved {
        host.reaches(&[1, 2, 3]).await;
    }
    for host in moved {
        host.link.shutdown().await;
    }
}

#[tokio::test]
async fn a_node_with_a_restored_disk_stays_away() {
    let hosts = Hosts::new();
    let first = hosts.start(1, 1).await;
    hosts.join(2, 1);
    let backup = std::fs::read(hosts.file(2)).unwrap();
    let second = hosts.start(2, 5).await;
    first.reaches(&[1, 2]).await;
    second.link.shutdown().await;
    std::fs::write(hosts.file(2), backup).unwrap();
    // It counts the same start again.
    let restored = hosts.start(2, 5).await;
    restored.is_outdated().await;
    // Neither does it get back by starting again and again.
    let refused = hosts.try_start(2, 6).await;
    assert!(matches!(refused, Err(MembersError::Restored)));
    first.link.shutdown().await;
    restored.link.shutdown().await;
}

#[tokio::test]
async fn a_snapshot_of_the_last_run_is_refused_by_a_member_that_has_heard_of_later_writes() {
    let hosts = Hosts::new();
    let first = hosts.start(1, 1).await;
    hosts.join(2, 1);
    let second = hosts.start(2, 5).await;
    first.reaches(&[1, 2]).await;
    let snapshot = std::fs::read(hosts.file(2)).unwrap();
    second.membership.advance_life();
    // An advance wakes no watcher.
    while first.membership.members().borrow()[1]
        .member
        .record
        .life
        .disk_version
        == 5
    {
        tokio::task::yield_now().await;
    }
    assert_ne!(std::fs::read(hosts.file(2)).unwrap(), snapshot);
    second.link.shutdown().await;
    std::fs::write(hosts.file(2), snapshot).unwrap();
    let restored = hosts.start(2, 6).await;
    restored.is_outdated().await;
    first.link.shutdown().await;
    restored.link.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_ephemeral_node_that_a_recovery_has_removed_cannot_rejoin() {
    let hosts = Hosts::new();
    hosts.start(1, 1).await.link.shutdown().await;
    hosts.join(2, 1);
    let ephemeral = hosts.start_with_info(2, 1, r#"{"ephemeral":true}"#);
    let ephemeral = ephemeral.await.unwrap();
    // The stopped node gets a list with both, as if they had run together.
    hosts.join(1, 2);
    let removed = hosts.folder_of(1).remove_lost(|node| node != NodeId(1));
    assert_eq!(removed.unwrap(), [NodeId(2)]);

    let recovered = hosts.start(1, 2).await;
    hosts.join(3, 1);
    let newcomer = hosts.start(3, 1).await;
    for host in [&recovered, &newcomer] {
        let members = host.membership.members().borrow().clone();
        let status = members.iter().find(|status| status.node == NodeId(2));
        let standing = status.map(|status| status.member.standing);
        assert_eq!(standing, Some(Standing::Removed));
    }
    let hints = [recovered.address.clone()];
    ephemeral.membership.follow_hints(&hints);
    ephemeral.is_outdated().await;
    for host in [recovered, newcomer, ephemeral] {
        host.link.shutdown().await;
    }
}
