//! `tessera backup` and `tessera restore`, with every command of `docs/backup.md`.

mod conversion;
mod drill;
mod many_tenants;
mod older;
mod operator;
mod s3;
mod scheduled;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use rumqttc::QoS;
use rustix::process::Signal;
use serde_json::json;

use crate::clients::{Login, v311};
use crate::cluster;
use crate::dev::{Sandbox, kill, text, until};

use operator::{Operator, QUEUED, retained, take_everything};
use s3::S3;

const BACKUP_NODE: &str = "backup node --to /var/backups/tessera/monday";
const BACKUP_TENANT: &str = "backup tenant acme --to /var/backups/tessera/acme";
const CHECK: &str = "backup check --from /var/backups/tessera/acme";
const RESTORE_TENANT: &str = "restore tenant acme --from /var/backups/tessera/acme --yes";
const RESTORE_CONFIGURATION: &str =
    "restore tenant acme --from /var/backups/tessera/acme --configuration --yes";
const RESTORE_DATA: &str =
    "restore tenant acme --from /var/backups/tessera/monday --data-only --yes";
const RESTORE_COPY: &str =
    "restore tenant acme --from /var/backups/tessera/monday --as acme-staging --yes";
const RESTORE_WITHOUT_KEY: &str =
    "restore tenant acme --from /var/backups/tessera/acme --ignore-server-key --yes";
const RESTORE_NODE: &str = "restore node --from /var/backups/tessera/monday --yes";
const BACKUP_TO_S3: &str =
    "backup tenant acme --to s3://backups/acme/monday --s3-endpoint https://s3.example.com";
const RESTORE_FROM_S3: &str = "restore tenant acme --from s3://backups/acme/monday --s3-endpoint https://s3.example.com --yes";

const PUBLIC_KEY: &str = "age1kfj7pljmf2syvsaft46d0pkhlcqwmp8f6mswc32x8xwy9u3h35asprzkxl";

#[test]
fn the_tests_run_the_commands_of_the_page() {
    let tested = [
        BACKUP_NODE,
        BACKUP_TENANT,
        CHECK,
        scheduled::BACKUP,
        scheduled::CHECK,
        RESTORE_TENANT,
        RESTORE_CONFIGURATION,
        RESTORE_COPY,
        RESTORE_WITHOUT_KEY,
        RESTORE_NODE,
        scheduled::RESTORE_KEYS,
        scheduled::RESTORE_DATABASE,
        scheduled::RESTORE_NODE,
        BACKUP_TO_S3,
        RESTORE_FROM_S3,
    ];
    assert_eq!(operator::commands().collect::<Vec<_>>(), tested);
}

fn operator<'a>(sandbox: &'a Sandbox, backups: &'a Path) -> Operator<'a> {
    let s3 = None;
    Operator {
        sandbox,
        backups,
        s3,
    }
}

#[tokio::test]
async fn a_node_that_has_lost_its_folder_gets_everything_back() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    let (device, demo) = (operator.create_acme().await, Login::of(&dev.ready, 0));
    let mut online = v311::Client::connect(&demo, "online", false).await;
    online.subscribe("news", QoS::AtLeastOnce).await;
    // So one tenant is not small, and passes through a file of the node.
    let large = "x".repeat(70_000);
    online
        .publish("large/a", QoS::AtLeastOnce, true, &large)
        .await;
    let _gone = v311::Client::announce(&demo, "gone", "status/gone").await;
    let taken = operator.run(BACKUP_NODE).await;
    assert_eq!(taken[0]["slug"], "acme");
    assert_eq!(taken[0]["data"]["queued_messages"], QUEUED + 1);
    assert_eq!(taken.as_array().unwrap().len(), 3);
    assert!(!online.has_messages().await, "it is still connected");
    operator
        .is_refused(BACKUP_NODE, "has a finished backup")
        .await;
    operator
        .is_refused(
            "backup node 7 --to /var/backups/tessera/7",
            "no live node has the id 7",
        )
        .await;
    operator.run("tenant delete tiny --yes").await;

    dev.stop().await;
    fs::remove_dir_all(sandbox.data().join("node")).unwrap();
    let mut dev = sandbox.start().await;
    assert!(std::net::TcpStream::connect(("127.0.0.1", device.port)).is_err());
    let restored = operator.run(RESTORE_NODE).await;
    assert_eq!(
        restored.as_array().unwrap().len(),
        2,
        "the deleted tenant stays deleted"
    );
    take_everything(&device).await;
    assert!(retained(&demo, "large").await == BTreeSet::from([large]));
    until("the session that was online is offline", async || {
        let client = operator.run("client get demo online").await;
        client["online"] == false && client["subscriptions"] == 1
    })
    .await;
    until_offline(&demo).await;
    assert_eq!(operator.files_on_nodes(), 0);
    dev.stop().await;
}

