//! A closed invoice has a number, its parties, a CSV form and a mail.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_store::billing::TENANTS_PER_STEP;

use super::{
    ACME, CORP, CORP_ON_PLATFORM, add_deleted_tenants, add_version, close_april, close_invoices_on,
    csv_column, get, grant_credit, priced_rig, run, set_limit, set_prices, use_messages,
};
use crate::mail::start_with_mailbox;
use crate::rig::Rig;

const SELLER: &str = "/v1/platform/seller";

#[tokio::test]
async fn numbers_have_no_gaps_with_two_control_planes_and_steps_that_fail() {
    let rig = priced_rig().await;
    let _other = rig.start_another(&rig.database, rig.database.url()).await;
    let acme = rig.tenant("acme").await;
    let payers = TENANTS_PER_STEP + 20;
    add_deleted_tenants(&rig, payers, "null").await;
    // Both steps fail once, after they have written their invoices.
    let faults = "create sequence steps; grant usage on steps to tessera_app;
        create function fail() returns trigger language plpgsql as $$
            begin if nextval('steps') in (1, 3) then raise 'a fault'; end if; return new; end $$;
        create trigger fail before update of next_payer_id on invoice_runs for each row execute function fail()";
    run(&rig, faults).await;
    close_april(&rig).await;
    let numbers = csv_column(&rig, "/v1/platform/invoices.csv?month=2100-04", "number").await;
    let expected: Vec<_> = (1..=payers).map(|number| number.to_string()).collect();
    assert_eq!(numbers, expected);

    use_messages(&rig, &acme, 1).await;
    let may = format!("{ACME}/invoices/2100-05");
    close_invoices_on(&rig, "2100-06-01").await;
    assert_eq!(get(&rig, &may).await["number"], Value::Null);
    close_invoices_on(&rig, "2100-06-02").await;
    let closed = get(&rig, &may).await;
    assert_eq!(closed["number"], payers + 1);
    assert_eq!(closed["buyer"]["name"], "acme");
    for unknown in ["9999", "99999999999999999999", "x"] {
        let path = format!("/v1/platform/invoices/{unknown}");
        rig.get(&path).refused(404, "not_found").await;
    }
}

#[tokio::test]
async fn an_invoice_keeps_its_parties_also_if_the_buyer_was_deleted() {
    for is_deleted in [false, true] {
        let rig = priced_rig().await;
        let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
        use_messages(&rig, &acme, 1).await;
        let seller = json!({"name": "Cloud Ltd", "address": "2 Quay\nCork", "tax_id": "IE1", "note": "Pay\nsoon"});
        rig.put(SELLER, &seller).expect(200).await;
        let id = json!({"customer_id": "C-7"});
        let path = format!("{CORP_ON_PLATFORM}/customer-id");
        rig.put(&path, &id).expect(200).await;
        let note = json!({"tax_note": "Reverse\ncharge"});
        let tax_note = format!("{CORP_ON_PLATFORM}/tax-note");
        rig.put(&tax_note, &note).expect(200).await;
        let owner = rig.member("corp", "owner").await.cookie;
        let patch = |body: &Value| rig.call(Method::PATCH, CORP).by(&owner).json(body);
        patch(&id).expect(422).await;
        patch(&note).expect(422).await;
        let details = json!({"name": "Corp", "billing_address": "1 Main", "tax_id": "DE2"});
        patch(&details).expect(200).await;
        if is_deleted {
            rig.delete(ACME).expect(204).await;
            rig.delete(CORP).expect(204).await;
            rig.organization("corp").await;
        }
        close_april(&rig).await;

        let renamed = json!({"name": "Renamed"});
        rig.put(SELLER, &renamed).expect(200).await;
        rig.patch(CORP, &renamed).expect(200).await;
        rig.put(&tax_note, &json!({"tax_note": null}))
            .expect(200)
            .await;
        assert_eq!(
            get(&rig, &format!("{CORP}/invoices/current")).await["buyer"]["tax_note"],
            Value::Null
        );
        let closed = get(&rig, "/v1/platform/invoices/1").await;
        let buyer = json!({"name": "Corp", "address": "1 Main", "tax_id": "DE2", "customer_id": "C-7",
            "tax_note": "Reverse\ncharge"});
        assert_eq!([&closed["seller"], &closed["buyer"]], [&seller, &buyer]);
        assert_eq!(closed["closed_at"], "2100-05-02T00:00:00Z");
        let own = rig.get(&format!("{CORP}/invoices/2100-04"));
        if is_deleted {
            own.refused(404, "not_found").await;
        } else {
            assert_eq!(own.expect(200).await.json(), closed);
        }
    }
}

