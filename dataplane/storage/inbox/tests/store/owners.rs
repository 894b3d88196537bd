//! A session has one owner at a time.

use std::sync::Arc;

use futures_util::FutureExt as _;
use tessera_inbox::{
    AttachError, LiveGrant, LiveOutcome, SessionEnd, SessionError, SessionKind, SessionRef,
    SharedTarget, Target, WillEnd,
};
use tessera_mqtt::{ClientId, Qos, SubscriptionOptions};

use crate::node::{
    CallLog, Connection, HOUR, Node, OTHER, OWN, filter, id, insert_request, request, subscription,
    target, tenant,
};

const TRANSIENT: SessionKind = SessionKind::Transient;

#[tokio::test(flavor = "multi_thread")]
async fn a_takeover_tells_the_former_owner_which_can_change_nothing_more() {
    let node = Node::start().await;
    let former = node.attach(tenant(1), "c", HOUR).await;
    node.insert(former.session(), "m").await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    assert!(owner.attached.former.is_some() && owner.attached.session_present);
    assert!(former.calls.is_taken_over() && !owner.calls.is_taken_over());
    let (inbox, session) = (node.inbox(), former.session());
    let options = SubscriptionOptions::new(Qos::AtMostOnce);
    let stale = Some(SessionError::Stale);
    assert_eq!(inbox.fetch(session, 0, 1, 1, 0).err(), stale);
    assert_eq!(inbox.acknowledge(session, 1).await.err(), stale);
    assert_eq!(inbox.received(session, &[0]).await.err(), stale);
    assert_eq!(inbox.completed(session, 0).await.err(), stale);
    let new = [subscription("x", options)];
    assert_eq!(inbox.subscribe(session, &new).await.err(), stale);
    let filters = [filter("x")];
    assert_eq!(inbox.unsubscribe(session, &filters).await.err(), stale);
    assert_eq!(inbox.confirm(session, &filters).await.err(), stale);
    assert_eq!(inbox.qos2_publishing(session, id(1)).await.err(), stale);
    assert_eq!(inbox.qos2_received(session, &[id(1)]).await.err(), stale);
    assert_eq!(inbox.qos2_released(session, &[id(1)]).await.err(), stale);
    assert_eq!(
        inbox.detach(session, Some(0), WillEnd::Dropped).await.err(),
        stale
    );
    assert_eq!(node.payloads(&owner), ["m"]);
    assert_eq!(
        inbox.shares().has_room(tenant(1), &owner.session().client),
        Some(true)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn transient_and_persistent_owners_replace_each_other() {
    let node = Node::start().await;
    let first = node.attach(tenant(1), "c", TRANSIENT).await;
    let second = node.attach(tenant(1), "c", TRANSIENT).await;
    assert!(first.calls.is_taken_over() && second.attached.former.is_some());
    assert_eq!(
        node.inbox()
            .detach(first.session(), None, WillEnd::Dropped)
            .await,
        Err(SessionError::Stale)
    );
    let stored = node.attach(tenant(1), "c", HOUR).await;
    assert!(second.calls.is_taken_over() && !stored.attached.session_present);
    node.insert(stored.session(), "m").await;
    let resumed = node.attach(tenant(1), "c", TRANSIENT).await;
    assert!(
        resumed.attached.session_present,
        "without clean start the stored session goes on"
    );
    assert_eq!(
        resumed.session().kind,
        SessionKind::Persistent { expiry_seconds: 0 }
    );
    assert_eq!(node.payloads(&resumed), ["m"]);
    node.inbox()
        .detach(resumed.session(), None, WillEnd::Dropped)
        .await
        .unwrap();
    assert_eq!(
        node.inbox().figures(tenant(1)).unwrap().sessions,
        0,
        "and ends with this owner"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_identifier_belongs_to_its_principal() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "stored", HOUR).await;
    let live = node.attach(tenant(1), "live", TRANSIENT).await;
    for client in ["stored", "live"] {
        for clean_start in [false, true] {
            for kind in [HOUR, TRANSIENT] {
                let calls = Arc::new(CallLog::default());
                let thief = request(tenant(1), client, OTHER, kind, clean_start, &calls);
                let refused = node.inbox().attach(thief).await;
                assert_eq!(refused.err(), Some(AttachError::OtherPrincipal));
            }
        }
    }
    assert!(!owner.calls.is_taken_over() && !live.calls.is_taken_over());
    node.inbox()
        .detach(owner.session(), None, WillEnd::Dropped)
        .await
        .unwrap();
    let calls = Arc::new(CallLog::default());
    let thief = request(tenant(1), "stored", OTHER, TRANSIENT, true, &calls);
    assert_eq!(
        node.inbox().attach(thief).await.err(),
        Some(AttachError::OtherPrincipal)
    );
    node.inbox()
        .detach(live.session(), None, WillEnd::Dropped)
        .await
        .unwrap();
    let other = request(tenant(1), "live", OTHER, TRANSIENT, true, &calls);
    assert!(
        node.inbox().attach(other).await.is_ok(),
        "a transient binding ends with its session"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_clean_start_leaves_the_former_session_to_be_removed() {
    let node = Node::start().await;
    for kind in [HOUR, TRANSIENT] {
        let old = node.attach(tenant(1), "c", HOUR).await;
        node.subscribe(old.session(), "x/#").await;
        node.insert(old.session(), "gone").await;
        let new = node.connect(tenant(1), "c", kind, true).await;
        assert!(!new.attached.session_present && old.calls.is_taken_over());
        assert_ne!(new.session().incarnation, old.session().incarnation);
        let figures = node.inbox().figures(tenant(1)).unwrap();
        assert_eq!((figures.subscriptions, figures.queue_messages), (0, 0));
        let inbox = node.inbox();
        let incarnation = old.session().incarnation;
        assert!(
            inbox
                .ended()
                .is_being_removed(tenant(1), incarnation)
                .unwrap()
        );
        let left = inbox.ended().sessions(tenant(1)).await.unwrap();
        let [left] = &left[..] else {
            panic!("{left:?}")
        };
        assert_eq!(left.filters().collect::<Vec<_>>(), [filter("x/#")]);
        assert_eq!(left.client(), Some(ClientId::clone(&old.session().client)));
        assert_eq!((left.tenant, left.incarnation), (tenant(1), incarnation));
        assert_eq!(node.remove_ended().await, 1);
        assert!(
            !inbox
                .ended()
                .is_being_removed(tenant(1), incarnation)
                .unwrap()
        );
        node.inbox()
            .detach(new.session(), Some(0), WillEnd::Dropped)
            .await
            .unwrap();
    }
}

/// More than two steps remove.
async fn subscribe_900(node: &Node, session: &SessionRef) {
    let options = SubscriptionOptions::new(Qos::AtMostOnce);
    let new: Vec<_> = (0..900)
        .map(|at| subscription(&format!("f/{at}"), options))
        .collect();
    node.inbox().subscribe(session, &new).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_session_expires_whole_in_one_round() {
    let node = Node::start().await;
    let large = node.attach(tenant(1), "c", HOUR).await;
    subscribe_900(&node, large.session()).await;
    node.inbox()
        .detach(large.session(), None, WillEnd::Dropped)
        .await
        .unwrap();
    node.wait(3_601_000);
    assert_eq!(node.expire().await, (1, 900));
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_of_a_large_ended_session_are_removed_after_a_restart_too() {
    let mut node = Node::start().await;
    let old = node.attach(tenant(1), "c", HOUR).await;
    subscribe_900(&node, old.session()).await;
    let new = node.connect(tenant(1), "c", HOUR, true).await;
    assert!(!new.attached.session_present);
    let left = node.inbox().ended().sessions(tenant(1)).await.unwrap();
    // The process ends between the routes of a step and its rows.
    node.restart().await;
    assert_eq!(
        node.inbox().ended().sessions(tenant(1)).await.unwrap(),
        left
    );
    assert_eq!(node.expire().await, (0, 900));
    let again = node.attach(tenant(1), "c", HOUR).await;
    assert!(again.attached.session_present && node.subscriptions(&again).await.is_empty());
    subscribe_900(&node, again.session()).await;
    assert_eq!(node.subscriptions(&again).await.len(), 900);
}

#[tokio::test(flavor = "multi_thread")]
async fn of_many_connections_that_attach_at_once_one_owns_the_session() {
    let node = Node::start().await;
    let mut racers = Vec::new();
    for _ in 0..12 {
        let inbox = node.inbox().clone();
        let calls = Arc::new(CallLog::default());
        let request = request(tenant(1), "c", OWN, HOUR, false, &calls);
        racers.push(tokio::spawn(async move {
            (inbox.attach(request).await.unwrap(), calls)
        }));
    }
    let mut raced = Vec::new();
    for racer in racers {
        raced.push(racer.await.unwrap());
    }
    let mut owners = Vec::new();
    for (attached, calls) in raced {
        let owns = node.inbox().fetch(&attached.session, 0, 1, 1, 0).is_ok();
        assert_eq!(owns, !calls.is_taken_over());
        owners.extend(owns.then_some(attached.session.epoch));
    }
    assert_eq!(owners.len(), 1);
    assert_eq!(owners[0].0, 12, "each was the owner in its turn");
}

/// On one thread, the shard cannot answer while the attach is polled for the first time.
#[tokio::test]
async fn an_attach_that_is_given_up_leaves_no_owner() {
    let node = Node::start().await;
    let second = SessionKind::Persistent { expiry_seconds: 1 };
    for _ in 0..20 {
        let calls = Arc::new(CallLog::default());
        let attach = node
            .inbox()
            .attach(request(tenant(1), "c", OWN, second, false, &calls));
        assert!(attach.now_or_never().is_none());
        tokio::task::yield_now().await;
        let held = node
            .inbox()
            .shares()
            .has_room(tenant(1), &ClientId::try_from("c").unwrap());
        assert!(held.is_none());
    }
    assert_eq!(node.expire().await.0, 0);
    node.wait(1_000);
    assert_eq!(node.expire().await.0, 1);
    assert_eq!(node.inbox().figures(tenant(1)).unwrap().sessions, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_ends_a_session_learns_why() {
    let node = Node::start().await;
    let leave = async |connection: &Connection, expiry_seconds| {
        let detached = node
            .inbox()
            .detach(connection.session(), expiry_seconds, WillEnd::Dropped);
        detached.await.unwrap()
    };
    let connect = |clean_start| node.connect(tenant(1), "c", HOUR, clean_start);
    let first = connect(true).await;
    assert_eq!(first.attached.ended, None);
    assert_eq!(leave(&first, None).await, None);
    let second = connect(true).await;
    assert_eq!(second.attached.ended, Some(SessionEnd::CleanStart));
    assert_eq!(
        leave(&second, Some(0)).await,
        Some(SessionEnd::Disconnected)
    );
    let third = connect(false).await;
    assert_eq!(third.attached.ended, None);
    assert_eq!(leave(&third, Some(1)).await, None);
    node.wait(1_000);
    let fourth = connect(false).await;
    assert_eq!(fourth.attached.ended, Some(SessionEnd::Expired));
    assert_eq!(leave(&fourth, Some(1)).await, None);
    node.wait(1_000);
    let mut clients = Vec::new();
    loop {
        let expired = node
            .inbox()
            .upkeep()
            .expire(node.now_ms(), &node.facts)
            .await
            .unwrap();
        clients.extend(expired.clients);
        if !expired.more {
            break;
        }
    }
    assert_eq!(
        clients,
        [(tenant(1), ClientId::clone(&fourth.session().client))]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_for_shared_subscriptions_is_no_session_that_ends() {
    let node = Node::start().await;
    let member = node.attach(tenant(1), "c", TRANSIENT).await;
    node.inbox()
        .shares()
        .store_session(member.session())
        .await
        .unwrap();
    let next = node.attach(tenant(1), "c", TRANSIENT).await;
    assert_eq!(next.attached.ended, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn live_messages_reach_the_owner_of_that_session_only() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let session = owner.session().clone();
    let message = insert_request("live", Vec::new()).message;
    let grant = LiveGrant {
        retain: false,
        subscription_ids: &[],
        expires_at: None,
        will: None,
    };
    let deliver = |incarnation| {
        node.inbox()
            .deliver_live(tenant(1), &session.client, incarnation, &message, &grant)
    };
    assert_eq!(deliver(session.incarnation), LiveOutcome::Delivered);
    let other = tessera_inbox::SessionIncarnation(session.incarnation.0 + 1);
    assert_eq!(deliver(other), LiveOutcome::NoSubscription);
    assert_eq!(owner.calls.live(), 1);
    node.inbox()
        .detach(&session, None, WillEnd::Dropped)
        .await
        .unwrap();
    assert_eq!(deliver(session.incarnation), LiveOutcome::Offline);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_detached_session_keeps_its_queue_until_it_expires() {
    let node = Node::start().await;
    let second = SessionKind::Persistent { expiry_seconds: 9 };
    let owner = node.attach(tenant(1), "c", second).await;
    node.subscribe(owner.session(), "x").await;
    node.inbox()
        .detach(owner.session(), Some(1), WillEnd::Dropped)
        .await
        .unwrap();
    assert_eq!(node.remove_ended().await, 0);
    let request = insert_request("m", vec![target(owner.session(), Qos::AtLeastOnce)]);
    node.inbox()
        .submit_insert(tenant(1), &request)
        .unwrap()
        .await
        .unwrap();
    assert_eq!(node.expire().await, (0, 0));
    node.wait(1_000);
    assert_eq!(node.expire().await, (1, 1));
    assert!(
        !node
            .attach(tenant(1), "c", second)
            .await
            .attached
            .session_present
    );
}

/// A member's room must not be given away twice: the second message would wait for it although another member is free.
#[tokio::test(flavor = "multi_thread")]
async fn messages_that_are_being_committed_take_room_although_the_queue_was_read_meanwhile() {
    let node = Node::start().await;
    let owner = node.attach(tenant(1), "c", HOUR).await;
    let (inbox, session) = (node.inbox(), owner.session());
    let room = || inbox.shares().has_room(tenant(1), &session.client);
    let to_member = || Target {
        share: Some(SharedTarget {
            filter: filter("$share/group/t"),
            has_room: true,
            reservation: inbox.shares().reserve_room(tenant(1), &session.client),
        }),
        ..target(session, Qos::AtLeastOnce)
    };
    assert_eq!(room(), Some(true));
    let mut inserts = Vec::new();
    for _ in 0..2 {
        let request = insert_request("m", vec![to_member()]);
        inserts.push((inbox.submit_insert(tenant(1), &request).unwrap(), request));
        inbox.fetch(session, 0, 1, 1, 0).unwrap();
    }
    assert_eq!(room(), Some(false), "the owner takes two messages");
    for (insert, _request) in inserts {
        insert.await.unwrap();
    }
}
