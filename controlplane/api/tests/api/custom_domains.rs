//! Host names of customers.

use serde_json::{Value, json};

use crate::billing::restores::{back_up, restore};
use crate::rig::Rig;

const OF_ACME: &str = "/v1/tenants/acme/domains/main";
const OF_BETA: &str = "/v1/tenants/beta/domains/main";

fn domain() -> Value {
    json!({"host": "mqtt.acme.example"})
}

#[tokio::test]
async fn a_host_leads_to_one_tenant_until_that_is_deleted() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.tenant("beta").await;
    rig.put(OF_ACME, &domain()).expect(201).await;
    rig.put(OF_ACME, &domain()).expect(200).await;
    rig.put(OF_ACME, &json!({"host": "other.example"}))
        .expect(422)
        .await;
    rig.put(OF_BETA, &domain())
        .refused(409, "domain_taken")
        .await;
    rig.delete("/v1/tenants/acme").expect(204).await;
    rig.put(OF_BETA, &domain()).expect(201).await;
}

#[tokio::test]
async fn malformed_hosts_and_those_of_the_installation_are_refused() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for host in [
        "",
        "192.0.2.1",
        "*.acme.example",
        "acme.example:8883",
        "acme..example",
        "acme.example.",
        "ä.example",
        "mqtt.example.com",
        "beta.mqtt.example.com",
    ] {
        let refused = rig.put(OF_ACME, &json!({"host": host})).expect(422).await;
        assert_eq!(refused.json()["errors"][0]["pointer"], "/host", "{host}");
    }
    rig.put(OF_ACME, &json!({"host": "old-mqtt.example.com"}))
        .expect(201)
        .await;
}

#[tokio::test]
async fn a_restore_keeps_custom_domains_and_takes_none_from_another_tenant() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    rig.tenant("beta").await;
    let without = back_up(&rig, &acme).await;
    rig.put(OF_ACME, &domain()).expect(201).await;
    let with = back_up(&rig, &acme).await;
    restore(&rig, &without).await;
    rig.get(OF_ACME).expect(200).await;

    rig.delete("/v1/tenants/acme").expect(204).await;
    restore(&rig, &with).await;
    rig.delete(OF_ACME).expect(204).await;

    rig.put(OF_BETA, &domain()).expect(201).await;
    restore(&rig, &with).await;
    rig.get(OF_ACME).expect(404).await;
    rig.get(OF_BETA).expect(200).await;
}
