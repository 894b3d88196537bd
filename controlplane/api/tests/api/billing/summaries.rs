//! An invoice by tenant, and the totals of a month.

use serde_json::{Value, json};
use tessera_store::billing::TENANTS_PER_STEP;

use super::{
    BASE, CORP, add_deleted_tenants, close_april, get, grant_credit, priced_rig, set_limit,
    use_messages,
};

#[tokio::test]
async fn a_summary_has_the_tenants_that_cost_the_most_and_changes_nothing_else() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let april = format!("{CORP}/invoices/2100-04");
    let empty = get(&rig, &format!("{april}?summary=3")).await;
    assert_eq!(empty["summary"], json!({"tenant_count": 0, "tenants": []}));
    set_limit(&rig, CORP, 50, "stop").await;
    grant_credit(&rig, 7).await;
    for (slug, messages) in [("acme", 5), ("busy", 90)] {
        use_messages(&rig, &rig.tenant_of(&corp, slug).await, messages).await;
    }
    add_deleted_tenants(&rig, 2 * TENANTS_PER_STEP, "organization_id").await;
    use_messages(&rig, &rig.tenant("stranger").await, 999).await;

    let compare = async |path: &str| {
        let mut invoice = get(&rig, &format!("{path}?summary=3")).await;
        let summary = invoice.as_object_mut().unwrap().remove("summary").unwrap();
        let row = |of: &Value| json!([of["tenant_slug"], of["base_charges"], of["usage_charges"]]);
        let rows: Value = summary["tenants"]
            .as_array()
            .unwrap()
            .iter()
            .map(row)
            .collect();
        assert_eq!(
            rows,
            json!([["busy", BASE, 90], ["acme", BASE, 5], ["d1", BASE, 1]])
        );
        assert_eq!(summary["tenant_count"], 2 * TENANTS_PER_STEP + 2);
        let plain = get(&rig, path).await;
        // A cursor has the time at which it was made.
        invoice["next_cursor"] = plain["next_cursor"].clone();
        assert_eq!(invoice, plain);
        invoice
    };
    compare(&april).await;
    close_april(&rig).await;
    let number = &compare(&april).await["number"];
    compare(&format!("/v1/platform/invoices/{number}")).await;
    for wrong in ["0", "501", "all"] {
        rig.get(&format!("{april}?summary={wrong}"))
            .refused(400, "invalid_parameter")
            .await;
    }
}

#[tokio::test]
async fn the_totals_of_a_month_are_those_of_all_payers() {
    let rig = priced_rig().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    set_limit(&rig, CORP, 50, "stop").await;
    grant_credit(&rig, 7).await;
    use_messages(&rig, &acme, 80).await;
    add_deleted_tenants(&rig, TENANTS_PER_STEP + 20, "null").await;
    let others = u64::from(TENANTS_PER_STEP + 20);
    let (base, usage) = ((others + 1) * BASE, others + 80);
    let expected = json!({"month": "2100-04", "currency": "EUR", "invoice_count": others + 1, "base_charges": base,
        "usage_charges": usage, "waived": 30, "credit": 7, "total": base + usage - 37});
    assert_eq!(get(&rig, "/v1/platform/invoice-totals").await, expected);
    close_april(&rig).await;
    assert_eq!(
        get(&rig, "/v1/platform/invoice-totals?month=2100-04").await,
        expected
    );
}
