//! Gives a front end its tenants and credentials, in place of a control plane.

use tessera_config::{Config, PushStream};
use tessera_tenancy::{
    Change, ChangeBody, CredentialRecord, CredentialSecret, Frame, FrameKey, GeneratedSecret,
    IntegrationQos0, LimitValues, OverRate, Policy, PushEnvelope, QueueOverflow, Revision,
    ServerKey, TenantId, TenantRecord, TenantSettings, TenantStatus, TimelineId,
};

const NONCE: &str = "0123456789abcdef0123456789abcdef";
const TIMELINE: TimelineId = TimelineId::from_bytes([9; 16]);
const SNAPSHOT_REVISION: Revision = Revision(10);

/// The stream of configuration that a node gets. What a method sends is in force when it returns.
#[derive(Debug)]
pub struct Push {
    config: Config,
    stream: PushStream,
    key: FrameKey,
    frames_sent: u64,
    revision: Revision,
}

impl Push {
    pub(crate) fn begin(config: &Config) -> Self {
        let key = FrameKey::from_bytes([2; 32]);
        Self {
            config: config.clone(),
            stream: PushStream::new(config, key.clone(), NONCE),
            key,
            frames_sent: 0,
            revision: SNAPSHOT_REVISION,
        }
    }

    /// A new stream to the same node.
    #[must_use]
    pub fn reconnected(&self) -> Self {
        Self::begin(&self.config)
    }

    /// Sends the whole configuration. This must come first.
    pub fn snapshot(&mut self, contents: impl IntoIterator<Item = (TenantId, ChangeBody)>) {
        let revision = self.revision;
        self.send(Frame::Hello {
            timeline: TIMELINE,
            head: revision,
        });
        self.send(Frame::SnapshotBegin {
            revision,
            other_history: false,
            empty_allowed: false,
        });
        self.send_changes(contents);
        self.send(Frame::SnapshotEnd {
            revision,
            last: None,
        });
    }

    /// Sends one change, with the next revision.
    pub fn change(&mut self, change: (TenantId, ChangeBody)) {
        self.revision.0 += 1;
        self.send_changes([change]);
    }

    fn send_changes(&mut self, changes: impl IntoIterator<Item = (TenantId, ChangeBody)>) {
        let revision = self.revision;
        let changes = changes.into_iter().map(|(tenant, body)| Change {
            revision,
            tenant,
            body,
        });
        self.send(Frame::Changes {
            changes: changes.collect(),
            last: None,
        });
    }

    fn send(&mut self, frame: Frame) {
        let line = self.key.seal(&PushEnvelope {
            nonce: NONCE.to_owned(),
            number: self.frames_sent,
            frame,
        });
        self.frames_sent += 1;
        self.stream.handle_line(line.as_line()).unwrap();
    }
}

/// The key under which all secrets of tests are stored.
pub fn server_key() -> ServerKey {
    ServerKey::from_bytes([1; 32])
}

/// An active tenant with the default settings.
pub fn tenant_record(slug: &str, plan: &str, limits: LimitValues) -> TenantRecord {
    TenantRecord {
        slug: slug.parse().unwrap(),
        status: TenantStatus::Active,
        plan: plan.parse().unwrap(),
        limits,
        settings: TenantSettings::default().into(),
        is_converting: false,
        organization: None,
    }
}

/// The settings of a tenant that has chosen to be refused or dropped rather than to wait. A test then sees a limit at once.
pub fn impatient_settings() -> TenantSettings {
    TenantSettings {
        over_rate: OverRate::Refuse,
        integration_qos0: IntegrationQos0::Live,
        queue_overflow: QueueOverflow::DropOldest,
        ..TenantSettings::default()
    }
}

/// A credential whose devices log in with this secret.
pub fn credential_record(name: &str, secret: &GeneratedSecret, policy: Policy) -> CredentialRecord {
    let mut record = CredentialRecord::new(name.parse().unwrap(), policy);
    record.secrets.push(CredentialSecret {
        key_id: secret.key_id(),
        digest: server_key().digest(secret.expose().as_bytes()),
        scram: None,
    });
    record
}
