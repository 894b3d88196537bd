//! Reads a response: whole, in parts, or as a refusal.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use reqwest::StatusCode;
use reqwest::header::{DATE, ETAG, HeaderMap, HeaderName, LOCATION, RETRY_AFTER, SET_COOKIE};
use serde::de::DeserializeOwned;
use tessera_api_types::{Problem, Secret};
use tessera_tenancy::OperationId;
use tokio::time::timeout;

use crate::rest::error::{ApiError, Error};
use crate::rest::versioned::Versioned;

/// Largest response that is read; the largest page of the API is far below.
const RESPONSE_BYTES_MAX: usize = 16 << 20;

/// A successful response.
pub(crate) struct Response {
    url: String,
    status: StatusCode,
    etag: Option<String>,
    location: Option<String>,
    date: Option<String>,
    /// `NAME=VALUE` of the cookie that it sets.
    cookie: Option<Secret>,
    body: Bytes,
}

impl Response {
    pub(super) async fn read(response: reqwest::Response, url: String) -> Result<Self, Error> {
        let (status, headers) = (response.status(), response.headers().clone());
        let body = read_body(response, &url).await?;
        let header = |name| text_of(&headers, name).map(str::to_owned);
        Ok(Self {
            url,
            status,
            etag: header(&ETAG),
            location: header(&LOCATION),
            date: header(&DATE),
            cookie: cookie_of(&headers),
            body,
        })
    }

    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    /// The user session that it begins.
    pub(crate) fn session(&self) -> Result<Secret, Error> {
        self.cookie.clone().ok_or_else(|| Error::UnexpectedAnswer {
            url: self.url.clone(),
            status: self.status.as_u16(),
            detail: "it begins no session".to_owned(),
        })
    }

    pub(crate) fn json<T: DeserializeOwned>(self) -> Result<T, Error> {
        crate::json::read(&self.body).map_err(|error| Error::UnexpectedAnswer {
            status: self.status.as_u16(),
            detail: error.to_string(),
            url: self.url,
        })
    }

    pub(crate) fn text(self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    pub(crate) fn versioned<T: DeserializeOwned>(mut self) -> Result<Versioned<T>, Error> {
        let etag = self.etag.take().ok_or_else(|| Error::UnexpectedAnswer {
            url: self.url.clone(),
            status: self.status.as_u16(),
            detail: "no ETag".to_owned(),
        })?;
        Ok(Versioned {
            value: self.json()?,
            etag,
        })
    }

    /// The server's clock when it answered.
    pub(crate) fn date(self) -> Option<String> {
        self.date
    }

    /// The operation that goes on after this response: the last part of its `Location`.
    pub(crate) fn operation(&self) -> Option<OperationId> {
        self.location.as_deref()?.rsplit('/').next()?.parse().ok()
    }

    /// The body of a response that may have none, as with 204.
    pub(crate) fn optional_json<T: DeserializeOwned>(self) -> Result<Option<T>, Error> {
        if self.body.is_empty() {
            Ok(None)
        } else {
            self.json().map(Some)
        }
    }
}

/// The body of a successful response, which is read in parts.
#[derive(Debug)]
pub(crate) struct StreamedBody {
    response: reqwest::Response,
    url: String,
    /// How long each part may take.
    deadline: Duration,
    /// A body that has failed looks as if it had ended.
    is_broken: bool,
}

impl StreamedBody {
    pub(super) const fn new(response: reqwest::Response, url: String, deadline: Duration) -> Self {
        Self {
            response,
            url,
            deadline,
            is_broken: false,
        }
    }

    pub(crate) const fn with_deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        if self.is_broken {
            return Err(Error::Options("the download has failed before".to_owned()));
        }
        let part = timeout(self.deadline, self.response.chunk()).await;
        let part = part.map_err(|_| Error::timed_out(&self.url))?;
        self.is_broken = part.is_err();
        part.map_err(|error| Error::transport(&self.url, &error))
    }
}

/// Sends a request. Returns the response if it is a success, with its body not yet read.
pub(super) async fn begin(
    sending: reqwest::RequestBuilder,
    url: &str,
) -> Result<reqwest::Response, Error> {
    let response = sending.send().await;
    let response = response.map_err(|error| Error::transport(url, &error))?;
    if response.status().is_success() {
        return Ok(response);
    }
    let (status, headers) = (response.status(), response.headers().clone());
    let body = read_body(response, url).await?;
    Err(refusal(url.to_owned(), status, &headers, &body))
}

/// The first cookie that a response sets. One without a value only removes a cookie.
fn cookie_of(headers: &HeaderMap) -> Option<Secret> {
    let lines = headers.get_all(SET_COOKIE).iter();
    let mut cookies = lines.filter_map(|line| line.to_str().ok()?.split(';').next());
    let cookie = cookies.find(|cookie| {
        cookie
            .split_once('=')
            .is_some_and(|(_, value)| !value.is_empty())
    })?;
    Some(Secret::new(cookie.to_owned()))
}

async fn read_body(mut response: reqwest::Response, url: &str) -> Result<Bytes, Error> {
    let mut body = BytesMut::new();
    let status = response.status().as_u16();
    while let Some(chunk) = response
        .chunk()
        .await
        .map_err(|error| Error::transport(url, &error))?
    {
        if body.len() + chunk.len() > RESPONSE_BYTES_MAX {
            let detail = format!("more than {RESPONSE_BYTES_MAX} bytes");
            return Err(Error::UnexpectedAnswer {
                url: url.to_owned(),
                status,
                detail,
            });
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.freeze())
}

fn refusal(url: String, status: StatusCode, headers: &HeaderMap, body: &Bytes) -> Error {
    match serde_json::from_slice::<Problem>(body) {
        Ok(problem) => {
            let retry_after = text_of(headers, &RETRY_AFTER)
                .and_then(|seconds| seconds.parse().ok())
                .map(Duration::from_secs);
            Error::Api(Box::new(ApiError {
                problem,
                retry_after,
            }))
        }
        Err(error) => Error::UnexpectedAnswer {
            url,
            status: status.as_u16(),
            detail: error.to_string(),
        },
    }
}

fn text_of<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Option<&'h str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}
