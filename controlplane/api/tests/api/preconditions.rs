//! `If-None-Match: *`, for every PUT of the document.

use futures_util::future::join_all;
use serde_json::json;

use crate::authority::request;
use crate::document::operations;
use crate::objects::authority;
use crate::rig::Rig;

#[tokio::test]
async fn a_put_creates_only_once_or_refuses_the_header() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let code = rig.post(
        "/v1/tenants/acme/certificate-authorities/verification-code",
        &json!({}),
    );
    let (certificate, verification) = authority(&code.expect(200).await.field("/code"));
    let mut creating = 0;
    for operation in operations().iter().filter(|one| one.method == "PUT") {
        let id = operation.id.as_str();
        let tenant = if id == "ensure_tenant" { "new" } else { "acme" };
        let put = |value: &str| {
            let call = request(
                &rig,
                operation,
                &[("tenant", tenant), ("organization", "corp")],
            )
            .by(&rig.admin)
            .header("if-none-match", value);
            match id {
                "put_certificate_authority" => {
                    call.json(&json!({"certificate": certificate, "verification": verification}))
                }
                // The tenant has a policy by then.
                "put_token_issuer" => call.json(&json!({"issuer": "shop", "everything": true,
                    "keys_url": "https://login.example.com/keys"})),
                _ => call,
            }
        };
        if !operation.parameters().any(|name| name == "If-None-Match") {
            assert!(operation.body["responses"]["201"].is_null(), "{id}");
            put("*").refused(400, "malformed_request").await;
            continue;
        }
        put("\"r1\"").refused(400, "malformed_request").await;
        // Only a node can decide that. The tests of `tessera-http` check it.
        if id == "put_retained_message" {
            continue;
        }
        let mut both = join_all([put("*").send(), put("*").send()]).await;
        both.sort_by_key(|response| response.status);
        assert!(
            both[0].status < 300 && both[1].status == 412,
            "{id}: {both:?}"
        );
        assert_eq!(both[1].field("/code"), "already_exists");
        assert_eq!(both[1].field("/current_etag"), both[0].header("etag"));
        creating += 1;
    }
    assert!(creating >= 10, "{creating}");
}
