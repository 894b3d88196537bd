//! The client against a scripted HTTP server over a real socket.

use std::time::Duration;

use tessera_api_types::{ErrorCode, EventWebhookPut, NewTenant, OverridesPatch, TenantChange};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use crate::rest::untyped::UntypedRequest;
use crate::rest::{Client, Error, RetryPolicy, Wait};

/// Answers one request per connection, in order, and returns the requests as they came.
async fn serve(answers: Vec<String>) -> (Client, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let retry = RetryPolicy {
        pause_first: Duration::from_millis(1),
        ..RetryPolicy::default()
    };
    let client = Client::builder(address)
        .api_key("tsk_secret")
        .retry(retry)
        .build()
        .unwrap();
    let served = tokio::spawn(async move {
        let mut requests = Vec::new();
        for answer in answers {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            while !is_whole(&request) {
                stream.read_buf(&mut request).await.unwrap();
            }
            requests.push(String::from_utf8(request).unwrap());
            stream.write_all(answer.as_bytes()).await.unwrap();
        }
        requests
    });
    (client, served)
}

fn is_whole(request: &[u8]) -> bool {
    let text = String::from_utf8_lossy(request).to_lowercase();
    let Some((head, body)) = text.split_once("\r\n\r\n") else {
        return false;
    };
    let length = head
        .lines()
        .find_map(|line| line.strip_prefix("content-length: "));
    body.len() >= length.map_or(0, |length| length.parse().unwrap())
}

fn answer(status: u16, headers: &str, body: &str) -> String {
    let length = body.len();
    format!(
        "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {length}\r\n{headers}\r\n{body}"
    )
}

fn problem(code: ErrorCode, more: &str) -> String {
    let (status, code) = (code.status(), code.as_str());
    let body = format!(
        r#"{{"type":"/errors/{code}","title":"T","status":{status},"detail":"because",
            "instance":"/","code":"{code}","request_id":"req_1"{more}}}"#
    );
    answer(status, "content-type: application/problem+json\r\n", &body)
}

const TENANT: &str = r#"{"id":"ten_00000000000000000000000000","slug":"acme","status":"active",
    "plan":"free","organization":null,"labels":{},"revision":1,"config_revision":7,
    "created_at":"2026-01-01T00:00:00Z","updated_at":"2026-01-01T00:00:00Z","from_the_future":1}"#;

fn create() -> NewTenant {
    NewTenant::new("acme", "free")
}

fn header<'r>(request: &'r str, name: &str) -> &'r str {
    request
        .lines()
        .find_map(|line| line.strip_prefix(name))
        .unwrap_or_else(|| panic!("{request}"))
}

#[tokio::test]
async fn a_create_is_repeated_with_the_same_idempotency_key() {
    let unavailable = problem(ErrorCode::Overloaded, "");
    let internal = problem(ErrorCode::Internal, "");
    let created = answer(201, "etag: \"r1\"\r\n", TENANT);
    let (client, served) = serve(vec![unavailable, internal, created]).await;
    let tenant = client
        .api()
        .create_tenant(&create())
        .wait(Wait::Applied)
        .await
        .unwrap();
    assert_eq!(
        (tenant.slug.as_str(), tenant.etag.as_str()),
        ("acme", "\"r1\"")
    );
    let requests = served.await.unwrap();
    assert!(
        requests[0].starts_with("POST /v1/tenants?wait=applied HTTP/1.1\r\n"),
        "{requests:?}"
    );
    assert_eq!(header(&requests[0], "authorization: "), "Bearer tsk_secret");
    let keys: Vec<&str> = requests
        .iter()
        .map(|r| header(r, "idempotency-key: "))
        .collect();
    assert_eq!(keys[0].len(), 32);
    assert!(keys.iter().all(|key| *key == keys[0]), "{keys:?}");
}

#[tokio::test]
async fn a_refusal_keeps_its_code_detail_and_request_id() {
    let (client, _served) = serve(vec![problem(ErrorCode::SlugTaken, "")]).await;
    let error = client.api().create_tenant(&create()).await.unwrap_err();
    assert_eq!(error.code(), Some(ErrorCode::SlugTaken));
    assert_eq!(error.status(), Some(409));
    assert_eq!(error.to_string(), "slug_taken: because (request req_1)");
}

