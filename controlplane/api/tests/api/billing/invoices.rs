//! Previews follow the usage, and closed invoices never change.

use serde_json::{Value, json};
use tessera_tenancy::Meters;

use super::{
    ACME, BASE, CORP, close_invoices_on, get, move_tenant, priced_rig, run, set_date, set_prices,
    sums, use_messages, use_meters,
};
use crate::rig::Rig;

const GIB: u64 = 1 << 30;

/// All items of a list, read one at a time.
async fn one_by_one(rig: &Rig, path: &str) -> Vec<Value> {
    let (mut items, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = get(rig, &format!("{path}limit=1{cursor}")).await;
        items.extend(page["data"].as_array().unwrap().clone());
        let Some(next) = page["next_cursor"].as_str() else {
            return items;
        };
        cursor = format!("&cursor={next}");
    }
}

/// The slug and the total of each invoice of the platform in April, sorted.
async fn totals_of_april(rig: &Rig, by: &str) -> Value {
    let invoices = one_by_one(rig, &format!("/v1/platform/invoices?month=2100-04&{by}")).await;
    let total = |invoice: &Value| (invoice["slug"].to_string(), sums(invoice)[2]);
    let mut totals: Vec<_> = invoices.iter().map(total).collect();
    totals.sort();
    let totals = totals.iter();
    totals
        .map(|(slug, total)| json!([slug.trim_matches('"'), total]))
        .collect()
}

#[tokio::test]
async fn a_preview_prices_each_meter_and_forecasts_the_month() {
    let rig = priced_rig().await;
    let prices = json!({"prices": {"currency": "EUR", "base": 7,
        "messages": {"included": 10, "price": 3}, "traffic_gib": {"price": 100},
        "connection_minutes": {"price": 50, "per": 10}, "storage_gib_days": {"price": 11}}});
    rig.post("/v1/platform/plans/free/versions", &prices)
        .expect(200)
        .await;
    let acme = rig.tenant("acme").await;
    let current = "/v1/tenants/acme/invoices/current";
    assert_eq!(
        sums(&get(&rig, current).await),
        [0, 0, 0],
        "not even the base price"
    );

    let meters = Meters {
        messages_in: 20,
        messages_out: 10,
        messages_dropped: 999,
        bytes_in: GIB,
        bytes_out: GIB / 2,
        connection_seconds: 120,
        connections_peak: 999,
        stored_bytes_peak: 11 * GIB,
    };
    use_meters(&rig, &acme, meters).await;
    // The tenant keeps its version.
    set_prices(&rig, "free", 2).await;
    set_date(&rig, "2100-04-11").await;
    let preview = get(&rig, current).await;
    let lines = preview["lines"].as_array().unwrap().iter();
    let lines: Value = lines
        .map(|line| json!([line["item"], line["used"], line["charge"]]))
        .collect();
    let expected = json!([
        ["base", 1, 7],
        ["messages", 30, 60],
        ["traffic", GIB + GIB / 2, 150],
        ["connection_time", 120, 10],
        ["storage", 11 * GIB, 121]
    ]);
    assert_eq!(lines, expected);
    assert_eq!(sums(&preview), [341, 0, 348]);
    assert_eq!(preview["forecast"], 7 + 240 + 450 + 30 + 330);
    let head = ["month", "status", "currency"].map(|name| preview[name].clone());
    assert_eq!(head, ["2100-04", "preview", "EUR"]);

    let newest = get(&rig, &format!("{current}?plan=free")).await;
    assert_eq!(sums(&newest), [60, 0, BASE + 60]);
    for (month, status, code) in [
        ("2100-03", 404, "not_found"),
        ("2999-12", 404, "not_found"),
        ("0000-01", 400, "invalid_parameter"),
        ("%00", 400, "invalid_parameter"),
    ] {
        let path = format!("/v1/tenants/acme/invoices/{month}");
        rig.get(&path).refused(status, code).await;
    }
}

