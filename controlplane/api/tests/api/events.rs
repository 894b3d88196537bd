//! Events, presence and the deliveries of webhooks, with nodes that have a log in memory.

mod deliveries;
mod organizations;

use std::sync::{Arc, Mutex, MutexGuard};

use reqwest::Method;
use serde_json::{Value, json};
use tessera_tenancy::event_request::{
    EventPage, EventQuery, EventRequest, EventResponse, ListedEvent, ListedPresence, PresencePage,
};
use tessera_tenancy::object::DROPPED_EVENT_TYPE;
use tessera_tenancy::{EventCursor, NodeRequest, NodeRequestKind, NodeResponse, TenantId};

use crate::clients::AnsweringNode;
use crate::rig::Rig;
use crate::streams::TestStream;

const EVENTS: &str = "/v1/tenants/acme/events";
const STREAM: &str = "/v1/tenants/acme/events/stream";
const PRESENCE: &str = "/v1/tenants/acme/presence";
const CONNECTED: &str = "tessera.client.connected.v1";

/// A node that answers requests about events, until it is dropped.
pub(crate) async fn event_node(
    rig: &Rig,
    node: u64,
    answer: impl Fn(TenantId, &EventRequest) -> EventResponse + Send + Sync + 'static,
) -> AnsweringNode {
    let respond = move |request: &NodeRequest| match &request.kind {
        NodeRequestKind::Events { request: about } => NodeResponse::Events {
            response: answer(request.tenant.unwrap(), about),
        },
        NodeRequestKind::KeepsSessions => NodeResponse::Done,
        _ => NodeResponse::Unavailable,
    };
    AnsweringNode::start(rig, node, respond).await
}

/// Its events have the sequence numbers after `gone`, up to `end`. Odd ones are about the client `a`, even ones about `b`.
#[derive(Default)]
struct Log {
    gone: u64,
    end: u64,
    refusal: Option<EventResponse>,
}

struct LogNode {
    log: Arc<Mutex<Log>>,
    _node: AnsweringNode,
}

impl LogNode {
    async fn start(rig: &Rig, gone: u64, end: u64) -> Self {
        let log = Arc::new(Mutex::new(Log {
            gone,
            end,
            refusal: None,
        }));
        let shared = Arc::clone(&log);
        let _node = event_node(rig, 1, move |_, request| {
            shared.lock().unwrap().respond(request)
        })
        .await;
        Self { log, _node }
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap()
    }
}

impl Log {
    fn respond(&self, request: &EventRequest) -> EventResponse {
        match (&self.refusal, request) {
            (Some(refusal), _) => refusal.clone(),
            (None, EventRequest::Read(query)) => EventResponse::Events(self.read(query)),
            (None, other) => panic!("{other:?}"),
        }
    }

    fn read(&self, query: &EventQuery) -> EventPage {
        let from = query.from.map(EventCursor::last_sequence);
        let mut rest: Vec<u64> = if query.newest_first {
            (self.gone + 1..=from.unwrap_or(self.end)).rev().collect()
        } else {
            (from.unwrap_or(0).max(self.gone) + 1..=self.end).collect()
        };
        rest.retain(|sequence| query.filter.matches(CONNECTED, Some(client_of(*sequence))));
        let next = rest
            .get(query.limit as usize)
            .map(|next| next - u64::from(!query.newest_first));
        rest.truncate(query.limit as usize);
        let has_gap =
            !query.newest_first && from.is_some_and(|from| (1..self.gone).contains(&from));
        let dropped = has_gap.then(|| listed(self.gone, DROPPED_EVENT_TYPE, None));
        let events = rest
            .into_iter()
            .map(|sequence| listed(sequence, CONNECTED, Some(client_of(sequence))));
        EventPage {
            events: dropped.into_iter().chain(events).collect(),
            next: EventCursor::after(next.unwrap_or(self.end)),
            more: next.is_some(),
            end: EventCursor::after(self.end),
        }
    }
}

fn client_of(sequence: u64) -> &'static str {
    if sequence % 2 == 1 { "a" } else { "b" }
}

fn listed(sequence: u64, event_type: &str, client: Option<&str>) -> ListedEvent {
    let id = client.map_or_else(|| "dropped".to_owned(), |_| sequence.to_string());
    let event = json!({"specversion": "1.0", "id": id, "source": "s", "type": event_type, "time": "2027-01-01T00:00:00Z",
        "subject": client, "datacontenttype": "application/json", "data": {"sequence": sequence}});
    ListedEvent {
        cursor: EventCursor::after(sequence),
        json: event.to_string(),
    }
}

