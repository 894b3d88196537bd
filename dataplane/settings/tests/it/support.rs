//! A configuration with the tenants `acme` and `beta`.

use std::sync::Arc;

use tessera_config::{Config, MemoryDisk, PushStream};
use tessera_settings::SettingsQuestion;
use tessera_tenancy::{
    Change, ChangeBody, Frame, FrameKey, LimitCode, LimitValues, PushEnvelope, Revision,
    SettingValues, TenantId, TenantRecord, TenantStatus, TimelineId,
};

const NONCE: &str = "5f0c";

pub(crate) const ACME: TenantId = TenantId::from_bytes([1; 16]);
pub(crate) const BETA: TenantId = TenantId::from_bytes([2; 16]);

pub(crate) fn config(disk: &MemoryDisk) -> Config {
    let config = Config::open(Arc::new(disk.clone())).unwrap();
    let mut stream = PushStream::new(&config, key(), NONCE);
    let hello = Frame::Hello {
        timeline: TimelineId::from_bytes([9; 16]),
        head: Revision(2),
    };
    let tenants = [(1, ACME, "acme"), (2, BETA, "beta")];
    let changes = tenants.map(|(revision, tenant, slug)| Change {
        revision: Revision(revision),
        tenant,
        body: ChangeBody::Tenant(record(slug)),
    });
    let changes = Frame::Changes {
        changes: changes.into(),
        last: None,
    };
    for (number, frame) in (0..).zip([hello, changes]) {
        let nonce = NONCE.to_owned();
        let envelope = PushEnvelope {
            nonce,
            number,
            frame,
        };
        stream.handle_line(key().seal(&envelope).as_line()).unwrap();
    }
    config
}

pub(crate) fn question(tenant: TenantId, slug: &str) -> SettingsQuestion {
    SettingsQuestion {
        tenant,
        record: Arc::new(record(slug)),
    }
}

pub(crate) fn connections(config: &Config, tenant: TenantId) -> Option<u64> {
    config.tenant(tenant)?.limits.get(LimitCode::Connections)
}

fn record(slug: &str) -> TenantRecord {
    TenantRecord {
        slug: slug.parse().unwrap(),
        status: TenantStatus::Active,
        plan: "free".parse().unwrap(),
        limits: LimitValues::from_defaults(|plan| plan.free),
        settings: SettingValues::default(),
        is_converting: false,
        organization: None,
    }
}

fn key() -> FrameKey {
    FrameKey::from_bytes([9; 32])
}
