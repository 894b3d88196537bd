//! Customers manage their own organization and tenants, within the limits that the platform has set.

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};

use crate::rig::{Call, Organization, Rig};

fn create(rig: &Rig, organization: &Organization, slug: &str, plan: &str) -> Call {
    let body = json!({"slug": slug, "plan": plan, "organization": organization.slug});
    let call = rig.call(Method::POST, "/v1/tenants");
    call.by(&organization.key).json(&body)
}

async fn set_limits(rig: &Rig, organization: &Organization, limits: Value) {
    let path = format!("/v1/platform/organizations/{}/limits", organization.id);
    rig.put(&path, &limits).expect(200).await;
}

/// The slugs of a list, read in pages of two.
pub(crate) async fn slugs(rig: &Rig, key: &str, list: &str) -> Vec<String> {
    let (mut slugs, mut cursor) = (Vec::new(), String::new());
    loop {
        let call = rig.call(Method::GET, &format!("{list}&limit=2{cursor}"));
        let page = call.by(key).expect(200).await.json();
        let items = page["data"].as_array().unwrap().iter();
        slugs.extend(items.map(|item| item["slug"].as_str().unwrap().to_owned()));
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return slugs,
        }
    }
}

#[tokio::test]
async fn a_customer_creates_tenants_only_in_its_organization_and_on_its_plans() {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    let own = |method, path: &str| rig.call(method, path).by(&corp.key);
    let first = || create(&rig, &corp, "one", "pro").header("idempotency-key", "a");
    let created = first().expect(201).await;
    assert_eq!(created.field("/organization"), corp.id);
    let repeated = first().expect(201).await;
    assert_eq!(repeated.header("idempotent-replayed"), "true");
    assert_eq!(repeated.text, created.text);
    let of_rival = create(&rig, &rival, "two", "free").header("idempotency-key", "a");
    of_rival.expect(201).await;

    for (organization, plan, pointer, code) in [
        (None, "gold", "/plan", "plan_not_allowed"),
        (
            Some("rival"),
            "free",
            "/organization",
            "unknown_organization",
        ),
        (
            Some("nobody"),
            "free",
            "/organization",
            "unknown_organization",
        ),
        (Some("corp"), "enterprise", "/plan", "plan_not_allowed"),
        (Some("corp"), "gold", "/plan", "plan_not_allowed"),
    ] {
        let mut body = json!({"plan": plan, "organization": organization});
        let put = own(Method::PUT, "/v1/tenants/three").json(&body);
        body["slug"] = "three".into();
        for call in [put, own(Method::POST, "/v1/tenants").json(&body)] {
            let refused = call.refused(422, "validation_failed").await;
            assert_eq!(refused.field("/errors/0/pointer"), pointer);
            assert_eq!(refused.field("/errors/0/code"), code);
        }
    }
    let spread = json!({"plan": "free", "organization": "corp", "spread": true});
    own(Method::PUT, "/v1/tenants/three")
        .json(&spread)
        .refused(403, "forbidden")
        .await;
    let ensure = |slug: &str| {
        let body = json!({"plan": "free", "organization": "corp"});
        own(Method::PUT, &format!("/v1/tenants/{slug}")).json(&body)
    };
    assert_eq!(ensure("one").expect(200).await.field("/plan"), "pro");
    ensure("three").expect(201).await;
    // Slugs are unique in the installation, so that much is told of another's tenant.
    let taken = ensure("two").refused(409, "slug_taken").await;
    assert!(!taken.text.contains("rival") && !taken.text.contains(&rival.id));

    let patch = |body: Value| own(Method::PATCH, "/v1/tenants/one").json(&body);
    let upgrade = patch(json!({"plan": "enterprise"}));
    upgrade.refused(422, "validation_failed").await;
    patch(json!({"deletion_protection": true}))
        .expect(200)
        .await;
    let delete = || own(Method::DELETE, "/v1/tenants/one");
    delete().refused(409, "deletion_protected").await;
    patch(json!({"deletion_protection": false}))
        .expect(200)
        .await;
    let deleted = delete().expect(204).await;
    let operation = deleted.header("location");
    let followed = own(Method::GET, operation).expect(200).await;
    assert_eq!(followed.field("/tenant"), created.field("/id"));
    let foreign = rig.call(Method::GET, operation).by(&rival.key);
    foreign.refused(404, "not_found").await;
    let backups = own(Method::POST, "/internal/v1/backups").json(&json!({}));
    backups.refused(403, "forbidden").await;
}