fn cursor(sequence: u64) -> String {
    EventCursor::after(sequence).to_string()
}

/// One member of each item of a list, through all its pages.
async fn all(rig: &Rig, path: &str, member: &str) -> String {
    let (mut next, mut found) = (path.to_owned(), Vec::new());
    loop {
        let page = rig.get(&next).expect(200).await.json();
        let items = page["data"].as_array().unwrap();
        assert!(items.len() <= 2);
        found.extend(
            items
                .iter()
                .map(|item| item[member].as_str().unwrap().to_owned()),
        );
        let Some(cursor) = page["next_cursor"].as_str() else {
            return found.join(" ");
        };
        next = format!("{path}&cursor={cursor}");
    }
}

/// The ids of the events up to a position.
async fn until_position(stream: &mut TestStream, sequence: u64) -> Vec<String> {
    let mut ids = Vec::new();
    loop {
        let frame = stream.next_frame().await.unwrap();
        if let Some(id) = frame.data["id"].as_str() {
            assert_eq!(frame.data["cursor"].as_str(), frame.id.as_deref());
            ids.push(id.to_owned());
        }
        if frame.id.unwrap() == cursor(sequence) {
            return ids;
        }
    }
}

#[tokio::test]
async fn events_are_listed_in_pages_in_both_orders() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let _node = LogNode::start(&rig, 2, 7).await;
    for (query, expected) in [
        (String::new(), "3 4 5 6 7"),
        (format!("&after={}", cursor(4)), "5 6 7"),
        (format!("&after={}", cursor(7)), ""),
        (format!("&after={}", cursor(1)), "dropped 3 4 5 6 7"),
        (format!("&after={}&client_id=b", cursor(1)), "dropped 4 6"),
        (format!("&type={CONNECTED}&client_id=a"), "3 5 7"),
        ("&type=tessera.session.ended.v1".to_owned(), ""),
        ("&order=newest".to_owned(), "7 6 5 4 3"),
        (format!("&order=newest&after={}", cursor(4)), "7 6 5"),
    ] {
        assert_eq!(
            all(&rig, &format!("{EVENTS}?limit=2{query}"), "id").await,
            expected,
            "{query}"
        );
    }
    let first = rig.get(&format!("{EVENTS}?limit=1")).expect(200).await;
    assert_eq!(first.field("/data/0/cursor"), cursor(3));
    let other_order = format!(
        "{EVENTS}?order=newest&cursor={}",
        first.field("/next_cursor")
    );
    rig.get(&other_order).refused(400, "invalid_cursor").await;
}

#[tokio::test]
async fn requests_about_the_log_are_refused_with_their_reason() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let paths = [EVENTS, STREAM, PRESENCE, "/v1/tenants/acme/presence/a"];
    let all_refused = async |status, code| {
        for path in paths {
            rig.get(path).refused(status, code).await;
        }
    };
    all_refused(503, "nodes_unavailable").await;
    let node = LogNode::start(&rig, 0, 3).await;
    for path in [EVENTS, STREAM] {
        let long = format!("client_id={}", "c".repeat(257));
        for query in [
            "type=connected",
            "client_id=",
            &long,
            "order=first",
            "limit=0",
        ] {
            rig.get(&format!("{path}?{query}"))
                .refused(400, "invalid_parameter")
                .await;
        }
        rig.get(&format!("{path}?after=7"))
            .refused(400, "invalid_cursor")
            .await;
    }
    for id in ["7".to_owned(), cursor(4)] {
        rig.get(STREAM)
            .header("last-event-id", &id)
            .refused(400, "invalid_cursor")
            .await;
    }
    node.log().refusal = Some(EventResponse::LogOff);
    all_refused(409, "event_log_off").await;
    node.log().refusal = Some(EventResponse::Unknown);
    all_refused(409, "upgrade_needed").await;
}

