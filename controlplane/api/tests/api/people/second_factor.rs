//! A second factor: every way into an account needs it, and each code works once.

use std::time::Duration;

use reqwest::Method;
use serde_json::json;

use super::{
    NEW_PASSWORD, at_once, has_ended, invitation, let_pass, me, reset_link, send, sign_in, use_link,
};
use crate::mail::start_with_mailbox;
use crate::oidc::Setup;
use crate::people_rig::{PASSWORD, app_code};
use crate::rig::{Call, Rig};

const ADA: &str = "ada@example.com";
const SETUP: &str = "/v1/me/second-factor/setup";
const OF_CORP: &str = "/v1/organizations/corp/second-factor";
const NEEDED: &str = "second_factor_needed";
const UNMET: &str = "sign_in_requirement_unmet";

#[tokio::test]
async fn a_sign_in_needs_a_code_and_each_is_accepted_once() {
    let rig = Rig::start().await;
    let (ada, other_session) = (rig.user(ADA).await, rig.another_session(ADA).await);
    let factor = rig.enrol(&ada.cookie).await;
    assert!(has_ended(&rig, &other_session).await);
    sign_in(&rig, ADA, NEW_PASSWORD)
        .refused(401, "unauthenticated")
        .await;
    let asked = sign_in(&rig, ADA, PASSWORD).refused(401, NEEDED).await;
    assert!(!asked.headers.contains_key("set-cookie"));
    for code in [factor.first_code.as_str(), "", "12345", "\0"] {
        let refused = with_code(&rig, code)
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), "/second_factor_code");
    }
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    for code in [
        rig.next_code(&factor.secret).await,
        factor.recovery_codes[0].to_uppercase(),
    ] {
        assert_eq!(
            at_once([with_code(&rig, &code), with_code(&other, &code)]).await,
            [200, 422]
        );
    }
    let state = get(&rig, &ada.cookie, "/v1/me/second-factor")
        .expect(200)
        .await;
    assert_eq!(
        state.json(),
        json!({"enabled": true, "recovery_codes_left": 9})
    );

    let replaced = prove(
        &rig,
        &ada.cookie,
        "recovery-codes",
        &factor.recovery_codes[1],
    )
    .expect(200)
    .await;
    prove(&rig, &ada.cookie, "disable", &factor.recovery_codes[2])
        .expect(422)
        .await;
    prove(
        &rig,
        &ada.cookie,
        "disable",
        &replaced.field("/recovery_codes/9"),
    )
    .expect(200)
    .await;
    sign_in(&rig, ADA, PASSWORD).expect(200).await;
}

#[tokio::test]
async fn a_cookie_alone_neither_sets_up_nor_replaces_a_factor() {
    let rig = Rig::start().await;
    let ada = rig.user(ADA).await;
    let_pass(&rig, "11 minutes").await;
    let staff = use_link(&rig, &sign_in_link(&rig).await, None)
        .expect(200)
        .await
        .cookie();
    let begin = |cookie: &str, password: Option<&str>| {
        send(
            &rig,
            cookie,
            Method::POST,
            SETUP,
            &json!({"current_password": password}),
        )
    };
    for (cookie, password) in [
        (&staff, None),
        (&ada.cookie, None),
        (&ada.cookie, Some(NEW_PASSWORD)),
    ] {
        let refused = begin(cookie, password).expect(422).await;
        assert_eq!(refused.field("/errors/0/pointer"), "/current_password");
    }
    let secret = begin(&ada.cookie, Some(PASSWORD))
        .expect(200)
        .await
        .field("/secret");
    let other = sign_in(&rig, ADA, PASSWORD).expect(200).await.cookie();
    prove(&rig, &other, "enable", &app_code(&secret))
        .refused(404, "not_found")
        .await;
    prove(&rig, &ada.cookie, "enable", &app_code(&secret))
        .expect(200)
        .await;
    begin(&ada.cookie, Some(PASSWORD))
        .refused(409, "second_factor_enabled")
        .await;
}

#[tokio::test]
async fn all_control_planes_count_guesses_together() {
    let rig = Rig::start().await;
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    let ada = rig.user(ADA).await;
    let factor = rig.enrol(&ada.cookie).await;
    for _ in 0..4 {
        let planes = [&rig, &other].repeat(3);
        let guesses = planes
            .into_iter()
            .map(|plane| prove(plane, &ada.cookie, "disable", &factor.first_code));
        assert_eq!(at_once(guesses).await, [422, 422, 422, 422, 422, 429]);
        let_pass(&rig, "10 minutes").await;
    }
    let refused = with_code(&rig, &rig.next_code(&factor.secret).await)
        .refused(429, "rate_limited")
        .await;
    assert!(refused.header("retry-after").parse::<u32>().unwrap() > 3_600);
    with_code(&rig, &factor.recovery_codes[0]).expect(200).await;
    let_pass(&rig, "1 day").await;
    with_code(&rig, &app_code(&factor.secret)).expect(200).await;
}

