//! Nodes subscribe an integration, also if no worker runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;
use tessera_tenancy::{NodeRequestKind, NodeResponse};
use tokio::sync::watch;

use super::{MAIN, T, http_with, start};
use crate::check_ins::be_checked_in;
use crate::clients::AnsweringNode;
use crate::postgres::wait_until;
use crate::rig::Rig;

const ALL_SUBSCRIBED: &str =
    "select not exists (select from integrations where subscribe_at is not null)";

/// A node that stores subscriptions unless it is told to fail.
pub(crate) struct SubscribingNode {
    fails: Arc<AtomicBool>,
    /// The filters of each request, and whether it has stored them.
    requests: watch::Receiver<Vec<(Vec<String>, bool)>>,
    _answering: AnsweringNode,
}

impl SubscribingNode {
    pub(crate) async fn start(rig: &Rig) -> Self {
        be_checked_in(rig).await;
        let (fails, (noted, requests)) = (Arc::<AtomicBool>::default(), watch::channel(Vec::new()));
        let is_failing = Arc::clone(&fails);
        let answering = AnsweringNode::start(rig, 1, move |request| {
            let NodeRequestKind::SubscribeIntegration(wanted) = &request.kind else {
                return NodeResponse::Unavailable;
            };
            let stores = !is_failing.load(Ordering::SeqCst);
            noted.send_modify(|all| all.push((wanted.filters.clone(), stores)));
            match stores {
                true => NodeResponse::Done,
                false => NodeResponse::Unavailable,
            }
        });
        Self {
            fails,
            requests,
            _answering: answering.await,
        }
    }

    pub(crate) fn fail(&self, fails: bool) {
        self.fails.store(fails, Ordering::SeqCst);
    }

    pub(crate) async fn until_it_has_failed(&mut self, filter: &str) {
        let is_it = |(filters, stored): &(Vec<String>, bool)| filters == &[filter] && !stored;
        let failed = self.requests.wait_for(|all| all.iter().any(is_it));
        failed.await.map(drop).unwrap();
    }

    pub(crate) fn has(&self, filter: &str) -> bool {
        let stored = (vec![filter.to_owned()], true);
        self.requests.borrow().contains(&stored)
    }
}

#[tokio::test]
async fn a_node_gets_each_new_filter_also_of_a_suspended_tenant() {
    let rig = start().await;
    let node = SubscribingNode::start(&rig).await;
    let mut owner = rig.database.owner().await;
    rig.put(MAIN, &http_with("filters", json!(["a"])))
        .expect(201)
        .await;
    wait_until(&mut owner, ALL_SUBSCRIBED).await;
    assert!(node.has("a"));

    rig.execute("update tenants set status = 'suspended'").await;
    assert_eq!(rig.get(T).expect(200).await.field("/status"), "suspended");
    rig.put(MAIN, &http_with("filters", json!(["b"])))
        .expect(200)
        .await;
    wait_until(&mut owner, ALL_SUBSCRIBED).await;
    assert!(node.has("b"));
}

#[tokio::test]
async fn another_control_plane_subscribes_what_the_first_one_has_only_committed() {
    let mut rig = start().await;
    rig.put(MAIN, &http_with("filters", json!(["a"])))
        .expect(201)
        .await;
    rig.restart().await;
    let mut node = SubscribingNode::start(&rig).await;
    wait_until(&mut rig.database.owner().await, ALL_SUBSCRIBED).await;
    assert!(node.has("a"));

    node.fail(true);
    rig.put(MAIN, &http_with("filters", json!(["b"])))
        .expect(200)
        .await;
    node.until_it_has_failed("b").await;
    node.fail(false);
    wait_until(&mut rig.database.owner().await, ALL_SUBSCRIBED).await;
    assert!(node.has("b"));
}
