//! Logins against a configuration in memory, as devices see them.

mod certificates;
mod copies;
mod issued;
mod precedence;
mod webhook;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tessera_config::{Config, MemoryDisk, PushStream};
use tessera_login_methods::password::hash_password;
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    Action, Change, ChangeBody, CredentialId, CredentialRecord, CredentialSecret, Effect, Frame,
    FrameKey, GeneratedSecret, LimitValues, Policy, PushEnvelope, Revision, SecretKind, ServerKey,
    SettingValues, Statement, TenantId, TenantRecord, TenantStatus, TimelineId,
};
use tokio::time::Instant;

use crate::failures::{FAILURES_MAX, NAMES_MAX};
use crate::{
    Attempt, DisclosedCause, KeySource, LoggedIn, Login, LoginOptions, Peer, PeerDetails,
    REFUSAL_STEP, Refused, RefusedCause,
};

/// In 2027.
const NOW: u64 = 1_800_000_000;
const NONCE: &str = "0123456789abcdef0123456789abcdef";
const TIMELINE: TimelineId = TimelineId::from_bytes([9; 16]);
fn server_key() -> ServerKey {
    ServerKey::from_bytes([1; 32])
}
const ACME: &str = "acme";
const BETA: &str = "beta";

/// A node's configuration with the tenants `acme` and `beta`, which knows the device domain `mqtt.example.com`.
pub(crate) struct Node {
    pub(crate) login: Login,
    disk: MemoryDisk,
    push: PushStream,
    sent: u64,
    revision: u64,
}

fn options(key_source: Arc<dyn KeySource>) -> LoginOptions {
    LoginOptions {
        device_domain: Some("mqtt.example.com".into()),
        key_source,
        webhooks: None,
        copier: None,
    }
}

/// What a device sends.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sent {
    pub(crate) username: String,
    pub(crate) password: Vec<u8>,
    pub(crate) server_name: Option<&'static str>,
    pub(crate) certificates: Vec<Vec<u8>>,
    pub(crate) client_id: Option<&'static str>,
    pub(crate) address: u8,
}

impl Node {
    pub(crate) fn new() -> Self {
        Self::with_key_source(LoginOptions::default().key_source)
    }

    pub(crate) fn with_key_source(key_source: Arc<dyn KeySource>) -> Self {
        Self::with_options(options(key_source))
    }

    /// Starts the node again on its disk. From then on it has no control plane.
    pub(crate) fn restart(&mut self, key_source: Arc<dyn KeySource>) {
        let config = Config::open(Arc::new(self.disk.clone())).unwrap();
        self.login = Login::new(config, server_key(), options(key_source));
    }

    pub(crate) fn with_options(options: LoginOptions) -> Self {
        let disk = MemoryDisk::new();
        let config = Config::open(Arc::new(disk.clone())).unwrap();
        let mut node = Self {
            push: PushStream::new(&config, key(), NONCE),
            login: Login::new(config, server_key(), options),
            disk,
            sent: 0,
            revision: 1,
        };
        let revision = Revision(1);
        node.send(Frame::Hello {
            timeline: TIMELINE,
            head: revision,
        });
        node.send(Frame::SnapshotBegin {
            revision,
            other_history: false,
            empty_allowed: true,
        });
        node.send(Frame::SnapshotEnd {
            revision,
            last: None,
        });
        for slug in [ACME, BETA] {
            node.set_tenant(slug, TenantStatus::Active);
        }
        node
    }

    pub(crate) fn set_tenant(&mut self, slug: &str, status: TenantStatus) {
        let record = TenantRecord {
            slug: slug.parse().unwrap(),
            status,
            plan: "free".parse().unwrap(),
            limits: LimitValues::from_defaults(|defaults| defaults.free),
            settings: SettingValues::default(),
            is_converting: false,
            organization: None,
        };
        self.change(slug, ChangeBody::Tenant(record));
    }

    pub(crate) fn change(&mut self, slug: &str, body: ChangeBody) {
        self.revision += 1;
        let change = Change {
            revision: Revision(self.revision),
            tenant: tenant(slug),
            body,
        };
        self.send(Frame::Changes {
            changes: vec![change],
            last: None,
        });
    }

    /// Gives a tenant a credential, whose id follows from its name.
    pub(crate) fn set_credential(&mut self, slug: &str, record: CredentialRecord) {
        let id = credential(record.username.as_str());
        self.change(slug, ChangeBody::Credential { id, record });
    }

