//! `tessera node`: its options come from the command line and from a file.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};
use tessera_node::{
    Carrier, CertificateFiles, ClusterLevel, ClusterOptions, EgressOptions, IpNet, JoinOptions,
    ListenOn, NodeOptions, Role,
};
use tessera_tenancy::TenantId;

use crate::dev::TenantNames;
use crate::node_file::{ClientCertificatesTable, ListenerTable, NodeFile, Text, network};
use crate::process::{ProcessArgs, notify_ready, read_key};

/// Stands below the options in the help.
pub(crate) const FILE_HELP: &str = r#"A file for --config, with a port that uses everything there is:

data-dir = "/var/lib/tessera"
# Limits and settings of tenants that hold instead of the control plane's. From a file: { from = "file", file = "tenants.json" }.
tenant-settings = { from = "webhook", url = "https://settings.example.com", secret-file = "settings.secret" }

[[listener]]
on = "mqtts://0.0.0.0:8883"
# Chosen by the server name that the client asks for. Without any: --tls-certificate-file.
certificates = [{ certificate-file = "mqtt.pem", key-file = "mqtt.key" }]
# "off", "optional" (the tenant's authorities decide at login) or "required".
client-certificates = { demand = "required", ca-file = "ca.pem", revocation-files = ["revoked.pem"] }
# These addresses must name the device: in a header of the PROXY protocol or, for HTTP, in X-Forwarded-For.
proxies = ["10.0.0.0/8"]
# false: no device gets a TLS session ticket.
session-tickets = true
# false: this port takes no messages over HTTP. Without it: --http-messages.
http-messages = true"#;

