//! Signing in, guessing passwords, requests from other sites, and each way in which a session ends.

use reqwest::Method;
use serde_json::json;
use tessera_store::Tx;

use super::{
    NEW_PASSWORD, at_once, has_ended, invitation, let_pass, me, reset_link, send, sign_in, sql,
    use_link,
};
use crate::people_rig::{COOKIE_START, ORIGIN, PASSWORD};
use crate::pruning::{committed, store};
use crate::request_log::LOG;
use crate::rig::Rig;
use crate::row_security::{count, secured};

const ADA: &str = "ada@example.com";

#[tokio::test]
async fn a_password_opens_a_session_and_an_unknown_address_looks_like_a_wrong_password() {
    let rig = Rig::start().await;
    let ada = rig.user(ADA).await;
    let signed_in = sign_in(&rig, "Ada@Example.com", PASSWORD).header("user-agent", "a browser");
    let signed_in = signed_in
        .header("x-forwarded-for", "198.51.100.7")
        .expect(200)
        .await;
    let cookie = signed_in.cookie();
    let attributes = "Path=/; Max-Age=2592000; HttpOnly; SameSite=Lax; Secure";
    assert_eq!(
        signed_in.header("set-cookie"),
        format!("{cookie}; {attributes}")
    );
    assert_eq!(me(&rig, &cookie).expect(200).await.json(), signed_in.json());
    assert_eq!(signed_in.field("/id"), ada.id);

    let sessions = rig
        .call(Method::GET, "/v1/me/sessions")
        .by(&cookie)
        .expect(200)
        .await
        .json();
    let mut sessions = sessions["data"].as_array().unwrap().iter();
    let current = sessions.find(|session| session["current"] == true).unwrap();
    assert_eq!(
        (&current["address"], &current["user_agent"]),
        (&json!("127.0.0.1"), &json!("a browser"))
    );

    let wrong = sign_in(&rig, ADA, "short")
        .refused(401, "unauthenticated")
        .await;
    let unknown = sign_in(&rig, "nobody@example.com", PASSWORD).send().await;
    sql(&rig, "update users set password_hash = null").await;
    let without_password = sign_in(&rig, ADA, "").send().await;
    for refused in [&unknown, &without_password] {
        assert_eq!(refused.essence(), wrong.essence());
        assert!(!refused.headers.contains_key("set-cookie"));
    }
    sign_in(&rig, "ada\0@example.com", PASSWORD)
        .refused(422, "validation_failed")
        .await;

    rig.call(Method::GET, "/v1/whoami")
        .by(&cookie)
        .refused(403, "forbidden")
        .await;
    rig.get("/v1/me").refused(403, "forbidden").await;
    let as_key = rig
        .call(Method::GET, "/v1/me")
        .by(&cookie[COOKIE_START.len()..]);
    as_key.refused(401, "unauthenticated").await;
    assert!(has_ended(&rig, &format!("{COOKIE_START}{}", rig.admin)).await);
}

#[tokio::test]
async fn guesses_are_counted_exactly_by_all_control_planes() {
    let rig = Rig::start().await;
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    let bob = rig.user("bob@example.com").await;
    rig.user(ADA).await;
    sign_in(&other, ADA, "a guess").expect(401).await;
    sql(
        &rig,
        "update attempts set expiries = array_fill(expires_at, array[9])",
    )
    .await;
    sign_in(&rig, ADA, PASSWORD).expect(200).await;
    let guesses = [&rig, &other, &rig].map(|plane| sign_in(plane, ADA, "a guess"));
    assert_eq!(at_once(guesses).await, [401, 429, 429]);

    let refused = sign_in(&rig, ADA, PASSWORD)
        .refused(429, "rate_limited")
        .await;
    let seconds: u32 = refused.header("retry-after").parse().unwrap();
    assert!((2..=600).contains(&seconds), "{seconds}");
    sign_in(&rig, &bob.email, PASSWORD).expect(200).await;
    let_pass(&rig, "10 minutes").await;
    sign_in(&other, ADA, PASSWORD).expect(200).await;
}

