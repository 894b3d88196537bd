//! Where devices connect.

use reqwest::Method;
use serde_json::json;

use crate::rig::Rig;

#[tokio::test]
async fn the_endpoints_of_a_tenant_have_its_slug() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let asked = rig.call(Method::GET, &format!("/v1/tenants/{}/endpoints", acme.id));
    let host = "acme.mqtt.example.com";
    let endpoint = json!({"url": format!("mqtts://{host}:8883"), "scheme": "mqtts", "host": host, "port": 8883});
    let told = asked.by(&acme.viewer).expect(200).await;
    assert_eq!(told.json(), json!({"data": [endpoint]}));
}
