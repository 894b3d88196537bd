//! Every operation that writes leaves its entries in the audit log, and no secret.
//!
//! Each line is one request: its operation, path and body, and the entries that it must write, as `trial::summary` names them.

use serde_json::{Value, json};
use tessera_domain::backup::CredentialsAfter;
use tessera_domain::backup_call::{BackupCall, Restore, RestoreScope};
use tessera_tenancy::backup::{BackupRequest, BackupResponse};
use tessera_tenancy::event_request::{EventRequest, EventResponse, WebhookAttempt};
use tessera_tenancy::integration::Backlog;
use tessera_tenancy::{BackupId, NodeId, NodeRequest, NodeRequestKind, NodeResponse, TenantId};

use super::trial::Trial;
use crate::browser_sign_in::Program;
use crate::clients::{AnsweringNode, answer_from, connected};
use crate::deletions::{report, unknown};
use crate::integrations::mock_worker::MockWorker;
use crate::mail::send_to;
use crate::mailbox::Mailbox;
use crate::objects::authority;
use crate::oidc::{CLIENT_SECRET, Setup};
use crate::people_rig::{PASSWORD, app_code};

/// The operations that are no GET and write no entry, each with the reason.
const EXEMPT: [(&str, &str); 9] = [
    ("explain_delivery", "changes nothing"),
    ("preview_policy", "changes nothing"),
    ("test_policy", "changes nothing"),
    ("describe_link", "changes nothing"),
    ("create_verification_code", "changes nothing"),
    (
        "begin_browser_sign_in",
        "nobody is known before it is approved",
    ),
    (
        "begin_oidc_sign_in",
        "nobody is known before it is finished",
    ),
    (
        "request_password_reset",
        "a stranger only has a link mailed",
    ),
    ("sign_up", "a stranger only has a link mailed"),
];

/// Stops the date of billing. A limit shows its month, and a credit can be withdrawn only in the month of its grant.
const CALENDAR: &str = include_str!("../billing/calendar.sql");

const T: &str = "/v1/tenants/acme";
const O: &str = "/v1/organizations/corp";
const P: &str = "/v1/platform";
const NONE: Value = Value::Null;

#[tokio::test]
async fn every_write_has_its_entries_and_none_has_a_secret() {
    let setup = Setup::start(|_| {}).await;
    setup.rig.execute(CALENDAR).await;
    let mut trial = Trial::new(&setup.rig);
    organization_and_tenant(&mut trial).await;
    credentials(&mut trial).await;
    policies_and_issuers(&mut trial).await;
    authorities_and_webhooks(&mut trial).await;
    api_keys(&mut trial).await;
    plans_quotas_and_spend_limits(&mut trial).await;
    invoices_and_credit(&mut trial).await;
    members(&mut trial).await;
    accounts(&mut trial).await;
    sign_in_at_a_provider(&mut trial, &setup).await;
    second_factors(&mut trial, &setup).await;
    new_address(&mut trial).await;
    let _node = AnsweringNode::start(&setup.rig, 1, member_of_a_cluster()).await;
    orders_to_nodes(&mut trial).await;
    stored_messages_and_bans(&mut trial).await;
    integrations(&mut trial).await;
    templates(&mut trial).await;
    backups_and_restores(&mut trial).await;
    unknown_tenants_and_deletions(&mut trial).await;
    trial.assert_complete(&EXEMPT.map(|(id, _reason)| id));
    trial.assert_no_secret().await;
}

