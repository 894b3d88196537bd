//! A company's first month on `tessera dev`, from its sign-up to its invoice. People use the command line and real mail.

use std::path::PathBuf;
use std::process::{Output, Stdio};

use rumqttc::QoS;
use serde_json::{Value, json};
use tessera_test_postgres::Database;
use tokio::process::Command;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TESSERA, text, until};
use crate::mailbox::Mailbox;
use crate::pages;

/// Moves the usage into April 2100, so that no real month can end in the middle of the story.
const CALENDAR: &str = include_str!("../../controlplane/api/tests/api/billing/calendar.sql");
const PAGE: &str = include_str!("../../docs/billing.md");

const ADA: &str = "ada@orchard.example";
const BOB: &str = "bob@orchard.example";

#[tokio::test]
async fn a_company_signs_up_runs_into_its_spend_limit_and_gets_its_invoice() {
    let mut mailbox = Mailbox::start().await;
    let sandbox = Sandbox::new();
    let mut command = sandbox.command();
    command.args([
        "--database-url",
        &sandbox.database().url(),
        "--smtp-url",
        &mailbox.url(),
    ]);
    let mut dev = sandbox.start_with(command).await;
    sandbox.database().sql(CALENDAR).unwrap();
    let [operator, ada, bob] = ["operator", "ada", "bob"].map(|name| Person::new(&sandbox, name));

    // The plan costs 5 euros a month, and 30 cents for each message after the first ten.
    let prices = "prices.currency=EUR prices.base=5000000 prices.messages.included=10 prices.messages.price=300000";
    operator
        .api(&format!("create_plan_version plan=metered {prices}"))
        .await;
    operator
        .api("put_sign_up_settings enabled=true plan=metered")
        .await;

    // Ada signs up, and invites Bob.
    ada.api(&format!("sign_up email={ADA} organization=Orchard"))
        .await;
    ada.sign_in(mailbox.next_to(ADA).await.token()).await;
    assert_eq!(ada.api("get_me").await["memberships"][0]["slug"], "orchard");
    ada.api(&format!(
        "create_invitation organization=orchard email={BOB} role=developer"
    ))
    .await;
    bob.sign_in(mailbox.next_to(BOB).await.token()).await;

    // She creates two tenants, and allows 2 euros for usage. He may only set up the devices.
    ada.api("create_tenant organization=orchard slug=apples plan=metered")
        .await;
    ada.api("create_tenant organization=orchard slug=pears plan=metered")
        .await;
    let limit = "put_organization_spend_limit organization=orchard action=stop";
    ada.api(&format!("{limit} amount=2000000")).await;
    bob.expect_forbidden(&format!("{limit} amount=9000000"))
        .await;
    let (apples, pears) = (
        bob.create_device("apples").await,
        bob.create_device("pears").await,
    );

    // The devices publish until the limit stops both tenants.
    let mut apple_scale = v311::Client::connect(&apples, "scale", true).await;
    let mut pear_scale = v311::Client::connect(&pears, "scale", true).await;
    publish(&mut apple_scale, 14).await;
    expect_notice(&mut mailbox, "50%", "1.20 EUR").await;
    publish(&mut pear_scale, 12).await;
    expect_notice(&mut mailbox, "80%", "1.80 EUR").await;
    publish(&mut pear_scale, 1).await;
    expect_notice(&mut mailbox, "100%", "2.10 EUR").await;
    apple_scale.until_disconnected().await;
    pear_scale.until_disconnected().await;
    assert!(v311::Client::refused(&apples, "scale").await);
    let tenant = bob.api("get_tenant tenant=apples").await;
    assert_eq!(tenant["suspended_for"], "organization_spend_limit");
    let capped = json!({"status": "preview", "waived": 100_000, "total": 12_000_000});
    assert_eq!(ada.invoice("current").await, capped);

    // A higher limit lets them in again.
    ada.api(&format!("{limit} amount=9000000")).await;
    let is_accepted = || async { !v311::Client::refused(&apples, "probe").await };
    until("the stop has ended", is_accepted).await;
    publish(&mut v311::Client::connect(&apples, "scale", true).await, 2).await;
    let is_counted = || async { ada.invoice("current").await["total"] == 12_700_000 };
    until("the preview has all messages", is_counted).await;

    expect_amounts_at_the_terminal(&operator, &ada).await;

    // A day after the month has ended, its invoice is closed. The operator's billing program reads it.
    close_april(sandbox.database()).await;
    let closed = json!({"status": "closed", "waived": 0, "total": 12_700_000});
    assert_eq!(ada.invoice("2100-04").await, closed);
    let all = operator.api("list_platform_invoices month=2100-04").await;
    let mut invoices = all["data"].as_array().unwrap().iter();
    assert!(invoices.any(|of| of["slug"] == "orchard" && of["total"] == 12_700_000));

    expect_story_in_audit_log(&ada).await;
    let mut others = mailbox.unread.iter().filter(|mail| mail.to != ADA);
    assert!(
        others.all(|mail| !mail.subject.contains("spend limit")),
        "only owners get notices"
    );

    pages::follow_in(&sandbox, PAGE).await;
    dev.stop().await;
}

