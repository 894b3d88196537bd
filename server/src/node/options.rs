//! Checks a node's configuration, reads the keys that it names, and makes the node's options of it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use tessera_node::{
    Carrier, CertificateFiles, ClusterLevel, ClusterOptions, EgressOptions, JoinOptions, ListenOn,
    NodeOptions, PolicyDelays, Role,
};
use tessera_tenancy::TenantId;

use crate::dev::TenantNames;
use crate::node_file::{ClientCertificatesTable, ListenerTable, NodeFile, Text};
use crate::process::read_key;

pub(super) fn node_options(config: NodeFile, version: &'static str) -> anyhow::Result<NodeOptions> {
    let cluster = cluster_options(&config, version)?;
    let data_dir = required(config.data_dir, "data-dir")?;
    let certificates = match (config.tls_certificate_file, config.tls_key_file) {
        (None, None) => Vec::new(),
        (chain, key) => vec![CertificateFiles {
            chain: required(chain, "tls-certificate-file")?,
            key: required(key, "tls-key-file")?,
        }],
    };
    let push_key_file = required(config.push_key_file, "push-key-file")?;
    let server_key_file = required(config.server_key_file, "server-key-file")?;
    let plain = config.mqtt_listen.map(|Text(address)| {
        let carrier = Carrier::Tcp;
        Text(ListenOn { carrier, address })
    });
    let without_table = plain.into_iter().chain(config.listen);
    let asks = config.ask_client_certificates == Some(true);
    let without_table = without_table.map(|on| ListenerTable {
        client_certificates: match on.0.carrier {
            Carrier::Tls if asks => ClientCertificatesTable::Optional,
            Carrier::Tls | Carrier::Tcp | Carrier::WebSocket | Carrier::SecureWebSocket => {
                ClientCertificatesTable::Off
            }
        },
        on,
        certificates: Vec::new(),
        proxies: Vec::new(),
        server_name: None,
        session_tickets: None,
        http_messages: None,
    });
    let tables = without_table
        .chain(config.listener)
        .map(|table| ListenerTable {
            http_messages: table.http_messages.or(config.http_messages),
            ..table
        });
    let mut listeners: Vec<_> = tables.map(|table| table.options(&certificates)).collect();
    for listener in &mut listeners {
        (listener.certificate_directory).clone_from(&config.tls_certificate_dir);
    }
    if let Some(key_file) = &config.dev_ca_key_file {
        let issuer = Arc::new(TenantNames::read(key_file)?);
        for listener in &mut listeners {
            listener.issuer = Some(Arc::clone(&issuer) as _);
        }
    }
    Ok(NodeOptions {
        data_dir,
        has_power_loss_protection: config.power_loss_protection == Some(true),
        cache_bytes: cache_bytes(config.cache_mib)?,
        listeners,
        device_domain: config.device_domain,
        egress: EgressOptions {
            networks: config
                .egress_allow
                .iter()
                .map(|network| network.0)
                .collect(),
            ca_file: config.egress_ca_file,
        },
        tenant_settings: config.tenant_settings.unwrap_or_default().source(),
        admin_listen: required(config.admin_listen, "admin-listen")?.0,
        control_url: required(config.control_url, "control-url")?,
        control_ca_file: config.control_ca_file,
        push_key: read_key(&push_key_file)?,
        server_key: read_key(&server_key_file)?,
        cluster,
        init_cluster: config.init_cluster.unwrap_or_default(),
        initial_ranges: required(config.initial_ranges, "initial-ranges")?,
        usage_interval: usage_interval(config.usage_interval_seconds)?,
        delays: PolicyDelays::DEFAULT,
    })
}

fn cache_bytes(mib: Option<usize>) -> anyhow::Result<usize> {
    let mib = required(mib, "cache-mib")?;
    ensure!(
        (1..=4_096).contains(&mib),
        "cache-mib must be from 1 to 4096; is {mib}"
    );
    Ok(mib.saturating_mul(1024 * 1024))
}

fn usage_interval(seconds: Option<u64>) -> anyhow::Result<Duration> {
    let seconds = required(seconds, "usage-interval-seconds")?;
    ensure!(
        (1..=60).contains(&seconds),
        "usage-interval-seconds must be from 1 to 60; is {seconds}"
    );
    Ok(Duration::from_secs(seconds))
}