#[tokio::test]
async fn the_charges_of_a_csv_file_add_up_and_its_text_stays_text() {
    let rig = priced_rig().await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    rig.patch(CORP, &json!({"name": "=1+1"})).expect(200).await;
    rig.put(
        &format!("{CORP_ON_PLATFORM}/tax-note"),
        &json!({"tax_note": "=2"}),
    )
    .expect(200)
    .await;
    set_limit(&rig, CORP, 2_000_000, "stop").await;
    use_messages(&rig, &acme, 2_500_000).await;
    grant_credit(&rig, 250_000).await;
    close_april(&rig).await;
    let expected = ["0.001", "2.50", "0.00", "0.00", "0.00", "-0.50", "-0.25"];
    let own = format!("{CORP}/invoices/2100-04/lines.csv");
    for path in [own.as_str(), "/v1/platform/invoices/1/lines.csv"] {
        assert_eq!(csv_column(&rig, path, "charge").await, expected);
        assert_eq!(csv_column(&rig, path, "buyer_name").await, ["'=1+1"; 7]);
        assert_eq!(csv_column(&rig, path, "tax_note").await, ["'=2"; 7]);
    }
    let of_tenant = format!("{ACME}/invoices/2100-04/lines.csv");
    assert_eq!(csv_column(&rig, &of_tenant, "charge").await, expected[..5]);
    let all = "/v1/platform/invoices.csv?month=2100-04";
    assert_eq!(csv_column(&rig, all, "total").await, ["1.751"]);
    assert_eq!(csv_column(&rig, all, "tax_note").await, ["'=2"]);
}

#[tokio::test]
async fn closing_sends_one_mail_unless_everything_was_free() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    run(&rig, include_str!("calendar.sql")).await;
    set_prices(&rig, "free", 1).await;
    let acme = rig.tenant_of(&rig.organization("corp").await, "acme").await;
    add_version(&rig, "free", [0, 0, 0]).await;
    let hobby = rig
        .tenant_of(&rig.organization("club").await, "hobby")
        .await;
    let owner = rig.member("corp", "owner").await;
    rig.member("corp", "admin").await;
    rig.member("club", "owner").await;
    use_messages(&rig, &acme, 2_499_000).await;
    use_messages(&rig, &hobby, 1).await;
    run(
        &rig,
        "alter table waiting_mail add column counted bigint generated always as identity",
    )
    .await;
    close_april(&rig).await;
    close_invoices_on(&rig, "2100-05-03").await;

    let mail = mailbox.next_to(&owner.email).await;
    let closed = get(&rig, &format!("{CORP}/invoices/2100-04")).await;
    assert_eq!(
        mail.subject,
        format!("Your invoice {} for 2100-04", closed["number"])
    );
    for part in ["2.50", "/console/organizations/corp/invoice?month=2100-04"] {
        assert!(mail.text.contains(part), "{}", mail.text);
    }
    let queued = sqlx::query_scalar::<_, i64>("select last_value from waiting_mail_counted_seq");
    let mut database = rig.database.owner().await;
    assert_eq!(queued.fetch_one(&mut database).await.unwrap(), 1);
}

#[tokio::test]
async fn an_invoice_that_was_closed_before_the_upgrade_stays_as_it_is() {
    let stored = concat!(
        include_str!("calendar.sql"),
        include_str!("before_periods.sql"),
        "insert into invoice_runs (month, due_at, finished_at) values ('2100-03-01Z', now(), now());
        insert into invoices (month, organization_id, slug, base_charges, usage_charges, waived)
        select '2100-03-01Z', organization_id, slug, 6000, 100, 0 from organizations"
    );
    let rig = Rig::start_upgraded_from(39, stored).await;
    rig.put(SELLER, &json!({"name": "Cloud"})).expect(200).await;
    grant_credit(&rig, 40).await;
    close_april(&rig).await;
    let list = get(&rig, &format!("{CORP}/invoices")).await;
    let head = |of: &Value| {
        json!([
            of["number"],
            of["seller"]["name"],
            of["buyer"]["name"],
            of["total"]
        ])
    };
    assert_eq!(head(&list["data"][0]), json!([1, "Cloud", "Corp", 700]));
    assert_eq!(head(&list["data"][1]), json!([null, null, null, 6_100]));
}

#[tokio::test]
async fn texts_on_invoices_are_bounded_and_visible() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let customer_id = format!("{CORP_ON_PLATFORM}/customer-id");
    let tax_note = format!("{CORP_ON_PLATFORM}/tax-note");
    let credits = format!("{CORP_ON_PLATFORM}/credits");
    for wrong in [" ", "a\u{0}", &"a".repeat(513)] {
        for call in [
            rig.put(SELLER, &json!({"name": wrong})),
            rig.put(SELLER, &json!({"name": "Cloud", "note": wrong})),
            rig.patch(CORP, &json!({"tax_id": wrong})),
            rig.put(&customer_id, &json!({"customer_id": wrong})),
            rig.put(&tax_note, &json!({"tax_note": wrong})),
            rig.post(&credits, &json!({"amount": 1, "description": wrong})),
        ] {
            call.refused(422, "validation_failed").await;
        }
    }
}
