//! A database that a released version filled is taken over whole. `tests/released/make` and
//! `make-cluster` made them: read there what is in them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::PLANS;
use tessera_domain::plan_change::lowered_limits;
use tessera_tenancy::{LimitCode, TenantRecord};

use crate::integrations::mock_worker::MockWorker;
use crate::people_rig::{COOKIE_START, app_code};
use crate::postgres::Database;
use crate::registry::record;
use crate::rig::Rig;

/// `name` begins with the commit of the release.
fn released(name: &str) -> PathBuf {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    folder.join("../../tests/released").join(name)
}

/// The text in a compressed file of a release.
pub(crate) fn unpacked(name: &str) -> String {
    let output = Command::new("gzip")
        .arg("-dc")
        .arg(released(name))
        .output()
        .unwrap();
    assert!(output.status.success(), "{name}");
    String::from_utf8(output.stdout).unwrap()
}

/// Starts a control plane on this dump, with the keys of its release. Returns it, and the secrets of the release.
async fn start_on(release: &str, dump: &Path) -> (Rig, Value) {
    let database = Database::create().await;
    database.load(dump).await;
    let url = database.url();
    let secrets = fs::read(released(release).join("secrets.json")).unwrap();
    let secrets: Value = serde_json::from_slice(&secrets).unwrap();
    let files = tempfile::tempdir().unwrap();
    for name in ["server", "platform"] {
        let key = secrets["keys"][name].as_str().unwrap();
        fs::write(files.path().join(name).with_extension("key"), key).unwrap();
    }
    (Rig::start_with(database, url, files).await, secrets)
}

/// Whether an answer has all that the released one had. Objects may have more members, and lists more items.
fn includes(now: &Value, released: &Value) -> bool {
    match (now, released) {
        (Value::Object(now), Value::Object(released)) => released
            .iter()
            .all(|(name, member)| now.get(name).is_some_and(|now| includes(now, member))),
        (Value::Array(now), Value::Array(released)) => {
            now.is_empty() == released.is_empty()
                && released
                    .iter()
                    .all(|item| now.iter().any(|now| includes(now, item)))
        }
        _ => now == released,
    }
}

#[tokio::test]
async fn the_database_of_the_second_release_is_shown_as_that_release_showed_it() {
    start_and_compare("3d58365").await;
}

#[tokio::test]
async fn the_database_of_the_third_release_keeps_its_people_and_bills_too() {
    let (rig, secrets) = start_and_compare("911f9e46").await;
    assert_people_and_bills(&rig, &secrets, 5_900_000).await;
}

#[tokio::test]
async fn the_database_of_the_fourth_release_keeps_its_second_factor_invoice_and_secrets_too() {
    start_and_check_secrets("d0131bd2").await;
}

#[tokio::test]
async fn a_tenant_of_the_fourth_release_queues_qos_0_and_logs_events_and_its_nodes_are_told() {
    let (rig, _) = start_on_recorded("d0131bd2").await;
    let works = rig.get("/v1/tenants/works").expect(200).await;
    assert_eq!(works.field("/settings/integration_qos0"), "queue");
    let told = announced(&rig, "works").await.settings;
    assert_eq!(json!(told)["integration_qos0"], "queue");
    assert_eq!(json!(told)["event_log"], "on");
}

#[tokio::test]
async fn tenants_of_each_release_get_the_higher_limits_of_their_plan_and_their_nodes_are_told() {
    for release in ["3d58365", "911f9e46", "d0131bd2", "d90abe7f"] {
        let (rig, _) = start_on_recorded(release).await;
        let tenants = rig.get("/v1/tenants").expect(200).await.json();
        let mut raised = 0;
        for tenant in tenants["data"].as_array().unwrap() {
            let Some(plan) = PLANS.iter().find(|plan| tenant["plan"] == plan.slug) else {
                continue;
            };
            let slug = tenant["slug"].as_str().unwrap();
            let told = announced(&rig, slug).await.limits;
            let lower = lowered_limits(&plan.limits(), &told);
            let is_chosen = |(code, _): &(LimitCode, u64)| told.is_overridden(*code);
            assert!(lower.iter().all(is_chosen), "{release} {slug}: {lower:?}");
            raised += 1;
        }
        assert!(raised > 0, "{release}");
    }
}

