//! What a control plane is started with, and the files that it reads.

use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use anyhow::Context as _;
use tessera_api_types::worker::IntegrationKey;
use tessera_api_types::{Endpoint, Secret};
use tessera_egress::{AllowedNetworks, IpNet, OutboundProxy};
use tessera_http_server::CertificateFiles;
use tessera_tenancy::{FrameKey, GeneratedSecret, KeyFileError, SecretKind, ServerKey};

use crate::public_url::PublicUrl;
use crate::random::random_bytes;

/// Stands for the slug of a tenant in the host of an endpoint.
pub const TENANT_IN_HOST: &str = "{tenant}";

/// What a control plane is started with.
#[derive(Debug, Clone)]
pub struct ControlOptions {
    /// Where REST and the nodes' streams are served. Port 0 takes a free one.
    pub listen: SocketAddr,
    /// Where the same is served over TLS.
    pub tls: Option<TlsOptions>,
    /// `postgres://owner@host/database`: its owner, who migrates it. Requests run as the role
    /// `tessera_app`, which row security binds.
    pub database_url: String,
    /// How long the database may take for one request.
    pub database_limit: Duration,
    /// 64 hexadecimal digits: what streams to nodes are signed with. The nodes have the same.
    pub push_key_file: PathBuf,
    /// 64 hexadecimal digits: what secrets are digested under. The nodes have the same.
    pub server_key_file: PathBuf,
    /// What the workers of integrations prove themselves with. Without it, none is accepted.
    pub integration_key: Option<IntegrationKey>,
    /// A `tsk_…` that is a platform administrator's. Where the file does not exist it is written,
    /// readable for its owner only. While it is named, its key exists.
    pub bootstrap_platform_key_file: Option<PathBuf>,
    /// What tenants are told about where their devices connect. A host may contain [`TENANT_IN_HOST`].
    pub endpoints: Vec<Endpoint>,
    /// Private networks in which webhooks and the key addresses of token issuers may be.
    pub allowed_networks: AllowedNetworks,
    /// The proxy through which identity providers are reached.
    pub sign_in_proxy: Option<OutboundProxy>,
    /// Where people reach the installation. Without it, nobody can sign in.
    pub public_url: Option<PublicUrl>,
    /// The proxies that are believed when they name the address of a caller.
    pub trusted_proxies: Vec<IpNet>,
    /// How mail is sent. Without it, none is.
    pub mail: Option<MailOptions>,
}

/// The operator's SMTP server.
#[derive(Debug, Clone)]
pub struct MailOptions {
    /// Such as `smtps://USER:PASSWORD@HOST`.
    pub smtp_url: Secret,
    /// The sender, such as `Tessera <tessera@example.com>`.
    pub from: String,
}

/// A port for HTTPS.
#[derive(Debug, Clone)]
pub struct TlsOptions {
    /// Its address. Port 0 takes a free one.
    pub listen: SocketAddr,
    /// What it shows to clients. Read again when the files change.
    pub certificate: CertificateFiles,
}

pub(crate) fn read_push_key(path: &Path) -> anyhow::Result<FrameKey> {
    read_key(path)
}

pub(crate) fn read_server_key(path: &Path) -> anyhow::Result<ServerKey> {
    read_key(path)
}

/// Reads the file `integration.key`.
pub fn read_integration_key(path: &Path) -> anyhow::Result<IntegrationKey> {
    read_key(path)
}

/// The key in the file; a new one is written where there is no file.
pub(crate) fn read_or_create_platform_key(path: &Path) -> anyhow::Result<GeneratedSecret> {
    if let Some(secret) = read_platform_key(path)? {
        return Ok(secret);
    }
    // Control planes that start at once with the same file must not each write a key of their own.
    let cannot_write = || format!("cannot write {}", path.display());
    let folder = File::open(folder_of(path)).with_context(cannot_write)?;
    if let Err(error) = folder.lock() {
        tracing::debug!(%error, "the file system of the platform key has no locks");
    }
    if let Some(secret) = read_platform_key(path)? {
        return Ok(secret);
    }
    let secret = GeneratedSecret::from_random(SecretKind::ApiKey, random_bytes()?);
    write_private(path, secret.expose()).with_context(cannot_write)?;
    Ok(secret)
}

fn read_platform_key(path: &Path) -> anyhow::Result<Option<GeneratedSecret>> {
    match std::fs::read_to_string(path) {
        // A crash while it was written may have left nothing in it.
        Ok(text) if !text.is_empty() => GeneratedSecret::parse(SecretKind::ApiKey, text.trim())
            .map(Some)
            .with_context(|| format!("{} holds no API key", path.display())),
        Err(error) if error.kind() != ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot read {}", path.display()))
        }
        Ok(_) | Err(_) => Ok(None),
    }
}

fn read_key<T: FromStr<Err = KeyFileError>>(path: &Path) -> anyhow::Result<T> {
    let text =
        std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    text.parse()
        .with_context(|| format!("{} is not a file of keys", path.display()))
}

/// Writes the file under another name first: a crash leaves all of it or nothing.
fn write_private(path: &Path, text: &str) -> std::io::Result<()> {
    let mut new = OsString::from(path);
    new.push(".new");
    let mut file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&new)?;
    writeln!(file, "{text}")?;
    file.sync_all()?;
    std::fs::rename(&new, path)?;
    File::open(folder_of(path))?.sync_all()
}

fn folder_of(path: &Path) -> &Path {
    let folder = path
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty());
    folder.unwrap_or_else(|| Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn a_platform_key_is_written_once_and_read_back() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("platform.key");
        let written = read_or_create_platform_key(&path).unwrap();
        assert_eq!(read_or_create_platform_key(&path).unwrap(), written);
        let mode = std::fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        std::fs::write(&path, "").unwrap();
        let anew = read_or_create_platform_key(&path).unwrap();
        assert_eq!(
            read_or_create_platform_key(&path).unwrap(),
            anew,
            "after a crash"
        );
        std::fs::write(&path, "tsk_nonsense").unwrap();
        assert!(read_or_create_platform_key(&path).is_err());
    }

    #[test]
    fn control_planes_that_start_at_once_get_the_same_platform_key() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("platform.key");
        let at_once = std::sync::Barrier::new(4);
        let start = || {
            at_once.wait();
            read_or_create_platform_key(&path).unwrap()
        };
        let keys = std::thread::scope(|scope| {
            let threads = [(); 4].map(|()| scope.spawn(start));
            threads.map(|thread| thread.join().unwrap())
        });
        let stored = read_or_create_platform_key(&path).unwrap();
        assert!(keys.iter().all(|key| *key == stored));
    }

    #[test]
    fn a_key_file_holds_64_digits() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("server.key");
        for (text, good) in [
            ("ab".repeat(32), true),
            ("ab".into(), false),
            ("zz".repeat(32), false),
        ] {
            std::fs::write(&path, text + "\n").unwrap();
            assert_eq!(read_server_key(&path).is_ok(), good);
        }
        assert!(read_push_key(&folder.path().join("none")).is_err());
    }
}
