//! The operator deletes a user, and a former member comes back as a customer.

use reqwest::Method;
use serde_json::json;

use super::{NEW_PASSWORD, has_ended, invitation, use_link};
use crate::mail::start_with_mailbox;
use crate::oidc::Setup;
use crate::people_rig::User;
use crate::rig::Rig;

#[tokio::test]
async fn a_deleted_user_leaves_no_way_in_and_no_organization_without_an_owner() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let (owner, invited) = (
        rig.member("corp", "owner").await,
        rig.user("ada@example.com").await,
    );
    let made = invitation(&rig, &owner.cookie, "bob@example.com", "owner").await;
    let got = invitation(&rig, &rig.admin, &invited.email, "admin").await;
    rig.delete(&path_of(&owner))
        .refused(409, "last_owner")
        .await;
    rig.member("corp", "owner").await;
    for (user, token) in [(owner, made), (invited, got)] {
        rig.delete(&path_of(&user)).expect(204).await;
        rig.delete(&path_of(&user)).refused(404, "not_found").await;
        assert!(has_ended(&rig, &user.cookie).await);
        use_link(&rig, &token, Some(NEW_PASSWORD))
            .refused(410, "link_expired")
            .await;
    }
}

#[tokio::test]
async fn a_narrow_key_neither_deletes_staff_nor_resets_a_factor() {
    let rig = Rig::start().await;
    let key = json!({"name": "support", "role": "platform-admin", "scopes": ["users:write"]});
    let key = rig
        .post("/v1/platform/api-keys", &key)
        .expect(201)
        .await
        .field("/secret");
    let staff = path_of(&rig.platform_user("platform-admin").await);
    for path in [format!("{staff}/second-factor"), staff] {
        rig.call(Method::DELETE, &path)
            .by(&key)
            .refused(403, "forbidden")
            .await;
    }
}

#[tokio::test]
async fn a_former_member_signs_up_once_and_keeps_the_second_factor() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    rig.put("/v1/platform/sign-up", &json!({"enabled": true}))
        .expect(200)
        .await;
    rig.organization("corp").await;
    let ada = rig.member("corp", "admin").await;
    let factor = rig.enrol(&ada.cookie).await;
    mailbox.next_to(&ada.email).await;
    rig.delete(&format!("/v1/organizations/corp/members/{}", ada.id))
        .expect(204)
        .await;
    for _ in 0..2 {
        rig.visit(
            "/v1/sign-up",
            &json!({"email": ada.email, "organization": "Own"}),
        )
        .expect(202)
        .await;
    }
    let (first, second) = (
        mailbox.next_to(&ada.email).await,
        mailbox.next_to(&ada.email).await,
    );
    let described = rig
        .visit("/v1/login/link/describe", &json!({"token": first.token()}))
        .expect(200)
        .await;
    assert_eq!(described.field("/needs"), "new_password");
    use_link(&rig, first.token(), Some(NEW_PASSWORD))
        .refused(401, "second_factor_needed")
        .await;
    let body = json!({"token": first.token(), "password": NEW_PASSWORD, "second_factor_code": factor.recovery_codes[0]});
    let me = rig.visit("/v1/login/link", &body).expect(200).await;
    assert_eq!(
        ["/id", "/memberships/0/slug", "/memberships/0/role"].map(|member| me.field(member)),
        [ada.id.as_str(), "own", "owner"]
    );
    assert!(has_ended(&rig, &ada.cookie).await);
    use_link(&rig, second.token(), Some(NEW_PASSWORD))
        .refused(409, "email_taken")
        .await;
}

#[tokio::test]
async fn a_former_member_signs_up_through_a_provider_while_sign_up_is_open() {
    let setup = Setup::start(|_| {}).await;
    let ada = setup.rig.user("ada@example.com").await;
    setup
        .sign_in("sso", "ada", &ada.cookie)
        .await
        .expect(200)
        .await;
    for (is_open, memberships) in [(false, 0), (true, 1), (true, 1)] {
        setup
            .rig
            .put("/v1/platform/sign-up", &json!({"enabled": is_open}))
            .expect(200)
            .await;
        let me = setup.sign_in("sso", "ada", "").await.expect(200).await;
        assert_eq!(
            me.json()["memberships"].as_array().unwrap().len(),
            memberships
        );
    }
}

fn path_of(user: &User) -> String {
    format!("/v1/platform/users/{}", user.email)
}
