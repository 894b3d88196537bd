//! A first month is prorated, and the preview of a change of plan says what the invoice will say.

use serde_json::{Value, json};

use super::{
    ACME, CORP, add_version, change_plan, close_april, get, invoice, priced_rig, run, set_date,
    use_messages,
};
use crate::rig::{Organization, Rig};

/// A day of `free` costs 10 and includes 1 message. A day of `pro` costs 100 and includes 10.
async fn start(date: &str) -> (Rig, Organization) {
    let rig = priced_rig().await;
    add_version(&rig, "free", [300, 30, 2]).await;
    add_version(&rig, "pro", [3_000, 300, 1]).await;
    set_date(&rig, date).await;
    let corp = rig.organization("corp").await;
    (rig, corp)
}

/// The base charges, the increase, the decrease and what is charged back, as the organization's key is told them.
async fn quote(rig: &Rig, corp: &Organization, plan: &str) -> [u64; 4] {
    let path = format!("{ACME}/plan-previews/{plan}");
    let preview: Value = rig
        .call(reqwest::Method::GET, &path)
        .by(&corp.key)
        .expect(200)
        .await
        .json();
    ["base_charges", "increase", "decrease", "charged_back"]
        .map(|name| preview["charges"][name].as_u64().unwrap())
}

/// Changes the plan, and compares the invoices with the quote, which it returns.
async fn change_as_quoted(rig: &Rig, corp: &Organization, plan: &str) -> [u64; 4] {
    let current = format!("{CORP}/invoices/current");
    let (tenant, before) = (get(rig, ACME).await, get(rig, &current).await);
    let quoted @ [base, increase, decrease, _] = quote(rig, corp, plan).await;
    assert_eq!(
        [&get(rig, ACME).await, &get(rig, &current).await],
        [&tenant, &before]
    );
    change_plan(rig, plan).await;
    let total = before["total"].as_u64().unwrap() + increase - decrease;
    assert_eq!(get(rig, &current).await["total"], total);
    assert_eq!(
        get(rig, &format!("{ACME}/invoices/current")).await["base_charges"],
        base
    );
    quoted
}

#[tokio::test]
async fn an_upgrade_and_a_downgrade_in_the_first_month_cost_what_was_shown() {
    let (rig, corp) = start("2100-04-21").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    use_messages(&rig, &acme, 11).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [2, 0, 102]);
    set_date(&rig, "2100-04-26").await;
    assert_eq!(change_as_quoted(&rig, &corp, "pro").await, [550, 450, 0, 0]);
    // Of the 50 that `pro` earns, 5 repay what was used in advance.
    use_messages(&rig, &acme, 45).await;
    set_date(&rig, "2100-04-27").await;
    assert_eq!(
        change_as_quoted(&rig, &corp, "free").await,
        [190, 0, 360 - 36, 36]
    );
    close_april(&rig).await;
    assert_eq!(invoice(&rig, CORP, "2100-04").await, [38, 0, 228]);
}

#[tokio::test]
async fn a_tenant_without_usage_is_told_what_it_will_pay_with_some() {
    let (rig, corp) = start("2100-04-29").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    assert_eq!(quote(&rig, &corp, "pro").await, [200, 180, 0, 0]);
    assert_eq!(
        get(&rig, &format!("{ACME}/plan-previews/free")).await["charges"],
        Value::Null
    );
    change_plan(&rig, "pro").await;
    use_messages(&rig, &acme, 1).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [0, 0, 200]);
}

#[tokio::test]
async fn a_change_that_continues_a_deleted_tenant_is_quoted_with_it() {
    let (rig, corp) = start("2100-04-11").await;
    let first = rig.tenant_of(&corp, "acme").await;
    change_plan(&rig, "pro").await;
    use_messages(&rig, &first, 1).await;
    rig.delete(ACME).expect(204).await;
    set_date(&rig, "2100-04-21").await;
    use_messages(&rig, &rig.tenant_of(&corp, "acme").await, 1).await;
    set_date(&rig, "2100-04-26").await;
    // The deleted tenant has paid for `pro` until the month's end, and now pays only until its successor began.
    assert_eq!(change_as_quoted(&rig, &corp, "pro").await, [550, 0, 550, 0]);
}

#[tokio::test]
async fn deleting_and_creating_renews_no_prorated_units() {
    let (rig, corp) = start("2100-04-21").await;
    for date in ["2100-04-21", "2100-04-22", "2100-04-30"] {
        set_date(&rig, date).await;
        use_messages(&rig, &rig.tenant_of(&corp, "acme").await, 10).await;
        rig.delete(ACME).expect(204).await;
    }
    assert_eq!(invoice(&rig, CORP, "current").await, [40, 0, 140]);
}

#[tokio::test]
async fn a_tenant_from_before_the_upgrade_keeps_its_whole_first_month() {
    let stored = concat!(
        include_str!("calendar.sql"),
        "select set_billing_time('2100-04-21Z');
        insert into plans (slug, limits) values ('free', '{}');
        insert into currency (code) values ('EUR');
        insert into plan_prices
        select 'free', 1, jsonb_build_object('base', 300, 'messages', jsonb_build_object('included', 30, 'price', 1, 'per', 1),
            'traffic_gib', free, 'connection_minutes', free, 'storage_gib_days', free)
        from jsonb_build_object('included', 0, 'price', 0, 'per', 1) free;
        insert into tenants (tenant_id, slug, plan) values (decode(md5('acme'), 'hex'), 'acme', 'free');
        insert into usage (tenant_id, step, start, slug, plan, plan_version, revision, messages_in)
        select tenant_id, '1mo', now(), slug, plan, 1, 1, 30 from tenants"
    );
    let rig = Rig::start_upgraded_from(55, stored).await;
    assert_eq!(invoice(&rig, ACME, "current").await, [0, 0, 300]);
    use_messages(&rig, &rig.tenant("new").await, 30).await;
    assert_eq!(
        invoice(&rig, "/v1/tenants/new", "current").await,
        [20, 0, 120]
    );

    let as_released = "do $$ begin
        insert into tenant_invoices (month, payer_id, tenant_id, slug, plan, plan_version, lines, base_charges, usage_charges,
            waived, organization_waived) values (now(), '', '', 'acme', 'free', 1, '[]', 0, 0, 0, 0);
        raise 'an older control plane could close the month';
        exception when not_null_violation then null; end $$";
    run(&rig, as_released).await;
    close_april(&rig).await;
    let closed = get(&rig, &format!("{ACME}/invoices/2100-04")).await;
    assert_eq!(
        json!([closed["status"], closed["total"]]),
        json!(["closed", 300])
    );
}
