//! Who the client is: by what its CONNECT shows, or by an exchange that follows it.

use std::sync::Arc;

use tessera_login::{Attempt, DisclosedCause, Identity, LoggedIn, NotNamed, Refused, RefusedCause};
use tessera_mqtt::{ClientId, Connect, LastPacket, ReasonCode};
use tessera_session::{ConnectRequest, Refusal};

use super::Connecting;
use super::rate::unanswered;
use crate::connection::End;
use crate::connection::scram::Scram;

impl Connecting {
    pub(super) async fn log_in(
        &mut self,
        request: &ConnectRequest,
        arrived_ms: u64,
    ) -> Result<LoggedIn, Refusal> {
        let (state, peer) = (Arc::clone(&self.state), self.peer.clone());
        let connect = &request.connect;
        let attempt = Attempt {
            peer: &peer,
            username: connect.username.as_ref().map(|name| name.as_str()),
            client_id: request.client_id.as_ref().map(ClientId::as_bytes),
            now_seconds: state.environment.date_seconds(),
            password: connect
                .password
                .as_ref()
                .map(|password| password.as_bytes()),
        };
        let outcome = tokio::select! {
            biased;
            outcome = state.login.log_in(&attempt) => outcome,
            () = self.closed_by_client() => {
                state.report_abandoned_login(&attempt);
                let text = "the client closed the connection before it was logged in";
                return Err(Refusal::new(ReasonCode::ServerUnavailable, text));
            }
        };
        outcome.map_err(|refused| self.refuse_login(&attempt, &refused, arrived_ms))
    }

    /// The answer for a device whose tenant was suspended or removed after its login. Such a tenant fails whichever check
    /// comes next, and the refusal of that check would name a wrong cause.
    pub(super) fn refuse_if_tenant_closed(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        arrived_ms: u64,
    ) -> Option<Refusal> {
        let refused = self.state.login.refusal_by_tenant(identity)?;
        let attempt = Attempt {
            peer: &self.peer,
            username: Some(identity.username.as_str()),
            client_id: client.map(ClientId::as_bytes),
            now_seconds: self.state.environment.date_seconds(),
            password: None,
        };
        Some(self.refuse_login(&attempt, &refused, arrived_ms))
    }

    /// Reports the refusal, and returns the answer for the device.
    fn refuse_login(&self, attempt: &Attempt<'_>, refused: &Refused, arrived_ms: u64) -> Refusal {
        self.state.report_refused_login(attempt, refused);
        let may_have_tenant =
            refused.tenant.is_some() || refused.cause == RefusedCause::NotNamed(NotNamed::Nothing);
        if may_have_tenant && self.is_interrupted(refused.tenant, arrived_ms) {
            return unanswered(refusal(refused));
        }
        let is_temporary = matches!(
            refused.cause,
            RefusedCause::Busy
                | RefusedCause::Unavailable
                | RefusedCause::NoKeys
                | RefusedCause::WebhookFailed(_)
        );
        match refused.tenant.filter(|_| is_temporary) {
            Some(tenant) => self.for_retry(tenant, refusal(refused)),
            None => refusal(refused),
        }
    }

    pub(super) async fn offer_scram(&mut self, connect: &Connect) -> Result<Arc<Scram>, End> {
        let scram = Scram::new(Arc::clone(&self.state), self.peer.clone(), connect);
        if let Err(refused) = scram.prepare(connect).await {
            let refusal = Refusal {
                answer: Some(LastPacket::ConnAckV5),
                ..refusal(&refused)
            };
            self.state
                .metrics
                .connect_attempts
                .count(connect.version, refusal.reason);
            return Err(refusal.into());
        }
        self.link.inbound.offer_methods(scram.methods());
        Ok(scram)
    }
}

pub(super) fn not_authorized() -> Refusal {
    refusal_of(DisclosedCause::NotAuthorized)
}

/// The tenant was deleted just now, or cannot be read. The next attempt finds out which.
pub(super) fn without_limits() -> Refusal {
    refusal_of(DisclosedCause::Unavailable)
}

fn refusal(refused: &Refused) -> Refusal {
    tracing::debug!(tenant = ?refused.tenant, cause = %refused.cause, "login refused");
    refusal_of(refused.cause.answer())
}

fn refusal_of(cause: DisclosedCause) -> Refusal {
    let reason = match cause {
        DisclosedCause::NotAuthorized | DisclosedCause::ConnectDenied => ReasonCode::NotAuthorized,
        DisclosedCause::Suspended => ReasonCode::Banned,
        DisclosedCause::Busy => ReasonCode::ServerBusy,
        DisclosedCause::Unavailable => ReasonCode::ServerUnavailable,
        DisclosedCause::TooManyFailures => ReasonCode::ConnectionRateExceeded,
    };
    Refusal::new(reason, cause.to_string())
}