#[rustfmt::skip]
async fn organization_and_tenant(t: &mut Trial<'_>) {
    t.write("create_organization", "/v1/organizations", json!({"slug": "corp"}), &["O +organizations/corp"]).await;
    t.write("patch_organization", O, json!({"name": "Corp"}), &["O ~organizations/corp"]).await;
    t.write("put_organization_limits", &format!("{P}/organizations/corp/limits"), json!({"tenants": 5}), &["O ~limits"]).await;
    t.write("patch_organization_limits", &format!("{P}/organizations/corp/limits"), json!({"members": 20}), &["O ~limits"]).await;
    t.write("create_tenant", "/v1/tenants", json!({"slug": "acme", "plan": "pro"}), &["T +tenants/acme"]).await;
    let owner = json!({"organization": "corp"});
    t.write("put_tenant_organization", &format!("{P}/tenants/acme/organization"), owner, &["TO ~tenants/acme"]).await;
    t.write("ensure_tenant", "/v1/tenants/other", json!({"plan": "free"}), &["T +tenants/other"]).await;
    t.write("ensure_tenant", T, json!({"plan": "free"}), &["TO ~tenants/acme"]).await;
    t.write("patch_tenant", T, json!({"labels": {"secret": "only a label"}}), &["TO ~tenants/acme"]).await;
    t.write("suspend_organization", &format!("{P}/organizations/corp/suspend"), json!({"reason": "unpaid"}), &["O ~organizations/corp"]).await;
    t.write("resume_organization", &format!("{P}/organizations/corp/resume"), NONE, &["O ~organizations/corp"]).await;
    t.write("suspend_tenant", &format!("{T}/suspend"), NONE, &["TO ~tenants/acme"]).await;
    t.write("resume_tenant", &format!("{T}/resume"), NONE, &["TO ~tenants/acme"]).await;
    t.write("put_owner_suspension", &format!("{T}/owner-suspension"), NONE, &["TO ~tenants/acme"]).await;
    t.write("delete_owner_suspension", &format!("{T}/owner-suspension"), NONE, &["TO ~tenants/acme"]).await;
    t.write("put_caps", &format!("{T}/caps"), json!({"caps": {"connections": 5}}), &["TO ~caps"]).await;
    t.write("patch_caps", &format!("{T}/caps"), json!({"caps": {"connections": null}}), &["TO ~caps"]).await;
}

#[rustfmt::skip]
async fn credentials(t: &mut Trial<'_>) {
    let (all, one) = (format!("{T}/credentials"), format!("{T}/credentials/pump"));
    let hash = t.secret("$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy");
    let new = json!({"username": "pump", "password": t.secret("password of the pump"), "secret": true});
    t.write("create_credential", &all, new, &["TO +credentials/pump"]).await;
    t.write("patch_credential", &one, json!({"password_hash": hash}), &["TO ~credentials/pump"]).await;
    t.write("rotate_credential", &format!("{one}/rotate?secret_form=short"), NONE, &["TO ~credentials/pump"]).await;
    let rotated = t.write("rotate_credential_by_query", &format!("{T}/credential/rotate?username=pump"), NONE, &["TO ~credentials/pump"]).await;
    let secret = format!("{one}/secrets/{}", rotated.field("/secrets/1/key_id"));
    t.write("revoke_credential_secret", &secret, NONE, &["TO ~credentials/pump"]).await;
    let import = json!({"credentials": [{"username": "old", "password_hash": hash}, {"username": "pump", "password_hash": hash}]});
    t.write("import_credentials", &format!("{all}/import"), import, &["TO +credentials"]).await;
    assert_eq!(t.last["after"], json!({"created": 1, "usernames": ["old"]}));
    t.write("delete_credential", &one, NONE, &["TO -credentials/pump"]).await;
}

