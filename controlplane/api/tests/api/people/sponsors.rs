//! What a key or somebody of the staff has handed out ends with them, and is theirs in the audit log.

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::ApiKeyId;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::{NEW_PASSWORD, has_ended, invitation, send, use_link};
use crate::people_rig::User;
use crate::rig::{Rig, TestResponse};

const KEYS: &str = "/v1/platform/api-keys";

async fn create(rig: &Rig, caller: &str, path: &str, body: &Value) -> TestResponse {
    send(rig, caller, Method::POST, path, body)
        .expect(201)
        .await
}

async fn account_link(rig: &Rig, caller: &str, user: &User, kind: &str) -> String {
    let path = format!("/v1/platform/users/{}/{kind}-link", user.id);
    send(rig, caller, Method::POST, &path, &json!({}))
        .expect(200)
        .await
        .field("/token")
}

async fn session_as(rig: &Rig, caller: &str, user: &User) -> String {
    let token = account_link(rig, caller, user, "sign-in").await;
    use_link(rig, &token, None).expect(200).await.cookie()
}

/// Has the caller hand out every kind of link and session, also through other accounts. `end` must end them all.
async fn assert_all_ends(rig: &Rig, caller: &str, end: impl Future<Output = TestResponse>) {
    let (owner, colleague) = (
        rig.member("corp", "owner").await,
        rig.platform_user("platform-admin").await,
    );
    let as_colleague = session_as(rig, caller, &colleague).await;
    let as_owner = session_as(rig, &as_colleague, &owner).await;
    let admin = json!({"email": "admin@example.com", "role": "platform-admin"});
    let links = [
        create(rig, caller, "/v1/platform/invitations", &admin)
            .await
            .field("/link/token"),
        invitation(rig, caller, "direct@example.com", "owner").await,
        invitation(rig, &as_owner, "indirect@example.com", "owner").await,
        account_link(rig, caller, &owner, "reset").await,
        account_link(rig, caller, &owner, "sign-in").await,
    ];
    let own = invitation(rig, &owner.cookie, "own@example.com", "viewer").await;
    end.await;
    for token in links {
        use_link(rig, &token, Some(NEW_PASSWORD))
            .refused(410, "link_expired")
            .await;
    }
    assert!(has_ended(rig, &as_colleague).await && has_ended(rig, &as_owner).await);
    assert!(!has_ended(rig, &owner.cookie).await);
    rig.visit("/v1/login/link/describe", &json!({"token": own}))
        .expect(200)
        .await;
}

#[tokio::test]
async fn links_and_sessions_end_with_their_key_but_its_successor_and_credentials_stay() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let body = json!({"name": "deploy", "role": "platform-admin"});
    let key = create(&rig, &rig.admin, KEYS, &body).await;
    let (secret, credentials) = (key.field("/secret"), "/v1/tenants/acme/credentials");
    let successor = create(&rig, &secret, KEYS, &body).await.field("/secret");
    create(&rig, &secret, credentials, &json!({"username": "pump"})).await;
    assert_all_ends(
        &rig,
        &secret,
        rig.delete(key.header("location")).expect(204),
    )
    .await;
    rig.call(Method::GET, &format!("{credentials}/pump"))
        .by(&successor)
        .expect(200)
        .await;
}

#[tokio::test]
async fn links_and_sessions_end_when_staff_are_demoted_blocked_or_deleted() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    for change in [
        json!({"platform_role": "platform-viewer"}),
        json!({"blocked": true}),
    ] {
        let staff = rig.platform_user("platform-admin").await;
        let end = rig.patch(&format!("/v1/platform/users/{}", staff.id), &change);
        assert_all_ends(&rig, &staff.cookie, end.expect(200)).await;
    }
    let staff = rig.platform_user("platform-admin").await;
    let end = rig.call(Method::DELETE, "/v1/me").by(&staff.cookie);
    assert_all_ends(&rig, &staff.cookie, end.expect(204)).await;
}

#[tokio::test]
async fn an_invitation_expires_with_its_key() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let end = (OffsetDateTime::now_utc() + Duration::DAY)
        .format(&Rfc3339)
        .unwrap();
    let body = json!({"name": "for a day", "role": "platform-admin", "expires_at": end});
    let key = create(&rig, &rig.admin, KEYS, &body).await;
    invitation(&rig, &key.field("/secret"), "ada@example.com", "owner").await;
    let open = rig
        .get("/v1/organizations/corp/invitations")
        .expect(200)
        .await;
    assert_eq!(open.field("/data/0/expires_at"), key.field("/expires_at"));
}

#[tokio::test]
async fn staff_who_use_a_sign_in_link_are_staff_in_the_audit_log() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let (owner, staff) = (
        rig.member("corp", "owner").await,
        rig.platform_user("platform-admin").await,
    );
    let cookie = session_as(&rig, &staff.cookie, &owner).await;
    let body = json!({"name": "support", "role": "tenant-viewer"});
    let key = create(&rig, &cookie, "/v1/tenants/acme/api-keys", &body).await;
    assert_eq!(key.field("/created_by"), staff.id);

    let log = "/v1/organizations/corp/audit-log";
    let for_owner = rig
        .call(Method::GET, log)
        .by(&owner.cookie)
        .expect(200)
        .await
        .json();
    let for_staff = rig.get(log).expect(200).await.json();
    for (at, operation) in ["create_api_key", "sign_in_as_member"]
        .into_iter()
        .enumerate()
    {
        let entry = &for_owner["data"][at];
        assert_eq!(entry["operation"], operation);
        assert_eq!(
            entry["actor"],
            json!({"type": "platform", "id": null, "name": null})
        );
        assert!(entry["address"].is_null());
        let name = format!("{} as {}", staff.email, owner.email);
        assert_eq!(
            for_staff["data"][at]["actor"],
            json!({"type": "user", "id": staff.id, "name": name})
        );
    }
    let of_owner = rig.get(&format!("/v1/platform/audit-log?actor={}", owner.id));
    assert_eq!(of_owner.expect(200).await.json()["data"], json!([]));
}

#[tokio::test]
async fn the_upgrade_finds_the_keys_of_open_invitations() {
    let (kept, gone) = (
        ApiKeyId::from_bytes([0xa7; 16]),
        ApiKeyId::from_bytes([2; 16]),
    );
    let rows = format!(
        "insert into api_keys (api_key_id, name, role, key_id, digest)
            values (decode(repeat('a7', 16), 'hex'), 'kept', 'platform-admin', '00000000', sha256(''));
        insert into links (link_id, key_id, digest, purpose, email, is_mailed, role, is_from_platform, expires_at)
            select decode(md5(id), 'hex'), id, sha256(''), 'invitation', id || '@example.com', false, 'platform-admin', true,
                now() + interval '1 day' from unnest(array['{kept}', '{gone}']) id;
        insert into audit_entries (actor, is_staff, operation, resource)
            select key_id, true, 'create_platform_invitation', 'invitations/' || email from links"
    );
    let rig = Rig::start_upgraded_from(42, rows.leak()).await;
    let open = rig.get("/v1/platform/invitations").expect(200).await.text;
    assert!(open.contains(&kept.to_string()) && !open.contains(&gone.to_string()));
    rig.execute("delete from api_keys where name = 'kept'")
        .await;
    assert_eq!(
        rig.get("/v1/platform/invitations").expect(200).await.json()["data"],
        json!([])
    );
}
