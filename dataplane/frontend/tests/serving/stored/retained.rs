//! Retained messages are listed, read in parts, and purged.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use tessera_mqtt::{ForwardedProperties, ForwardedProperty, Message, Qos};
use tessera_retain::{PUTS_MAX, PutRequest, RetainBounds};
use tessera_tenancy::stored::{
    MessageExcerpt, PAYLOAD_PART_BYTES_MAX, ShownBytes, StoredRequest, StoredResponse,
};

use super::ask;
use crate::client::{Hello, message};
use crate::clock::until;
use crate::harness::{ACME, BETA, Harness, credential_id, tenant_id};
use crate::large_messages::{MIB, picture, with_payload};

async fn store(harness: &Harness, tenant: u8, messages: impl IntoIterator<Item = Message>) {
    let requests = messages.into_iter().map(|message| PutRequest {
        message: Arc::new(message),
        waited: Duration::ZERO,
        sent_at_ms: None,
        writer: credential_id(tenant, "one").into(),
        bounds: RetainBounds::default(),
        has_room: false,
        origin: None,
        if_version: None,
    });
    for some in requests.collect::<Vec<_>>().chunks(PUTS_MAX) {
        harness
            .retain
            .submit_puts(tenant_id(tenant), some)
            .await
            .unwrap();
    }
}

fn small(topic: &str) -> Message {
    message(topic, "m", Qos::AtLeastOnce)
}

async fn page(harness: &Harness, request: StoredRequest) -> (Vec<MessageExcerpt>, Option<String>) {
    let StoredResponse::Retained { messages, next } = ask(&harness.frontend, request).await else {
        panic!("the response has retained messages")
    };
    (messages, next)
}

async fn list(
    harness: &Harness,
    filter: &str,
    from: Option<String>,
    limit: u32,
) -> (Vec<String>, Option<String>) {
    let filter = filter.to_owned();
    let (messages, next) = page(
        harness,
        StoredRequest::ListRetained {
            filter,
            from,
            limit,
        },
    )
    .await;
    (
        messages.into_iter().map(|message| message.topic).collect(),
        next,
    )
}

async fn get(harness: &Harness, topic: &str, offset: u64) -> Option<MessageExcerpt> {
    let (topic, offset) = (topic.to_owned(), offset.try_into().unwrap());
    page(harness, StoredRequest::GetRetained { topic, offset })
        .await
        .0
        .pop()
}

