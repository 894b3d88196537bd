//! This node as a member of a cluster of several nodes.
//!
//! - `member_info`: what members tell each other. `layout` computes the layout from it; `view`: what that means here.
//! - `level` raises the cluster's level. `join_secret`: reads the secret with which this node admits others.
//! - `serving`: tells the others what this node is ready for. `leave`: gives up everything.
//! - `catch_up`: the node is not ready while its replicas are far behind. `silent` removes ephemeral nodes that have died.
//! - `locked_out`: ends a node that has missed a replacement of the key. `quorum`: whom ranges without a quorum wait for.
//! - `threads`: where the link and Raft run. `writes` lets the others notice an older copy of this disk.
//! - `operator` sends requests; `requests` carries them out, if the `rules` allow it. `status` and `tenant_placement`:
//!   what operators see.

mod catch_up;
#[cfg(test)]
mod golden;
mod join_secret;
pub(crate) mod layout;
mod leave;
mod level;
mod locked_out;
mod member_info;
mod operator;
mod quorum;
mod requests;
mod rules;
mod serving;
mod shedding;
mod silent;
mod slow_disk;
mod status;
mod tenant_placement;
mod threads;
mod view;
mod writes;

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use tessera_cluster::{
    FolderError, Handler, JoinError, Link, LinkOptions, MemberChange, MemberFolder, MembersError,
    Membership, Service, TlsError,
};
use tessera_config::Config;
use tessera_frontend::{Frontend, Stores};
use tessera_shard::{
    Engine, IDENTITY_RANDOM_LEN, IdentityError, NodeIdentity, OpenError, Role, StoreKind,
};
use tessera_tenancy::{ClusterId, NodeId, TenantId};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio_util::sync::CancellationToken;

pub(crate) use self::catch_up::{CatchUp, Ports};
use self::locked_out::until_locked_out;
pub use self::member_info::ClusterLevel;
use self::member_info::{MemberInfo, OwnMemberInfo};
pub use self::operator::{OperatorError, join_token, request_cluster};
pub(crate) use self::quorum::Quorums;
pub(crate) use self::requests::OperatorRequests;
use self::serving::Serving;
use self::threads::ClusterThreads;
pub(crate) use self::view::ClusterView;
use crate::acceptance::{Acceptance, Verdict};
use crate::config_gate::ConfigGate;
use crate::load::DevicesLoad;

/// How long the last message of a node that leaves may travel. If it is lost, an operator has to remove the node.
const FAREWELL: Duration = Duration::from_secs(1);

/// How a node belongs to a cluster of several nodes.
#[derive(Debug, Clone)]
pub struct ClusterOptions {
    /// Where the other nodes connect.
    pub listen: SocketAddr,
    /// The address that they use: `HOST:PORT`.
    pub advertise: String,
    /// Where the node finds other members.
    pub join: Option<JoinOptions>,
    /// The file with the secret that this node joins with, and admits others with. It may be missing, and may change.
    pub join_secret_file: Option<PathBuf>,
    /// What the node may do for tenants. At least one.
    pub roles: Vec<Role>,
    /// Whether it joins as a new member at each start, keeps no sessions or messages, and leaves when it is stopped. Its only
    /// role must be [`Role::Devices`].
    pub is_ephemeral: bool,
    /// The only tenant that it stores. `None`: it has its share of all others.
    pub dedicated_to: Option<TenantId>,
    /// Which nodes may fail together with this one. `None`: no other.
    pub zone: Option<tessera_tenancy::Zone>,
    /// The highest level at which the node works. A new cluster begins with it.
    pub level_max: ClusterLevel,
    /// The version of the program, for operators.
    pub version: &'static str,
}

/// How a new node becomes a member, and where a member asks for the addresses of the others.
#[derive(Debug, Clone)]
pub struct JoinOptions {
    /// Members to ask, `HOST:PORT`. One that answers is enough.
    pub through: Vec<String>,
    /// The file with the token. Only a new node needs one.
    pub token_file: Option<PathBuf>,
    /// The advertised addresses of all permanent nodes. The first one begins a cluster if there has never been one.
    pub founders: Vec<String>,
}