#[rustfmt::skip]
async fn policies_and_issuers(t: &mut Trial<'_>) {
    let rules = |topic: &str| json!([{"effect": "allow", "actions": ["publish"], "topics": [topic]}]);
    t.write("put_policy", &format!("{T}/policies/a"), json!({"statements": rules("x")}), &["TO +policies/a"]).await;
    t.write("put_policy", &format!("{T}/policies/a"), json!({"statements": rules("y")}), &["TO ~policies/a"]).await;
    t.write("test_policy", &format!("{T}/policies/test"), json!({"policy_name": "a", "action": "connect"}), &[]).await;
    t.write("rename_policy", &format!("{T}/policies/a/rename"), json!({"name": "b"}), &["TO ~policies/b"]).await;
    t.write("delete_policy", &format!("{T}/policies/b"), NONE, &["TO -policies/b"]).await;

    let issuer = format!("{T}/token-issuers/shop");
    let key = json!({"kty": "oct", "kid": "a", "k": t.secret("c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3JldC0")});
    let inline = json!({"issuer": "shop", "keys": {"keys": [key]}, "algorithms": ["HS256"]});
    t.write("put_token_issuer", &issuer, inline, &["TO +token-issuers/shop"]).await;
    let url = format!("https://login.example.com/keys?key={}", t.secret("key-of-the-issuer"));
    t.write("put_token_issuer", &issuer, json!({"issuer": "shop", "audience": "a", "keys_url": url, "algorithms": ["ES256"]}), &["TO ~token-issuers/shop"]).await;
    t.write("delete_token_issuer", &issuer, NONE, &["TO -token-issuers/shop"]).await;

    let token = json!({"username": "browser", "statements": rules("x")});
    t.write("create_token", &format!("{T}/tokens"), token.clone(), &["TO +token-issuers/tessera"]).await;
    assert_eq!(t.last["after"]["keys"]["keys"][0].get("k"), None);
    t.write("create_token", &format!("{T}/tokens"), token, &[]).await;
}

#[rustfmt::skip]
async fn integrations(t: &mut Trial<'_>) {
    let (rig, path) = (t.rig, format!("{T}/integrations/main"));
    let target = json!({"url": "https://example.com", "headers": {"X-Key": t.secret("header of the integration")}});
    t.write("put_integration", &path, crate::integrations::body("http", target), &["TO +integrations/main"]).await;
    t.write("pause_integration", &format!("{path}/pause"), NONE, &["TO ~integrations/main"]).await;
    t.write("resume_integration", &format!("{path}/resume"), NONE, &["TO ~integrations/main"]).await;
    t.write("rotate_integration_secret", &format!("{path}/rotate"), NONE, &["TO ~integrations/main"]).await;
    let mut worker = MockWorker::join(rig, 1).await;
    worker.serve_during(rig, "", t.write("test_integration", &format!("{path}/test"), NONE, &["TO =integrations/main"])).await;
    t.write("resend_dead_letters", &format!("{path}/dead-letters/resend"), NONE, &["TO +integrations/main/dead-letters"]).await;
    t.write("delete_dead_letters", &format!("{path}/dead-letters"), NONE, &["TO =integrations/main/dead-letters"]).await;
    t.write("delete_integration", &path, NONE, &["TO -integrations/main"]).await;
}

#[rustfmt::skip]
async fn templates(t: &mut Trial<'_>) {
    let (rig, path) = (t.rig, format!("{O}/templates/standard"));
    let target = json!({"url": "https://example.com", "headers": {"X-Key": t.secret("header of the template")}});
    let template = json!({"event_webhooks": {"main": target}, "integrations": {"main": crate::integrations::body("http", target)}});
    t.write("put_template", &path, template, &["O +templates/standard"]).await;
    t.write("rotate_template_event_webhook", &format!("{path}/event-webhooks/main/rotate"), NONE, &["O ~templates/standard"]).await;
    t.write("rotate_template_integration", &format!("{path}/integrations/main/rotate"), NONE, &["O ~templates/standard"]).await;
    let (mut worker, test) = (MockWorker::join(rig, 1).await, format!("{path}/integrations/main/test"));
    worker.serve_during(rig, "", t.write("test_template_integration", &test, NONE, &["O =templates/standard/integrations/main"])).await;
    t.write("delete_template", &path, NONE, &["O -templates/standard"]).await;
}