fn cluster_options(
    config: &NodeFile,
    version: &'static str,
) -> anyhow::Result<Option<ClusterOptions>> {
    let is_ephemeral = config.ephemeral == Some(true);
    if is_ephemeral {
        check_ephemeral(config)?;
    }
    if let Some(tenant) = config.dedicated_to {
        check_dedicated(config, tenant)?;
    }
    let Some(Text(listen)) = config.cluster_listen else {
        ensure!(
            config.join.is_empty(),
            "to join a cluster, a node needs --cluster-listen"
        );
        ensure!(
            config.roles.is_empty(),
            "a node without --cluster-listen is alone, and has all roles"
        );
        return Ok(None);
    };
    let advertise = match &config.cluster_advertise {
        Some(address) => address.clone(),
        None if listen.ip().is_unspecified() => bail!(
            "with --cluster-listen {listen}, other nodes need --cluster-advertise to reach this one"
        ),
        None => listen.to_string(),
    };
    let join = match (&config.join[..], &config.join_token_file) {
        ([], _) => None,
        (_, _) if config.init_cluster == Some(true) => {
            bail!("a node either begins a new cluster (init-cluster) or joins one (join)")
        }
        (through, token_file) => Some(JoinOptions {
            through: through.to_vec(),
            token_file: token_file.clone(),
            founders: config.founders.clone(),
        }),
    };
    if !config.founders.is_empty() {
        check_founders(config, &advertise)?;
    }
    let level_max = level_max(config)?;
    let roles = match &config.roles[..] {
        [] if is_ephemeral => &[Role::Devices][..],
        [] => &Role::ALL,
        roles => roles,
    };
    Ok(Some(ClusterOptions {
        listen,
        advertise,
        join,
        join_secret_file: config.join_secret_file.clone(),
        roles: roles.to_vec(),
        is_ephemeral,
        zone: config.zone.clone(),
        dedicated_to: config.dedicated_to,
        level_max,
        version,
    }))
}

fn check_founders(config: &NodeFile, advertise: &str) -> anyhow::Result<()> {
    ensure!(
        !config.join.is_empty() && config.join_secret_file.is_some(),
        "--founders needs --join and --join-secret-file"
    );
    let is_common = config.ephemeral != Some(true) && config.dedicated_to.is_none();
    ensure!(
        is_common
            || config
                .founders
                .first()
                .is_none_or(|first| first != advertise),
        "the first of --founders may begin a cluster, so it cannot be ephemeral or dedicated"
    );
    let distinct = BTreeSet::from_iter(&config.founders);
    ensure!(
        distinct.len() == config.founders.len(),
        "--founders has an address twice"
    );
    Ok(())
}

fn check_ephemeral(config: &NodeFile) -> anyhow::Result<()> {
    ensure!(
        !config.join.is_empty()
            && (config.join_token_file.is_some() || config.join_secret_file.is_some()),
        "an ephemeral node joins at each start, so it needs --join and --join-token-file, or --join-secret-file"
    );
    ensure!(
        config.roles.iter().all(|role| *role == Role::Devices),
        "an ephemeral node can have only the role devices"
    );
    Ok(())
}

fn check_dedicated(config: &NodeFile, tenant: TenantId) -> anyhow::Result<()> {
    ensure!(
        !tenant.is_spread(),
        "{tenant} is spread over all common nodes, so it cannot have dedicated ones"
    );
    ensure!(
        config.ephemeral != Some(true),
        "an ephemeral node serves all tenants, so it cannot be dedicated to one"
    );
    ensure!(
        config.cluster_listen.is_some() && config.init_cluster != Some(true),
        "a dedicated node joins a cluster of common nodes, so it needs --cluster-listen, and no --init-cluster"
    );
    Ok(())
}

fn required<T>(value: Option<T>, name: &str) -> anyhow::Result<T> {
    value.with_context(|| format!("{name} is missing: add it to the file, or give --{name}"))
}

/// The highest level at which the node works.
pub(super) fn level_max(config: &NodeFile) -> anyhow::Result<ClusterLevel> {
    let level_max = config
        .cluster_level_max
        .map_or(ClusterLevel::LATEST, ClusterLevel);
    ensure!(
        level_max >= ClusterLevel::FLOOR,
        "cluster-level-max is {}, but this version writes no level below {}. Remove the option; older data takes that level as it opens",
        level_max.0,
        ClusterLevel::FLOOR.0
    );
    ensure!(
        level_max <= ClusterLevel::LATEST,
        "cluster-level-max is {}, but this version knows no level above {}",
        level_max.0,
        ClusterLevel::LATEST.0
    );
    Ok(level_max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_caches_is_in_mebibytes_and_bounded() {
        assert_eq!(cache_bytes(Some(1)).unwrap(), 1_048_576);
        for mib in [0, 4_097] {
            let error = cache_bytes(Some(mib)).unwrap_err().to_string();
            assert_eq!(error, format!("cache-mib must be from 1 to 4096; is {mib}"));
        }
    }
}
