//! A response that goes on: its items come as server-sent events.

use std::marker::PhantomData;
use std::time::Duration;

use serde::de::DeserializeOwned;

use super::client::{Client, Request, StreamedBody};
use super::error::{ApiError, Error};
use super::path::PathAndQuery;
use super::sse::{FRAME_BYTES_MAX, Frame, FrameTooLarge, Parser};

/// A stream is broken if it has missed three heartbeats.
const SILENCE_MAX: Duration = Duration::from_secs(45);

/// An operation whose stream can go on where it was interrupted.
pub trait Resumable {}

/// The items of the operation `O`, as they happen. Dropping it closes the stream.
///
/// Once a [`Resumable`] stream has been open, it connects again for as long as the server is away, and neither skips nor
/// repeats an item. Only a refusal that no repetition can mend, such as that of a deleted key, is returned as an error.
#[derive(Debug)]
#[must_use = "nothing is sent until it is opened or read"]
pub struct EventStream<T, O> {
    client: Client,
    path: PathAndQuery,
    is_resumable: bool,
    last_event_id: Option<String>,
    state: State,
    /// How often it has failed since its last frame.
    failures: u32,
    types: PhantomData<fn() -> (T, O)>,
}

#[derive(Debug)]
enum State {
    New,
    Open(Box<Connection>),
    Interrupted,
    Ended,
}

#[derive(Debug)]
struct Connection {
    body: StreamedBody,
    parser: Parser,
}

impl<T, O: Resumable> EventStream<T, O> {
    /// Begins after this position, which [`last_event_id`](Self::last_event_id) has given.
    pub fn resume_after(mut self, last_event_id: impl Into<String>) -> Self {
        self.last_event_id = Some(last_event_id.into());
        self
    }

    /// The position after the last item that was returned. Store it to go on there after a restart.
    pub fn last_event_id(&self) -> Option<&str> {
        self.last_event_id.as_deref()
    }

    pub(super) const fn resumable(mut self) -> Self {
        self.is_resumable = true;
        self
    }
}

impl<T: DeserializeOwned, O> EventStream<T, O> {
    /// Returns when the server has accepted the stream, so that it has all that happens from then on. [`next`](Self::next)
    /// does this by itself. After an error it may be called again.
    pub async fn open(&mut self) -> Result<(), Error> {
        if matches!(self.state, State::New) {
            let body = self.client.stream(self.request()?).await?;
            self.state = State::open(body);
        }
        Ok(())
    }

    /// The next item. `None` says that the stream is complete, or has returned its error. No item is lost if this call is
    /// cancelled, for example in `select!`.
    pub async fn next(&mut self) -> Result<Option<T>, Error> {
        self.open().await?;
        loop {
            let error = match self.read_item().await {
                Ok(item) => return Ok(item),
                Err(error) => error,
            };
            self.failures = self.failures.saturating_add(1);
            match self.client.pause_of_stream(self.failures, &error) {
                Some(pause) if self.is_resumable => {
                    self.state = State::Interrupted;
                    tokio::time::sleep(pause).await;
                }
                _ => {
                    self.state = State::Ended;
                    return Err(error);
                }
            }
        }
    }

    async fn read_item(&mut self) -> Result<Option<T>, Error> {
        loop {
            let connection = match &mut self.state {
                State::Open(connection) => connection,
                State::Ended => return Ok(None),
                State::New | State::Interrupted => {
                    self.state = State::open(self.client.stream_again(&self.request()?).await?);
                    continue;
                }
            };
            let frame = connection.next_frame().await?;
            match (frame.name.as_deref(), frame.data) {
                (Some("problem"), Some(data)) => {
                    return Err(Error::Api(Box::new(ApiError {
                        problem: connection.parse(&data)?,
                        retry_after: None,
                    })));
                }
                (Some("end"), _) => self.state = State::Ended,
                (None, Some(data)) => {
                    let item = connection.parse(&data)?;
                    self.advance(frame.id);
                    return Ok(Some(item));
                }
                _ => self.advance(frame.id),
            }
        }
    }

    fn advance(&mut self, id: Option<String>) {
        self.failures = 0;
        if id.is_some() {
            self.last_event_id = id;
        }
    }

    fn request(&self) -> Result<Request, Error> {
        Request::events(self.path.clone(), self.last_event_id.as_deref())
    }
}

impl<T, O> EventStream<T, O> {
    pub(super) fn new(client: &Client, path: PathAndQuery) -> Self {
        Self {
            client: client.clone(),
            path,
            is_resumable: false,
            last_event_id: None,
            state: State::New,
            failures: 0,
            types: PhantomData,
        }
    }

    pub(super) fn resuming_after(self, last_event_id: Option<String>) -> Self {
        Self {
            is_resumable: true,
            last_event_id,
            ..self
        }
    }

    pub(super) fn with(mut self, name: &str, value: &str) -> Self {
        self.path = self.path.with(name, value);
        self
    }
}

impl State {
    fn open(body: StreamedBody) -> Self {
        Self::Open(Box::new(Connection {
            body: body.with_deadline(SILENCE_MAX),
            parser: Parser::default(),
        }))
    }
}

impl Connection {
    async fn next_frame(&mut self) -> Result<Frame, Error> {
        loop {
            match self.parser.next() {
                Ok(Some(frame)) => return Ok(frame),
                Ok(None) => {}
                Err(FrameTooLarge) => {
                    return Err(
                        self.unexpected(format!("an event has more than {FRAME_BYTES_MAX} bytes"))
                    );
                }
            }
            let part = self.body.next().await?.ok_or_else(|| Error::Transport {
                url: self.body.url().to_owned(),
                reason: "the stream has stopped before its end".to_owned(),
                never_sent: false,
            })?;
            self.parser.push(&part);
        }
    }

    fn parse<T: DeserializeOwned>(&self, data: &str) -> Result<T, Error> {
        crate::json::read(data.as_bytes()).map_err(|error| self.unexpected(error.to_string()))
    }

    fn unexpected(&self, detail: String) -> Error {
        Error::UnexpectedAnswer {
            url: self.body.url().to_owned(),
            status: 200,
            detail,
        }
    }
}
