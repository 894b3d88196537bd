//! New nodes join a cluster with a token.

use std::time::Duration;

use tempfile::TempDir;
use tessera_cluster::{
    Found, JoinError, JoinSecret, JoinToken, Life, Link, LinkOptions, MemberFolder, Membership,
    join,
};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};
use tokio::net::TcpListener;

const CLUSTER: ClusterId = ClusterId::from_bytes([4; 16]);
const HOUR: Duration = Duration::from_hours(1);

struct Member {
    link: Link,
    membership: Membership,
    address: String,
    folder: MemberFolder,
    _data_dir: TempDir,
}

impl Member {
    /// Founds a cluster.
    async fn first() -> Self {
        let (data_dir, folder) = new_folder();
        Self::start(data_dir, folder, CLUSTER, 1).await
    }

    async fn start(data_dir: TempDir, folder: MemberFolder, cluster: ClusterId, node: u64) -> Self {
        let options = LinkOptions {
            node: NodeId(node),
            cluster,
            life: Life::new(Incarnation(1), node),
            keys: folder.keys_or_new().unwrap(),
        };
        let link = Link::start(options).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        link.listen(listener);
        let membership =
            Membership::start(&link, folder.members().to_owned(), &address, Vec::new()).unwrap();
        Self {
            link,
            membership,
            address,
            folder,
            _data_dir: data_dir,
        }
    }

    fn token(&self, valid_for: Duration) -> JoinToken {
        JoinToken::new(self.folder.keys().unwrap().unwrap().used(), valid_for).unwrap()
    }

    async fn reaches(&self, nodes: usize) {
        let mut members = self.membership.members();
        let reached = members.wait_for(|members| {
            members.iter().filter(|member| member.is_reachable).count() == nodes
        });
        reached.await.unwrap();
    }
}

fn new_folder() -> (TempDir, MemberFolder) {
    let data_dir = tempfile::tempdir().unwrap();
    let folder = MemberFolder::new(data_dir.path());
    (data_dir, folder)
}

#[tokio::test]
async fn nodes_join_through_any_member_with_a_token() {
    let mut members = vec![Member::first().await];
    for node in 2..=3 {
        // Each joins through the one before it, with a token that the first one has made.
        let token = members[0].token(HOUR);
        let through = members[members.len() - 1].address.clone();
        let admission = join(&[through], &token).await.unwrap();
        assert_eq!(admission.cluster, CLUSTER);
        let (data_dir, folder) = new_folder();
        folder.store(&admission).unwrap();
        members.push(Member::start(data_dir, folder, admission.cluster, node).await);
    }
    for member in &members {
        member.reaches(3).await;
    }
    for member in members {
        member.link.shutdown().await;
    }
}

#[tokio::test]
async fn a_token_that_has_ended_or_is_for_another_cluster_lets_nobody_in() {
    let (member, other) = (Member::first().await, Member::first().await);
    let addresses = [member.address.clone()];
    let refused = join(&addresses, &member.token(Duration::ZERO)).await;
    assert!(matches!(refused, Err(JoinError::Refused(_))), "{refused:?}");
    let refused = join(&addresses, &other.token(HOUR)).await;
    assert!(
        matches!(refused, Err(JoinError::OtherCluster(_))),
        "{refused:?}"
    );
    for member in [member, other] {
        member.link.shutdown().await;
    }
}

#[tokio::test]
async fn a_join_secret_admits_until_it_is_changed() {
    let [former, present] = ["a", "b"].map(|letter| {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, letter.repeat(32)).unwrap();
        JoinSecret::read(file.path()).unwrap()
    });
    let member = Member::first().await;
    let addresses = [member.address.clone()];
    let refusal = async || former.ask(&member.address).await.unwrap_err().to_string();
    assert_eq!(refusal().await, "it has no join secret");

    member.link.set_join_secret(Some(former.clone()));
    let Ok(Found::Member(token)) = former.ask(&member.address).await else {
        panic!("no member was found");
    };
    assert_eq!(join(&addresses, &token).await.unwrap().cluster, CLUSTER);

    member.link.set_join_secret(Some(present));
    assert!(refusal().await.contains("another join secret"));
    let refused = join(&addresses, &token).await;
    assert!(matches!(refused, Err(JoinError::Refused(_))), "{refused:?}");
    member.link.shutdown().await;
}