#[tokio::test]
async fn a_conditional_write_sends_its_etag_and_is_not_repeated_blindly() {
    let stale = problem(ErrorCode::StaleRevision, r#","current_etag":"\"r42\"""#);
    let (client, served) = serve(vec![stale]).await;
    let patch = OverridesPatch {
        quotas: std::collections::BTreeMap::new(),
        reason: None,
    };
    let error = client
        .api()
        .patch_quotas("a/b", "\"r41\"", &patch)
        .await
        .unwrap_err();
    assert_eq!(error.current_etag(), Some("\"r42\""));
    let request = served.await.unwrap().remove(0);
    assert!(
        request.starts_with("PATCH /v1/platform/tenants/a%2Fb/quotas HTTP/1.1"),
        "{request}"
    );
    assert_eq!(header(&request, "if-match: "), "\"r41\"");
    assert_eq!(
        header(&request, "content-type: "),
        "application/merge-patch+json"
    );

    // One lost answer: whether it was done is not known, so the caller has to look.
    let (client, served) = serve(vec![String::new()]).await;
    let lost = client
        .api()
        .patch_quotas("a", "\"r41\"", &patch)
        .await
        .unwrap_err();
    assert!(
        matches!(
            lost,
            Error::Transport {
                never_sent: false,
                ..
            }
        ),
        "{lost:?}"
    );
    assert_eq!(served.await.unwrap().len(), 1);
}

#[tokio::test]
async fn a_write_that_may_have_been_done_is_not_repeated_unless_that_is_harmless() {
    // A repetition would get the next answer, or none, and fail with another error.
    let codes = [ErrorCode::StoreUnavailable, ErrorCode::NodesUnavailable];
    let answers = codes.iter().cycle().take(4).map(|code| problem(*code, ""));
    let (client, served) = serve(answers.collect()).await;
    let (api, change) = (client.api(), TenantChange::default());
    let put = EventWebhookPut::default();
    let errors = [
        api.patch_tenant("a", &change)
            .if_match("\"r1\"")
            .await
            .unwrap_err(),
        api.delete_client("a", "c").await.unwrap_err(),
        api.put_event_webhook("a", "w", &put).await.unwrap_err(),
        api.delete_tenant("a").await.unwrap_err(),
    ];
    for (error, code) in errors.iter().zip(codes.iter().cycle()) {
        assert_eq!(error.code(), Some(*code), "{error}");
    }
    assert_eq!(served.await.unwrap().len(), 4);
}

#[tokio::test]
async fn names_that_a_path_cannot_hold_can_go_into_the_query() {
    let expected = [
        "client?client_id=..",
        "client/connection?client_id=.",
        "client/subscription?client_id=c&filter=..",
        "client/subscription?client_id=c&filter=a%2F%2Fb",
        "credential?username=a%2F..%2F..",
        "credential?username=import",
        "clients/a.b%2Fc",
    ];
    let (client, served) = serve(vec![answer(204, "", ""); expected.len()]).await;
    let api = client.api();
    api.delete_client_by_query("t", "..").await.unwrap();
    api.disconnect_client_by_query("t", ".").await.unwrap();
    for filter in ["..", "a//b"] {
        api.delete_subscription_by_query("t", "c", filter)
            .await
            .unwrap();
    }
    for name in ["a/../..", "import"] {
        api.delete_credential_by_query("t", name).await.unwrap();
    }
    api.delete_client("t", "a.b/c").await.unwrap();
    let requests = served.await.unwrap();
    let sent = requests
        .iter()
        .map(|request| request.split(' ').nth(1).unwrap());
    assert_eq!(
        sent.collect::<Vec<_>>(),
        expected.map(|rest| format!("/v1/tenants/t/{rest}"))
    );
}

#[tokio::test]
async fn no_other_name_is_sent_as_a_dot_segment_or_an_empty_one() {
    let (client, _served) = serve(Vec::new()).await;
    for name in ["", ".", "..", "../x", "x\\..", "..;x"] {
        let api = client.api();
        for error in [
            api.delete_client(name, "c").await.unwrap_err(),
            api.delete_api_key("t", name).await.unwrap_err(),
            api.delete_policy("t", name).await.unwrap_err(),
        ] {
            assert!(matches!(error, Error::Options(_)), "{name:?}: {error}");
        }
    }
}

#[tokio::test]
async fn a_list_is_read_page_by_page() {
    let page = |tenants: &str, cursor: &str| {
        answer(
            200,
            "",
            &format!(r#"{{"data":[{tenants}],"next_cursor":{cursor}}}"#),
        )
    };
    let pages = vec![
        page(&format!("{TENANT},{TENANT}"), r#""c+1""#),
        page("", r#""c2""#),
        page(TENANT, "null"),
    ];
    let (client, served) = serve(pages).await;
    let all = client
        .api()
        .list_tenants()
        .page_limit(2)
        .collect(100)
        .await
        .unwrap();
    assert_eq!(all.len(), 3);
    let paths: Vec<String> = served
        .await
        .unwrap()
        .iter()
        .map(|request| request.split(' ').nth(1).unwrap().to_owned())
        .collect();
    let first = "/v1/tenants?limit=2";
    assert_eq!(
        paths,
        [
            first,
            &format!("{first}&cursor=c%2B1"),
            &format!("{first}&cursor=c2")
        ]
    );
}

#[tokio::test]
async fn a_complete_list_asks_again_for_a_page_that_lacks_a_node() {
    let pages = [
        r#"{"data":[1],"next_cursor":null,"nodes_missing":1}"#,
        r#"{"data":[1,2],"next_cursor":null,"nodes_missing":0}"#,
    ];
    let (client, _served) = serve(pages.map(|page| answer(200, "", page)).into()).await;
    let request = UntypedRequest {
        segments: vec!["clients".to_owned()],
        ..UntypedRequest::default()
    };
    let all = request.complete_list(&client).collect(9).await.unwrap();
    assert_eq!(all, [1, 2]);
}

#[tokio::test]
async fn another_service_on_the_port_is_told() {
    let (client, _served) = serve(vec![answer(404, "", "<html>not here</html>")]).await;
    let error = client.api().get_tenant("a").await.unwrap_err();
    assert!(
        matches!(error, Error::UnexpectedAnswer { status: 404, .. }),
        "{error:?}"
    );
}

#[tokio::test]
async fn a_server_that_is_not_there_is_told_in_one_line() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    drop(listener);
    let retry = RetryPolicy {
        attempts_max: 1,
        ..RetryPolicy::default()
    };
    let client = Client::builder(&address).retry(retry).build().unwrap();
    let text = client.api().whoami().await.unwrap_err().to_string();
    let start = format!("no answer from {address}/v1/whoami: Connection refused");
    assert!(text.starts_with(&start), "{text}");
}

#[tokio::test]
async fn a_probe_does_not_wait_until_the_server_is_ready() {
    let busy =
        problem(ErrorCode::StoreUnavailable, "").replacen("\r\n", "\r\nretry-after: 0\r\n", 1);
    let mut answers = vec![busy; 4];
    answers.push(answer(200, "", ""));
    let (other, _served) = serve(answers).await;
    let client = Client::builder(other.address()).build().unwrap();
    assert_eq!(client.is_ready().await.unwrap_err().status(), Some(503));
    client.is_ready().await.unwrap();
}

#[tokio::test]
async fn a_list_of_events_tolerates_known_names_with_other_types() {
    let page = r#"{"next_cursor":null,"data":[{"specversion":"1.0","id":"e1","source":"/","type":"tessera.future.v1",
        "time":"2027-01-01T00:00:00Z","datacontenttype":"application/json","data":{"count":-1,"value":7}}]}"#;
    let (client, _served) = serve(vec![answer(200, "", page)]).await;
    let events = client.api().list_events("acme").collect(9).await.unwrap();
    assert_eq!(
        (events[0].data.count, events[0].data.value),
        (None, Some(7))
    );
}

