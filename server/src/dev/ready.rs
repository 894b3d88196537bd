//! The ready file. It tells scripts the addresses, secrets and process ids of a running installation.

use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tessera_api_types::Secret;

use super::private_file;
use super::seed::ORGANIZATION;
use super::seed::user::Users;
use tessera_api_types::context::{Context, Login, OtherPorts};

/// The content of the ready file. Scripts rely on its members: new ones may be added, existing ones never change.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Ready {
    api_url: String,
    /// The same over TLS. Clients must trust `ca_file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    api_tls_url: Option<String>,
    mqtt_host: String,
    mqtt_port: u16,
    #[serde(flatten)]
    other_ports: Option<OtherPorts>,
    /// The slug of the first tenant.
    tenant: String,
    /// User names and passwords for MQTT clients. The first one may publish and subscribe to everything in its tenant.
    credentials: Vec<Login>,
    tenant_api_key: Option<Secret>,
    platform_api_key: Secret,
    /// The slug of the organization that owns the tenants.
    organization: &'static str,
    #[serde(flatten)]
    users: Users,
    console_url: String,
    /// The ports for MQTT over plain TCP of all nodes, in the order of `node_pids`.
    mqtt_ports: Vec<u16>,
    /// Where the first node takes messages over HTTP.
    #[serde(skip_serializing_if = "Option::is_none")]
    http_url: Option<String>,
    /// The same over TLS. Clients must trust `ca_file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    https_url: Option<String>,
    /// The same as `http_url` for all nodes, in the order of `node_pids`.
    http_urls: Vec<String>,
    node_pids: Vec<u32>,
    control_pid: u32,
    /// The integration worker.
    worker_pid: u32,
    /// `None` with `--database-url`.
    postgres_pid: Option<u32>,
}

/// The process ids of the running processes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pids {
    /// The first node first.
    pub(crate) nodes: Vec<u32>,
    pub(crate) control: u32,
    pub(crate) worker: u32,
    pub(crate) postgres: Option<u32>,
}

impl Ready {
    /// Creates the content for the first tenant of the context. Returns `None` if there is no tenant.
    pub(crate) fn new(
        context: &Context,
        users: &Users,
        ws_ports: Vec<u16>,
        pids: Pids,
    ) -> Option<Self> {
        let tenant = context.tenant(None)?;
        let ports = context.other_ports.as_ref();
        let url = |scheme: &str, port: u16| format!("{scheme}://{}:{port}", context.mqtt_host);
        Some(Self {
            api_url: context.api_url.clone(),
            api_tls_url: context.api_tls_url.clone(),
            mqtt_host: context.mqtt_host.clone(),
            mqtt_port: context.mqtt_port,
            other_ports: context.other_ports.clone(),
            tenant: tenant.slug.clone(),
            credentials: tenant.credentials.clone(),
            tenant_api_key: tenant.api_key.clone(),
            platform_api_key: context.platform_api_key.clone(),
            organization: ORGANIZATION,
            users: users.clone(),
            console_url: format!("{}/console/", context.api_url),
            mqtt_ports: context.mqtt_ports().collect(),
            http_url: ports.map(|ports| url("http", ports.ws_port)),
            https_url: ports.map(|ports| url("https", ports.wss_port)),
            http_urls: ws_ports.into_iter().map(|port| url("http", port)).collect(),
            node_pids: pids.nodes,
            control_pid: pids.control,
            worker_pid: pids.worker,
            postgres_pid: pids.postgres,
        })
    }
}

/// The ready file on disk. It exists only while everything runs.
#[derive(Debug)]
pub(crate) struct ReadyFile(Option<PathBuf>);

impl ReadyFile {
    /// Removes the file of an earlier start.
    pub(crate) fn new(path: Option<PathBuf>) -> io::Result<Self> {
        if let Some(folder) = path.as_deref().and_then(Path::parent)
            && !folder.is_dir()
        {
            // This is checked now, because the file is written only at the end of the start.
            return Err(io::Error::other(format!(
                "{} is not a folder",
                folder.display()
            )));
        }
        let file = Self(path);
        file.remove()?;
        Ok(file)
    }

    pub(crate) fn write(&self, ready: &Ready) -> io::Result<()> {
        match &self.0 {
            Some(path) => private_file::replace(path, &serde_json::to_vec_pretty(ready)?),
            None => Ok(()),
        }
    }

    pub(crate) fn remove(&self) -> io::Result<()> {
        self.0.as_deref().map_or(Ok(()), private_file::remove)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn the_ready_file_has_all_documented_members() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ready.json");
        fs::write(&path, "of a previous start").unwrap();
        let file = ReadyFile::new(Some(path.clone())).unwrap();
        assert!(!path.exists());

        let pids = Pids {
            nodes: vec![3],
            control: 2,
            worker: 4,
            postgres: None,
        };
        file.write(
            &Ready::new(
                &tessera_api_types::context::example(),
                &crate::dev::seed::user::example(),
                vec![8083],
                pids,
            )
            .unwrap(),
        )
        .unwrap();
        assert_eq!(
            fs::metadata(&path).unwrap().permissions().mode() & 0o777,
            0o600
        );
        let json: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        let expected = serde_json::json!({
            "api_url": "http://127.0.0.1:7880",
            "api_tls_url": "https://127.0.0.1:7443",
            "mqtt_host": "127.0.0.1",
            "mqtt_port": 1883,
            "mqtts_port": 8883,
            "ws_port": 8083,
            "wss_port": 8084,
            "ca_file": "/x/ca.pem",
            "tenant": "demo",
            "credentials": [
                {"username": "demo.device-1", "password": "tsd_demo.device-1"},
                {"username": "demo.device-2", "password": "tsd_demo.device-2"},
            ],
            "tenant_api_key": "tsk_demo",
            "platform_api_key": "tsk_platform",
            "organization": "demo",
            "user": {"email": "demo@example.com", "password": "0123"},
            "admin": {"email": "demo-admin@example.com", "password": "4567"},
            "console_url": "http://127.0.0.1:7880/console/",
            "console_link": "http://127.0.0.1:7880/console/link#token=tsl_x",
            "mqtt_ports": [1883],
            "http_url": "http://127.0.0.1:8083",
            "https_url": "https://127.0.0.1:8084",
            "http_urls": ["http://127.0.0.1:8083"],
            "node_pids": [3],
            "control_pid": 2,
            "worker_pid": 4,
            "postgres_pid": null,
        });
        assert_eq!(json, expected);
        file.remove().unwrap();
        assert!(!path.exists());
        assert!(ReadyFile::new(Some(folder.path().join("none/ready.json"))).is_err());
    }
}