async fn expect_amounts_at_the_terminal(operator: &Person<'_>, ada: &Person<'_>) {
    operator
        .api("create_plan_version plan=large prices.currency=EUR prices.base=9000000 prices.messages.included=10 prices.messages.price=1")
        .await;
    let preview = operator.tessera("tenant plan apples large --dry-run").await;
    let notes = text(&preview.stderr);
    assert!(
        notes.contains("the invoice for 2100-04 rises by 4.00 EUR"),
        "{notes}"
    );

    let invoice = ada
        .tessera("invoice get --organization orchard --summary")
        .await;
    let (table, notes) = (text(&invoice.stdout), text(&invoice.stderr));
    let rows = table
        .lines()
        .skip(1)
        .map(|row| row.split_whitespace().collect::<Vec<_>>().join(" "));
    let expected = [
        "apples metered 5.00 1.80 6.80",
        "pears metered 5.00 0.90 5.90",
        "total 12.70",
    ];
    assert_eq!(rows.collect::<Vec<_>>(), expected);
    assert!(
        notes.contains("includes no tax") && !notes.contains("forecast"),
        "{notes}"
    );
}

async fn expect_story_in_audit_log(ada: &Person<'_>) {
    let log = ada
        .api("list_organization_audit_log organization=orchard")
        .await;
    let entry = |entry: &Value| {
        let actor = &entry["actor"];
        let who = actor["name"].as_str().or_else(|| actor["type"].as_str());
        format!("{} {}", who.unwrap(), entry["operation"].as_str().unwrap())
    };
    let mut entries: Vec<String> = log["data"]
        .as_array()
        .unwrap()
        .iter()
        .rev()
        .map(entry)
        .collect();
    entries.dedup();
    let story = [
        format!("{ADA} use_link"),
        format!("{ADA} create_invitation"),
        format!("{BOB} use_link"),
        format!("{ADA} create_tenant"),
        format!("{ADA} put_organization_spend_limit"),
        format!("{BOB} create_credential"),
        "system spend_limit_reached".to_owned(),
        format!("{ADA} put_organization_spend_limit"),
    ];
    assert_eq!(entries, story);
    let raised = &log["data"][0];
    assert_eq!(raised["before"]["amount"], 2_000_000);
    assert_eq!(raised["after"]["amount"], 9_000_000);
}

async fn publish(device: &mut v311::Client, messages: usize) {
    for _ in 0..messages {
        device
            .publish("weight", QoS::AtLeastOnce, false, "180")
            .await;
    }
}

async fn expect_notice(mailbox: &mut Mailbox, share: &str, spent: &str) {
    // A mail may be sent twice, but never before its cause.
    let subject = format!("The organization orchard has reached {share} of its spend limit");
    loop {
        let mail = mailbox.next_to(ADA).await;
        if mail.subject == subject {
            for part in [spent, "/console/organizations/orchard/billing"] {
                assert!(mail.text.contains(part), "{}", mail.text);
            }
            return;
        }
    }
}

async fn close_april(database: &Database) {
    for (date, condition) in [("05-01", "true"), ("05-02", "finished_at is not null")] {
        let set_date = format!("select set_billing_time('2100-{date}Z')");
        database.sql(&set_date).unwrap();
        // The job would look only once a minute.
        let hurry = "update jobs set due_at = now() where name = 'close_invoices'";
        let query = format!("{hurry}; select count(*) from invoice_runs where {condition}");
        let has_run = || async { database.sql(&query).unwrap().trim() == "1" };
        until("the job has seen the date", has_run).await;
    }
}

/// Somebody at a terminal. Until they sign in, commands use the platform key of `dev`.
struct Person<'a> {
    sandbox: &'a Sandbox,
    session_file: PathBuf,
}

impl<'a> Person<'a> {
    fn new(sandbox: &'a Sandbox, name: &str) -> Self {
        Self {
            sandbox,
            session_file: sandbox.path(&format!("{name}.json")),
        }
    }

    async fn sign_in(&self, token: &str) {
        let output = self.tessera(&format!("sign-in --link {token}")).await;
        assert!(output.status.success(), "{}", text(&output.stderr));
    }

    async fn api(&self, line: &str) -> Value {
        let output = self.tessera(&format!("api {line}")).await;
        assert!(output.status.success(), "{line}: {}", text(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }

    async fn expect_forbidden(&self, line: &str) {
        let errors = text(&self.tessera(&format!("api {line}")).await.stderr);
        assert!(errors.contains("forbidden"), "{line}: {errors}");
    }

    async fn create_device(&self, tenant: &str) -> Login {
        let created = format!("create_credential tenant={tenant} username=scale");
        let login = Login {
            port: self.sandbox.mqtt_port,
            username: format!("{tenant}.scale"),
            password: self.api(&created).await["secret"]
                .as_str()
                .unwrap()
                .to_owned(),
        };
        until("the node knows the device", || login.is_accepted()).await;
        login
    }

    async fn invoice(&self, month: &str) -> Value {
        let line = format!("get_organization_invoice organization=orchard month={month}");
        let invoice = self.api(&line).await;
        json!({"status": invoice["status"], "waived": invoice["waived"], "total": invoice["total"]})
    }

    async fn tessera(&self, line: &str) -> Output {
        let mut command = Command::new(TESSERA);
        command
            .args(line.split(' '))
            .env("TESSERA_CONTEXT", self.sandbox.data().join("dev.json"))
            .env("TESSERA_SESSION_FILE", &self.session_file)
            .env("TESSERA_USER_PASSWORD", "an apple a day keeps")
            .env_remove("TESSERA_API_KEY")
            .stdin(Stdio::null());
        command.output().await.unwrap()
    }
}