#[tokio::test]
async fn no_link_stands_in_for_the_factor() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let ada = rig.user(ADA).await;
    let factor = rig.enrol(&ada.cookie).await;
    let reset = reset_link(&rig, ADA).await;
    let links = [
        (
            invitation(&rig, &rig.admin, ADA, "admin").await,
            Some(PASSWORD),
        ),
        (sign_in_link(&rig).await, None),
        (reset, Some(NEW_PASSWORD)),
    ];
    for (token, password) in links {
        let using = |code: &str| {
            rig.visit(
                "/v1/login/link",
                &json!({"token": token, "password": password, "second_factor_code": code}),
            )
        };
        let before = me(&rig, &ada.cookie).expect(200).await.json();
        use_link(&rig, &token, password).refused(401, NEEDED).await;
        using(&factor.first_code).expect(422).await;
        assert_eq!(me(&rig, &ada.cookie).expect(200).await.json(), before);
        using(&rig.next_code(&factor.secret).await)
            .expect(200)
            .await;
    }
    sign_in(&rig, ADA, NEW_PASSWORD).refused(401, NEEDED).await;
}

#[tokio::test]
async fn a_sign_in_that_is_under_way_does_not_slip_past_a_new_factor() {
    let rig = Rig::start().await;
    rig.user(ADA).await;
    let overtaken = rig
        .overtaken(
            sign_in(&rig, ADA, PASSWORD),
            "update users set has_second_factor = true",
        )
        .await;
    assert_eq!(overtaken.field("/code"), NEEDED);
}

#[tokio::test]
async fn only_the_provider_of_an_organization_stands_in_for_the_factor() {
    let setup = Setup::start(|_| {}).await;
    let rig = &setup.rig;
    let ada = rig.user(ADA).await;
    setup
        .sign_in("sso", "ada", &ada.cookie)
        .await
        .expect(200)
        .await;
    let factor = rig.enrol(&ada.cookie).await;
    let asked = setup
        .sign_in("sso", "ada", "")
        .await
        .refused(401, NEEDED)
        .await;
    assert_eq!(asked.headers.get_all("set-cookie").iter().count(), 1);
    let challenge = asked.header("set-cookie").split(';').next().unwrap();
    let confirm = |cookie: &str, code: &str| {
        rig.visit(
            "/v1/login/oidc/second-factor",
            &json!({"second_factor_code": code}),
        )
        .header("cookie", cookie)
    };
    confirm("", &factor.recovery_codes[0]).expect(401).await;
    confirm(challenge, &factor.first_code).expect(422).await;
    let signed_in = confirm(challenge, &factor.recovery_codes[0])
        .expect(200)
        .await;
    prove(
        rig,
        &signed_in.cookie(),
        "disable",
        &factor.recovery_codes[1],
    )
    .expect(200)
    .await;
    confirm(challenge, "000000").expect(401).await;

    rig.organization("corp").await;
    rig.put(OF_CORP, &json!({"required": true}))
        .expect(200)
        .await;
    rig.delete("/v1/platform/identity-providers/sso")
        .expect(204)
        .await;
    setup
        .put("acme-sso", &json!({"organization": "corp"}))
        .expect(201)
        .await;
    let bob = setup.sign_in("acme-sso", "bob", "").await.expect(200).await;
    get(rig, &bob.cookie(), OF_CORP).expect(200).await;
    send(rig, &bob.cookie(), Method::POST, SETUP, &json!({}))
        .expect(403)
        .await;
}

#[tokio::test]
async fn an_organization_withholds_roles_until_the_factor_is_set_up() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.tenant_of(&corp, "acme").await;
    rig.organization("other").await;
    let owner = rig.member("corp", "owner").await;
    rig.add_member("other", &owner, "viewer").await;
    let require = |required: bool| {
        send(
            &rig,
            &owner.cookie,
            Method::PUT,
            OF_CORP,
            &json!({"required": required}),
        )
    };
    require(true).expect(200).await;
    require(false).refused(403, UNMET).await;
    let tenant = |caller: &str| get(&rig, caller, "/v1/tenants/acme");
    tenant(&owner.cookie).refused(403, UNMET).await;
    tenant(&corp.key).expect(200).await;
    let shown = me(&rig, &owner.cookie).expect(200).await;
    assert_eq!(
        shown.field("/unmet_requirements/0/requirement"),
        "second_factor"
    );
    assert_eq!(shown.field("/memberships/0/slug"), "other");

    let factor = rig.enrol(&owner.cookie).await;
    let members = get(&rig, &owner.cookie, "/v1/organizations/corp/members")
        .expect(200)
        .await;
    assert_eq!(members.field("/data/0/has_second_factor"), "true");
    prove(&rig, &owner.cookie, "disable", &factor.recovery_codes[0])
        .expect(200)
        .await;
    tenant(&owner.cookie).refused(403, UNMET).await;
}

