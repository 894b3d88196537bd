//! Builds the arguments with which each process is started.

use std::ffi::OsStr;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use tessera_sdk::rest::Client;

use super::certificates::CertificateFiles;
use super::child::{Kind, OwnProgram, Program};
use super::folder::DataFolder;
use super::keys::Keys;
use super::postgres::cluster::Cluster;
use super::process::Role;
use super::state::NodePorts;

/// The ports of one run.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ports {
    pub(crate) mqtt: u16,
    pub(crate) mqtts: u16,
    pub(crate) ws: u16,
    pub(crate) wss: u16,
    pub(crate) api: u16,
    pub(crate) api_tls: u16,
    pub(crate) admin: u16,
    pub(crate) worker_admin: u16,
    /// Where the other nodes reach the first one, if there are any.
    pub(crate) cluster: Option<u16>,
}

impl Ports {
    pub(crate) fn api_url(self) -> String {
        format!("http://{}", local(self.api))
    }

    pub(crate) fn api_tls_url(self) -> String {
        format!("https://{}", local(self.api_tls))
    }
}

/// What is needed to build the arguments.
#[derive(Debug)]
pub(crate) struct Launch<'a> {
    pub(crate) folder: &'a DataFolder,
    pub(crate) keys: &'a Keys,
    pub(crate) certificates: &'a CertificateFiles,
    /// The path of this program.
    pub(crate) executable: &'a Path,
    pub(crate) ports: Ports,
    pub(crate) usage_interval_seconds: u8,
}

impl Launch<'_> {
    pub(crate) fn node(&self, probe: Client) -> Program {
        let Ports { mqtt, admin, .. } = self.ports;
        let mut own = self.any_node(Role::Node, mqtt, admin, probe);
        let Ports { mqtts, ws, wss, .. } = self.ports;
        for (scheme, port) in [("mqtts", mqtts), ("ws", ws), ("wss", wss)] {
            own.option("--listen", format!("{scheme}://{}", local(port)));
        }
        // Behind `demo.localhost`, a device belongs to the tenant `demo`.
        own.option("--device-domain", "localhost");
        own.option("--tls-certificate-file", &self.certificates.node);
        own.option("--tls-key-file", &self.certificates.node_key);
        own.option("--dev-ca-key-file", &self.certificates.authority_key);
        own.flag("--ask-client-certificates");
        own.flag("--init-cluster");
        if let Some(port) = self.ports.cluster {
            own.option("--cluster-listen", between_nodes(1, port).to_string());
        }
        self.program(Role::Node, own)
    }

    /// A node that joins the first one. It has no port with TLS.
    pub(crate) fn further_node(&self, number: u8, ports: NodePorts, probe: Client) -> Program {
        let role = Role::FurtherNode(number);
        let mut own = self.any_node(role, ports.mqtt, ports.admin, probe);
        own.option("--listen", format!("ws://{}", local(ports.ws)));
        own.option(
            "--cluster-listen",
            between_nodes(number, ports.cluster).to_string(),
        );
        if let Some(first) = self.ports.cluster {
            own.option("--join", between_nodes(1, first).to_string());
        }
        own.option("--join-token-file", self.join_token_file());
        self.program(role, own)
    }

    pub(crate) fn join_token_file(&self) -> PathBuf {
        self.folder.key("join.token")
    }

    fn any_node(&self, role: Role, mqtt: u16, admin: u16, probe: Client) -> OwnProgram {
        let mut own = self.own("node", probe);
        let data_dir = self.folder.path(role.to_string());
        own.option("--data-dir", &data_dir);
        own.data_dir = Some(data_dir);
        own.option("--push-key-file", &self.keys.push_key_file);
        own.option("--server-key-file", &self.keys.server_key_file);
        own.option("--mqtt-listen", local(mqtt).to_string());
        own.option("--admin-listen", local(admin).to_string());
        own.option("--control-url", self.ports.api_tls_url());
        own.option("--control-ca-file", &self.certificates.authority);
        own.option(
            "--usage-interval-seconds",
            self.usage_interval_seconds.to_string(),
        );
        own
    }

    fn program(&self, role: Role, own: OwnProgram) -> Program {
        Program {
            role,
            log: self.folder.log(role),
            kind: Kind::Own(own),
        }
    }

    pub(crate) fn control(
        &self,
        database_url: &str,
        smtp_url: Option<&str>,
        probe: Client,
    ) -> Program {
        let mut own = self.own("control", probe);
        // The control plane stores nothing on disk. It only reads its keys there.
        own.option("--data-dir", self.folder.path("keys"));
        own.option("--integration-key-file", &self.keys.integration_key_file);
        own.option("--listen", local(self.ports.api).to_string());
        own.option("--tls-listen", local(self.ports.api_tls).to_string());
        own.option("--tls-certificate-file", &self.certificates.node);
        own.option("--tls-key-file", &self.certificates.node_key);
        own.option(
            "--bootstrap-platform-key-file",
            &self.keys.platform_key_file,
        );
        let Ports {
            mqtt,
            mqtts,
            ws,
            wss,
            ..
        } = self.ports;
        for (scheme, port) in [("mqtt", mqtt), ("mqtts", mqtts), ("ws", ws), ("wss", wss)] {
            own.option("--device-url", format!("{scheme}://{}", local(port)));
        }
        own.option("--public-url", self.ports.api_url());
        own.environment.push(("DATABASE_URL", database_url.into()));
        own.environment
            .extend(smtp_url.map(|url| ("TESSERA_SMTP_URL", url.into())));
        self.program(Role::Control, own)
    }

    pub(crate) fn worker(&self, further_mqtt_ports: &[u16], probe: Client) -> Program {
        let mut own = self.own("integrate", probe);
        own.option("--key-file", &self.keys.integration_key_file);
        own.option("--control-url", self.ports.api_url());
        own.option("--admin-listen", local(self.ports.worker_admin).to_string());
        for port in std::iter::once(&self.ports.mqtt).chain(further_mqtt_ports) {
            own.option("--mqtt-url", format!("mqtt://{}", local(*port)));
        }
        self.program(Role::Worker, own)
    }

    pub(crate) fn postgres(folder: &DataFolder, cluster: Cluster) -> Program {
        Program {
            role: Role::Postgres,
            log: folder.log(Role::Postgres),
            kind: Kind::Postgres(Box::new(cluster)),
        }
    }

    fn own(&self, command: &str, probe: Client) -> OwnProgram {
        let mut own = OwnProgram {
            executable: self.executable.to_owned(),
            arguments: vec![command.into()],
            environment: Vec::new(),
            probe,
            data_dir: None,
        };
        own.flag("--exit-with-parent");
        // A developer's webhooks, targets and identity provider run on this machine.
        for loopback in ["127.0.0.0/8", "::1/128"] {
            own.option("--egress-allow", loopback);
        }
        own
    }
}

