//! `tessera sign-in` without an address: waits until the user approves it in a browser, on any machine.

use std::io::{self, IsTerminal as _};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::Context as _;
use tessera_api_types::{BrowserSignInCodes, BrowserSignInFinish, ErrorCode, Me, Secret};
use tessera_sdk::rest::Client;

use crate::output::note;

/// The longest wait for an approval, whatever the server says.
const WAIT_MAX: Duration = Duration::from_secs(30 * 60);

/// Returns the user who has approved, and the cookie of the new session.
pub(super) async fn sign_in(
    client: &Client,
    may_open_browser: bool,
) -> anyhow::Result<(Me, Secret)> {
    let codes = client.api().begin_browser_sign_in().await;
    let codes = codes.context("beginning a sign-in through the browser")?;
    note(&format!(
        "Open this page, and approve the code {}:",
        codes.user_code
    ));
    note(&format!("  {}", codes.verification_url));
    // The system would start a program for any kind of address, so the server may only name a page of its own.
    let own_pages = format!("{}/", client.address().trim_end_matches('/'));
    if may_open_browser && codes.verification_url.starts_with(&own_pages) {
        open_browser(&codes.verification_url);
    }
    let limit = Duration::from_secs(codes.expires_in_seconds).min(WAIT_MAX);
    let waited = tokio::time::timeout(limit, wait_for_approval(client, &codes)).await;
    waited
        .ok()
        .context("timed out waiting for the sign-in to be approved")?
}

async fn wait_for_approval(
    client: &Client,
    codes: &BrowserSignInCodes,
) -> anyhow::Result<(Me, Secret)> {
    let mut finish = BrowserSignInFinish::default();
    finish.token.clone_from(&codes.token);
    loop {
        tokio::time::sleep(Duration::from_secs(codes.interval_seconds.max(1))).await;
        match client
            .api()
            .finish_browser_sign_in(&finish)
            .with_session()
            .await
        {
            Ok((me, cookie)) => return Ok((me.value, cookie)),
            Err(error) if error.code() == Some(ErrorCode::ApprovalPending) => {}
            Err(error) => return Err(error).context("signing in"),
        }
    }
}

/// Opens a page if the user sits at this machine's desktop. A failure does not matter, because the address was printed.
fn open_browser(url: &str) {
    let is_set = |name: &str| std::env::var_os(name).is_some();
    let is_mac = cfg!(target_os = "macos");
    let has_desktop = is_mac || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY");
    if has_desktop && !is_set("SSH_CONNECTION") && io::stderr().is_terminal() {
        let mut opener = Command::new(if is_mac { "open" } else { "xdg-open" });
        opener
            .arg(url)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        drop(opener.spawn());
    }
}
