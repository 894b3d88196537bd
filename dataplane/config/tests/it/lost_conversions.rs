//! A restored database that is older than the conversion of a tenant.

use tessera_config::MemoryDisk;
use tessera_tenancy::{TenantId, TenantStatus};

use crate::support::{Stream, changes, open, remove_tenant, set_tenant, snapshot};

#[test]
fn only_the_former_id_of_a_spread_tenant_is_suspended_and_only_until_that_is_deleted() {
    let [former, other] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
    let spread = former.spread_successor([3; 16]);
    let disk = MemoryDisk::new();
    let restore = |revision, tenant| {
        let config = open(&disk);
        let frames = snapshot(revision, vec![set_tenant(tenant, "acme")]);
        Stream::open(&config, revision).send_all(frames).unwrap();
        let record = config.tenant(tenant).unwrap();
        (
            record.status,
            record.is_converting,
            config.outdated_id_of(spread).unwrap(),
        )
    };
    let serves = (TenantStatus::Active, false, None);
    assert_eq!(restore(9, spread), serves);
    assert_eq!(restore(8, other), serves);
    assert_eq!(
        restore(7, former),
        (TenantStatus::Suspended, true, Some(former))
    );

    let config = open(&disk);
    let deletion = changes(7, vec![remove_tenant(spread), set_tenant(former, "acme")]);
    Stream::open(&config, 9).send(deletion).unwrap();
    assert_eq!(config.tenant(former).unwrap().status, TenantStatus::Active);
    assert_eq!(config.spread_tenants(None, 9).unwrap(), []);
}
