//! The filters of the lists of credentials and clients.

use serde_json::{Value, json};
use tessera_store::credential_search::EXAMINED_MAX;
use tessera_tenancy::{ClientPage, ClientState, NodeRequest, NodeRequestKind, NodeResponse};

use crate::clients::{AnsweringNode, answer_from, connected, offline};
use crate::rig::Rig;

const CREDENTIALS: &str = "/v1/tenants/acme/credentials";
const CLIENTS: &str = "/v1/tenants/acme/clients";
const HASH: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

/// One member of each item, page by page.
async fn pages(rig: &Rig, path: &str, member: &str) -> Vec<Vec<String>> {
    let (mut pages, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = rig.get(&format!("{path}{cursor}")).expect(200).await.json();
        let items = page["data"].as_array().unwrap().iter();
        let texts = items.map(|item| item[member].as_str().unwrap().to_owned());
        pages.push(texts.collect());
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return pages,
        }
    }
}

async fn usernames(rig: &Rig, query: &str) -> Vec<String> {
    let path = format!("{CREDENTIALS}?limit=2&{query}");
    pages(rig, &path, "username").await.concat()
}

/// Returns their ids.
async fn import(rig: &Rig, tenant: &str, credentials: &[(&str, Value)]) -> Vec<String> {
    let one = |(name, labels): &(&str, Value)| json!({"username": name, "password_hash": HASH, "labels": labels});
    let body = json!({"credentials": credentials.iter().map(one).collect::<Vec<_>>()});
    let path = format!("/v1/tenants/{tenant}/credentials/import");
    let done = rig.post(&path, &body).expect(200).await;
    let ids = (0..credentials.len()).map(|at| done.field(&format!("/results/{at}/id")));
    ids.collect()
}

#[tokio::test]
async fn credentials_are_found_by_name_prefix_and_label() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.tenant("other").await;
    import(&rig, "other", &[("pump-0", json!({"site": "north"}))]).await;
    let last = "pump\u{10ffff}";
    let all = [
        ("p%", json!({"site": ""})),
        ("pump", Value::Null),
        ("pump-1", json!({"site": "north"})),
        ("pump-2", json!({"site": "south"})),
        (last, json!({"site": "north", "rule": "a=b"})),
        ("pumq", json!({"site": "north"})),
    ];
    import(&rig, "acme", &all).await;
    let cases: [(&str, &[&str]); 11] = [
        ("prefix=", &all.each_ref().map(|(name, _)| *name)),
        ("prefix=pump", &["pump", "pump-1", "pump-2", last]),
        ("prefix=p%25", &["p%"]),
        ("username=pump", &["pump"]),
        ("username=pump-1&prefix=pump", &["pump-1"]),
        ("username=pump&prefix=pump-", &[]),
        ("label=site", &["p%", "pump-1", "pump-2", last, "pumq"]),
        ("label=site=", &["p%"]),
        ("label=site=north", &["pump-1", last, "pumq"]),
        ("label=site=north&prefix=pump-", &["pump-1"]),
        ("label=rule=a=b", &[last]),
    ];
    for (query, expected) in cases {
        assert_eq!(usernames(&rig, query).await, expected, "{query}");
    }
    let long = format!("prefix={}", "p".repeat(257));
    for wrong in [
        "username=",
        "username=%00",
        "prefix=%00",
        &long,
        "label=A",
        "label=a=%00",
        "online=yes",
    ] {
        let call = rig.get(&format!("{CREDENTIALS}?{wrong}"));
        let detail = call
            .refused(400, "invalid_parameter")
            .await
            .field("/detail");
        assert!(
            detail.contains(wrong.split('=').next().unwrap()),
            "{detail}"
        );
    }
    let first = rig.get(&format!("{CREDENTIALS}?limit=1&label=site"));
    let cursor = first.expect(200).await.field("/next_cursor");
    let other_filter = rig.get(&format!("{CREDENTIALS}?label=rule&cursor={cursor}"));
    other_filter.refused(400, "invalid_cursor").await;
}

#[tokio::test]
async fn a_search_examines_a_bounded_number_for_each_page() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let fill = sqlx::query(
        "insert into credentials (tenant_id, credential_id, username, labels)
        select tenant_id, decode(md5(n::text), 'hex'), 'u' || lpad(n::text, 5, '0'),
            case when n = $1 then '{\"edge\": \"\"}' when n > $1 then '{\"late\": \"\"}' else '{}' end::jsonb
        from tenants, generate_series(1, $1 + 1) n",
    );
    let fill = fill.bind(i64::from(EXAMINED_MAX));
    fill.execute(&mut rig.database.owner().await).await.unwrap();
    let cases: [(&str, [&[&str]; 2]); 2] =
        [("edge", [&["u05000"], &[]]), ("late", [&[], &["u05001"]])];
    for (label, expected) in cases {
        let path = format!("{CREDENTIALS}?label={label}");
        assert_eq!(pages(&rig, &path, "username").await, expected);
    }
    // Of these 1,000 none is online: two pages examine 400 each, and the last one the rest.
    let _node = AnsweringNode::without_clients(&rig).await;
    let path = format!("{CREDENTIALS}?online=true&prefix=u01");
    let found = pages(&rig, &path, "username").await;
    assert_eq!((found.len(), found.concat().len()), (3, 0));
}

