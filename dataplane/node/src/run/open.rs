//! Opens what a node has on its disk, and joins its cluster.

use tessera_cluster::Link;
use tessera_config::Config;
use tessera_frontend::Stores;
use tessera_shard::{
    ClusterClock, DamageMonitor, Engine, EngineOptions, NodeIdentity, check_log_exists,
    release_reserve,
};
use tracing::info;

use super::config_file;
use crate::acceptance::{Acceptance, Verdict};
use crate::cluster::ClusterMember;
use crate::copies::Copier;
use crate::data_folder::{CONFIG_FILE, shards_folder};
use crate::error::NodeError;
use crate::options::NodeOptions;
use crate::{clock, identity, repair};

/// A node whose data is open.
pub(super) struct Node {
    pub(super) identity: NodeIdentity,
    pub(super) engine: Engine,
    pub(super) config: Config,
    pub(super) config_damage: DamageMonitor,
    /// `None`: the configuration has all tenants.
    pub(super) copier: Option<Copier>,
    pub(super) stores: Stores,
    pub(super) clock: ClusterClock,
    /// `None`: the node is alone.
    pub(super) member: Option<ClusterMember>,
    pub(super) acceptance: Acceptance,
}

impl Node {
    pub(super) async fn open(
        options: &NodeOptions,
        damage: &DamageMonitor,
    ) -> Result<Self, NodeError> {
        let shards = shards_folder(&options.data_dir);
        // Frees some room: on a full disk the identity could not be written.
        release_reserve(&shards).map_err(not_opened)?;
        repair::finish_setting_aside(&options.data_dir).map_err(not_opened)?;
        let identity = identity::open(options).await?;
        let clock = clock::open(&options.data_dir);
        info!(node = %identity.node, cluster = %identity.cluster,
            incarnation = %identity.incarnation, server_key = ?options.server_key.short_fingerprints(),
            push_key = ?options.push_key.short_fingerprints(), "opening");
        let mut member =
            ClusterMember::start(&options.data_dir, options.cluster.as_ref(), &identity)?;
        if let Some(member) = &mut member {
            member.raise_to_floor().await?;
        }
        let link = member.as_ref().map(|member| &member.link);
        let engine = open_engine(options, damage, identity, &clock, link)?;
        let stores = if let Some(member) = &member {
            let opening = async {
                member.open(&engine, options.initial_ranges).await?;
                Stores::open(&engine, options.initial_ranges)
                    .await
                    .map_err(not_opened)
            };
            member.threads.host(opening).await?
        } else {
            Stores::open(&engine, options.initial_ranges)
                .await
                .map_err(not_opened)?
        };
        match &member {
            Some(member) => engine.keep_time(member.timekeeping_members()),
            None => engine.keep_time(Vec::new),
        }
        engine.keep_scrubbing();
        let (config, config_damage) = config_file::open(&engine, &options.data_dir)?;
        let copier = member
            .as_ref()
            .filter(|_| options.is_ephemeral())
            .map(|member| {
                Copier::new(
                    identity.node,
                    config.clone(),
                    member.link.clone(),
                    member.view.clone(),
                )
            });
        Ok(Self {
            identity,
            engine,
            config,
            config_damage,
            copier,
            stores,
            clock,
            member,
            acceptance: Acceptance::new(Verdict::Pending),
        })
    }
}

fn open_engine(
    node: &NodeOptions,
    damage: &DamageMonitor,
    identity: NodeIdentity,
    clock: &ClusterClock,
    link: Option<&Link>,
) -> Result<Engine, NodeError> {
    let folder = shards_folder(&node.data_dir);
    if node.data_dir.join(CONFIG_FILE).exists() {
        check_log_exists(&folder)
            .inspect_err(|error| error.report_to(damage))
            .map_err(not_opened)?;
    }
    let mut options = EngineOptions::new(
        folder,
        identity.node,
        identity.cluster,
        identity.incarnation,
        clock.time(),
    )
    .with_cluster_clock(clock);
    options.has_reserve = true;
    options.has_power_loss_protection = node.has_power_loss_protection;
    options.state_cache_bytes = node.cache_bytes;
    options.log_cache_bytes = node.cache_bytes.saturating_mul(2);
    options.damage = damage.clone();
    if let Some(link) = link {
        options.level = link.level().clone();
        options.transport = Some(link.transport());
    }
    Engine::open(options).map_err(not_opened)
}

pub(super) fn not_opened(error: impl std::fmt::Display) -> NodeError {
    NodeError::Open(error.to_string())
}
