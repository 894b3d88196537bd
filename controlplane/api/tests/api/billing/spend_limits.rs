//! Spend limits notify once, stop tenants, and cap invoices.

use serde_json::{Value, json};
use tessera_store::billing::TENANTS_PER_STEP;
use tessera_tenancy::TenantStatus;
use tessera_tenancy::event_request::EventResponse;

use super::{
    ACME, BASE, CORP, close_invoices_on, get, invoice, move_tenant, priced_rig, run, set_date,
    set_limit, sums, suspended_for, until_enforced, use_messages,
};
use crate::events::event_node;
use crate::postgres::wait_until;
use crate::push::Node;
use crate::registry::record;
use crate::rig::Rig;

/// The sum of April's invoices by tenant.
pub(super) async fn owed_by_tenants(rig: &Rig) -> u64 {
    let (mut owed, mut cursor) = (0, String::new());
    loop {
        let page = get(
            rig,
            &format!("/v1/platform/invoices?month=2100-04&by=tenant&limit=400{cursor}"),
        )
        .await;
        owed += page["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|of| sums(of)[2])
            .sum::<u64>();
        let Some(next) = page["next_cursor"].as_str() else {
            return owed;
        };
        cursor = format!("&cursor={next}");
    }
}

/// The percent of each notice in the audit log, the oldest first.
async fn notices(rig: &Rig, owner: &str) -> Value {
    let log = get(
        rig,
        &format!("{owner}/audit-log?operation=spend_limit_reached"),
    )
    .await;
    let entries = log["data"].as_array().unwrap().iter().rev();
    entries
        .map(|entry| entry["after"]["percent"].clone())
        .collect()
}

#[tokio::test]
async fn a_stop_reaches_nodes_and_ends_apart_from_a_suspension() {
    let rig = priced_rig().await;
    let acme = rig.tenant("acme").await;
    set_limit(&rig, ACME, 100, "stop").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    use_messages(&rig, &acme, 130).await;
    assert_eq!(
        record(node.change().await.body).status,
        TenantStatus::Suspended
    );
    let mut later = Node::open(&rig, 8, None, 0).await;
    let in_snapshot = record(later.snapshot().await.1.remove(0).body);
    assert_eq!(in_snapshot.status, TenantStatus::Suspended);
    assert_eq!(
        get(&rig, "/v1/tenants?status=active").await["data"],
        json!([])
    );

    let act = async |action: &str| {
        rig.post(&format!("{ACME}/{action}"), &json!({}))
            .expect(200)
            .await;
        suspended_for(&rig, "acme").await
    };
    assert_eq!(act("resume").await, "spend_limit");
    assert_eq!(act("suspend").await, "operator");
    set_limit(&rig, ACME, 200, "stop").await;
    assert_eq!(suspended_for(&rig, "acme").await, "operator");
    assert_eq!(act("resume").await, Value::Null);

    use_messages(&rig, &acme, 95).await;
    until_enforced(&rig).await;
    assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
    close_invoices_on(&rig, "2100-05-01").await;
    until_enforced(&rig).await;
    assert_eq!(suspended_for(&rig, "acme").await, Value::Null);
    assert_eq!(notices(&rig, ACME).await, json!([100, 100]));

    // April keeps its cap, whatever happens to the limit in May.
    rig.delete(ACME).expect(204).await;
    close_invoices_on(&rig, "2100-05-02").await;
    let april = get(&rig, "/v1/platform/invoices?month=2100-04").await;
    assert_eq!(april["data"][0]["status"], "closed");
    assert_eq!(sums(&april["data"][0]), [225, 25, BASE + 200]);
}

#[tokio::test]
async fn each_share_is_notified_once_in_a_month() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let set = set_limit(&rig, CORP, 100, "notify").await;
    for messages in [50, 29, 1, 70] {
        use_messages(&rig, &acme, messages).await;
        until_enforced(&rig).await;
    }
    let limit = get(&rig, &format!("{CORP}/spend-limit")).await;
    let expected = json!({"amount": 100, "action": "notify", "currency": "EUR", "month": "2100-04",
        "spent": 150, "reached": true, "cap": null, "revision": set["revision"]});
    assert_eq!(limit, expected);
    assert_eq!(suspended_for(&rig, "acme").await, Value::Null);
    assert_eq!(invoice(&rig, CORP, "current").await, [150, 0, BASE + 150]);

    set_date(&rig, "2100-05-01").await;
    until_enforced(&rig).await;
    use_messages(&rig, &acme, 60).await;
    until_enforced(&rig).await;
    assert_eq!(notices(&rig, CORP).await, json!([50, 80, 100, 50]));
}

