//! The command line of `tessera node`.

use std::net::SocketAddr;
use std::path::PathBuf;

use tessera_node::{IpNet, ListenOn, NodeOptions, Role};
use tessera_tenancy::TenantId;

use crate::node_file::network;
use crate::process::ProcessArgs;

/// Stands below the options in the help.
pub(crate) const FILE_HELP: &str = r#"Example for --config, with every option of a listener:

data-dir = "/var/lib/tessera"
# Tenant limits and settings that override the control plane's.
# To read them from a file: from = "file", and file = "tenants.json".
tenant-settings.from = "webhook"
tenant-settings.url = "https://settings.example.com"
tenant-settings.secret-file = "settings.secret"

[[listener]]
on = "mqtts://0.0.0.0:8883"
# Selected by server name (SNI). Default: --tls-certificate-file.
certificates = [{ certificate-file = "mqtt.pem", key-file = "mqtt.key" }]
# "off", "optional" (the tenant's CAs decide at login) or "required".
client-certificates.demand = "required"
client-certificates.ca-file = "ca.pem"
client-certificates.revocation-files = ["revoked.pem"]
# Trusted proxies. They must pass on the device's IP address, with the
# PROXY protocol or, for HTTP, in X-Forwarded-For.
proxies = ["10.0.0.0/8"]
# Reserves the port for the tenant with this host name, also for devices
# without TLS or SNI.
# server-name = "acme.mqtt.example.com"
# Whether devices get TLS session tickets.
session-tickets = true
# Whether this port accepts messages over HTTP. Default: --http-messages.
http-messages = true"#;

