//! The tenants of a run, as a control plane would push them to every node.

use std::fmt;
use std::sync::Arc;

use tessera_config::{Config, ConfigOptions, MemoryDisk, PushStream};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    Change, ChangeBody, CredentialId, CredentialRecord, CredentialSecret, EventLog, Frame,
    FrameKey, GeneratedSecret, LimitCode, LimitValues, Policy, PushEnvelope, Revision, SecretKind,
    ServerKey, TenantId, TenantRecord, TenantSettings, TenantStatus, TimelineId,
};
use tessera_test_support::push::impatient_settings;

use super::plan::Plan;
use crate::contract::Tenant;

/// How many tenants a run has.
pub(crate) const TENANTS: u16 = 2;
/// How many idle ones it may have besides.
const IDLE_TENANTS: u16 = 3;
/// The one that is spread. In some runs it takes the place of the last tenant.
pub(crate) const SPREAD: Tenant = Tenant(255);

pub(crate) fn server_key() -> ServerKey {
    ServerKey::from_bytes([1; 32])
}

const FRAME_KEY: [u8; 32] = [2; 32];
const NONCE: &str = "0123456789abcdef0123456789abcdef";
const TIMELINE: TimelineId = TimelineId::from_bytes([9; 16]);
const REVISION: Revision = Revision(10);
const USERNAME: &str = "device";

/// An error that no run should have, for example an invalid name or packet.
#[derive(Debug)]
pub(crate) struct Refused(pub(crate) String);

impl<E: fmt::Display> From<E> for Refused {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}

/// The tenants of a run.
pub(crate) fn all(plan: &Plan) -> impl Iterator<Item = Tenant> + use<> {
    let last = if plan.has_spread_tenant {
        SPREAD
    } else {
        Tenant(TENANTS)
    };
    (1..TENANTS).map(Tenant).chain([last])
}

/// Those that it uses only now and then.
pub(crate) fn idle(plan: &Plan) -> impl Iterator<Item = Tenant> + use<> {
    let count = if plan.has_idle_tenants {
        IDLE_TENANTS
    } else {
        0
    };
    (1..=count).map(|number| Tenant(TENANTS + number))
}

/// A tenant's id. In one range of every store until that is split, or in two.
pub(crate) fn id(tenant: Tenant) -> TenantId {
    let mut bytes = [number(tenant).wrapping_mul(100); 16];
    // The other bytes are the same again after 64 tenants.
    bytes[15] ^= number(tenant) / 64;
    TenantId::new(bytes, tenant == SPREAD)
}

/// The user name and password of a tenant's clients.
pub(crate) fn access(tenant: Tenant) -> (String, String) {
    let password = secret(tenant).expose().to_owned();
    (format!("{}.{USERNAME}", slug(tenant)), password)
}

/// The configuration on a node's disk. A new disk gets all tenants.
pub(crate) fn config(disk: &MemoryDisk, plan: &Plan) -> Result<Config, Refused> {
    let mut options = ConfigOptions::default();
    if plan.has_idle_tenants {
        options.idle_tenants_max = 1;
    }
    let config = Config::open_with(Arc::new(disk.clone()), options)?;
    if config.position().0.is_some() {
        return Ok(config);
    }
    let settings = TenantSettings {
        event_log: if plan.has_event_log {
            EventLog::On
        } else {
            EventLog::Off
        },
        ..impatient_settings()
    };
    let mut changes = Vec::new();
    for tenant in all(plan).chain(idle(plan)) {
        let record = TenantRecord {
            settings: settings.into(),
            ..record(tenant)?
        };
        for body in [ChangeBody::Tenant(record), credential(tenant)?] {
            let (revision, tenant) = (REVISION, id(tenant));
            changes.push(Change {
                revision,
                tenant,
                body,
            });
        }
    }
    let snapshot = [
        Frame::SnapshotBegin {
            revision: REVISION,
            other_history: false,
            empty_allowed: false,
        },
        Frame::Changes {
            changes,
            last: None,
        },
        Frame::SnapshotEnd {
            revision: REVISION,
            last: None,
        },
    ];
    push(&config, REVISION, snapshot)?;
    Ok(config)
}

/// Pushes one change to a node.
pub(crate) fn change(config: &Config, tenant: Tenant, body: ChangeBody) -> Result<(), Refused> {
    let revision = Revision(config.position().1.0 + 1);
    let changes = vec![Change {
        revision,
        tenant: id(tenant),
        body,
    }];
    let last = None;
    push(config, revision, [Frame::Changes { changes, last }])
}

fn push(
    config: &Config,
    head: Revision,
    frames: impl IntoIterator<Item = Frame>,
) -> Result<(), Refused> {
    let key = FrameKey::from_bytes(FRAME_KEY);
    let mut stream = PushStream::new(config, key.clone(), NONCE);
    let hello = Frame::Hello {
        timeline: TIMELINE,
        head,
    };
    for (number, frame) in (0..).zip(std::iter::once(hello).chain(frames)) {
        let nonce = NONCE.to_owned();
        let envelope = PushEnvelope {
            nonce,
            number,
            frame,
        };
        stream.handle_line(key.seal(&envelope).as_line())?;
    }
    Ok(())
}

/// An active tenant.
pub(crate) fn record(tenant: Tenant) -> Result<TenantRecord, Refused> {
    // Too high to be reached, so that commands carry limits and nodes share rates.
    let limits = LimitValues::UNSET
        .with(LimitCode::PublishesPerSecond, Some(1_000_000))
        .with(LimitCode::Connections, Some(1_000_000));
    Ok(TenantRecord {
        slug: slug(tenant).parse()?,
        status: TenantStatus::Active,
        plan: "free".parse()?,
        limits,
        settings: impatient_settings().into(),
        is_converting: false,
        organization: None,
    })
}

/// The credential of its clients.
pub(crate) fn credential(tenant: Tenant) -> Result<ChangeBody, Refused> {
    let mut record = CredentialRecord::new(USERNAME.parse()?, Policy::AllowAll);
    record.secrets.push(stored_secret(&secret(tenant)));
    let id = CredentialId::from_bytes([number(tenant); 16]);
    Ok(ChangeBody::Credential { id, record })
}

/// A secret as a credential has it.
pub(crate) fn stored_secret(secret: &GeneratedSecret) -> CredentialSecret {
    CredentialSecret {
        key_id: secret.key_id(),
        digest: server_key().digest(secret.expose().as_bytes()),
        scram: None,
    }
}

/// The removal of that credential.
pub(crate) fn revocation(tenant: Tenant) -> ChangeBody {
    let id = CredentialId::from_bytes([number(tenant); 16]);
    ChangeBody::CredentialRemoved { id, former: None }
}

fn secret(tenant: Tenant) -> GeneratedSecret {
    GeneratedSecret::from_random(SecretKind::Device, [number(tenant); RANDOM_LEN])
}

fn slug(tenant: Tenant) -> String {
    format!("tenant-{}", tenant.0)
}

fn number(tenant: Tenant) -> u8 {
    u8::try_from(tenant.0).unwrap_or(u8::MAX)
}