#[tokio::test]
async fn fifty_guesses_stop_one_address_behind_a_trusted_proxy() {
    let rig = Rig::start_with_options(|options| {
        options.trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    })
    .await;
    rig.user(ADA).await;
    let from = |address, password| sign_in(&rig, ADA, password).header("x-forwarded-for", address);
    from("2001:db8::1", "a guess").expect(401).await;
    let fill = "update attempts set expiries = array_fill(expires_at, array[49]) where kind = 'password_from_address'";
    sql(&rig, fill).await;
    from("2001:db8::2", PASSWORD).expect(200).await;
    from("2001:db8::3", "a guess").expect(401).await;
    from("192.0.2.1, 2001:db8::4", PASSWORD)
        .refused(429, "rate_limited")
        .await;
    from("2001:db8:0:1::1", PASSWORD).expect(200).await;
}

#[tokio::test]
async fn another_origin_neither_writes_with_the_cookie_nor_signs_in() {
    let rig = Rig::start().await;
    let staff = rig.platform_user("platform-admin").await;
    let tenant = json!({"slug": "acme", "plan": "free"});
    let requests = [
        (Method::POST, "/v1/tenants", tenant.clone()),
        (Method::PATCH, "/v1/me", json!({"name": "Eve"})),
        (Method::DELETE, "/v1/me", json!({})),
        (
            Method::POST,
            "/v1/login",
            json!({"email": staff.email, "password": PASSWORD}),
        ),
        (
            Method::POST,
            "/v1/login/reset",
            json!({"email": staff.email}),
        ),
        (
            Method::POST,
            "/v1/login/link",
            json!({"token": reset_link(&rig, &staff.email).await, "password": NEW_PASSWORD}),
        ),
        (Method::POST, "/v1/logout", json!({})),
    ];
    let origins: [&[&str]; 7] = [
        &[],
        &["null"],
        &["https://acme.cloud.example.com"],
        &["https://cloud.example.com.example.net"],
        &["http://cloud.example.com"],
        &["https://cloud.example.com:8443"],
        &[ORIGIN, "https://example.net"],
    ];
    for (method, path, body) in &requests {
        for origins in origins {
            let call = rig
                .call(method.clone(), path)
                .header("cookie", &staff.cookie)
                .json(body);
            let call = origins
                .iter()
                .fold(call, |call, origin| call.header("origin", origin));
            call.refused(403, "cross_origin").await;
        }
    }
    let foreign = |method| {
        rig.call(method, "/v1/me")
            .header("cookie", &staff.cookie)
            .header("origin", "https://example.net")
    };
    for response in [
        foreign(Method::GET).expect(200).await,
        foreign(Method::OPTIONS).send().await,
    ] {
        assert!(
            response
                .headers
                .keys()
                .all(|name| !name.as_str().starts_with("access-control-"))
        );
    }
    send(&rig, &staff.cookie, Method::POST, "/v1/tenants", &tenant)
        .expect(201)
        .await;
    // Another site cannot add an API key to a request.
    rig.delete("/v1/tenants/acme")
        .header("cookie", &staff.cookie)
        .expect(204)
        .await;
}

#[tokio::test]
async fn without_a_public_url_only_keys_work() {
    let rig = Rig::start_with_options(|options| options.public_url = None).await;
    let ada = rig.user(ADA).await;
    let refused = sign_in(&rig, ADA, PASSWORD)
        .refused(403, "cross_origin")
        .await;
    assert!(refused.field("/detail").contains("--public-url"));
    assert!(has_ended(&rig, &ada.cookie).await);
    let body = json!({"email": ADA, "role": "platform-admin"});
    rig.post("/v1/platform/invitations", &body)
        .refused(409, "public_url_needed")
        .await;
    rig.post("/v1/platform/users/ada@example.com/reset-link", &json!({}))
        .refused(409, "public_url_needed")
        .await;
}