/// Why a node cannot be a member of its cluster.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// It was not allowed to join.
    #[error(transparent)]
    Join(#[from] JoinError),
    /// The file with the token cannot be read.
    #[error("{}: {source}", path.display())]
    TokenFile {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// A new node was started without a token.
    #[error(
        "join-token-file is missing: a node with an empty data folder needs it to join. `tessera cluster token` makes a token"
    )]
    NoTokenFile,
    /// The file has no token.
    #[error("{} has no join token: `tessera cluster token` makes one", .0.display())]
    NoToken(PathBuf),
    /// A file of the cluster cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The list of members cannot be used, or says that the node must not come back.
    #[error(transparent)]
    Members(#[from] MembersError),
    /// It has no certificate.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The first ranges were not created.
    #[error(transparent)]
    Ranges(#[from] OpenError),
    /// The port for other nodes could not be opened.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// Which.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// The thread for the connections to other nodes was not started.
    #[error("the thread for the other nodes was not started: {0}")]
    Threads(io::Error),
    /// The system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(getrandom::Error),
    /// It was started without the port for other nodes. Alone it could never answer a device.
    #[error("this node belongs to a cluster of several nodes: start it with --cluster-listen")]
    NotAlone,
    /// Another process is this node, at the given address.
    #[error(
        "this node runs already, at {0}: its data folder is in use by another process, or was copied. Let a new node join with an empty folder"
    )]
    RunsAlready(String),
    /// The node has missed a replacement of the key.
    #[error(
        "the other members have another cluster key: it was replaced after this node was removed, or they have begun a new cluster. Let this node join again with an empty folder and a new token"
    )]
    LockedOut,
    /// The identity of a new node was not stored.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The node has joined with another value of `--dedicated-to`, which is given here.
    #[error("--dedicated-to cannot change: this node has joined {}. Let it leave, and join with an empty data folder", .0.map_or_else(|| "without it".to_owned(), |tenant| format!("for {tenant}")))]
    DedicationChanged(Option<TenantId>),
    /// A running member cannot read what this version writes.
    #[error(
        "member {node} runs Tessera {version} and works at level {} at most, but this version needs level {}. Upgrade the cluster one \
        release at a time, and remove --cluster-level-max. Or stop all nodes before you start this version",
        level_max.0,
        ClusterLevel::FLOOR.0
    )]
    MemberTooOld {
        /// Which.
        node: NodeId,
        /// The version of its program.
        version: String,
        /// Its highest level.
        level_max: ClusterLevel,
    },
    /// The cluster stores formats that this node does not know.
    #[error("the cluster has level {}, and this node works at level {} at most: start a newer version, or raise --cluster-level-max", level.0, level_max.0)]
    LevelTooHigh {
        /// That of the cluster.
        level: ClusterLevel,
        /// That of this node.
        level_max: ClusterLevel,
    },
}

/// This node as a member of a cluster.
#[derive(Debug)]
pub(crate) struct ClusterMember {
    options: ClusterOptions,
    folder: MemberFolder,
    pub(crate) link: Link,
    pub(crate) view: ClusterView,
    pub(crate) membership: Membership,
    info: OwnMemberInfo,
    is_listening: bool,
    probe: slow_disk::DiskProbe,
    pub(crate) threads: ClusterThreads,
}

/// Asks the members to admit a new node. Until its identity is written, it may ask again.
pub(crate) async fn join(
    data_dir: &Path,
    options: &JoinOptions,
) -> Result<ClusterId, ClusterError> {
    let file = options
        .token_file
        .as_ref()
        .ok_or(ClusterError::NoTokenFile)?;
    let text = std::fs::read_to_string(file);
    let text = text.map_err(|source| ClusterError::TokenFile {
        path: file.clone(),
        source,
    })?;
    let token = text
        .parse()
        .map_err(|_| ClusterError::NoToken(file.clone()))?;
    let admission = tessera_cluster::join(&options.through, &token).await?;
    MemberFolder::new(data_dir).store(&admission)?;
    Ok(admission.cluster)
}

/// See [`level::check_may_join`].
pub(crate) fn check_may_join(data_dir: &Path) -> Result<(), ClusterError> {
    level::check_may_join(&MemberFolder::new(data_dir).stored_members()?)
}

