//! Requests to a server on loopback, and to names that have no address.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_egress::testing::{MadeUpNames, TestProxy, TestReaction, TestServer, client_for};
use tessera_egress::{
    AddressesFuture, AllowedNetworks, HttpsClient, OutboundProxy, ProxyTarget, RESPONSE_BYTES_MAX,
    RequestError, Resolver, check_url,
};

#[tokio::test]
async fn a_request_reaches_the_server_and_brings_its_response() {
    let mut server = TestServer::start("hooks.example.com", |request| {
        TestReaction::Response(201, request.body.to_ascii_uppercase())
    })
    .await;
    let to = check_url("https://hooks.example.com/a?b=c").unwrap();
    let headers = [("webhook-id", "7")];
    let response = server
        .client()
        .post(&to, &headers, Bytes::from("hello"))
        .await
        .unwrap();
    assert_eq!(
        (response.status, &response.body[..], response.is_success()),
        (201, &b"HELLO"[..], true)
    );
    let request = server.next_request().await;
    assert_eq!(request.line, "POST /a?b=c");
    assert_eq!(request.headers["webhook-id"], "7");
    assert_eq!(request.headers["host"], "hooks.example.com");
}

#[tokio::test]
async fn a_redirect_is_not_followed() {
    let server = TestServer::start("hooks.example.com", |_| {
        TestReaction::Redirect("https://hooks.example.com/b".into())
    });
    let server = server.await;
    let to = check_url("https://hooks.example.com/a").unwrap();
    let response = server.client().get(&to).await.unwrap();
    assert_eq!((response.status, response.is_success()), (302, false));
    assert_eq!(server.waiting_requests(), 1);
}

#[tokio::test]
async fn a_response_is_bounded_in_length_and_time() {
    let server = TestServer::start("hooks.example.com", |request| match &*request.line {
        "GET /long" => TestReaction::Response(200, vec![b'a'; RESPONSE_BYTES_MAX + 1]),
        "GET /full" => TestReaction::Response(200, vec![b'a'; RESPONSE_BYTES_MAX]),
        _ => TestReaction::Silence,
    })
    .await;
    let get = async |path: &str, client: HttpsClient| {
        let to = check_url(&format!("https://hooks.example.com/{path}")).unwrap();
        client.get(&to).await
    };
    let host = "hooks.example.com".to_owned();
    assert_eq!(
        get("full", server.client()).await.unwrap().body.len(),
        RESPONSE_BYTES_MAX
    );
    assert_eq!(
        get("long", server.client()).await,
        Err(RequestError::ResponseTooLong {
            host: host.clone(),
            status: 200,
            retry_after: None
        })
    );
    let time = Duration::from_millis(200);
    let silent = get("silent", server.client().with_time(time)).await;
    assert_eq!(silent, Err(RequestError::TimedOut { host, time }));
}

#[tokio::test]
async fn an_unknown_name_has_no_address() {
    let client = client_for(&[], Arc::new(MadeUpNames::default()));
    let to = check_url("https://missing.example.com/").unwrap();
    let name = "missing.example.com".to_owned();
    assert_eq!(client.get(&to).await, Err(RequestError::NoAddress(name)));
}

#[tokio::test]
async fn a_server_in_an_allowed_network_is_reached_if_its_authority_is_trusted() {
    let name = "login.corp.internal";
    let server = TestServer::start(name, |_| TestReaction::Response(200, Vec::new())).await;
    let client = |authorities: &[&[u8]]| {
        let answers = [(name.to_owned(), vec![[127, 0, 0, 1].into()])].into();
        let networks = ["127.0.0.0/8", "10.0.0.0/8"].map(|network| network.parse().unwrap());
        let (resolver, networks) = (
            Arc::new(MadeUpNames { answers }),
            networks.into_iter().collect(),
        );
        HttpsClient::allowing(resolver, networks, authorities).unwrap()
    };
    let trusting = client(&[server.certificate()]);
    let url = format!("https://{name}:{}/keys", server.port());
    let to = trusting.check_url(&url).unwrap();
    assert!(client(&[]).get(&to).await.is_err());
    assert_eq!(server.waiting_requests(), 0);
    assert_eq!(trusting.get(&to).await.unwrap().status, 200);
    assert!(server.client().check_url(&url).is_err());
}

#[test]
fn authorities_that_cannot_be_read_are_refused_at_once() {
    let resolver = Arc::new(MadeUpNames::default());
    assert!(
        HttpsClient::allowing(resolver, AllowedNetworks::default(), &[b"no certificate"]).is_err()
    );
}

struct Never;

impl Resolver for Never {
    fn resolve<'a>(&'a self, _name: &'a str) -> AddressesFuture<'a> {
        Box::pin(std::future::pending())
    }
}

