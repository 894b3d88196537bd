//! Publishes messages for a caller of the API. A node checks and sends them, as it does for its own HTTP routes.

use std::time::{Duration, Instant};

use tessera_api_types::{ErrorCode, NewMessage};
use tessera_domain::Violation;
use tessera_tenancy::{
    MessageError, MessageErrorCode, NodeRequestKind, NodeResponse, PublishOutcome, PublishRequest,
    PublishResult, TenantId, message,
};

use crate::app::App;
use crate::error::ApiError;

/// Where the first message of a batch stands in its body.
const FIRST_MESSAGE: &str = "/messages/0";

impl App {
    /// Counts a request that publishes. Call it before the entry of the audit log is written.
    pub(crate) fn admit_publish(&self, tenant: TenantId) -> Result<(), ApiError> {
        self.request_rates.count_publish(tenant, Instant::now())
    }

    /// Publishes one message.
    pub(crate) async fn publish_one(
        &self,
        tenant: TenantId,
        message: message::NewMessage,
        idempotency_key: Option<String>,
    ) -> Result<PublishOutcome, ApiError> {
        let request = PublishRequest {
            messages: vec![message],
            idempotency_key,
        };
        self.request_one(tenant, NodeRequestKind::Publish(request))
            .await
    }

    /// Publishes a retained message that depends on the former one.
    pub(crate) async fn write_retained(
        &self,
        tenant: TenantId,
        write: message::RetainedWrite,
    ) -> Result<PublishOutcome, ApiError> {
        self.request_one(tenant, NodeRequestKind::WriteRetained(write))
            .await
    }

    async fn request_one(
        &self,
        tenant: TenantId,
        kind: NodeRequestKind,
    ) -> Result<PublishOutcome, ApiError> {
        let results = self.request_publish(tenant, kind).await?;
        let first = results.map(|results| results.into_iter().next());
        let result = first.transpose().ok_or_else(ApiError::internal)?;
        result.flatten().map_err(|mut error| {
            error.pointer = error.pointer.map(|at| at.replacen(FIRST_MESSAGE, "", 1));
            error.into()
        })
    }

    /// Publishes messages in their order, and returns a result for each.
    pub(crate) async fn publish_all(
        &self,
        tenant: TenantId,
        request: PublishRequest,
    ) -> Result<Vec<PublishResult>, ApiError> {
        Ok(self
            .request_publish(tenant, NodeRequestKind::Publish(request))
            .await??)
    }

    async fn request_publish(
        &self,
        tenant: TenantId,
        kind: NodeRequestKind,
    ) -> Result<Result<Vec<PublishResult>, MessageError>, ApiError> {
        let response = self.request_serving_node(tenant, kind).await?;
        let NodeResponse::Published { results } = response else {
            let detail = "the broker did not confirm the messages";
            return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
        };
        Ok(results)
    }
}

/// A message as nodes read it.
pub(crate) fn to_node(new: NewMessage) -> message::NewMessage {
    let property = |given: tessera_api_types::UserProperty| message::UserProperty {
        name: given.name,
        value: given.value,
    };
    message::NewMessage {
        topic: new.topic,
        payload: new.payload,
        payload_base64: new.payload_base64,
        qos: new.qos,
        retain: new.retain,
        expiry_seconds: new.expiry_seconds,
        content_type: new.content_type,
        response_topic: new.response_topic,
        correlation_data: new.correlation_data,
        correlation_data_base64: new.correlation_data_base64,
        payload_is_utf8: new.payload_is_utf8,
        user_properties: new
            .user_properties
            .map(|all| all.into_iter().map(property).collect()),
    }
}

/// The code of this API for the code of a node.
pub(crate) fn code_of(code: MessageErrorCode) -> ErrorCode {
    let mut all = ErrorCode::ALL.iter().copied();
    all.find(|own| own.as_str() == code.as_str())
        .unwrap_or(ErrorCode::Internal)
}

impl From<MessageError> for ApiError {
    fn from(error: MessageError) -> Self {
        match (error.pointer, error.retry_after_seconds) {
            (Some(pointer), _) => Violation::new(pointer, "invalid_value", error.detail).into(),
            (None, Some(seconds)) if error.code == MessageErrorCode::RateLimited => {
                Self::rate_limited(error.detail, Duration::from_secs(seconds.into()))
            }
            (None, _) => Self::new(code_of(error.code), error.detail),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admission::request_rates::RequestRates;

    #[test]
    fn each_code_of_nodes_is_a_code_of_the_api_with_the_same_status_and_title() {
        for code in MessageErrorCode::ALL {
            let own = code_of(*code);
            assert_eq!(
                (own.as_str(), own.status(), own.title()),
                (code.as_str(), code.status(), code.title())
            );
        }
    }

    #[test]
    fn each_tenant_may_publish_100_times_a_second_after_a_burst_of_two_seconds() {
        let (rates, begin) = (RequestRates::new(1, 2), Instant::now());
        let passed = |tenant, seconds| {
            let tenant = TenantId::from_bytes([tenant; 16]);
            let now = begin + Duration::from_secs(seconds);
            (0..300)
                .filter(|_| rates.count_publish(tenant, now).is_ok())
                .count()
        };
        assert_eq!([passed(1, 0), passed(1, 1), passed(2, 1)], [200, 100, 200]);
    }
}