#[rustfmt::skip]
async fn authorities_and_webhooks(t: &mut Trial<'_>) {
    let authorities = format!("{T}/certificate-authorities");
    let code = t.write("create_verification_code", &format!("{authorities}/verification-code"), NONE, &[]).await;
    let (own, issued) = authority(&code.field("/code"));
    let (path, put) = (format!("{authorities}/main"), json!({"certificate": own, "verification": issued}));
    t.write("put_certificate_authority", &path, put, &["TO +certificate-authorities/main"]).await;
    t.write("delete_certificate_authority", &path, NONE, &["TO -certificate-authorities/main"]).await;

    let url = |path: &str| json!({"url": format!("https://hooks.example.com/{path}")});
    let (first, second) = (t.secret("secret-in-the-path"), t.secret("secret-in-the-query"));
    for kind in ["login", "event"] {
        let (path, name) = (format!("{T}/{kind}-webhooks/main"), format!("{kind}-webhooks/main"));
        t.write(&format!("put_{kind}_webhook"), &path, url(first), &[&format!("TO +{name}")]).await;
        t.write(&format!("put_{kind}_webhook"), &path, url(&format!("?k={second}")), &[&format!("TO ~{name}")]).await;
        assert_eq!(t.last["after"]["url"], "https://hooks.example.com/[redacted, changed]");
        t.write(&format!("rotate_{kind}_webhook"), &format!("{path}/rotate"), NONE, &[&format!("TO ~{name}")]).await;
        t.write(&format!("delete_{kind}_webhook"), &path, NONE, &[&format!("TO -{name}")]).await;
    }
}

#[rustfmt::skip]
async fn api_keys(t: &mut Trial<'_>) {
    for (owner, path, role, logs) in [
        ("", T, "tenant-admin", "TO"),
        ("organization_", O, "tenant-admin", "O"),
        ("platform_", P, "platform-viewer", "P"),
    ] {
        let (all, new) = (format!("{path}/api-keys"), json!({"name": "backend", "role": role}));
        let key = t.write(&format!("create_{owner}api_key"), &all, new, &[&format!("{logs} +api-keys/key_")]).await;
        let id = key.field("/id");
        t.write(&format!("delete_{owner}api_key"), &format!("{all}/{id}"), NONE, &[&format!("{logs} -api-keys/{id}")]).await;
    }
}

#[rustfmt::skip]
async fn plans_quotas_and_spend_limits(t: &mut Trial<'_>) {
    let quotas = |limit: u32| json!({"quotas": {"connections": {"limit": limit}}});
    t.write("create_plan_version", &format!("{P}/plans/new/versions"), quotas(1), &["P +plans/new"]).await;
    t.write("create_plan_version", &format!("{P}/plans/pro/versions"), quotas(2), &["P ~plans/pro"]).await;
    t.write("put_plan_version", &format!("{P}/tenants/acme/plan-version"), json!({}), &["TO ~quotas"]).await;
    assert_eq!(t.last["after"]["plan_version"], 2);
    t.write("put_quotas", &format!("{P}/tenants/acme/quotas"), quotas(3), &["TO ~quotas"]).await;
    t.write("patch_quotas", &format!("{P}/tenants/acme/quotas"), quotas(4), &["TO ~quotas"]).await;
    assert_eq!([&t.last["before"]["data"][0]["limit"], &t.last["after"]["data"][0]["limit"]], [3, 4]);

    let limit = json!({"amount": 5_000_000, "action": "notify"});
    for (whose, path, logs) in [("tenant", T, "TO"), ("organization", O, "O")] {
        let path = format!("{path}/spend-limit");
        t.write(&format!("put_{whose}_spend_limit"), &path, limit.clone(), &[&format!("{logs} +spend-limit")]).await;
        t.write(&format!("delete_{whose}_spend_limit"), &path, NONE, &[&format!("{logs} -spend-limit")]).await;
    }
}

#[rustfmt::skip]
async fn invoices_and_credit(t: &mut Trial<'_>) {
    let corp = format!("{P}/organizations/corp");
    t.write("put_seller", &format!("{P}/seller"), json!({"name": "Cloud"}), &["P +seller"]).await;
    t.write("put_customer_id", &format!("{corp}/customer-id"), json!({"customer_id": "C-7"}), &["O ~organizations/corp"]).await;
    t.write("put_tax_note", &format!("{corp}/tax-note"), json!({"tax_note": "Reverse charge"}), &["O ~organizations/corp"]).await;
    t.write("put_credit_limit", &format!("{corp}/credit-limit"), json!({"amount": 5}), &["O +credit-limit"]).await;
    t.write("delete_credit_limit", &format!("{corp}/credit-limit"), NONE, &["O -credit-limit"]).await;
    let credit = json!({"amount": 5, "description": "Goodwill"});
    let id = t.write("create_credit", &format!("{corp}/credits"), credit, &["O +credits/"]).await.field("/id");
    t.write("delete_credit", &format!("{corp}/credits/{id}"), NONE, &["O -credits/"]).await;
}