async fn until_offline(login: &Login) {
    until("the will of the backup is published", async || {
        retained(login, "status").await == BTreeSet::from(["offline".to_owned()])
    })
    .await;
}

#[tokio::test]
async fn a_tenant_is_restored_on_three_nodes_while_another_one_goes_on() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = cluster::start(&sandbox).await;
    let operator = operator(&sandbox, backups.path());
    let (device, demo) = (operator.create_acme().await, cluster::logins(&dev));
    let through = |node: usize| Login {
        port: demo[node].port,
        username: device.username.clone(),
        password: device.password.clone(),
    };
    let mut neighbour = v311::Client::connect(&demo[1], "away", false).await;
    neighbour.subscribe("queued/#", QoS::AtLeastOnce).await;
    neighbour
        .publish("state/door", QoS::AtLeastOnce, true, "of demo")
        .await;
    let _gone = v311::Client::announce(&through(2), "gone", "status/gone").await;
    let config = operator.config().await;
    operator.run(BACKUP_TENANT).await;

    let later = damage(&operator, &device).await;
    let unconfirmed = RESTORE_CONFIGURATION.replace(" --yes", "");
    operator
        .is_refused(&unconfirmed, "deletes: credential later, policy later\n")
        .await;
    operator.run(RESTORE_CONFIGURATION).await;
    assert_eq!(operator.config().await, config);
    assert!(!later.is_accepted().await);
    // A backup of restored queues has their messages apart from new ones, too.
    operator.run(BACKUP_NODE).await;
    take_everything(&through(1)).await;
    let later = damage(&operator, &device).await;
    operator.run(RESTORE_DATA).await;
    assert!(later.is_accepted().await);
    take_everything(&through(2)).await;
    until_offline(&through(0)).await;

    assert!(!neighbour.has_messages().await, "it is still connected");
    assert_eq!(
        retained(&demo[2], "state").await,
        BTreeSet::from(["of demo".to_owned()])
    );
    backs_up_from_the_only_usable_replica(&operator, &device).await;
    dev.stop().await;
}

/// Two of three nodes cannot export. In at least one of the two rounds, the node that is asked first is among them.
async fn backs_up_from_the_only_usable_replica(operator: &Operator<'_>, device: &Login) {
    // Only a tenant that is not small passes through the folder `backups`.
    let mut writer = v311::Client::connect(device, "writer", true).await;
    writer
        .publish("large/a", QoS::AtLeastOnce, true, &"x".repeat(70_000))
        .await;
    let mut warnings = String::new();
    for broken in [["node", "node-2"], ["node-2", "node-3"]] {
        let folders = broken.map(|node| operator.sandbox.data().join(node).join("backups"));
        for folder in &folders {
            if folder.exists() {
                fs::remove_dir_all(folder).unwrap();
            }
            fs::write(folder, "no folder").unwrap();
        }
        let place = format!("/var/backups/tessera/{}", broken[0]);
        let ended = operator.output(&format!("backup node --to {place}")).await;
        warnings += &text(&ended.stderr);
        assert!(ended.status.success(), "{warnings}");
        let checked = operator.run(&format!("backup check --from {place}")).await;
        assert!(checked[0]["data"]["bytes"].as_u64().unwrap() > 70_000);
        folders
            .iter()
            .for_each(|folder| fs::remove_file(folder).unwrap());
    }
    assert!(warnings.contains("is read from node"), "{warnings}");
}

