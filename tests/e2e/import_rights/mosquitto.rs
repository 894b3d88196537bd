//! Starts a real mosquitto on loopback.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

use super::files::Case;
use crate::dev::{TIMEOUT, free_port, text};

/// Where `.ci/prepare` unpacks Debian's package.
const UNPACKED: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../target/infra/mosquitto/usr"
);

/// An installation.
pub(super) struct Mosquitto {
    program: PathBuf,
    plugin: PathBuf,
    /// As `--mosquitto-version` takes it.
    pub(super) version: &'static str,
}

/// It is killed when this value is dropped.
pub(super) struct Running {
    _child: Child,
    pub(super) port: u16,
}

impl Mosquitto {
    pub(super) async fn find() -> Self {
        let chosen = std::env::var_os("TESSERA_MOSQUITTO_PREFIX").map(PathBuf::from);
        let mut prefixes = [UNPACKED, "/usr"].map(PathBuf::from).into_iter();
        let prefix = chosen.or_else(|| prefixes.find(|one| one.join("sbin/mosquitto").exists()));
        let prefix = prefix.unwrap_or_else(|| panic!("mosquitto is missing: run .ci/prepare"));
        let debian = format!("lib/{}-linux-gnu", std::env::consts::ARCH);
        let plugins = [&debian, "lib", "lib64"]
            .map(|folder| prefix.join(folder).join("mosquitto_dynamic_security.so"));
        let program = prefix.join("sbin/mosquitto");
        let help = Command::new(&program).arg("-h").output().await.unwrap();
        let help = text(&help.stdout) + &text(&help.stderr);
        let is_named = |version: &&str| help.contains(&format!("version {version}."));
        let version = ["2.0", "2.1"].into_iter().find(is_named);
        Self {
            program,
            plugin: plugins.into_iter().find(|one| one.exists()).unwrap(),
            version: version.unwrap_or_else(|| panic!("an unknown version: {help}")),
        }
    }

    pub(super) async fn start(&self, folder: &Path, case: &Case) -> Running {
        fs::create_dir(folder).unwrap();
        let port = free_port();
        let mut lines = vec![
            format!("listener {port} 127.0.0.1"),
            // Started by root, it would become a user who cannot read the files.
            "user root\nconnection_messages false\nset_tcp_nodelay true".to_owned(),
        ];
        for (name, content) in &case.served {
            let path = folder.join(name);
            fs::write(&path, content).unwrap();
            let option = match *name {
                "acl" => "acl_file".to_owned(),
                "passwords" => "password_file".to_owned(),
                _ => format!("plugin {}\nplugin_opt_config_file", self.plugin.display()),
            };
            lines.push(format!("{option} {}", path.display()));
        }
        let configuration = folder.join("mosquitto.conf");
        fs::write(&configuration, lines.join("\n") + "\n").unwrap();
        let mut command = Command::new(&self.program);
        command.arg("-c").arg(configuration);
        command.stdin(Stdio::null()).stderr(Stdio::piped());
        let mut child = command.kill_on_drop(true).spawn().unwrap();
        let (mut log, mut said) = (
            BufReader::new(child.stderr.as_mut().unwrap()),
            String::new(),
        );
        while !said.ends_with(" running\n") {
            let read = timeout(TIMEOUT, log.read_line(&mut said)).await.unwrap();
            assert!(read.unwrap() > 0, "mosquitto has ended: {said}");
        }
        Running {
            _child: child,
            port,
        }
    }
}