/// The options as the command line has them.
#[derive(Debug, clap::Args)]
#[command(after_long_help = FILE_HELP)]
struct Flags {
    /// Reads options from a file (TOML). Its keys are the names of these options, and each [[listener]] in it is a port
    /// for devices. An option of the command line comes before the file's.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Prints the options that hold, as such a file, and ends.
    #[arg(long)]
    print_config: bool,
    /// The folder for the node's data.
    #[arg(long, value_name = "FOLDER", required_unless_present = "config")]
    data_dir: Option<PathBuf>,
    /// The address for MQTT over plain TCP. If the file has ports, the default does not hold.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:1883")]
    mqtt_listen: SocketAddr,
    /// A further address for MQTT: mqtt://, mqtts://, ws:// or wss://, then an IP address and a port. May be
    /// given several times. mqtts:// and wss:// both serve MQTT and WebSocket. WebSocket clients may use any path.
    #[arg(long, value_name = "URL")]
    listen: Vec<ListenOn>,
    /// The node's certificate and its intermediate certificates (PEM). Read again when the file changes.
    #[arg(long, value_name = "FILE", requires = "tls_key_file")]
    tls_certificate_file: Option<PathBuf>,
    /// The private key of the certificate (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_certificate_file")]
    tls_key_file: Option<PathBuf>,
    /// For `tessera dev`: the key of its authority. The node issues a certificate with it for each name under .localhost
    /// that a client asks for.
    #[arg(long, value_name = "FILE")]
    dev_ca_key_file: Option<PathBuf>,
    /// Asks devices on mqtts:// ports for a certificate. They may have none. Who issued it is judged at login, by the
    /// tenant's authorities. Not on wss:// ports: browsers without a certificate would not connect.
    #[arg(long)]
    ask_client_certificates: bool,
    /// Whether the ports that serve WebSocket also take messages in HTTP requests. Default: true.
    #[arg(long, value_name = "BOOL")]
    http_messages: Option<bool>,
    /// The domain in which each tenant has a server name: with mqtt.example.com, the devices of tenant acme may
    /// connect to acme.mqtt.example.com and leave the tenant out of their user names.
    #[arg(long, value_name = "DOMAIN")]
    device_domain: Option<String>,
    /// A private network, such as 10.1.0.0/16, in which webhooks and the key addresses of token issuers may be, on any port.
    /// Every tenant can then have requests sent there. May be given several times. The control plane needs the same list.
    #[arg(long, value_name = "NETWORK", value_parser = network)]
    egress_allow: Vec<IpNet>,
    /// Further authorities that the certificates of webhooks and key addresses may come from (PEM). Those of the system
    /// stay trusted.
    #[arg(long, value_name = "FILE")]
    egress_ca_file: Option<PathBuf>,
    /// The address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7881")]
    admin_listen: SocketAddr,
    /// The address of the control plane.
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:7880")]
    control_url: String,
    /// The authorities that the certificate of an https:// control plane must come from (PEM). Default: those of the
    /// system.
    #[arg(long, value_name = "FILE")]
    control_ca_file: Option<PathBuf>,
    /// The key with which the control plane signs configuration changes: 64 hexadecimal digits. Further lines hold
    /// other keys that are accepted, so that a key can be replaced without an interruption.
    #[arg(long, value_name = "FILE", required_unless_present = "config")]
    push_key_file: Option<PathBuf>,
    /// The key with which the secrets of devices are hashed: 64 hexadecimal digits. Further lines hold former keys:
    /// secrets from their time are still accepted.
    #[arg(long, value_name = "FILE", required_unless_present = "config")]
    server_key_file: Option<PathBuf>,
    /// Creates a new cluster if the data folder has none.
    #[arg(long)]
    init_cluster: bool,
    /// The address for the other nodes of a cluster, usually with port 7882. Without it the node is alone. A node that
    /// had it once always needs it.
    #[arg(long, value_name = "ADDRESS")]
    cluster_listen: Option<SocketAddr>,
    /// The address at which other nodes reach this one. Default: that of --cluster-listen.
    #[arg(long, value_name = "HOST:PORT")]
    cluster_advertise: Option<String>,
    /// The address of a member. A node with an empty data folder joins its cluster. A member asks there for the addresses of
    /// members that it cannot reach. May be given several times: one node that answers is enough.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "init_cluster")]
    join: Vec<String>,
    /// The file with the token to join with, if the data folder is empty. `tessera cluster token` makes one.
    #[arg(long, value_name = "FILE")]
    join_token_file: Option<PathBuf>,
    /// What this member of a cluster may do, separated by commas: serve `devices`, and vote for routes (`dist`), sessions
    /// (`inbox`) or retained messages (`retain`). Default: all of it.
    #[arg(long, value_name = "ROLES", value_delimiter = ',', value_parser = role_named)]
    roles: Vec<Role>,
    /// Makes this an ephemeral node, which can be added and taken away in seconds. It serves the devices of all tenants, and
    /// keeps no sessions or messages. It joins as a new member at each start, so it needs --join and --join-token-file.
    #[arg(long)]
    ephemeral: bool,
    /// Gives this node to one tenant, which moves to it and its other dedicated nodes. No other tenant gets a share of it. This
    /// needs the tenant's id, and cannot be changed after the node has joined.
    #[arg(long, value_name = "TENANT_ID")]
    dedicated_to: Option<TenantId>,
    /// The zone of this member of a cluster, such as `eu-central-1a`. The three copies of each tenant's data are kept in
    /// different zones, if there are enough. Default: a zone that has no other node.
    #[arg(long, value_name = "ZONE")]
    zone: Option<tessera_tenancy::Zone>,
    /// The highest level of the cluster at which this node works. At level 1, every node has all data. Default: the highest
    /// that this version knows.
    #[arg(long, value_name = "LEVEL")]
    cluster_level_max: Option<u16>,
    /// The number of key ranges in a new cluster, for each kind of store.
    #[arg(long, value_name = "RANGES", default_value_t = NodeOptions::INITIAL_RANGES_DEFAULT)]
    initial_ranges: usize,
    /// How often the node reports what tenants have used: every 1 to 60 seconds. Each report writes rows for each active tenant.
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    usage_interval_seconds: u64,
    #[command(flatten)]
    process: ProcessArgs,
}

