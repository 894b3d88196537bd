//! Credits pay the next invoices, each part of them once.

use serde_json::json;
use tessera_store::billing::TENANTS_PER_STEP;

use super::spend_limits::owed_by_tenants;
use super::{
    BASE, CORP, CORP_ON_PLATFORM, add_deleted_tenants, close_april, close_invoices_on, get,
    grant_credit, priced_rig, set_date, set_limit, use_messages,
};
use crate::rig::Rig;

/// An invoice's credit, what is carried over, and its total.
async fn credited(rig: &Rig, month: &str) -> [u64; 3] {
    let invoice = get(rig, &format!("{CORP}/invoices/{month}")).await;
    ["credit", "credit_left", "total"].map(|name| invoice[name].as_u64().unwrap())
}

#[tokio::test]
async fn a_credit_is_carried_over_also_while_earlier_months_are_open() {
    let rig = priced_rig().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    grant_credit(&rig, 1_500).await;
    assert_eq!(credited(&rig, "current").await, [0, 1_500, 0]);
    use_messages(&rig, &acme, 100).await;
    assert_eq!(credited(&rig, "current?plan=free").await, [0, 0, 1_100]);
    set_date(&rig, "2100-05-01").await;
    use_messages(&rig, &acme, 200).await;
    grant_credit(&rig, 50).await;
    for date in ["2100-05-01", "2100-05-02", "2100-06-01", "2100-06-02"] {
        close_invoices_on(&rig, date).await;
        assert_eq!(credited(&rig, "2100-04").await, [1_100, 400, 0], "{date}");
        assert_eq!(credited(&rig, "2100-05").await, [450, 0, 750], "{date}");
    }
    use_messages(&rig, &acme, 1).await;
    assert_eq!(credited(&rig, "current").await, [0, 0, BASE + 1]);
}

#[tokio::test]
async fn the_tenants_of_a_large_organization_add_up_under_cap_and_credit() {
    let rig = priced_rig().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    set_limit(&rig, CORP, 30, "stop").await;
    add_deleted_tenants(&rig, TENANTS_PER_STEP + 20, "organization_id").await;
    // It runs out in the second step.
    let credit = u64::from(TENANTS_PER_STEP + 10) * BASE;
    grant_credit(&rig, credit).await;
    for _ in ["preview", "closed"] {
        assert_eq!(credited(&rig, "2100-04").await, [credit, 0, 10 * BASE + 30]);
        assert_eq!(owed_by_tenants(&rig).await, 10 * BASE + 30);
        close_april(&rig).await;
    }
}

#[tokio::test]
async fn a_credit_is_withdrawn_only_in_its_first_month() {
    let rig = priced_rig().await;
    rig.organization("corp").await;
    rig.organization("other").await;
    let all = format!("{CORP_ON_PLATFORM}/credits");
    for amount in [json!(0), json!(-1), json!(u64::MAX)] {
        let body = json!({"amount": amount, "description": "Wrong"});
        rig.post(&all, &body)
            .refused(422, "validation_failed")
            .await;
    }
    let (kept, mistake) = (grant_credit(&rig, 5).await, grant_credit(&rig, 500).await);
    rig.delete(&format!("{all}/{mistake}")).expect(204).await;
    rig.delete(&format!("{all}/{mistake}")).expect(404).await;
    rig.delete(&format!("/v1/platform/organizations/other/credits/{kept}"))
        .expect(404)
        .await;
    set_date(&rig, "2100-05-01").await;
    rig.delete(&format!("{all}/{kept}"))
        .refused(409, "credit_final")
        .await;
    let expected = json!([{"id": kept, "amount": 5, "description": "Goodwill", "month": "2100-04",
        "created_at": "2100-04-01T00:00:00Z"}]);
    assert_eq!(
        get(&rig, &format!("{CORP}/credits")).await["data"],
        expected
    );
    assert_eq!(credited(&rig, "current").await, [0, 5, 0]);
}
