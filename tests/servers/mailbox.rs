//! A real SMTP server on loopback, from which a test reads the mail that was sent. The tests of the API and those of the whole
//! product share this file.

#![allow(dead_code, reason = "each of the two programs uses a part")]

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

/// How long a test waits for a line of a server. It is long because the machine may be busy.
const TIMEOUT: Duration = Duration::from_secs(120);

/// A program of this folder that serves on loopback until it is dropped.
pub(crate) struct NodeServer {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
    pub(crate) port: u16,
}

pub(crate) struct Mailbox {
    server: NodeServer,
    /// What has arrived and was not asked for yet.
    pub(crate) unread: Vec<ReceivedMail>,
}

/// A mail, decoded.
#[derive(Debug)]
pub(crate) struct ReceivedMail {
    /// What the client has called itself in `EHLO`.
    pub(crate) client_name: String,
    pub(crate) from: String,
    pub(crate) sender_name: String,
    pub(crate) to: String,
    pub(crate) subject: String,
    pub(crate) text: String,
    /// Empty if it has only text.
    pub(crate) html: String,
}

impl NodeServer {
    pub(crate) async fn start(program: &str, arguments: &[String]) -> Self {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("servers");
        let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/servers/install");
        let installed = Command::new(install).arg(&folder).output().await.unwrap();
        assert!(
            installed.status.success(),
            "cannot install the servers for this test (`.ci/prepare` installs what that needs):\n{}",
            String::from_utf8_lossy(&installed.stderr)
        );
        let mut child = Command::new("node")
            .arg(folder.join(program))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut server = Self {
            lines: BufReader::new(child.stdout.take().unwrap()).lines(),
            child,
            port: 0,
        };
        server.port = serde_json::from_value(server.next_line().await["port"].take()).unwrap();
        server
    }

    async fn next_line(&mut self) -> Value {
        let line = tokio::time::timeout(TIMEOUT, self.lines.next_line()).await;
        let Ok(Ok(Some(line))) = line else {
            panic!("the server has printed nothing more: {line:?}");
        };
        serde_json::from_str(&line).unwrap()
    }
}

impl Mailbox {
    pub(crate) async fn start() -> Self {
        Self::start_at(tessera_ports::reserve_for_test().unwrap()).await
    }

    pub(crate) async fn start_at(port: u16) -> Self {
        Self {
            server: NodeServer::start("mailbox.mjs", &[port.to_string()]).await,
            unread: Vec::new(),
        }
    }

    /// Ends the server, and returns the port at which [`Self::start_at`] can start it again.
    pub(crate) async fn stop(mut self) -> u16 {
        self.server.child.kill().await.unwrap();
        self.server.port
    }

    /// The value for `--smtp-url`.
    pub(crate) fn url(&self) -> String {
        format!(
            "smtp://tessera:p%40ss%20word@127.0.0.1:{}",
            self.server.port
        )
    }

    /// Waits for the next mail to this address.
    pub(crate) async fn next_to(&mut self, address: &str) -> ReceivedMail {
        loop {
            if let Some(at) = self.unread.iter().position(|mail| mail.to == address) {
                return self.unread.remove(at);
            }
            let line = self.server.next_line().await;
            let member = |name: &str| line[name].as_str().unwrap().to_owned();
            self.unread.push(ReceivedMail {
                client_name: member("client_name"),
                from: member("from"),
                sender_name: member("sender_name"),
                to: member("to"),
                subject: member("subject"),
                text: member("text"),
                html: member("html"),
            });
        }
    }
}

impl ReceivedMail {
    /// The token of its link.
    pub(crate) fn token(&self) -> &str {
        let token = self
            .text
            .lines()
            .find_map(|line| Some(line.split_once("/console/link#token=")?.1));
        token.unwrap_or_else(|| panic!("no link in {}", self.text))
    }
}