#[tokio::test]
async fn a_session_ends_when_it_is_idle_or_old_and_sooner_with_a_platform_role() {
    let rig = Rig::start().await;
    rig.user(ADA).await;
    let open = async || sign_in(&rig, ADA, PASSWORD).expect(200).await.cookie();
    let (idle, busy) = (open().await, open().await);
    for week in 1..=4 {
        let_pass(&rig, "6 days 23 hours").await;
        assert!(!has_ended(&rig, &busy).await);
        assert!(week == 1 || has_ended(&rig, &idle).await);
    }
    let_pass(&rig, "2 days 3 hours").await;
    assert!(!has_ended(&rig, &busy).await);
    let_pass(&rig, "1 hour").await;
    assert!(has_ended(&rig, &busy).await, "after 30 days");

    let older = open().await;
    let_pass(&rig, "11 hours").await;
    let give = |role| {
        rig.patch(
            "/v1/platform/users/ada@example.com",
            &json!({"platform_role": role}),
        )
    };
    give(Some("platform-viewer")).expect(200).await;
    rig.call(Method::GET, "/v1/platform/users")
        .by(&older)
        .expect(200)
        .await;
    let newer = open().await;
    let_pass(&rig, "1 hour").await;
    assert!(has_ended(&rig, &older).await && !has_ended(&rig, &newer).await);
    let_pass(&rig, "11 hours").await;
    give(None).expect(200).await;
    assert!(has_ended(&rig, &older).await && has_ended(&rig, &newer).await);
}

#[tokio::test]
async fn a_session_ends_when_its_user_or_the_operator_says_so() {
    let mut rig = Rig::start().await;
    let (ada, bob) = (rig.user(ADA).await, rig.user("bob@example.com").await);
    let signed_out = rig
        .call(Method::POST, "/v1/logout")
        .by(&ada.cookie)
        .expect(204)
        .await;
    assert!(
        signed_out
            .header("set-cookie")
            .starts_with("__Host-tessera=; Path=/; Max-Age=0;")
    );
    assert!(has_ended(&rig, &ada.cookie).await);
    rig.call(Method::POST, "/v1/logout")
        .by(&ada.cookie)
        .expect(204)
        .await;

    let lost = rig.another_session(ADA).await;
    let listed = rig
        .call(Method::GET, "/v1/me/sessions")
        .by(&lost)
        .expect(200)
        .await;
    let path = format!("/v1/me/sessions/{}", listed.field("/data/0/id"));
    let own = rig.another_session(ADA).await;
    rig.call(Method::DELETE, &path)
        .by(&bob.cookie)
        .refused(404, "not_found")
        .await;
    rig.call(Method::DELETE, &path).by(&own).expect(204).await;
    assert!(has_ended(&rig, &lost).await && !has_ended(&rig, &own).await);

    let token = reset_link(&rig, ADA).await;
    let block = |blocked| {
        rig.patch(
            &format!("/v1/platform/users/{}", ada.id),
            &json!({"blocked": blocked}),
        )
    };
    block(true).expect(200).await;
    sign_in(&rig, ADA, PASSWORD)
        .refused(401, "unauthenticated")
        .await;
    use_link(&rig, &token, Some(NEW_PASSWORD))
        .refused(410, "link_expired")
        .await;
    block(false).expect(200).await;
    assert!(has_ended(&rig, &own).await);

    let oldest = rig.another_session(ADA).await;
    let more = "insert into user_sessions (user_session_id, user_id, key_id, digest, address, user_agent, expires_at)
        select substr(sha256(int4send(n)), 1, 16), user_id, n, sha256(''), '', '', now() + interval '1 day'
        from users, generate_series(1, 18) n where email = 'ada@example.com'";
    sql(&rig, more).await;
    sign_in(&rig, ADA, PASSWORD).expect(200).await;
    assert_eq!(
        count(&mut rig.database.owner().await, "user_sessions").await,
        1 + 20
    );
    let newest = sign_in(&rig, ADA, PASSWORD).expect(200).await.cookie();
    assert_eq!(
        count(&mut rig.database.owner().await, "user_sessions").await,
        1 + 20
    );
    assert!(has_ended(&rig, &oldest).await && !has_ended(&rig, &bob.cookie).await);

    let (former, current) = ("22".repeat(32), "33".repeat(32));
    for (keys, is_ended) in [(format!("{current}\n{former}"), false), (current, true)] {
        rig.write_server_key(&keys);
        // The platform key of the rig is stored under the former key.
        sql(&rig, "delete from api_keys").await;
        rig.restart().await;
        assert_eq!(has_ended(&rig, &newest).await, is_ended);
    }
}