#[tokio::test]
async fn a_credential_is_online_if_any_node_has_a_connection_with_it() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let all = ["a", "b", "c", "d", "e"].map(|name| (name, Value::Null));
    let ids = import(&rig, "acme", &all).await;
    let having = |own: &[String]| {
        let own = own.to_vec();
        move |request: &NodeRequest| {
            let NodeRequestKind::ConnectedCredentials { mut credentials } = request.kind.clone()
            else {
                return NodeResponse::Unavailable;
            };
            credentials.retain(|id| own.contains(&id.to_string()));
            NodeResponse::ConnectedCredentials { credentials }
        }
    };
    let _one = AnsweringNode::start(&rig, 1, having(&ids[1..3])).await;
    let _other = AnsweringNode::start(&rig, 2, having(&ids[2..4])).await;
    assert_eq!(usernames(&rig, "online=true").await, ["b", "c", "d"]);
    assert_eq!(usernames(&rig, "online=false").await, ["a", "e"]);
    assert_eq!(usernames(&rig, "online=true&prefix=c").await, ["c"]);

    let path = format!("{CREDENTIALS}?online=false");
    let _unable = AnsweringNode::start(&rig, 3, |_| NodeResponse::Unavailable).await;
    rig.get(&path).refused(503, "nodes_unavailable").await;
    assert_eq!(usernames(&rig, "prefix=a").await, ["a"]);
}

#[tokio::test]
async fn the_clients_that_nodes_find_are_one_list() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let backend = ClientState {
        username: Some("backend".to_owned()),
        ..connected("p3")
    };
    let one = answer_from(vec![offline("a"), connected("p1"), offline("p2"), backend]);
    let _one = AnsweringNode::start(&rig, 1, one).await;
    // For its first page, this node stops looking before it has found a client.
    let other = answer_from(vec![offline("a"), offline("p2"), connected("p10")]);
    let other = move |request: &NodeRequest| match request.kind {
        NodeRequestKind::FindClients { after: None, .. } => NodeResponse::Clients(ClientPage {
            clients: Vec::new(),
            more: true,
            examined_until: Some("0".to_owned()),
        }),
        _ => other(request),
    };
    let _other = AnsweringNode::start(&rig, 2, other).await;
    let cases: [(&str, &[&str]); 4] = [
        ("online=true", &["p1", "p3", "p10"]),
        ("online=false", &["a", "p2"]),
        ("prefix=p1", &["p1", "p10"]),
        ("username=backend&online=true&prefix=p", &["p3"]),
    ];
    for (query, expected) in cases {
        let found = pages(&rig, &format!("{CLIENTS}?limit=2&{query}"), "client_id").await;
        assert!(found[0].is_empty(), "{query}");
        assert_eq!(found.concat(), expected, "{query}");
    }
}

#[tokio::test]
async fn organizations_and_users_are_found_by_a_part_of_their_names() {
    let rig = Rig::start().await;
    for (slug, name) in [
        ("north", "Polar 100%"),
        ("south", "Antipole"),
        ("west", "Sunset"),
    ] {
        rig.post("/v1/organizations", &json!({"slug": slug, "name": name}))
            .expect(201)
            .await;
    }
    let ada = rig.user("ada@example.com").await;
    rig.user("bob@example.org").await;
    let rename = rig.call(reqwest::Method::PATCH, "/v1/me").by(&ada.cookie);
    rename.json(&json!({"name": "Lovelace"})).expect(200).await;
    for (list, member, text, expected) in [
        ("organizations", "slug", "TH", "north south"),
        ("organizations", "slug", "pol", "north south"),
        ("organizations", "slug", "%25", "north"),
        ("organizations", "slug", "", "north south west"),
        ("platform/users", "email", "loveL", "ada@example.com"),
        ("platform/users", "email", ".ORG", "bob@example.org"),
        ("platform/users", "email", "_", ""),
    ] {
        let page = rig
            .get(&format!("/v1/{list}?q={text}"))
            .expect(200)
            .await
            .json();
        let found: Vec<_> = page["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| row[member].as_str().unwrap())
            .collect();
        assert_eq!(found.join(" "), expected, "{list}?q={text}");
    }
    let first = rig.get("/v1/organizations?q=th&limit=1").expect(200).await;
    let next = |text| {
        rig.get(&format!(
            "/v1/organizations?q={text}&cursor={}",
            first.field("/next_cursor")
        ))
    };
    assert_eq!(next("th").expect(200).await.field("/data/0/slug"), "south");
    next("we").refused(400, "invalid_cursor").await;
    for text in ["%00".to_owned(), "a".repeat(255)] {
        rig.get(&format!("/v1/platform/users?q={text}"))
            .refused(400, "invalid_parameter")
            .await;
    }
    let own = rig
        .call(reqwest::Method::GET, "/v1/organizations?q=th")
        .by(&ada.cookie);
    assert_eq!(own.expect(200).await.json()["data"], json!([]));
}
