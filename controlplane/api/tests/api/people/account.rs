//! `/v1/me`, and what the platform does with users.

use reqwest::Method;
use serde_json::{Value, json};

use super::{NEW_PASSWORD, has_ended, invitation, me, reset_link, send, sign_in, sql, use_link};
use crate::people_rig::PASSWORD;
use crate::rig::Rig;

#[tokio::test]
async fn a_new_password_needs_the_current_one_and_ends_all_that_the_current_one_gave() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let (other, token) = (
        rig.another_session(&ada.email).await,
        reset_link(&rig, &ada.email).await,
    );
    let patch = |body: Value| send(&rig, &ada.cookie, Method::PATCH, "/v1/me", &body);
    for (body, pointer, code) in [
        (
            json!({"password": NEW_PASSWORD}),
            "/current_password",
            "missing",
        ),
        (
            json!({"password": NEW_PASSWORD, "current_password": "a guess"}),
            "/current_password",
            "wrong_password",
        ),
        (
            json!({"password": "a".repeat(11), "current_password": PASSWORD}),
            "/password",
            "too_short",
        ),
        (
            json!({"password": "a".repeat(129), "current_password": PASSWORD}),
            "/password",
            "too_long",
        ),
        (json!({"name": "Ada\n"}), "/name", "invisible_character"),
    ] {
        let refused = patch(body).refused(422, "validation_failed").await;
        assert_eq!(
            [
                refused.field("/errors/0/pointer"),
                refused.field("/errors/0/code")
            ],
            [pointer, code]
        );
    }
    let renamed = patch(json!({"name": "Ada Lovelace"})).expect(200).await;
    assert_eq!(renamed.field("/name"), "Ada Lovelace");
    assert!(!has_ended(&rig, &other).await);

    let change = json!({"password": NEW_PASSWORD, "current_password": PASSWORD});
    patch(change)
        .header("if-match", renamed.header("etag"))
        .expect(200)
        .await;
    patch(json!({}))
        .header("if-match", renamed.header("etag"))
        .refused(412, "stale_revision")
        .await;
    assert!(has_ended(&rig, &other).await && !has_ended(&rig, &ada.cookie).await);
    use_link(&rig, &token, Some(PASSWORD))
        .refused(410, "link_expired")
        .await;
    sign_in(&rig, &ada.email, NEW_PASSWORD).expect(200).await;
    sign_in(&rig, &ada.email, PASSWORD).expect(401).await;

    sql(
        &rig,
        "update attempts set expiries = array_fill(expires_at, array[10])",
    )
    .await;
    patch(json!({"password": PASSWORD, "current_password": NEW_PASSWORD}))
        .refused(429, "rate_limited")
        .await;
    let token = reset_link(&rig, &ada.email).await;
    use_link(&rig, &token, None)
        .refused(422, "validation_failed")
        .await;
    use_link(&rig, &token, Some(PASSWORD)).expect(200).await;
    assert!(has_ended(&rig, &ada.cookie).await);
    sign_in(&rig, &ada.email, PASSWORD).expect(200).await;
}

#[tokio::test]
async fn a_user_deletes_their_account_unless_they_are_a_last_owner() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let ada = rig.member("corp", "owner").await;
    let token = invitation(&rig, &ada.cookie, "eve@example.com", "owner").await;
    let delete = || rig.call(Method::DELETE, "/v1/me").by(&ada.cookie);
    delete().refused(409, "last_owner").await;
    let bob = rig.member("corp", "owner").await;
    delete().expect(204).await;
    assert!(has_ended(&rig, &ada.cookie).await);
    use_link(&rig, &token, Some(PASSWORD))
        .refused(410, "link_expired")
        .await;
    rig.get(&format!("/v1/platform/users/{}", ada.id))
        .refused(404, "not_found")
        .await;
    let members = rig.get("/v1/organizations/corp/members").expect(200).await;
    assert_eq!(members.json()["data"].as_array().unwrap().len(), 1);
    assert_eq!(members.field("/data/0/user"), bob.id);
    let log = rig
        .get("/v1/organizations/corp/audit-log?operation=delete_me")
        .expect(200)
        .await;
    assert_eq!(
        [
            log.field("/data/0/before/role"),
            log.field("/data/0/actor/name")
        ],
        ["owner", &ada.email]
    );
}