/// Runs a data node.
#[derive(Debug)]
pub struct NodeArgs {
    flags: Flags,
    /// Options that nobody has given, so that they have their defaults.
    defaults: BTreeSet<String>,
}

impl FromArgMatches for NodeArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_default =
            |id: &&clap::Id| matches.value_source(id.as_str()) == Some(ValueSource::DefaultValue);
        let defaults = matches.ids().filter(is_default).map(ToString::to_string);
        Ok(Self {
            defaults: defaults.collect(),
            flags: Flags::from_arg_matches(matches)?,
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for NodeArgs {
    fn augment_args(command: clap::Command) -> clap::Command {
        Flags::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Flags::augment_args_for_update(command)
    }
}

impl NodeArgs {
    /// Serves until a signal ends the process. `version` is that of the program.
    pub async fn run(self, version: &'static str) -> anyhow::Result<()> {
        let print_config = self.flags.print_config;
        let holding = self.holding()?;
        if print_config {
            crate::log::filter(holding.log.as_deref().unwrap_or_default())?;
            let text = toml::to_string(&holding)?;
            return Ok(std::io::stdout().lock().write_all(text.as_bytes())?);
        }
        let process = ProcessArgs {
            exit_with_parent: holding.exit_with_parent.unwrap_or_default(),
            log: holding.log.clone().unwrap_or_default(),
            log_format: holding.log_format.unwrap_or_default(),
            traces_url: holding.traces_url.clone(),
            traces_percent: holding.traces_percent.unwrap_or_default(),
        };
        let (_traces, shutdown) = process.begin("tessera-node", version)?;
        Ok(tessera_node::run(
            node_options(holding, version)?,
            notify_ready,
            Box::pin(shutdown),
        )
        .await?)
    }

    /// What the command line and the file say together.
    fn holding(self) -> anyhow::Result<NodeFile> {
        let Self { flags, defaults } = self;
        let file = flags.config.as_deref().map(NodeFile::read).transpose()?;
        let mut held = file.unwrap_or_default();
        let unset = |id: &str| defaults.contains(id);
        if !unset("mqtt_listen") || held.listener.is_empty() {
            let flag = Text(flags.mqtt_listen);
            held.mqtt_listen = pick(flag, held.mqtt_listen, unset("mqtt_listen"));
        }
        if !flags.listen.is_empty() {
            held.listen = flags.listen.into_iter().map(Text).collect();
        }
        let admin_listen = Text(flags.admin_listen);
        held.admin_listen = pick(admin_listen, held.admin_listen, unset("admin_listen"));
        held.control_url = pick(flags.control_url, held.control_url, unset("control_url"));
        let ranges = flags.initial_ranges;
        held.initial_ranges = pick(ranges, held.initial_ranges, unset("initial_ranges"));
        held.usage_interval_seconds = pick(
            flags.usage_interval_seconds,
            held.usage_interval_seconds,
            unset("usage_interval_seconds"),
        );
        held.log = pick(flags.process.log, held.log, unset("log"));
        held.log_format = pick(
            flags.process.log_format,
            held.log_format,
            unset("log_format"),
        );
        held.traces_url = flags.process.traces_url.or(held.traces_url);
        let percent = flags.process.traces_percent;
        held.traces_percent = pick(percent, held.traces_percent, unset("traces_percent"));
        held.init_cluster = Some(flags.init_cluster || held.init_cluster == Some(true));
        let with_parent = flags.process.exit_with_parent || held.exit_with_parent == Some(true);
        held.exit_with_parent = Some(with_parent);
        let ask = flags.ask_client_certificates || held.ask_client_certificates == Some(true);
        held.ask_client_certificates = Some(ask);
        held.cluster_listen = flags.cluster_listen.map(Text).or(held.cluster_listen);
        held.cluster_advertise = flags.cluster_advertise.or(held.cluster_advertise);
        if !flags.join.is_empty() {
            held.join = flags.join;
        }
        held.join_token_file = flags.join_token_file.or(held.join_token_file);
        if !flags.roles.is_empty() {
            held.roles = flags.roles;
        }
        held.ephemeral = flags.ephemeral.then_some(true).or(held.ephemeral);
        held.zone = flags.zone.or(held.zone);
        held.dedicated_to = flags.dedicated_to.or(held.dedicated_to);
        held.cluster_level_max = flags.cluster_level_max.or(held.cluster_level_max);
        held.data_dir = flags.data_dir.or(held.data_dir);
        held.tls_certificate_file = flags.tls_certificate_file.or(held.tls_certificate_file);
        held.tls_key_file = flags.tls_key_file.or(held.tls_key_file);
        held.dev_ca_key_file = flags.dev_ca_key_file.or(held.dev_ca_key_file);
        held.http_messages = flags.http_messages.or(held.http_messages);
        held.device_domain = flags.device_domain.or(held.device_domain);
        if !flags.egress_allow.is_empty() {
            held.egress_allow = flags.egress_allow.into_iter().map(Text).collect();
        }
        held.egress_ca_file = flags.egress_ca_file.or(held.egress_ca_file);
        held.control_ca_file = flags.control_ca_file.or(held.control_ca_file);
        held.push_key_file = flags.push_key_file.or(held.push_key_file);
        held.server_key_file = flags.server_key_file.or(held.server_key_file);
        Ok(held)
    }
}

/// An option that somebody has given comes before the file's, and its default comes after it.
fn pick<T>(flag: T, in_file: Option<T>, is_default: bool) -> Option<T> {
    in_file.filter(|_| is_default).or(Some(flag))
}

fn node_options(holding: NodeFile, version: &'static str) -> anyhow::Result<NodeOptions> {
    let cluster = cluster_options(&holding, version)?;
    let data_dir = required(holding.data_dir, "data-dir")?;
    let certificates = match (holding.tls_certificate_file, holding.tls_key_file) {
        (None, None) => Vec::new(),
        (chain, key) => vec![CertificateFiles {
            chain: required(chain, "tls-certificate-file")?,
            key: required(key, "tls-key-file")?,
        }],
    };
    let push_key_file = required(holding.push_key_file, "push-key-file")?;
    let server_key_file = required(holding.server_key_file, "server-key-file")?;
    let plain = holding.mqtt_listen.map(|Text(address)| {
        let carrier = Carrier::Tcp;
        Text(ListenOn { carrier, address })
    });
    let without_table = plain.into_iter().chain(holding.listen);
    let asks = holding.ask_client_certificates == Some(true);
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
        session_tickets: None,
        http_messages: None,
    });
    let tables = without_table
        .chain(holding.listener)
        .map(|table| ListenerTable {
            http_messages: table.http_messages.or(holding.http_messages),
            ..table
        });
    let mut listeners: Vec<_> = tables.map(|table| table.options(&certificates)).collect();
    if let Some(key_file) = &holding.dev_ca_key_file {
        let issuer = Arc::new(TenantNames::read(key_file)?);
        for listener in &mut listeners {
            listener.issuer = Some(Arc::clone(&issuer) as _);
        }
    }
    Ok(NodeOptions {
        data_dir,
        listeners,
        device_domain: holding.device_domain,
        egress: EgressOptions {
            networks: holding
                .egress_allow
                .iter()
                .map(|network| network.0)
                .collect(),
            ca_file: holding.egress_ca_file,
        },
        tenant_settings: holding.tenant_settings.unwrap_or_default().source(),
        admin_listen: required(holding.admin_listen, "admin-listen")?.0,
        control_url: required(holding.control_url, "control-url")?,
        control_ca_file: holding.control_ca_file,
        push_key: read_key(&push_key_file)?,
        server_key: read_key(&server_key_file)?,
        cluster,
        init_cluster: holding.init_cluster.unwrap_or_default(),
        initial_ranges: required(holding.initial_ranges, "initial-ranges")?,
        usage_interval: usage_interval(holding.usage_interval_seconds)?,
    })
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
    holding: &NodeFile,
    version: &'static str,
) -> anyhow::Result<Option<ClusterOptions>> {
    let is_ephemeral = holding.ephemeral == Some(true);
    if is_ephemeral {
        check_ephemeral(holding)?;
    }
    if let Some(tenant) = holding.dedicated_to {
        check_dedicated(holding, tenant)?;
    }
    let Some(Text(listen)) = holding.cluster_listen else {
        ensure!(
            holding.join.is_empty(),
            "to join a cluster, a node needs --cluster-listen"
        );
        ensure!(
            holding.roles.is_empty(),
            "a node without --cluster-listen is alone, and has all roles"
        );
        return Ok(None);
    };
    let advertise = match &holding.cluster_advertise {
        Some(address) => address.clone(),
        None if listen.ip().is_unspecified() => bail!(
            "with --cluster-listen {listen}, other nodes need --cluster-advertise to reach this one"
        ),
        None => listen.to_string(),
    };
    let join = match (&holding.join[..], &holding.join_token_file) {
        ([], _) => None,
        (_, _) if holding.init_cluster == Some(true) => {
            bail!("a node either begins a new cluster (init-cluster) or joins one (join)")
        }
        (through, token_file) => Some(JoinOptions {
            through: through.to_vec(),
            token_file: token_file.clone(),
        }),
    };
    let level_max = holding
        .cluster_level_max
        .map_or(ClusterLevel::LATEST, ClusterLevel);
    ensure!(
        (ClusterLevel::FIRST..=ClusterLevel::LATEST).contains(&level_max),
        "cluster-level-max is {}: this version knows 1 to {}",
        level_max.0,
        ClusterLevel::LATEST.0
    );
    let roles = match &holding.roles[..] {
        [] if is_ephemeral => &[Role::Devices][..],
        [] => &Role::ALL,
        roles => roles,
    };
    Ok(Some(ClusterOptions {
        listen,
        advertise,
        join,
        roles: roles.to_vec(),
        is_ephemeral,
        zone: holding.zone.clone(),
        dedicated_to: holding.dedicated_to,
        level_max,
        version,
    }))
}