#[tokio::test]
async fn no_secret_is_logged_or_stored_and_what_has_expired_is_pruned() {
    let log = &*LOG;
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let open_token = invitation(&rig, &rig.admin, "bob@example.com", "viewer").await;
    let token = invitation(&rig, &rig.admin, ADA, "owner").await;
    let joined = use_link(&rig, &token, Some(PASSWORD)).expect(200).await;
    let cookie = joined.cookie();
    let typed_in_the_wrong_field = "my-p@ssword-of-old";
    let mut responses = vec![
        sign_in(&rig, typed_in_the_wrong_field, NEW_PASSWORD)
            .expect(401)
            .await,
        sign_in(&rig, NEW_PASSWORD, PASSWORD).expect(422).await,
        use_link(&rig, &token, Some(PASSWORD)).expect(410).await,
    ];
    let change = json!({"password": NEW_PASSWORD, "current_password": PASSWORD});
    responses.push(
        send(&rig, &cookie, Method::PATCH, "/v1/me", &change)
            .expect(200)
            .await,
    );
    for path in [
        "/v1/me/sessions",
        "/v1/organizations/corp/members",
        "/v1/organizations/corp/invitations",
    ] {
        responses.push(rig.call(Method::GET, path).by(&cookie).expect(200).await);
    }
    responses.push(rig.get("/v1/platform/users").expect(200).await);
    let line = log.lines_with(joined.header("x-request-id")).remove(0);
    assert!(
        line.contains(&format!("user={}", joined.field("/id"))),
        "{line}"
    );
    responses.push(joined);

    let mut owner = rig.database.owner().await;
    let mut stored = String::new();
    for table in secured(&mut owner).await {
        let rows = sqlx::query_scalar::<_, String>(sqlx::AssertSqlSafe(format!(
            "select t::text from {table} t"
        )));
        stored.extend(rows.fetch_all(&mut owner).await.unwrap());
    }
    assert!(stored.contains(ADA));
    assert_eq!(
        stored.matches("$argon2id$").count(),
        1,
        "only the user's own row has the hash"
    );
    for secret in [
        PASSWORD,
        NEW_PASSWORD,
        typed_in_the_wrong_field,
        &token,
        &open_token,
        &cookie[COOKIE_START.len()..],
    ] {
        assert_eq!(log.lines_with(secret), [""; 0]);
        assert!(
            !stored.contains(secret)
                && !stored.contains(&tessera_tenancy::encode_hex(secret.as_bytes()))
        );
        for response in &responses {
            assert!(
                !response.text.contains(secret) && !response.text.contains("$argon2id$"),
                "{}",
                response.text
            );
        }
    }

    let store = store(&rig).await;
    for (interval, is_kept) in [("0", true), ("7 days", false)] {
        let_pass(&rig, interval).await;
        committed(&store, Tx::prune).await;
        for table in ["user_sessions", "links", "attempts"] {
            assert_eq!(count(&mut owner, table).await > 0, is_kept, "{table}");
        }
    }
}

#[tokio::test]
async fn the_login_of_a_proxy_does_not_hide_the_cookie() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    for (value, status) in [
        ("Basic YTpi", 200),
        ("Bearer e30.e30.c2ln", 200),
        ("Bearer tsk_mistyped", 401),
    ] {
        let me = rig.call(Method::GET, "/v1/me").by(&ada.cookie);
        me.header("authorization", value).expect(status).await;
    }
}
