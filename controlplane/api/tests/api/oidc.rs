//! Signing in at a real identity provider: the npm package `oidc-provider`, which `tests/servers` starts on loopback.

mod claims;
mod required;

use reqwest::{Method, Url};
use serde_json::{Value, json};
use tessera_api::ControlOptions;
use tessera_egress::testing::TestProxy;

use crate::mail::send_to;
use crate::mailbox::{Mailbox, NodeServer};
use crate::people_rig::{ORIGIN, PASSWORD};
use crate::rig::{Call, Rig};

const PROVIDERS: &str = "/v1/platform/identity-providers";
pub(crate) const CLIENT_SECRET: &str = "s3cret: +%";

/// A control plane that knows the provider by the name `sso`. The provider would also take the name `acme-sso`.
pub(crate) struct Setup {
    pub(crate) rig: Rig,
    issuer: String,
    _provider: NodeServer,
}

/// A browser that has begun a sign-in.
#[derive(Clone)]
struct Browser {
    cookies: String,
    /// Where it is to go next, or where the provider has sent it back to.
    url: Url,
}

#[tokio::test]
async fn a_user_signs_up_and_in_and_is_never_found_by_address() {
    let setup = Setup::start(|_| {}).await;
    let rig = &setup.rig;
    setup
        .sign_in("sso", "ada", "")
        .await
        .refused(403, "sign_up_closed")
        .await;
    let open = json!({"enabled": true, "sign_ups_per_day": 1});
    rig.put("/v1/platform/sign-up", &open).expect(200).await;
    let options = rig.call(Method::GET, "/v1/login/options").expect(200).await;
    let offered = json!([{"name": "sso", "display_name": "sso"}]);
    assert_eq!(
        options.json(),
        json!({"providers": offered, "sign_up": true, "mail": false, "public_url": "https://cloud.example.com"})
    );

    let ada = setup.sign_in("sso", "ada", "").await.expect(200).await;
    for (pointer, value) in [
        ("/email", "ada@example.com"),
        ("/email_verified", "true"),
        ("/name", "ada Smith"),
        ("/has_password", "false"),
        ("/memberships/0/slug", "new-corp"),
        ("/memberships/0/role", "owner"),
    ] {
        assert_eq!(ada.field(pointer), value);
    }
    assert_eq!(ada.headers.get_all("set-cookie").iter().count(), 2);
    let again = setup.sign_in("sso", "ada", "").await.expect(200).await;
    assert_eq!(
        get(rig, "/v1/me", &again.cookie()).expect(200).await.json(),
        ada.json()
    );
    setup
        .sign_in("sso", "eve", "")
        .await
        .refused(429, "rate_limited")
        .await;

    check_joining_an_account(&setup).await;

    rig.patch(
        "/v1/platform/users/ada@example.com",
        &json!({"blocked": true}),
    )
    .expect(200)
    .await;
    refused(setup.sign_in("sso", "ada", "").await, "blocked").await;
}

/// Only a user who is signed in can join an identity to the account. Ada has signed up before.
async fn check_joining_an_account(setup: &Setup) {
    let rig = &setup.rig;
    let bob = rig.user("bob@example.com").await;
    setup
        .sign_in("sso", "bob", "")
        .await
        .refused(409, "email_taken")
        .await;
    setup
        .sign_in("sso", "ada", &bob.cookie)
        .await
        .refused(409, "identity_taken")
        .await;
    // To join, the addresses need not be equal.
    setup
        .sign_in("sso", "unverified", &bob.cookie)
        .await
        .expect(200)
        .await;
    setup
        .sign_in("sso", "bob", &bob.cookie)
        .await
        .refused(409, "identity_taken")
        .await;
    let joined = setup
        .sign_in("sso", "unverified", "")
        .await
        .expect(200)
        .await;
    assert_eq!(joined.field("/id"), bob.id);
    let listed = get(rig, "/v1/me/identities", &bob.cookie).expect(200).await;
    assert_eq!(listed.field("/data/0/subject"), "unverified");
    let remove = || {
        rig.call(Method::DELETE, "/v1/me/identities/sso")
            .by(&bob.cookie)
    };
    remove().expect(204).await;
    remove().refused(404, "not_found").await;
    refused(
        setup.sign_in("sso", "unverified", "").await,
        "did not return a verified email address",
    )
    .await;
    let log = rig
        .get("/v1/platform/audit-log?resource=identities/sso")
        .expect(200)
        .await;
    assert_eq!(log.field("/data/0/before/subject"), "unverified");
    assert_eq!(log.field("/data/1/operation"), "finish_oidc_sign_in");
}