#[tokio::test]
async fn a_restore_keeps_the_present_logins_and_can_leave_the_queues_of_clients_empty() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    let device = operator.create_acme().await;
    let stolen = operator.login("stolen --everything").await;
    operator.run(BACKUP_TENANT).await;
    operator.run(BACKUP_NODE).await;
    operator.run("credential delete acme stolen").await;
    let (later, config) = (
        damage(&operator, &device).await,
        operator.run("policy list acme").await,
    );
    let unconfirmed = RESTORE_CONFIGURATION.replace(" --yes", "");
    operator
        .is_refused(
            &unconfirmed,
            "revives, whether revoked or not: credential stolen\n",
        )
        .await;

    for line in [RESTORE_TENANT, RESTORE_NODE] {
        let ended = operator.output(&format!("{line} --without-queues")).await;
        let said = text(&ended.stderr);
        assert!(ended.status.success(), "{said}");
        for expected in [
            "revives: nothing",
            "checked: a node has accepted a login",
            "checked: a node has read a stored message",
        ] {
            assert!(said.contains(expected), "{said}");
        }
        assert!(later.is_accepted().await && !stolen.is_accepted().await);
        assert_eq!(operator.run("policy list acme").await, config);
        assert_eq!(
            operator
                .run("credential list acme")
                .await
                .as_array()
                .unwrap()
                .len(),
            2
        );
        assert_eq!(retained(&device, "state").await, ["open".to_owned()].into());
        let mut away = v311::Client::connect(&device, "away", false).await;
        away.publish("queued/a", QoS::AtLeastOnce, false, "new")
            .await;
        assert_eq!(text(&away.next().await.payload), "new");
        let mut worker = v311::Client::connect(&device, "worker", false).await;
        assert_eq!(text(&worker.next().await.payload), "job");
    }
    dev.stop().await;
}

#[tokio::test]
async fn a_copy_gets_the_data_but_no_logins_and_the_original_notices_nothing() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    let device = operator.create_acme().await;
    let narrowed = operator.login("narrowed --everything").await;
    let mut narrowed = v311::Client::connect(&narrowed, "narrowed", true).await;
    narrowed
        .publish("state/denied", QoS::AtLeastOnce, true, "denied")
        .await;
    operator
        .run("credential policy acme narrowed --allow publish=other")
        .await;
    operator
        .run("event-webhook set acme shop --url https://events.invalid/")
        .await;
    let mut online = v311::Client::connect(&device, "online", true).await;
    online.subscribe("#", QoS::AtMostOnce).await;
    assert_eq!(text(&online.next().await.payload), "open");
    operator.run(BACKUP_NODE).await;
    let original = operator.run("tenant get acme").await;

    for taken in ["acme", "demo"] {
        let line = RESTORE_COPY.replace("acme-staging", taken);
        operator
            .is_refused(&line, &format!("{taken} is another tenant here"))
            .await;
    }
    let mut ids = Vec::new();
    // The second restore replaces the copy.
    for _ in 0..2 {
        ids.push(operator.run(RESTORE_COPY).await[0]["id"].clone());
        for list in [
            "credential list",
            "event-webhook list",
            "api-key list --tenant",
        ] {
            assert_eq!(
                operator.run(&format!("{list} acme-staging")).await,
                json!([])
            );
        }
        let copy = operator.run("tenant get acme-staging").await;
        assert_eq!(
            (&copy["plan"], &copy["settings"]),
            (&original["plan"], &original["settings"])
        );
        let stolen = Login {
            port: device.port,
            username: "acme-staging.sensor".to_owned(),
            password: device.password.clone(),
        };
        assert!(!stolen.is_accepted().await);
        take_everything(
            &operator
                .login_to("acme-staging", "sensor --policy device")
                .await,
        )
        .await;
    }
    assert!(ids[0] == ids[1] && ids[0] != original["id"]);

    assert!(!online.has_messages().await, "it is still connected");
    assert_eq!(
        operator.run("tenant get acme").await["revision"],
        original["revision"]
    );
    take_everything(&device).await;
    dev.stop().await;
}

/// Changes data and configuration. Returns a new login.
async fn damage(operator: &Operator<'_>, device: &Login) -> Login {
    operator.run("client delete acme away").await;
    let mut writer = v311::Client::connect(device, "writer", true).await;
    writer
        .publish("state/door", QoS::AtLeastOnce, true, "")
        .await;
    writer
        .publish("state/wrong", QoS::AtLeastOnce, true, "wrong")
        .await;
    operator.run("quota set acme connections=50").await;
    operator.run("tenant label acme stage=broken").await;
    operator
        .run("policy set acme later --allow publish=a")
        .await;
    operator.login("later --everything").await
}

