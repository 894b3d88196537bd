//! The upgrade from a version that has priced each month by its last plan.

use super::{ACME, CORP, close_april, get, invoice, run, use_messages};
use crate::rig::{Organization, Rig};

async fn upgraded() -> Rig {
    let stored = concat!(
        include_str!("calendar.sql"),
        include_str!("before_periods.sql")
    );
    Rig::start_upgraded_from(39, stored).await
}

#[tokio::test]
async fn an_upgrade_changes_no_charge_of_an_open_month() {
    let rig = upgraded().await;
    for status in ["preview", "closed"] {
        assert_eq!(
            get(&rig, &format!("{CORP}/invoices/2100-04")).await["status"],
            status
        );
        assert_eq!(invoice(&rig, CORP, "2100-03").await, [100, 0, 6_100]);
        assert_eq!(invoice(&rig, CORP, "2100-04").await, [140, 0, 740]);
        close_april(&rig).await;
    }
}

#[tokio::test]
async fn a_tenant_that_was_deleted_before_the_upgrade_is_continued() {
    let rig = upgraded().await;
    let corp = Organization {
        id: rig.get(CORP).expect(200).await.field("/id"),
        slug: "corp".to_owned(),
        key: String::new(),
    };
    use_messages(&rig, &rig.tenant_of(&corp, "next").await, 3).await;
    assert_eq!(invoice(&rig, CORP, "current").await, [143, 0, 743]);
}

#[tokio::test]
async fn an_older_control_plane_records_periods_and_closes_no_month() {
    let rig = upgraded().await;
    let writes = "set role tessera_app; set tessera.platform = 'on';
        update usage set plan = 'pro', messages_in = messages_in + 2 where slug = 'acme' and start = '2100-04-01Z'";
    run(&rig, writes).await;
    assert_eq!(
        invoice(&rig, ACME, "current").await,
        [70 + 10, 0, 100 + 2_000 + 80]
    );

    let closes = "insert into tenant_invoices (month, payer_id, tenant_id, slug, plan, plan_version, lines, base_charges, usage_charges, waived)
        values (now(), '', '', 'acme', 'pro', 1, '[]', 0, 0, 0)";
    let refused = sqlx::query(closes)
        .execute(&mut rig.database.owner().await)
        .await;
    assert!(
        refused
            .unwrap_err()
            .to_string()
            .contains("organization_waived")
    );
}
