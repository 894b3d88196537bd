//! Clients of other projects connect to every port, with every kind of credential. Each sends a message to itself.

mod logins;

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::Arc;

use futures_util::future::join_all;
use rumqttc::{Event, MqttOptions, Packet, QoS, TlsConfiguration, Transport};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;
use tokio::time::timeout;

use crate::clients::open;
use crate::dev::{Sandbox, TIMEOUT, text};
use crate::listeners::{trust, trust_with_certificate};

use Port::{Mqtt, Mqtts, Ws, Wss};
use logins::Credential::{Certificate, ChosenPassword, GeneratedSecret, SecretByScram, Token};
use logins::{Credential, Proof, Proofs};

/// What every client can send.
const PASSWORDS: &[Credential] = &[GeneratedSecret, ChosenPassword, Token];
/// `dev` asks for certificates on its port for MQTT over TLS.
const ALL: &[Credential] = &[GeneratedSecret, ChosenPassword, Token, Certificate];
/// The same, and enhanced authentication of MQTT 5.
const ALL_AND_SCRAM: &[Credential] = &[
    GeneratedSecret,
    ChosenPassword,
    Token,
    Certificate,
    SecretByScram,
];

/// What each client can do.
const TABLE: [(Client, &[Port], &[Credential]); 5] = [
    (Client::Mosquitto, &[Mqtt, Mqtts], ALL),
    (Client::Rumqttc, &[Mqtt, Mqtts], ALL),
    (Client::Paho, &[Mqtt, Mqtts, Ws, Wss], ALL),
    (Client::MqttJs, &[Mqtt, Mqtts, Ws, Wss], ALL_AND_SCRAM),
    (Client::MqttJsInChromium, &[Ws, Wss], PASSWORDS),
];

/// The message that each client sends to itself.
const MESSAGE: &str = "hello";

#[derive(Debug, Clone, Copy)]
enum Client {
    Mosquitto,
    Rumqttc,
    Paho,
    MqttJs,
    MqttJsInChromium,
}

#[derive(Debug, Clone, Copy)]
enum Port {
    Mqtt,
    Mqtts,
    Ws,
    Wss,
}

/// One cell of the table.
struct Attempt {
    port: Port,
    /// Its number.
    number: u16,
    credential: Credential,
    proof: Proof,
}

#[tokio::test]
async fn every_client_connects_to_every_port_with_every_credential() {
    let folder = installed().await;
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let proofs = Proofs::create(&sandbox, &dev).await;
    let runs = TABLE.iter().map(async |(client, ports, credentials)| {
        let mut attempts = Vec::new();
        for port in *ports {
            let possible = credentials
                .iter()
                .filter(|credential| matches!(port, Mqtts) || **credential != Certificate);
            attempts.extend(possible.map(|credential| Attempt {
                port: *port,
                number: port.number(&dev.ready),
                credential: *credential,
                proof: proofs.of(*credential),
            }));
        }
        let expected: Vec<String> = attempts.iter().map(|it| it.line(MESSAGE)).collect();
        let printed = client.run(&folder, &dev.ready, &attempts).await;
        assert_eq!(printed, expected.join("\n"), "{client:?}");
    });
    join_all(runs).await;
    dev.stop().await;
}

/// Installs paho and MQTT.js, unless an earlier run did, and returns their folder.
pub(crate) async fn installed() -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("clients");
    let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/clients/install");
    let output = Command::new(install).arg(&folder).output().await.unwrap();
    assert!(
        output.status.success(),
        "cannot install the MQTT clients for this test (`.ci/prepare` installs what that needs):\n{}",
        text(&output.stderr)
    );
    folder
}

impl Attempt {
    /// What a client prints for this attempt.
    fn line(&self, outcome: &str) -> String {
        format!("{self}: {outcome}")
    }

    /// The form that the programs in `tests/clients` read.
    fn login(&self) -> Value {
        let Proof {
            username,
            password,
            certificate,
        } = &self.proof;
        json!({
            "name": self.to_string(), "url": self.url(), "username": username, "password": password,
            "certificate": certificate, "by_scram": self.credential == SecretByScram,
        })
    }

    fn url(&self) -> String {
        let (scheme, path) = match self.port {
            Mqtt => ("mqtt", ""),
            Mqtts => ("mqtts", ""),
            Ws => ("ws", "/mqtt"),
            Wss => ("wss", "/mqtt"),
        };
        format!("{scheme}://127.0.0.1:{}{path}", self.number)
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} with {:?}", self.port, self.credential)
    }
}