/// Stores the identity of a new node, with a random id. Without a `cluster`, it begins a new one.
pub(crate) fn create_identity(
    data_dir: &Path,
    cluster: Option<ClusterId>,
) -> Result<NodeIdentity, ClusterError> {
    let mut random = [0; IDENTITY_RANDOM_LEN];
    getrandom::fill(&mut random).map_err(ClusterError::Random)?;
    if let Some(cluster) = cluster {
        // The last bytes name the cluster.
        let cluster = cluster.as_bytes();
        random[IDENTITY_RANDOM_LEN - cluster.len()..].copy_from_slice(cluster);
    }
    Ok(NodeIdentity::create(data_dir, random)?)
}

/// Forgets that a node began to join a cluster, but never did.
pub(crate) fn forget_joining(data_dir: &Path) -> Result<(), ClusterError> {
    Ok(MemberFolder::new(data_dir).clear()?)
}

impl ClusterMember {
    /// `None`: the node is alone.
    pub(crate) fn start(
        data_dir: &Path,
        options: Option<&ClusterOptions>,
        identity: &NodeIdentity,
    ) -> Result<Option<Self>, ClusterError> {
        let folder = MemberFolder::new(data_dir);
        let Some(options) = options else {
            return match folder.keys()? {
                Some(_keys) => Err(ClusterError::NotAlone),
                None => Ok(None),
            };
        };
        let info = first_member_info(&folder, options, identity.node)?;
        let threads = ClusterThreads::start().map_err(ClusterError::Threads)?;
        let _within = threads.enter();
        let start = getrandom::u64().map_err(ClusterError::Random)?;
        let link = Link::start(LinkOptions {
            node: identity.node,
            cluster: identity.cluster,
            life: folder.next_life(identity.node, identity.incarnation, start)?,
            keys: folder.keys_or_new()?,
        })?;
        // From the stored list, because a node that starts during a cut needs a relay at once.
        link.level().raise(info.level);
        // The members are called before the port is open.
        link.connect_from(options.listen.ip());
        let members = folder.members().to_owned();
        let membership = Membership::start(&link, members, &options.advertise, info.encode())?;
        let (layout, layouts) = watch::channel(Arc::default());
        let level = link.level().clone();
        tokio::spawn(layout::announce(membership.clone(), level, layout));
        Ok(Some(Self {
            options: options.clone(),
            folder,
            view: ClusterView {
                node: identity.node,
                layouts,
                relay: link.relay().clone(),
                frames_sent: link.frames_sent(),
                draining: CancellationToken::new(),
                is_quarantined: Arc::default(),
            },
            info: OwnMemberInfo::new(info, membership.clone()),
            is_listening: false,
            probe: slow_disk::DiskProbe::new(data_dir),
            link,
            membership,
            threads,
        }))
    }

    /// See [`level::raise_to_floor`]. Call it before the engine opens, so that a refused node can go back to its former version.
    pub(crate) async fn raise_to_floor(&mut self) -> Result<(), ClusterError> {
        if self.info.get().level >= ClusterLevel::FLOOR {
            return Ok(());
        }
        // After all nodes were stopped, the others ask this one too.
        self.threads.host(self.listen()).await?;
        self.is_listening = true;
        level::raise_to_floor(&self.membership, &self.info, level::MAJORITY_WAIT_MAX).await
    }

    /// Lets the engine answer other nodes, and says where its replicas go. Creates the first ranges if this node is the
    /// only member.
    pub(crate) async fn open(&self, engine: &Engine, ranges: usize) -> Result<(), ClusterError> {
        let runtime = Handle::current();
        self.link
            .serve(Service::Engine, runtime, handler_of(engine));
        // Whoever has heard of another member gets the ranges from it. Two sets of ranges could never become one.
        let is_first = self.membership.members().borrow().len() == 1;
        if is_first {
            for kind in [StoreKind::Dist, StoreKind::Inbox, StoreKind::Retain] {
                match engine.init_store(kind, ranges, &[self.view.node]).await {
                    Ok(()) | Err(OpenError::HasRanges { .. }) => {}
                    Err(error) => return Err(error.into()),
                }
            }
        }
        engine.keep_placed(self.view.layouts.clone());
        let info = self.info.clone();
        let announce = move |new| info.change(|info| info.reassignments = new);
        engine.rebalance(self.view.layouts.clone(), Box::new(announce));
        tokio::spawn(writes::announce(
            engine.downgrade(),
            self.membership.clone(),
        ));
        // Nobody joins before there are ranges.
        match self.is_listening {
            true => Ok(()),
            false => self.listen().await,
        }
    }