#[tokio::test]
async fn a_forecast_waits_for_a_day_of_usage_in_each_month() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let forecast = async |owner: &str| {
        let preview = get(&rig, &format!("{owner}/invoices/current")).await;
        (
            preview["forecast"].as_u64().unwrap(),
            preview["forecast_pending"] == true,
        )
    };
    assert_eq!(forecast(CORP).await, (0, true));
    set_date(&rig, "2100-04-15").await;
    use_messages(&rig, &acme, 10).await;
    set_date(&rig, "2100-04-15 23:59").await;
    for owner in [ACME, CORP] {
        assert_eq!(forecast(owner).await, (BASE + 10, true));
    }
    set_date(&rig, "2100-04-16").await;
    assert_eq!(forecast(ACME).await, (BASE + 20, false));
    // A new tenant's first test neither inflates nor hides its organization's forecast.
    use_messages(&rig, &rig.tenant_of(&corp, "new").await, 300).await;
    assert_eq!(forecast(CORP).await, (BASE + 20 + BASE / 2 + 300, false));
    set_date(&rig, "2100-05-01 01:00").await;
    use_messages(&rig, &acme, 10).await;
    assert_eq!(forecast(ACME).await, (BASE + 10, true));
}

#[tokio::test]
async fn each_payer_is_billed_once_also_for_deleted_and_moved_tenants_after_an_outage() {
    let rig = priced_rig().await;
    let (corp, gone) = (
        rig.organization("corp").await,
        rig.organization("gone").await,
    );
    let moved = rig.tenant_of(&gone, "moved").await;
    let deleted = rig.tenant_of(&corp, "deleted").await;
    let alone = rig.tenant("alone").await;
    rig.tenant_of(&corp, "idle").await;
    use_messages(&rig, &moved, 1).await;
    move_tenant(&rig, "moved", "corp").await;
    use_messages(&rig, &moved, 20).await;
    rig.delete("/v1/tenants/deleted").expect(204).await;
    rig.delete("/v1/organizations/gone").expect(204).await;
    use_messages(&rig, &deleted, 300).await;
    use_messages(&rig, &alone, 4).await;
    let by_payer = json!([["alone", 1_004], ["corp", 2_320], ["gone", 1_001]]);
    let by_tenant = json!([
        ["alone", 1_004],
        ["deleted", 1_300],
        ["moved", 1_001],
        ["moved", 1_020]
    ]);
    assert_eq!(totals_of_april(&rig, "").await, by_payer);
    assert_eq!(totals_of_april(&rig, "by=tenant&").await, by_tenant);

    // The job is held back, as if no control plane ran until August.
    run(
        &rig,
        "update jobs set due_at = 'infinity' where name = 'close_invoices'",
    )
    .await;
    set_date(&rig, "2100-05-20").await;
    use_messages(&rig, &moved, 5).await;
    let months = async || -> Value {
        let invoices = one_by_one(&rig, "/v1/organizations/corp/invoices?").await;
        let month = |of: &Value| json!([of["month"], of["status"], of["total"], of["forecast"]]);
        invoices.iter().map(month).collect()
    };
    let with = |status| {
        json!([
            ["2100-05", status, 1_005, null],
            ["2100-04", status, 2_320, null]
        ])
    };
    close_invoices_on(&rig, "2100-08-09").await;
    assert_eq!(
        months().await,
        with("preview"),
        "nodes get a day to deliver"
    );
    close_invoices_on(&rig, "2100-08-10").await;
    assert_eq!(months().await, with("closed"));

    let april = "/v1/organizations/corp/invoices/2100-04";
    let closed = get(&rig, april).await;
    assert_eq!(closed["lines"].as_array().unwrap().len(), 10);
    run(&rig, "update usage set messages_in = 2 * messages_in").await;
    close_invoices_on(&rig, "2100-09-10").await;
    assert_eq!(get(&rig, april).await, closed);
    assert_eq!(totals_of_april(&rig, "").await, by_payer);
    assert_eq!(totals_of_april(&rig, "by=tenant&").await, by_tenant);
    let of_moved = get(&rig, "/v1/tenants/moved/invoices/2100-04").await;
    assert_eq!(
        (sums(&of_moved), &of_moved["organization"]),
        ([20, 0, 1_020], &json!(corp.id))
    );
}