/// The last record of a tenant for nodes, after an upgrade. A node that has a former one takes no snapshot, so it needs a change.
pub(crate) async fn announced(rig: &Rig, slug: &str) -> TenantRecord {
    let last = "select body from config_changes where body ->> 'slug' = $1
        and not exists (select from tenants where defaults_revision <> config_revision)
        order by revision desc limit 1";
    let mut owner = rig.database.owner().await;
    let waiting = async {
        loop {
            let body = sqlx::query_scalar::<_, Value>(last).bind(slug);
            if let Some(body) = body.fetch_optional(&mut owner).await.unwrap() {
                return record(serde_json::from_value(body).unwrap());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let waiting = tokio::time::timeout(Duration::from_secs(120), waiting);
    waiting.await.unwrap()
}

/// The copies of the template's integration are among those whose secrets the workers get.
#[tokio::test]
async fn the_database_of_the_fifth_release_keeps_its_template_and_tax_note_too() {
    let rig = start_and_check_secrets("d90abe7f").await;
    let invoice = rig.get("/v1/platform/invoices/1").expect(200).await;
    assert_eq!(invoice.field("/buyer/tax_note"), "Reverse charge");
    let copy = rig.delete("/v1/tenants/north/token-issuers/apps");
    copy.refused(409, "managed_by_template").await;
}

/// Like [`start_and_compare`], for a release with a second factor, a seller and integrations.
async fn start_and_check_secrets(release: &str) -> Rig {
    let (rig, secrets) = start_and_compare(release).await;
    // A credit has paid a part.
    assert_people_and_bills(&rig, &secrets, 4_900_000).await;
    assert_second_factor_verifies(&rig, &secrets["second factor"]).await;
    assert_workers_get_all_secrets(&rig, &secrets["integrations"]).await;

    let seller = json!({"name": "Another seller"});
    rig.put("/v1/platform/seller", &seller).expect(200).await;
    let invoice = rig.get("/v1/platform/invoices/1").expect(200).await;
    assert_eq!(invoice.field("/seller/name"), "Fruit Cloud Ltd");
    rig
}

async fn assert_second_factor_verifies(rig: &Rig, user: &Value) {
    let sign_in = |code: &Value| {
        let (email, password) = (&user["email"], &user["password"]);
        let body = json!({"email": email, "password": password, "second_factor_code": code});
        rig.visit("/v1/login", &body)
    };
    let [used, unused] = [0, 1].map(|at| &user["recovery_codes"][at]);
    sign_in(&Value::Null)
        .refused(401, "second_factor_needed")
        .await;
    sign_in(used).refused(422, "validation_failed").await;
    sign_in(unused).expect(200).await;
    let code = app_code(user["key"].as_str().unwrap());
    sign_in(&json!(code)).expect(200).await;
}

/// `given` has the target and the signing secret of each integration, as its owner knows them.
async fn assert_workers_get_all_secrets(rig: &Rig, given: &Value) {
    let worker = MockWorker::join(rig, 1).await;
    for (name, given) in given.as_object().unwrap() {
        let mut assignments = worker.assignments.iter();
        let assigned = assignments.find(|one| one.name.as_str() == name).unwrap();
        assert!(
            includes(&json!(assigned.target), &given["target"]),
            "{name}"
        );
        let signing_secret = json!(assigned.signing_secret);
        assert_eq!(signing_secret, given["signing_secret"], "{name}");
    }
}

async fn assert_people_and_bills(rig: &Rig, secrets: &Value, invoice_total: u64) {
    let secret = |name: &str| secrets["people"][name].as_str().unwrap();

    let cookie = format!("{COOKIE_START}{}", secret("session"));
    let me = rig.call(Method::GET, "/v1/me").by(&cookie).expect(200);
    assert_eq!(me.await.field("/memberships/0/slug"), "orchard");
    let login = json!({"email": secret("email"), "password": secret("password")});
    rig.visit("/v1/login", &login).expect(200).await;
    let invited = json!({"token": secret("invitation"), "password": secret("password")});
    let joined = rig.visit("/v1/login/link", &invited).expect(200).await;
    assert_eq!(joined.field("/memberships/0/role"), "developer");

    let read = |name: &str| {
        let path = format!("/v1/organizations/orchard/{name}");
        rig.call(Method::GET, &path).by(secret("billing key"))
    };
    let invoice = read("invoices/2026-11").expect(200).await;
    assert_eq!(invoice.field("/status"), "closed");
    assert_eq!(invoice.number("/total"), invoice_total);
    let limit = read("spend-limit").expect(200).await;
    assert_eq!(limit.number("/amount"), 900_000_000);
    read("members").refused(403, "forbidden").await;
}

/// Like [`start_on`], for a release that `make-cluster` has recorded.
async fn start_on_recorded(release: &str) -> (Rig, Value) {
    let dump = tempfile::NamedTempFile::new().unwrap();
    fs::write(&dump, unpacked(&format!("{release}/database.sql.gz"))).unwrap();
    start_on(release, dump.path()).await
}

/// No recorded tenant has chosen `refuse`, `live`, `off` or `drop_oldest`. One that had any follows the default now, and so has new revisions.
fn follow_defaults(tenant: &mut Value) {
    let settings = &mut tenant["settings"];
    let before = settings.clone();
    settings["over_rate"] = "wait".into();
    settings["integration_qos0"] = "queue".into();
    settings["event_log"] = "on".into();
    if settings["queue_overflow"] == "drop_oldest" {
        settings.as_object_mut().unwrap().remove("queue_overflow");
    }
    if *settings != before {
        let tenant = tenant.as_object_mut().unwrap();
        tenant.retain(|name, _| !["revision", "config_revision"].contains(&name.as_str()));
    }
}

/// Raises each recorded value of a plan to today's. Overrides and caps stay.
fn raise_limits(plan: &Value, limits: &mut Value) {
    // The recorded plans that are not built in set only `connections`. In the rest they follow `if_unset`.
    let built_in = PLANS.iter().find(|built_in| plan == built_in.slug);
    for limit in limits.as_array_mut().unwrap() {
        let code = LimitCode::named(limit["name"].as_str().unwrap()).unwrap();
        if limit["source"] == "override" || code == LimitCode::Connections {
            continue;
        }
        let row = code.row();
        let today = built_in.map_or(row.if_unset, |plan| (plan.pick)(row));
        let value = match limit["capped"] == true {
            true => &mut limit["uncapped_limit"],
            false => &mut limit["limit"],
        };
        *value = json!(value.as_u64().zip(today).map(|(old, new)| old.max(new)));
        // That member is left out if it is unlimited.
        let members = limit.as_object_mut().unwrap();
        members.retain(|name, value| name != "uncapped_limit" || !value.is_null());
    }
}

/// Before 0.5.0, nodes did not get the labels of credentials. A job pushes them, which gives those a new revision.
fn push_labels(answers: &mut Value) {
    let answers = answers.as_object_mut().unwrap().iter_mut();
    for (_, list) in answers.filter(|(path, _)| path.ends_with("/credentials")) {
        for credential in list["data"].as_array_mut().unwrap() {
            if credential["labels"]
                .as_object()
                .is_some_and(|labels| !labels.is_empty())
            {
                credential
                    .as_object_mut()
                    .unwrap()
                    .remove("config_revision");
            }
        }
    }
}

/// Like [`start_on_recorded`]. Compares all recorded answers with those of today.
async fn start_and_compare(release: &str) -> (Rig, Value) {
    let (rig, secrets) = start_on_recorded(release).await;

    // The statement that creates an integration's table has gained two columns at its end.
    let answers = unpacked(&format!("{release}/answers.json.gz")).replace(
        r"properties jsonb\n);",
        r"properties jsonb,\n  tenant text,\n  tenant_id text\n);",
    );
    let mut answers: Value = serde_json::from_str(&answers).unwrap();
    let lists = answers.as_object_mut().unwrap().iter_mut();
    for (_, list) in lists.filter(|(path, _)| path.ends_with("/event-webhooks")) {
        for webhook in list["data"].as_array_mut().unwrap() {
            webhook["event_log"] = true.into();
        }
    }
    let tenants = answers["/v1/tenants"]["data"].as_array_mut().unwrap();
    tenants.iter_mut().for_each(follow_defaults);
    for tenant in tenants.clone() {
        let path = format!("/v1/tenants/{}/quotas", tenant["slug"].as_str().unwrap());
        if let Some(quotas) = answers.get_mut(&path) {
            raise_limits(&tenant["plan"], &mut quotas["data"]);
        }
    }
    raise_limits(&json!("custom"), &mut answers["/v1/plans/custom"]["limits"]);
    if ["911f9e46", "d0131bd2"].contains(&release) {
        push_labels(&mut answers);
    }
    for (path, released) in answers.as_object().unwrap() {
        let now = rig.get(path).expect(200).await.json();
        assert!(
            includes(&now, released),
            "{path} was\n{released}\nand is\n{now}"
        );
    }
    let key = secrets["logins"]["api key"]["password"].as_str().unwrap();
    rig.call(Method::GET, "/v1/tenants/acme")
        .by(key)
        .expect(200)
        .await;

    // This webhook names each type of event that the release had. An unknown one would be refused.
    let webhooks = "/v1/tenants/hooks/event-webhooks";
    let named = &answers[webhooks]["data"][1];
    assert_eq!(named["events"].as_array().unwrap().len(), 14);
    let again = json!({"url": named["url"], "events": named["events"]});
    rig.put(&format!("{webhooks}/again"), &again)
        .expect(201)
        .await;
    (rig, secrets)
}

#[tokio::test]
async fn the_database_of_the_first_release_is_taken_over_whole() {
    let (rig, secrets) = start_on("9e0f034", &released("9e0f034/database.sql")).await;

    let tenants = rig.get("/v1/tenants").expect(200).await.json();
    let slugs = tenants["data"].as_array().unwrap().iter();
    let mut slugs: Vec<_> = slugs
        .map(|tenant| tenant["slug"].as_str().unwrap())
        .collect();
    slugs.sort_unstable();
    assert_eq!(slugs, ["acme", "demo", "paused", "tiny"]);

    let acme = rig.get("/v1/tenants/acme").expect(200).await.json();
    assert_eq!(acme["plan"], "pro");
    assert_eq!(acme["labels"], json!({"region": "eu", "stage": "live"}));
    assert_eq!(acme["settings"]["queue_overflow"], "drop_newest");
    let paused = rig.get("/v1/tenants/paused").expect(200).await.json();
    assert_eq!(paused["status"], "suspended");

    let quotas = rig.get("/v1/tenants/acme/quotas").expect(200).await.json();
    let connections = quotas["data"].as_array().unwrap().iter();
    let mut connections = connections.filter(|quota| quota["name"] == "connections");
    assert_eq!(connections.next().unwrap()["limit"], 50);
    let bounded = rig.get("/v1/tenants/acme/credentials/bounded").expect(200);
    let topics = bounded.await.field("/policy/statements/0/topics/0");
    assert_eq!(topics, "v1/{username}/#");
    let rotated = rig.get("/v1/tenants/acme/credentials/rotated").expect(200);
    assert_eq!(rotated.await.json()["secrets"].as_array().unwrap().len(), 2);

    let key = secrets["logins"]["api key"]["password"].as_str().unwrap();
    let asked = rig.call(Method::GET, "/v1/tenants/acme").by(key);
    asked.expect(200).await;
}