#[tokio::test]
async fn changing_a_limit_makes_no_usage_free() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let path = format!("{ACME}/spend-limit");
    use_messages(&rig, &acme, 500).await;
    assert_eq!(
        set_limit(&rig, ACME, 100, "stop").await["cap"],
        500,
        "set late"
    );
    assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
    use_messages(&rig, &acme, 40).await;
    assert_eq!(
        set_limit(&rig, ACME, 0, "stop").await["cap"],
        500,
        "lowered"
    );
    assert_eq!(invoice(&rig, CORP, "current").await, [540, 40, BASE + 500]);
    let uncapped = invoice(&rig, ACME, "current?plan=free").await;
    assert_eq!(uncapped, [540, 0, BASE + 540]);

    rig.delete(&path).expect(204).await;
    assert_eq!(suspended_for(&rig, "acme").await, Value::Null);
    rig.get(&path).refused(404, "not_found").await;
    assert_eq!(
        set_limit(&rig, ACME, 0, "stop").await["cap"],
        540,
        "set again"
    );
    for amount in [json!(-1), json!(u64::MAX), json!(0.5)] {
        let body = json!({"amount": amount, "action": "stop"});
        rig.put(&path, &body)
            .refused(422, "validation_failed")
            .await;
    }
    let stale = rig.delete(&path).header("if-match", "\"r1\"");
    stale.refused(412, "stale_revision").await;

    use_messages(&rig, &acme, 7).await;
    rig.delete(ACME).expect(204).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [547, 7, BASE + 540]);
}

#[tokio::test]
async fn a_large_organization_is_checked_stopped_and_billed_in_steps() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    rig.organization("other").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    rig.tenant("joining").await;
    // 40 more tenants exist, and very many that were deleted have used one message each.
    let deleted = u64::from(2 * TENANTS_PER_STEP);
    let many = format!(
        "insert into tenants (tenant_id, slug, plan, organization_id)
            select decode(md5('t' || n), 'hex'), 't' || n, plan, organization_id
            from tenants, generate_series(1, 40) n where slug = 'acme';
        insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
            select decode(md5('d' || n), 'hex'), '1mo', now(), organization_id, 'd' || n, plan, plan_version, 0, 1
            from tenants, generate_series(1, {deleted}) n where slug = 'acme'"
    );
    run(&rig, &many).await;
    assert_eq!(
        set_limit(&rig, CORP, deleted + 5, "stop").await["spent"],
        deleted
    );
    use_messages(&rig, &acme, 8).await;
    until_enforced(&rig).await;
    let suspended = async || {
        let page = get(&rig, "/v1/tenants?status=suspended").await;
        page["data"].as_array().unwrap().len()
    };
    assert_eq!(suspended().await, 41);

    let new = json!({"slug": "new", "plan": "free", "organization": "corp"});
    let create = rig.call(reqwest::Method::POST, "/v1/tenants").by(&corp.key);
    create.json(&new).expect(201).await;
    move_tenant(&rig, "joining", "corp").await;
    move_tenant(&rig, "t1", "other").await;
    for slug in ["new", "joining"] {
        assert_eq!(suspended_for(&rig, slug).await, "organization_spend_limit");
    }
    assert_eq!(suspended_for(&rig, "t1").await, Value::Null);

    let expected = [deleted + 8, 3, (deleted + 1) * BASE + deleted + 5];
    assert_eq!(invoice(&rig, CORP, "current").await, expected);
    assert_eq!(owed_by_tenants(&rig).await, expected[2]);
    close_invoices_on(&rig, "2100-05-01").await;
    close_invoices_on(&rig, "2100-05-02").await;
    until_enforced(&rig).await;
    assert_eq!(suspended().await, 0);
    let (mut lines, mut cursor) = (0, String::new());
    loop {
        let page = get(&rig, &format!("{CORP}/invoices/2100-04?limit=400{cursor}")).await;
        assert_eq!((sums(&page), &page["status"]), (expected, &json!("closed")));
        lines += page["lines"].as_array().unwrap().len() as u64;
        let Some(next) = page["next_cursor"].as_str() else {
            break;
        };
        cursor = format!("&cursor={next}");
    }
    assert_eq!(lines, 5 * (deleted + 1));
    assert_eq!(owed_by_tenants(&rig).await, expected[2]);
}