#[tokio::test]
async fn every_fault_of_a_sign_in_is_refused() {
    let setup = Setup::start(|_| {}).await;
    let rig = &setup.rig;
    rig.put("/v1/platform/sign-up", &json!({"enabled": true}))
        .expect(200)
        .await;
    for (account, cause) in [
        ("other-issuer", "`iss`"),
        ("other-audience", "`aud`"),
        ("expired", "expired"),
        ("unverified", "did not return a verified email address"),
    ] {
        refused(setup.sign_in("sso", account, "").await, cause).await;
    }
    let other_nonce = setup.begin("sso", "").await.with("nonce", "other");
    refused(
        setup.finish(&setup.visit(other_nonce, "ada").await),
        "`nonce`",
    )
    .await;

    let back = setup.visit(setup.begin("sso", "").await, "ada").await;
    refused(
        setup.finish(&back.clone().with("state", "other")),
        "`state`",
    )
    .await;
    let mut of_other_provider = back.clone();
    of_other_provider
        .url
        .set_path("/console/login/oidc/acme-sso");
    refused(setup.finish(&of_other_provider), "`provider`").await;
    let bob = rig.user("bob@example.com").await;
    let other_browser = setup.visit(setup.begin("sso", "").await, "eve").await;
    for (cookies, cause) in [
        (String::new(), "no sign-in was started"),
        (back.cookies.replace('=', "=AAAA"), "no sign-in was started"),
        (other_browser.cookies.clone(), "`state`"),
    ] {
        let url = back.url.clone();
        refused(setup.finish(&Browser { cookies, url }), cause).await;
    }
    // PKCE: a stolen code is of no use in the thief's own sign-in.
    let stolen = setup
        .visit(setup.begin("sso", "").await, "ada")
        .await
        .parameter("code");
    refused(
        setup.finish(&other_browser.clone().with("code", &stolen)),
        "rejected the code",
    )
    .await;
    let mut signed_in_meanwhile = other_browser;
    signed_in_meanwhile.cookies += &format!("; {}", bob.cookie);
    refused(setup.finish(&signed_in_meanwhile), "signed in or out").await;
    let users = rig.get("/v1/platform/users").expect(200).await.json();
    assert_eq!(users["data"].as_array().unwrap().len(), 1, "{users}");

    setup.finish(&back).expect(200).await;
    refused(setup.finish(&back), "rejected the code").await;

    let before_change = setup.visit(setup.begin("sso", "").await, "ada").await;
    setup
        .put("sso", &json!({"client_secret": "wrong"}))
        .expect(200)
        .await;
    refused(
        setup.finish(&before_change),
        "identity provider was changed",
    )
    .await;
    refused(setup.sign_in("sso", "ada", "").await, "is unavailable").await;
    let begin = |provider: &str| rig.visit("/v1/login/oidc", &json!({"provider": provider}));
    setup
        .put("sso", &json!({"issuer": format!("{}/", setup.issuer)}))
        .expect(200)
        .await;
    refused(begin("sso"), "is unavailable").await;
    begin("unknown").refused(404, "not_found").await;
}

/// The true owner of an address takes it back from the provider, whose session has this cookie.
async fn check_taking_an_address_back(setup: &Setup, mailbox: &mut Mailbox, cookie: &str) {
    let rig = &setup.rig;
    rig.visit("/v1/login/reset", &json!({"email": "ada@example.com"}))
        .expect(202)
        .await;
    let mail = mailbox.next_to("ada@example.com").await;
    rig.visit(
        "/v1/login/link",
        &json!({"token": mail.token(), "password": PASSWORD}),
    )
    .expect(200)
    .await;
    get(rig, "/v1/me", cookie).expect(401).await;
    // The provider goes on opening its organization. It opens nothing else, not even under another name.
    let narrow = setup.sign_in("acme-sso", "ada", "").await.expect(200).await;
    get(rig, "/v1/me/identities", &narrow.cookie())
        .expect(403)
        .await;
    setup.put("sso", &json!({})).expect(201).await;
    setup
        .sign_in("sso", "ada", "")
        .await
        .refused(409, "email_taken")
        .await;
    rig.delete(&format!("{PROVIDERS}/sso")).expect(204).await;
}

