//! Joins a cluster with the join secret, or begins the first one.
//!
//! An empty data folder must never begin a second cluster. Silence proves nothing, so two witnesses have to speak: all other
//! founders say that they are empty, and the control plane says that it has never known a node. The first holds if the
//! database is new, and the second if all disks are lost. Only the first founder asks them, so no two nodes begin.

use std::convert::Infallible;
use std::io;
use std::path::Path;
use std::time::Duration;

use futures_util::future::join_all;
use tessera_cluster::{Admission, Found, JoinSecret, MemberFolder};
use tessera_tenancy::ClusterId;
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};
use tracing::warn;

use crate::cluster::{self, ClusterError, ClusterOptions, JoinOptions};
use crate::control_plane::ControlPlane;
use crate::data_folder::{CONFIG_FILE, shards_folder};

/// An operator creates this file in the empty data folder of the first founder, so that only the other founders are asked.
/// It is on the disk, so that it ends with that disk, and cannot stay in a configuration.
const PERMISSION_FILE: &str = "init-cluster";
/// A shorter list may be what is left of a larger cluster, whose other disks nobody would ask for.
const FOUNDERS_MIN: usize = 3;
const ASK_EVERY: Duration = Duration::from_millis(500);
/// Callers are answered one after the other.
const ANSWER_WITHIN: Duration = Duration::from_millis(500);
const ADMITTED_WITHIN: Duration = Duration::from_secs(10);

/// A node without an identity, which has the option of a join secret.
pub(crate) struct Newcomer<'a> {
    pub(crate) data_dir: &'a Path,
    pub(crate) member: &'a ClusterOptions,
    pub(crate) join: &'a JoinOptions,
    pub(crate) secret_file: &'a Path,
    pub(crate) control_plane: ControlPlane,
}

enum Step {
    Join(Admission),
    JoinWithToken,
    Begin,
}

impl Newcomer<'_> {
    /// Waits until a member admits the node. `None`: it is to begin a cluster.
    pub(crate) async fn join_or_begin(&self) -> Result<Option<ClusterId>, ClusterError> {
        let step = tokio::select! {
            step = self.until_step() => step,
            Err(error) = self.answer_founder() => return Err(error),
        };
        remove_permission(self.data_dir);
        match step {
            Step::Join(admission) => {
                MemberFolder::new(self.data_dir).store(&admission)?;
                Ok(Some(admission.cluster))
            }
            Step::JoinWithToken => cluster::join(self.data_dir, self.join).await.map(Some),
            Step::Begin => {
                warn!("all founders are empty, so this node begins a new cluster");
                Ok(None)
            }
        }
    }

    async fn until_step(&self) -> Step {
        let mut logged = String::new();
        loop {
            match self.step().await {
                Ok(step) => return step,
                Err(why) if why == logged => {}
                Err(why) => {
                    warn!("this node has no data, and waits to join a cluster: {why}");
                    logged = why;
                }
            }
            sleep(ASK_EVERY).await;
        }
    }

    /// The error says what the node waits for.
    async fn step(&self) -> Result<Step, String> {
        let has_token = || self.join.token_file.as_deref().is_some_and(Path::exists);
        let secret = match JoinSecret::read(self.secret_file) {
            Ok(secret) => secret,
            Err(error) if error.kind() == io::ErrorKind::NotFound && has_token() => {
                return Ok(Step::JoinWithToken);
            }
            Err(error) => return Err(format!("{}: {error}", self.secret_file.display())),
        };
        let others = self.others();
        let found = join_all(others.iter().map(|address| secret.ask(address))).await;
        let (mut obstacles, mut doubts) = (Vec::new(), Vec::new());
        for (address, found) in others.into_iter().zip(found) {
            match found {
                Ok(Found::Member(token)) => {
                    let joining = tessera_cluster::join(std::slice::from_ref(address), &token);
                    match timeout(ADMITTED_WITHIN, joining).await {
                        Ok(Ok(admission)) => return Ok(Step::Join(admission)),
                        Ok(Err(_)) | Err(_) => {
                            obstacles.push(format!("{address} does not admit it"));
                        }
                    }
                }
                Ok(Found::Empty) => {}
                // `--join` may name nodes that do not exist yet.
                Err(error) if self.is_first() && !self.join.founders.contains(address) => {
                    doubts.push(format!("{address}: {error}"));
                }
                Err(error) => obstacles.push(format!("{address}: {error}")),
            }
        }
        if !obstacles.is_empty() {
            return Err(obstacles.join("; "));
        }
        self.may_begin(&doubts).await.map(|()| Step::Begin)
    }

    fn is_first(&self) -> bool {
        self.join.founders.first() == Some(&self.member.advertise)
    }

    fn others(&self) -> Vec<&String> {
        let mut others = Vec::from_iter(self.join.founders.iter().chain(&self.join.through));
        others.retain(|address| **address != self.member.advertise);
        others.sort();
        others.dedup();
        others
    }

    /// All other founders have just said that they are empty. `doubts` names the further addresses that have not.
    async fn may_begin(&self, doubts: &[String]) -> Result<(), String> {
        if !self.is_first() {
            return Err(
                "the other nodes are empty too, and only the first founder begins one".to_owned(),
            );
        }
        if !self.is_empty() {
            return Err("its data folder has remains of a member, so it begins none".to_owned());
        }
        let permission = self.data_dir.join(PERMISSION_FILE);
        if permission.exists() {
            return Ok(());
        }
        let doubt = if self.join.founders.len() < FOUNDERS_MIN {
            format!("fewer than {FOUNDERS_MIN} founders begin none by themselves")
        } else if !doubts.is_empty() {
            doubts.join("; ")
        } else {
            match self.control_plane.knows_nodes().await {
                Ok(false) => return Ok(()),
                Ok(true) => "all founders are empty, but the control plane knows a former cluster"
                    .to_owned(),
                Err(error) => {
                    return Err(format!(
                        "the control plane has not said whether one exists: {error}"
                    ));
                }
            }
        };
        Err(format!(
            "{doubt}. To begin a new cluster without any former data, create the file {}",
            permission.display()
        ))
    }

    /// A folder that has lost only its identity is not.
    fn is_empty(&self) -> bool {
        let folder = MemberFolder::new(self.data_dir);
        let remains = [
            folder.members().to_owned(),
            shards_folder(self.data_dir),
            self.data_dir.join(CONFIG_FILE),
        ];
        matches!(folder.keys(), Ok(None))
            && (remains.iter()).all(|path| matches!(path.try_exists(), Ok(false)))
    }

    /// Says that this node is empty, until it is dropped.
    async fn answer_founder(&self) -> Result<Infallible, ClusterError> {
        if self.join.founders.is_empty() || !self.is_empty() {
            return std::future::pending().await;
        }
        let address = self.member.listen;
        let listener = TcpListener::bind(address).await;
        let listener = listener.map_err(|source| ClusterError::Listen { address, source })?;
        loop {
            match (listener.accept().await, JoinSecret::read(self.secret_file)) {
                (Ok((stream, _)), Ok(secret)) => {
                    let answering = secret.answer_as_empty(stream, &self.member.advertise);
                    // The caller asks again.
                    drop(timeout(ANSWER_WITHIN, answering).await);
                }
                (Ok(_), Err(_)) => {}
                (Err(_), _) => sleep(ASK_EVERY).await,
            }
        }
    }
}

/// A permission counts for one beginning.
fn remove_permission(data_dir: &Path) {
    // Mostly there is none.
    drop(std::fs::remove_file(data_dir.join(PERMISSION_FILE)));
}
