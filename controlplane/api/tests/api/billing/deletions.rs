//! Deleting, creating and moving tenants changes no charge.

use reqwest::Method;
use serde_json::json;

use super::{
    ACME, BASE, CORP, add_version, change_plan, close_april, get, invoice, move_tenant, priced_rig,
    set_date, set_limit, sums, suspended_for, until_enforced, use_messages,
};

#[tokio::test]
async fn a_new_tenant_continues_one_that_its_payer_has_deleted() {
    let rig = priced_rig().await;
    add_version(&rig, "free", [BASE, 100, 1]).await;
    let (corp, other) = (
        rig.organization("corp").await,
        rig.organization("other").await,
    );
    for (day, slug) in [(1, "acme"), (12, "acme"), (28, "renamed")] {
        set_date(&rig, &format!("2100-04-{day:02}")).await;
        use_messages(&rig, &rig.tenant_of(&corp, slug).await, 60).await;
        rig.delete(&format!("/v1/tenants/{slug}")).expect(204).await;
    }
    assert_eq!(invoice(&rig, CORP, "current").await, [80, 0, BASE + 80]);

    for (owner, slug, total) in [
        (&other, "stranger", BASE / 10),
        (&corp, "fourth", 5),
        (&corp, "beside", BASE / 10),
    ] {
        let tenant = rig.tenant_of(owner, slug).await;
        use_messages(&rig, &tenant, 5).await;
        assert_eq!(
            invoice(&rig, &format!("/v1/tenants/{slug}"), "current").await[2],
            total,
            "{slug}"
        );
    }
    let key = json!({"name": "bills", "role": "tenant-admin", "scopes": ["billing:read"]});
    let key = rig
        .post(&format!("{CORP}/api-keys"), &key)
        .expect(201)
        .await
        .field("/secret");
    let own = rig
        .call(Method::GET, &format!("{CORP}/invoices/current?limit=1"))
        .by(&key);
    assert_eq!(
        sums(&own.expect(200).await.json()),
        [85, 0, BASE + BASE / 10 + 85]
    );

    close_april(&rig).await;
    assert_eq!(
        invoice(&rig, CORP, "2100-04").await,
        [85, 0, BASE + BASE / 10 + 85]
    );
}

#[tokio::test]
async fn nothing_is_continued_from_another_plan_or_month() {
    let rig = priced_rig().await;
    add_version(&rig, "pro", [50, 0, 0]).await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    change_plan(&rig, "pro").await;
    use_messages(&rig, &acme, 1).await;
    for (date, total) in [("2100-04-16", 50 + BASE / 2 + 1), ("2100-05-01", BASE + 1)] {
        rig.delete(ACME).expect(204).await;
        set_date(&rig, date).await;
        use_messages(&rig, &rig.tenant_of(&corp, "acme").await, 1).await;
        assert_eq!(invoice(&rig, CORP, "current").await[2], total);
    }
}

#[tokio::test]
async fn a_deleted_tenant_keeps_its_cap_and_the_next_one_gets_no_second_waiver() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    set_limit(&rig, ACME, 10, "stop").await;
    use_messages(&rig, &acme, 100).await;
    rig.delete(ACME).expect(204).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [100, 90, BASE + 10]);

    let next = rig.tenant_of(&corp, "next").await;
    assert_eq!(
        set_limit(&rig, "/v1/tenants/next", 0, "stop").await["spent"],
        90
    );
    until_enforced(&rig).await;
    assert_eq!(suspended_for(&rig, "next").await, "spend_limit");
    use_messages(&rig, &next, 5).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [105, 90, BASE + 15]);
}

#[tokio::test]
async fn a_moved_tenant_leaves_its_cap_until_it_returns_without_a_limit() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    rig.organization("other").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    set_limit(&rig, ACME, 10, "stop").await;
    use_messages(&rig, &acme, 100).await;
    move_tenant(&rig, "acme", "other").await;
    assert_eq!(invoice(&rig, CORP, "current").await, [100, 90, BASE + 10]);
    move_tenant(&rig, "acme", "corp").await;
    use_messages(&rig, &acme, 5).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [105, 0, BASE + 105]);
}

#[tokio::test]
async fn a_debtor_who_deletes_everything_keeps_its_name_and_its_cap() {
    let rig = priced_rig().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    set_limit(&rig, CORP, 10, "stop").await;
    use_messages(&rig, &acme, 100).await;
    until_enforced(&rig).await;
    rig.delete(ACME).expect(204).await;
    rig.delete(CORP).expect(204).await;
    for status in ["preview", "closed"] {
        for (by, slug) in [("", "corp"), ("&by=tenant", "acme")] {
            let page = get(&rig, &format!("/v1/platform/invoices?month=2100-04{by}")).await;
            let owed = &page["data"][0];
            assert_eq!([&owed["slug"], &owed["status"]], [slug, status]);
            assert_eq!(sums(owed), [100, 90, BASE + 10]);
        }
        close_april(&rig).await;
    }
}