#[tokio::test]
async fn the_deadline_bounds_a_call_with_all_its_retries() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let client = Client::builder(address)
        .deadline(Duration::from_millis(50))
        .build()
        .unwrap();
    let error = client.api().whoami().await.unwrap_err();
    assert!(error.to_string().ends_with(": timed out"), "{error}");
}

#[test]
fn addresses_of_another_form_are_refused_and_keys_are_not_shown() {
    for address in ["localhost:7880", "https://x?y", "http://x?y", "ftp://x", ""] {
        assert!(Client::builder(address).build().is_err(), "{address}");
    }
    let builder = Client::builder("http://x").api_key("tsk_secret");
    assert!(!format!("{builder:?} {:?}", builder.clone().build().unwrap()).contains("tsk_secret"));
}

#[tokio::test]
async fn a_generated_call_is_repeated_as_the_document_says() {
    let internal = || problem(ErrorCode::Internal, "");
    let created = answer(201, "etag: \"r1\"\r\n", TENANT);
    let (client, served) = serve(vec![internal(), created, internal()]).await;
    let call = client.api().create_tenant(&create());
    let tenant = call
        .wait(Wait::Applied)
        .idempotency_key("mine")
        .await
        .unwrap();
    assert_eq!(
        (tenant.slug.as_str(), tenant.etag.as_str()),
        ("acme", "\"r1\"")
    );
    let put = client
        .api()
        .put_event_webhook("acme", "log", &EventWebhookPut::default());
    assert_eq!(put.await.unwrap_err().code(), Some(ErrorCode::Internal));
    let unsafe_name = client.api().delete_client("acme", "..").await;
    assert!(matches!(unsafe_name, Err(Error::Options(_))));
    for request in &served.await.unwrap()[..2] {
        assert!(
            request.starts_with("POST /v1/tenants?wait=applied HTTP/1.1\r\n"),
            "{request}"
        );
        assert_eq!(header(request, "idempotency-key: "), "mine");
    }
}