#[rustfmt::skip]
async fn members(t: &mut Trial<'_>) {
    for (whose, path, role, logs) in [("", O, "viewer", "O"), ("platform_", P, "platform-viewer", "P")] {
        let (all, new) = (format!("{path}/invitations"), json!({"email": "eve@example.com", "role": role}));
        let invited = t.write(&format!("create_{whose}invitation"), &all, new, &[&format!("{logs} +invitations/eve")]).await;
        let one = format!("{all}/{}", invited.field("/id"));
        t.write(&format!("delete_{whose}invitation"), &one, NONE, &[&format!("{logs} -invitations/eve")]).await;
    }
    let new = json!({"email": "bob@example.com", "role": "viewer"});
    let invited = t.write("create_invitation", &format!("{O}/invitations"), new, &["O +invitations/bob"]).await;
    let link = json!({"token": invited.field("/link/token"), "password": t.secret("the password of Bob")});
    let token = json!({"token": link["token"]});
    t.check("describe_link", t.rig.visit("/v1/login/link/describe", &token), &[]).await;
    t.check("use_link", t.rig.visit("/v1/login/link", &link), &["P +users/bob", "O +members/bob", "P =sessions/"]).await;
    let (member, user) = (format!("{O}/members/bob@example.com"), format!("{P}/users/bob@example.com"));
    t.write("update_member", &member, json!({"role": "admin"}), &["O ~members/bob"]).await;
    t.write("delete_member", &member, NONE, &["O -members/bob"]).await;
    t.write("create_password_reset_link", &format!("{user}/reset-link"), NONE, &["P =users/bob"]).await;
    t.write("create_sign_in_link", &format!("{user}/sign-in-link"), NONE, &["P =users/bob"]).await;
    t.write("update_user", &user, json!({"blocked": true}), &["P ~users/bob"]).await;
}

#[rustfmt::skip]
async fn accounts(t: &mut Trial<'_>) {
    let ada = t.rig.user("ada@example.com").await;
    t.rig.add_member("corp", &ada, "viewer").await;
    t.check("request_password_reset", t.rig.visit("/v1/login/reset", &json!({"email": ada.email})), &[]).await;
    let sign_in = t.rig.visit("/v1/login", &json!({"email": ada.email, "password": t.secret(PASSWORD)}));
    let second = t.check("sign_in", sign_in, &["P =sessions/"]).await.cookie();
    assert_eq!(t.last["actor"], json!({"type": "user", "id": ada.id, "name": ada.email}));
    let session = t.last["resource"].as_str().unwrap().to_owned();
    let third = t.rig.another_session(&ada.email).await;
    t.check("sign_out", t.rig.visit("/v1/logout", &json!({})).header("cookie", &third), &["P =sessions/"]).await;
    t.caller = second;
    t.write("delete_user_session", &format!("/v1/me/{session}"), NONE, &[&format!("P -{session}")]).await;
    t.caller = ada.cookie;
    let change = json!({"password": t.secret("the next password of Ada"), "current_password": PASSWORD});
    t.write("update_me", "/v1/me", change, &["P ~users/ada", "P =passwords/ada"]).await;
    t.write("delete_me", "/v1/me", NONE, &["O -members/ada", "P -users/ada"]).await;
    t.caller.clone_from(&t.rig.admin);
}