/// The options as the command line has them.
#[derive(Debug, clap::Args)]
#[command(after_long_help = FILE_HELP)]
pub(super) struct Flags {
    /// Read options from a file (TOML). Keys are the names of these options, and each [[listener]] is a port for devices.
    /// Command-line options take precedence.
    #[arg(long, value_name = "FILE")]
    pub(super) config: Option<PathBuf>,
    /// Print the effective configuration as TOML and exit.
    #[arg(long)]
    pub(super) print_config: bool,
    /// The directory for the node's data.
    #[arg(long, value_name = "DIR", required_unless_present = "config")]
    pub(super) data_dir: Option<PathBuf>,
    /// The address for MQTT over plain TCP. The default does not apply if the file has listeners.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:1883")]
    pub(super) mqtt_listen: SocketAddr,
    /// An additional address for MQTT: mqtt://, mqtts://, ws:// or wss://, then an IP address and a port. Repeatable.
    /// mqtts:// and wss:// both serve MQTT and WebSocket. WebSocket clients may use any path.
    #[arg(long, value_name = "URL")]
    pub(super) listen: Vec<ListenOn>,
    /// The node's certificate and its intermediate certificates (PEM). Reloaded when the file changes.
    #[arg(long, value_name = "FILE", requires = "tls_key_file")]
    pub(super) tls_certificate_file: Option<PathBuf>,
    /// The private key of this server's certificate (PEM).
    #[arg(long, value_name = "FILE", requires = "tls_certificate_file")]
    pub(super) tls_key_file: Option<PathBuf>,
    /// A directory with further certificates, such as those of custom domains, selected by server name (SNI). New and
    /// changed ones are found without a restart.
    #[arg(long, value_name = "DIR")]
    pub(super) tls_certificate_dir: Option<PathBuf>,
    /// For `tessera dev`: the key of its authority. The node issues a certificate with it for each name under .localhost
    /// that a client asks for.
    #[arg(long, value_name = "FILE")]
    pub(super) dev_ca_key_file: Option<PathBuf>,
    /// Ask devices on mqtts:// ports for an optional client certificate, which is verified against the tenant's CAs at
    /// login. Not on wss:// ports: browsers without a certificate would not connect.
    #[arg(long)]
    pub(super) ask_client_certificates: bool,
    /// Whether the ports that serve WebSocket also accept messages over HTTP. Default: true.
    #[arg(long, value_name = "BOOL")]
    pub(super) http_messages: Option<bool>,
    /// The domain in which each tenant has a server name: with mqtt.example.com, the devices of tenant acme may connect to
    /// acme.mqtt.example.com and leave the tenant out of their usernames.
    #[arg(long, value_name = "DOMAIN")]
    pub(super) device_domain: Option<String>,
    /// Allow webhooks and JWKS URLs in this private network, such as 10.1.0.0/16, on any port. Every tenant can then have
    /// requests sent there. Repeatable. The control plane needs the same list.
    #[arg(long, value_name = "NETWORK", value_parser = network)]
    pub(super) egress_allow: Vec<IpNet>,
    /// Additional CA certificates to trust for webhooks and JWKS URLs (PEM). The system's stay trusted.
    #[arg(long, value_name = "FILE")]
    pub(super) egress_ca_file: Option<PathBuf>,
    /// The address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7881")]
    pub(super) admin_listen: SocketAddr,
    /// URL of the control plane.
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:7880")]
    pub(super) control_url: String,
    /// CA certificates to trust for an https:// control plane (PEM). Default: the system's.
    #[arg(long, value_name = "FILE")]
    pub(super) control_ca_file: Option<PathBuf>,
    /// The key with which the control plane signs configuration changes: 64 hexadecimal digits. Further lines hold
    /// other keys that are accepted, so that a key can be replaced without an interruption.
    #[arg(long, value_name = "FILE", required_unless_present = "config")]
    pub(super) push_key_file: Option<PathBuf>,
    /// The key with which the secrets of devices are hashed: 64 hexadecimal digits. Further lines hold former keys:
    /// secrets from their time are still accepted.
    #[arg(long, value_name = "FILE", required_unless_present = "config")]
    pub(super) server_key_file: Option<PathBuf>,
    /// Declare that the disk has power-loss protection: a power failure cannot corrupt a physical sector that is being
    /// written. Then a small commit writes as little as 512 bytes instead of 4,096. On another disk, this can lose
    /// acknowledged messages.
    #[arg(long)]
    pub(super) power_loss_protection: bool,
    /// The cache of each database file with sessions: 1 to 4,096 MiB. Files with routes or retained messages get a quarter of
    /// it, and the log twice as much. A smaller cache saves memory, and costs CPU time for queued messages.
    #[arg(long, value_name = "MIB", default_value_t = 16)]
    pub(super) cache_mib: usize,
    /// Create a new cluster if the data directory has none.
    #[arg(long)]
    pub(super) init_cluster: bool,
    /// The address for the other nodes of a cluster, usually with port 7882. Without it, the node runs standalone. Once
    /// set, it is always required.
    #[arg(long, value_name = "ADDRESS")]
    pub(super) cluster_listen: Option<SocketAddr>,
    /// The address at which other nodes reach this one. Default: that of --cluster-listen.
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) cluster_advertise: Option<String>,
    /// The address of a member. A node with an empty data directory joins its cluster. A member asks there for the
    /// addresses of members that it cannot reach. Repeatable: one node that answers is enough.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "init_cluster")]
    pub(super) join: Vec<String>,
    /// The file with the token to join with, if the data directory is empty. `tessera cluster token` makes one.
    #[arg(long, value_name = "FILE")]
    pub(super) join_token_file: Option<PathBuf>,
    /// A file with a secret of at least 32 random characters, in place of a token. A new node joins with it, and a member
    /// admits the nodes that have it. Reloaded when the file changes.
    #[arg(long, value_name = "FILE", env = "TESSERA_JOIN_SECRET_FILE")]
    pub(super) join_secret_file: Option<PathBuf>,
    /// The advertised addresses of all permanent nodes, separated by commas. With --join and --join-secret-file, the first
    /// one begins a cluster if there are three or more, all say that they are empty, and the control plane has never known a node.
    #[arg(
        long,
        value_name = "ADDRESSES",
        value_delimiter = ',',
        env = "TESSERA_FOUNDERS"
    )]
    pub(super) founders: Vec<String>,
    /// What this member of a cluster may do, separated by commas: serve `devices`, and vote for routes (`dist`), sessions
    /// (`inbox`) or retained messages (`retain`). Default: all.
    #[arg(long, value_name = "ROLES", value_delimiter = ',', value_parser = role_named)]
    pub(super) roles: Vec<Role>,
    /// Make this an ephemeral node, which can be added and removed in seconds. It serves the devices of all tenants, and
    /// keeps no sessions or messages. It joins as a new member at each start, so it needs --join, and a token or a secret.
    #[arg(long)]
    pub(super) ephemeral: bool,
    /// Dedicate this node to one tenant, which moves to it and its other dedicated nodes. No other tenant gets a share of
    /// it. This needs the tenant's id, and cannot be changed after the node has joined.
    #[arg(long, value_name = "TENANT_ID")]
    pub(super) dedicated_to: Option<TenantId>,
    /// The zone of this member of a cluster, such as `eu-central-1a`. The three copies of each tenant's data are kept in
    /// different zones, if there are enough. Default: a zone that has no other node.
    #[arg(long, value_name = "ZONE")]
    pub(super) zone: Option<tessera_tenancy::Zone>,
    /// Keeps the cluster's level from rising above this one, so that its nodes can go back to the former release. Default: the
    /// highest that this version supports.
    #[arg(long, value_name = "LEVEL")]
    pub(super) cluster_level_max: Option<u16>,
    /// The number of key ranges in a new cluster, for each kind of store.
    #[arg(long, value_name = "RANGES", default_value_t = NodeOptions::INITIAL_RANGES_DEFAULT)]
    pub(super) initial_ranges: usize,
    /// How often the node reports what tenants have used: every 1 to 60 seconds. Each report writes rows for each active tenant.
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    pub(super) usage_interval_seconds: u64,
    /// Shorten the delays on which no promise depends. Only for the tests of Tessera itself.
    #[arg(long, env = "TESSERA_SHORT_DELAYS", hide = true)]
    pub(super) short_delays: bool,
    #[command(flatten)]
    pub(super) process: ProcessArgs,
}

fn role_named(name: &str) -> Result<Role, String> {
    let role = Role::ALL.into_iter().find(|role| role.name() == name);
    role.ok_or_else(|| format!("the roles are {}", Role::ALL.map(Role::name).join(", ")))
}
