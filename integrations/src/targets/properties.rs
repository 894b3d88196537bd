//! The MQTT 5 properties of a message, under the names that all targets give them.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Serialize;
use tessera_api_types::UserProperty;
use tessera_sdk::mqtt::{ForwardedProperty, Message};

#[derive(Debug, Default, PartialEq, Serialize)]
pub(super) struct Properties {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) content_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) response_topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) correlation_data_base64: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) user_properties: Vec<UserProperty>,
}

impl Properties {
    pub(super) fn of(message: &Message) -> Self {
        let mut all = Self::default();
        for property in &message.properties {
            match property {
                ForwardedProperty::PayloadFormat(_) => {}
                ForwardedProperty::ContentType(text) => all.content_type = Some(text.into()),
                ForwardedProperty::ResponseTopic(text) => all.response_topic = Some(text.into()),
                ForwardedProperty::CorrelationData(data) => {
                    all.correlation_data_base64 = Some(BASE64_STANDARD.encode(data));
                }
                ForwardedProperty::User(name, value) => {
                    all.user_properties.push(UserProperty::new(name, value));
                }
            }
        }
        all
    }

    /// `None` if there are no properties.
    pub(super) fn to_json(&self) -> Option<String> {
        if *self == Self::default() {
            return None;
        }
        serde_json::to_string(self).ok()
    }
}