impl Port {
    fn number(self, ready: &Value) -> u16 {
        let member = match self {
            Mqtt => "mqtt_port",
            Mqtts => "mqtts_port",
            Ws => "ws_port",
            Wss => "wss_port",
        };
        u16::try_from(ready[member].as_u64().unwrap()).unwrap()
    }

    const fn is_secure(self) -> bool {
        matches!(self, Mqtts | Wss)
    }
}

impl Client {
    /// Returns a line for each attempt, with the message that came back or an error.
    async fn run(self, folder: &Path, ready: &Value, attempts: &[Attempt]) -> String {
        let python = folder.join("python/bin/python");
        let (program, script) = match self {
            Self::Mosquitto => {
                let runs = attempts.iter().map(|attempt| mosquitto(attempt, ready));
                return join_all(runs).await.join("\n");
            }
            Self::Rumqttc => {
                let runs = attempts.iter().map(|attempt| rumqttc(attempt, ready));
                return join_all(runs).await.join("\n");
            }
            Self::Paho => (python.as_path(), "paho_client.py"),
            Self::MqttJs => (Path::new("node"), "node_client.mjs"),
            Self::MqttJsInChromium => (Path::new("node"), "browser_client.mjs"),
        };
        run_script(program, &folder.join(script), attempts, ready).await
    }
}

/// Runs a program of `tests/clients`. It reads the logins from standard input.
async fn run_script(program: &Path, script: &Path, attempts: &[Attempt], ready: &Value) -> String {
    let logins: Vec<Value> = attempts.iter().map(Attempt::login).collect();
    let job = json!({ "ca_file": ready["ca_file"], "logins": logins }).to_string();
    let mut child = Command::new(program)
        .arg(script)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut input = child.stdin.take().unwrap();
    input.write_all(job.as_bytes()).await.unwrap();
    drop(input);
    let output = timeout(TIMEOUT, child.wait_with_output()).await;
    outcome(&output.unwrap().unwrap())
}

/// Publishes a retained message with `mosquitto_pub` and reads it with `mosquitto_sub`.
async fn mosquitto(attempt: &Attempt, ready: &Value) -> String {
    let run = async |program: &str, more: &[&str]| {
        let Proof {
            username,
            password,
            certificate,
        } = &attempt.proof;
        let mut command = Command::new(program);
        command
            .args([
                "-h",
                "127.0.0.1",
                "-p",
                &attempt.number.to_string(),
                "-q",
                "1",
            ])
            .args(["-u", username, "-P", password])
            .args(["-t", &format!("mosquitto/{attempt}")])
            .args(more)
            .kill_on_drop(true);
        if attempt.port.is_secure() {
            command.args(["--cafile", ready["ca_file"].as_str().unwrap()]);
        }
        if let Some([certificate, key]) = certificate {
            command.arg("--cert").arg(certificate).arg("--key").arg(key);
        }
        let output = timeout(TIMEOUT, command.output()).await;
        outcome(&output.unwrap().unwrap())
    };
    let sent = run("mosquitto_pub", &["-r", "-m", MESSAGE]).await;
    if !sent.is_empty() {
        return attempt.line(&sent);
    }
    attempt.line(&run("mosquitto_sub", &["-C", "1"]).await)
}

async fn rumqttc(attempt: &Attempt, ready: &Value) -> String {
    let Proof {
        username,
        password,
        certificate,
    } = &attempt.proof;
    let id = format!("rumqttc {attempt}");
    let mut options = MqttOptions::new(id, "127.0.0.1", attempt.number);
    options.set_credentials(username, password);
    if attempt.port.is_secure() {
        let trust = match certificate {
            Some(files) => trust_with_certificate(ready, files),
            None => trust(ready),
        };
        let trust = TlsConfiguration::Rustls(Arc::new(trust));
        options.set_transport(Transport::tls_with_config(trust));
    }
    let (client, mut events) = open(options);
    let topic = format!("rumqttc/{attempt}");
    let qos = QoS::AtLeastOnce;
    client.subscribe(&topic, qos).await.unwrap();
    client.publish(&topic, qos, false, MESSAGE).await.unwrap();
    loop {
        match timeout(TIMEOUT, events.poll()).await.unwrap() {
            Ok(Event::Incoming(Packet::Publish(back))) => {
                return attempt.line(&text(&back.payload));
            }
            Ok(_) => {}
            Err(error) => return attempt.line(&error.to_string()),
        }
    }
}

/// What a program printed, without the last line end. If it failed, its errors follow.
fn outcome(output: &Output) -> String {
    let mut printed = text(&output.stdout);
    if !output.status.success() {
        printed += &text(&output.stderr);
    }
    printed.trim_end().to_owned()
}
