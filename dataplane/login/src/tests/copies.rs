//! What a login asks for on a node that copies tenants, and what it makes of the answer.

use futures_util::future::BoxFuture;
use tessera_config::TenantName;

use super::*;
use crate::TenantCopier;

/// Copies from a whole configuration into a partial one.
#[derive(Debug)]
struct Copier {
    whole: Config,
    partial: Config,
}

impl TenantCopier for Copier {
    fn copy(&self, names: Vec<TenantName>) -> BoxFuture<'_, bool> {
        let Self { whole, partial } = self;
        Box::pin(async move {
            let points = partial.recent_points(1);
            let resolved = whole.resolve(&names, &points).unwrap();
            let Ok(tenants) = partial.tenants_to_copy(&names, resolved) else {
                return false;
            };
            for tenant in tenants {
                while let Some(start) = partial.missing_page(tenant) {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                    let page = whole.read_page(tenant, start, &points).unwrap();
                    partial.store_page(page).unwrap();
                }
            }
            true
        })
    }
}

impl Node {
    /// From now on, devices log in at a new node that copies from this one. Returns its configuration.
    pub(crate) fn use_partial_node(&mut self) -> Config {
        let whole = Config::open(Arc::new(self.disk.clone())).unwrap();
        let partial = Config::open(Arc::new(MemoryDisk::new())).unwrap();
        partial.make_partial();
        partial.start_at(whole.recent_points(1)[0]);
        let options = LoginOptions {
            copier: Some(Arc::new(Copier {
                whole,
                partial: partial.clone(),
            })),
            ..options(LoginOptions::default().key_source)
        };
        self.login = Login::new(partial.clone(), server_key(), options);
        partial
    }
}

#[tokio::test(start_paused = true)]
async fn a_login_copies_only_its_tenant_and_a_guess_takes_as_long_as_a_real_name() {
    let mut node = Node::new();
    let [own, unknown] =
        [ACME, "other"].map(|slug| GeneratedSecret::from_random(SecretKind::Device, random(slug)));
    node.set_credential(ACME, with_secrets("x", &[&own]));
    let partial = node.use_partial_node();
    node.log_in(&sent("x", own.expose())).await.unwrap();
    assert_eq!(partial.tenant_ids(None, 9), Ok(vec![tenant(ACME)]));
    let wrong = |username| sent(username, unknown.expose());
    for (sent, expected) in [
        (wrong("acme.x"), RefusedCause::WrongSecret),
        (
            behind("acme.mqtt.example.com", wrong("x")),
            RefusedCause::WrongSecret,
        ),
        (wrong("guess.x"), RefusedCause::UnknownTenant),
    ] {
        node.use_partial_node();
        assert_eq!(node.refusal(&sent).await, (expected, 0, REFUSAL_STEP));
    }
}

#[tokio::test(start_paused = true)]
async fn a_tenant_that_cannot_be_copied_is_not_unknown() {
    let mut node = Node::new();
    let former = node.use_partial_node().recent_points(1)[0];
    node.set_tenant(ACME, TenantStatus::Active);
    node.use_partial_node().start_at(former);
    assert_eq!(
        node.refusal(&sent("acme.x", "")).await.0,
        RefusedCause::Unavailable
    );
}

#[tokio::test(start_paused = true)]
async fn scram_copies_the_tenant_of_its_first_message_and_takes_as_long_for_any_name() {
    let mut node = Node::new();
    let partial = node.use_partial_node();
    let peer = Peer::from(SocketAddr::from(([192, 0, 2, 1], 1)));
    let attempt = Attempt {
        peer: &peer,
        username: None,
        password: None,
        client_id: None,
        now_seconds: NOW,
    };
    for slug in ["guess", ACME, ACME] {
        let (message, begun) = (format!("n,,n={slug}.x,r={NONCE}"), Instant::now());
        node.login
            .prepare_scram(&attempt, message.as_bytes())
            .await
            .unwrap();
        assert_eq!(begun.elapsed(), REFUSAL_STEP);
    }
    assert_eq!(partial.tenant_ids(None, 9), Ok(vec![tenant(ACME)]));
}