fn check_ephemeral(holding: &NodeFile) -> anyhow::Result<()> {
    ensure!(
        !holding.join.is_empty() && holding.join_token_file.is_some(),
        "an ephemeral node joins at each start, so it needs --join and --join-token-file"
    );
    ensure!(
        holding.roles.iter().all(|role| *role == Role::Devices),
        "an ephemeral node can have only the role devices"
    );
    Ok(())
}

fn check_dedicated(holding: &NodeFile, tenant: TenantId) -> anyhow::Result<()> {
    ensure!(
        !tenant.is_spread(),
        "{tenant} is spread over all common nodes, so it cannot have dedicated ones"
    );
    ensure!(
        holding.ephemeral != Some(true),
        "an ephemeral node serves all tenants, so it cannot be dedicated to one"
    );
    ensure!(
        holding.cluster_listen.is_some() && holding.init_cluster != Some(true),
        "a dedicated node joins a cluster of common nodes, so it needs --cluster-listen, and no --init-cluster"
    );
    Ok(())
}

fn role_named(name: &str) -> Result<Role, String> {
    let role = Role::ALL.into_iter().find(|role| role.name() == name);
    role.ok_or_else(|| format!("the roles are {}", Role::ALL.map(Role::name).join(", ")))
}

fn required<T>(value: Option<T>, name: &str) -> anyhow::Result<T> {
    value.with_context(|| format!("{name} is missing: add it to the file, or give --{name}"))
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory as _, Parser};

    use super::*;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        node: NodeArgs,
    }

    /// What holds with this file and these options.
    fn holding(file: &str, options: &[&str]) -> NodeFile {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.toml");
        std::fs::write(&path, file).unwrap();
        let line = ["node", "--config", path.to_str().unwrap()];
        let line = Line::parse_from(line.iter().chain(options));
        line.node.holding().unwrap()
    }

    #[test]
    fn an_option_comes_before_the_file_and_the_file_before_the_default() {
        let file = "data-dir = \"file\"\ncontrol-url = \"http://file\"\ninitial-ranges = 7\nlog = \"file\"";
        let held = holding(file, &["--data-dir", "flag", "--initial-ranges", "2"]);
        assert_eq!(held.data_dir.unwrap().to_str(), Some("flag"));
        assert_eq!(held.initial_ranges, Some(2));
        assert_eq!(held.control_url.unwrap(), "http://file");
        assert_eq!(held.log.unwrap(), "file");
        assert_eq!(held.admin_listen.unwrap().to_string(), "127.0.0.1:7881");
        assert_eq!(held.mqtt_listen.unwrap().to_string(), "127.0.0.1:1883");
    }

    #[test]
    fn the_file_opens_any_number_of_ports() {
        let folder = tempfile::tempdir().unwrap();
        let key = folder.path().join("key");
        std::fs::write(&key, "ab".repeat(32)).unwrap();
        let key = key.display();
        let file = format!(
            r#"
            data-dir = "data"
            push-key-file = "{key}"
            server-key-file = "{key}"
            tls-certificate-file = "node.pem"
            tls-key-file = "node.key"
            [[listener]]
            on = "mqtts://0.0.0.0:8883"
            certificates = [{{ certificate-file = "a.pem", key-file = "a.key" }}]
            client-certificates = {{ demand = "required", ca-file = "ca.pem", revocation-files = ["r.pem"] }}
            proxies = ["10.0.0.0/8", "::1/128"]
            [[listener]]
            on = "wss://[::]:8084"
            client-certificates = {{ demand = "optional" }}
            session-tickets = false
            "#
        );
        let held = holding(&file, &[]);
        // What is printed says the same as the file.
        let printed = toml::to_string(&held).unwrap();
        assert_eq!(holding(&printed, &[]), held);
        let options = node_options(held, "").unwrap();
        let ports: Vec<_> = options
            .listeners
            .iter()
            .map(|port| port.on.to_string())
            .collect();
        assert_eq!(ports, ["mqtts://0.0.0.0:8883", "wss://[::]:8084"]);
        let [first, second] = &options.listeners[..] else {
            panic!("{options:?}")
        };
        assert_eq!(first.proxies.len(), 2);
        assert!(first.session_tickets && !second.session_tickets);
        assert_eq!(first.certificates[0].chain.to_str(), Some("a.pem"));
        assert_eq!(second.certificates[0].chain.to_str(), Some("node.pem"));
        // A port on the command line is one more.
        let held = holding(&file, &["--mqtt-listen", "127.0.0.1:1"]);
        assert_eq!(node_options(held, "").unwrap().listeners.len(), 3);
    }

    #[test]
    fn the_file_may_have_every_option_of_the_command_line() {
        for argument in Line::command().get_arguments() {
            let name = argument.get_long().unwrap();
            if !["config", "print-config"].contains(&name) {
                let outcome = toml::from_str::<NodeFile>(&format!("{name} = {{}}"));
                let error = outcome.unwrap_err().to_string();
                assert!(!error.contains("unknown field"), "{error}");
            }
        }
    }

    #[test]
    fn the_file_in_the_help_is_valid() {
        let (_, example) = FILE_HELP.split_once(":\n").unwrap();
        let held = holding(example, &[]);
        assert_eq!(held.listener[0].proxies.len(), 1);
    }

    #[test]
    fn what_is_missing_is_named() {
        let error = node_options(holding("", &[]), "").unwrap_err().to_string();
        assert!(error.contains("data-dir is missing"), "{error}");
    }
}
