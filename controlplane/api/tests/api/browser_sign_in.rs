//! A program signs in by its user's approval in a browser.

use reqwest::Method;
use serde_json::json;
use tessera_domain::browser_sign_in::{
    BEGUN_PER_ADDRESS, POLLS, WAITING_MAX, WRONG_CODES_PER_USER,
};

use crate::rig::{Call, Rig};

const BEGIN: &str = "/v1/login/browser";

/// A program that has begun to sign in.
pub(crate) struct Program<'a> {
    rig: &'a Rig,
    token: String,
    /// Where users find its sign-in.
    pub(crate) path: String,
}

impl<'a> Program<'a> {
    pub(crate) async fn begin(rig: &'a Rig) -> Self {
        let begun = rig.visit(BEGIN, &json!({})).expect(200).await;
        let typed = begun.field("/user_code").to_lowercase().replace('-', "");
        Self {
            rig,
            token: begun.field("/token"),
            path: format!("/v1/me/browser-sign-ins/{typed}"),
        }
    }

    /// The cookie that a program gets by the approval of this session.
    pub(crate) async fn approved_by(rig: &'a Rig, session: &str) -> String {
        let program = Self::begin(rig).await;
        program.approve(session).expect(200).await;
        program.finish().expect(200).await.cookie()
    }

    pub(crate) fn finish(&self) -> Call {
        self.rig
            .visit("/v1/login/browser/finish", &json!({"token": self.token}))
    }

    fn approve(&self, session: &str) -> Call {
        self.rig
            .call(Method::POST, &format!("{}/approve", self.path))
            .by(session)
    }
}

#[tokio::test]
async fn an_approval_gives_one_session_that_is_listed_and_ends_no_later() {
    let rig = Rig::start().await;
    let (ada, bob) = (
        rig.user("ada@example.com").await,
        rig.user("bob@example.com").await,
    );
    rig.execute("update user_sessions set created_at = now() - interval '29 days', expires_at = now() + interval '1 day'").await;
    let get = |path: &str, session: &str| rig.call(Method::GET, path).by(session);
    let program = Program::begin(&rig).await;
    let shown = get(&program.path, &ada.cookie).expect(200).await;
    assert_eq!(shown.field("/address"), "127.0.0.1");
    program.finish().refused(409, "approval_pending").await;
    program.approve(&ada.cookie).expect(200).await;
    program.approve(&bob.cookie).expect(404).await;
    let signed_in = program.finish().expect(200).await;
    assert_eq!(signed_in.field("/id"), ada.id);
    program.finish().refused(410, "link_expired").await;

    let listed = get("/v1/me/sessions", &ada.cookie).expect(200).await.json();
    let sessions = listed["data"].as_array().unwrap();
    for time in ["created_at", "expires_at"] {
        assert_eq!(sessions[0][time], sessions[1][time]);
    }
    let new = sessions.iter().find(|one| one["current"] == false).unwrap();
    let path = format!("/v1/me/sessions/{}", new["id"].as_str().unwrap());
    rig.call(Method::DELETE, &path)
        .by(&ada.cookie)
        .expect(204)
        .await;
    get("/v1/me", &signed_in.cookie()).expect(401).await;
}

#[tokio::test]
async fn a_sign_in_ends_by_denial_by_age_and_with_the_approving_session() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let denied = Program::begin(&rig).await;
    rig.call(Method::DELETE, &denied.path)
        .by(&ada.cookie)
        .expect(204)
        .await;
    denied.finish().expect(410).await;
    for end in [
        "update browser_sign_ins set expires_at = now()",
        "delete from user_sessions",
    ] {
        let program = Program::begin(&rig).await;
        program.approve(&ada.cookie).expect(200).await;
        rig.execute(end).await;
        program.finish().expect(410).await;
    }
}

#[tokio::test]
async fn beginning_asking_and_guessing_are_bounded() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let program = Program::begin(&rig).await;
    program.finish().expect(409).await;
    rig.call(Method::POST, "/v1/me/browser-sign-ins/BBBB-BBBB/approve")
        .by(&ada.cookie)
        .expect(404)
        .await;
    let crowd = format!(
        "insert into browser_sign_ins select n::text, sha256(int4send(n)), '', '', null, null, now() + interval '1 hour'
        from generate_series(1, {WAITING_MAX}) n"
    );
    rig.execute(&crowd).await;
    rig.visit(BEGIN, &json!({}))
        .refused(503, "overloaded")
        .await;
    for (kind, allowance, call) in [
        (
            "browser_sign_in_from_address",
            BEGUN_PER_ADDRESS,
            rig.visit(BEGIN, &json!({})),
        ),
        ("browser_sign_in_poll", POLLS, program.finish()),
        (
            "user_code_of_user",
            WRONG_CODES_PER_USER,
            program.approve(&ada.cookie),
        ),
    ] {
        let use_up = format!(
            "update attempts set expiries = array_fill(now() + interval '1 hour', array[{}])
            where kind = '{kind}' and cardinality(expiries) = 1",
            allowance.count
        );
        rig.execute(&use_up).await;
        call.refused(429, "rate_limited").await;
    }
}

#[tokio::test]
async fn what_staff_have_approved_ends_with_their_key() {
    let rig = Rig::start().await;
    rig.user("ada@example.com").await;
    let new = json!({"name": "support", "role": "platform-admin"});
    let key = rig.post("/v1/platform/api-keys", &new).expect(201).await;
    let link = rig
        .call(
            Method::POST,
            "/v1/platform/users/ada@example.com/sign-in-link",
        )
        .by(&key.field("/secret"))
        .expect(200)
        .await;
    let staff = rig
        .visit("/v1/login/link", &json!({"token": link.field("/token")}))
        .expect(200)
        .await;
    let program = Program::approved_by(&rig, &staff.cookie()).await;
    let me = || rig.call(Method::GET, "/v1/me").by(&program);
    me().expect(200).await;
    rig.delete(&format!("/v1/platform/api-keys/{}", key.field("/id")))
        .expect(204)
        .await;
    me().expect(401).await;
}
