//! Quotas: a device learns why it is refused, and a higher limit applies at once. Also the exit codes.

use crate::dev::{Sandbox, text};

#[tokio::test]
async fn a_refusal_names_the_quota_and_a_higher_limit_applies_at_once() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let slowed = sandbox
        .tessera("pub --tenant tiny --repeat 400 backlog hello")
        .await;
    assert!(slowed.status.success(), "{}", text(&slowed.stderr));

    let chosen = sandbox.tessera("tenant set tiny over_rate=refuse").await;
    assert!(chosen.status.success(), "{}", text(&chosen.stderr));
    let storm = "pub --tenant tiny --repeat 1000 -o json storm hello";
    let refused = sandbox.tessera(storm).await;
    assert_eq!(refused.status.code(), Some(7), "{}", text(&refused.stderr));
    let reason = "publishes_per_second 100 reached on plan free (quota exceeded, 0x97)";
    assert!(
        text(&refused.stderr).contains(reason),
        "{}",
        text(&refused.stderr)
    );
    let outcome: serde_json::Value = serde_json::from_slice(&refused.stdout).unwrap();
    assert_eq!(outcome["sent"], 1_000);
    assert!(outcome["refused"].as_u64().unwrap() > 0 && outcome["accepted"].as_u64().unwrap() > 0);

    let raised = sandbox
        .tessera("quota set tiny publishes_per_second=100000")
        .await;
    assert!(raised.status.success(), "{}", text(&raised.stderr));
    assert_eq!(text(&raised.stderr), "changed: applied on 1 of 1 nodes\n");
    let accepted = sandbox.tessera(storm).await;
    assert!(accepted.status.success(), "{}", text(&accepted.stderr));

    let few = sandbox
        .tessera("quota set tiny connections=1 --reason test")
        .await;
    assert!(few.status.success(), "{}", text(&few.stderr));
    let table = sandbox.tessera("quota get tiny").await;
    assert!(
        text(&table.stdout).contains("override: test"),
        "{}",
        text(&table.stdout)
    );
    dev.stop().await;
}

#[tokio::test]
async fn commands_return_the_documented_exit_codes() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    for (line, code) in [
        ("tenant create acme --plan pro --label env=test", 0),
        ("tenant create acme", 5),
        ("tenant get acme -o json", 0),
        ("tenant get none", 4),
        ("tenant list --api-key tsk_wrong", 3),
        ("tenant delete acme", 2),
        ("credential create acme sensor-7", 0),
        ("credential create acme sensor-7", 5),
        ("credential list acme", 0),
        ("quota set acme credentials=1", 0),
        ("credential create acme sensor-8", 3),
        ("quota set acme connections=5", 0),
        ("quota reset acme connections", 0),
        ("quota set acme sessions=5 --observe --ends-after 7d", 0),
        ("quota set acme sessions=5 --ends-after soon", 2),
        ("quota near", 0),
        ("plan set gold --like pro connections=5", 0),
        ("plan set pro sessions=unlimited", 0),
        ("plan reset pro", 0),
        ("plan versions pro", 0),
        ("plan move acme --to 3", 0),
        ("plan move acme --to 4", 4),
        ("tenant suspend acme", 0),
        ("tenant resume acme", 0),
        ("tenant delete acme --yes", 0),
        ("pub --as nobody a b", 1),
        ("pub -u demo.device-1 -P tsd_wrong a b", 3),
        ("pub a/# b", 1),
        ("quota set demo connections=few", 2),
        ("--version", 0),
    ] {
        let output = sandbox.tessera(line).await;
        assert_eq!(
            output.status.code(),
            Some(code),
            "{line}: {}",
            text(&output.stderr)
        );
    }
    let help = text(&sandbox.tessera("--help").await.stdout);
    let help = Vec::from_iter(help.split_whitespace()).join(" ");
    assert!(help.contains("3 not authorised or over a quota"), "{help}");
    dev.stop().await;
}
