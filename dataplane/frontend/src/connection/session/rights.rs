//! What a client may do, by its credential's current policy.
//!
//! When the policy changes, the outbox signals it together with the messages that came since. If the client may not
//! keep one of its subscriptions, it gets none of these messages.

use std::sync::Arc;

use tessera_login::{Login, RefusedCause};
use tessera_mqtt::Message;
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{Action, is_http_client};

use super::{CachedDecision, Session};
use crate::outbox::{EndReason, Outbox};
use crate::state::config_lag::ConfigLag;

impl Session {
    /// The policy is evaluated only if the topic or the policy has changed since the last call.
    pub(crate) fn may_publish(&mut self, message: &Message) -> bool {
        if self.device.may_do_all() {
            return owner_of(message.topic.as_bytes()).is_none();
        }
        let topic = &message.topic;
        let action = if message.retain {
            Action::PublishRetained
        } else {
            Action::Publish
        };
        if let Some(decision) = &self.publish_decision
            && decision.action == action
            && *decision.topic == *topic.as_bytes()
        {
            return decision.is_allowed;
        }
        let is_allowed = self.may(action, topic.as_bytes());
        self.publish_decision = Some(Box::new(CachedDecision {
            action,
            topic: topic.as_bytes().into(),
            is_allowed,
        }));
        is_allowed
    }

    /// Takes over the credential's current policy. An error: the connection must end.
    pub(crate) fn update_policy(&mut self, login: &Login) -> Result<(), EndReason> {
        let policy = login.current_policy(&self.device.identity);
        self.device.policy = policy.map_err(|cause| end_reason(&cause))?;
        let client = self.outbox.client().as_bytes();
        if !is_http_client(client) && !self.device.may_connect_as(client) {
            return Err(EndReason::ConnectDenied);
        }
        // The last topic stays, because a preview of the next change judges it.
        if let Some(mut decision) = self.publish_decision.take() {
            decision.is_allowed = self.may(decision.action, &decision.topic);
            self.publish_decision = Some(decision);
        }
        Ok(())
    }

    /// The client has proved again who it is. From now on, the connection relies on this.
    pub(crate) fn reauthenticate(&mut self) {
        let proved = self.scram.as_ref().and_then(|scram| scram.take_proved());
        if let Some(device) = proved {
            self.outbox.set_identity(Arc::clone(&device.identity));
            self.device = device;
            // The secret may have been removed meanwhile.
            self.outbox.credential_changed();
        }
    }

    pub(crate) fn may(&self, action: Action, topics: &[u8]) -> bool {
        let client_id = self.outbox.client().as_bytes();
        self.device.may(action, client_id, topics)
    }
}

/// Ends a connection whose denials this node cannot confirm. What was denied stays stored for its next connection.
pub(crate) fn end_behind(outbox: &Outbox, lag: ConfigLag) {
    tracing::debug!(%lag, "a connection ends instead of dropping what is denied");
    outbox.end(EndReason::ConfigBehind);
}

/// Why a connection ends whose device could not log in any more.
pub(crate) const fn end_reason(cause: &RefusedCause) -> EndReason {
    match cause {
        RefusedCause::UnknownTenant | RefusedCause::Suspended => EndReason::TenantClosed,
        RefusedCause::ConnectDenied | RefusedCause::ClientIdDenied => EndReason::ConnectDenied,
        RefusedCause::LoginChanged => EndReason::LoginChanged,
        RefusedCause::Unavailable => EndReason::ConfigBehind,
        // A token is verified only once. Later, only its issuer's variable claims can stop fitting it.
        RefusedCause::Token(_) => EndReason::VariableClaimsChanged,
        RefusedCause::NotNamed(_)
        | RefusedCause::SeveralTenants(_)
        | RefusedCause::OtherCertificate
        | RefusedCause::UnknownUser
        | RefusedCause::WrongSecret
        | RefusedCause::WrongPassword
        | RefusedCause::Scram(_)
        | RefusedCause::NoKeys
        | RefusedCause::Certificate(_)
        | RefusedCause::OtherUsername
        | RefusedCause::OtherClientId
        | RefusedCause::WebhookRefused
        | RefusedCause::WebhookFailed(_)
        | RefusedCause::NothingShown
        | RefusedCause::Busy
        | RefusedCause::TooManyFailures => EndReason::CredentialRevoked,
    }
}
