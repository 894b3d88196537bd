//! Users, their sessions, members and invitations.

mod account;
mod email_change;
mod leaving;
mod links;
mod members;
mod second_factor;
mod sessions;
mod sponsors;

use reqwest::Method;
use serde_json::{Value, json};

use crate::rig::{Call, Rig};

/// A password that no user of the rig has.
const NEW_PASSWORD: &str = "another long password";

fn sign_in(rig: &Rig, email: &str, password: &str) -> Call {
    rig.visit("/v1/login", &json!({"email": email, "password": password}))
}

fn use_link(rig: &Rig, token: &str, password: Option<&str>) -> Call {
    rig.visit(
        "/v1/login/link",
        &json!({"token": token, "password": password}),
    )
}

/// A request with a body, by an API key or a cookie.
fn send(rig: &Rig, caller: &str, method: Method, path: &str, body: &Value) -> Call {
    rig.call(method, path).by(caller).json(body)
}

fn invite(rig: &Rig, caller: &str, email: &str, role: &str) -> Call {
    let body = json!({"email": email, "role": role});
    send(
        rig,
        caller,
        Method::POST,
        "/v1/organizations/corp/invitations",
        &body,
    )
}

/// The token of a new invitation into `corp`, in an installation without mail.
async fn invitation(rig: &Rig, caller: &str, email: &str, role: &str) -> String {
    invite(rig, caller, email, role)
        .expect(201)
        .await
        .field("/link/token")
}

async fn reset_link(rig: &Rig, email: &str) -> String {
    let path = format!("/v1/platform/users/{email}/reset-link");
    rig.post(&path, &json!({}))
        .expect(200)
        .await
        .field("/token")
}

fn me(rig: &Rig, cookie: &str) -> Call {
    rig.call(Method::GET, "/v1/me").by(cookie)
}

async fn has_ended(rig: &Rig, cookie: &str) -> bool {
    let response = me(rig, cookie).send().await;
    assert!([200, 401].contains(&response.status), "{}", response.text);
    response.status == 401
}

/// Sends the requests at once, and returns their statuses in rising order.
async fn at_once(calls: impl IntoIterator<Item = Call>) -> Vec<u16> {
    let responses = futures_util::future::join_all(calls.into_iter().map(Call::send)).await;
    let mut statuses: Vec<_> = responses.iter().map(|response| response.status).collect();
    statuses.sort_unstable();
    statuses
}

async fn sql(rig: &Rig, statements: &str) {
    let statements = sqlx::raw_sql(sqlx::AssertSqlSafe(statements.to_owned()));
    statements
        .execute(&mut rig.database.owner().await)
        .await
        .unwrap();
}

/// Makes all sessions, links and attempts older by an interval such as `7 days`.
async fn let_pass(rig: &Rig, interval: &str) {
    let by = format!("interval '{interval}'");
    let statements = format!(
        "update user_sessions
        set created_at = created_at - {by}, last_used_at = last_used_at - {by}, expires_at = expires_at - {by};
        update links set created_at = created_at - {by}, expires_at = expires_at - {by};
        update attempts set expiries = array(select e - {by} from unnest(expiries) e), expires_at = expires_at - {by}"
    );
    sql(rig, &format!("set time zone 'UTC'; {statements}")).await;
}