    async fn listen(&self) -> Result<(), ClusterError> {
        let address = self.options.listen;
        let listener = TcpListener::bind(address).await;
        let listener = listener.map_err(|source| ClusterError::Listen { address, source })?;
        if let Some(file) = self.options.join_secret_file.clone() {
            tokio::spawn(join_secret::keep_reading(file, self.link.clone()));
        }
        self.link.listen(listener);
        self.link.check_address(self.options.advertise.clone());
        if let Some(join) = &self.options.join {
            self.membership.follow_hints(&join.through);
        }
        Ok(())
    }

    /// Lets the front end work with those of other nodes, and this node answer operators. The future has to run for as
    /// long as the node serves.
    pub(crate) fn serve(
        &self,
        (engine, stores, config): (Engine, Stores, Config),
        frontend: &Frontend,
        (acceptance, gate): (Acceptance, ConfigGate),
        load: DevicesLoad,
    ) -> (ServingMember, impl Future<Output = ()> + Send + use<>) {
        let (view, info) = (self.view.clone(), self.info.clone());
        let (admitting, admitted_by) = (view.clone(), gate.clone());
        frontend.admit_while(move || admitted_by.is_open() && admitting.admits_devices());
        let removing =
            silent::remove_silent(view.clone(), stores.dist.clone(), self.membership.clone());
        let raising = level::raise_when_due(self.membership.members(), info.clone());
        let serving = Serving {
            withdrawn: CancellationToken::new(),
            probe: self.probe.clone(),
            view,
            info,
            engine,
            stores,
            config,
            frontend: frontend.clone(),
            acceptance,
            gate,
            load,
        };
        let requests = Arc::new(OperatorRequests {
            link: self.link.clone(),
            membership: self.membership.clone(),
            folder: self.folder.clone(),
            serving: serving.clone(),
            replacing_key: Semaphore::new(1),
            changing_keys: parking_lot::Mutex::default(),
        });
        let frontend = frontend.clone();
        let handler: Handler = Arc::new(move |_from, request| {
            let frontend = frontend.clone();
            async move { frontend.handle_peer(request).await }.boxed()
        });
        let runtimes = tessera_cluster::Runtimes {
            usual: Handle::current(),
            urgent: self.threads.handle(),
            is_urgent: Frontend::is_urgent,
        };
        self.link.serve(Service::Frontend, runtimes, handler);
        let shedding = shedding::shed_connections(Arc::clone(&requests));
        let member = ServingMember {
            requests: Arc::clone(&requests),
            level_max: self.options.level_max,
        };
        let handler: Handler = Arc::new(move |_from, request| {
            let requests = Arc::clone(&requests);
            async move { requests.handle_encoded(&request).await }.boxed()
        });
        self.link
            .serve(Service::Operators, Handle::current(), handler);
        (
            member,
            futures_util::future::join4(serving.run(), removing, shedding, raising).map(drop),
        )
    }

    /// Returns when the other members will never talk to this node again.
    pub(crate) async fn until_excluded(&self, acceptance: &Acceptance) -> ClusterError {
        until_excluded(&self.link, &self.membership, || is_refused(acceptance)).await
    }

    /// A function that returns the members whose clocks count. Ephemeral ones do not, because there may be many with the same
    /// wrong clock.
    pub(crate) fn timekeeping_members(&self) -> impl Fn() -> Vec<NodeId> + Send + Sync + use<> {
        let members = self.membership.members();
        move || {
            rules::present(&members.borrow())
                .filter(|status| !status.member.is_ephemeral())
                .map(|status| status.node)
                .collect()
        }
    }

    /// Tells the others that this node never comes back, and closes the connections to them.
    pub(crate) async fn leave(&self) {
        self.membership.change(self.view.node, MemberChange::Remove);
        tokio::time::sleep(FAREWELL).await;
        self.link.shutdown().await;
    }
}

