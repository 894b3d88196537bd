//! Reads streams of server-sent events.

use serde_json::Value;

use crate::rig::Rig;

/// A stream that is open.
pub(crate) struct TestStream {
    response: reqwest::Response,
    unread: Vec<u8>,
}

/// One block of a stream.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct TestFrame {
    pub(crate) id: Option<String>,
    pub(crate) event: Option<String>,
    /// Null if the frame has none.
    pub(crate) data: Value,
}

impl Rig {
    /// Opens a stream with an API key.
    pub(crate) async fn stream(
        &self,
        secret: &str,
        path: &str,
        last_event_id: Option<&str>,
    ) -> TestStream {
        let mut request = self
            .client
            .get(format!("{}{path}", self.url))
            .bearer_auth(secret);
        if let Some(id) = last_event_id {
            request = request.header("last-event-id", id);
        }
        let response = request.send().await.unwrap();
        assert_eq!(response.status(), 200, "{}", response.text().await.unwrap());
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        TestStream {
            response,
            unread: Vec::new(),
        }
    }
}

impl TestStream {
    /// The next frame that is no heartbeat. `None`: the stream has ended.
    pub(crate) async fn next_frame(&mut self) -> Option<TestFrame> {
        loop {
            let Some(end) = self.unread.windows(2).position(|pair| pair == b"\n\n") else {
                self.unread.extend(self.response.chunk().await.unwrap()?);
                continue;
            };
            let block = String::from_utf8(self.unread.drain(..end + 2).collect()).unwrap();
            let field = |name: &str| block.lines().find_map(|line| line.strip_prefix(name));
            if field(":").is_none() {
                return Some(TestFrame {
                    id: field("id: ").map(str::to_owned),
                    event: field("event: ").map(str::to_owned),
                    data: field("data: ").map_or(Value::Null, |json| json.parse().unwrap()),
                });
            }
        }
    }
}
