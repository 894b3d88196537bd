//! A credit limit stops an organization, whatever its owners do.

use reqwest::Method;
use serde_json::{Value, json};

use super::{
    ACME, BASE, CORP, CORP_ON_PLATFORM, add_version, change_plan, get, invoice, priced_rig, run,
    set_date, set_limit, set_prices, suspended_for, until_enforced, use_messages,
};
use crate::mail::start_with_mailbox;
use crate::rig::Rig;

async fn set_credit_limit(rig: &Rig, amount: u64) {
    let path = format!("{CORP_ON_PLATFORM}/credit-limit");
    rig.put(&path, &json!({"amount": amount})).expect(200).await;
}

async fn enforced_on(rig: &Rig, slug: &str) -> Value {
    until_enforced(rig).await;
    suspended_for(rig, slug).await
}

#[tokio::test]
async fn neither_own_limits_nor_deletions_end_its_stop() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    set_credit_limit(&rig, BASE + 100).await;
    set_limit(&rig, CORP, 1_000_000, "stop").await;
    use_messages(&rig, &acme, 99).await;
    assert_eq!(enforced_on(&rig, "acme").await, Value::Null);
    // What this cap waives counts too.
    set_limit(&rig, ACME, 0, "stop").await;
    use_messages(&rig, &acme, 31).await;
    assert_eq!(enforced_on(&rig, "acme").await, "credit_limit");
    assert_eq!(get(&rig, &format!("{CORP}/spend-limit")).await["spent"], 99);
    for whose in [ACME, CORP] {
        rig.delete(&format!("{whose}/spend-limit"))
            .expect(204)
            .await;
        assert_eq!(enforced_on(&rig, "acme").await, "credit_limit");
    }
    assert_eq!(invoice(&rig, CORP, "current").await, [130, 0, BASE + 130]);

    rig.delete(ACME).expect(204).await;
    let owner = rig.member("corp", "owner").await.cookie;
    let limit = format!("{CORP_ON_PLATFORM}/credit-limit");
    for path in [CORP, limit.as_str()] {
        rig.call(Method::DELETE, path)
            .by(&owner)
            .refused(403, "forbidden")
            .await;
    }
    rig.tenant_of(&corp, "next").await;
    assert_eq!(suspended_for(&rig, "next").await, "credit_limit");
    rig.delete(&limit).expect(204).await;
    assert_eq!(enforced_on(&rig, "next").await, Value::Null);
}

#[tokio::test]
async fn a_base_price_reaches_it_and_a_higher_limit_or_the_next_month_ends_the_stop() {
    let rig = priced_rig().await;
    add_version(&rig, "pro", [9 * BASE, 0, 0]).await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    use_messages(&rig, &acme, 1).await;
    set_credit_limit(&rig, 2 * BASE).await;
    assert_eq!(enforced_on(&rig, "acme").await, Value::Null);
    change_plan(&rig, "pro").await;
    assert_eq!(enforced_on(&rig, "acme").await, "credit_limit");
    set_credit_limit(&rig, 10 * BASE).await;
    assert_eq!(enforced_on(&rig, "acme").await, Value::Null);
    set_credit_limit(&rig, 0).await;
    assert_eq!(enforced_on(&rig, "acme").await, "credit_limit");
    set_date(&rig, "2100-05-01").await;
    assert_eq!(enforced_on(&rig, "acme").await, Value::Null);
    assert_eq!(get(&rig, &format!("{CORP}/credit-limit")).await["spent"], 0);
}

#[tokio::test]
async fn owners_are_warned_before_it_is_reached() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    run(&rig, include_str!("calendar.sql")).await;
    set_prices(&rig, "free", 1).await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let owner = rig.member("corp", "owner").await;
    set_credit_limit(&rig, 2 * BASE).await;
    use_messages(&rig, &acme, 600).await;
    let mail = mailbox.next_to(&owner.email).await;
    assert_eq!(
        mail.subject,
        "The organization corp has reached 80% of its credit limit"
    );
    let log = get(
        &rig,
        &format!("{CORP}/audit-log?operation=credit_limit_reached"),
    )
    .await;
    assert_eq!(log["data"][0]["after"]["spent"], 1_600);
}
