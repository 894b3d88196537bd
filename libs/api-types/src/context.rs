//! The context of client commands: the addresses and secrets of an installation. `tessera dev` writes it into its
//! data folder, and the commands find it from the working folder of `tessera dev` and all folders below.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use tessera_tenancy::encoding::to_utf8;

use crate::Secret;

/// The default data folder of `tessera dev`, relative to the working folder.
pub const DATA_FOLDER_DEFAULT: &str = ".tessera/dev";
/// The name of the context file in the data folder.
pub const CONTEXT_FILE: &str = "dev.json";
/// The email address of the user of `tessera dev` who may do everything.
pub const ADMIN_EMAIL: &str = "demo-admin@example.com";

/// The addresses and secrets of one installation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Context {
    /// `http://host:port`
    pub api_url: String,
    /// `https://host:port`
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_tls_url: Option<String>,
    pub mqtt_host: String,
    pub mqtt_port: u16,
    /// The ports of the other nodes, if there are several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further_mqtt_ports: Vec<u16>,
    #[serde(flatten)]
    pub other_ports: Option<OtherPorts>,
    /// The key of a platform administrator.
    pub platform_api_key: Secret,
    /// The first one is the default.
    pub tenants: Vec<TenantContext>,
}

/// The fields of the ready file of `tessera dev` that a context needs.
#[derive(Debug, Deserialize)]
struct ReadyFile {
    api_url: String,
    api_tls_url: Option<String>,
    mqtt_host: String,
    mqtt_port: u16,
    #[serde(default)]
    mqtt_ports: Vec<u16>,
    #[serde(flatten)]
    other_ports: Option<OtherPorts>,
    tenant: String,
    tenant_api_key: Option<Secret>,
    platform_api_key: Secret,
    credentials: Vec<Login>,
}

impl From<ReadyFile> for Context {
    fn from(ready: ReadyFile) -> Self {
        Self {
            api_url: ready.api_url,
            api_tls_url: ready.api_tls_url,
            mqtt_host: ready.mqtt_host,
            mqtt_port: ready.mqtt_port,
            further_mqtt_ports: ready.mqtt_ports.into_iter().skip(1).collect(),
            other_ports: ready.other_ports,
            platform_api_key: ready.platform_api_key,
            tenants: vec![TenantContext {
                slug: ready.tenant,
                plan: String::new(),
                api_key: ready.tenant_api_key,
                credentials: ready.credentials,
            }],
        }
    }
}

/// The ports for MQTT over TLS and WebSocket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherPorts {
    pub mqtts_port: u16,
    /// MQTT over WebSocket. The path is `/mqtt`, here and for `wss_port`.
    pub ws_port: u16,
    pub wss_port: u16,
    /// The certificate that clients must trust (PEM).
    pub ca_file: PathBuf,
}

/// One tenant with its secrets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantContext {
    pub slug: String,
    pub plan: String,
    /// The key of an administrator of this tenant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_key: Option<Secret>,
    /// The first one is the default.
    pub credentials: Vec<Login>,
}

/// User name and password exactly as an MQTT client sends them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    pub username: String,
    pub password: Secret,
}

impl Context {
    /// Reads the context at `path`; `None` if there is no such file.
    pub fn read(path: &Path) -> io::Result<Option<Self>> {
        match fs::read(path) {
            Ok(bytes) => Self::parse(&bytes)
                .map(Some)
                .map_err(|error| io::Error::other(format!("{}: {error}", path.display()))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io::Error::new(
                error.kind(),
                format!("{}: {error}", path.display()),
            )),
        }
    }

    fn parse(json: &[u8]) -> serde_json::Result<Self> {
        let value: serde_json::Value = serde_json::from_slice(&to_utf8(json))?;
        if value.get("node_pids").is_some() {
            return ReadyFile::deserialize(value).map(Self::from);
        }
        Self::deserialize(value)
    }

    /// Looks for a context in `from` and in the folders above it, and reads the nearest one.
    pub fn find(from: &Path) -> io::Result<Option<(PathBuf, Self)>> {
        for folder in from.ancestors() {
            let path = folder.join(DATA_FOLDER_DEFAULT).join(CONTEXT_FILE);
            if let Some(context) = Self::read(&path)? {
                return Ok(Some((path, context)));
            }
        }
        Ok(None)
    }

