//! The operator names the product and its links. Anybody reads them, and mail uses them.

use reqwest::Method;
use serde_json::{Value, json};

use crate::mailbox::Mailbox;
use crate::rig::{Rig, mail_options};

const PATH: &str = "/v1/platform/branding";

#[tokio::test]
async fn anybody_reads_what_the_operator_has_set() {
    let rig = Rig::start().await;
    let first = rig.call(Method::GET, "/v1/branding").expect(200).await;
    assert_eq!(first.field("/product_name"), "Tessera");
    let body = json!({
        "product_name": "Acme Cloud",
        "documentation_url": "https://example.com/docs",
        "support_url": "mailto:help@example.com",
        "terms_url": "https://example.com/legal#terms",
        "privacy_url": "https://example.com/legal#privacy",
    });
    for status in [200, 412] {
        let put = rig
            .put(PATH, &body)
            .header("if-match", first.header("etag"));
        put.expect(status).await;
    }
    let read = rig.call(Method::GET, "/v1/branding").expect(200).await;
    for (name, value) in body.as_object().unwrap() {
        assert_eq!(&read.json()[name], value);
    }
    let bare = rig
        .put(PATH, &json!({"product_name": "Acme"}))
        .expect(200)
        .await;
    assert_eq!(bare.json()["terms_url"], Value::Null);
}

#[tokio::test]
async fn a_name_is_one_line_and_a_link_runs_no_code() {
    let rig = Rig::start().await;
    let long = format!("https://example.com/{}", "a".repeat(1_024));
    for (member, text) in [
        ("product_name", " "),
        ("product_name", "Acme\r\nBcc: eve@example.com"),
        ("documentation_url", "javascript:alert(1)"),
        ("support_url", "example.com"),
        ("terms_url", "https://example.com/\"><b>"),
        ("privacy_url", long.as_str()),
    ] {
        let mut body = json!({"product_name": "Acme"});
        body[member] = json!(text);
        let refused = rig.put(PATH, &body).expect(422).await;
        assert_eq!(refused.field("/errors/0/pointer"), format!("/{member}"));
    }
}

#[tokio::test]
async fn mail_has_the_name_and_the_links_and_the_text_of_users_stays_text() {
    let mut mailbox = Mailbox::start().await;
    let mut sending = mail_options(&mailbox);
    "cloud@example.com".clone_into(&mut sending.from);
    let rig = Rig::start_with_options(|options| options.mail = Some(sending)).await;
    let (product, terms) = ("Müller & Co., <IoT>", "https://example.com/?a=1&b=2");
    let branding = json!({"product_name": product, "terms_url": terms});
    rig.put(PATH, &branding).expect(200).await;
    let organization = json!({"slug": "corp", "name": "<a href=\"x\">Corp</a>"});
    rig.post("/v1/organizations", &organization)
        .expect(201)
        .await;
    let owner = rig.member("corp", "owner").await;
    let invite = rig.call(Method::POST, "/v1/organizations/corp/invitations");
    let invitation = json!({"email": "bob@example.com", "role": "viewer"});
    invite.by(&owner.cookie).json(&invitation).expect(201).await;
    rig.execute("update users set name = '<Ada>'").await;
    rig.visit("/v1/login/reset", &json!({"email": owner.email}))
        .expect(202)
        .await;

    for (to, greeting) in [
        ("bob@example.com", "Hello,"),
        (owner.email.as_str(), "Hello &lt;Ada&gt;,"),
    ] {
        let mail = mailbox.next_to(to).await;
        assert_eq!(mail.sender_name, product);
        assert!(mail.subject.ends_with(product), "{mail:?}");
        assert!(mail.text.contains(&format!("Terms: {terms}")), "{mail:?}");
        for part in [greeting, "Müller &amp; Co., &lt;IoT&gt;"] {
            assert!(mail.html.contains(part), "{mail:?}");
        }
        let anchors = mail.html.split("<a href=\"").skip(1);
        let targets: Vec<&str> = anchors.filter_map(|rest| rest.split('"').next()).collect();
        let button = format!(
            "https://cloud.example.com/console/link#token={}",
            mail.token()
        );
        assert_eq!(targets, [button, terms.replace('&', "&amp;")]);
        assert!(!format!("{mail:?}").contains("Tessera"), "{mail:?}");
    }
}