#[tokio::test]
async fn streams_begin_now_or_resume_and_end_with_the_log() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let node = LogNode::start(&rig, 2, 4).await;
    let open = async |query: &str, last_event_id: Option<u64>| {
        let (path, id) = (format!("{STREAM}?{query}"), last_event_id.map(cursor));
        rig.stream(&acme.viewer, &path, id.as_deref()).await
    };
    let (mut now, mut filtered) = (open("", None).await, open("client_id=a", None).await);
    let mut resumed = open(&format!("after={}", cursor(4)), Some(3)).await;
    let mut too_late = open(&format!("after={}", cursor(1)), None).await;
    let first = now.next_frame().await.unwrap();
    assert_eq!((first.id, first.data), (Some(cursor(4)), Value::Null));
    // More than one page.
    node.log().end = 600;
    let ids = |first: u64, step| {
        (first..=600)
            .step_by(step)
            .map(|id| id.to_string())
            .collect::<Vec<_>>()
    };
    assert_eq!(until_position(&mut now, 600).await, ids(5, 1));
    assert_eq!(until_position(&mut filtered, 600).await, ids(5, 2));
    assert_eq!(until_position(&mut resumed, 600).await, ids(4, 1));
    let found = until_position(&mut too_late, 600).await;
    assert_eq!(
        (found[0].as_str(), &found[1..]),
        ("dropped", &ids(3, 1)[..])
    );

    node.log().refusal = Some(EventResponse::LogOff);
    for mut stream in [now, filtered, resumed, too_late] {
        let last = stream.next_frame().await.unwrap();
        assert_eq!(
            (last.event.as_deref(), &last.data["code"]),
            (Some("problem"), &json!("event_log_off"))
        );
        assert_eq!(stream.next_frame().await, None);
    }
}

#[tokio::test]
async fn only_a_reader_of_a_former_log_is_told_of_a_gap_when_a_new_one_begins() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let node = LogNode::start(&rig, 0, 0).await;
    let mut new = rig.stream(&rig.admin, STREAM, None).await;
    let mut former = rig.stream(&rig.admin, STREAM, Some(&cursor(3))).await;
    *node.log() = Log {
        gone: 100,
        end: 101,
        refusal: None,
    };
    assert_eq!(until_position(&mut new, 101).await, ["101"]);
    assert_eq!(until_position(&mut former, 101).await, ["dropped", "101"]);
}

#[tokio::test]
async fn a_tenant_has_ten_streams_which_end_when_the_control_plane_stops() {
    let mut rig = Rig::start().await;
    let (acme, other) = (rig.tenant("acme").await, rig.tenant("other").await);
    let node = LogNode::start(&rig, 0, 0).await;
    let mut streams = Vec::new();
    for _ in 0..10 {
        streams.push(rig.stream(&rig.admin, STREAM, None).await);
    }
    rig.get(STREAM).refused(429, "rate_limited").await;
    rig.call(Method::GET, EVENTS)
        .by(&acme.viewer)
        .expect(200)
        .await;
    streams.push(
        rig.stream(&other.viewer, "/v1/tenants/other/events/stream", None)
            .await,
    );
    drop((node, streams.pop()));
    rig.stop().await;
    for mut stream in streams {
        assert_eq!(stream.next_frame().await.unwrap().id, Some(cursor(0)));
        assert_eq!(stream.next_frame().await, None);
    }
}

#[tokio::test]
async fn presence_is_listed_and_found_by_any_identifier() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let client = |client_id: &str, online: bool| ListedPresence {
        client_id: client_id.to_owned(),
        online,
        since_ms: 1_000,
        username: "sensor".to_owned(),
        address: "::ffff:192.0.2.7".parse().unwrap(),
        cause: (!online).then(|| "server_failed".to_owned()),
    };
    let known = [
        client("..", false),
        client("aa", true),
        client("bb", true),
        client("cc", false),
    ];
    let _node = event_node(&rig, 1, move |_, request| {
        let is_wanted = |client: &ListedPresence| match request {
            EventRequest::Presence { client_id } => client.client_id == *client_id,
            EventRequest::ListPresence { after, online, .. } => {
                Some(&client.client_id) > after.as_ref()
                    && online.is_none_or(|online| online == client.online)
            }
            other => panic!("{other:?}"),
        };
        EventResponse::Presence(PresencePage {
            clients: known.iter().filter(|one| is_wanted(one)).cloned().collect(),
            examined_until: None,
        })
    })
    .await;
    for (query, expected) in [
        ("", ".. aa bb cc"),
        ("&online=true", "aa bb"),
        ("&online=false", ".. cc"),
    ] {
        assert_eq!(
            all(&rig, &format!("{PRESENCE}?limit=2{query}"), "client_id").await,
            expected
        );
    }
    let found = rig
        .get("/v1/tenants/acme/client/presence?client_id=..")
        .expect(200)
        .await;
    let expected = json!({"client_id": "..", "online": false, "since": "1970-01-01T00:00:01Z", "username": "sensor",
        "address": "192.0.2.7", "cause": "server_failed"});
    assert_eq!(found.json(), expected);
    assert_eq!(
        rig.get(&format!("{PRESENCE}/aa"))
            .expect(200)
            .await
            .field("/online"),
        "true"
    );
    for unknown in ["zz".to_owned(), "a%00".to_owned(), "c".repeat(257)] {
        rig.get(&format!("{PRESENCE}/{unknown}"))
            .refused(404, "not_found")
            .await;
    }
}
