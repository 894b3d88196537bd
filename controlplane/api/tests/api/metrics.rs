//! The pages for Prometheus.

use reqwest::Method;
use serde_json::json;

use crate::deletions::report;
use crate::rig::{Rig, Tenant, TestResponse};

const PLATFORM: &str = "/v1/platform/metrics";

#[tokio::test]
async fn a_tenant_reads_its_own_usage_and_the_platform_the_sum() {
    let rig = Rig::start().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    report_sessions(&rig, 1, &acme, 90).await;
    report_sessions(&rig, 2, &other, 7).await;

    let asked = rig.call(Method::GET, "/v1/tenants/acme/metrics");
    let page = asked.by(&acme.viewer).expect(200).await;
    assert!(
        page.header("content-type")
            .starts_with("text/plain; version=0.0.4")
    );
    let of = |metric: &str, quota: &str| {
        value(
            &page,
            &format!(r#"tessera_tenant_quota_{metric}{{quota="{quota}",tenant="acme"}}"#),
        )
    };
    assert_eq!(of("usage", "sessions"), Some("90"), "{}", page.text);
    assert_eq!(of("limit", "sessions"), Some("100"));
    assert_eq!(of("exceeded_total", "sessions"), Some("2"));
    assert_eq!(of("usage", "connections"), Some("0"));
    assert_eq!(of("usage", "topic_bytes_max"), None, "it is not measured");
    assert_eq!(
        of("limit", "message_expiry_max_seconds"),
        None,
        "there is none"
    );
    assert!(!page.text.contains("other"));

    let page = rig.get(PLATFORM).expect(200).await;
    assert_eq!(value(&page, "tessera_inbox_sessions"), Some("97"));
    let created = r#"tessera_http_request_seconds_count{code="201",route="/v1/tenants"}"#;
    assert_eq!(value(&page, created), Some("2"), "{}", page.text);
}

#[tokio::test]
async fn neither_tenants_nor_wrong_paths_add_series_to_the_page_of_the_platform() {
    let rig = Rig::start().await;
    let mut counts = Vec::new();
    for number in 1..=5 {
        let tenant = rig.tenant(&format!("tenant-{number}")).await;
        report_sessions(&rig, number, &tenant, number).await;
        rig.get(&format!("/v1/tenants/{}/metrics", tenant.slug))
            .expect(200)
            .await;
        rig.get(&format!("/nothing/{number}")).expect(404).await;
        counts.push(rig.get(PLATFORM).expect(200).await.text.lines().count());
    }
    // The first page does not count its own request yet.
    assert_eq!(counts[1..], [counts[1]; 4]);
}

async fn report_sessions(rig: &Rig, number: u64, tenant: &Tenant, sessions: u64) {
    let used = json!({"sessions": {"usage": sessions, "percent": sessions}});
    let usage = json!({"tenant": tenant.id, "used": used, "exceeded": {"sessions": 2}});
    let told = serde_json::from_value(json!({"kind": "usage", "tenants": [usage]}));
    report(rig, 1, number, told.unwrap()).await;
}

fn value<'a>(page: &'a TestResponse, series: &str) -> Option<&'a str> {
    let mut lines = page.text.lines();
    lines.find_map(|line| line.strip_prefix(series)?.strip_prefix(' '))
}
