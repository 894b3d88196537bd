//! What the tests of the targets share. Only `127.0.0.1` is allowed; `127.0.0.2` stands for a forbidden network.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};
use tessera_api_types::worker::Assignment;
use tessera_egress::{AddressesFuture, IpNet, Resolver};
use tessera_sdk::mqtt::{ForwardedProperties, ForwardedProperty, Message};
use tessera_tenancy::{ObjectId, TenantId};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_util::task::AbortOnDropHandle;

use crate::egress::Egress;
use crate::failure::{Cause, Failure};
use crate::record::Record;
use crate::record::tests::origin;

pub(super) const PASSWORD: &str = "marked-secret";
pub(super) const SIGNING_SECRET: &str = "whsec_c2lnbmluZw==";

/// Leads every name to the allowed address once, and to the forbidden one from then on.
#[derive(Default)]
struct ChangingNames(AtomicBool);

impl Resolver for ChangingNames {
    fn resolve<'a>(&'a self, _name: &'a str) -> AddressesFuture<'a> {
        let last = 1 + u8::from(self.0.swap(true, Ordering::Relaxed));
        Box::pin(async move { Ok(vec![IpAddr::from([127, 0, 0, last])]) })
    }
}

pub(super) fn egress(authorities: &[Vec<u8>]) -> Egress {
    // With a network beyond loopback, names may have any port and plain text. No name leads there.
    let networks = ["127.0.0.1/32", "192.0.2.0/32"].map(|text| text.parse::<IpNet>().unwrap());
    Egress::with_resolver(
        Arc::new(ChangingNames::default()),
        networks.into_iter().collect(),
        authorities,
        None,
    )
    .unwrap()
}

pub(crate) fn assignment(target: &Value) -> Assignment {
    let assignment = json!({
        "tenant": TenantId::from_bytes([1; 16]), "tenant_slug": "acme",
        "integration": ObjectId::from_bytes([2; 16]), "name": "archive", "revision": 1,
        "consumer": 0, "consumers": 1, "filters": ["#"], "former_filters": [], "paused": false,
        "target": target, "signing_secret": SIGNING_SECRET,
        "login": {"username": "", "password": ""},
    });
    serde_json::from_str(&assignment.to_string()).unwrap()
}

pub(crate) fn record(id: &str, topic: &str, payload: &[u8]) -> Record {
    let mut message = Message::new(topic.try_into().unwrap(), payload.to_vec());
    message.properties =
        ForwardedProperties::from_properties([ForwardedProperty::User("id", "forged")]).unwrap();
    Record {
        origin: origin(),
        id: id.into(),
        time_ms: 1_500,
        client_id: Some("door".into()),
        username: None,
        message,
    }
}

/// The error has these words, and does not blame a message.
#[track_caller]
pub(super) fn assert_unavailable<T: std::fmt::Debug>(outcome: Result<T, Failure>, words: &str) {
    let failure = outcome.expect_err(words);
    let message = failure.to_string();
    assert_ne!(failure.cause, Cause::Content, "{message}");
    assert!(
        message.contains(words) && !message.contains(PASSWORD),
        "{message:?} instead of {words:?}"
    );
}

/// A server at the allowed address. It ends when it is dropped.
pub(super) struct MockServer {
    pub(super) port: u16,
    _task: AbortOnDropHandle<()>,
}

impl MockServer {
    pub(super) async fn start<F>(serve: impl Fn(TcpStream) -> F + Send + 'static) -> Self
    where
        F: Future<Output = io::Result<()>> + Send + 'static,
    {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                stream.set_nodelay(true).unwrap();
                connections.spawn(serve(stream));
            }
        });
        Self {
            port,
            _task: AbortOnDropHandle::new(task),
        }
    }
}

/// A listener to which nobody must connect.
pub(super) struct Tripwire(std::net::TcpListener);

impl Tripwire {
    pub(super) fn forbidden(port: u16) -> Self {
        Self::at("127.0.0.2", port)
    }

    pub(super) fn at(host: &str, port: u16) -> Self {
        let listener = std::net::TcpListener::bind((host, port)).unwrap();
        listener.set_nonblocking(true).unwrap();
        Self(listener)
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.0.local_addr().unwrap()
    }

    #[track_caller]
    pub(super) fn assert_untouched(&self) {
        assert_eq!(
            self.0.accept().unwrap_err().kind(),
            io::ErrorKind::WouldBlock
        );
    }
}
