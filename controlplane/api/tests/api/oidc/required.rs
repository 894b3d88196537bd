//! Memberships that need the identity provider of their organization.

use reqwest::Method;
use serde_json::json;

use super::{PROVIDERS, Setup, get};
use crate::browser_sign_in::Program;
use crate::mail::send_to;
use crate::mailbox::Mailbox;
use crate::people_rig::PASSWORD;
use crate::rig::{Call, Rig};

const ACME: &str = "/v1/organizations/acme";
const UNMET: &str = "sign_in_requirement_unmet";

fn require(rig: &Rig, caller: &str, required: bool) -> Call {
    rig.call(Method::PUT, &format!("{ACME}/single-sign-on"))
        .by(caller)
        .json(&json!({"required": required}))
}

async fn bind(setup: &Setup) {
    setup
        .put("acme-sso", &json!({"organization": "acme"}))
        .expect(201)
        .await;
}

#[tokio::test]
async fn an_organization_requires_its_provider_and_the_operator_undoes_that() {
    let setup = Setup::start(|_| {}).await;
    let rig = &setup.rig;
    let acme = rig.organization("acme").await;
    rig.tenant_of(&acme, "fleet").await;
    rig.organization("other").await;
    let owner = rig.member("acme", "owner").await;
    rig.add_member("other", &owner, "owner").await;
    let at_home = rig.another_session(&owner.email).await;

    require(rig, &rig.admin, true)
        .refused(409, "provider_needed")
        .await;
    bind(&setup).await;
    require(rig, &owner.cookie, true).refused(403, UNMET).await;
    setup
        .sign_in("acme-sso", "ada", &owner.cookie)
        .await
        .expect(200)
        .await;
    require(rig, &owner.cookie, true).expect(200).await;

    let unbound = setup
        .sign_in("sso", "ada", "")
        .await
        .expect(200)
        .await
        .cookie();
    let stranger = rig.member("other", "owner").await;
    for path in [ACME, "/v1/tenants/fleet", "/v1/tenants/fleet/credentials"] {
        get(rig, path, &at_home).refused(403, UNMET).await;
        get(rig, path, &unbound).refused(403, UNMET).await;
        get(rig, path, &stranger.cookie).expect(404).await;
        get(rig, path, &owner.cookie).expect(200).await;
        get(rig, path, &acme.key).expect(200).await;
    }
    let narrow = setup
        .sign_in("acme-sso", "ada", "")
        .await
        .expect(200)
        .await
        .cookie();
    for approver in [&at_home, &owner.cookie, &narrow] {
        let program = Program::approved_by(rig, approver).await;
        let rights = get(rig, "/v1/me", approver).expect(200).await.json();
        assert_eq!(
            get(rig, "/v1/me", &program).expect(200).await.json(),
            rights
        );
    }
    let tenants = get(rig, "/v1/tenants", &at_home).expect(200).await;
    assert_eq!(tenants.json()["data"], json!([]));
    let me = get(rig, "/v1/me", &at_home).expect(200).await;
    assert_eq!(me.field("/memberships/0/slug"), "other");
    assert_eq!(me.field("/unmet_requirements/0/provider"), "acme-sso");

    require(rig, &at_home, false).refused(403, UNMET).await;
    require(rig, &rig.admin, false).expect(200).await;
    get(rig, ACME, &at_home).expect(200).await;
}

#[tokio::test]
async fn a_password_reset_neither_bypasses_the_provider_nor_breaks_it() {
    let mut mailbox = Mailbox::start().await;
    let setup = Setup::start(send_to(mailbox.url())).await;
    let (rig, email) = (&setup.rig, "unverified@example.com");
    rig.organization("acme").await;
    bind(&setup).await;
    setup
        .sign_in("acme-sso", "unverified", "")
        .await
        .expect(200)
        .await;
    rig.patch(
        &format!("{ACME}/members/{email}"),
        &json!({"role": "admin"}),
    )
    .expect(200)
    .await;

    rig.visit("/v1/login/reset", &json!({"email": email}))
        .expect(202)
        .await;
    let mail = mailbox.next_to(email).await;
    let link = json!({"token": mail.token(), "password": PASSWORD});
    let at_home = rig
        .visit("/v1/login/link", &link)
        .expect(200)
        .await
        .cookie();
    get(rig, ACME, &at_home).refused(403, UNMET).await;
    let at_work = setup
        .sign_in("acme-sso", "unverified", "")
        .await
        .expect(200)
        .await;
    assert_eq!(at_work.field("/memberships/0/role"), "admin");

    rig.delete(&format!("{PROVIDERS}/acme-sso"))
        .expect(204)
        .await;
    get(rig, ACME, &at_home).expect(200).await;
}

#[tokio::test]
async fn a_session_of_the_provider_accepts_invitations_only_to_its_organization() {
    let setup = Setup::start(|_| {}).await;
    let (rig, mut links) = (&setup.rig, Vec::new());
    for (slug, status) in [("acme", 200), ("other", 401)] {
        rig.organization(slug).await;
        let new = json!({"email": "ada@example.com", "role": "admin"});
        let invited = rig
            .post(&format!("/v1/organizations/{slug}/invitations"), &new)
            .expect(201)
            .await;
        links.push((json!({"token": invited.field("/link/token")}), status));
    }
    bind(&setup).await;
    let ada = setup
        .sign_in("acme-sso", "ada", "")
        .await
        .expect(200)
        .await
        .cookie();
    for (link, status) in links {
        rig.visit("/v1/login/link", &link)
            .header("cookie", &ada)
            .expect(status)
            .await;
    }
    let me = get(rig, "/v1/me", &ada).expect(200).await;
    assert_eq!(me.field("/memberships/0/role"), "admin");
}

#[tokio::test]
async fn the_upgrade_ties_only_members_without_another_way_in_to_the_provider() {
    let before = "
        insert into organizations (organization_id, slug, name) values (decode(md5('acme'), 'hex'), 'acme', 'Acme');
        insert into identity_providers select slug, name, 'https://sso.example.com', 'c', 's', organization_id from organizations;
        insert into users (user_id, email, name, is_email_verified)
            select decode(md5(n), 'hex'), n || '@example.com', n, n = 'invited' from unnest(array['employee', 'invited']) n;
        insert into user_identities select 'https://sso.example.com', name, user_id from users;
        insert into members select organization_id, user_id, 'admin' from organizations, users";
    let rig = Rig::start_upgraded_from(42, before).await;
    for (email, status) in [("employee@example.com", 403), ("invited@example.com", 200)] {
        let session = rig.another_session(email).await;
        get(&rig, ACME, &session).expect(status).await;
    }
}
