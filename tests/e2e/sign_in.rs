//! The user of `tessera dev` signs in, and a newcomer signs up by a mail that had to wait, as `docs/sign-in.md` says.

use std::fs;
use std::future::ready;
use std::process::Stdio;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use crate::dev::{Sandbox, TESSERA, arguments_of, text, until};
use crate::mailbox::Mailbox;
use crate::pages::follow_in;

const PAGE: &str = include_str!("../../docs/sign-in.md");
const OUTAGE: &str = "mail cannot be sent";

#[tokio::test]
async fn the_seeded_user_signs_in_and_a_newcomer_signs_up_after_an_outage_of_mail() {
    let mailbox = Mailbox::start().await;
    let (sandbox, url) = (Sandbox::new(), mailbox.url());
    let port = mailbox.stop().await;
    let mut command = sandbox.command();
    command.env("TESSERA_SMTP_URL", url);
    let mut dev = sandbox.start_with(command).await;
    let log = || fs::read_to_string(sandbox.data().join("logs/control.log")).unwrap();

    let path = "```sh\nexport PATH=$PWD/target/release:$PATH\n```\n";
    let page = PAGE.replace(":7880/", &format!(":{}/", sandbox.api_port));
    follow_in(&sandbox, &format!("{path}{page}")).await;
    until("the outage is logged", || ready(log().contains(OUTAGE))).await;
    let mut mailbox = Mailbox::start_at(port).await;

    until("the banner is printed", || {
        ready(dev.stdout().contains("Ctrl-C"))
    })
    .await;
    let banner = dev.stdout();
    let sign_in = banner
        .lines()
        .find(|line| line.contains(" sign-in "))
        .unwrap();
    assert!(banner.contains("`sign-out`"), "{banner}");
    assert!(sign_in.contains(dev.ready["user"]["password"].as_str().unwrap()));
    let me = run(&sandbox, &format!("{sign_in} && {TESSERA} api get_me")).await;
    assert_eq!(me["email"], dev.ready["user"]["email"]);
    assert_eq!(me["memberships"][0]["slug"], dev.ready["organization"]);
    assert_eq!(me["memberships"][0]["role"], "owner");
    let tenants = run(
        &sandbox,
        &format!("{TESSERA} api list_tenants | jq '[.data[].slug]'"),
    )
    .await;
    assert_eq!(tenants, serde_json::json!(["demo", "tiny"]));

    let mail = mailbox.next_to("ada@example.com").await;
    assert_eq!(mail.from, "tessera@localhost");
    let sign_up = format!(
        "{TESSERA} login --link {} --password-file - <<< 'a long password'",
        mail.token()
    );
    let me = run(&sandbox, &format!("{sign_up} && {TESSERA} api get_me")).await;
    assert_eq!(me["memberships"][0]["slug"], "acme-corporation");

    until("the end of the outage is logged", || {
        ready(log().contains("mail is sent again"))
    })
    .await;
    assert_eq!(log().matches(OUTAGE).count(), 1);
    let visible = arguments_of(dev.control_pid()).concat() + &log();
    for secret in ["p%40ss", "p@ss", mail.token()] {
        assert!(!visible.contains(secret), "{secret}");
    }
    dev.stop().await;
}

#[tokio::test]
async fn the_command_line_signs_in_by_the_approval_of_another_session() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let [email, password] =
        ["email", "password"].map(|name| dev.ready["user"][name].as_str().unwrap());
    let [browser, terminal] = ["browser.json", "session.json"].map(|name| sandbox.path(name));
    let in_browser = async |line: String| {
        let line = format!("{line} --session-file {}", browser.display());
        let output = sandbox.tessera(&line).await;
        assert!(output.status.success(), "{}", text(&output.stderr));
    };
    in_browser(format!("login {email} --password={password}")).await;
    for (decision, succeeds) in [("deny", false), ("approve", true)] {
        let mut login = Command::new(TESSERA)
            .arg("login")
            .env("TESSERA_CONTEXT", sandbox.data().join("dev.json"))
            .env("TESSERA_SESSION_FILE", &terminal)
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(login.stderr.take().unwrap()).lines();
        let first = lines.next_line().await.unwrap().unwrap();
        let code = first.trim_end_matches(':').rsplit(' ').next().unwrap();
        in_browser(format!("api {decision}_browser_sign_in user_code={code}")).await;
        assert_eq!(login.wait().await.unwrap().success(), succeeds);
        assert_eq!(terminal.exists(), succeeds);
    }
    let me = run(&sandbox, &format!("{TESSERA} api get_me")).await;
    assert_eq!(me["email"], email);
    dev.stop().await;
}

/// Runs a line of a shell, which keeps its user session in the sandbox, and reads the JSON that it prints.
async fn run(sandbox: &Sandbox, line: &str) -> Value {
    let mut bash = Command::new("bash");
    bash.args(["-c", line])
        .current_dir(sandbox.path("."))
        .env("TESSERA_SESSION_FILE", sandbox.path("session.json"))
        .env_remove("TESSERA_API_KEY");
    let output = bash.output().await.unwrap();
    assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}