#[tokio::test]
async fn a_tenant_moves_to_another_installation_and_its_devices_keep_their_secrets() {
    let (old, new, backups) = (Sandbox::new(), Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = old.start().await;
    let (former, operator) = (
        operator(&old, backups.path()),
        operator(&new, backups.path()),
    );
    let mut device = former.create_acme().await;
    let api_key = former.run("api-key create moved --tenant acme").await;
    import_passwords(&former).await;
    let config = former.config().await;
    let id = former.run(BACKUP_TENANT).await[0]["id"].clone();
    dev.stop().await;
    let mut dev = new.start().await;
    device.port = new.mqtt_port;

    operator.run("tenant create acme").await;
    operator
        .is_refused(RESTORE_TENANT, "acme is another tenant here")
        .await;
    operator.run("tenant delete acme --yes").await;
    let node = "restore node --from /var/backups/tessera/acme --yes";
    operator.is_refused(node, "has none of these tenants").await;
    operator
        .is_refused(RESTORE_TENANT, "missing on the control plane, node")
        .await;
    refuses_damaged_backups(&operator, id.as_str().unwrap()).await;
    operator
        .is_refused("tenant get acme", "does not exist")
        .await;
    assert_eq!(operator.run(RESTORE_WITHOUT_KEY).await[0]["id"], id);
    assert!(!device.is_accepted().await);
    operator.run("tenant delete acme --yes").await;

    dev.stop().await;
    let key_file = |sandbox: &Sandbox| sandbox.data().join("keys/server.key");
    let keys = [&new, &old].map(|sandbox| fs::read_to_string(key_file(sandbox)).unwrap());
    fs::write(key_file(&new), keys.join("\n")).unwrap();
    let mut dev = new.start().await;
    let new_id = operator.run(RESTORE_TENANT).await[0]["id"].clone();
    assert_ne!(new_id, id, "the id of a deleted tenant is not used again");
    assert_eq!(operator.config().await, config);
    take_everything(&device).await;
    assert_eq!(operator.run(RESTORE_TENANT).await[0]["id"], new_id);
    let as_tenant = format!("--api-key {}", api_key["secret"].as_str().unwrap());
    operator
        .run(&format!("credential list acme {as_tenant}"))
        .await;
    let own = format!("backup tenant acme --to /var/backups/tessera/own {as_tenant}");
    operator.is_refused(&own, "lacks the scope").await;
    dev.stop().await;
}

/// Creates more credentials than one page of a backup has.
async fn import_passwords(operator: &Operator<'_>) {
    let hash = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
    let imported =
        (0..260).map(|number| json!({"username": format!("u{number}"), "password_hash": hash}));
    let file = json!({"credentials": imported.collect::<Vec<_>>()});
    fs::write(operator.backups.join("import"), file.to_string()).unwrap();
    operator
        .run("credential import acme /var/backups/tessera/import --everything")
        .await;
}

/// Each file of the backup is changed, cut off and removed.
async fn refuses_damaged_backups(operator: &Operator<'_>, tenant: &str) {
    let of_tenant = ["tenant.json", "credentials-000000.json", "data-000000"];
    let names = of_tenant.map(|name| format!("{tenant}/{name}"));
    for name in names.iter().map(String::as_str).chain(["backup.json"]) {
        let path = operator.backups.join("acme").join(name);
        let whole = fs::read(&path).unwrap();
        let mut changed = whole.clone();
        changed[whole.len() / 2] ^= 1;
        for bytes in [Some(&changed[..]), Some(&whole[..whole.len() - 1]), None] {
            bytes
                .map_or_else(|| fs::remove_file(&path), |bytes| fs::write(&path, bytes))
                .unwrap();
            operator
                .is_refused(RESTORE_WITHOUT_KEY, &format!("is damaged: {name}"))
                .await;
        }
        operator
            .is_refused(CHECK, &format!("{name} is missing"))
            .await;
        fs::write(&path, whole).unwrap();
    }
    assert_eq!(operator.run(CHECK).await[0]["id"], tenant);
    let elsewhere = "restore tenant acme --from /var/backups/tessera --yes";
    operator
        .is_refused(elsewhere, "has no backup of Tessera")
        .await;
    let other = "restore tenant demo --from /var/backups/tessera/acme --yes";
    operator.is_refused(other, "has no tenant demo").await;
}

#[tokio::test]
async fn an_interrupted_backup_to_s3_and_an_interrupted_restore_are_continued() {
    let (sandbox, backups, s3) = (
        Sandbox::new(),
        tempfile::tempdir().unwrap(),
        S3::start().await,
    );
    let mut dev = sandbox.start().await;
    let mut operator = operator(&sandbox, backups.path());
    let device = operator.create_acme().await;
    let without_key = BACKUP_TO_S3.replace("https://s3.example.com", &s3.endpoint);
    operator
        .is_refused(&without_key, "S3 needs an access key")
        .await;
    operator.s3 = Some(&s3);
    // More than one part of a backup.
    let large: BTreeSet<String> = (0..9)
        .map(|digit| digit.to_string().repeat(500_000))
        .collect();
    let mut writer = v311::Client::connect(&device, "writer", true).await;
    for (number, payload) in large.iter().enumerate() {
        writer
            .publish(&format!("large/{number}"), QoS::AtLeastOnce, true, payload)
            .await;
    }

    s3.refuse("PUT data-000001", 0);
    operator
        .is_refused(BACKUP_TO_S3, "the same command continues it")
        .await;
    operator
        .is_refused(RESTORE_FROM_S3, "is not finished")
        .await;
    let encrypted = format!("{BACKUP_TO_S3} --recipient {PUBLIC_KEY}");
    operator.is_refused(&encrypted, "other recipients").await;
    writer
        .publish(
            "state/door",
            QoS::AtLeastOnce,
            true,
            "after the moment of the backup",
        )
        .await;
    operator.run(BACKUP_TO_S3).await;
    assert_eq!(
        (s3.count("PUT data-000000"), s3.count("PUT data-000001")),
        (1, 2)
    );

    // The first read checks the file, the second one compares it, and the third one restores it.
    s3.refuse("GET credentials-000000.json", 2);
    operator
        .is_refused(
            &format!("{RESTORE_FROM_S3} --configuration"),
            "stays suspended",
        )
        .await;
    assert!(device.is_closed_unanswered().await);
    for disturbing in [
        "tenant resume acme",
        "credential create acme sensor",
        "policy delete acme device",
        BACKUP_TENANT,
    ] {
        operator.is_refused(disturbing, "is not finished").await;
    }
    let (before, reads) = (dev.ready.clone(), s3.count("GET data-000000"));
    kill(dev.node_pid(), Signal::KILL);
    dev.until_ready_again(&before).await;
    // Without the option, it goes on with the configuration that it has begun.
    operator.run(RESTORE_FROM_S3).await;
    assert_eq!(
        s3.count("GET data-000000"),
        reads + 1,
        "it is checked, but not sent again"
    );
    take_everything(&device).await;
    assert!(retained(&device, "large").await == large);
    assert_eq!(operator.files_on_nodes(), 0);
    dev.stop().await;
}

#[tokio::test]
async fn an_interrupted_restore_begins_again_in_a_new_cluster() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let (s3, mut dev) = (S3::start().await, sandbox.start().await);
    let mut operator = operator(&sandbox, backups.path());
    operator.s3 = Some(&s3);
    operator.run("tenant create small").await;
    let (small, large) = (
        operator.login_to("small", "device").await,
        "x".repeat(70_000),
    );
    for (login, payload) in [(&small, "open"), (&Login::of(&dev.ready, 0), &large[..])] {
        let mut writer = v311::Client::connect(login, "writer", true).await;
        writer
            .publish("state/door", QoS::AtLeastOnce, true, payload)
            .await;
    }
    let place = "s3://backups/all --s3-endpoint https://s3.example.com";
    operator.run(&format!("backup node --to {place}")).await;
    let restore = format!("restore node --from {place} --yes");
    // Small tenants come first. The first read of the large one's file checks it, and the second one restores it.
    s3.refuse("GET data-000000", 1);
    operator.is_refused(&restore, "restoring tenant demo").await;

    dev.stop().await;
    fs::remove_dir_all(sandbox.data().join("node")).unwrap();
    let mut dev = sandbox.start().await;
    operator.run(&restore).await;
    assert_eq!(
        retained(&small, "state").await,
        BTreeSet::from(["open".to_owned()])
    );
    dev.stop().await;
}

#[tokio::test]
async fn a_replaced_copy_forgets_the_policies_of_the_former_backup() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    operator.run("tenant create acme").await;
    let mut writer = v311::Client::connect(&operator.login("writer").await, "writer", true).await;
    writer
        .publish("state/door", QoS::AtLeastOnce, true, "open")
        .await;
    operator.run(BACKUP_NODE).await;
    operator
        .run("credential policy acme writer --allow publish=other")
        .await;
    operator.run(BACKUP_TENANT).await;
    operator.run(&RESTORE_COPY.replace("monday", "acme")).await;
    operator.run(RESTORE_COPY).await;
    let reader = operator.login_to("acme-staging", "reader").await;
    assert_eq!(
        retained(&reader, "state").await,
        BTreeSet::from(["open".to_owned()])
    );
    dev.stop().await;
}