#[tokio::test]
async fn a_locked_tenant_delays_only_its_own_stop() {
    let rig = priced_rig().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    set_limit(&rig, ACME, 0, "stop").await;
    set_limit(&rig, "/v1/tenants/other", 0, "stop").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    let mut holder = rig.database.owner().await;
    let lock = sqlx::raw_sql("begin; select from tenants where slug = 'acme' for update");
    lock.execute(&mut holder).await.unwrap();
    use_messages(&rig, &acme, 1).await;
    use_messages(&rig, &other, 1).await;
    assert_eq!(node.change().await.tenant.to_string(), other.id);
    drop(holder);
    assert_eq!(node.change().await.tenant.to_string(), acme.id);
}

#[tokio::test]
async fn each_tenant_of_a_limit_gets_its_event_also_if_no_node_has_taken_it_at_first() {
    let rig = priced_rig().await;
    let corp = rig.organization("corp").await;
    let (acme, sibling) = (
        rig.tenant_of(&corp, "acme").await,
        rig.tenant_of(&corp, "sibling").await,
    );
    rig.tenant("stranger").await;
    set_limit(&rig, CORP, 100, "notify").await;
    set_limit(&rig, ACME, 80, "stop").await;
    use_messages(&rig, &acme, 80).await;
    let mut owner = rig.database.owner().await;
    wait_until(
        &mut owner,
        "select count(*) = 2 from spend_events where due_at > now()",
    )
    .await;

    let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
    let _node = event_node(&rig, 1, move |tenant, request| {
        sender.send(json!([tenant, request])).unwrap();
        EventResponse::Done
    })
    .await;
    run(&rig, "update spend_events set due_at = now()").await;
    wait_until(&mut owner, "select not exists (select from spend_events)").await;
    let told = |tenant: &str, percent: u8, limit_of: &str| {
        let event = json!({"kind": "report_spend", "percent": percent, "month": "2100-04", "limit_of": limit_of,
            "stopped": percent == 100});
        json!([tenant, event])
    };
    let found: Vec<Value> = std::iter::from_fn(|| received.try_recv().ok()).collect();
    let expected = [
        told(&acme.id, 100, "tenant"),
        told(&acme.id, 80, "organization"),
        told(&sibling.id, 80, "organization"),
    ];
    assert!(expected.iter().all(|one| found.contains(one)), "{found:?}");
    assert!(found.iter().all(|one| expected.contains(one)), "{found:?}");
}

#[tokio::test]
async fn an_owner_without_a_verified_address_is_mailed_the_page_of_the_limit() {
    let (rig, mut mailbox) = crate::mail::start_with_mailbox().await;
    run(&rig, include_str!("calendar.sql")).await;
    super::set_prices(&rig, "free", 1).await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    let owner = rig.member("corp", "owner").await;
    run(&rig, "update users set is_email_verified = false").await;
    use_messages(&rig, &acme, 150).await;
    for (subject, area) in [(ACME, "tenants/acme"), (CORP, "organizations/corp")] {
        set_limit(&rig, subject, 100, "notify").await;
        until_enforced(&rig).await;
        let mail = mailbox.next_to(&owner.email).await;
        let page = format!("https://cloud.example.com/console/{area}/billing");
        assert!(
            mail.text.contains(&page) && mail.html.contains(&page),
            "{mail:?}"
        );
    }
}

#[tokio::test]
async fn changing_a_limit_again_and_again_sends_few_mails() {
    let (rig, mailbox) = crate::mail::start_with_mailbox().await;
    // So all mail stays in the queue.
    mailbox.stop().await;
    run(&rig, include_str!("calendar.sql")).await;
    super::set_prices(&rig, "free", 1).await;
    let corp = rig.organization("corp").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    rig.member("corp", "owner").await;
    use_messages(&rig, &acme, 150).await;
    for _ in 0..11 {
        set_limit(&rig, CORP, 1_000, "notify").await;
        set_limit(&rig, CORP, 100, "notify").await;
        until_enforced(&rig).await;
    }
    assert_eq!(notices(&rig, CORP).await.as_array().unwrap().len(), 11);
    let mut owner = rig.database.owner().await;
    let count = sqlx::query_scalar::<_, i64>("select count(*) from waiting_mail");
    assert_eq!(count.fetch_one(&mut owner).await.unwrap(), 10);
}
