//! A request, and whether it may be sent again.

use bytes::Bytes;
use reqwest::Method;
use reqwest::header::{
    ACCEPT, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, IF_MATCH, IF_NONE_MATCH,
};
use serde::Serialize;
use tessera_api_types::headers;

use crate::rest::error::Error;
use crate::rest::path::PathAndQuery;
use crate::rest::retry::Repeat;

/// Random bytes of an idempotency key.
const IDEMPOTENCY_KEY_BYTES: usize = 16;

/// One request, ready to be sent any number of times.
pub(crate) struct Request {
    pub(super) method: Method,
    pub(super) path: PathAndQuery,
    pub(super) headers: HeaderMap,
    pub(super) body: Option<Bytes>,
    repeat: Repeat,
}

impl Request {
    /// A request with the rules of its method.
    pub(crate) fn of(method: Method, path: PathAndQuery) -> Result<Self, Error> {
        match method {
            Method::POST => Self::post(path),
            Method::DELETE => Ok(Self::delete(path)),
            // Without `If-Match` a PUT or a merge patch may be repeated: it sets, it does not add.
            _ => Ok(Self::new(method, path)),
        }
    }

    pub(crate) fn get(path: PathAndQuery) -> Self {
        Self::new(Method::GET, path)
    }

    /// A second DELETE would report that nothing was found, or end what has taken the name since, such as the new
    /// session of a device.
    pub(crate) fn delete(path: PathAndQuery) -> Self {
        Self::new(Method::DELETE, path).at_most_once()
    }

    /// A POST is made safe to repeat by a new idempotency key, the same for each sending.
    pub(crate) fn post(path: PathAndQuery) -> Result<Self, Error> {
        let mut random = [0; IDEMPOTENCY_KEY_BYTES];
        getrandom::fill(&mut random)
            .map_err(|error| Error::Options(format!("no random bytes: {error}")))?;
        Self::new(Method::POST, path).idempotency_key(&tessera_tenancy::encode_hex(&random))
    }

    /// Asks for server-sent events, after this position if there is one.
    pub(crate) fn events(path: PathAndQuery, last_event_id: Option<&str>) -> Result<Self, Error> {
        let mut request = Self::get(path);
        request.set(ACCEPT, "text/event-stream")?;
        if let Some(id) = last_event_id {
            request.set(HeaderName::from_static("last-event-id"), id)?;
        }
        Ok(request)
    }

    fn new(method: Method, path: PathAndQuery) -> Self {
        Self {
            method,
            path,
            headers: HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static("application/json"))]),
            body: None,
            repeat: Repeat::Always,
        }
    }

    /// It is repeated only if it is certain that nothing was done. So it needs no idempotency key, and a publish below `QoS` 2
    /// must not have one.
    pub(crate) fn at_most_once(mut self) -> Self {
        self.headers.remove(headers::IDEMPOTENCY_KEY);
        self.repeat = Repeat::IfNotDone;
        self
    }

    pub(crate) fn json(mut self, body: &impl Serialize) -> Result<Self, Error> {
        let json = serde_json::to_vec(body).map_err(|error| Error::Options(error.to_string()))?;
        self.body = Some(json.into());
        let media_type = if self.method == Method::PATCH {
            headers::MERGE_PATCH_JSON
        } else {
            "application/json"
        };
        self.headers
            .insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        Ok(self)
    }

    /// Write only if the resource still has this `ETag`.
    pub(crate) fn if_match(self, etag: Option<&str>) -> Result<Self, Error> {
        self.with_condition(IF_MATCH, etag)
    }

    /// With `*`, write only if the resource does not exist.
    pub(crate) fn if_none_match(self, etag: Option<&str>) -> Result<Self, Error> {
        self.with_condition(IF_NONE_MATCH, etag)
    }

    fn with_condition(mut self, name: HeaderName, etag: Option<&str>) -> Result<Self, Error> {
        if let Some(etag) = etag {
            self.set(name, etag)?;
            self.repeat = Repeat::IfNotDone;
        }
        Ok(self)
    }

    pub(crate) fn idempotency_key(mut self, key: &str) -> Result<Self, Error> {
        self.set(HeaderName::from_static(headers::IDEMPOTENCY_KEY), key)?;
        Ok(self)
    }

    pub(crate) const fn repeat(&self) -> Repeat {
        self.repeat
    }

    pub(crate) fn map_path(mut self, change: impl FnOnce(PathAndQuery) -> PathAndQuery) -> Self {
        self.path = change(self.path);
        self
    }

    fn set(&mut self, name: HeaderName, value: &str) -> Result<(), Error> {
        let value = HeaderValue::from_str(value)
            .map_err(|_| Error::Options(format!("{name}: {value:?} cannot stand in a header")))?;
        self.headers.insert(name, value);
        Ok(())
    }
}
