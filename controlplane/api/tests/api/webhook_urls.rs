//! The path and the query of a webhook's URL are a secret.

use reqwest::Method;
use serde_json::json;

use crate::rig::Rig;

const WEBHOOKS: [&str; 2] = [
    "/v1/tenants/acme/event-webhooks",
    "/v1/tenants/acme/login-webhooks",
];
const URL: &str = "https://hooks.example.com/T0/hush?code=hush";
const REDACTED: &str = "https://hooks.example.com/[redacted]";

#[tokio::test]
async fn only_callers_who_may_change_a_webhook_read_its_whole_url() {
    let rig = Rig::start().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let member = rig.member("corp", "viewer").await;
    let staff = rig.platform_user("platform-viewer").await;
    for all in WEBHOOKS {
        let one = format!("{all}/main");
        rig.put(&one, &json!({"url": URL})).expect(201).await;
        for (caller, expected) in [
            (&acme.admin, URL),
            (&acme.viewer, REDACTED),
            (&member.cookie, REDACTED),
            (&staff.cookie, REDACTED),
        ] {
            for (path, pointer) in [(all, "/data/0/url"), (one.as_str(), "/url")] {
                let shown = rig.call(Method::GET, path).by(caller).expect(200).await;
                assert_eq!(shown.field(pointer), expected);
            }
        }
    }
    for log in ["/v1/platform/audit-log", "/v1/platform/audit-log.csv"] {
        let text = rig.get(log).expect(200).await.text;
        assert!(text.contains(REDACTED) && !text.contains("hush"));
    }
}

#[tokio::test]
async fn a_redacted_url_never_replaces_the_real_one() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    for all in WEBHOOKS {
        let one = format!("{all}/main");
        let put = |url: &str| rig.put(&one, &json!({"url": url}));
        put(REDACTED).expect(422).await;
        put(URL).expect(201).await;
        for (url, status) in [
            (REDACTED, 200),
            ("https://hooks.example.com/%5Bredacted%5D", 200),
            ("https://other.example.com/[redacted]", 422),
            ("https://hooks.example.com/[redacted, changed]", 422),
        ] {
            put(url).expect(status).await;
            assert_eq!(rig.get(&one).expect(200).await.field("/url"), URL);
        }
    }
}