#[rustfmt::skip]
async fn sign_in_at_a_provider(t: &mut Trial<'_>, setup: &Setup) {
    t.secret(CLIENT_SECRET);
    let path = format!("{P}/identity-providers/other");
    let put = json!({"issuer": "https://login.example.com", "client_id": "a", "client_secret": t.secret("secret of the client")});
    t.write("put_identity_provider", &path, put, &["P +identity-providers/other"]).await;
    t.write("delete_identity_provider", &path, NONE, &["P -identity-providers/other"]).await;
    t.write("put_branding", &format!("{P}/branding"), json!({"product_name": "Acme"}), &["P ~branding"]).await;
    t.write("put_single_sign_on", &format!("{O}/single-sign-on"), json!({"required": false}), &["O ~single-sign-on"]).await;
    t.write("put_sign_up_settings", &format!("{P}/sign-up"), json!({"enabled": true}), &["P ~sign-up"]).await;
    let entries = ["P +users/cy", "P +identities/sso", "O +organizations/new-corp", "O +members/cy", "P =sessions/"];
    t.caller = t.check("finish_oidc_sign_in", setup.sign_in("sso", "cy", "").await, &entries).await.cookie();
    sign_in_through_a_browser(t).await;
    t.write("delete_identity", "/v1/me/identities/sso", NONE, &["P -identities/sso"]).await;
    t.caller.clone_from(&t.rig.admin);
}

#[rustfmt::skip]
async fn sign_in_through_a_browser(t: &mut Trial<'_>) {
    let (denied, approved) = (Program::begin(t.rig).await, Program::begin(t.rig).await);
    t.write("deny_browser_sign_in", &denied.path, NONE, &["P -browser-sign-ins/"]).await;
    t.write("approve_browser_sign_in", &format!("{}/approve", approved.path), NONE, &["P +browser-sign-ins/"]).await;
    t.check("finish_browser_sign_in", approved.finish(), &["P =sessions/"]).await;
}

#[rustfmt::skip]
async fn second_factors(t: &mut Trial<'_>, setup: &Setup) {
    t.write("put_second_factor_requirement", &format!("{O}/second-factor"), json!({"required": false}), &["O ~second-factor"]).await;
    let settings = json!({"required_for_staff": true, "required_for_members": false});
    t.write("put_second_factor_settings", &format!("{P}/second-factor"), settings, &["P ~second-factor"]).await;
    let dan = t.rig.user("dan@example.com").await;
    t.rig.add_member("corp", &dan, "viewer").await;
    setup.sign_in("sso", "dan", &dan.cookie).await.expect(200).await;
    t.caller.clone_from(&dan.cookie);
    let (own, proof) = ("/v1/me/second-factor", |code: String| json!({"second_factor_code": code}));
    let key = t.write("begin_second_factor_setup", &format!("{own}/setup"), json!({}), &["P =second-factors/dan"]).await.field("/secret");
    let codes = t.write("enable_second_factor", &format!("{own}/enable"), proof(app_code(&key)), &["P =second-factors/dan"]).await;
    let asked = setup.sign_in("sso", "dan", "").await.expect(401).await;
    let confirm = t.rig.visit("/v1/login/oidc/second-factor", &proof(codes.field("/recovery_codes/0")));
    let confirm = confirm.header("cookie", asked.header("set-cookie").split(';').next().unwrap());
    t.check("confirm_oidc_sign_in", confirm, &["P =recovery-codes/dan", "P =sessions/"]).await;
    let code = proof(codes.field("/recovery_codes/1"));
    let codes = t.write("replace_recovery_codes", &format!("{own}/recovery-codes"), code, &["P =recovery-codes/dan"]).await;
    t.write("disable_second_factor", &format!("{own}/disable"), proof(codes.field("/recovery_codes/0")), &["P =second-factors/dan"]).await;
    t.rig.enrol(&dan.cookie).await;
    t.caller.clone_from(&t.rig.admin);
    let user = format!("{P}/users/dan@example.com");
    t.write("reset_second_factor", &format!("{user}/second-factor"), NONE, &["P =second-factors/dan", "O =second-factors/dan"]).await;
    t.write("delete_user", &user, NONE, &["O -members/dan", "P -users/dan"]).await;
}

/// It takes a control plane that sends mail.
#[rustfmt::skip]
async fn new_address(t: &mut Trial<'_>) {
    let mailbox = Mailbox::start().await;
    let mut mailing = t.rig.start_another(&t.rig.database, t.rig.database.url()).await;
    mailing.restart_with(send_to(mailbox.url())).await;
    let eva = t.rig.user("eva@example.com").await;
    let request = mailing.visit("/v1/me/email", &json!({"email": "eva@example.org", "current_password": PASSWORD}));
    t.check("request_email_change", request.header("cookie", &eva.cookie), &["P +email-changes/eva"]).await;
    mailing.stop().await;
}