#[tokio::test]
async fn a_bound_provider_reaches_only_its_organization() {
    let mut mailbox = Mailbox::start().await;
    let setup = Setup::start(send_to(mailbox.url())).await;
    let rig = &setup.rig;
    rig.delete(&format!("{PROVIDERS}/sso")).expect(204).await;
    let (acme, other) = (
        rig.organization("acme").await,
        rig.organization("other").await,
    );
    rig.tenant_of(&other, "secret").await;
    setup
        .put("acme-sso", &json!({"organization": "acme"}))
        .expect(201)
        .await;
    let options = rig.call(Method::GET, "/v1/login/options").expect(200).await;
    assert_eq!(
        options.json(),
        json!({"providers": [], "sign_up": false, "mail": true, "public_url": "https://cloud.example.com"})
    );

    let admin = rig.platform_user("platform-admin").await;
    rig.add_member("other", &admin, "owner").await;
    setup
        .sign_in("acme-sso", "admin", &admin.cookie)
        .await
        .expect(200)
        .await;
    let narrow = setup
        .sign_in("acme-sso", "admin", "")
        .await
        .expect(200)
        .await;
    let memberships = narrow.json()["memberships"].clone();
    assert_eq!(memberships.as_array().unwrap().len(), 1);
    assert_eq!(
        [&memberships[0]["organization"], &memberships[0]["role"]],
        [&json!(acme.id), &json!("viewer")]
    );
    for (path, status) in [
        ("/v1/organizations/acme", 200),
        ("/v1/organizations/other", 404),
        ("/v1/tenants/secret", 404),
        ("/v1/platform/users", 403),
        ("/v1/me/identities", 403),
    ] {
        get(rig, path, &narrow.cookie()).expect(status).await;
        get(rig, path, &admin.cookie).expect(200).await;
    }
    // Such a session joins nothing to its account: this is the sign-in of somebody new.
    let ada = setup
        .sign_in("acme-sso", "ada", &narrow.cookie())
        .await
        .expect(200)
        .await;
    assert_eq!(
        [ada.field("/email"), ada.field("/email_verified")],
        ["ada@example.com", "false"]
    );
    rig.put(
        "/v1/platform/organizations/acme/limits",
        &json!({"members": 2}),
    )
    .expect(200)
    .await;
    setup
        .sign_in("acme-sso", "bob", "")
        .await
        .refused(403, "quota_exceeded")
        .await;

    check_taking_an_address_back(&setup, &mut mailbox, &ada.cookie()).await;

    rig.delete("/v1/organizations/acme").expect(204).await;
    assert_eq!(
        rig.get(PROVIDERS).expect(200).await.json()["data"],
        json!([])
    );
}

#[tokio::test]
async fn a_provider_is_entered_with_an_allowed_issuer_and_never_shows_its_secret() {
    let rig = Rig::start().await;
    let path = format!("{PROVIDERS}/sso");
    let body = |issuer: &str| json!({"issuer": issuer, "client_id": "tessera", "client_secret": "hunter2"});
    let too_long = format!("https://sso.example.com/{}", "a".repeat(512));
    for issuer in [
        "http://sso.example.com",
        "https://127.0.0.1",
        "https://sso.example.com?a",
        "sso",
        "\0",
        &too_long,
    ] {
        let refused = rig
            .put(&path, &body(issuer))
            .refused(422, "validation_failed")
            .await;
        assert_eq!(refused.field("/errors/0/pointer"), "/issuer");
    }
    let good = body("https://sso.example.com");
    let narrow = json!({"name": "narrow", "role": "platform-admin", "scopes": ["users:write"]});
    let narrow = rig
        .post("/v1/platform/api-keys", &narrow)
        .expect(201)
        .await
        .field("/secret");
    rig.call(Method::PUT, &path)
        .by(&narrow)
        .json(&good)
        .refused(403, "forbidden")
        .await;
    let created = rig.put(&path, &good).expect(201).await;
    assert_eq!(
        created.field("/redirect_uri"),
        format!("{ORIGIN}/console/login/oidc/sso")
    );
    let replace = || {
        rig.put(&path, &good)
            .header("if-match", created.header("etag"))
    };
    replace().expect(200).await;
    replace().refused(412, "stale_revision").await;
    for read in [&path, PROVIDERS, "/v1/platform/audit-log"] {
        let text = rig.get(read).expect(200).await.text + &created.text;
        assert!(
            text.contains("sso.example.com") && !text.contains("hunter2"),
            "{text}"
        );
    }
    rig.delete(&path).expect(204).await;
    rig.get(&path).refused(404, "not_found").await;
}

#[tokio::test]
async fn a_provider_is_reached_through_the_proxy_unless_it_is_in_an_allowed_network() {
    let mut proxy = TestProxy::start(None).await;
    let address = format!("http://{}", proxy.address).parse().unwrap();
    let setup = Setup::start(|options| options.sign_in_proxy = Some(address)).await;
    setup.begin("sso", "").await;
    assert!(proxy.requests.is_empty());
    setup
        .put("far", &json!({"issuer": "https://sso.invalid"}))
        .expect(201)
        .await;
    let begin = setup
        .rig
        .visit("/v1/login/oidc", &json!({"provider": "far"}));
    let refused = begin.send().await;
    assert!(
        refused.text.contains("provider is unavailable"),
        "{}",
        refused.text
    );
    assert_eq!(
        proxy.requests.try_recv().unwrap().line,
        "CONNECT sso.invalid:443"
    );
}