#[tokio::test]
async fn a_name_server_that_does_not_answer_costs_no_more_than_the_time_of_a_request() {
    let time = Duration::from_millis(50);
    let client = client_for(&[], Arc::new(Never)).with_time(time);
    let to = check_url("https://slow.example.com/").unwrap();
    let host = "slow.example.com".to_owned();
    assert_eq!(
        client.get(&to).await,
        Err(RequestError::TimedOut { host, time })
    );
}

const PROVIDER: &str = "login.example.com";

async fn server_behind_a_proxy() -> (TestServer, TestProxy) {
    let server = TestServer::start(PROVIDER, |request| {
        TestReaction::Response(200, request.body.clone())
    })
    .await;
    let proxy = TestProxy::start(Some(&server)).await;
    (server, proxy)
}

fn address_of(proxy: &TestProxy) -> OutboundProxy {
    format!("http://me:p%40ss@{}", proxy.address)
        .parse()
        .unwrap()
}

fn provider_on_loopback() -> Arc<MadeUpNames> {
    let answers = [(PROVIDER.to_owned(), vec![[127, 0, 0, 1].into()])].into();
    Arc::new(MadeUpNames { answers })
}

#[tokio::test]
async fn a_proxy_is_asked_for_the_checked_address_or_for_a_trusted_name() {
    let (mut server, mut proxy) = server_behind_a_proxy().await;
    let to = check_url("https://login.example.com/token?a=b").unwrap();
    for (client, target, asked) in [
        (
            server.client(),
            ProxyTarget::CheckedAddress,
            format!("127.0.0.1:{}", server.port()),
        ),
        (
            client_for(&[], Arc::new(Never)),
            ProxyTarget::Name,
            format!("{PROVIDER}:443"),
        ),
    ] {
        let client = client.through(address_of(&proxy), target, &[server.certificate().to_vec()]);
        let response = client.post(&to, &[("a", "b")], Bytes::from("code")).await;
        assert_eq!(response.unwrap().body, "code");
        let tunnel = proxy.requests.try_recv().unwrap();
        assert_eq!(tunnel.line, format!("CONNECT {asked}"));
        assert_eq!(tunnel.headers["proxy-authorization"], "Basic bWU6cEBzcw==");
        let request = server.next_request().await;
        assert_eq!(request.line, "POST /token?a=b");
        assert_eq!(
            [&request.headers["host"], &request.headers["a"]],
            [PROVIDER, "b"]
        );
        assert!(!request.headers.contains_key("proxy-authorization"));
    }
}

#[tokio::test]
async fn a_proxy_is_not_asked_for_a_customers_name_that_leads_inside_or_nowhere() {
    let proxy = TestProxy::start(None).await;
    let client = client_for(&[], provider_on_loopback()).through(
        address_of(&proxy),
        ProxyTarget::CheckedAddress,
        &[],
    );
    let inside = client
        .get(&check_url("https://login.example.com/").unwrap())
        .await;
    assert!(
        matches!(inside, Err(RequestError::LeadsInside { .. })),
        "{inside:?}"
    );
    let unknown = client
        .get(&check_url("https://other.example.com/").unwrap())
        .await;
    assert!(
        matches!(unknown, Err(RequestError::NoAddress(_))),
        "{unknown:?}"
    );
    assert!(proxy.requests.is_empty());
}

#[tokio::test]
async fn a_server_behind_a_proxy_must_have_a_certificate_for_its_name() {
    let (server, proxy) = server_behind_a_proxy().await;
    let client = server.client().through(
        address_of(&proxy),
        ProxyTarget::Name,
        &[server.certificate().to_vec()],
    );
    let refused = client
        .get(&check_url("https://other.example.com/").unwrap())
        .await
        .unwrap_err();
    assert!(refused.to_string().contains("certificate"), "{refused}");
    assert_eq!(server.waiting_requests(), 0);
}

#[tokio::test]
async fn an_allowed_network_is_reached_without_the_proxy() {
    let server = TestServer::start("localhost", |_| TestReaction::Response(200, Vec::new())).await;
    let proxy = TestProxy::start(None).await;
    let networks = std::iter::once("127.0.0.0/8".parse().unwrap()).collect();
    let client = HttpsClient::allowing(Arc::new(Never), networks, &[server.certificate()]).unwrap();
    let client = client.through(address_of(&proxy), ProxyTarget::CheckedAddress, &[]);
    let to = client
        .check_url(&format!("https://localhost:{}/", server.port()))
        .unwrap();
    assert_eq!(client.get(&to).await.unwrap().status, 200);
    assert!(proxy.requests.is_empty());
}

#[test]
fn the_address_of_a_proxy_is_checked_and_its_password_is_not_shown() {
    for text in [
        "",
        "proxy:3128",
        "socks5://proxy",
        "https://proxy",
        "http://proxy/path",
    ] {
        assert!(text.parse::<OutboundProxy>().is_err(), "{text}");
    }
    let proxy: OutboundProxy = "http://me:secret@proxy:3128".parse().unwrap();
    assert_eq!(format!("{proxy:?}"), "OutboundProxy(proxy:3128)");
}
