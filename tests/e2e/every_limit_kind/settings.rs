//! A setting that turns something off.

use tessera_mqtt::ProtocolVersion;

use super::device::retained;
use super::tenant::Product;

const SETTING: &str = "retain_available";

pub(super) async fn check(product: &Product, version: ProtocolVersion) {
    let tenant = product.tenant(SETTING, version).await;
    let retain = async || {
        let mut device = tenant.device(1, "device").await;
        device.delivers(retained("t", 1)).await
    };
    tenant.set(SETTING, Some("no")).await;
    tenant.expect_stopped(retain().await, 0x9A, "no");
    tenant.set(SETTING, None).await;
    assert_eq!(retain().await, Ok(()), "{}", tenant.slug);
}
