//! What each request does: it logs in, its body is read and checked, and then it is carried out.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hyper::Method;
use hyper::body::Incoming;
use hyper::http::request::Parts;
use serde_json::value::RawValue;
use tessera_mqtt::Message;
use tessera_tenancy::message::{ExpectedRetained, RetainedChange, RetainedWrite};
use tessera_tenancy::{MessageError, MessageErrorCode, NewMessage, TenantId};
use tokio::time::{Instant, timeout};

use crate::body::{self, Body, Bound, SMALL_BYTES_MAX};
use crate::client::Client;
use crate::head::{self, Caller, Origin};
use crate::json::{self, MessageBatch};
use crate::publisher::{Kind, Publisher, RequestPermit};
use crate::request::NewRequest;
use crate::response::{self, Response};
use crate::{message, refusal};

/// How long a login may take, and how long the acknowledgements of a request.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// An error leaves after this time, and so does the result of a batch in which every message has failed. So a program that
/// repeats its request at once costs little.
pub(crate) const ERROR_DELAY: Duration = Duration::from_millis(20);
/// How long a large response of a device waits for its memory permit.
const RESPONSE_MEMORY_WAIT_MAX: Duration = Duration::from_secs(1);
/// What a request costs besides its MQTT, in the units of the front end's throttle.
const REQUEST_COST: usize = 25;
/// So many bytes of a body cost one unit more.
const BYTES_PER_UNIT: usize = 128;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route {
    Message,
    Batch,
    Request,
    Merge,
}

impl Route {
    /// The one method that it takes, and the same with that of browsers' preflight requests.
    const fn methods(self) -> (Method, &'static str) {
        match self {
            Self::Message | Self::Batch | Self::Request => (Method::POST, "POST, OPTIONS"),
            Self::Merge => (Method::PATCH, "PATCH, OPTIONS"),
        }
    }
}

pub(crate) const ROUTES: [(&str, Route); 4] = [
    ("/v1/messages", Route::Message),
    ("/v1/messages/batch", Route::Batch),
    ("/v1/requests", Route::Request),
    ("/v1/retained", Route::Merge),
];

/// A request whose login is accepted and whose body is read.
struct Admitted<'a> {
    route: Route,
    caller: Caller<'a>,
    client: Arc<Client>,
    tenant: TenantId,
    idempotency_key: Option<&'a str>,
    /// With `?topic=`: the message whose payload is the body, or into which it is merged.
    in_query: Option<NewMessage>,
    body: Body,
    permit: RequestPermit,
}

/// Only a request with a right login keeps its connection open.
pub(crate) async fn respond(
    publisher: &Publisher,
    origin: &Origin,
    head: &Parts,
    body: Incoming,
) -> Response {
    let path = head.uri.path();
    let Some(&(_, route)) = ROUTES.iter().find(|(known, _)| *known == path) else {
        let detail = "this port has POST /v1/messages, /v1/messages/batch and /v1/requests, and PATCH /v1/retained";
        let error = MessageError::new(MessageErrorCode::NotFound, detail);
        return response::last(refuse(&error, path).await);
    };
    let (method, allowed) = route.methods();
    if head.method == Method::OPTIONS {
        return response::last(response::preflight(allowed));
    }
    if head.method != method {
        let detail = format!("this path takes {method}");
        let error = MessageError::new(MessageErrorCode::MethodNotAllowed, detail);
        return response::last(response::allowing(allowed, refuse(&error, path).await));
    }
    match admit(publisher, origin, (route, head), body).await {
        Ok(admitted) => match admitted.carry_out(publisher).await {
            Ok(json) => response::ok(json),
            Err(error) => refuse(&error, path).await,
        },
        Err(error) => response::last(refuse(&error, path).await),
    }
}

pub(crate) async fn refuse(error: &MessageError, path: &str) -> Response {
    tokio::time::sleep(ERROR_DELAY).await;
    response::problem(error, path)
}

