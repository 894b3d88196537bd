//! Billing goes on after a date that was wrong for a moment.

use super::{
    ACME, BASE, close_april, close_invoices_on, get, invoice, priced_rig, set_date, set_limit,
    suspended_for, until_enforced, use_messages,
};
use crate::rig::Rig;

async fn invoice_delay(rig: &Rig) -> u64 {
    let page = rig.get("/v1/platform/metrics").expect(200).await.text;
    let value = page
        .lines()
        .find_map(|line| line.strip_prefix("tessera_invoice_delay_seconds "));
    value.unwrap().parse().unwrap()
}

#[tokio::test]
async fn a_wrong_date_neither_closes_a_month_nor_holds_it_up_nor_ends_a_stop() {
    let rig = priced_rig().await;
    let acme = rig.tenant("acme").await;
    set_limit(&rig, ACME, 10, "stop").await;
    use_messages(&rig, &acme, 30).await;
    let status = async || get(&rig, &format!("{ACME}/invoices/2100-04")).await["status"].clone();
    for wrong in ["2107-01-01", "2109-01-01", "2090-01-01"] {
        for date in [wrong, "2100-04-12"] {
            close_invoices_on(&rig, date).await;
            until_enforced(&rig).await;
        }
        assert_eq!(status().await, "preview");
        assert_eq!(suspended_for(&rig, "acme").await, "spend_limit");
    }
    close_april(&rig).await;
    assert_eq!(status().await, "closed");
    assert_eq!(invoice(&rig, ACME, "2100-04").await, [30, 20, BASE + 10]);
}

#[tokio::test]
async fn a_metric_shows_how_long_a_month_has_waited_for_its_closing() {
    let rig = priced_rig().await;
    use_messages(&rig, &rig.tenant("acme").await, 1).await;
    assert_eq!(invoice_delay(&rig).await, 0);
    set_date(&rig, "2100-05-04").await;
    assert_eq!(invoice_delay(&rig).await, 3 * 86_400);
    close_invoices_on(&rig, "2100-05-04").await;
    close_invoices_on(&rig, "2100-05-05").await;
    assert_eq!(invoice_delay(&rig).await, 0);
}
