//! A detour over another plan renews no included units.

use serde_json::json;

use super::{CORP, add_version, invoice, priced_rig, set_date, use_messages};
use crate::rig::Tenant;

/// Plays steps such as `create a free`, one a day from April 11 on. Each use is 100 messages, which is what both plans include
/// in those 20 days, for a base price of 2,000. Returns the charges for usage and the base charges.
async fn charges_after(steps: &str) -> [u64; 2] {
    let rig = priced_rig().await;
    rig.organization("corp").await;
    for plan in ["free", "pro"] {
        add_version(&rig, plan, [3_000, 150, 1]).await;
    }
    for (step, day) in steps.split(", ").zip(11..) {
        set_date(&rig, &format!("2100-04-{day}")).await;
        let words: Vec<_> = step.split(' ').collect();
        let path = format!("/v1/tenants/{}", words[1]);
        let response = match words[..] {
            ["create", _, plan] => rig
                .put(&path, &json!({"plan": plan, "organization": "corp"}))
                .expect(201),
            ["change", _, plan] => rig.patch(&path, &json!({"plan": plan})).expect(200),
            ["delete", _] => rig.delete(&path).expect(204),
            ["use", _] => rig.get(&path).expect(200),
            _ => panic!("{step} is no step"),
        };
        let response = response.await;
        if words[0] == "use" {
            let tenant = Tenant {
                id: response.field("/id"),
                slug: response.field("/slug"),
                admin: String::new(),
                viewer: String::new(),
            };
            use_messages(&rig, &tenant, 100).await;
        }
    }
    let [usage, _, total] = invoice(&rig, CORP, "current").await;
    [usage, total - usage]
}

#[tokio::test]
async fn a_change_back_continues_the_deleted_tenant() {
    for (detour, usage) in [
        ("delete a, create b pro", 100),
        ("create b pro, delete a", 100),
        ("delete a, create b pro, use b", 200),
        ("delete a, create c pro, use c, delete c, create b pro", 200),
    ] {
        let steps = format!("create a free, use a, {detour}, change b free, use b");
        assert_eq!(charges_after(&steps).await, [usage, 2_000], "{steps}");
    }
}

#[tokio::test]
async fn a_change_before_the_deletion_hides_no_usage_and_is_continued_once() {
    let steps = "create a free, use a, change a pro, delete a, create b free, use b";
    assert_eq!(charges_after(steps).await, [100, 2_000]);
    assert_eq!(
        charges_after(&format!("{steps}, create c pro, use c")).await,
        // The 14 days of the third tenant include 70 messages.
        [100 + 30, 2_000 + 1_400]
    );
}

#[tokio::test]
async fn tenants_that_were_used_side_by_side_each_pay() {
    let steps = "create b pro, create a free, use a, use b, delete a, change b free";
    assert_eq!(charges_after(steps).await, [5, 2_000 + 1_900]);
}