async fn admit<'a>(
    publisher: &Publisher,
    origin: &'a Origin,
    (route, head): (Route, &'a Parts),
    incoming: Incoming,
) -> Result<Admitted<'a>, MessageError> {
    let caller = origin.caller(&head.headers)?;
    let deadline = Instant::now() + WAIT_MAX;
    let client = publisher
        .pool
        .client(&caller.pool_key, || caller.login(), deadline)
        .await?;
    let accepted = client.accepted(deadline).await?;
    let (tenant, packet_bytes_max) = (accepted.login.tenant(), accepted.packet_bytes_max());
    let in_query = match (route, head.uri.query().unwrap_or_default()) {
        (Route::Merge, query) => Some(head::topic_in_query(query)?),
        (_, "") => None,
        (Route::Message, query) => Some(head::message_in_query(query)?),
        (Route::Batch | Route::Request, _) => {
            return Err(head::invalid_parameter(
                "this path has no parameters".to_owned(),
            ));
        }
    };
    head::check_media_type(&head.headers, in_query.is_none() || route == Route::Merge)?;
    head::refuse_conditions(&head.headers)?;
    let idempotency_key = head::idempotency_key(&head.headers)?;
    let (kind, bound) = match route {
        Route::Message if in_query.is_some() => (Kind::Publish, Bound::Payload(packet_bytes_max)),
        Route::Message | Route::Merge => (Kind::Publish, Bound::Json(packet_bytes_max)),
        Route::Batch => (Kind::Publish, Bound::Batch),
        Route::Request => (Kind::Request, Bound::Json(packet_bytes_max)),
    };
    let permit = publisher.permit(tenant, kind)?;
    let body = body::read(incoming, bound, (&publisher.memory, tenant)).await;
    let body = body.inspect_err(|error| accepted.login.count_exceeded(error.limit.as_deref()))?;
    let cost = REQUEST_COST + body.bytes.len() / BYTES_PER_UNIT;
    accepted
        .login
        .charge(cost.try_into().unwrap_or(u16::MAX))
        .await;
    // A body can take seconds, and the rights may have changed meanwhile.
    let client = match client.has_ended() || !accepted.login.is_current() {
        true => {
            publisher
                .pool
                .client(
                    &caller.pool_key,
                    || caller.login(),
                    Instant::now() + WAIT_MAX,
                )
                .await?
        }
        false => client,
    };
    Ok(Admitted {
        route,
        caller,
        client,
        tenant,
        idempotency_key,
        in_query,
        body,
        permit,
    })
}

impl Admitted<'_> {
    /// Returns the JSON of a success.
    async fn carry_out(self, publisher: &Publisher) -> Result<Bytes, MessageError> {
        let (
            Body {
                bytes,
                permit: memory,
            },
            key,
        ) = (self.body, self.idempotency_key);
        let (len, has_key, route, in_query) =
            (bytes.len(), key.is_some(), self.route, self.in_query);
        if route == Route::Request {
            let request = publisher
                .compute(len, move || {
                    json::read::<NewRequest>(&bytes)?.check(has_key)
                })
                .await?;
            let via = (self.client, &publisher.topic_queues);
            let response = Box::pin(request.send(via, self.permit, memory)).await?;
            return show_response(publisher, self.tenant, response).await;
        }
        let deadline = Instant::now() + WAIT_MAX;
        if let (Route::Merge, Some(NewMessage { topic, .. })) = (route, &in_query) {
            let patch = publisher.compute(len, move || json::read::<Box<RawValue>>(&bytes));
            let (topic, patch) = (topic.clone(), patch.await?.get().to_owned());
            let write = RetainedWrite {
                expected: ExpectedRetained::Anything,
                change: RetainedChange::Merge { topic, patch },
            };
            let written = Box::pin(publisher.write_retained(&self.client, write, deadline)).await;
            return written.map(response::outcome);
        }
        let check = move || match (route, in_query) {
            (Route::Batch, _) => {
                message::check_batch(json::read::<MessageBatch>(&bytes)?.messages, has_key)
            }
            (_, Some(new)) => Ok(vec![message::check_with(new, bytes, has_key)?]),
            (_, None) => Ok(vec![message::check(json::read(&bytes)?, has_key)?]),
        };
        let messages = publisher.compute(len, check).await?;
        let client = (&self.caller.pool_key[..], self.client);
        let mut results = publisher.publish(client, messages, key, deadline).await?;
        if route == Route::Batch {
            if results.iter().all(Result::is_err) {
                tokio::time::sleep(ERROR_DELAY).await;
            }
            return Ok(response::results(&results));
        }
        let result = results
            .pop()
            .unwrap_or_else(|| Err(refusal::outcome_unknown("it has no result")));
        result.map(response::outcome)
    }
}

/// The JSON for the response of a device. A large one counts for the tenant's memory until it is written.
async fn show_response(
    publisher: &Publisher,
    tenant: TenantId,
    message: Message,
) -> Result<Bytes, MessageError> {
    let len = message.body_bytes();
    if len <= SMALL_BYTES_MAX {
        return Ok(response::received(&message));
    }
    let dropped = || {
        let detail =
            "the response is dropped: other large requests of the tenant use all its memory";
        MessageError::new(MessageErrorCode::NoResponse, detail)
    };
    let permit = timeout(
        RESPONSE_MEMORY_WAIT_MAX,
        publisher.memory.acquire(tenant, len),
    )
    .await
    .map_err(|_| dropped())?;
    let json = publisher
        .compute(len, move || Ok(response::received(&message)))
        .await;
    Ok(permit.attach_to(json.map_err(|_| dropped())?))
}