/// A member whose front end runs.
#[derive(Debug)]
pub(crate) struct ServingMember {
    pub(crate) requests: Arc<OperatorRequests>,
    level_max: ClusterLevel,
}

impl ServingMember {
    /// Returns when the node should open its ports for devices.
    pub(crate) async fn until_ready(&self) {
        self.requests.serving.until_ready().await;
    }

    /// The first step of a planned stop: the other nodes take over what this one leads.
    pub(crate) async fn withdraw(&self) {
        self.requests.serving.withdraw().await;
    }

    /// Begins to leave the cluster, if this node has devices. [`until_over`](Self::until_over) returns when they are gone.
    pub(crate) fn leave_if_busy(&self) -> bool {
        let serving = &self.requests.serving;
        leave::has_work(serving)
            && self
                .requests
                .membership
                .change(serving.view.node, MemberChange::Leave)
    }

    /// Returns when the node has left its cluster, as an operator has requested, or must not go on. Cancels `ports` when it
    /// takes no more devices.
    pub(crate) async fn until_over(
        &self,
        leave_notice: Duration,
        ports: &CancellationToken,
    ) -> Result<(), ClusterError> {
        let (membership, level_max) = (&self.requests.membership, self.level_max);
        let (acceptance, mut members) = (&self.requests.serving.acceptance, membership.members());
        let too_high = members.wait_for(|members| layout::level_of(members) > level_max);
        let too_high = too_high.map(|members| members.map(|members| layout::level_of(&members)));
        tokio::select! {
            () = leave::until_left(&self.requests.serving, membership, leave_notice, ports) => Ok(()),
            error = until_excluded(&self.requests.link, membership, || is_refused(acceptance)) => Err(error),
            Ok(level) = too_high => Err(ClusterError::LevelTooHigh { level, level_max }),
        }
    }
}

async fn until_excluded(
    link: &Link,
    membership: &Membership,
    cannot_serve: impl Fn() -> bool + Send,
) -> ClusterError {
    let mut outdated = membership.outdated();
    tokio::select! {
        Some(why) = outdated.wait_for(Option::is_some).map(|why| *why.ok()?) => MembersError::from(why).into(),
        () = until_locked_out(link, membership, cannot_serve) => ClusterError::LockedOut,
    }
}

fn is_refused(acceptance: &Acceptance) -> bool {
    matches!(acceptance.verdict(), Verdict::Refused(_))
}

/// What a node says about itself when it starts.
fn first_member_info(
    folder: &MemberFolder,
    options: &ClusterOptions,
    node: NodeId,
) -> Result<MemberInfo, ClusterError> {
    let (stored, level_max) = (folder.stored_members()?, options.level_max);
    let level =
        member_info::highest_level(stored.iter().map(|(_, member)| member)).unwrap_or(level_max);
    if level > level_max {
        return Err(ClusterError::LevelTooHigh { level, level_max });
    }
    let former = stored.iter().find(|(member, _)| *member == node);
    let former = former.map(|(_, member)| MemberInfo::of(member));
    // The other nodes know from this member which tenants have ranges of their own.
    if let Some(former) = former
        .as_ref()
        .filter(|former| former.dedicated_to != options.dedicated_to)
    {
        return Err(ClusterError::DedicationChanged(former.dedicated_to));
    }
    Ok(MemberInfo {
        is_ephemeral: options.is_ephemeral,
        remote_stores: StoreKind::ALL.to_vec(),
        version: options.version.to_owned(),
        level,
        level_max,
        hours_at_level_max: former
            .as_ref()
            .filter(|former| former.level_max == level_max)
            .and_then(|former| former.hours_at_level_max),
        roles: Role::ALL
            .into_iter()
            .filter(|role| options.roles.contains(role))
            .collect(),
        zone: options.zone.clone(),
        dedicated_to: options.dedicated_to,
        reassignments: former
            .map(|former| former.reassignments)
            .unwrap_or_default(),
        ..MemberInfo::default()
    })
}

fn handler_of(engine: &Engine) -> Handler {
    let engine = engine.downgrade();
    Arc::new(move |from, request| {
        let engine = engine.upgrade();
        async move {
            match engine {
                Some(engine) => engine.handle_request(from, request).await,
                None => Bytes::new(),
            }
        }
        .boxed()
    })
}
