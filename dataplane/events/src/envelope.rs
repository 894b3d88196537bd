//! The form in which events leave the node: `CloudEvents` 1.0 as JSON.

use serde::Serialize;
use tessera_tenancy::TenantId;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

#[derive(Serialize)]
struct CloudEvent<'a, Data> {
    specversion: &'static str,
    id: &'a str,
    source: &'a str,
    r#type: &'static str,
    time: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    subject: Option<&'a str>,
    datacontenttype: &'static str,
    data: &'a Data,
}

/// What an event says besides its data.
pub(crate) struct Envelope<'a> {
    pub(crate) tenant: TenantId,
    /// Names it among all events of the tenant.
    pub(crate) id: &'a str,
    pub(crate) type_name: &'static str,
    pub(crate) at_ms: u64,
    pub(crate) subject: Option<&'a str>,
}

impl Envelope<'_> {
    pub(crate) fn encode(&self, data: &impl Serialize) -> String {
        let at = i128::from(self.at_ms) * 1_000_000;
        let time =
            OffsetDateTime::from_unix_timestamp_nanos(at).unwrap_or(OffsetDateTime::UNIX_EPOCH);
        let event = CloudEvent {
            specversion: "1.0",
            id: self.id,
            source: &format!("/tenants/{}", self.tenant),
            r#type: self.type_name,
            time: &time.format(&Rfc3339).unwrap_or_default(),
            subject: self.subject,
            datacontenttype: "application/json",
            data,
        };
        // Serialising these types cannot fail: no map has keys that are not text.
        serde_json::to_string(&event).unwrap_or_default()
    }
}