impl OwnProgram {
    fn flag(&mut self, name: &str) {
        self.arguments.push(name.into());
    }

    fn option(&mut self, name: &str, value: impl AsRef<OsStr>) {
        self.flag(name);
        self.arguments.push(value.as_ref().to_owned());
    }
}

/// Where other nodes reach this one. On Linux each node has an address of its own, so that tests can cut them off from each
/// other.
const fn between_nodes(number: u8, port: u16) -> SocketAddr {
    let last = if cfg!(target_os = "linux") { number } else { 1 };
    SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::new(127, 0, 0, last)), port)
}

/// The address of the operator's port of a node or worker.
pub(crate) fn admin_url(port: u16) -> String {
    format!("http://{}", local(port))
}

const fn local(port: u16) -> SocketAddr {
    SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), port)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dev::{certificates, keys};
    use crate::{ControlArgs, IntegrateArgs, NodeArgs};
    use clap::Parser as _;
    use std::ffi::OsString;

    #[derive(Debug, clap::Parser)]
    enum CommandLine {
        Node(Box<NodeArgs>),
        Control(Box<ControlArgs>),
        Integrate(Box<IntegrateArgs>),
    }

    #[test]
    fn arguments_are_valid_contain_the_data_folder_and_contain_no_secret() {
        let parent = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(parent.path()).unwrap();
        let keys = keys::ensure(&folder).unwrap();
        let launch = Launch {
            folder: &folder,
            keys: &keys,
            certificates: &certificates::make(&folder).unwrap(),
            executable: Path::new("/bin/tessera"),
            usage_interval_seconds: 1,
            ports: Ports {
                mqtt: 1883,
                mqtts: 8883,
                ws: 8083,
                wss: 8084,
                api: 7880,
                api_tls: 7443,
                admin: 7881,
                worker_admin: 7883,
                cluster: Some(7882),
            },
        };
        let probe = Client::builder(launch.ports.api_url()).build().unwrap();
        let url = format!("postgres://tessera:{}@localhost/x", keys.postgres_password);
        let further = NodePorts {
            mqtt: 1884,
            ws: 8085,
            admin: 7891,
            cluster: 7892,
        };
        for program in [
            launch.node(probe.clone()),
            launch.worker(&[1884], probe.clone()),
            launch.further_node(2, further, probe.clone()),
            launch.control(&url, Some("smtp://u:hunter2@localhost"), probe),
        ] {
            let Kind::Own(own) = program.kind else {
                panic!("node and control plane are programs of Tessera")
            };
            let mut line = vec![OsString::from("tessera")];
            line.extend(own.arguments.iter().cloned());
            // The address of the database is passed in the environment.
            if program.role == Role::Control {
                line.extend(["--database-url".into(), "postgres://x".into()]);
            }
            let parsed = CommandLine::try_parse_from(line);
            assert!(parsed.is_ok(), "{}", parsed.unwrap_err());
            let text = format!("{:?}", own.arguments);
            assert!(text.contains(folder.root().to_str().unwrap()), "{text}");
            for secret in [
                &keys.postgres_password,
                keys.platform_key.expose(),
                "hunter2",
            ] {
                assert!(!text.contains(secret), "{text}");
            }
        }
    }
}