    pub(crate) async fn log_in(&self, sent: &Sent) -> Result<LoggedIn, Refused> {
        let mut peer = Peer::from(SocketAddr::from(([192, 0, 2, sent.address], 1)));
        peer.details = Some(Box::new(PeerDetails {
            server_names: sent.server_name.map(str::to_owned).into_iter().collect(),
            certificates: sent.certificates.clone(),
            http: None,
        }));
        let attempt = Attempt {
            peer: &peer,
            username: Some(&sent.username),
            password: Some(&sent.password),
            client_id: sent.client_id.map(str::as_bytes),
            now_seconds: NOW,
        };
        self.login.log_in(&attempt).await
    }

    /// Whether a right login has signatures checked on other threads, in the queue of `requester`. It finds that full then.
    pub(crate) async fn is_queued_for(&self, requester: Option<&str>, sent: &Sent) -> bool {
        self.log_in(sent).await.unwrap();
        let (mut releases, mut jobs) = (Vec::new(), Vec::new());
        loop {
            let (release, held) = std::sync::mpsc::channel::<()>();
            let job = self
                .login
                .work
                .run(requester.map(tenant), move || held.recv());
            let mut job = Box::pin(job);
            if futures_util::poll!(&mut job).is_ready() {
                break;
            }
            releases.push(release);
            jobs.push(job);
        }
        let refused = self.log_in(sent).await.err();
        drop(releases);
        futures_util::future::join_all(jobs).await;
        let cause = refused.map(|refused| refused.cause);
        assert!(
            matches!(cause, None | Some(RefusedCause::Busy)),
            "{cause:?}"
        );
        cause.is_some()
    }

    /// Why a device is refused, how many password hashes that takes, and how long.
    async fn refusal(&self, sent: &Sent) -> (RefusedCause, u64, Duration) {
        let (hashes, begun) = (self.login.hashes_computed(), Instant::now());
        let refused = self.log_in(sent).await.unwrap_err();
        (
            refused.cause,
            self.login.hashes_computed() - hashes,
            begun.elapsed(),
        )
    }

    fn send(&mut self, frame: Frame) {
        let envelope = PushEnvelope {
            nonce: NONCE.to_owned(),
            number: self.sent,
            frame,
        };
        self.sent += 1;
        let line = key().seal(&envelope);
        self.push.handle_line(line.as_line()).unwrap();
    }
}

fn key() -> FrameKey {
    FrameKey::from_bytes([2; 32])
}

pub(crate) fn tenant(slug: &str) -> TenantId {
    TenantId::from_bytes([slug.as_bytes()[0]; 16])
}

fn credential(username: &str) -> CredentialId {
    let mut id = [0; 16];
    id[..username.len()].copy_from_slice(username.as_bytes());
    CredentialId::from_bytes(id)
}

fn random(slug: &str) -> [u8; RANDOM_LEN] {
    [slug.as_bytes()[0]; RANDOM_LEN]
}

fn with_secrets(username: &str, secrets: &[&GeneratedSecret]) -> CredentialRecord {
    let mut record = CredentialRecord::new(username.parse().unwrap(), Policy::AllowAll);
    record.secrets = secrets
        .iter()
        .map(|secret| CredentialSecret {
            key_id: secret.key_id(),
            digest: server_key().digest(secret.expose().as_bytes()),
            scram: None,
        })
        .collect();
    record
}

fn with_password(username: &str, password: &str) -> CredentialRecord {
    let mut record = CredentialRecord::new(username.parse().unwrap(), Policy::AllowAll);
    record.passwords = vec![hash_password(password.as_bytes(), [7; 16])];
    record
}

/// A credential whose policy denies `connect`.
fn denying(username: &str) -> CredentialRecord {
    let statement = Statement {
        effect: Effect::Deny,
        actions: vec![Action::Connect],
        topics: Vec::new(),
    };
    let policy = Policy::Statements(vec![statement].try_into().unwrap());
    CredentialRecord::new(username.parse().unwrap(), policy)
}

/// A policy that allows to publish to these topics.
fn allow(topics: &str) -> Policy {
    let statement = Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish],
        topics: vec![topics.to_owned()],
    };
    Policy::Statements(vec![statement].try_into().unwrap())
}

fn sent(username: &str, password: &str) -> Sent {
    Sent {
        username: username.to_owned(),
        password: password.into(),
        ..Sent::default()
    }
}