#[tokio::test]
async fn the_platform_requires_it_of_staff_and_of_members() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let (staff, member) = (
        rig.platform_user("platform-admin").await,
        rig.member("corp", "viewer").await,
    );
    for (user, path, of_members) in [
        (staff, "/v1/platform/users", false),
        (member, OF_CORP, true),
    ] {
        get(&rig, &user.cookie, path).expect(200).await;
        let settings = json!({"required_for_staff": true, "required_for_members": of_members});
        rig.put("/v1/platform/second-factor", &settings)
            .expect(200)
            .await;
        get(&rig, &user.cookie, path).refused(403, UNMET).await;
        rig.enrol(&user.cookie).await;
        get(&rig, &user.cookie, path).expect(200).await;
    }
}

#[tokio::test]
async fn the_operator_resets_a_lost_factor_and_the_user_is_told() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    let ada = rig.user(ADA).await;
    rig.enrol(&ada.cookie).await;
    assert!(mailbox.next_to(ADA).await.subject.ends_with("is on"));
    let earlier_link = sign_in_link(&rig).await;
    let reset = || rig.delete(&format!("/v1/platform/users/{ADA}/second-factor"));
    reset().expect(204).await;
    reset().refused(404, "not_found").await;
    assert!(mailbox.next_to(ADA).await.subject.ends_with("was reset"));
    assert!(has_ended(&rig, &ada.cookie).await);
    use_link(&rig, &earlier_link, None)
        .refused(410, "link_expired")
        .await;
    sign_in(&rig, ADA, PASSWORD).expect(200).await;
}

#[tokio::test]
async fn a_factor_outlives_the_server_key_under_which_it_was_made() {
    let mut rig = Rig::start().await;
    let factor = rig.enrol(&rig.user(ADA).await.cookie).await;
    let due_at = |time: &str| {
        format!("update jobs set due_at = '{time}' where name = 'reseal_second_factors'")
    };
    rig.execute(&due_at("infinity")).await;
    let (former, new) = ("22".repeat(32), "33".repeat(32));
    rig.write_server_key(&format!("{new}\n{former}"));
    rig.restart().await;
    let left = async || {
        rig.get("/v1/platform/older-secrets")
            .expect(200)
            .await
            .number("/second_factors")
    };
    assert_eq!(left().await, 1);
    with_code(&rig, &rig.next_code(&factor.secret).await)
        .expect(200)
        .await;
    rig.execute(&due_at("now")).await;
    let resealed = async {
        let mut polls = tokio::time::interval(Duration::from_millis(50));
        while left().await > 0 {
            polls.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), resealed)
        .await
        .unwrap();

    rig.write_server_key(&new);
    rig.restart_with(|options| options.bootstrap_platform_key_file = None)
        .await;
    with_code(&rig, &rig.next_code(&factor.secret).await)
        .expect(200)
        .await;

    // With the key lost, the stored factor is of no use to anybody, and the recovery codes still are.
    rig.write_server_key(&former);
    rig.restart().await;
    with_code(&rig, &rig.next_code(&factor.secret).await)
        .expect(422)
        .await;
    with_code(&rig, &factor.recovery_codes[0]).expect(200).await;
}

fn with_code(rig: &Rig, code: &str) -> Call {
    rig.visit(
        "/v1/login",
        &json!({"email": ADA, "password": PASSWORD, "second_factor_code": code}),
    )
}

fn prove(rig: &Rig, cookie: &str, action: &str, code: &str) -> Call {
    let path = format!("/v1/me/second-factor/{action}");
    send(
        rig,
        cookie,
        Method::POST,
        &path,
        &json!({"second_factor_code": code}),
    )
}

fn get(rig: &Rig, caller: &str, path: &str) -> Call {
    rig.call(Method::GET, path).by(caller)
}

async fn sign_in_link(rig: &Rig) -> String {
    let path = format!("/v1/platform/users/{ADA}/sign-in-link");
    rig.post(&path, &json!({}))
        .expect(200)
        .await
        .field("/token")
}
