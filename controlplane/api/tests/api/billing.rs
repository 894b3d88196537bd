//! Prices, invoices and spend limits. These tests begin on 2100-04-01, and move that date themselves.

mod charged_back;
mod closed_invoices;
mod credit_limits;
mod credits;
mod deletions;
mod detours;
mod invoices;
mod large_organization;
mod own_plans;
mod plan_changes;
mod prices;
mod proration;
pub(crate) mod restores;
mod spend_limits;
mod summaries;
mod suspensions;
mod turns;
mod upgrade;
mod wrong_dates;

use serde_json::{Value, json};
use tessera_tenancy::Meters;

use crate::postgres::wait_until;
use crate::rig::{Rig, Tenant};
use crate::usage::report;

/// The base price of the plan `free` in these tests.
const BASE: u64 = 1_000;
const ACME: &str = "/v1/tenants/acme";
const CORP: &str = "/v1/organizations/corp";
const CORP_ON_PLATFORM: &str = "/v1/platform/organizations/corp";

/// A control plane whose plan `free` costs [`BASE`], and one millionth for each message.
async fn priced_rig() -> Rig {
    let rig = Rig::start().await;
    run(&rig, include_str!("billing/calendar.sql")).await;
    set_prices(&rig, "free", 1).await;
    rig
}

async fn set_prices(rig: &Rig, plan: &str, per_message: u64) {
    let prices = json!({"currency": "EUR", "base": BASE, "messages": {"price": per_message}});
    let path = format!("/v1/platform/plans/{plan}/versions");
    rig.post(&path, &json!({"prices": prices}))
        .expect(200)
        .await;
}

async fn run(rig: &Rig, statements: &str) {
    let statements = sqlx::raw_sql(sqlx::AssertSqlSafe(statements.to_owned()));
    let mut owner = rig.database.owner().await;
    statements.execute(&mut owner).await.unwrap();
}

async fn set_date(rig: &Rig, date: &str) {
    run(rig, &format!("select set_billing_time('{date}Z')")).await;
}

/// A node reports that a tenant has used so many messages.
async fn use_messages(rig: &Rig, tenant: &Tenant, messages_in: u64) {
    let meters = Meters {
        messages_in,
        ..Meters::default()
    };
    use_meters(rig, tenant, meters).await;
}

async fn use_meters(rig: &Rig, tenant: &Tenant, meters: Meters) {
    // Usage from the future counts on its arrival, so this report is never late.
    report(rig, u64::MAX, &[(tenant.id.parse().unwrap(), meters)]).await;
}

/// Waits until the job has checked all limits, and has stopped and resumed all tenants.
async fn until_enforced(rig: &Rig) {
    let is_done = "select not exists (select from spend_checks) and not exists (select from pending_stops)
        and not exists (select from spend_limits where month <> date_trunc('month', tessera_billing_time(), 'UTC'))
        and not exists (select from credit_limits where month <> tessera_running_month())";
    wait_until(&mut rig.database.owner().await, is_done).await;
}

/// Sets the date, and waits until the job that closes invoices has nothing more to do on it.
async fn close_invoices_on(rig: &Rig, date: &str) {
    set_date(rig, date).await;
    run(
        rig,
        "update jobs set due_at = now() where name = 'close_invoices'",
    )
    .await;
    let pauses = "select due_at = scheduled_at + interval '60 seconds' from jobs where name = 'close_invoices'";
    wait_until(&mut rig.database.owner().await, pauses).await;
}

async fn get(rig: &Rig, path: &str) -> Value {
    rig.get(path).expect(200).await.json()
}

/// An invoice's charges for usage, what is waived of them, and its total.
fn sums(invoice: &Value) -> [u64; 3] {
    ["usage_charges", "waived", "total"].map(|name| invoice[name].as_u64().unwrap())
}

async fn set_limit(rig: &Rig, owner: &str, amount: u64, action: &str) -> Value {
    let body = json!({"amount": amount, "action": action});
    let set = rig.put(&format!("{owner}/spend-limit"), &body);
    set.expect(200).await.json()
}

async fn invoice(rig: &Rig, owner: &str, month: &str) -> [u64; 3] {
    sums(&get(rig, &format!("{owner}/invoices/{month}")).await)
}

async fn suspended_for(rig: &Rig, slug: &str) -> Value {
    let tenant = get(rig, &format!("/v1/tenants/{slug}")).await;
    assert_eq!(
        tenant["status"] == "active",
        tenant["suspended_for"].is_null()
    );
    tenant["suspended_for"].clone()
}

/// Adds a version to a plan, with a base price, included messages, and the price of a further one.
async fn add_version(rig: &Rig, plan: &str, [base, included, price]: [u64; 3]) {
    let prices = json!({"currency": "EUR", "base": base, "messages": {"included": included, "price": price}});
    let path = format!("/v1/platform/plans/{plan}/versions");
    rig.post(&path, &json!({"prices": prices}))
        .expect(200)
        .await;
}

async fn change_plan(rig: &Rig, plan: &str) {
    rig.patch(ACME, &json!({"plan": plan})).expect(200).await;
}

async fn close_april(rig: &Rig) {
    close_invoices_on(rig, "2100-05-01").await;
    close_invoices_on(rig, "2100-05-02").await;
}

async fn move_tenant(rig: &Rig, tenant: &str, organization: &str) {
    let path = format!("/v1/platform/tenants/{tenant}/organization");
    let body = json!({"organization": organization});
    rig.put(&path, &body).expect(200).await;
}

async fn grant_credit(rig: &Rig, amount: u64) -> String {
    let body = json!({"amount": amount, "description": "Goodwill"});
    let granted = rig.post(&format!("{CORP_ON_PLATFORM}/credits"), &body);
    granted.expect(200).await.field("/id")
}

/// So many deleted tenants have used one message each. `organization` is SQL for their owner's id.
async fn add_deleted_tenants(rig: &Rig, count: u32, organization: &str) {
    let many = format!(
        "insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
        select decode(md5('d' || n), 'hex'), '1mo', now(), {organization}, 'd' || n, plan, plan_version, 0, 1
        from tenants, generate_series(1, {count}) n where slug = 'acme'"
    );
    run(rig, &many).await;
}

async fn csv_column(rig: &Rig, path: &str, name: &str) -> Vec<String> {
    let file = rig.get(path).expect(200).await;
    let mut reader = csv::Reader::from_reader(file.text.as_bytes());
    let columns = reader.headers().unwrap();
    let at = columns.iter().position(|column| column == name).unwrap();
    let rows = reader.into_records();
    rows.map(|row| row.unwrap()[at].to_owned()).collect()
}