#[tokio::test]
async fn the_limit_on_tenants_is_exact_and_binds_only_the_customer() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    set_limits(&rig, &corp, json!({"tenants": 2})).await;
    let slugs = ["a", "b", "c", "d"];
    let calls = slugs.map(|slug| create(&rig, &corp, slug, "free").send());
    let answers = join_all(calls).await;
    let mut statuses: Vec<_> = answers.iter().map(|answer| answer.status).collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [201, 201, 403, 403]);

    rig.tenant_of(&corp, "given").await;
    rig.delete("/v1/tenants/given").expect(204).await;
    let over = create(&rig, &corp, "e", "free");
    over.refused(403, "quota_exceeded").await;
    let created = answers.iter().find(|answer| answer.status == 201).unwrap();
    rig.delete(created.header("location")).expect(204).await;
    create(&rig, &corp, "e", "free").expect(201).await;

    let path = "/v1/platform/organizations/corp/limits";
    for (wrong, pointer) in [
        (json!({"tenants": 100_001}), "/tenants"),
        (json!({"members": 1u64 << 40}), "/members"),
        (json!({"plans": ["free", "gold"]}), "/plans/1"),
    ] {
        let refused = rig.put(path, &wrong).refused(422, "validation_failed");
        assert_eq!(refused.await.field("/errors/0/pointer"), pointer);
    }
    let shown = rig.call(Method::GET, "/v1/organizations/corp/limits");
    let shown = shown.by(&corp.key).expect(200).await;
    let limits = ["/tenants", "/members", "/plans"].map(|member| shown.field(member));
    assert_eq!(limits, ["2", "10", r#"["free"]"#]);
}

#[tokio::test]
async fn tenants_are_found_by_slug_label_and_organization_among_those_that_one_sees() {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    for (slug, organization, labels) in [
        ("shop-eu", Some("corp"), json!({"stage": "live"})),
        ("shop-of-rival", Some("rival"), json!({"stage": "live"})),
        ("shop-us", Some("corp"), json!({"stage": "a=b"})),
        ("store", Some("corp"), json!({})),
        ("workshop", None, json!({"stage": "live"})),
    ] {
        let body =
            json!({"slug": slug, "plan": "free", "organization": organization, "labels": labels});
        rig.post("/v1/tenants", &body).expect(201).await;
    }
    let of_corp = format!("organization={}&q=us", corp.id);
    for (key, query, expected) in [
        (&corp.key, "", &["shop-eu", "shop-us", "store"][..]),
        (&corp.key, "q=SHOP", &["shop-eu", "shop-us"]),
        (&corp.key, "q=%25", &[]),
        (&corp.key, "label=stage", &["shop-eu", "shop-us"]),
        (&corp.key, "label=stage=a=b", &["shop-us"]),
        (&rival.key, "label=stage=live", &["shop-of-rival"]),
        (
            &rig.admin,
            "label=stage=live",
            &["shop-eu", "shop-of-rival", "workshop"],
        ),
        (&rig.admin, "organization=rival", &["shop-of-rival"]),
        (&rig.admin, &of_corp, &["shop-us"]),
    ] {
        let found = slugs(&rig, key, &format!("/v1/tenants?{query}")).await;
        assert_eq!(found, expected, "{query}");
    }
    assert_eq!(slugs(&rig, &corp.key, "/v1/organizations?").await, ["corp"]);

    let list = |query: &str| {
        rig.call(Method::GET, &format!("/v1/tenants?{query}"))
            .by(&corp.key)
    };
    for name in ["rival", &rival.id, "nobody"] {
        let refused = list(&format!("organization={name}")).refused(404, "not_found");
        let detail = format!("organization {name} does not exist, or this API key may not see it");
        assert_eq!(refused.await.field("/detail"), detail);
    }
    for wrong in [
        "q=%00",
        &format!("q={}", "a".repeat(64)),
        "label=Stage",
        "label=a=%00",
    ] {
        list(wrong).refused(400, "invalid_parameter").await;
    }
    let cursor = list("limit=1").expect(200).await.field("/next_cursor");
    let other_filter = list(&format!("q=shop&cursor={cursor}"));
    other_filter.refused(400, "invalid_cursor").await;
    let borrowed = slugs(&rig, &rival.key, &format!("/v1/tenants?cursor={cursor}")).await;
    assert_eq!(borrowed, ["shop-of-rival"]);
}

#[tokio::test]
async fn a_tenant_is_moved_and_an_empty_organization_is_changed_and_deleted() {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    let tenant = rig.tenant("acme").await;
    let move_to = |to: Value| {
        rig.put(
            "/v1/platform/tenants/acme/organization",
            &json!({"organization": to}),
        )
    };
    let read_by = |key: &str| rig.call(Method::GET, "/v1/tenants/acme").by(key);
    read_by(&corp.key).refused(404, "not_found").await;
    move_to("nobody".into())
        .refused(422, "validation_failed")
        .await;
    let moved = move_to("corp".into()).expect(200).await;
    assert_eq!(moved.field("/organization"), corp.id);
    read_by(&corp.key).expect(200).await;
    let path = "/v1/organizations/corp";
    rig.delete(path)
        .refused(409, "organization_not_empty")
        .await;
    move_to(rival.id.into()).expect(200).await;
    read_by(&corp.key).refused(404, "not_found").await;
    read_by(&tenant.admin).expect(200).await;
    move_to(Value::Null).expect(200).await;
    read_by(&rival.key).refused(404, "not_found").await;

    let address = json!({"billing_address": "1 Main Street\nSpringfield"});
    let first = rig.patch(path, &address).expect(200).await;
    let renamed = rig.patch(path, &json!({"name": "Corp"})).expect(200).await;
    assert_eq!(
        renamed.json()["billing_address"],
        address["billing_address"]
    );
    let remove = || rig.patch(path, &json!({"billing_address": null}));
    let stale = remove().header("if-match", first.header("etag"));
    stale.refused(412, "stale_revision").await;
    remove().expect(200).await;
    let shown = rig.get(path).expect(200).await;
    assert_eq!(
        [shown.field("/name"), shown.field("/billing_address")],
        ["Corp", "null"]
    );
    for wrong in [json!({"name": null}), json!({"billing_address": "a\u{0}"})] {
        rig.patch(path, &wrong)
            .refused(422, "validation_failed")
            .await;
    }
    let owner = rig.member("corp", "owner").await;
    let delete = rig.call(Method::DELETE, path).by(&owner.cookie);
    delete.expect(204).await;
    read_by(&owner.cookie).refused(404, "not_found").await;
    read_by(&corp.key).refused(401, "unauthenticated").await;
}

#[tokio::test]
async fn a_user_has_another_role_in_each_organization_and_idempotency_keys_of_its_own() {
    let rig = Rig::start().await;
    for slug in ["corp", "partner", "rival"] {
        let organization = rig.organization(slug).await;
        rig.tenant_of(&organization, &format!("of-{slug}")).await;
    }
    let (ada, bob) = (
        rig.member("corp", "admin").await,
        rig.member("corp", "admin").await,
    );
    rig.add_member("partner", &ada, "viewer").await;
    let seen = slugs(&rig, &ada.cookie, "/v1/tenants?").await;
    assert_eq!(seen, ["of-corp", "of-partner"]);
    let delete = |slug: &str| {
        rig.call(Method::DELETE, &format!("/v1/tenants/{slug}"))
            .by(&ada.cookie)
    };
    delete("of-partner").refused(403, "forbidden").await;
    delete("of-corp").expect(204).await;

    let create = |cookie: &str, organization: &str| {
        let body = json!({"slug": "new", "plan": "free", "organization": organization});
        let call = rig.call(Method::POST, "/v1/tenants").by(cookie);
        call.json(&body).header("idempotency-key", "a")
    };
    create(&ada.cookie, "partner")
        .refused(403, "forbidden")
        .await;
    let created = create(&ada.cookie, "corp").expect(201).await;
    let next_session = rig.another_session(&ada.email).await;
    assert_eq!(
        create(&next_session, "corp").expect(201).await.text,
        created.text
    );
    create(&bob.cookie, "corp").refused(409, "slug_taken").await;
}

#[tokio::test]
async fn requests_of_an_organization_count_for_the_rate_of_the_tenant() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    for slug in ["limited", "other"] {
        rig.tenant_of(&corp, slug).await;
    }
    let quota = json!({"quotas": {"api_requests_per_second": {"limit": 1}}});
    let set = rig.patch("/v1/platform/tenants/limited/quotas", &quota);
    set.header("if-match", "*").expect(200).await;
    let get = |slug: &str| {
        rig.call(Method::GET, &format!("/v1/tenants/{slug}"))
            .by(&corp.key)
    };
    // Far more than the burst of a rate of 1.
    let answers = join_all((0..20).map(|_| get("limited").send())).await;
    assert!(answers.iter().any(|answer| answer.status == 429));
    get("other").expect(200).await;
}