#[tokio::test]
async fn a_generated_list_sends_its_filters_with_every_page() {
    let page = |cursor| {
        answer(
            200,
            "",
            &format!(r#"{{"data":[{TENANT}],"next_cursor":{cursor}}}"#),
        )
    };
    let (client, served) = serve(vec![page("\"ab\""), page("null")]).await;
    let listing = client.api().list_tenants().status("active").page_limit(1);
    assert_eq!(listing.collect(9).await.unwrap().len(), 2);
    let second = &served.await.unwrap()[1];
    assert!(
        second.starts_with("GET /v1/tenants?status=active&limit=1&cursor=ab "),
        "{second}"
    );
}

#[tokio::test]
async fn a_download_that_is_cut_off_never_looks_complete() {
    let cut_off = "HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n2\r\na,\r\n".to_owned();
    let (client, _served) = serve(vec![problem(ErrorCode::Overloaded, ""), cut_off]).await;
    let mut download = client.api().get_platform_metrics();
    assert_eq!(download.next().await.unwrap().unwrap(), "a,");
    assert!(download.next().await.is_err());
    assert!(download.next().await.is_err());
}

#[tokio::test]
async fn a_session_is_sent_as_a_cookie_with_the_origin() {
    let cookies = "set-cookie: old=; Max-Age=0\r\nset-cookie: tessera=tss_1; HttpOnly\r\n";
    let (with_key, served) = serve(vec![answer(204, cookies, ""), answer(204, "", "")]).await;
    let builder = Client::builder(format!("{}/v1", with_key.address()));
    let anonymous = builder.clone().build().unwrap();
    let ((), session) = anonymous
        .api()
        .replace_cluster_key()
        .with_session()
        .await
        .unwrap();
    let user = builder.session(session).build().unwrap();
    user.api().replace_cluster_key().await.unwrap();
    let requests = served.await.unwrap();
    assert_eq!(header(&requests[1], "cookie: "), "tessera=tss_1");
    for request in &requests {
        assert_eq!(header(request, "origin: "), with_key.address());
        assert!(!request.contains("authorization"), "{request}");
    }
}