#[rustfmt::skip]
async fn orders_to_nodes(t: &mut Trial<'_>) {
    let message = json!({"topic": "a/b", "payload": t.secret("payload of a message")});
    t.write("publish_message", &format!("{T}/messages"), message.clone(), &["TO +messages"]).await;
    t.write("publish_batch", &format!("{T}/messages/batch"), json!({"messages": [message]}), &["TO +messages"]).await;
    assert_eq!(t.last["after"], json!({"count": 1, "first_topic": "a/b"}));
    let client = format!("{T}/clients/pump-1");
    t.write("put_subscription", &format!("{client}/subscriptions/a%2F%23"), json!({"qos": 1}), &["TO +clients/pump-1"]).await;
    assert_eq!(t.last["after"], json!({"filter": "a/#", "qos": 1}));
    t.write("delete_subscription", &format!("{client}/subscriptions/a%00"), NONE, &["TO -clients/pump-1"]).await;
    t.write("disconnect_client", &format!("{client}/connection"), NONE, &["TO -clients/pump-1"]).await;
    t.write("delete_client", &client, NONE, &["TO -clients/pump-1"]).await;
    let webhook = format!("{T}/event-webhooks/orders");
    t.write("put_event_webhook", &webhook, json!({"url": "https://hooks.example.com"}), &["TO +event-webhooks/orders"]).await;
    let resend = json!({"from_time": "2027-01-01T00:00:00Z"});
    t.check("resend_events", t.rig.post(&format!("{webhook}/resend"), &resend), &["TO +event-webhooks/orders"]).await;
    assert_eq!(t.last["after"], resend);
    t.write("test_event_webhook", &format!("{webhook}/test"), NONE, &["TO =event-webhooks/orders"]).await;
    let range = "cluster/ranges/0200000000000001";
    t.write("put_member_state", &format!("{P}/cluster/members/1/state"), json!({"state": "leaving"}), &["P +cluster/members/1"]).await;
    t.write("put_range_leader", &format!("{P}/{range}/leader"), json!({"node": "1"}), &[&format!("P +{range}")]).await;
    t.write("put_cluster_level", &format!("{P}/cluster/level"), json!({"level": 4}), &["P +cluster/level"]).await;
    t.write("replace_cluster_key", &format!("{P}/cluster/key"), NONE, &["P =cluster/key"]).await;
}

#[rustfmt::skip]
async fn stored_messages_and_bans(t: &mut Trial<'_>) {
    let message = format!("{T}/retained/message?topic=a/b");
    t.write("put_retained_message", &message, json!({"payload": "tsk_payload"}), &["TO =retained/a/b"]).await;
    t.write("merge_retained_message", &message, json!({"a": "tsk_payload"}), &["TO =retained/a/b"]).await;
    t.write("delete_retained_message", &message, NONE, &["TO =retained/a/b"]).await;
    t.write("purge_retained_messages", &format!("{T}/retained/purge"), json!({"filter": "a/#", "dry_run": true}), &[]).await;
    t.write("purge_retained_messages", &format!("{T}/retained/purge"), json!({"filter": "a/#"}), &["TO =retained/a/#"]).await;
    t.write("drop_queued_messages", &format!("{T}/clients/pump-1/queue"), NONE, &["TO =clients/pump-1/queue"]).await;
    t.write("put_ban", &format!("{T}/bans/floods"), json!({"usernames": ["eve"]}), &["TO +bans/floods"]).await;
    t.write("delete_ban", &format!("{T}/bans/floods"), NONE, &["TO -bans/floods"]).await;
    t.write("put_custom_domain", &format!("{T}/domains/main"), json!({"host": "mqtt.acme.example"}), &["TO +domains/main"]).await;
    t.write("delete_custom_domain", &format!("{T}/domains/main"), NONE, &["TO -domains/main"]).await;
}