fn behind(server_name: &'static str, sent: Sent) -> Sent {
    Sent {
        server_name: Some(server_name),
        ..sent
    }
}

#[tokio::test(start_paused = true)]
async fn a_generated_secret_logs_in_wherever_the_tenant_is_named() {
    let mut node = Node::new();
    let long = GeneratedSecret::from_random(SecretKind::Device, random(ACME));
    let short = GeneratedSecret::short_from_random(random(BETA));
    node.set_credential(ACME, with_secrets("a.b", &[&long, &short]));
    let server = "acme.mqtt.example.com";
    for secret in [&long, &short] {
        let secret = secret.expose();
        for sent in [
            sent("acme.a.b", secret),
            // The key id names the tenant.
            sent("a.b", secret),
            behind(server, sent("acme.a.b", secret)),
            behind(server, sent("a.b", secret)),
            behind("localhost", sent("acme.a.b", secret)),
        ] {
            let device = node.log_in(&sent).await.unwrap();
            assert_eq!(device.identity.tenant, tenant(ACME), "{sent:?}");
            assert_eq!(device.identity.username.as_str(), "a.b", "{sent:?}");
        }
        for (server, told) in [
            ("beta.mqtt.example.com", Some(tenant(BETA))),
            ("nobody.mqtt.example.com", None),
        ] {
            let refused = node.log_in(&behind(server, sent("acme.a.b", secret))).await;
            assert_eq!(refused.unwrap_err().tenant, told);
        }
        for sent in [
            sent("beta.a.b", secret),
            behind("beta.mqtt.example.com", sent("a.b", secret)),
            behind("beta.mqtt.example.com", sent("acme.a.b", secret)),
            behind("nobody.mqtt.example.com", sent("a.b", secret)),
            sent("acme.b", secret),
            sent("", secret),
            sent("acme.a.b", &secret[1..]),
        ] {
            let refused = node.log_in(&sent).await.unwrap_err();
            assert_eq!(
                refused.cause.answer(),
                DisclosedCause::NotAuthorized,
                "{sent:?}"
            );
        }
    }
    assert_eq!(
        node.login.hashes_computed(),
        2,
        "those without their first letter"
    );
}