impl Setup {
    pub(crate) async fn start(change: impl FnOnce(&mut ControlOptions)) -> Self {
        let redirect_uris =
            ["sso", "acme-sso"].map(|name| format!("{ORIGIN}/console/login/oidc/{name}"));
        let provider = NodeServer::start("identity_provider.mjs", &redirect_uris).await;
        let rig = Rig::start_with_options(|options| {
            options.allowed_networks = std::iter::once("127.0.0.1/32".parse().unwrap()).collect();
            change(options);
        });
        let setup = Self {
            rig: rig.await,
            issuer: format!("http://127.0.0.1:{}", provider.port),
            _provider: provider,
        };
        setup.put("sso", &json!({})).expect(201).await;
        setup
    }

    pub(crate) fn put(&self, name: &str, changes: &Value) -> Call {
        let mut body =
            json!({"issuer": self.issuer, "client_id": "tessera", "client_secret": CLIENT_SECRET});
        body.as_object_mut()
            .unwrap()
            .extend(changes.as_object().unwrap().clone());
        self.rig.put(&format!("{PROVIDERS}/{name}"), &body)
    }

    /// Goes through a sign-in, and returns its last request. `session` is the cookie that the browser has, or empty.
    pub(crate) async fn sign_in(&self, provider: &str, account: &str, session: &str) -> Call {
        self.finish(
            &self
                .visit(self.begin(provider, session).await, account)
                .await,
        )
    }

    async fn begin(&self, provider: &str, session: &str) -> Browser {
        let begin = self.rig.visit(
            "/v1/login/oidc",
            &json!({"provider": provider, "organization": "New Corp"}),
        );
        let begun = begin.header("cookie", session).expect(200).await;
        let (cookie, attributes) = begun.header("set-cookie").split_once(';').unwrap();
        assert!(cookie.starts_with("__Host-") && attributes.contains("HttpOnly"));
        Browser {
            cookies: format!("{cookie}; {session}"),
            url: begun.field("/authorization_url").parse().unwrap(),
        }
    }

    /// Signs in at the provider, which sends the browser back.
    async fn visit(&self, mut browser: Browser, account: &str) -> Browser {
        let parameters = [("account", account), ("url", browser.url.as_str())];
        let request = self
            .rig
            .client
            .get(format!("{}/browser", self.issuer))
            .query(&parameters);
        let back = request.send().await.unwrap().text().await.unwrap();
        assert!(back.starts_with(ORIGIN) && back.contains("code="), "{back}");
        browser.url = back.parse().unwrap();
        browser
    }

    /// What the page at the redirect URI posts.
    fn finish(&self, browser: &Browser) -> Call {
        let provider = browser.url.path().rsplit('/').next();
        let body = json!({"provider": provider, "code": browser.parameter("code"), "state": browser.parameter("state")});
        self.rig
            .visit("/v1/login/oidc/finish", &body)
            .header("cookie", &browser.cookies)
    }
}

impl Browser {
    fn parameter(&self, name: &str) -> String {
        let mut pairs = self.url.query_pairs();
        pairs
            .find(|(found, _)| found == name)
            .unwrap()
            .1
            .into_owned()
    }

    /// The same with another value of a parameter in its address.
    fn with(mut self, name: &str, value: &str) -> Self {
        let others = self
            .url
            .query_pairs()
            .into_owned()
            .filter(|(found, _)| found != name);
        let others: Vec<_> = others.collect();
        self.url
            .query_pairs_mut()
            .clear()
            .extend_pairs(others)
            .append_pair(name, value);
        self
    }
}

fn get(rig: &Rig, path: &str, session: &str) -> Call {
    rig.call(Method::GET, path).by(session)
}

/// Asserts that the request signs nobody in, for this cause.
async fn refused(call: Call, cause: &str) {
    let response = call.refused(401, "unauthenticated").await;
    assert!(
        response.field("/detail").contains(cause),
        "{cause}: {}",
        response.text
    );
    assert!(!response.headers.contains_key("set-cookie"));
}

#[tokio::test]
async fn a_sign_in_that_is_under_way_does_not_outlive_a_password_reset() {
    let setup = Setup::start(|_| {}).await;
    let reset = "update users set revision = default; delete from user_identities; delete from user_sessions";
    let bob = setup.rig.user("bob@example.com").await;
    setup
        .sign_in("sso", "bob", &bob.cookie)
        .await
        .expect(200)
        .await;
    let known = setup.sign_in("sso", "bob", "").await;
    assert_eq!(setup.rig.overtaken(known, reset).await.status, 401);
    let carl = setup.rig.user("carl@example.com").await;
    let joining = setup.sign_in("sso", "eve", &carl.cookie).await;
    assert_eq!(setup.rig.overtaken(joining, reset).await.status, 401);
}