/// Their route is not in the API document. A step that is repeated writes no second entry.
#[rustfmt::skip]
async fn backups_and_restores(t: &mut Trial<'_>) {
    let rig = t.rig;
    let call = |call: BackupCall| rig.post("/internal/v1/backups", &json!(call));
    let tenant: TenantId = rig.get(T).expect(200).await.field("/id").parse().unwrap();
    let backup = BackupId::from_bytes([7; 16]);
    let named = |sign: char| format!("TO {sign}backups/{backup}");
    let export = BackupCall::Forward(tenant, NodeId(1), BackupRequest::Export { backup });
    t.check("back_up_data", call(export), &[&named('=')]).await;
    t.check("back_up_configuration", call(BackupCall::ReadCredentials(tenant, CredentialsAfter::Live(None))), &["TO =backups"]).await;
    // It would read a tenant without an entry.
    call(BackupCall::Forward(tenant, NodeId(1), BackupRequest::ExportSmall)).refused(422, "validation_failed").await;
    let saved = serde_json::from_value(call(BackupCall::ReadTenant(tenant)).expect(200).await.json()).unwrap();
    let begin = BackupCall::Begin(Box::new(Restore { backup, scope: RestoreScope::TenantData, tenant: saved }), NodeId(1));
    let attempt = t.check("begin_restore", call(begin.clone()), &[&named('+')]).await.json();
    t.check("begin_restore", call(begin), &[]).await;
    let finish = BackupCall::Finish(serde_json::from_value(attempt).unwrap());
    t.check("finish_restore", call(finish.clone()), &[&named('+')]).await;
    t.check("finish_restore", call(finish), &[]).await;
}

#[rustfmt::skip]
async fn unknown_tenants_and_deletions(t: &mut Trial<'_>) {
    let [first, second] = [1, 2].map(|byte| TenantId::from_bytes([byte; 16]));
    let head = t.rig.get(&format!("{P}/config-revisions")).expect(200).await.number("/revision");
    report(t.rig, 1, 1, unknown(first, head)).await;
    report(t.rig, 1, 2, unknown(second, head)).await;
    t.write("delete_unknown_tenant", &format!("{P}/unknown-tenants/{first}"), NONE, &[&format!("P =unknown-tenants/{first}")]).await;
    let adopt = json!({"slug": "found", "plan": "free"});
    t.write("adopt_unknown_tenant", &format!("{P}/unknown-tenants/{second}/adopt"), adopt, &["T +tenants/found"]).await;
    t.write("allow_empty_config", &format!("{P}/config-revisions/allow-empty"), NONE, &["P ~config-revisions"]).await;
    t.write("delete_tenant", T, NONE, &["TO -tenants/acme"]).await;
    t.write("release_slug", &format!("{P}/reserved-slugs/acme"), NONE, &["O -reserved-slugs/acme"]).await;
    t.write("delete_organization", O, NONE, &["O -organizations/corp"]).await;
}

/// Responds as a node that has the client `pump-1`, and does all that it is told.
fn member_of_a_cluster() -> impl Fn(&NodeRequest) -> NodeResponse + Send + Sync {
    let about_clients = answer_from(vec![connected("pump-1")]);
    move |request| match request.kind {
        NodeRequestKind::Backlog { .. } => NodeResponse::Backlog(Backlog::default()),
        NodeRequestKind::Cluster { .. } => NodeResponse::Cluster { status: NONE },
        NodeRequestKind::Stored { ref request } => crate::stored::respond(request),
        NodeRequestKind::Publish(_) | NodeRequestKind::WriteRetained(_) => {
            NodeResponse::Published {
                results: Ok(vec![Ok(tessera_tenancy::PublishOutcome::Accepted)]),
            }
        }
        NodeRequestKind::Backup { .. } => NodeResponse::Backup {
            response: BackupResponse::Done,
        },
        NodeRequestKind::Events { ref request } => NodeResponse::Events {
            response: match request {
                EventRequest::TestWebhook { .. } => EventResponse::Attempt(WebhookAttempt {
                    at_ms: 0,
                    events: 1,
                    status: Some(204),
                    ..WebhookAttempt::default()
                }),
                _ => EventResponse::Done,
            },
        },
        _ => about_clients(request),
    }
}