/// The count of each call of a whole purge.
async fn purge(harness: &Harness, filter: &str, dry_run: bool) -> Vec<u32> {
    let (mut counts, mut from) = (Vec::new(), None);
    loop {
        let request = StoredRequest::PurgeRetained {
            filter: filter.to_owned(),
            from,
            dry_run,
        };
        let StoredResponse::Purged { count, next } = ask(&harness.frontend, request).await else {
            panic!("the response has a count")
        };
        counts.push(count);
        from = next;
        if from.is_none() {
            return counts;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn pages_keep_subtrees_together_and_miss_nothing_while_topics_change() {
    let harness = Harness::start().await;
    let topics = ["/", "a", "a/", "a/..", "a/../水", "b", "c", "a b", "\"%&"];
    store(
        &harness,
        ACME,
        topics.map(small).into_iter().chain([small("$own")]),
    )
    .await;
    store(&harness, BETA, [small("a/x")]).await;
    let (first, next) = list(&harness, "#", None, 3).await;
    assert_eq!(first, topics[..3]);

    // Both the last topic of the page and the first of the next one go, and others come before and after them.
    let mut device = harness.connected(&Hello::new(ACME, "device")).await;
    for (topic, payload) in [
        ("a/", ""),
        ("a/..", ""),
        ("//", "early"),
        ("d", "late"),
        ("b", "replaced"),
    ] {
        device.retain(topic, payload).await;
    }
    let (rest, next) = list(&harness, "#", next, 500).await;
    assert_eq!(rest, ["a/../水", "b", "c", "d", "\"%&", "a b"]);
    assert_eq!(next, None);
    assert_eq!(list(&harness, "$own/#", None, 500).await.0, ["$own"]);
    assert_eq!(get(&harness, "a/x", 0).await, None);
}

/// Each level with `*` if it has a message, and `/` if it has children.
async fn levels(
    harness: &Harness,
    prefix: &str,
    from: Option<&str>,
    limit: u32,
) -> (Vec<String>, Option<String>) {
    let (prefix, from) = (prefix.to_owned(), from.map(str::to_owned));
    let request = StoredRequest::ListRetainedLevels {
        prefix,
        from,
        limit,
    };
    let StoredResponse::RetainedLevels { levels, next } = ask(&harness.frontend, request).await
    else {
        panic!("the response has levels")
    };
    let shown = levels.into_iter().map(|level| {
        let (message, children) = (
            usize::from(level.has_message),
            usize::from(level.has_children),
        );
        level.name + &"*".repeat(message) + &"/".repeat(children)
    });
    (shown.collect(), next)
}

#[tokio::test(start_paused = true)]
async fn a_page_of_levels_skips_all_topics_below_them() {
    let harness = Harness::start().await;
    let long = format!("b/{}", "x".repeat(300));
    let topics = ["/x", "a", "b/", "b//y", "b/水", &long, "c", "$own/z"].map(small);
    let many = (0..600).map(|number| small(&format!("a/{number}")));
    let expired = Message {
        expiry_seconds: Some(0),
        ..small("expired")
    };
    store(&harness, ACME, topics.into_iter().chain(many)).await;
    store(&harness, ACME, [expired]).await;
    store(&harness, BETA, [small("a/other"), small("d")]).await;

    let (first, next) = levels(&harness, "", None, 3).await;
    assert_eq!(first, ["/", "a*/", "b/"]);
    let (rest, next) = levels(&harness, "", next.as_deref(), 3).await;
    assert_eq!(rest, ["c*", "$own/"]);
    assert_eq!(next, None);
    assert_eq!(levels(&harness, "/", None, 9).await.0, ["x*"]);
    assert_eq!(
        levels(&harness, "b/", None, 9).await.0,
        ["*/", "水*", &format!("{}*", &long[2..])]
    );
    assert_eq!(levels(&harness, "b//", None, 9).await.0, ["y*"]);
    assert_eq!(levels(&harness, "c/", None, 9).await, (Vec::new(), None));
    let (first, next) = levels(&harness, "a/", None, 500).await;
    assert_eq!((first.len(), next.as_deref()), (500, Some("500")));
    assert_eq!(levels(&harness, "a/", Some("500"), 500).await.0.len(), 100);
}

fn all(filter: &str) -> StoredRequest {
    StoredRequest::ListRetained {
        filter: filter.to_owned(),
        from: None,
        limit: 500,
    }
}

#[tokio::test(start_paused = true)]
async fn a_payload_is_read_in_parts_and_a_list_shows_its_start() {
    let harness = Harness::start().await;
    let large = picture(MIB + 5);
    store(
        &harness,
        ACME,
        [with_payload("large", &large, Qos::AtLeastOnce)],
    )
    .await;
    let (mut read, mut offset) = (Vec::new(), Some(0));
    while let Some(at) = offset {
        let part = get(&harness, "large", at).await.unwrap();
        let ShownBytes::Base64(text) = part.payload else {
            panic!("the part is no text")
        };
        read.extend(STANDARD.decode(text).unwrap());
        assert_eq!(
            read.len(),
            large
                .len()
                .min(usize::try_from(at).unwrap() + PAYLOAD_PART_BYTES_MAX)
        );
        offset = part.next_offset;
    }
    assert!(
        read == large,
        "a failed assertion must not print the payload"
    );
    let beyond = get(&harness, "large", u32::MAX.into()).await.unwrap();
    assert_eq!(
        (beyond.payload, beyond.size, beyond.next_offset),
        (ShownBytes::Text(String::new()), large.len() as u64, None)
    );

    let properties = |value| {
        ForwardedProperties::from_properties([ForwardedProperty::User("n", value)]).unwrap()
    };
    let long = "v".repeat(40_000);
    let text = Message {
        properties: properties("v"),
        expiry_seconds: Some(3_600),
        ..message("text", &"水".repeat(400), Qos::ExactlyOnce)
    };
    store(
        &harness,
        ACME,
        [
            text,
            Message {
                properties: properties(&long),
                ..small("verbose")
            },
        ],
    )
    .await;
    let (listed, next) = page(&harness, all("#")).await;
    let [text, large, verbose] = &listed[..] else {
        panic!("{} messages, then {next:?}", listed.len())
    };
    assert_eq!(
        (&text.payload, text.next_offset, text.qos),
        (&ShownBytes::Text("水".repeat(341)), Some(1_023), 2)
    );
    assert_eq!(
        text.properties.as_ref().unwrap().user_properties,
        [("n".to_owned(), "v".to_owned())]
    );
    assert!(text.expires_at_ms > Some(text.stored_at_ms));
    assert_eq!(
        (large.next_offset, large.expires_at_ms, &verbose.properties),
        (Some(1_024), None, &None)
    );
}

#[tokio::test(start_paused = true)]
async fn a_page_is_bounded_in_bytes() {
    let harness = Harness::start().await;
    let payload = Bytes::from(vec![0xff; 1_024]);
    store(
        &harness,
        ACME,
        (100..600).map(|n| with_payload(&format!("n/{n}"), &payload, Qos::AtMostOnce)),
    )
    .await;
    let (listed, next) = page(&harness, all("n/#")).await;
    assert!(
        (300..384).contains(&listed.len()),
        "512 KiB hold fewer than 384 payloads in Base64"
    );
    assert_eq!(next, Some(format!("n/{}", 100 + listed.len())));
}

#[tokio::test(start_paused = true)]
async fn each_call_of_a_large_listing_or_purge_does_bounded_work_and_no_subscriber_is_told() {
    let harness = Harness::start().await;
    let mut subscriber = harness.connected(&Hello::new(ACME, "subscriber")).await;
    subscriber.subscribe("#", Qos::AtLeastOnce).await;
    store(
        &harness,
        ACME,
        (0..20_100).map(|n| small(&format!("{n}/other"))),
    )
    .await;
    store(&harness, ACME, [small("the-last/wanted")]).await;
    store(
        &harness,
        ACME,
        (0..1_010).map(|n| small(&format!("the-last/old/{n}"))),
    )
    .await;
    store(&harness, BETA, [small("the-last/old/1")]).await;

    let (nothing, next) = list(&harness, "+/wanted", None, 50).await;
    assert_eq!(
        (nothing, next.as_deref()),
        (Vec::new(), Some("20000/other"))
    );
    assert_eq!(
        list(&harness, "+/wanted", next, 50).await,
        (vec!["the-last/wanted".to_owned()], None)
    );
    assert_eq!(purge(&harness, "+/wanted", true).await, [0, 1]);

    let count = |tenant| harness.retain.figures(tenant_id(tenant)).unwrap().messages;
    assert_eq!(purge(&harness, "the-last/old/#", true).await, [1_000, 10]);
    assert_eq!(count(ACME), 21_111);
    assert_eq!(purge(&harness, "the-last/old/#", false).await, [1_000, 10]);
    assert_eq!([count(ACME), count(BETA)], [20_101, 1]);
    subscriber.expect_nothing().await;
}

#[tokio::test(start_paused = true)]
async fn the_messages_of_a_purged_credential_are_hidden_at_once_and_removed_also_after_a_restart() {
    let until_one_is_left = async |harness: &Harness| {
        until(|| harness.retain.figures(tenant_id(ACME)).unwrap().messages == 1).await;
    };
    let harness = Harness::start().await;
    let topics =
        (0..100).flat_map(|number| [format!("t{number}"), format!("$a{}/{number}", number % 3)]);
    store(&harness, ACME, topics.map(|topic| small(&topic))).await;
    store(&harness, BETA, [small("t1")]).await;
    let mut other = harness.connected(&Hello::new(ACME, "c").by("two")).await;
    other.retain("t1", "kept").await;
    harness.change(crate::harness::revoke(ACME, "two"));
    harness.change(crate::harness::purge(ACME, "one"));
    until_one_is_left(&harness).await;

    store(&harness, ACME, [small("late")]).await;
    assert_eq!(list(&harness, "#", None, 9).await.0, ["t1"]);
    until_one_is_left(&harness).await;

    store(&harness, ACME, [small("interrupted")]).await;
    let harness = harness.reopen(|_folder| {}).await;
    until_one_is_left(&harness).await;
    assert_eq!(harness.retain.figures(tenant_id(BETA)).unwrap().messages, 1);
}
