//! Why a target or a broker has not done what it was asked.

use std::fmt;
use std::time::Duration;

/// What an error suggests. It is only a hint: `consumer::rule` decides by what else the target accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// Connecting or logging in has failed, or the destination cannot take any message now.
    Unreached,
    /// It asks for fewer requests.
    Busy,
    /// It asks for fewer messages.
    OverRate,
    /// It has not finished in time.
    Slow,
    /// It says that a message is wrong.
    Content,
    Unknown,
}

impl Cause {
    /// Whether the target asks to be given less.
    pub(crate) const fn is_throttling(self) -> bool {
        matches!(self, Self::Busy | Self::OverRate)
    }

    /// Whether it usually ends by itself.
    pub(crate) const fn is_temporary(self) -> bool {
        !matches!(self, Self::Content | Self::Unknown)
    }
}

/// Tenants read its texts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) cause: Cause,
    /// Our own words. Failures with the same summary count as the same error.
    pub(crate) summary: String,
    /// The other side's words. They may contain a payload, so not everybody may read them.
    pub(crate) response: Option<String>,
    /// How long the target has asked to be left alone.
    pub(crate) retry_after: Option<Duration>,
}

impl Failure {
    pub(crate) fn new(cause: Cause, summary: impl ToString) -> Self {
        Self {
            cause,
            summary: summary.to_string(),
            response: None,
            retry_after: None,
        }
    }

    pub(crate) fn unreached(summary: impl ToString) -> Self {
        Self::new(Cause::Unreached, summary)
    }

    /// `response` must have passed through [`crate::quote::quote`].
    pub(crate) fn with_response(self, response: impl Into<Option<String>>) -> Self {
        let response = response.into().filter(|text| !text.is_empty());
        Self { response, ..self }
    }

    pub(crate) fn with_cause(self, cause: Cause) -> Self {
        Self { cause, ..self }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.response {
            Some(response) => write!(f, "{}. Response: {response}", self.summary),
            None => f.write_str(&self.summary),
        }
    }
}