#[tokio::test(start_paused = true)]
async fn a_user_name_with_special_characters_names_nobody_else() {
    let mut node = Node::new();
    node.set_credential(BETA, with_password("x", "secret"));
    for username in [
        "beta/x",
        "x@beta",
        "beta:x",
        "beta\0x",
        "#",
        "+",
        ".*",
        "beta.+",
        "BETA.x",
        "beta .x",
        "bet\u{430}.x",
    ] {
        let refused = node.log_in(&sent(username, "secret")).await.unwrap_err();
        assert_eq!(
            refused.cause.answer(),
            DisclosedCause::NotAuthorized,
            "{username:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_password_is_hashed_once_and_forgotten_when_it_changes() {
    let mut node = Node::new();
    node.set_credential(ACME, with_password("x", "first"));
    node.set_credential(BETA, with_password("x", "other"));
    let (first, second) = (sent("acme.x", "first"), sent("acme.x", "second"));
    for _ in 0..3 {
        node.log_in(&first).await.unwrap();
    }
    assert_eq!(node.login.hashes_computed(), 1);
    // What one tenant's device has shown is worth nothing at another tenant.
    assert!(node.log_in(&sent("beta.x", "first")).await.is_err());
    let device = node.log_in(&first).await.unwrap();
    assert!(node.login.current_policy(&device.identity).is_ok());
    node.set_credential(ACME, with_password("x", "second"));
    assert!(node.login.current_policy(&device.identity).is_err());
    assert!(node.log_in(&first).await.is_err());
    node.log_in(&second).await.unwrap();
}

/// The clock stands still while hashes are computed, so what is measured is only the time until the answer.
#[tokio::test(start_paused = true)]
async fn whatever_is_wrong_looks_the_same_and_takes_the_same_work() {
    let mut node = Node::new();
    let secret = GeneratedSecret::from_random(SecretKind::Device, random(ACME));
    node.set_credential(ACME, with_password("x", "secret"));
    node.set_credential(ACME, with_secrets("y", &[&secret]));
    let unknown = GeneratedSecret::from_random(SecretKind::Device, random(BETA));
    for (hashes, password, users) in [
        (
            1,
            "wrong",
            ["acme.x", "acme.y", "acme.nobody", "nobody.x", "x"],
        ),
        (
            0,
            unknown.expose(),
            ["acme.x", "acme.y", "acme.nobody", "nobody.x", "x"],
        ),
        (
            0,
            secret.expose(),
            ["acme.x", "beta.y", "acme.nobody", "nobody.x", "x"],
        ),
        (0, "", ["acme.x", "acme.y", "acme.nobody", "nobody.x", "x"]),
    ] {
        for username in users {
            let (cause, computed, time) = node.refusal(&sent(username, password)).await;
            assert_eq!(
                cause.answer(),
                DisclosedCause::NotAuthorized,
                "{username}: {cause}"
            );
            assert_eq!(computed, hashes, "{username}: {cause}");
            // Tokio's timer has a resolution of a millisecond.
            let late = time.checked_sub(REFUSAL_STEP).unwrap();
            assert!(late <= Duration::from_millis(1), "{username}: {time:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_device_with_an_old_password_locks_out_only_its_user_name_at_its_address() {
    let mut node = Node::new();
    node.set_credential(ACME, with_password("stale", "secret"));
    node.set_credential(ACME, with_password("other", "secret"));
    node.set_credential(BETA, with_password("stale", "secret"));
    let mut guesses = 0;
    while node.refusal(&sent("acme.stale", "old")).await.0 != RefusedCause::TooManyFailures {
        guesses += 1;
    }
    assert!(
        (FAILURES_MAX..2 * FAILURES_MAX).contains(&guesses),
        "{guesses}"
    );
    let right = sent("acme.stale", "secret");
    let refusal = node.refusal(&right).await;
    assert_eq!(refusal, (RefusedCause::TooManyFailures, 0, Duration::ZERO));
    for innocent in [
        sent("acme.other", "secret"),
        sent("beta.stale", "secret"),
        Sent {
            address: 2,
            ..right
        },
    ] {
        node.log_in(&innocent).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn guessing_with_ever_new_names_is_bounded_and_spares_other_tenants() {
    let mut node = Node::new();
    let secret = GeneratedSecret::from_random(SecretKind::Device, random(ACME));
    node.set_credential(ACME, with_secrets("y", &[&secret]));
    node.set_credential(ACME, with_password("known", "secret"));
    node.set_credential(BETA, with_password("new", "secret"));
    node.log_in(&sent("acme.known", "secret")).await.unwrap();
    // The answers do not tell which tenant exists.
    for slug in [ACME, "nobody"] {
        for number in 0..=NAMES_MAX {
            let guess = sent(&format!("{slug}.{number}"), "guess");
            let is_over = node.refusal(&guess).await.0 == RefusedCause::TooManyFailures;
            assert_eq!(is_over, number == NAMES_MAX, "{guess:?}");
        }
    }
    let before = node.login.hashes_computed();
    for number in 0..FAILURES_MAX {
        let (cause, ..) = node.refusal(&sent(&format!("t{number}.x"), "guess")).await;
        assert_eq!(cause, RefusedCause::UnknownTenant);
    }
    // These took five seconds.
    assert!(node.login.hashes_computed() - before <= 2);
    // What is cheap goes on to work.
    node.log_in(&sent("acme.y", secret.expose())).await.unwrap();
    node.log_in(&sent("acme.known", "secret")).await.unwrap();
    node.log_in(&sent("beta.new", "secret")).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_device_with_the_right_secret_is_told_why_it_may_not_connect() {
    let mut node = Node::new();
    let allowed = with_password("x", "secret");
    node.set_credential(ACME, allowed.clone());
    let right = sent("acme.x", "secret");
    let device = node.log_in(&right).await.unwrap();
    let denied = CredentialRecord {
        policy: denying("x").policy,
        ..allowed.clone()
    };
    node.set_credential(ACME, denied);
    let ended = node.login.current_policy(&device.identity).unwrap_err();
    assert_eq!(ended, RefusedCause::ConnectDenied);
    assert_eq!(node.refusal(&right).await.0, RefusedCause::ConnectDenied);
    node.set_credential(ACME, allowed);
    node.set_tenant(ACME, TenantStatus::Suspended);
    assert_eq!(node.refusal(&right).await.0, RefusedCause::Suspended);
    let wrong = sent("acme.x", "wrong");
    assert_eq!(node.refusal(&wrong).await.0, RefusedCause::WrongPassword);
}