#[tokio::test]
async fn a_session_of_one_organization_reaches_nothing_else_of_its_user() {
    let rig = Rig::start().await;
    let staff = rig.platform_user("platform-admin").await;
    for slug in ["own", "rival"] {
        rig.organization(slug).await;
        rig.add_member(slug, &staff, "admin").await;
    }
    sql(&rig, "update user_sessions set only_organization_id = (select organization_id from organizations where slug = 'own')").await;
    let whole = rig.another_session(&staff.email).await;
    for (cookie, slugs, has_platform_role) in [
        (&whole, vec!["own", "rival"], true),
        (&staff.cookie, vec!["own"], false),
    ] {
        let shown = me(&rig, cookie).expect(200).await.json();
        let memberships = shown["memberships"].as_array().unwrap();
        assert_eq!(
            memberships
                .iter()
                .map(|one| &one["slug"])
                .collect::<Vec<_>>(),
            slugs
        );
        assert!(
            memberships[0]["scopes"]
                .as_array()
                .unwrap()
                .contains(&json!("members:write"))
        );
        assert_eq!(shown["platform_scopes"] != json!([]), has_platform_role);
        let sessions = rig
            .call(Method::GET, "/v1/me/sessions")
            .by(cookie)
            .expect(200)
            .await;
        assert_eq!(
            sessions.json()["data"].as_array().unwrap().len(),
            slugs.len()
        );
    }
    for (method, path, status) in [
        (Method::GET, "/v1/organizations/rival", 404),
        (Method::GET, "/v1/platform/users", 403),
        (Method::PATCH, "/v1/me", 403),
        (Method::DELETE, "/v1/me", 403),
    ] {
        send(&rig, &staff.cookie, method, path, &json!({}))
            .expect(status)
            .await;
    }
    rig.organization("corp").await;
    let token = invitation(&rig, &rig.admin, &staff.email, "viewer").await;
    use_link(&rig, &token, None)
        .header("cookie", &staff.cookie)
        .refused(401, "unauthenticated")
        .await;
}

#[tokio::test]
async fn a_narrow_or_expiring_key_makes_nobody_an_administrator() {
    let rig = Rig::start().await;
    let (ada, staff) = (
        rig.user("ada@example.com").await,
        rig.platform_user("platform-admin").await,
    );
    let user = |id: &str| format!("/v1/platform/users/{id}");
    let admin = json!({"email": "eve@example.com", "role": "platform-admin"});
    let tomorrow = time::OffsetDateTime::now_utc() + time::Duration::DAY;
    let tomorrow = tomorrow
        .format(&time::format_description::well_known::Rfc3339)
        .unwrap();
    for (term, value) in [
        ("scopes", json!(["users:read", "users:write"])),
        ("expires_at", json!(tomorrow)),
    ] {
        let key = json!({"name": "support", "role": "platform-admin", term: value});
        let key = rig
            .post("/v1/platform/api-keys", &key)
            .expect(201)
            .await
            .field("/secret");
        for (method, path, body) in [
            (
                Method::PATCH,
                user(&ada.id),
                json!({"platform_role": "platform-viewer"}),
            ),
            (Method::PATCH, user(&staff.id), json!({"blocked": true})),
            (Method::POST, user(&ada.id) + "/reset-link", json!({})),
            (Method::POST, user(&ada.id) + "/sign-in-link", json!({})),
            (
                Method::POST,
                "/v1/platform/invitations".to_owned(),
                admin.clone(),
            ),
        ] {
            send(&rig, &key, method, &path, &body)
                .refused(403, "forbidden")
                .await;
        }
        send(
            &rig,
            &key,
            Method::PATCH,
            &user(&ada.id),
            &json!({"blocked": true}),
        )
        .expect(200)
        .await;
    }

    let invited = send(
        &rig,
        &staff.cookie,
        Method::POST,
        "/v1/platform/invitations",
        &admin,
    )
    .expect(201)
    .await;
    rig.get(invited.header("location")).expect(200).await;
    rig.patch(
        &user(&staff.email),
        &json!({"platform_role": "platform-viewer"}),
    )
    .expect(200)
    .await;
    use_link(&rig, &invited.field("/link/token"), Some(PASSWORD))
        .refused(410, "link_expired")
        .await;

    let first = rig.get("/v1/platform/users?limit=1").expect(200).await;
    assert_eq!(first.field("/data/0/blocked"), "true");
    let cursor = first.field("/next_cursor");
    let second = rig.get(&format!("/v1/platform/users?cursor={cursor}"));
    let second = second.expect(200).await;
    assert_eq!(second.field("/data/0/platform_role"), "platform-viewer");
    assert!(second.json()["next_cursor"].is_null());
}

#[tokio::test]
async fn an_invitation_does_not_give_back_a_role_that_was_taken() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let body = json!({"email": ada.email, "role": "platform-admin"});
    let invited = rig
        .post("/v1/platform/invitations", &body)
        .expect(201)
        .await;
    let path = format!("/v1/platform/users/{}", ada.id);
    for role in [json!("platform-admin"), Value::Null] {
        rig.patch(&path, &json!({"platform_role": role}))
            .expect(200)
            .await;
    }
    let using = use_link(&rig, &invited.field("/link/token"), Some(PASSWORD));
    using.refused(410, "link_expired").await;
}

#[tokio::test]
async fn a_request_that_is_under_way_does_not_undo_the_block_of_its_caller() {
    let rig = Rig::start().await;
    let staff = rig.platform_user("platform-admin").await;
    let path = format!("/v1/platform/users/{}", staff.id);
    let unblocking = send(
        &rig,
        &staff.cookie,
        Method::PATCH,
        &path,
        &json!({"blocked": false}),
    );
    // A request that blocks the user takes the same locks.
    let block = "select pg_advisory_xact_lock(x'696e7669746573'::bigint); update users set is_blocked = true";
    assert_eq!(rig.overtaken(unblocking, block).await.status, 403);
}
