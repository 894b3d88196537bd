//! No cap waives what a downgrade charges back.

use serde_json::json;

use super::{
    ACME, CORP, add_version, change_plan, close_april, get, invoice, priced_rig, set_date,
    set_limit, sums, use_messages,
};

#[tokio::test]
async fn a_cap_before_a_downgrade_makes_no_included_units_free() {
    for capped in [ACME, CORP] {
        let rig = priced_rig().await;
        add_version(&rig, "pro", [3_000, 3_000, 1]).await;
        set_date(&rig, "2100-04-11").await;
        let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
        change_plan(&rig, "pro").await;
        use_messages(&rig, &acme, 2_000).await;
        set_limit(&rig, capped, 0, "stop").await;
        use_messages(&rig, &acme, 7).await;
        // One of the tenant's 20 days has earned 100 messages.
        set_date(&rig, "2100-04-12").await;
        change_plan(&rig, "free").await;
        for _ in ["preview", "closed"] {
            let expected = [1_907, 7, 100 + 633 + 1_900];
            assert_eq!(invoice(&rig, CORP, "2100-04").await, expected, "{capped}");
            let by_tenant = get(&rig, "/v1/platform/invoices?month=2100-04&by=tenant").await;
            assert_eq!(sums(&by_tenant["data"][0]), expected);
            close_april(&rig).await;
        }
    }
}

#[tokio::test]
async fn nor_does_a_cap_before_a_change_that_continues_a_deleted_tenant() {
    let rig = priced_rig().await;
    add_version(&rig, "free", [3_000, 3_000, 1]).await;
    add_version(&rig, "pro", [3_000, 3_000, 1]).await;
    set_date(&rig, "2100-04-11").await;
    let corp = rig.organization("corp").await;
    set_limit(&rig, CORP, 0, "stop").await;
    let first = rig.tenant_of(&corp, "first").await;
    rig.patch("/v1/tenants/first", &json!({"plan": "pro"}))
        .expect(200)
        .await;
    use_messages(&rig, &first, 2_000).await;
    rig.delete("/v1/tenants/first").expect(204).await;
    set_date(&rig, "2100-04-12").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    use_messages(&rig, &acme, 1_900).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [0, 0, 3_900]);
    change_plan(&rig, "pro").await;
    use_messages(&rig, &acme, 7).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [1_907, 7, 3_900]);
}
