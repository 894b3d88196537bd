//! Who may give which role, and the bounds of members and invitations.

use reqwest::Method;
use serde_json::json;

use super::{at_once, invitation, invite, send, sql, use_link};
use crate::people_rig::{PASSWORD, User};
use crate::rig::{Call, Rig};

fn give(rig: &Rig, caller: &User, member: &User, role: &str) -> Call {
    let path = format!("/v1/organizations/corp/members/{}", member.id);
    send(
        rig,
        &caller.cookie,
        Method::PATCH,
        &path,
        &json!({"role": role}),
    )
}

fn remove(rig: &Rig, caller: &User, member: &User) -> Call {
    let path = format!("/v1/organizations/corp/members/{}", member.email);
    rig.call(Method::DELETE, &path).by(&caller.cookie)
}

#[tokio::test]
async fn nobody_gives_or_takes_more_than_they_have() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let rival = rig.organization("rival").await;
    let (owner, admin) = (
        rig.member("corp", "owner").await,
        rig.member("corp", "admin").await,
    );
    let (developer, stranger) = (
        rig.member("corp", "developer").await,
        rig.member("rival", "owner").await,
    );
    let of_owner = invite(&rig, &owner.cookie, "eve@example.com", "owner")
        .expect(201)
        .await;
    for call in [
        give(&rig, &admin, &admin, "owner"),
        give(&rig, &admin, &owner, "admin"),
        remove(&rig, &admin, &owner),
        invite(&rig, &admin.cookie, "bob@example.com", "owner"),
        invite(&rig, &admin.cookie, "eve@example.com", "viewer"),
        rig.call(Method::DELETE, of_owner.header("location"))
            .by(&admin.cookie),
        give(&rig, &developer, &developer, "viewer"),
        remove(&rig, &developer, &admin),
    ] {
        call.refused(403, "forbidden").await;
    }
    let through_rival = format!(
        "/v1/organizations/{}/invitations/{}",
        rival.id,
        of_owner.field("/id")
    );
    for call in [
        give(&rig, &owner, &stranger, "viewer"),
        remove(&rig, &stranger, &owner),
        rig.call(Method::DELETE, &through_rival)
            .by(&stranger.cookie),
        rig.get(&format!(
            "/v1/platform/invitations/{}",
            of_owner.field("/id")
        )),
    ] {
        call.refused(404, "not_found").await;
    }
    invite(&rig, &owner.cookie, &admin.email, "viewer")
        .refused(409, "email_taken")
        .await;

    // Roles are read with each request, and an invitation lasts only while its inviter could make it.
    let of_admin = invitation(&rig, &admin.cookie, "bob@example.com", "admin").await;
    assert_eq!(
        give(&rig, &admin, &developer, "admin")
            .expect(200)
            .await
            .field("/role"),
        "admin"
    );
    let of_developer = invitation(&rig, &developer.cookie, "carl@example.com", "admin").await;
    give(&rig, &developer, &admin, "viewer").expect(200).await;
    remove(&rig, &owner, &developer).expect(204).await;
    for token in [of_admin, of_developer] {
        use_link(&rig, &token, Some(PASSWORD))
            .refused(410, "link_expired")
            .await;
    }
    remove(&rig, &admin, &admin).expect(204).await;
    for former in [&admin, &developer] {
        rig.call(Method::GET, "/v1/organizations/corp")
            .by(&former.cookie)
            .refused(404, "not_found")
            .await;
    }
    rig.call(Method::DELETE, of_owner.header("location"))
        .by(&owner.cookie)
        .expect(204)
        .await;
    use_link(&rig, &of_owner.field("/link/token"), Some(PASSWORD))
        .refused(410, "link_expired")
        .await;
}

#[tokio::test]
async fn the_last_owner_stays_also_if_all_owners_go_at_once() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let first = rig.member("corp", "owner").await;
    give(&rig, &first, &first, "admin")
        .refused(409, "last_owner")
        .await;
    remove(&rig, &first, &first)
        .refused(409, "last_owner")
        .await;
    rig.delete(&format!("/v1/organizations/corp/members/{}", first.id))
        .refused(409, "last_owner")
        .await;

    let (second, third) = (
        rig.member("corp", "owner").await,
        rig.member("corp", "owner").await,
    );
    let going = [
        remove(&rig, &first, &first),
        remove(&rig, &second, &second),
        rig.call(Method::DELETE, "/v1/me").by(&third.cookie),
    ];
    assert_eq!(at_once(going).await, [204, 204, 409]);
    let left = rig.get("/v1/organizations/corp/members").expect(200).await;
    assert_eq!(left.json()["data"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn the_bounds_of_members_and_invitations_are_exact() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let owner = rig.member("corp", "owner").await;
    let limits = json!({"tenants": null, "members": 2, "plans": []});
    rig.put("/v1/platform/organizations/corp/limits", &limits)
        .expect(200)
        .await;
    let fill = "insert into links (link_id, key_id, digest, purpose, email, is_mailed, organization_id, role, expires_at)
        select substr(sha256(int4send(n)), 1, 16), n, sha256(''), 'invitation', n || '@example.com', false, organization_id,
            'viewer', now() + interval '1 day'
        from organizations, generate_series(1, 98) n";
    sql(&rig, fill).await;
    let inviting = ["a@example.com", "b@example.com", "c@example.com"]
        .map(|email| invite(&rig, &owner.cookie, email, "viewer"));
    assert_eq!(at_once(inviting).await, [201, 201, 403]);
    invite(&rig, &owner.cookie, "d@example.com", "viewer")
        .refused(403, "quota_exceeded")
        .await;

    // A new invitation of an address replaces the open one.
    let mut joining = Vec::new();
    for email in ["1@example.com", "2@example.com", "3@example.com"] {
        let (user, token) = (
            rig.user(email).await,
            invitation(&rig, &owner.cookie, email, "admin").await,
        );
        joining.push(use_link(&rig, &token, None).header("cookie", &user.cookie));
    }
    assert_eq!(at_once(joining).await, [200, 403, 403]);
    let page = rig
        .get("/v1/organizations/corp/invitations?limit=60")
        .expect(200)
        .await;
    let rest = rig
        .get(&format!(
            "/v1/organizations/corp/invitations?cursor={}",
            page.field("/next_cursor")
        ))
        .expect(200)
        .await;
    assert_eq!(
        rest.json()["data"].as_array().unwrap().len(),
        99 - 60,
        "a refusal uses no link up"
    );
    let refused = invite(&rig, &owner.cookie, "d@example.com", "viewer")
        .refused(403, "quota_exceeded")
        .await;
    assert!(refused.field("/detail").contains("2 members"));

    // The limit does not bind the platform. The bound of a user's organizations does.
    let busy = rig.user("busy@example.com").await;
    let fill = "insert into organizations (organization_id, slug, name)
            select substr(sha256(int4send(n)), 1, 16), 'o' || n, '' from generate_series(1, 100) n;
        insert into members (organization_id, user_id, role) select organization_id, user_id, 'viewer'
            from organizations, users where slug <> 'corp' and email = 'busy@example.com'";
    sql(&rig, fill).await;
    let token = invitation(&rig, &rig.admin, &busy.email, "viewer").await;
    let join = || use_link(&rig, &token, None).header("cookie", &busy.cookie);
    join().refused(403, "quota_exceeded").await;
    rig.call(
        Method::DELETE,
        "/v1/organizations/o1/members/busy@example.com",
    )
    .by(&busy.cookie)
    .expect(204)
    .await;
    join().expect(200).await;
}
