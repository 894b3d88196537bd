//! Usage is priced by the plan that was in force.

use serde_json::{Value, json};
use tessera_tenancy::Meters;
use time::OffsetDateTime;

use super::{
    ACME, add_version, change_plan, close_april, get, invoice, priced_rig, set_date, set_limit,
    suspended_for, until_enforced, use_messages,
};
use crate::rig::{Rig, Tenant};
use crate::usage::report;

/// A tenant that has had the plan `free` since March.
async fn start() -> (Rig, Tenant) {
    let rig = priced_rig().await;
    add_version(&rig, "free", [300, 30, 2]).await;
    add_version(&rig, "pro", [3_000, 300, 1]).await;
    set_date(&rig, "2100-03-05").await;
    let acme = rig.tenant("acme").await;
    set_date(&rig, "2100-04-11").await;
    (rig, acme)
}

/// One member of each of April's lines for an item.
async fn column(rig: &Rig, item: &str, name: &str) -> Value {
    let april = get(rig, &format!("{ACME}/invoices/2100-04")).await;
    let lines = april["lines"].as_array().unwrap().iter();
    lines
        .filter(|line| line["item"] == item)
        .map(|line| line[name].clone())
        .collect()
}

#[tokio::test]
async fn an_upgrade_divides_the_month_and_is_closed_as_it_was_previewed() {
    let (rig, acme) = start().await;
    use_messages(&rig, &acme, 80).await;
    assert_eq!(invoice(&rig, ACME, "current").await, [100, 0, 400]);
    change_plan(&rig, "pro").await;
    use_messages(&rig, &acme, 200).await;
    assert_eq!(column(&rig, "base", "charge").await, json!([100, 2_000]));
    assert_eq!(column(&rig, "base", "plan").await, json!(["free", "pro"]));
    assert_eq!(
        column(&rig, "base", "period_end").await,
        json!(["2100-04-11T00:00:00Z", "2100-05-01T00:00:00Z"])
    );
    assert_eq!(column(&rig, "messages", "included").await, json!([30, 180]));
    assert_eq!(column(&rig, "messages", "charge").await, json!([100, 20]));
    assert_eq!(invoice(&rig, ACME, "current?plan=pro").await, [0, 0, 3_000]);

    let april = format!("{ACME}/invoices/2100-04");
    set_date(&rig, "2100-04-16").await;
    let mut expected = get(&rig, &april).await;
    assert_eq!(expected["forecast"], 2_220 + 280);
    set_date(&rig, "2100-05-01").await;
    change_plan(&rig, "free").await;
    use_messages(&rig, &acme, 31).await;
    close_april(&rig).await;
    (expected["status"], expected["forecast"]) = (json!("closed"), Value::Null);
    expected["number"] = json!(1);
    expected["closed_at"] = json!("2100-05-02T00:00:00Z");
    assert_eq!(get(&rig, &april).await, expected);
    assert_eq!(invoice(&rig, ACME, "current").await, [2, 0, 302]);
}

#[tokio::test]
async fn several_changes_in_a_day_and_new_prices_keep_what_was_charged() {
    let (rig, acme) = start().await;
    use_messages(&rig, &acme, 40).await;
    add_version(&rig, "free", [300, 30, 7]).await;
    add_version(&rig, "pro", [300, 30, 0]).await;
    use_messages(&rig, &acme, 10).await;
    let version = get(&rig, "/v1/plans/free/prices").await["version"].clone();
    rig.put(
        "/v1/platform/tenants/acme/plan-version",
        &json!({"version": version}),
    )
    .expect(200)
    .await;
    use_messages(&rig, &acme, 1).await;
    for (time, plan) in [("2100-04-11 02:24", "pro"), ("2100-04-11 12:00", "free")] {
        set_date(&rig, time).await;
        change_plan(&rig, plan).await;
        use_messages(&rig, &acme, 5).await;
    }
    assert_eq!(
        column(&rig, "messages", "charge").await,
        json!([40, 7, 0, 35])
    );
    assert_eq!(invoice(&rig, ACME, "current").await, [82, 0, 382]);
}

#[tokio::test]
async fn a_late_report_is_priced_by_the_plan_of_its_time() {
    let (rig, acme) = start().await;
    change_plan(&rig, "pro").await;
    let hour_ago = OffsetDateTime::now_utc().unix_timestamp().unsigned_abs() - 3_600;
    let meters = Meters {
        messages_in: 50,
        ..Meters::default()
    };
    use_messages(&rig, &acme, 1).await;
    report(&rig, hour_ago, &[(acme.id.parse().unwrap(), meters)]).await;
    assert_eq!(column(&rig, "messages", "used").await, json!([50, 1]));
}

#[tokio::test]
async fn a_plan_without_prices_lifts_neither_stop_nor_cap() {
    let (rig, acme) = start().await;
    set_limit(&rig, ACME, 10, "stop").await;
    use_messages(&rig, &acme, 100).await;
    change_plan(&rig, "enterprise").await;
    use_messages(&rig, &acme, 1).await;
    until_enforced(&rig).await;
    assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
    // The cap still waives 130. The 20 messages that were used in advance are charged on top of it.
    assert_eq!(invoice(&rig, ACME, "current").await, [180, 130, 150]);
}