    /// The port for MQTT of each node.
    pub fn mqtt_ports(&self) -> impl Iterator<Item = u16> {
        std::iter::once(self.mqtt_port).chain(self.further_mqtt_ports.iter().copied())
    }

    /// The tenant with this slug, or the first one if no slug is given.
    pub fn tenant(&self, slug: Option<&str>) -> Option<&TenantContext> {
        self.tenants
            .iter()
            .find(|tenant| slug.is_none_or(|slug| tenant.slug == slug))
    }
}

impl TenantContext {
    /// The login with the user name `name`, which may include the tenant. Without a name, the first one.
    pub fn login(&self, name: Option<&str>) -> Option<&Login> {
        self.credentials.iter().find(|login| {
            name.is_none_or(|name| {
                login.username == name
                    || login.username.strip_prefix(self.slug.as_str())
                        == Some(format!(".{name}").as_str())
            })
        })
    }
}

/// An installation with two tenants, for the tests of the programs that read and write contexts.
pub fn example() -> Context {
    let login = |name: &str| Login {
        username: name.to_owned(),
        password: Secret::new(format!("tsd_{name}")),
    };
    Context {
        api_url: "http://127.0.0.1:7880".into(),
        api_tls_url: Some("https://127.0.0.1:7443".into()),
        mqtt_host: "127.0.0.1".into(),
        mqtt_port: 1883,
        further_mqtt_ports: Vec::new(),
        other_ports: Some(OtherPorts {
            mqtts_port: 8883,
            ws_port: 8083,
            wss_port: 8084,
            ca_file: "/x/ca.pem".into(),
        }),
        platform_api_key: Secret::new("tsk_platform".into()),
        tenants: vec![
            TenantContext {
                slug: "demo".into(),
                plan: "dev".into(),
                api_key: Some(Secret::new("tsk_demo".into())),
                credentials: vec![login("demo.device-1"), login("demo.device-2")],
            },
            TenantContext {
                slug: "tiny".into(),
                plan: "free".into(),
                api_key: None,
                credentials: vec![login("tiny.device-1")],
            },
        ],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ready_file_can_be_used_as_a_context() {
        let ready =
            br#"{"api_url": "http://127.0.0.1:7880", "mqtt_host": "127.0.0.1", "mqtt_port": 1883,
            "tenant": "demo", "credentials": [{"username": "demo.device-1", "password": "tsd_x"}],
            "tenant_api_key": "tsk_demo", "platform_api_key": "tsk_platform", "node_pids": [1],
            "control_pid": 2, "postgres_pid": null}"#;
        let context = Context::parse(ready).unwrap();
        let login = context
            .tenant(Some("demo"))
            .unwrap()
            .login(Some("device-1"));
        assert_eq!(login.unwrap().password, Secret::new("tsd_x".into()));
        assert_eq!(context.platform_api_key, example().platform_api_key);
    }

    #[test]
    fn the_context_of_the_nearest_folder_above_is_found() {
        let root = tempfile::tempdir().unwrap();
        let below = root.path().join("a/b");
        fs::create_dir_all(&below).unwrap();
        assert_eq!(Context::find(&below).unwrap(), None);
        let file = root.path().join(DATA_FOLDER_DEFAULT).join(CONTEXT_FILE);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, serde_json::to_vec(&example()).unwrap()).unwrap();
        assert_eq!(
            Context::find(&below).unwrap(),
            Some((file.clone(), example()))
        );
        fs::write(&file, "{").unwrap();
        assert!(
            Context::find(&below)
                .unwrap_err()
                .to_string()
                .contains("dev.json")
        );
    }

    #[test]
    fn tenants_and_logins_are_found_by_name_or_are_the_first() {
        let context = example();
        assert_eq!(context.tenant(None).unwrap().slug, "demo");
        assert_eq!(context.tenant(Some("tiny")).unwrap().plan, "free");
        assert_eq!(context.tenant(Some("none")), None);
        let demo = context.tenant(None).unwrap();
        assert_eq!(demo.login(None).unwrap().username, "demo.device-1");
        for name in ["device-2", "demo.device-2"] {
            assert_eq!(demo.login(Some(name)).unwrap().username, "demo.device-2");
        }
        assert_eq!(demo.login(Some("evice-2")), None);
    }
}
