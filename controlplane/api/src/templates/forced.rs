//! The parameter `force`, with which a write may discard the backlogs of a template's integrations.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use serde::Deserialize;
use tessera_api_types::ErrorCode;
use tessera_tenancy::ObjectName;

use crate::app::App;
use crate::error::ApiError;
use crate::request::write::{Wait, Write};

/// The parameters of such a write.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ForceParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    wait: Option<Wait>,
    /// With `true`, the write may delete copies of a template's integrations, with their backlogs and dead letters.
    force: Option<bool>,
}

/// A write with those parameters.
pub(crate) struct ForcedWrite {
    pub(crate) write: Write,
    pub(crate) backlogs: Backlogs,
}

/// Whether the copy of an integration may be deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Backlogs {
    Keep,
    MayDiscard,
}

impl FromRequestParts<Arc<App>> for ForcedWrite {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let (write, params) = Write::read(parts, app, |params: &ForceParams| params.wait).await?;
        let backlogs = match params.force {
            Some(true) => Backlogs::MayDiscard,
            Some(false) | None => Backlogs::Keep,
        };
        Ok(Self { write, backlogs })
    }
}

impl Backlogs {
    /// Refuses to delete the copies of an integration without `force`.
    pub(crate) fn check_removal(self, integration: &ObjectName) -> Result<(), ApiError> {
        if self == Self::MayDiscard {
            return Ok(());
        }
        let detail = format!(
            "this would delete the integration {integration} with its backlog and its dead letters; \
             send `force=true` if those may be lost"
        );
        Err(ApiError::new(ErrorCode::TemplateConflict, detail))
    }
}
